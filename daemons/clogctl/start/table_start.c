/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/start/table_start.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/clogctl/answers/status.h"
#include "daemons/clogctl/tables/block_device.h"
#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/disks/disk_placeholder.h"
#include "daemons/shared/disks/disk_probe.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/files/disk_set_file.h"

#define AGAIN_US 300000
#define PROBE_MS 3000

/* The device of a place; NULL: the table has no such place. */
static struct table_device *device_at(struct table_request *request, uint8_t place)
{
	if (place == LEGS_LOG_PLACE)
		return request->log.path ? &request->log : NULL;
	if (place < request->leg_count)
		return &request->legs[place];
	place -= (uint8_t)request->leg_count;
	return place < request->spare_count ? &request->spares[place] : NULL;
}

static bool is_spare(const struct table_request *request, uint8_t place)
{
	return place >= request->leg_count && place != LEGS_LOG_PLACE;
}

/* --- the daemon --- */

/* Returns the device-set number that the mirror has now. */
static uint32_t load_set(const char *uuid, struct disk_set *set, struct start_facts *facts)
{
	disk_set_free(set);
	facts->set = NULL;
	if (disk_set_file_load(uuid, set, &facts->node) &&
	    start_plan_knows(set, &facts->named.shape))
		facts->set = set;
	return facts->set ? set->shape.devices_id : facts->named.shape.devices_id;
}

/* The set is current only after the daemon's answer, and may then turn out to have another number. */
static void ask_cluster(const char *uuid, uint16_t absent, struct disk_set *set,
			struct start_facts *facts)
{
	uint32_t present_id = load_set(uuid, set, facts);
	uint32_t asked_id;

	do {
		asked_id = present_id;
		if (!start_ask(uuid, asked_id, absent, facts->force, &facts->answer)) {
			facts->set = NULL;
			return;
		}
		absent = 0;
		present_id = load_set(uuid, set, facts);
	} while (present_id != asked_id);
}

/* --- the disks --- */

/* A single path of a multipath device counts as absent in the places `hidden`. Returns where there are such paths. */
static uint16_t choose_disks(uint16_t hidden, struct start_facts *facts, struct table_start *start)
{
	struct disk_devices disks = {.list.shape = facts->named.shape};
	enum disk_source sources[DISK_PLACES];
	uint16_t paths = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		char number[DISK_NUMBER_SIZE] = "";

		if (start->names[place] && disk_scan_resolve(start->names[place], number) &&
		    disk_scan_is_path(&DISK_ROOTS, number))
			paths |= (uint16_t)(1U << place);
		disk_scan_put(&DISK_ROOTS, &disks, place,
			      paths & hidden & (1U << place) ? "" : number);
	}
	facts->named = disks.list;
	if (facts->set->shape.devices_id != facts->named.shape.devices_id)
		disks.list.shape = facts->set->shape;
	disk_scan_choose(&DISK_ROOTS, facts->set, facts->node, &disks, sources);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		facts->disks[place].name = start->names[place];
		facts->disks[place].source = sources[place];
		facts->disks[place].found = start->paths[place];
		if (sources[place] == DISK_FOUND)
			disk_name(&DISK_ROOTS, disks.numbers[place], start->paths[place]);
	}
	return paths;
}

/* NULL: there is none. */
static const char *chosen_path(const struct start_disk *disk)
{
	if (disk->source == DISK_ABSENT)
		return NULL;
	return disk->source == DISK_FOUND ? disk->found : disk->name;
}

/* A disk that is offline keeps its device, which cannot be opened or has no size. */
static void measure_disk(struct start_disk *disk)
{
	struct table_device device = {0};

	if (chosen_path(disk) &&
	    (block_device_look_up(chosen_path(disk), &device) || !device.bytes))
		disk->source = DISK_ABSENT;
	disk->sectors = device.bytes / SECTOR_BYTES;
}

/* A disk that is only slow must not be taken out of use on all nodes, so a timeout does not count. */
static void probe_disks(struct start_facts *facts)
{
	struct start_disk *disks[DISK_PLACES];
	const char *paths[DISK_PLACES] = {0};
	struct disk_probe probes[DISK_PLACES];
	size_t count = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		disks[count] = &facts->disks[place];
		paths[count] = chosen_path(disks[count]);
		count += paths[count] && facts->answer.places_in_use & (1U << place);
	}
	disk_probe_all(paths, count, PROBE_MS, probes);
	for (size_t i = 0; i < count; i++)
		disks[i]->is_unreadable = probes[i].error == -EIO;
}

static void look_at_disks(struct start_facts *facts, struct table_start *start)
{
	uint16_t paths = choose_disks(UINT16_MAX, facts, start);
	uint16_t without_map = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (facts->disks[place].source == DISK_ABSENT)
			without_map |= paths & (1U << place);
	/* No multipath device has come: the path will do. */
	if (without_map && (facts->waited_ms >= START_PATIENCE_MS || facts->answer.used_here ||
			    facts->answer.verdict == ANSWER_NONE))
		(void)choose_disks((uint16_t)~without_map, facts, start);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		measure_disk(&facts->disks[place]);
	if (facts->answer.verdict == ANSWER_READY && !facts->answer.used_here)
		probe_disks(facts);
}

