// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * TARGET_JOB_RESYNC. The daemon hears of a failed copy and of a failed write by the same request, and tells them apart by the
 * region that it has given out. So one job reports both, and a failed write only between two copies. Its mark stands for the report
 * until a suspend. A copy that is given up has no report: the next request for work ends it.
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

void resync_give_up(struct target *target)
{
	WRITE_ONCE(target->may_copy, false);
}

bool target_begin_copy_write(struct target *target)
{
	bool may_write;

	host_lock(target);
	may_write = target->may_copy || PLANTED(TARGET_COPIES_ON);
	target->copy_writes += may_write;
	host_unlock(target);
	return may_write;
}

/* The cluster can drop the source only when it knows that all of these have ended. */
void target_end_copy_write(struct target *target)
{
	host_lock(target);
	if (--target->copy_writes == 0 && target->copy_source != target->source)
		host_wake(target, TARGET_JOB_ORDERS, 0);
	host_unlock(target);
}

/* Writes stay away until the report is answered, because the daemon repairs bad sectors meanwhile. */
static void copy(struct target *target, uint32_t region)
{
	unsigned int failed_legs, legs;
	bool is_given_up;

	host_lock(target);
	WRITE_ONCE(target->copying, region);
	if (writes_find_mark(target, region) && !PLANTED(TARGET_COPIES_AT_ONCE))
		wait_for_writes(target);
	legs = target->legs;
	host_unlock(target);
	failed_legs = host_copy(target, region, target->copy_source, legs);
	host_lock(target);
	is_given_up = !target->may_copy;
	if (failed_legs && !is_given_up) {
		writes_note_failure(target, failed_legs, 'S');
		target->has_new_error = true;
		host_wake(target, TARGET_JOB_ERRORS, 0);
	}
	host_unlock(target);
	if (!is_given_up)
		host_report(target, region, !failed_legs);
}

/* With the lock, which it releases meanwhile. */
static void copy_next_region(struct target *target)
{
	uint32_t region;

	target->has_work = true;
	target->copy_source = target->source;
	WRITE_ONCE(target->may_copy, true);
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
