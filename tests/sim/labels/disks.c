/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/disks.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/label/label_verdict.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "daemons/shared/disks/disk_placeholder.h"
#include "daemons/shared/disks/disk_probe.h"
#include "daemons/shared/labels/label_scan.h"
#include "tests/sim/base/fiber.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define DELAY_US       500
#define DAEMON_READ_US 200
#define SECTOR_BYTES   512
#define DISK_SECTORS   (UINT64_C(1) << 30)

void disks_number(uint32_t disk, char *number, size_t size)
{
	const struct process *process = process_current();

	snprintf(number, size, "%u:%u", DISKS_MAJOR,
		 san_path(&process->mirror->san, process->node->id, disk));
}

/* The disk that has this number on that node, or a negative errno. */
static int reach(const struct mirror *mirror, uint32_t node, uint32_t number)
{
	for (int disk = 0; number && disk < LEG_DEVICES; disk++)
		if (san_path(&mirror->san, node, (uint32_t)disk) == number)
			return mirror->legs.broken[node][disk] ? -EIO : disk;
	/* The log device of an adopted mirror, which has no label either. */
	if (number && !san_is_member(&mirror->san, SAN_LOG + LEG_STRANGER) &&
	    san_path(&mirror->san, node, SAN_LOG + LEG_STRANGER) == number)
		return san_works(&mirror->san, node, SAN_LOG + LEG_STRANGER) ? LEG_STRANGER : -EIO;
	return -ENXIO;
}

static bool hangs(const struct mirror *mirror, uint32_t node, uint32_t number)
{
	for (uint32_t disk = 0; number && disk < LEG_DEVICES; disk++)
		if (san_path(&mirror->san, node, (uint32_t)disk) == number)
			return legs_hold_io(&mirror->legs, node, disk);
	return false;
}

/* --- reading --- */

static const struct label_area *area_seen_by(const struct mirror *mirror, uint32_t node, int disk)
{
	const struct label_area *instead = mirror->legs.instead[node][disk];

	return instead ? instead : &mirror->labels->areas[disk];
}

struct daemon_read {
	struct daemon *daemon;
	const struct mirror *mirror;
	uint32_t number;
	uint64_t serial, offset;
	uint32_t length;
};

static void end_daemon_read(void *context, uint64_t argument)
{
	static const uint8_t zeros[DISKS_AREA_BYTES];
	struct daemon_read *read = context;
	struct daemon *daemon = read->daemon;
	const struct mirror *mirror = read->mirror;
	struct label_read_result result = {.serial = read->serial, .uuid = mirror->uuid};
	int disk = reach(mirror, daemon->node->id, read->number);

	(void)argument;
	if (daemon->engine && hangs(mirror, daemon->node->id, read->number)) {
		clock_after(&daemon->world->clock, LEGS_RETRY_US, end_daemon_read, read, 0);
		return;
	}
	if (disk >= 0) {
		const uint8_t *bytes = area_seen_by(mirror, daemon->node->id, disk)->bytes;

		result.bytes = (bytes ? bytes : zeros) + read->offset -
			       (read->offset < LABEL_BYTES ? 0 : LABEL_COPY_OFFSET - LABEL_BYTES);
		result.links = (struct disk_links){.ids = {mirror->labels->logins[disk]},
						   .count = mirror->legs.is_volatile};
	}
	if (daemon->engine)
		daemon_push_label_read(daemon, &result, read->length);
	arena_return(&daemon->world->arena, read, sizeof(*read));
}

void disks_read_for_daemon(struct daemon *daemon, const struct label_read *request)
{
	struct world *world = daemon->world;
	struct mirror *mirror = world_mirror(world, request->uuid);
	const struct san_member *member =
		san_find_member(&mirror->san, daemon->node->id, request->disk);
	const struct daemon_read read = {.daemon = daemon,
					 .mirror = mirror,
					 .number = member ? member->path : 0,
					 .serial = request->serial,
					 .offset = request->offset_bytes,
					 .length = request->length_bytes};

	clock_after(&world->clock, DAEMON_READ_US + mirror->labels->read_delay_us, end_daemon_read,
		    arena_copy(&world->arena, &read, sizeof(read)), 0);
}

