// SPDX-License-Identifier: GPL-2.0-or-later
/* The life of a target, and its jobs. */
#include "target_internal.h"

#define REGION_SETS 128
/* An extent has 64 MiB, or 256 regions if that is less, as in the daemon. */
#define EXTENT_SECTORS   (64 * 2048)
#define EXTENT_ORDER_MAX 8
#define EXTENT_SETS_MAX  4096

void target_init(struct target *target, unsigned int leg_count, uint64_t region_count,
		 uint32_t region_sectors)
{
	target->leg_count = leg_count;
	target->legs = target->shown_legs = (1U << leg_count) - 1;
	for (unsigned int leg = 0; leg < leg_count; leg++)
		target->letters[leg] = 'A';
	while (target->extent_order < EXTENT_ORDER_MAX &&
	       (uint64_t)region_sectors << target->extent_order < EXTENT_SECTORS)
		target->extent_order++;
	target->regions.sets = REGION_SETS;
	target->extents.sets = 1;
	while (target->extents.sets < EXTENT_SETS_MAX &&
	       (uint64_t)mark_table_size(&target->extents) << target->extent_order < region_count)
		target->extents.sets *= 2;
	target->epoch = 1;
	target->copying = TARGET_NO_REGION;
	target->is_suspending = target->is_suspended = true;
}

static void follow_errors(struct target *target)
{
	bool has_new_error;

	host_lock(target);
	has_new_error = target->has_new_error;
	target->has_new_error = false;
	host_unlock(target);
	if (has_new_error)
		host_announce_error(target);
	reads_repeat_failed(target);
}

void target_wake(struct target *target)
{
	host_wake(target, TARGET_JOB_ORDERS, 0);
}

/* A request after POSTSUSPEND could make the kernel's log reconnect, and the daemon would take the table for live. */
void target_run(struct target *target, enum target_job job)
{
	if (job == TARGET_JOB_ERRORS)
		follow_errors(target);
	else if (READ_ONCE(target->is_suspended))
		return;
	else if (job == TARGET_JOB_MARKS)
		marks_run(target);
	else if (job == TARGET_JOB_ORDERS)
		orders_run(target);
	else
		resync_run(target);
}

static bool has_no_work(struct target *target)
{
	bool has_work;

	host_lock(target);
	has_work = target->has_work;
	host_unlock(target);
	return !has_work;
}

/* Once the device counts as suspended, the cluster may take a dropped leg back, and an old write would land on newer data. */
static void await_dropped_legs(struct target *target)
{
	while (host_uses_legs(target, QUESTIONS_ALL_LEGS & ~READ_ONCE(target->legs)) &&
	       !PLANTED(TARGET_FORGETS_LEFT))
		host_sleep(target, TARGET_POLL_MS);
}

/* At PRESUSPEND the daemon gives this node's regions to other nodes, so no copy may be under way then. */
void target_begin_suspend(struct target *target)
{
	/* The mirror works meanwhile, and so may drop another leg. */
	await_dropped_legs(target);
	host_lock(target);
	target->is_suspending = true;
	if (target->unreported.count)
		host_wake(target, TARGET_JOB_RESYNC, 0);
	queues_unlock(target);
	host_wait(target, has_no_work);
	await_dropped_legs(target);
}

/* POSTSUSPEND ends all marks of the target, so it sends no CLEARs. The other nodes may go on without its legs from then on. */
void target_end_suspend(struct target *target)
{
	WRITE_ONCE(target->is_suspended, true);
	host_end_jobs(target);
	follow_errors(target);
	host_lock(target);
	mark_table_remove_range(&target->regions, 0, ~0U);
	mark_table_remove_range(&target->extents, 0, ~0U);
	if (!PLANTED(TARGET_READS_UNASKED))
		target->orders = 0;
	target->lease_until_ms = target->mark_again_ms = 0;
	target->failed_legs = 0;
	target->is_used = false;
	host_unlock(target);
}

/* The request for work also tells the daemon that the table is live again, if it has missed the POSTSUSPEND. */
void target_resume(struct target *target)
{
	host_lock(target);
	target->is_suspending = false;
	WRITE_ONCE(target->is_suspended, false);
	host_wake(target, TARGET_JOB_ORDERS, 0);
	host_wake(target, TARGET_JOB_RESYNC, 0);
	host_unlock(target);
}
