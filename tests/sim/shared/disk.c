/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/shared/disk.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/diskbackup.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/regionset.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define FOREIGN_BYTE 0xa5 /* fills a disk that has other data than a log */

#define DISK_DELAY_US     500
#define DISK_DELAY_MAX_US (15 * US_PER_S) /* a device that is slower fails */
#define DISK_HANGS_US     US_PER_S
#define HANDLE_BASE       100 /* handle = base + device number */

struct disk_access {
	struct disk *disk;
	struct daemon *daemon;
	struct node *node;
	uint32_t power_epoch;
	uint32_t number; /* of the device on that node */
	/* When it was begun, of its node and of its daemon. */
	uint32_t cut_offs, decisions;
	bool was_unaware; /* its node had stood still, and had not heard from Corosync since */
	enum disk_job_kind kind;
	uint64_t id;
	bool is_in_map;
	uint64_t offset;
	uint32_t length;
	uint32_t blocks_left; /* of a write: they have yet to land */
	int64_t result;
	bool cancelled; /* the daemon was killed and this seed drops its writes then */
	uint8_t *data;
};

static void read_header(struct disk *disk)
{
	struct disklog_header header;

	disklog_header_decode(disk->bytes, &header);
	disk->region_count = header.region_count;
	disk->slots = (struct diskslots){0};
	disk->has_slots = diskslots_header_decode(disk->bytes, &disk->slots, &disk->region_count);
}

/* Empty, what something else left, or as LVM makes it: 0x00 or, for a mirror in sync, 0xff under a header. */
static void fill_new(struct disk *disk, struct random *random)
{
	struct disklog_header header = {DISKLOG_MAGIC, DISKLOG_VERSION, UINT64_MAX, 0, 0, 0};
	bool is_synced = disk->mirror->settings.sync == LOG_SYNC_NONE;

	if (random_chance(random, 300)) {
		memset(disk->bytes, random_chance(random, 500) ? 0 : 0xa5, disk->size_bytes);
		return;
	}
	memset(disk->bytes, is_synced ? 0xff : 0, disk->size_bytes);
	disklog_header_encode(&header, disk->bytes);
}

struct disk *disk_new(struct world *world, struct mirror *mirror, uint32_t minor)
{
	struct disk *disk = arena_new(&world->arena, sizeof(*disk));

	disk->world = world;
	disk->mirror = mirror;
	disk->minor = minor;
	disk->block_bytes = mirror->settings.block_bytes;
	disk->slow_factor = 1;
	disk->size_bytes = DISK_BYTES;
	if (world->settings.slot_after_writes || world->settings.log_has_room)
		disk->size_bytes += DISKSLOTS_BYTES;
	if (world->settings.log_has_room)
		disk->size_bytes += DISKBACKUP_BYTES;
	disk->bytes = arena_new(&world->arena, disk->size_bytes);
	fill_new(disk, &world->random_io);
	read_header(disk);
	return disk;
}

uint8_t *disk_map(struct disk *disk)
{
	if (!disk->map)
		disk->map = arena_new(&disk->world->arena, DISKMAP_BYTES);
	return disk->map;
}

void disk_erase(struct disk *disk)
{
	if (disk->map)
		memset(disk->map, 0, DISKMAP_BYTES);
	memset(disk->bytes, 0, disk->size_bytes);
	memset(disk->in_slots, 0, sizeof(disk->in_slots));
	memset(disk->in_backups, 0, sizeof(disk->in_backups));
	read_header(disk);
}

bool disk_has_log(const struct disk *disk)
{
	struct disklog_header header;

	disklog_header_decode(disk->bytes, &header);
	return disklog_header_kind(&header) == DISKLOG_VALID;
}

static bool bitmap_says_clean(const struct disk *disk, uint32_t region)
{
	return region < disk->region_count &&
	       disk->bytes[DISKLOG_BITMAP_OFFSET + region / 8] & (1U << (region % 8));
}

bool disk_has_in_slot(const struct disk *disk, uint32_t region)
{
	return disk->in_slots[region / 8] & (1U << (region % 8)) && bitmap_says_clean(disk, region);
}