static void read_area(const struct mirror *mirror, uint32_t node, int index,
		      struct label_disk *disk)
{
	const struct label_area *area = area_seen_by(mirror, node, index);

	disk->label = area->label;
	if (area->label.kind == LABEL_VALID && mirror->logs[index])
		label_add_log(mirror->logs[index]->bytes, &disk->label);
	if (area->has_signature)
		snprintf(disk->signature, sizeof(disk->signature), "LVM2_member");
}

void label_disk_read(struct label_disk *disks, size_t count, unsigned int timeout_ms)
{
	const struct process *process = process_current();
	uint64_t until_us = process->world->clock.now_us + timeout_ms * US_PER_MS;

	for (struct label_disk *disk = disks; disk < disks + count; disk++) {
		uint32_t number = san_parse_number(disk->number);
		uint32_t node = process->node->id;
		int index;

		fiber_sleep_us(50 + random_delay(&process->world->random_io, DELAY_US));
		while (hangs(process->mirror, node, number) &&
		       process->world->clock.now_us < until_us)
			fiber_sleep_us(LEGS_RETRY_US);
		index = hangs(process->mirror, node, number) ? -ETIMEDOUT
							     : reach(process->mirror, node, number);
		*disk->hardware_id = '\0';
		disk->error = index < 0 ? index : 0;
		disk->sectors = index < 0 ? 0 : DISK_SECTORS;
		disk->sector_bytes = index < 0 ? 0 : SECTOR_BYTES;
		disk->medium = LABEL_ON_DISK;
		disk->label = (struct label){0};
		*disk->signature = '\0';
		if (index >= 0)
			read_area(process->mirror, node, index, disk);
	}
}

bool label_disk_is(const struct label_disk *disk, const char *id)
{
	return disk->label.kind == LABEL_VALID && strcmp(disk->label.header.id, id) == 0;
}

bool label_disk_is_clone(const struct label_disk *disk)
{
	return label_is_clone(&disk->label.header, disk->hardware_id);
}

const char *label_disk_error_text(int error)
{
	return strerror(-error);
}

void label_scan_take(enum label_scan_scope scope, unsigned int timeout_ms, struct label_scan *scan)
{
	const struct process *process = process_current();
	const struct san *san = &process->mirror->san;
	uint32_t node = process->node->id;

	*scan = (struct label_scan){.disks = process_new(LEG_DEVICES, sizeof(*scan->disks))};
	for (uint32_t index = 0; index < LEG_DEVICES; index++) {
		struct label_disk *disk = &scan->disks[scan->count];

		if (!process->mirror->labels->areas[index].bytes ||
		    (scope == LABEL_SCAN_FREE &&
		     san->members[node][index].path == san->paths[node][index]))
			continue;
		disks_number(index, disk->number, sizeof(disk->number));
		label_disk_read(disk, 1, timeout_ms);
		scan->count += disk->label.kind != LABEL_NONE;
	}
	label_scan_sort(scan);
}

/* Asked only about a disk whose label the scan has not found. Here that is always one that cannot be reached. */
bool disk_scan_find_wwid(const struct disk_roots *roots, const char *word,
			 char number[DISK_NUMBER_SIZE])
{
	(void)roots;
	(void)word;
	*number = '\0';
	return false;
}

void label_scan_free(struct label_scan *scan)
{
	process_free(scan->disks);
	*scan = (struct label_scan){0};
}

/* --- disks without a label --- */

const struct disk_roots DISK_ROOTS;

void disk_scan_choose(const struct disk_roots *roots, const struct disk_set *set, uint32_t node,
		      struct disk_devices *disks, enum disk_source sources[DISK_PLACES])
{
	const struct process *process = process_current();

	(void)roots, (void)node;
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint32_t number = san_find_bare(&process->mirror->san, process->node->id,
						disk_set_id_at(set, place, "naa."));

		sources[place] = number ? DISK_FOUND : DISK_ABSENT;
		snprintf(disks->numbers[place], DISK_NUMBER_SIZE, "%u:%u", DISK_MAJOR, number);
	}
}

