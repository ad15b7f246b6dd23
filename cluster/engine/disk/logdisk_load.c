/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reading a log, at the first attach and at a recheck: header, then the bitmap piece by piece, then the slots, the backups and the write maps.
 * Of a log on the legs, the newest header counts. A region is dirty if any copy with the same device-set number says so.
 * A copy with a damaged header is treated like one that cannot be read. The first attach writes all copies anew.
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unseen.h"
#include "cluster/group/group.h"
#include "cluster/state/record/mirror_record.h"
#include "common/diskbackup.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/planted.h"

/* 0: there are none to read. A new log writer has the state, which is more exact. */
static uint64_t backups_offset(const struct locallog *log)
{
	const struct instance *table = log->active;

	return log->disk->recheck == RECHECK_READING || !log->disk->loaded.valid_count
		       ? 0
		       : diskbackup_offset(table->size_bytes, table->args.region_count,
					   table->args.region_size_sectors);
}

static void read_piece(struct engine *engine, struct locallog *log)
{
	struct instance *instance = log->active;
	uint64_t size = disklog_size_bytes(instance->args.region_count, instance->block_bytes);
	uint64_t left = size - log->disk->load_offset;
	struct disk_job job = {
		.kind = DISK_READ,
		.handle = instance->handle,
		.offset_bytes = log->disk->load_offset,
		.length_bytes = left < DISK_JOB_BYTES_MAX ? (uint32_t)left : DISK_JOB_BYTES_MAX,
	};

	/* Another table may be smaller: then it is read from the start. */
	assert(log->disk->load_offset < size || log->disk->load_part != PART_BITMAP);
	if (log->disk->load_part == PART_SLOTS) {
		job.offset_bytes = log->disk->loaded_slots.offset_bytes;
		job.length_bytes = DISKSLOTS_BYTES;
	} else if (log->disk->load_part == PART_BACKUPS) {
		job.offset_bytes = backups_offset(log);
		job.length_bytes = DISKBACKUP_BYTES;
	} else if (log->disk->load_part == PART_MAPS) {
		job.is_in_map = true;
		job.offset_bytes = 0;
		job.length_bytes = DISKMAP_BYTES;
	}
	diskjob_start(engine, log, instance, DISK_FOR_LOAD, &job);
}

void logdisk_content_free(struct logdisk_content *content)
{
	regionset_free(content->unsynced);
	regionset_free(content->unwritten);
	*content = (struct logdisk_content){0};
}

void logdisk_stop_loading(struct engine *engine, struct locallog *log)
{
	diskjob_forget_loads(engine, log);
	logdisk_content_free(&log->disk->loaded);
	log->disk->loaded_slots = (struct diskslots){0};
	regionset_free(log->disk->in_slots);
	log->disk->in_slots = NULL;
}

struct logdisk_content logdisk_take_content(struct locallog *log)
{
	struct logdisk_content content = log->disk->loaded;

	log->disk->loaded = (struct logdisk_content){0};
	return content;
}

void logdisk_load(struct engine *engine, struct locallog *log)
{
	logdisk_stop_loading(engine, log);
	log->disk->load_part = PART_BITMAP;
	log->disk->load_offset = log->disk->loaded_missed_epoch = 0;
	log->disk->is_loaded_ours = log->disk->skips_bitmap = false;
	log->disk->loaded = (struct logdisk_content){
		.unsynced = regionset_new(),
		.generation = replica_generation(engine->replica, log->uuid),
	};
	read_piece(engine, log);
}

/*
 * What is found travels in one message. Scattered over tens of millions of
 * regions it does not fit; then it is taken by whole stretches: more is copied,
 * nothing is forgotten.
 */
#define STRETCH_REGIONS 65536U
#define STATE_BYTES_MAX (GROUP_MESSAGE_MAX - 4096U)

void logdisk_make_fit(struct engine *engine, const struct locallog *log, struct regionset *unsynced,
		      uint64_t region_count)
{
	struct bytes_buffer buffer = {0};
	uint64_t region = 0;

	regionset_encode(unsynced, &buffer);
	if (buffer.size > STATE_BYTES_MAX) {
		node_report(engine, REPORT_WARNING,
			    "%s: too many scattered regions are out of sync for one message: "
			    "their neighbours are resynced, too",
			    node_log_name(log->uuid));
		while ((region = regionset_next(unsynced, region)) != REGION_NONE) {
			uint64_t first = region - region % STRETCH_REGIONS;
			uint64_t end = first + STRETCH_REGIONS;

			regionset_add_range(unsynced, first,
					    end < region_count ? end : region_count);
			region = end;
		}
	}
	bytes_free(&buffer);
}