/* --- the request --- */

static bool fail_device(const struct table_request *request, uint8_t place, const char *path,
			int error, struct start_plan *plan)
{
	const char *what = place == LEGS_LOG_PLACE    ? "log device"
			   : is_spare(request, place) ? "spare"
						      : "leg";

	if (error == -ENOTBLK)
		(void)snprintf(plan->text, sizeof(plan->text), "%s '%s' is not a block device",
			       what, path);
	else
		(void)snprintf(plan->text, sizeof(plan->text), "%s '%s': %s", what, path,
			       strerror(-error));
	return false;
}

/* What no waiting mends. */
static bool check_names(const struct table_request *request, struct table_start *start)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *name = start->names[place];
		struct table_device device;
		int error = name ? block_device_look_up(name, &device) : 0;

		if (error == -ENOTBLK || error == -EACCES || error == -EPERM)
			return fail_device(request, place, name, error, &start->plan);
	}
	return true;
}

static int put_placeholder(uint8_t place, char path[TABLE_START_PATH_SIZE],
			   struct table_device *device)
{
	unsigned int major_number = 0;
	unsigned int minor_number = 0;
	int error;

	device_dm_init();
	error = disk_placeholder(place, path);
	if (error)
		return error;
	(void)device_node_parse(path, &major_number, &minor_number);
	*device = (struct table_device){.path = path,
					.bytes = UINT64_MAX,
					.number = makedev(major_number, minor_number),
					.is_placeholder = true};
	return 0;
}

static bool put_device(struct table_request *request, uint8_t place, struct table_start *start)
{
	struct table_device *device = device_at(request, place);
	const char *path =
		start->plan.found & (1U << place) ? start->paths[place] : start->names[place];
	int error;

	if (!device)
		return true;
	if (start->plan.missing & (1U << place)) {
		error = put_placeholder(place, start->paths[place], device);
		if (error)
			(void)snprintf(start->plan.text, sizeof(start->plan.text),
				       "cannot create a placeholder for a missing disk: %s",
				       strerror(-error));
		return !error;
	}
	error = block_device_look_up(path, device);
	if (error != -ENOENT || !is_spare(request, place))
		return !error || fail_device(request, place, path, error, &start->plan);
	/* The mirror has to start without it too. Legs keep their numbers, which are the same on all nodes. */
	*device = (struct table_device){.path = path, .bytes = UINT64_MAX};
	return true;
}

static void take_shape(const struct mirror_shape *shape, struct table_request *request)
{
	request->devices_id = shape->devices_id;
	request->leg_count = shape->count - shape->spares;
	request->spare_count = shape->spares;
	request->log.path = shape->has_log ? "" : NULL;
}

/* Returns the place of the first leg. */
static uint8_t make_plan(struct table_request *request, bool force, struct table_start *start)
{
	struct start_facts facts = {
		.named.shape = {.devices_id = request->devices_id,
				.count = (uint8_t)(request->leg_count + request->spare_count),
				.spares = (uint8_t)request->spare_count,
				.has_log = request->log.path != NULL,
				.size_sectors = request->size_sectors},
		.force = force};
	struct disk_set set = {0};
	uint64_t began_ms = clock_now_ms();

	for (;;) {
		ask_cluster(request->uuid, start->plan.to_drop, &set, &facts);
		facts.waited_ms = clock_now_ms() - began_ms;
		if (facts.set)
			look_at_disks(&facts, start);
		start_plan_decide(&facts, &start->plan);
		if (start->plan.step != START_ASK_AGAIN)
			break;
		(void)usleep(AGAIN_US);
	}
	if (facts.set && set.shape.devices_id != request->devices_id)
		take_shape(&set.shape, request);
	disk_set_free(&set);
	return facts.answer.first_leg;
}

/* With --sync the administrator says what the mirror is. What table_line() will refuse is not worth a question. */
static bool may_be_known(const struct table_request *request)
{
	return request->devices_id && request->sync != LOG_SYNC_FORCE &&
	       table_line_has_valid_names(request);
}

bool table_start_prepare(struct table_request *request, bool force, struct table_start *start)
{
	uint8_t first_leg = 0;

	*start = (struct table_start){.plan.step = START_PRINT, .named_id = request->devices_id};
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (device_at(request, place))
			start->names[place] = device_at(request, place)->path;
	if (!check_names(request, start))
		return false;
	if (may_be_known(request))
		first_leg = make_plan(request, force, start);
	if (start->plan.step == START_REFUSE)
		return false;
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (!put_device(request, place, start))
			return false;
	if (start->plan.size_sectors)
		request->size_sectors = start->plan.size_sectors;
	request->least_sectors = start->plan.least_sectors;
	table_line_put_first(request, first_leg);
	return true;
}

/* Names that were given for a former number lead to disks that have been replaced. */
void table_start_keep_names(const struct table_request *request, const struct table_start *start)
{
	if (request->devices_id && request->devices_id == start->named_id)
		(void)disk_set_file_store_paths(request->uuid, request->devices_id, start->names);
}