bool disk_says_clean(const struct disk *disk, uint32_t region)
{
	return bitmap_says_clean(disk, region) && !disk_has_in_slot(disk, region) &&
	       !(disk->in_backups[region / 8] & (1U << (region % 8)));
}

/* Frees the set. */
static void set_bits(struct regionset *regions, uint8_t bits[REGIONS_MAX / 8])
{
	memset(bits, 0, REGIONS_MAX / 8);
	for (uint64_t region = regionset_next(regions, 0); region < REGIONS_MAX;
	     region = regionset_next(regions, region + 1))
		bits[region / 8] |= (uint8_t)(1U << (region % 8));
	regionset_free(regions);
}

bool disk_has_backup(const struct disk *disk)
{
	return disk->world->settings.log_has_room &&
	       diskbackup_newest(disk->bytes + DISK_BYTES, disklog_owner(disk->mirror->uuid))
		       .region_count;
}

static void read_backups(struct disk *disk)
{
	struct regionset *regions;

	if (!disk->world->settings.log_has_room)
		return;
	regions = regionset_new();
	diskbackup_collect(disk->bytes + DISK_BYTES, disklog_owner(disk->mirror->uuid),
			   disk->slots.epoch, REGIONS_MAX, regions);
	set_bits(regions, disk->in_backups);
}

static void read_slots(struct disk *disk)
{
	struct regionset *regions;

	memset(disk->in_slots, 0, sizeof(disk->in_slots));
	if (!disk->has_slots)
		return;
	assert(diskslots_are_within(&disk->slots, disk->size_bytes));
	regions = regionset_new();
	for (uint32_t node = 1; node <= disk->world->settings.node_count; node++)
		diskslots_collect(disk->bytes + disk->slots.offset_bytes, disk->slots.epoch, node,
				  regions);
	set_bits(regions, disk->in_slots);
}

void disk_restore(struct disk *disk, const uint8_t *bytes)
{
	memcpy(disk->bytes, bytes, disk->size_bytes);
	read_header(disk);
	read_slots(disk);
	read_backups(disk);
}

static bool is_dropped(const struct disk_access *access)
{
	const struct settings *settings = &access->disk->world->settings;

	if (access->node->power_epoch != access->power_epoch)
		return true;
	return !settings->late_disk_writes && access->node->daemon != access->daemon;
}

static bool is_former(const struct disk *disk)
{
	return !disk->mirror->labels && disk != disk->mirror->logs[0] &&
	       disk != disk->mirror->logs[1];
}

static uint32_t role_of(const struct mirror *mirror, uint32_t node, uint32_t number)
{
	uint32_t area = san_area_at(&mirror->san, node, number);

	return area == SAN_NONE ? san_disk_at(&mirror->san, node, number) : area;
}

/* A log device, another disk that is taken for one, or SAN_NONE: the device is gone. */
static uint32_t reached_by(const struct disk_access *access)
{
	return is_former(access->disk)
		       ? SAN_LOG
		       : role_of(access->disk->mirror, access->node->id, access->number);
}

static bool reaches_log(const struct disk_access *access)
{
	return mirror_log(access->disk->mirror, reached_by(access));
}

static bool fails(const struct disk_access *access)
{
	return access->disk->bad[access->node->id] || reached_by(access) == SAN_NONE ||
	       reached_by(access) == SAN_STAND_IN ||
	       !san_member_works(&access->disk->mirror->san, access->node->id, reached_by(access));
}

static uint32_t block_of(const struct disk *disk, uint32_t region)
{
	return (DISKLOG_BITMAP_OFFSET + region / 8) / disk->block_bytes;
}

bool disk_is_late(const struct disk *disk, uint32_t region)
{
	return disk->late_hides_slots || disk->lost_to_late[region];
}

uint32_t disk_devices_id(const struct disk *disk)
{
	struct disklog_header header;

	disklog_header_decode(disk->bytes, &header);
	return header.devices_id;
}

bool disk_hangs(const struct disk *disk)
{
	return disk->writes && disk->world->clock.now_us - disk->writing_since_us > DISK_HANGS_US;
}