/* The count of regions that the header vouches for, together with the slots that it names. */
static uint64_t take_slots_header(const struct engine *engine, struct locallog *log,
				  const uint8_t *bytes, uint64_t region_count)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct diskslots slots;

	if (!diskslots_header_decode(bytes, &slots, &region_count))
		return region_count;
	if (!slots.epoch || !diskslots_are_within(&slots, log->active->size_bytes))
		return 0;
	/* A new log writer: the state says which of these slots are unread. */
	if (log->disk->recheck == RECHECK_READING && state && state->slots.epoch == slots.epoch)
		return region_count;
	if (!PLANTED(SLOTS_UNLOADED))
		log->disk->loaded_slots = slots;
	return region_count;
}

static void take_header(struct engine *engine, struct locallog *log, const uint8_t *bytes)
{
	const struct logargs *args = &log->active->args;
	const struct regionlog *state = locallog_state(engine, log);
	struct disklog_header header;
	struct table_legs legs;
	uint64_t current_epoch;
	uint64_t epoch;

	disklog_header_decode(bytes, &header);
	if (disklog_header_kind(&header) != DISKLOG_VALID) {
		log->disk->loaded.header = HEADER_BLANK;
		return;
	}
	/* Its legs are others, whatever number they have. */
	if (disklog_has_other_owner(&header, log->uuid)) {
		node_report(engine, REPORT_WARNING,
			    "%s: log device %s has the log of another mirror: full resync",
			    node_log_name(log->uuid), args->device);
		return;
	}
	unseen_learn_from_log(engine, log->uuid, bytes);
	log->disk->loaded.header = HEADER_OF_MIRROR;
	if (header.region_size_sectors && header.region_size_sectors != args->region_size_sectors) {
		node_report(engine, REPORT_WARNING,
			    "%s: log device %s was written with a region size of %" PRIu32
			    " sectors, not %" PRIu32 ": full resync",
			    node_log_name(log->uuid), args->device, header.region_size_sectors,
			    args->region_size_sectors);
		return;
	}
	epoch = legs_learn_from_log(engine, log->uuid, args, bytes);
	if (legs_log_is_behind(engine, log->uuid, epoch) &&
	    !(state && regionlog_any_attached(state))) {
		node_report(engine, REPORT_WARNING,
			    "%s: log device %s was last written before a full resync began: full "
			    "resync",
			    node_log_name(log->uuid), args->device);
		return;
	}
	legs = legs_of_table(engine, log->uuid, args);
	current_epoch =
		log->active->is_on_legs ? legs_epoch_if_current(engine, log->uuid, bytes) : 0;
	/* Until the header is written anew it may name the legs before a change that all nodes made together. */
	if (logargs_devices_differ(header.devices_id, args->devices_id) &&
	    header.devices_id != legs.former_id && !(current_epoch && legs.are_agreed)) {
		uint32_t configured_id = legs_configured_on_log(engine, log->uuid, bytes);

		/* Another node was quicker to attach: its state counts, not what is read here. */
		if (state && regionlog_any_attached(state))
			return;
		if (identity_log_is_later(engine, log->uuid, args->devices_id, configured_id)) {
			log->disk->loaded.later_id = configured_id;
			node_report(engine, REPORT_WARNING,
				    "%s: log device %s shows that a disk was replaced while this "
				    "node was away",
				    node_log_name(log->uuid), args->device);
			return;
		}
		if (!legs.log_was_in_memory)
			node_report(engine, REPORT_WARNING,
				    "%s: log device %s has another device-set number: full resync",
				    node_log_name(log->uuid), args->device);
		return;
	}
	/* The device was out of use, and is written anew from the daemons' state. */
	if (legs.log_was_in_memory)
		return;
	if (!log->active->is_on_legs)
		log->disk->loaded_missed_epoch = epoch;
	else if (disklog_shows_missed(bytes))
		log->disk->loaded_missed_epoch = current_epoch;
	log->disk->is_loaded_ours = unseen_is_own_header(engine, bytes);
	header.region_count = take_slots_header(engine, log, bytes, header.region_count);
	if (header.owner != 0)
		log->disk->loaded.header = HEADER_CURRENT;
	log->disk->loaded.valid_count =
		header.region_count < args->region_count ? header.region_count : args->region_count;
}