int disk_placeholder(uint8_t place, char number[DISK_NUMBER_SIZE])
{
	(void)place;
	snprintf(number, DISK_NUMBER_SIZE, "0:0");
	return 0;
}

/* The simulated data has no file system, and no program formats a bare disk. */
int disk_probe_signature(const char *number, uint64_t offset_sectors, uint64_t length_sectors,
			 unsigned int timeout_ms, struct disk_signature *signature)
{
	(void)number, (void)offset_sectors, (void)length_sectors, (void)timeout_ms;
	*signature = (struct disk_signature){0};
	return 0;
}

/* --- writing --- */

struct label_write {
	struct mirror *mirror;
	struct node *node;
	uint32_t power_epoch;
	uint32_t number;
	uint64_t offset;
	bool is_to_copy;  /* the write to the ring follows, unless it is given up by then */
	bool is_given_up; /* its process was killed after the timeout */
	int result;       /* -ETIMEDOUT until it has landed */
	struct waitlist waiting;
	uint8_t block[LABEL_BLOCK_BYTES];
};

static void put_block(const struct label_write *write, int disk, bool is_to_copy, bool is_torn)
{
	struct world *world = write->mirror->world;
	struct label_area *area = &write->mirror->labels->areas[disk];
	uint8_t *block = area->bytes + write->offset + (is_to_copy ? LABEL_RING_BYTES : 0);

	for (size_t at = 0; at < LABEL_BLOCK_BYTES; at += SECTOR_BYTES)
		if (!is_torn || random_chance(&world->random_io, 600))
			memcpy(block + at, write->block + at, SECTOR_BYTES);
	label_decode(area->bytes, &area->label);
	(void)label_add_copy(area->bytes + LABEL_BYTES, &area->label);
	if (is_torn)
		COUNT(world, LABELS_TORN);
	TRACE(world, write->node->id,
	      "the label of disk %d of %s has epoch %llu, generation %llu%s%s", disk,
	      write->mirror->uuid, (unsigned long long)area->label.record.entry.epoch,
	      (unsigned long long)area->label.record.generation, is_to_copy ? " (copy)" : "",
	      is_torn ? " (torn)" : "");
}

/* As label_disk.c looks at the ring's block before it writes there. */
static int follow_copy(const struct label_write *write, int disk)
{
	const uint8_t *block = write->mirror->labels->areas[disk].bytes + write->offset;
	struct label_record own;
	int result = 0;

	(void)label_record_decode(write->block, &own);
	if (!label_record_is_overtaken(&own, block, &result))
		put_block(write, disk, false, false);
	return result;
}

static void land(void *context, uint64_t argument)
{
	struct label_write *write = context;
	bool is_torn = write->node->power_epoch != write->power_epoch;
	int disk = reach(write->mirror, write->node->id, write->number);

	(void)argument;
	if (!is_torn && hangs(write->mirror, write->node->id, write->number)) {
		clock_after(&write->mirror->world->clock, LEGS_RETRY_US, land, write, 0);
		return;
	}
	write->result = disk < 0 ? disk : 0;
	waitlist_wake(&write->waiting);
	if (disk < 0)
		return;
	put_block(write, disk, write->is_to_copy, is_torn);
	if (write->is_to_copy && !is_torn && !write->is_given_up)
		write->result = follow_copy(write, disk);
}

/* The caller fills in the block before it lets time pass. */
static struct label_write *start_write(uint32_t number, uint64_t offset, uint64_t earliest_us)
{
	const struct process *process = process_current();
	struct world *world = process->world;
	struct label_write *write = arena_new(&world->arena, sizeof(*write));
	uint64_t stall_us =
		earliest_us > world->clock.now_us ? earliest_us - world->clock.now_us : 0;

	*write = (struct label_write){.mirror = process->mirror,
				      .node = process->node,
				      .power_epoch = process->node->power_epoch,
				      .number = number,
				      .offset = offset,
				      .result = -ETIMEDOUT};
	COUNT(world, LABEL_WRITES);
	clock_after(&world->clock, stall_us + 50 + random_delay(&world->random_io, DELAY_US), land,
		    write, 0);
	return write;
}

