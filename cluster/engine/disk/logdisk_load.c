/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading a log, at the first attach and at a recheck: header, then the bitmap piece by piece, then the slots and the backups. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unseen.h"
#include "cluster/group/group.h"
#include "common/diskbackup.h"
#include "common/disklog.h"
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
	}
	diskjob_start(engine, log, instance, DISK_FOR_LOAD, &job);
}

void logdisk_stop_loading(struct engine *engine, struct locallog *log)
{
	diskjob_forget_loads(engine, log);
	regionset_free(log->disk->loaded.unsynced);
	log->disk->loaded = (struct logdisk_content){0};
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
	log->disk->load_offset = log->disk->loaded_epoch = 0;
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
	log->disk->loaded_epoch = legs_learn_from_log(engine, log->uuid, args, bytes);
	if (legs_log_is_behind(engine, log->uuid, log->disk->loaded_epoch) &&
	    !(state && regionlog_any_attached(state))) {
		node_report(engine, REPORT_WARNING,
			    "%s: log device %s was last written before a full resync began: full "
			    "resync",
			    node_log_name(log->uuid), args->device);
		return;
	}
	legs = legs_of_table(engine, log->uuid, args);
	/* Until the header is written anew it may name the legs before a change that all nodes made together. */
	if (logargs_devices_differ(header.devices_id, args->devices_id) &&
	    header.devices_id != legs.former_id) {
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
	header.region_count = take_slots_header(engine, log, bytes, header.region_count);
	if (header.owner != 0)
		log->disk->loaded.header = HEADER_CURRENT;
	log->disk->loaded.valid_count =
		header.region_count < args->region_count ? header.region_count : args->region_count;
}

static void take_piece(struct engine *engine, struct locallog *log,
		       const struct disk_result *result)
{
	uint64_t start = log->disk->load_offset;
	uint64_t end = start + (uint64_t)result->result;
	uint64_t bits_start = start < DISKLOG_BITMAP_OFFSET ? DISKLOG_BITMAP_OFFSET : start;
	uint64_t first, last;

	if (start == 0)
		take_header(engine, log, result->data);
	first = (bits_start - DISKLOG_BITMAP_OFFSET) * 8;
	last = (end - DISKLOG_BITMAP_OFFSET) * 8;
	if (last > log->disk->loaded.valid_count)
		last = log->disk->loaded.valid_count;
	if (first < last)
		regionset_add_zero_bits(log->disk->loaded.unsynced,
					result->data + (bits_start - start), first, last);
	log->disk->load_offset = end;
}

static void take_slots(struct logdisk *disk, const uint8_t *bytes)
{
	disk->in_slots = regionset_new();
	for (uint32_t node = 1; node <= DISKSLOTS_NODES; node++)
		diskslots_collect(bytes, disk->loaded_slots.epoch, node, disk->in_slots);
	regionset_remove_range(disk->in_slots, disk->loaded.valid_count, UINT64_C(1) << 32);
	regionset_add_all(disk->loaded.unsynced, disk->in_slots);
}

/* True when there is more to read. */
static bool take_result(struct engine *engine, struct locallog *log,
			const struct disk_result *result)
{
	struct logdisk *disk = log->disk;

	switch (disk->load_part) {
	case PART_BITMAP:
		take_piece(engine, log, result);
		if (disk->load_offset <
		    disklog_size_bytes(log->active->args.region_count, log->active->block_bytes))
			return true;
		disk->load_part = disk->loaded_slots.epoch ? PART_SLOTS : PART_BACKUPS;
		break;
	case PART_SLOTS:
		take_slots(disk, result->data);
		disk->load_part = PART_BACKUPS;
		break;
	case PART_BACKUPS:
		diskbackup_collect(result->data, disklog_owner(log->uuid), disk->loaded_slots.epoch,
				   disk->loaded.valid_count, disk->loaded.unsynced);
		return false;
	}
	return disk->load_part == PART_SLOTS || backups_offset(log);
}

enum load_step logdisk_load_piece(struct engine *engine, struct locallog *log,
				  const struct disk_result *result)
{
	struct instance *instance = log->active;

	if (!instance || !log->disk->loaded.unsynced)
		return LOAD_GOES_ON;
	if (result->result == -EAGAIN) {
		read_piece(engine, log);
		return LOAD_GOES_ON;
	}
	if (result->result <= 0 && log->disk->recheck == RECHECK_READING)
		return LOAD_FOR_RECHECK;
	if (result->result <= 0) {
		/* As the kernel does: a log that cannot be read says nothing, so nothing is in sync. */
		node_report(
			engine, REPORT_ERROR,
			"%s: cannot read log device %s: %s; treating all regions as out of sync",
			node_log_name(log->uuid), instance->args.device,
			strerror((int)-result->result));
		regionset_clear(log->disk->loaded.unsynced);
		log->disk->loaded.valid_count = 0;
		return LOAD_FOR_ATTACH;
	}
	if (take_result(engine, log, result)) {
		read_piece(engine, log);
		return LOAD_GOES_ON;
	}
	if (log->disk->recheck == RECHECK_READING)
		return LOAD_FOR_RECHECK;
	legs_learn_missed(engine, log->uuid, &instance->args, log->disk->loaded_epoch,
			  log->disk->loaded.unsynced, log->disk->loaded.valid_count);
	return LOAD_FOR_ATTACH;
}