/* The higher, the later. To read slots that no longer count does no harm, so they decide between equals. */
static uint64_t rank_header(const char *uuid, const uint8_t *bytes)
{
	struct disklog_header header;
	struct diskslots slots;
	uint64_t region_count;

	disklog_header_decode(bytes, &header);
	if (disklog_header_kind(&header) != DISKLOG_VALID)
		return 0;
	return 2 * (legs_header_epoch(uuid, bytes) + 1) +
	       diskslots_header_decode(bytes, &slots, &region_count);
}

/* A log device may have anything on it, such as a log of another version. A log area belongs to this mirror. */
static bool is_damaged(const struct disk_finished *read, const struct log_copy *copy)
{
	return copy->key && disklog_copy_is_damaged(copy->data, read->log->uuid);
}

const uint8_t *logdisk_newest_header(const struct disk_finished *read)
{
	static const uint8_t blank[LOGDISK_BLOCK_BYTES];
	const uint8_t *newest = NULL;

	for (const struct log_copy *copy = read->copies; copy < read->copies + read->copy_count;
	     copy++)
		if (!is_damaged(read, copy) &&
		    (!newest || rank_header(read->log->uuid, copy->data) >
					rank_header(read->log->uuid, newest)))
			newest = copy->data;
	return newest ? newest : blank;
}

/* Reports the damaged copies. False: there is one, and no complete leg has an intact copy that could stand in for it. */
static bool check_copies(struct engine *engine, const struct disk_finished *read)
{
	const char *uuid = read->log->uuid;
	bool has_damaged = false;
	bool has_complete = false;

	for (const struct log_copy *copy = read->copies; copy < read->copies + read->copy_count;
	     copy++) {
		const struct log_area *area = logareas_find(read->instance, copy->key);

		if (!is_damaged(read, copy)) {
			has_complete |= copy->is_complete && rank_header(uuid, copy->data) > 0;
			continue;
		}
		has_damaged = true;
		if (area)
			node_report(engine, REPORT_WARNING,
				    "%s: the copy of the log on leg %d is damaged, and is not used",
				    node_log_name(uuid),
				    disk_set_place_of(legs_disks(engine, uuid), area->leg) + 1);
	}
	return has_complete || !has_damaged;
}

/* Either header may be the damaged one, and may hide marks that are in the slots. */
static void take_conflict(struct engine *engine, struct locallog *log)
{
	node_report(engine, REPORT_WARNING, "%s: the copies of the log differ: full resync",
		    node_log_name(log->uuid));
	regionset_add_range(log->disk->loaded.unsynced, 0, log->active->args.region_count);
	log->disk->is_loaded_ours = false;
}

static void choose_copies(struct engine *engine, const struct disk_finished *read)
{
	const uint8_t *newest = logdisk_newest_header(read);
	const uint64_t rank = rank_header(read->log->uuid, newest);
	struct logdisk *disk = read->log->disk;
	struct disklog_header wanted;

	take_header(engine, read->log, newest);
	logdisk_map_find_stamps(engine, read);
	disklog_header_decode(newest, &wanted);
	disk->is_loaded_former =
		disk->loaded.valid_count && wanted.devices_id != read->log->active->args.devices_id;
	disk->loaded_copy_count = 0;
	for (const struct log_copy *copy = read->copies; copy < read->copies + read->copy_count;
	     copy++) {
		struct disklog_header header;

		if (is_damaged(read, copy))
			continue;
		if (rank_header(read->log->uuid, copy->data) == rank &&
		    disklog_copies_conflict(copy->data, newest))
			take_conflict(engine, read->log);
		disklog_header_decode(copy->data, &header);
		if (copy->data == newest ||
		    (disklog_header_kind(&header) == DISKLOG_VALID &&
		     header.devices_id == wanted.devices_id && !PLANTED(READ_ONE_COPY)))
			disk->loaded_copies[disk->loaded_copy_count++] = copy->key;
	}
}

/*
 * Fills `data` for the copies that count. One that could not be read this time no longer does. The former table may have left out
 * a leg that is not complete (legs_with_log()), so such copies are not enough by themselves.
 */