static int await_write(struct label_write *write, uint64_t until_us)
{
	struct world *world = write->mirror->world;

	if (write->result == -ETIMEDOUT && until_us > world->clock.now_us)
		(void)waitlist_wait(&write->waiting, until_us - world->clock.now_us);
	write->is_given_up = write->result == -ETIMEDOUT;
	if (write->is_given_up)
		COUNT(world, LABELS_LATE);
	return write->result;
}

/* Either of the two writes of a record may be the one that takes the time. */
static bool is_copy_slow(const struct process *process, uint32_t number, int disk)
{
	const struct labels *labels = process->mirror->labels;
	uint64_t now_us = process->world->clock.now_us;
	bool is_stalled = labels->stalled_until_us[process->node->id][disk] > now_us;

	return hangs(process->mirror, process->node->id, number) ||
	       (is_stalled && !labels->stalls_between_copies) || now_us % 2;
}

void label_disk_write_record(const struct label_disk *const *disks, size_t count,
			     const struct label_record *record, unsigned int timeout_ms,
			     int *errors)
{
	const struct process *process = process_current();
	const struct labels *labels = process->mirror->labels;
	uint64_t until_us = process->world->clock.now_us + timeout_ms * US_PER_MS;
	struct label_write *writes[LEGS_MAX] = {NULL};

	for (size_t i = 0; i < count; i++) {
		uint32_t number = san_parse_number(disks[i]->number);
		int disk = reach(process->mirror, process->node->id, number);

		errors[i] = disk < 0 ? disk : -ESTALE;
		if (disk < 0 || process->mirror->legs.instead[process->node->id][disk] ||
		    strcmp(labels->areas[disk].label.header.id, disks[i]->label.header.id) != 0)
			continue;
		if (!hangs(process->mirror, process->node->id, number) &&
		    label_record_is_overtaken(
			    record, labels->areas[disk].bytes + label_record_offset(record),
			    &errors[i]))
			continue;
		writes[i] = start_write(number, label_record_offset(record),
					labels->stalled_until_us[process->node->id][disk]);
		label_record_encode(record, writes[i]->block);
		writes[i]->is_to_copy = is_copy_slow(process, number, disk);
		if (!writes[i]->is_to_copy)
			put_block(writes[i], disk, true, false);
	}
	process_step();
	for (size_t i = 0; i < count; i++)
		if (writes[i])
			errors[i] = await_write(writes[i], until_us);
}

/* Only for clones, which no simulated disk is. */
int label_disk_write_header(const char *number, const struct label_header *header)
{
	(void)number;
	(void)header;
	abort();
}

static void erase(struct mirror *mirror, uint32_t disk)
{
	struct label_area *area = &mirror->labels->areas[disk];

	if (!area->bytes)
		area->bytes = arena_new(&mirror->world->arena, DISKS_AREA_BYTES);
	memset(area->bytes, 0, DISKS_AREA_BYTES);
	area->label = (struct label){0};
	area->has_signature = false;
	if (!mirror->logs[disk]) {
		mirror->logs[disk] = disk_new(mirror->world, mirror, 0);
		/* A leg may have smaller sectors than the others. */
		if (disk % 2)
			mirror->logs[disk]->block_bytes = 512;
	}
	disk_erase(mirror->logs[disk]);
}

/* Only the daemon's helper calls it, which keeps no records. */
int label_disk_restore(const struct label_disk *disk, const struct label_header *header,
		       uint64_t size_sectors, bool keeps_records)
{
	const struct process *process = process_current();
	struct mirror *mirror = process->mirror;
	struct label_disk now = *disk;
	struct label_area *area;
	int index;

	(void)size_sectors;
	(void)keeps_records;
	process_step();
	label_disk_read(&now, 1, LABEL_DISK_PATIENT_MS);
	if (!label_disk_is(&now, header->id) || !now.label.is_overwritten)
		return now.error ? now.error : -ESTALE;
	index = reach(mirror, process->node->id, san_parse_number(disk->number));
	area = &mirror->labels->areas[index];
	TRACE(process->world, process->node->id, "the label of disk %d of %s is restored", index,
	      mirror->uuid);
	erase(mirror, (uint32_t)index);
	for (size_t copy = 0; copy < LABEL_HEADER_COPIES; copy++)
		label_header_encode(header,
				    area->bytes + LABEL_HEADER_OFFSET + copy * LABEL_BLOCK_BYTES);
	label_decode(area->bytes, &area->label);
	return 0;
}