bool disk_awaits_rewrite_in_vain(const struct disk *disk)
{
	for (uint32_t id = 1; id <= disk->world->settings.node_count; id++) {
		const struct daemon *daemon = disk->world->nodes[id]->daemon;

		if (daemon && daemon->started_us < disk->late_since_us)
			return false;
	}
	return true;
}

/* It was under way when its daemon died or its node was cut off, or another may have become the writer. */
static bool is_late(const struct disk_access *access)
{
	const struct bus *bus = &access->disk->world->bus;

	return access->node->daemon != access->daemon || !bus_is_quorate(bus, access->node->id) ||
	       bus->nodes[access->node->id].cut_offs != access->cut_offs ||
	       access->daemon->decisions != access->decisions || access->was_unaware;
}

static void put_block(const struct disk_access *access, uint64_t offset)
{
	struct disk *disk = access->disk;

	memcpy(disk->bytes + access->offset + offset, access->data + offset, disk->block_bytes);
	if (access->offset + offset == 0)
		read_header(disk);
	if (access->offset + offset == 0 || access->offset + offset >= disk->slots.offset_bytes)
		read_slots(disk);
	if (access->offset + offset == 0 ||
	    (access->offset >= DISK_BYTES && access->offset < DISK_BYTES + DISKBACKUP_BYTES))
		read_backups(disk);
}

static void put_block_late(const struct disk_access *access, uint64_t offset)
{
	struct disk *disk = access->disk;
	uint64_t epoch = disk->slots.epoch;
	bool was_clean[REGIONS_MAX];

	COUNT(disk->world, DISK_LATE);
	TRACE(disk->world, access->node->id, "a late write lands on the log device");
	for (uint32_t region = 0; region < REGIONS_MAX; region++)
		was_clean[region] = bitmap_says_clean(disk, region);
	put_block(access, offset);
	if (disk->world->settings.log_has_room)
		return;
	for (uint32_t region = 0; region < REGIONS_MAX; region++)
		if (!was_clean[region] && bitmap_says_clean(disk, region))
			disk->lost_to_late[region] = true;
	disk->late_hides_slots = disk->late_hides_slots || disk->slots.epoch != epoch;
	disk->late_since_us =
		access->daemon->engine ? disk->world->clock.now_us : access->daemon->ended_us;
	if (disk_awaits_rewrite_in_vain(disk))
		exposure_late_write_stays(disk);
}

static void forget_late(struct disk *disk, uint64_t block)
{
	for (uint32_t region = 0; region < REGIONS_MAX; region++)
		if (block_of(disk, region) == block)
			disk->lost_to_late[region] = false;
	if (block == 0)
		disk->late_hides_slots = false;
}

static bool has_one_leg(const struct disk_access *access)
{
	const struct mapped_device *device =
		access->node->kernel->devices[access->disk->mirror->index];

	return device && device->live && mirror_set_has_one_leg(device->live);
}

static bool has_to_wait(const struct disk_access *access)
{
	return access->node->power_epoch == access->power_epoch && access->kind != DISK_OPEN &&
	       legs_hold_io(&access->disk->mirror->legs, access->node->id, reached_by(access));
}

/* One block of a write. */
static void land_block(void *context, uint64_t offset)
{
	struct disk_access *access = context;
	struct disk *disk = access->disk;
	bool is_slot = access->offset >= DISK_BYTES;

	if (has_to_wait(access)) {
		clock_after(&disk->world->clock, LEGS_RETRY_US, land_block, access, offset);
		return;
	}
	access->blocks_left--;
	if (is_dropped(access))
		return;
	if (fails(access)) {
		COUNT(disk->world, DISK_ERRORS);
		access->result = -EIO;
		return;
	}
	if (!reaches_log(access))
		check_written_disk(disk->mirror, access->node->id, SAN_LOG, reached_by(access));
	if (access->is_in_map) {
		if (disk->map)
			memcpy(disk->map + access->offset + offset, access->data + offset,
			       disk->block_bytes);
		return;
	}
	/* Most of a slot's block is zeros, before and after. */
	if (is_slot && !memcmp(disk->bytes + access->offset + offset, access->data + offset,
			       disk->block_bytes))
		return;
	if (is_slot) {
		put_block(access, offset);
	} else if (is_late(access)) {
		put_block_late(access, offset);
	} else {
		put_block(access, offset);
		forget_late(disk, (access->offset + offset) / disk->block_bytes);
	}
	if (!is_slot)
		disk->is_of_one_leg = has_one_leg(access);
	check_disk(disk);
}

