// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * TARGET_JOB_RESYNC. The daemon hears of a failed copy and of a failed write by the same request, and tells them apart by the
 * region that it has given out. So one job reports both, and a failed write only between two copies. Its mark stands for the report
 * until a suspend.
 */
#include "target_internal.h"

static bool has_awaited_epoch_ended(struct target *target)
{
	bool has_ended;

	host_lock(target);
	has_ended = writes_have_ended(target, target->awaited_epoch);
	host_unlock(target);
	return has_ended;
}

/* With the lock, which it releases meanwhile. */
static void wait_for_writes(struct target *target)
{
	target->awaited_epoch = target->epoch;
	host_unlock(target);
	host_wait(target, has_awaited_epoch_ended);
	host_lock(target);
}

/*
 * The marks of these writes end with the next suspend, and the node may die before it has repeated them. A new daemon may take a
 * report for that of a copy, and have the region repaired; so no write is under way any more.
 */
static void report_failed_writes(struct target *target)
{
	struct target_queue writes = {0};
	uint32_t reported = TARGET_NO_REGION;

	wait_for_writes(target);
	queue_put_back(&writes, &target->unreported);
	host_unlock(target);
	for (const struct target_io *io = writes.first; io; io = io->next) {
		if (io->region == TARGET_NO_REGION || io->region == reported ||
		    PLANTED(TARGET_HIDES_FAILURE))
			continue;
		reported = io->region;
		host_report(target, reported, false);
	}
	host_lock(target);
	queue_put_back(&target->held, &writes);
}

/* Writes stay away until the report is answered, because the daemon repairs bad sectors meanwhile. */
static void copy(struct target *target, uint32_t region)
{
	unsigned int failed_legs, source, legs;

	host_lock(target);
	WRITE_ONCE(target->copying, region);
	if (writes_find_mark(target, region) && !PLANTED(TARGET_COPIES_AT_ONCE))
		wait_for_writes(target);
	source = target->source;
	legs = target->legs;
	host_unlock(target);
	failed_legs = host_copy(target, region, source, legs);
	if (failed_legs) {
		host_lock(target);
		writes_note_failure(target, failed_legs, 'S');
		target->has_new_error = true;
		host_wake(target, TARGET_JOB_ERRORS, 0);
		host_unlock(target);
	}
	host_report(target, region, !failed_legs);
}

/* With the lock, which it releases meanwhile. */
static void copy_next_region(struct target *target)
{
	uint32_t region;

	target->has_work = true;
	host_unlock(target);
	region = host_get_work(target);
	if (region != TARGET_NO_REGION) {
		copy(target, region);
		host_wake(target, TARGET_JOB_RESYNC, 0);
	}
	host_lock(target);
	target->has_work = false;
	WRITE_ONCE(target->copying, TARGET_NO_REGION);
	writes_unblock(target);
	host_signal(target);
}

void resync_run(struct target *target)
{
	host_lock(target);
	if (target->unreported.count && target->is_suspending)
		report_failed_writes(target);
	else if (!target->is_suspending && !target->failed_legs)
		copy_next_region(target);
	queues_unlock(target);
}
