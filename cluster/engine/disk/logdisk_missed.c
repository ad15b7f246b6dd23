/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The regions that a missing leg lacks stay dirty on the log, so that they are known after a power failure.
 *
 * If the daemons do not know them, all regions would have to be dirty, and the next start would resync the other legs in full. So
 * on the legs the header says whether the bitmap shows them. It says so only after the bits are there, and stops before they go.
 */
#include "cluster/engine/disk/logdisk_internal.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/state/record/mirror_record.h"
#include "common/disklog.h"
#include "common/planted.h"

const struct mirror_record *logdisk_missed(const struct engine *engine, const struct locallog *log)
{
	return log->disk->missed.state == MISSED_HIDDEN
		       ? NULL
		       : legs_missed_on_log(engine, log->uuid, log->active);
}

/* Also if no leg is missing. */
static bool are_known(const struct engine *engine, const struct locallog *log)
{
	const struct mirror_record *record = legs_missed_on_log(engine, log->uuid, log->active);

	return !record || record->missed_from > 0;
}

void logdisk_missed_note(const struct locallog *log, uint8_t *block)
{
	if (log->active->is_on_legs &&
	    (log->disk->missed.state == MISSED_SHOWN || PLANTED(CLAIM_MISSED)))
		disklog_set_shows_missed(block);
}

static void show(struct engine *engine, struct locallog *log)
{
	struct logdisk_missed *missed = &log->disk->missed;
	const struct mirror_record *record = legs_missed_on_log(engine, log->uuid, log->active);
	uint64_t serial = legs_missed_serial(engine, log->uuid);
	bool may_lack_bits = missed->state != MISSED_SHOWN || missed->serial != serial;

	if (may_lack_bits && record) {
		logdisk_rewrite_regions(engine, log, record->missed);
		logdisk_rewrite(engine, log, record->missed_from);
	} else if (missed->state > MISSED_SHOWN) {
		logdisk_note_changed(engine, log);
	}
	missed->state = MISSED_SHOWN;
	missed->serial = serial;
}

static void hide(struct engine *engine, struct locallog *log)
{
	struct logdisk *disk = log->disk;

	if (disk->missed.state < MISSED_ENDING) {
		logdisk_header_changed(engine, log);
		disk->missed.ending_position = replica_position(engine->replica);
		disk->missed.state = MISSED_ENDING;
	}
	/* A former writer may still put back a header that says it. */
	if (disk->missed.state == MISSED_ENDING && !disk->backup.former_writers.count &&
	    logdisk_is_quiet(log) && logdisk_is_settled(log, disk->missed.ending_position)) {
		disk->missed.state = MISSED_HIDDEN;
		logdisk_rewrite(engine, log, 0);
	}
}

void logdisk_missed_follow(struct engine *engine, struct locallog *log)
{
	uint64_t epoch = legs_epoch_of_table(engine, log->uuid, &log->active->args);
	bool is_later = epoch && epoch != log->disk->missed.epoch;

	log->disk->missed.epoch = epoch;
	/* The bits count only beside the record of their epoch. On a log device it is written last, and stands for the flag. */
	if (!log->active->is_on_legs) {
		if (is_later && logdisk_missed(engine, log))
			logdisk_rewrite(engine, log, 0);
		return;
	}
	if (is_later)
		logdisk_note_changed(engine, log);
	if (are_known(engine, log))
		show(engine, log);
	else
		hide(engine, log);
}
