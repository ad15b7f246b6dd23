/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/shared/san.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/ports.h"
#include "cluster/state/label/label.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define FIRST_NUMBER 100 /* those below are the first ones of log devices */
#define SECTOR_BYTES 512
/* The digits of a label's identity are a serial number times this, plus the disk. */
#define LABEL_DISKS 16

static uint32_t new_number(struct san *san)
{
	return FIRST_NUMBER + ++san->made * MIRRORS_MAX + san->mirror->index;
}

uint32_t san_mirror_of(uint32_t number)
{
	return (number - (number < FIRST_NUMBER ? DISK_FIRST_MINOR : FIRST_NUMBER)) % MIRRORS_MAX;
}

static bool exists(const struct san *san, uint32_t disk)
{
	return disk >= SAN_LOG ? mirror_log(san->mirror, disk) != NULL : disk < LEG_DEVICES;
}

void san_init(struct san *san, struct mirror *mirror)
{
	const struct definition *first = mirror->definition;

	san->mirror = mirror;
	for (uint32_t disk = 0; disk <= SAN_OTHER_LOG; disk++)
		san->serials[disk] = new_number(san);
	if (mirror->world->settings.origin == ORIGIN_KEPT_DATA)
		san->bare = 1;
	if (mirror->world->settings.origin == ORIGIN_ADOPTED) {
		san->bare = ((1U << first->count) - 1) | 1U << first->disks[LEGS_LOG_PLACE];
		san->serials[first->disks[LEGS_LOG_PLACE]] = new_number(san);
	}
	for (uint32_t node = 1; node <= NODES_MAX && mirror->log_disk && !mirror->labels; node++)
		san->numbers[node][SAN_LOG] = mirror->log_disk->minor;
	san_return(san);
	san_mend_names(san);
}

int definition_place_of(const struct definition *definition, uint32_t disk)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (definition->disks[place] == disk)
			return place;
	return -1;
}

uint32_t san_disk_at(const struct san *san, uint32_t node, uint32_t number)
{
	for (uint32_t disk = 0; number && disk < SAN_DISKS; disk++)
		if (san->numbers[node][disk] == number)
			return disk;
	return SAN_NONE;
}

uint32_t san_area_at(const struct san *san, uint32_t node, uint32_t number)
{
	for (uint32_t disk = 0; number && disk < LEG_DEVICES; disk++)
		if (san_is_member(san, disk) && san->paths[node][disk] == number)
			return SAN_LOG + disk;
	return SAN_NONE;
}

static uint32_t number_of(const struct san *san, uint32_t node, uint32_t disk)
{
	return disk == SAN_NONE ? 0 : san->numbers[node][disk];
}

bool san_works(const struct san *san, uint32_t node, uint32_t disk)
{
	const struct mirror *mirror = san->mirror;

	if (!number_of(san, node, disk) || !san_member_works(san, node, disk))
		return false;
	if (disk == SAN_STAND_IN)
		return true;
	if (disk >= SAN_LOG)
		return !mirror_log(mirror, disk)->bad[node] &&
		       !mirror_log(mirror, disk)->bad_open[node];
	return !mirror->legs.broken[node][disk];
}

bool san_is_in_order(const struct san *san, uint32_t node)
{
	const uint8_t *disks = san->mirror->definition->disks;
	const struct mirror_shape shape = san_shape(san, san->mirror->definition, 0);

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror_shape_places(&shape) & (1U << place) &&
		    (san->names[node][disks[place]] != disks[place] ||
		     !san_works(san, node, disks[place])))
			return false;
	return true;
}

static void write_label_id(uint32_t serial, uint32_t disk, char id[DISK_ID_SIZE])
{
	snprintf(id, DISK_ID_SIZE, LABEL_ID_PREFIX "%0*x%s", LABEL_ID_DIGITS,
		 serial * LABEL_DISKS + san_host_of(disk), disk >= SAN_LOG ? LABEL_LOG_SUFFIX : "");
}