static void keep_readable(const struct disk_finished *read, const uint8_t *data[LEGS_MAX])
{
	struct logdisk *disk = read->log->disk;
	bool is_enough = !disk->is_loaded_former;
	size_t kept = 0;

	for (size_t i = 0; i < disk->loaded_copy_count; i++)
		for (size_t j = 0; j < read->copy_count; j++)
			if (read->copies[j].key == disk->loaded_copies[i]) {
				is_enough |= read->copies[j].is_complete;
				data[kept] = read->copies[j].data;
				disk->loaded_copies[kept++] = read->copies[j].key;
			}
	disk->loaded_copy_count = is_enough ? kept : 0;
}

static void take_bits(struct logdisk *disk, const uint8_t *bytes, uint64_t size)
{
	uint64_t start = disk->load_offset;
	uint64_t bits_start = start < DISKLOG_BITMAP_OFFSET ? DISKLOG_BITMAP_OFFSET : start;
	uint64_t first = (bits_start - DISKLOG_BITMAP_OFFSET) * 8;
	uint64_t last = (start + size - DISKLOG_BITMAP_OFFSET) * 8;

	if (last > disk->loaded.valid_count)
		last = disk->loaded.valid_count;
	if (first < last)
		regionset_add_zero_bits(disk->loaded.unsynced, bytes + (bits_start - start), first,
					last);
}

static void take_slots(struct logdisk *disk, const uint8_t *bytes)
{
	if (!disk->in_slots)
		disk->in_slots = regionset_new();
	for (uint32_t node = 1; node <= DISKSLOTS_NODES; node++)
		diskslots_collect(bytes, disk->loaded_slots.epoch, node, disk->in_slots);
	regionset_remove_range(disk->in_slots, disk->loaded.valid_count, UINT64_C(1) << 32);
	regionset_add_all(disk->loaded.unsynced, disk->in_slots);
}

static void take_copy(struct engine *engine, struct locallog *log, const uint8_t *bytes,
		      uint64_t size)
{
	struct logdisk *disk = log->disk;

	switch (disk->load_part) {
	case PART_BITMAP:
		take_bits(disk, bytes, size);
		break;
	case PART_SLOTS:
		take_slots(disk, bytes);
		break;
	case PART_BACKUPS:
		diskbackup_collect(bytes, disklog_owner(log->uuid), disk->loaded_slots.epoch,
				   disk->loaded.valid_count, disk->loaded.unsynced);
		/* Then the stamp is what a former log writer has put back. */
		if (diskbackup_is_of_older_daemon(bytes, disklog_owner(log->uuid)))
			logdisk_map_distrust(engine, log, "a clogd before 1.0 has written its log");
		break;
	case PART_MAPS:
		break;
	}
}

/* The log was written from the cluster's present state, and a leg is missing. */
static bool is_state_more_exact(const struct engine *engine, const struct locallog *log)
{
	const struct mirror_record *record = legs_missed_on_log(engine, log->uuid, log->active);
	const struct regionlog *state = locallog_state(engine, log);

	return log->active->is_on_legs && record && legs_any_missing(record) &&
	       log->disk->is_loaded_ours && state && state->region_size_sectors &&
	       state->region_count >= log->disk->loaded.valid_count;
}

/*
 * A leg has just gone out of use, and writes wait for this load. The daemons know all that the bitmap could tell, and each remaining
 * leg has a copy that was in use until now.
 */
static bool can_skip_bitmap(const struct engine *engine, const struct locallog *log)
{
	const struct logdisk *disk = log->disk;
	uint64_t region_count = log->active->args.region_count;

	return disk->recheck == RECHECK_NONE && disk->is_loaded_former &&
	       is_state_more_exact(engine, log) && disk->loaded.valid_count == region_count &&
	       disk->loaded_copy_count == log->active->area_count &&
	       legs_missed_on_log(engine, log->uuid, log->active)->missed_from >= region_count;
}

static bool has_part(const struct locallog *log, enum load_part part)
{
	if (part == PART_SLOTS)
		return log->disk->loaded_slots.epoch;
	return part == PART_BACKUPS ? backups_offset(log) : log->disk->stamped_copy_count;
}