int disks_format(uint32_t disk, const char *replaces)
{
	const struct process *process = process_current();
	struct mirror *mirror = process->mirror;
	uint32_t region_sectors = mirror->settings.region_size_sectors;
	uint32_t number = mirror->san.paths[process->node->id][disk];
	int error = reach(mirror, process->node->id, number);
	struct label_header header = {0};

	if (error < 0)
		return error;
	san_new_label_id(&mirror->san, disk, header.id);
	memcpy(mirror->labels->given_ids[disk], header.id, DISK_ID_SIZE);
	TRACE(process->world, process->node->id, "disk %u of %s is labelled", disk, mirror->uuid);
	snprintf(header.name, sizeof(header.name), "%s", mirror->uuid);
	snprintf(header.uuid, sizeof(header.uuid), "%s", mirror->uuid);
	snprintf(header.replaces, sizeof(header.replaces), "%s", replaces);
	label_lay_out((uint64_t)REGIONS_MAX * region_sectors, region_sectors, &header);
	erase(mirror, disk);
	error = 0;
	for (uint32_t copy = 0; copy < LABEL_HEADER_COPIES && !error; copy++) {
		struct label_write *write =
			start_write(number, LABEL_HEADER_OFFSET + copy * LABEL_BLOCK_BYTES, 0);

		label_header_encode(&header, write->block);
		process_step();
		error = await_write(write, process->world->clock.now_us + US_PER_S);
	}
	return error;
}

/* --- write maps --- */

static bool can_zero(const struct mirror *mirror, uint32_t node, uint32_t disk)
{
	struct world *world = mirror->world;

	return world->settings.has_thin_disks && san_is_member(&mirror->san, disk) &&
	       reach(mirror, node, san_path(&mirror->san, node, disk)) >= 0 &&
	       !random_chance(&world->random_io, world->settings.unzeroed_per_mille);
}

static struct diskmap_zeroed sectors_of(const struct mirror *mirror, uint64_t first_region,
					uint64_t end_region)
{
	uint32_t size = mirror->settings.region_size_sectors;

	return (struct diskmap_zeroed){first_region * size, end_region * size};
}

bool disks_zero(uint32_t disk)
{
	const struct process *process = process_current();
	struct mirror *mirror = process->mirror;
	uint32_t regions = mirror->region_count;
	uint32_t owner = disklog_owner(mirror->uuid);

	if (!can_zero(mirror, process->node->id, disk))
		return false;
	TRACE(process->world, process->node->id, "disk %u of %s is zeroed", disk, mirror->uuid);
	legs_show_exchange(&mirror->legs, disk);
	diskmap_format(owner, sectors_of(mirror, 0, 0), disk_map(mirror->logs[disk]));
	diskmap_stamp(mirror->logs[disk]->bytes);
	for (uint32_t half = 0; half < 2; half++) {
		legs_zero(&mirror->legs, disk, half * regions / 2, (half + 1) * regions / 2);
		process_step();
	}
	return diskmap_add_zeroed(owner, sectors_of(mirror, 0, regions), mirror->logs[disk]->map);
}

void disks_zero_growth(struct mirror *mirror, uint32_t node, uint32_t first_region,
		       uint32_t end_region)
{
	for (uint8_t place = 0; place < mirror->definition->count; place++) {
		uint32_t disk = mirror->definition->disks[place];

		if (!can_zero(mirror, node, disk) || !mirror->logs[disk] ||
		    mirror->legs.exchanged & (1U << disk))
			continue;
		if (diskmap_add_zeroed(disklog_owner(mirror->uuid),
				       sectors_of(mirror, first_region, end_region),
				       disk_map(mirror->logs[disk])))
			legs_zero(&mirror->legs, disk, first_region, end_region);
	}
}