void san_identify(const struct san *san, uint32_t node, uint32_t disk, char id[DISK_ID_SIZE])
{
	if (san_is_member(san, disk)) {
		*id = '\0';
		if (san->numbers[node][disk] && disk == SAN_STAND_IN)
			label_make_stand_in(san->mirror->uuid, id);
		else if (san->numbers[node][disk])
			write_label_id(san->members[node][san_host_of(disk)].serial, disk, id);
		return;
	}
	switch (san->bare ? IDENTITY_WWID : san->mirror->world->settings.identities[node]) {
	case IDENTITY_WWID:
		snprintf(id, DISK_ID_SIZE, "naa.%u", san->serials[disk]);
		break;
	case IDENTITY_SERIAL:
		snprintf(id, DISK_ID_SIZE, "serial.%u", san->serials[disk]);
		break;
	case IDENTITY_LOCAL_SERIAL:
		snprintf(id, DISK_ID_SIZE, "serial.%u-of-node-%u", san->serials[disk], node);
		break;
	default:
		*id = '\0';
	}
}

/* --- the devices of tables --- */

struct mirror_shape san_shape(const struct san *san, const struct definition *definition,
			      uint32_t region_count)
{
	const struct mirror *mirror = san->mirror;

	return (struct mirror_shape){
		.devices_id = definition->devices_id,
		.count = definition->count,
		.spares = definition->spares,
		.has_log = mirror->log_disk,
		.size_sectors = (uint64_t)region_count * mirror->settings.region_size_sectors,
		.sector_bytes = SECTOR_BYTES,
	};
}

struct san_devices san_right_devices(const struct san *san, const struct definition *definition,
				     uint32_t node)
{
	struct san_devices devices;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		devices.numbers[place] = number_of(san, node, definition->disks[place]);
	return devices;
}

struct san_devices san_named_devices(const struct san *san, const struct definition *definition,
				     uint32_t node)
{
	struct san_devices devices;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		devices.numbers[place] =
			definition->disks[place] == SAN_NONE
				? 0
				: number_of(san, node, san->names[node][definition->disks[place]]);
	return devices;
}

void san_describe(const struct san *san, uint32_t node, const struct san_devices *devices,
		  const struct mirror_shape *shape, struct disk_list *list)
{
	*list = (struct disk_list){.shape = *shape};
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint32_t disk = san_disk_at(san, node, devices->numbers[place]);

		if (!(mirror_shape_places(shape) & (1U << place)))
			continue;
		if (disk == SAN_NONE)
			list->absent |= (uint16_t)(1U << place);
		else
			san_identify(san, node, disk, list->ids[place]);
	}
}

/* The disks of a node that have an identity. */
struct scan {
	char ids[SAN_DISKS][DISK_ID_SIZE];
	const char *list[SAN_DISKS];
	uint32_t numbers[SAN_DISKS];
	size_t count;
};

static void scan_disks(const struct san *san, uint32_t node, struct scan *scan)
{
	scan->count = 0;
	for (uint32_t disk = 0; disk < SAN_DISKS; disk++) {
		char *id = scan->ids[scan->count];

		san_identify(san, node, disk, id);
		if (!san->numbers[node][disk] || !*id)
			continue;
		scan->list[scan->count] = id;
		scan->numbers[scan->count++] = san->numbers[node][disk];
	}
}

