/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node that dies may have marked regions that nobody else has heard of: Corosync
 * gives a node its own message before the others have it. If it was the writer,
 * the device has these marks. So the next writer reads the device before its
 * first write, and takes what is dirty there without a reason for out of sync.
 */
#include <string.h>

#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"

void logdisk_recheck(struct engine *engine, struct locallog *log)
{
	log->disk->recheck = RECHECK_READING;
	logdisk_load(engine, log);
}

void logdisk_restart_recheck(struct engine *engine, struct locallog *log)
{
	if (log->disk->recheck == RECHECK_ORDERING)
		logdisk_recheck(engine, log);
	if (log->disk->backup.state == BACKUP_CONFIRMING)
		log->disk->backup.state = BACKUP_UNREAD;
}

/* Dirty without a reason: neither out of sync nor marked by anybody. */
static struct regionset *take_unexplained(struct locallog *log, const struct regionlog *state)
{
	struct regionset *found = logdisk_take_content(log).unsynced;

	regionset_remove_all(found, state->unsynced);
	for (size_t i = 0; i < state->node_count; i++)
		regionset_remove_all(found, state->nodes[i].marked);
	return found;
}

uint64_t logdisk_order_found(struct engine *engine, struct locallog *log, struct regionset *regions,
			     uint64_t region_count)
{
	struct wire_op op = {.kind = OP_FOUND, .ticket = ++log->ticket, .marked = regions};

	op.attach.region_count = region_count;
	logdisk_make_fit(engine, log, regions, region_count);
	node_send(engine, log, &op);
	return log->ticket;
}

void logdisk_recheck_loaded(struct engine *engine, struct locallog *log)
{
	int error = log->disk->load_error;
	const struct regionlog *state = locallog_state(engine, log);
	uint64_t region_count = log->active->args.region_count;
	const struct mirror_record *record;
	struct regionset *found;

	if (error < 0)
		node_report(engine, REPORT_ERROR,
			    "%s: cannot read log device %s after the log writer died: %s",
			    node_log_name(log->uuid), instance_device_name(log->active),
			    strerror(-error));
	if (error < 0 || !state) {
		log->disk->recheck = RECHECK_NONE;
		return;
	}
	found = take_unexplained(log, state);
	record = legs_missed_on_log(engine, log->uuid, log->active);
	if (record)
		regionset_remove_all(found, record->missed);
	if (regionset_is_empty(found)) {
		regionset_free(found);
		log->disk->recheck = RECHECK_NONE;
		return;
	}
	node_report(engine, REPORT_NOTICE,
		    "%s: %llu regions that only the dead log writer had marked are out of sync",
		    node_log_name(log->uuid), (unsigned long long)regionset_count(found));
	if (log->disk->lost_writers.count)
		regionset_add_all(log->disk->of_lost_writers, found);
	log->disk->recheck = RECHECK_ORDERING;
	log->disk->recheck_ticket = logdisk_order_found(engine, log, found, region_count);
}

void logdisk_recheck_ordered(struct locallog *log, uint64_t ticket)
{
	if (log->disk->recheck == RECHECK_ORDERING && ticket == log->disk->recheck_ticket)
		log->disk->recheck = RECHECK_NONE;
}