static void report(struct disk_access *access)
{
	struct disk *disk = access->disk;
	struct disk_result result = {.id = access->id};

	if (access->kind == DISK_WRITE) {
		disk->writes--;
		disk->writes_of[access->node->id]--;
	}
	if (access->node->power_epoch != access->power_epoch ||
	    access->node->daemon != access->daemon)
		return;
	if (access->kind == DISK_WRITE)
		access->daemon->disk_writes--;
	if (access->kind == DISK_OPEN) {
		bool is_stand_in = reached_by(access) == SAN_STAND_IN;
		bool bad = (disk->bad_open[access->node->id] && !is_stand_in) ||
			   reached_by(access) == SAN_NONE;

		result.is_stand_in = is_stand_in;
		result.result = bad ? -ENXIO : HANDLE_BASE + (int64_t)access->number;
		result.size_bytes = disk->size_bytes;
		result.block_bytes = disk->block_bytes;
		result.major = DISK_MAJOR;
		result.minor = access->number;
	} else {
		if (fails(access))
			access->result = -EIO;
		if (access->kind == DISK_READ && reaches_log(access))
			memcpy(access->data,
			       (access->is_in_map ? disk_map(disk) : disk->bytes) + access->offset,
			       access->length);
		else if (access->kind == DISK_READ && !disk->mirror->san.stranger_is_empty)
			memset(access->data, FOREIGN_BYTE, access->length);
		result.result = access->result;
		result.data = access->kind == DISK_READ ? access->data : NULL;
	}
	daemon_push_disk_done(access->daemon, &result, access->length);
}

bool disk_has_old_writes(const struct disk *disk, const struct daemon *daemon)
{
	uint32_t node = daemon->node->id;

	return disk->writes_of[node] && disk->writers[node] != daemon;
}

/* As daemons/clogd/logio/blockio_open.c does. */
static bool awaits_earlier_daemon(const struct disk_access *access)
{
	return access->kind == DISK_OPEN && disk_has_old_writes(access->disk, access->daemon);
}

static void finish(void *context, uint64_t argument)
{
	struct disk_access *access = context;
	struct arena *arena = &access->disk->world->arena;

	(void)argument;
	if (access->blocks_left || awaits_earlier_daemon(access) ||
	    (access->kind == DISK_READ && has_to_wait(access))) {
		clock_after(&access->disk->world->clock, LEGS_RETRY_US, finish, access, 0);
		return;
	}
	report(access);
	if (access->data)
		arena_return(arena, access->data, access->length);
	arena_return(arena, access, sizeof(*access));
}

/* As daemons/clogd/logio/log_area.c: the disk below the leg's device. */
static uint32_t find_area(struct world *world, uint32_t node, const char *id)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		const struct san_member *member =
			san_find_member(&world->mirrors[i]->san, node, id);

		if (member)
			return member->path;
	}
	return 0;
}

static uint32_t number_of(const struct daemon *daemon, const struct disk_job *job)
{
	if (job->is_log_area)
		return find_area(daemon->world, daemon->node->id, job->device);
	return job->kind == DISK_OPEN ? san_parse_number(job->device)
				      : (uint32_t)(job->handle - HANDLE_BASE);
}

static struct mirror *mirror_of(struct world *world, uint32_t number)
{
	struct mirror *mirror = NULL;

	/* A placeholder is no mirror's. */
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		if (world->mirrors[i]->log_disk && (!number || i == san_mirror_of(number)))
			mirror = world->mirrors[i];
	return mirror;
}

/* Whatever else a number leads to has the geometry of the mirror's log device. */
static struct disk *find_disk(const struct mirror *mirror, uint32_t node, uint32_t number)
{
	struct disk *log = mirror_log(mirror, role_of(mirror, node, number));