struct san_choice san_choose(const struct san *san, const struct definition *names_of,
			     uint32_t node, const struct disk_set *set,
			     const struct mirror_shape *shape)
{
	static const struct disk_set unknown;
	struct san_choice choice = {.devices = san_named_devices(san, names_of, node)};
	struct disk_choice choices[DISK_PLACES];
	struct disk_list named;
	struct scan scan;

	if (!set || set->shape.devices_id != shape->devices_id)
		set = &unknown;
	san_describe(san, node, &choice.devices, shape, &named);
	if (disk_set_choose(set, node, &named, NULL, 0, choices))
		return choice;
	scan_disks(san, node, &scan);
	(void)disk_set_choose(set, node, &named, scan.list, scan.count, choices);
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (choices[place].source == DISK_FOUND) {
			choice.devices.numbers[place] = scan.numbers[choices[place].found];
		} else if (choices[place].source == DISK_STRANGER) {
			choice.strangers |= (uint16_t)(1U << place);
		} else if (choices[place].source == DISK_ABSENT) {
			choice.devices.numbers[place] = 0;
			choice.absent |= (uint16_t)(1U << place);
		}
	return choice;
}

uint32_t san_choose_log(const struct san *san, const struct disk_job *job, uint32_t number)
{
	uint32_t disk = san_disk_at(san, job->node, number);
	struct disk_choice choice;
	char id[DISK_ID_SIZE];
	struct scan scan;

	if (disk != SAN_NONE)
		san_identify(san, job->node, disk, id);
	scan_disks(san, job->node, &scan);
	choice = disk_set_choose_log(job->set, job->node, disk == SAN_NONE ? NULL : id, scan.list,
				     scan.count);
	if (choice.source == DISK_FOUND && job->may_search)
		return scan.numbers[choice.found];
	return choice.source == DISK_AS_NAMED ? number : 0;
}

/* --- labelled mirrors --- */

bool san_is_member(const struct san *san, uint32_t disk)
{
	return san->mirror->labels && !(san->bare & (1U << disk));
}

uint32_t san_path(const struct san *san, uint32_t node, uint32_t disk)
{
	return san_is_member(san, disk) ? san->paths[node][san_host_of(disk)]
					: san->numbers[node][disk];
}

uint32_t san_find_bare(const struct san *san, uint32_t node, const char *id)
{
	for (uint32_t disk = 0; disk < SAN_DISKS; disk++) {
		char own[DISK_ID_SIZE];

		san_identify(san, node, disk, own);
		if (!san_is_member(san, disk) && strcmp(own, id) == 0)
			return san->numbers[node][disk];
	}
	return 0;
}

uint32_t san_host_of(uint32_t disk)
{
	return disk >= SAN_LOG ? disk - SAN_LOG : disk;
}

bool san_member_works(const struct san *san, uint32_t node, uint32_t disk)
{
	uint32_t host = san_host_of(disk);

	return !san_is_member(san, disk) || disk == SAN_STAND_IN ||
	       (san->paths[node][host] && san->members[node][host].path == san->paths[node][host] &&
		!san->mirror->legs.broken[node][host]);
}

void san_new_label_id(struct san *san, uint32_t disk, char id[DISK_ID_SIZE])
{
	write_label_id(new_number(san), disk, id);
}

static uint32_t digits_of(const char *id)
{
	return (uint32_t)strtoul(id + strlen(LABEL_ID_PREFIX), NULL, 16);
}

uint32_t san_disk_of_label(const char *id)
{
	return digits_of(id) % LABEL_DISKS;
}

struct san_member *san_find_member(struct san *san, uint32_t node, const char *id)
{
	struct san_member *member = label_is_id(id) && !label_is_stand_in(id)
					    ? &san->members[node][san_disk_of_label(id)]
					    : NULL;

	return member && member->serial == digits_of(id) / LABEL_DISKS ? member : NULL;
}

uint32_t san_need_member(struct san *san, uint32_t node, const char *id)
{
	uint32_t disk = san_disk_of_label(id);

	if (label_is_stand_in(id)) {
		if (!san->numbers[node][SAN_STAND_IN])
			san->numbers[node][SAN_STAND_IN] = new_number(san);
		return san->numbers[node][SAN_STAND_IN];
	}
	if (!san_find_member(san, node, id)) {
		san->members[node][disk] = (struct san_member){digits_of(id) / LABEL_DISKS, 0};
		san->numbers[node][disk] = new_number(san);
		san->numbers[node][SAN_LOG + disk] = new_number(san);
	}
	return san->numbers[node][strchr(id, '/') ? SAN_LOG + disk : disk];
}

