/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/tables/choose_disks.h"

#include <stdio.h>
#include <string.h>

#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/tables/table_cache.h"

struct choosing {
	const struct disk_roots *roots;
	struct legs_mirror *mirror;
	struct disk_set set; /* borrowed; empty unless it is of the administrator's table */
	uint32_t node;
	struct disk_paths paths;
	struct disk_devices former; /* what the devices of the tables are now */
	uint16_t open;              /* places whose device the live table holds open */
};

static void name_device(struct mirror_line *line, uint8_t place, const char *device)
{
	size_t first_spare = line->leg_count - line->spare_count;

	*legs_mirror_word_of(line, place) = device;
	if (place >= first_spare && place < line->leg_count)
		line->spares[place - first_spare] = device;
}

/* NULL: the live table has none, or one that a redefinition has taken from the mirror. */
static const char *live_log_device(const struct legs_mirror *mirror)
{
	return mirror->has_former_log ? NULL : mirror_line_log_device(&mirror->live);
}

/* The live table is one of clogd's own, and the request tells which places its legs have. */
static bool is_layout_live(const struct legs_request *request, const struct legs_mirror *mirror)
{
	return request->has_layout && mirror->live.devices_id == request->layout.devices_id &&
	       mirror->live.devices_id != mirror->configured.devices_id;
}

/* Numbers come second: an unused place may still have the one that a live leg has now. */
static int place_of(const struct legs_request *request, const struct legs_mirror *mirror,
		    size_t index)
{
	const struct mirror_leg *leg = &mirror->live.legs[index];

	if (is_layout_live(request, mirror))
		return index < request->layout.count ? request->layout.places[index] : -1;
	for (size_t i = 0; i < mirror->configured.leg_count; i++)
		if (strcmp(mirror->configured.legs[i].device, leg->device) == 0 &&
		    strcmp(mirror->configured.legs[i].offset, leg->offset) == 0)
			return (int)i;
	return -1;
}

static void find_live_places(const struct legs_request *request, struct legs_mirror *mirror)
{
	mirror->live_places = live_log_device(mirror) ? PLACE_BIT(LEGS_LOG_PLACE) : 0;
	for (size_t i = 0; i < mirror->live.leg_count; i++) {
		mirror->place_of_leg[i] = place_of(request, mirror, i);
		if (mirror->place_of_leg[i] >= 0)
			mirror->live_places |= PLACE_BIT(mirror->place_of_leg[i]);
	}
}

/* The live table is more recent than the saved one, but only its layout tells which places its legs have. */
static void take_live_devices(const struct legs_request *request, struct legs_mirror *mirror)
{
	const struct legs_layout *layout = &request->layout;
	const char *log = live_log_device(mirror);

	if (log && legs_mirror_word_of(&mirror->configured, LEGS_LOG_PLACE))
		name_device(&mirror->configured, LEGS_LOG_PLACE, log);
	if (!is_layout_live(request, mirror))
		return;
	for (size_t i = 0; i < layout->count && i < mirror->live.leg_count; i++)
		if (layout->places[i] < mirror->configured.leg_count)
			name_device(&mirror->configured, layout->places[i],
				    mirror->live.legs[i].device);
}

static bool matches(const struct choosing *choosing, const struct disk_devices *disks,
		    uint8_t place)
{
	return disk_set_match(&choosing->set, choosing->node, &disks->list, place) == DISK_MATCHES;
}

/* The kernel counts disks, so one that has not vanished since the last look is known without a name. */
static bool has_stayed(const struct choosing *choosing, uint8_t place)
{
	struct leg_disk known[MIRROR_LEGS_MAX] = {0};
	struct leg_disk now;

	if (place >= MIRROR_LEGS_MAX)
		return false;
	table_cache_load_disks(choosing->mirror->live.uuid, known, MIRROR_LEGS_MAX);
	leg_disk_identify(choosing->roots->sysfs, choosing->former.numbers[place], &now);
	return now.sequence && now.sequence == known[place].sequence &&
	       leg_disk_is_same(&known[place], &now);
}

static bool is_open_elsewhere(const struct choosing *choosing, uint8_t place, const char *number)
{
	for (uint8_t other = 0; other < DISK_PLACES; other++)
		if (other != place && (choosing->open & PLACE_BIT(other)) &&
		    strcmp(choosing->former.numbers[other], number) == 0)
			return true;
	return false;
}

/* Unlike the links in the directories below /dev, a name such as /dev/sdb goes to whichever disk comes next. */
static bool is_kernel_name(const char *path)
{
	return strrchr(path, '/') == path + strlen("/dev");
}

/* Replaces the former device of a place by the one that the administrator's name leads to now. */
static void follow_name(struct choosing *choosing, uint8_t place)
{
	struct legs_mirror *mirror = choosing->mirror;
	const char *path = choosing->paths.paths[place];
	char number[DISK_NUMBER_SIZE];

	if (!*path || (!disk_scan_resolve(path, number) && has_stayed(choosing, place)) ||
	    strcmp(number, choosing->former.numbers[place]) == 0)
		return;
	if (*number && (disk_scan_is_path(choosing->roots, number) ||
			is_open_elsewhere(choosing, place, number)))
		*number = '\0';
	disk_scan_put(choosing->roots, &mirror->disks, place, number);
	if (is_kernel_name(path))
		mirror->doubtful |= PLACE_BIT(place);
}

/*
 * A device that nothing speaks against is only second best, if the disk with the right identity is here as well. So is a path,
 * if its multipath device is. So the places `second_best` count as absent at first.
 */