/* A piece of that size was taken. True when there is more to read. */
static bool advance(struct locallog *log, uint64_t size)
{
	struct logdisk *disk = log->disk;

	if (disk->load_part == PART_BITMAP) {
		disk->load_offset += size;
		if (!disk->skips_bitmap &&
		    disk->load_offset < disklog_size_bytes(log->active->args.region_count,
							   log->active->block_bytes))
			return true;
	}
	while (disk->load_part < PART_MAPS)
		if (has_part(log, ++disk->load_part))
			return true;
	return false;
}

/* Returns 0, or a negative errno if no copy is left. */
static int take_piece(struct engine *engine, const struct disk_finished *read)
{
	struct logdisk *disk = read->log->disk;
	const uint8_t *data[LEGS_MAX] = {0};

	/* The log is of use without them. */
	if (disk->load_part == PART_MAPS) {
		logdisk_map_take(engine, read);
		return 0;
	}
	if (read->result.result <= 0)
		return read->result.result ? (int)read->result.result : -EIO;
	if (disk->load_part == PART_BITMAP && disk->load_offset == 0) {
		if (!check_copies(engine, read))
			return -EUCLEAN;
		choose_copies(engine, read);
		disk->skips_bitmap = can_skip_bitmap(engine, read->log);
	}
	keep_readable(read, data);
	for (size_t i = 0; i < disk->loaded_copy_count; i++)
		take_copy(engine, read->log, data[i], (uint64_t)read->result.result);
	return disk->loaded_copy_count ? 0 : -EIO;
}

/*
 * The bitmap does not tell what only the missing leg lacks from what the legs in use may differ in. The state does, if the log
 * was written from it. Without that, each change of tables would resync these regions again.
 */
static void leave_out_missed(const struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct logdisk *disk = log->disk;
	const struct regionset *set;

	regionset_clear(disk->loaded.unsynced);
	for (size_t i = 0; (set = regionlog_dirty_set(state, i)); i++)
		regionset_add_all(disk->loaded.unsynced, set);
	if (disk->in_slots)
		regionset_add_all(disk->loaded.unsynced, disk->in_slots);
	regionset_remove_range(disk->loaded.unsynced, disk->loaded.valid_count,
			       LOGARGS_REGIONS_MAX);
}

static void take_missed(struct engine *engine, struct locallog *log)
{
	struct logdisk *disk = log->disk;

	legs_learn_missed(engine, log->uuid, log->active, disk->loaded_missed_epoch,
			  disk->loaded.unsynced, disk->loaded.valid_count);
	if (is_state_more_exact(engine, log))
		leave_out_missed(engine, log);
}

/* All nodes begin to read when the legs change, and the rest of a large bitmap would keep this node's writes waiting. */
static bool is_overtaken(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return log->disk->recheck == RECHECK_NONE && log->disk->load_part == PART_BITMAP &&
	       log->disk->load_offset > 0 && instance_is_attaching(log->active) && state &&
	       regionlog_any_attached(state);
}

enum load_step logdisk_load_piece(struct engine *engine, const struct disk_finished *read)
{
	struct locallog *log = read->log;
	struct logdisk *disk = log->disk;

	if (!log->active || !disk->loaded.unsynced)
		return LOAD_GOES_ON;
	if (read->result.result != -EAGAIN)
		disk->load_error = take_piece(engine, read);
	if (read->result.result == -EAGAIN ||
	    (!disk->load_error && advance(log, (uint64_t)read->result.result))) {
		if (is_overtaken(engine, log))
			return LOAD_IS_NEEDLESS;
		read_piece(engine, log);
		return LOAD_GOES_ON;
	}
	if (disk->recheck == RECHECK_READING)
		return LOAD_FOR_RECHECK;
	if (!disk->load_error && disk->skips_bitmap && !can_skip_bitmap(engine, log)) {
		logdisk_load(engine, log);
		return LOAD_GOES_ON;
	}
	if (!disk->load_error) {
		take_missed(engine, log);
		return LOAD_FOR_ATTACH;
	}
	/* As the kernel does: a log that cannot be read says nothing, so nothing is in sync. */
	node_report(engine, REPORT_ERROR,
		    "%s: cannot read log device %s: %s; treating all regions as out of sync",
		    node_log_name(log->uuid), instance_device_name(log->active),
		    strerror(-disk->load_error));
	regionset_clear(disk->loaded.unsynced);
	disk->loaded.valid_count = 0;
	disk->skips_bitmap = false;
	return LOAD_FOR_ATTACH;
}