void san_remove_members(struct san *san, uint32_t node)
{
	if (!san->mirror->labels)
		return;
	memset(san->members[node], 0, sizeof(san->members[node]));
	for (uint32_t disk = 0; disk < SAN_DISKS; disk++)
		if (san_is_member(san, disk))
			san->numbers[node][disk] = 0;
}

uint32_t san_parse_number(const char *number)
{
	return (uint32_t)strtoul(strchr(number, ':') + 1, NULL, 10);
}

/* --- accidents --- */

static uint32_t *number_of_disk(struct san *san, uint32_t node, uint32_t disk)
{
	return san_is_member(san, disk) ? &san->paths[node][san_host_of(disk)]
					: &san->numbers[node][disk];
}

void san_vanish(struct san *san, uint32_t nodes, uint32_t disk)
{
	TRACE(san->mirror->world, 0, "disk %u of %s vanishes on nodes %x", disk, san->mirror->uuid,
	      nodes >> 1);
	for (uint32_t node = 1; node <= NODES_MAX; node++)
		if (nodes & NODE_BIT(node))
			*number_of_disk(san, node, disk) = 0;
}

void san_stranger_takes_log_number(struct san *san, uint32_t nodes)
{
	for (uint32_t node = 1; node <= NODES_MAX; node++)
		if (nodes & NODE_BIT(node) && san->numbers[node][SAN_LOG])
			san->numbers[node][LEG_STRANGER] = san->numbers[node][SAN_LOG];
	san_vanish(san, nodes, SAN_LOG);
}

void san_return(struct san *san)
{
	for (uint32_t node = 1; node <= san->mirror->world->settings.node_count; node++)
		for (uint32_t disk = 0; disk < SAN_DISKS; disk++)
			if (exists(san, disk) && !*number_of_disk(san, node, disk))
				*number_of_disk(san, node, disk) = new_number(san);
}

void san_swap_names(struct san *san, uint32_t node, uint8_t place, uint8_t other)
{
	const uint8_t *disks = san->mirror->definition->disks;
	uint8_t disk = san->names[node][disks[place]];

	TRACE(san->mirror->world, node, "places %u and %u of %s have each other's names", place,
	      other, san->mirror->uuid);
	san->names[node][disks[place]] = san->names[node][disks[other]];
	san->names[node][disks[other]] = disk;
}

void san_name_stranger(struct san *san, uint32_t nodes, uint8_t place)
{
	TRACE(san->mirror->world, 0, "the name of place %u of %s leads to a stranger on nodes %x",
	      place, san->mirror->uuid, nodes >> 1);
	for (uint32_t node = 1; node <= NODES_MAX; node++)
		if (nodes & NODE_BIT(node))
			san->names[node][san->mirror->definition->disks[place]] = LEG_STRANGER;
}

void san_mend_names(struct san *san)
{
	for (uint32_t node = 1; node <= NODES_MAX; node++)
		for (uint32_t disk = 0; disk < SAN_DISKS; disk++)
			san->names[node][disk] = (uint8_t)disk;
}

void san_exchange(struct san *san, uint32_t disk)
{
	struct mirror *mirror = san->mirror;

	TRACE(mirror->world, 0, "disk %u of %s is exchanged for a blank one", disk, mirror->uuid);
	san->serials[disk] = new_number(san);
	for (uint32_t node = 1; node <= mirror->world->settings.node_count; node++)
		san->numbers[node][disk] = new_number(san);
	if (disk >= SAN_LOG)
		disk_erase(mirror_log(mirror, disk));
	else
		mirror->legs.exchanged |= 1U << disk;
}
