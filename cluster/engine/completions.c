/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/completions.h"

#include <stdlib.h>

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/disk/logprobe.h"
#include "cluster/engine/marks/slot.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/progress.h"
#include "cluster/engine/tables/attach.h"
#include "cluster/engine/tables/tables.h"

static void loaded(struct engine *engine, const struct disk_finished *job)
{
	switch (logdisk_load_piece(engine, job)) {
	case LOAD_GOES_ON:
		break;
	case LOAD_FOR_ATTACH:
		attach_loaded(engine, job->log);
		break;
	case LOAD_IS_NEEDLESS:
		attach_begin(engine, job->log, job->log->active);
		break;
	case LOAD_FOR_RECHECK:
		logdisk_recheck_loaded(engine, job->log);
		logdisk_void_loaded_slots(engine, job->log);
		progress_log(engine, job->log);
		break;
	}
}

void completions_take(struct engine *engine, const struct disk_result *result)
{
	struct disk_finished job;

	if (!diskjob_finish(engine, result, &job))
		return;
	node_touch_log(engine, job.log);
	switch (job.purpose) {
	case DISK_FOR_OPEN:
	case DISK_FOR_HEADER:
		tables_opened(engine, &job);
		break;
	case DISK_FOR_LOAD:
		loaded(engine, &job);
		break;
	case DISK_FOR_BACKUPS:
		if (logdisk_round_done(engine, job.log, logdisk_backups_were_read(engine, &job)))
			progress_log(engine, job.log);
		break;
	case DISK_FOR_SLOTS:
		logdisk_slots_were_read(engine, &job);
		progress_log(engine, job.log);
		break;
	case DISK_FOR_OWN_SLOT:
		slot_written(engine, job.log, job.result.result);
		progress_log(engine, job.log);
		break;
	case DISK_FOR_PROBE:
		logprobe_ended(engine, &job);
		break;
	case DISK_FOR_WRITE:
	case DISK_FOR_CLEANING:
		if (logdisk_round_done(engine, job.log, job.result.result))
			progress_log(engine, job.log);
		break;
	}
	free(job.buffer);
}

void completions_leave_dropped(struct engine *engine, const struct instance *table)
{
	struct disk_result result;

	while (diskjob_leave_part(engine, table, &result))
		completions_take(engine, &result);
}