static void choose(struct choosing *choosing, uint16_t second_best)
{
	struct legs_mirror *mirror = choosing->mirror;
	struct disk_devices named = mirror->disks;
	enum disk_source sources[DISK_PLACES];

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (second_best & PLACE_BIT(place))
			disk_scan_put(choosing->roots, &mirror->disks, place, "");
	disk_scan_choose(choosing->roots, &choosing->set, choosing->node, &mirror->disks, sources);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if ((second_best & PLACE_BIT(place)) && sources[place] == DISK_ABSENT)
			disk_scan_put(choosing->roots, &mirror->disks, place, named.numbers[place]);
		if (sources[place] == DISK_STRANGER)
			mirror->foreign |= PLACE_BIT(place);
		if (matches(choosing, &mirror->disks, place))
			mirror->doubtful &= (uint16_t)~PLACE_BIT(place);
	}
}

static uint16_t find_paths(const struct choosing *choosing, uint16_t places)
{
	uint16_t paths = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *number = choosing->mirror->disks.numbers[place];

		if ((places & PLACE_BIT(place)) && *number &&
		    disk_scan_is_path(choosing->roots, number))
			paths |= PLACE_BIT(place);
	}
	return paths;
}

/* This node has reported the identity of each disk in use. So if one has vanished, a disk with an unknown identity is another. */
static void drop_unknown(struct choosing *choosing)
{
	struct legs_mirror *mirror = choosing->mirror;
	uint16_t unknown = disk_set_doubtful(&choosing->set, choosing->node, &mirror->disks.list);

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (unknown & mirror->live_places & ~choosing->open & PLACE_BIT(place))
			disk_scan_put(choosing->roots, &mirror->disks, place, "");
}

/* Puts the chosen devices of these places into the administrator's table. Returns whether that has changed it. */
static bool rename_places(struct choosing *choosing, uint16_t places)
{
	struct legs_mirror *mirror = choosing->mirror;
	bool has_changed = false;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *number = mirror->disks.numbers[place];

		if (!(places & PLACE_BIT(place)) ||
		    strcmp(number, choosing->former.numbers[place]) == 0)
			continue;
		name_device(&mirror->configured, place, *number ? number : MIRROR_NO_DEVICE);
		has_changed = true;
	}
	return has_changed;
}

/* So that the next look needs no scan, and "clogctl leg replace" builds on the right devices. */
static void save_table(struct legs_mirror *mirror)
{
	const struct mirror_line *line = &mirror->configured;
	struct dm_table table = {.length_sectors = mirror->configured_table.length_sectors};

	if (mirror_line_render(line, line->devices_id, false, line->legs,
			       line->leg_count - line->spare_count, table.parameters) == 0)
		table_cache_store(line->uuid, &table);
}

static void apply_choice(struct choosing *choosing, bool log_is_by_path)
{
	struct legs_mirror *mirror = choosing->mirror;
	uint16_t places = mirror_shape_places(&mirror->disks.list.shape);
	uint16_t verified = disk_set_matching(&choosing->set, choosing->node, &mirror->disks.list,
					      DISK_MATCHES);

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (strcmp(mirror->disks.numbers[place], choosing->former.numbers[place]) != 0)
			mirror->displaced |= PLACE_BIT(place) & mirror->live_places;
	/* The daemon has the log device open, and a path that leads nowhere now says nothing about that. */
	if (log_is_by_path && (choosing->former.list.absent & PLACE_BIT(LEGS_LOG_PLACE)))
		mirror->displaced &= (uint16_t)~PLACE_BIT(LEGS_LOG_PLACE);
	mirror->misdirected = mirror->displaced & choosing->open;
	mirror->unusable = mirror->disks.list.absent | mirror->foreign | mirror->misdirected;
	if (rename_places(choosing, verified & (uint16_t)~mirror->live_places))
		save_table(mirror);
	(void)rename_places(choosing, places);
}

void choose_disks(const struct disk_roots *roots, const struct legs_request *request,
		  struct legs_mirror *mirror)
{
	struct choosing choosing = {.roots = roots, .mirror = mirror, .node = request->record.node};
	const char *log = live_log_device(mirror);
	uint32_t devices_id = mirror->configured.devices_id;
	uint16_t unverified;
	uint16_t unused;

	mirror->unusable = mirror->foreign = mirror->doubtful = mirror->displaced =
		mirror->misdirected = 0;
	take_live_devices(request, mirror);
	find_live_places(request, mirror);
	legs_mirror_name_disks(roots, &mirror->configured, mirror->table.length_sectors,
			       &choosing.former);
	mirror->disks = choosing.former;
	if (!devices_id)
		return;
	choosing.open = mirror->live_places & (uint16_t)~choosing.former.list.absent;
	unused = (uint16_t)~choosing.open;
	if (request->record.disks.shape.devices_id == devices_id)
		choosing.set = request->record.disks;
	disk_set_file_load_paths(request->uuid, devices_id, &choosing.paths);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (legs_mirror_word_of(&mirror->configured, place) &&
		    !(choosing.open & PLACE_BIT(place)) &&
		    !matches(&choosing, &choosing.former, place))
			follow_name(&choosing, place);
	unverified = disk_set_matching(&choosing.set, choosing.node, &mirror->disks.list,
				       DISK_UNVERIFIED);
	choose(&choosing, (unverified & unused) | find_paths(&choosing, unused));
	drop_unknown(&choosing);
	apply_choice(&choosing, log && *log == '/');
}