	for (struct disk *disk = mirror->logs[0] ? mirror->logs[0]->former : NULL; disk;
	     disk = disk->former)
		if (disk->minor == number)
			return disk;
	return log ? log : mirror->log_disk;
}

static void check_job(const struct disk *disk, const struct disk_job *job)
{
	if (job->offset_bytes % disk->block_bytes || job->length_bytes % disk->block_bytes ||
	    job->length_bytes == 0 || job->length_bytes > DISK_JOB_BYTES_MAX ||
	    job->offset_bytes + job->length_bytes >
		    (job->is_in_map ? DISKMAP_BYTES : disk->size_bytes))
		check_fail(disk->world, "a disk job of %u bytes at %llu (block %u)",
			   job->length_bytes, (unsigned long long)job->offset_bytes,
			   disk->block_bytes);
}

static struct disk_access *new_access(struct disk *disk, struct daemon *daemon,
				      const struct disk_job *job, uint32_t number)
{
	struct disk_access *access = arena_new(&disk->world->arena, sizeof(*access));

	*access = (struct disk_access){
		.disk = disk,
		.daemon = daemon,
		.node = daemon->node,
		.power_epoch = daemon->node->power_epoch,
		.number = number,
		.cut_offs = daemon->world->bus.nodes[daemon->node->id].cut_offs,
		.decisions = daemon->decisions,
		.was_unaware = daemon->world->clock.now_us < daemon->group_from_us,
		.kind = job->kind,
		.id = job->id,
		.is_in_map = job->is_in_map,
		.offset = job->offset_bytes,
		.length = job->length_bytes,
		.result = job->length_bytes,
	};

	if (job->kind == DISK_OPEN)
		return access;
	/* The geometry of a disk that is gone is not known. */
	if (reaches_log(access))
		check_job(disk, job);
	access->data = job->kind == DISK_WRITE
			       ? arena_copy(&disk->world->arena, job->data, job->length_bytes)
			       : arena_new(&disk->world->arena, job->length_bytes);
	return access;
}

static void start_write(struct disk_access *access, const struct disk_job *job, uint64_t delay)
{
	struct world *world = access->disk->world;

	access->daemon->disk_writes++;
	access->disk->writes_of[access->node->id]++;
	access->disk->writers[access->node->id] = access->daemon;
	access->blocks_left = (job->length_bytes - 1) / access->disk->block_bytes + 1;
	if (!access->disk->writes++)
		access->disk->writing_since_us = world->clock.now_us;
	for (uint64_t at = 0; at < job->length_bytes; at += access->disk->block_bytes)
		clock_after(&world->clock, random_below(&world->random_io, delay), land_block,
			    access, at);
}

void disk_submit(struct world *world, struct daemon *daemon, const struct disk_job *job)
{
	static const char *const names[] = {
		[DISK_OPEN] = "open",
		[DISK_READ] = "read",
		[DISK_WRITE] = "write",
	};
	uint32_t number = number_of(daemon, job);
	const struct mirror *mirror = mirror_of(world, number);
	struct disk *disk;
	struct disk_access *access;
	uint64_t delay;

	if (job->kind == DISK_CLOSE)
		return;
	if (!mirror) {
		check_fail(world, "a disk job for a device that is not there");
		return;
	}
	if (job->set)
		number = san_choose_log(&mirror->san, job, number);
	disk = find_disk(mirror, daemon->node->id, number);
	access = new_access(disk, daemon, job, number);
	delay = (50 + random_delay(&world->random_io, DISK_DELAY_US)) * disk->slow_factor;
	if (delay > DISK_DELAY_MAX_US)
		delay = DISK_DELAY_MAX_US;
	if (job->kind == DISK_WRITE)
		start_write(access, job, delay);
	if (job->kind == DISK_READ && job->length_bytes == DISKSLOTS_BYTES)
		COUNT(world, SLOTS_READ);
	TRACE(world, daemon->node->id, "disk %s %u bytes at %llu of %sdisk %u", names[job->kind],
	      job->length_bytes, (unsigned long long)job->offset_bytes,
	      job->is_in_map ? "the map of " : "", reached_by(access));
	clock_after(&world->clock, delay, finish, access, 0);
}