int label_disk_void_map(const struct label_disk *disk, unsigned int timeout_ms)
{
	const struct process *process = process_current();
	int index = reach(process->mirror, process->node->id, san_parse_number(disk->number));

	(void)timeout_ms;
	if (index < 0)
		return index;
	if (process->mirror->logs[index]->map)
		memset(process->mirror->logs[index]->map, 0, DISKMAP_BLOCK_BYTES);
	return 0;
}

/* --- snapshots --- */

void disks_take_snapshot(struct mirror *mirror, uint32_t disk)
{
	struct arena *arena = &mirror->world->arena;
	struct labels *labels = mirror->labels;

	TRACE(mirror->world, 0, "a snapshot is taken of disk %u of %s", disk, mirror->uuid);
	labels->snapshot.disk = disk;
	labels->snapshot.area.label = labels->areas[disk].label;
	labels->snapshot.area.bytes =
		arena_copy(arena, labels->areas[disk].bytes, DISKS_AREA_BYTES);
	labels->snapshot.log =
		arena_copy(arena, mirror->logs[disk]->bytes, mirror->logs[disk]->size_bytes);
	if (!mirror->world->settings.has_thin_disks)
		return;
	labels->snapshot.map = arena_copy(arena, disk_map(mirror->logs[disk]), DISKMAP_BYTES);
	labels->snapshot.content =
		arena_copy(arena, mirror->legs.content[disk], sizeof(mirror->legs.content[disk]));
}

bool disks_snapshot_is_outdated(const struct mirror *mirror)
{
	const struct labels *labels = mirror->labels;
	const struct label *old = &labels->snapshot.area.label;
	const struct legs_layout *used = mirror->legs.used;

	for (uint32_t i = 0; labels->snapshot.area.bytes && i < mirror->legs.count; i++) {
		uint32_t disk =
			used && i < used->count ? used->places[i] : mirror->definition->disks[i];
		const struct label_record *record = &labels->areas[disk].label.record;
		int place = label_record_place_of(record, old->header.id);

		if (place < 0 || record->members[place].generation <= old->record.generation)
			return false;
	}
	return labels->snapshot.area.bytes;
}

void disks_roll_back(struct mirror *mirror)
{
	struct labels *labels = mirror->labels;
	uint32_t disk = labels->snapshot.disk;

	TRACE(mirror->world, 0, "disk %u of %s is rolled back", disk, mirror->uuid);
	COUNT(mirror->world, ROLLBACKS);
	labels->areas[disk] = labels->snapshot.area;
	labels->snapshot.area.bytes = NULL;
	disk_restore(mirror->logs[disk], labels->snapshot.log);
	mirror->logs[disk]->map = labels->snapshot.map;
	mirror->legs.restored = labels->snapshot.content;
	mirror->legs.exchanged |= 1U << disk;
	mirror->exchanged = disk;
}

void disks_overwrite(struct mirror *mirror, uint32_t disk, bool has_signature)
{
	struct label_area *area = &mirror->labels->areas[disk];

	TRACE(mirror->world, 0, "another program overwrites disk %u of %s", disk, mirror->uuid);
	memset(area->bytes + LABEL_HEADER_OFFSET, 0x5a, SECTOR_BYTES);
	label_decode(area->bytes, &area->label);
	(void)label_add_copy(area->bytes + LABEL_BYTES, &area->label);
	area->has_signature = has_signature;
	mirror->legs.restored = NULL;
	if (has_signature)
		disk_erase(mirror->logs[disk]);
	mirror->legs.exchanged |= 1U << disk;
	mirror->exchanged = disk;
}

bool disks_label_names_former_legs(const struct mirror *mirror, uint32_t disk)
{
	const struct label_record *record = &mirror->labels->areas[disk].label.record;
	struct legs_layout layout = label_record_layout(record);

	for (uint8_t i = 0; i < mirror->definition->count; i++) {
		uint32_t other = mirror->definition->disks[i];
		int place =
			label_record_place_of(record, mirror->labels->areas[other].label.header.id);

		if (other != disk && place >= 0 && legs_uses(&layout, (uint8_t)place))
			return false;
	}
	return layout.count > 1;
}
