// SPDX-License-Identifier: GPL-2.0-or-later
/* The way of a write. With an open mark and a lease it takes no lock, and stores only to memory of its own processor. */
#include "target_internal.h"

/* --- epochs --- */

static void leave_epoch(struct target *target, uint32_t epoch)
{
	host_count_ended(target, epoch);
	if (READ_ONCE(target->epoch) == epoch)
		return;
	host_wake(target, TARGET_JOB_MARKS, 0);
	host_signal(target);
}

/* Either whoever ends the epoch sees this write, or the write sees all that was stored before the epoch ended. */
static uint32_t enter_epoch(struct target *target)
{
	for (;;) {
		uint32_t epoch = READ_ONCE(target->epoch);

		host_count_begun(target, epoch);
		if (smp_load_acquire(&target->epoch) == epoch)
			return epoch;
		leave_epoch(target, epoch);
	}
}

/* There are two counts, so an epoch can begin only when the last but one has ended. */
bool writes_have_ended(struct target *target, uint32_t epoch)
{
	while ((int32_t)(epoch - target->ended_epoch) > 0) {
		if (target->epoch == target->ended_epoch + 1)
			smp_store_release(&target->epoch, target->epoch + 1);
		if (!host_have_all_ended(target, target->ended_epoch + 1))
			return false;
		target->ended_epoch++;
	}
	return true;
}

/* --- the beginning --- */

/* The next question is asked ahead of time, so that a steady load never waits for it. */
static bool has_lease(struct target *target, uint64_t now_ms)
{
	if (now_ms >= READ_ONCE(target->renew_ms)) {
		WRITE_ONCE(target->renew_ms, ~0ULL);
		host_wake(target, TARGET_JOB_ORDERS, 0);
	}
	return now_ms < READ_ONCE(target->lease_until_ms) || PLANTED(TARGET_NO_LEASE);
}

static bool has_all_it_needs(struct target *target, uint32_t region, enum write_need need)
{
	uint64_t now_ms;

	if (READ_ONCE(target->failed_legs) ||
	    (region == READ_ONCE(target->copying) && !PLANTED(TARGET_WRITES_IN_COPY)))
		return false;
	if (need == WRITE_NEEDS_NOTHING)
		return true;
	now_ms = host_now_ms(target);
	if (!mark_table_use(&target->extents, region >> target->extent_order, now_ms) &&
	    !mark_table_use(&target->regions, region, now_ms))
		return false;
	return need == WRITE_NEEDS_MARK || has_lease(target, now_ms);
}

static bool try_to_begin(struct target *target, struct target_io *io, enum write_need need)
{
	io->epoch = enter_epoch(target);
	if (io->region == TARGET_NO_REGION ? !READ_ONCE(target->failed_legs)
					   : has_all_it_needs(target, io->region, need))
		return true;
	leave_epoch(target, io->epoch);
	return false;
}

struct mark *writes_find_mark(const struct target *target, uint32_t region)
{
	struct mark *extent = mark_table_find(&target->extents, region >> target->extent_order);

	return extent ? extent : mark_table_find(&target->regions, region);
}

void writes_admit(struct target *target, struct target_io *io, enum write_need need,
		  struct target_queue *ready)
{
	const struct mark *mark;

	if (try_to_begin(target, io, need)) {
		queue_add(ready, io);
		return;
	}
	mark = writes_find_mark(target, io->region);
	if (target->failed_legs) {
		queue_add(&target->held, io);
	} else if (io->region == target->copying) {
		queue_add(&target->blocked, io);
	} else if (mark && mark->state == MARK_OPEN) {
		queue_add(&target->unleased, io);
		host_wake(target, TARGET_JOB_ORDERS, 0);
	} else {
		queue_add(&target->unmarked, io);
		host_wake(target, TARGET_JOB_MARKS, 0);
	}
}

void writes_unlock_and_begin(struct target *target, struct target_queue *ready)
{
	struct target_io *io;

	queues_unlock(target);
	while ((io = queue_pop(ready)))
		host_write(target, io);
}

void writes_unblock(struct target *target)
{
	if (!target->blocked.count)
		return;
	queue_put_back(&target->unmarked, &target->blocked);
	host_wake(target, TARGET_JOB_MARKS, 0);
}

void target_write(struct target *target, struct target_io *io)
{
	struct target_queue ready = {0};

	if (try_to_begin(target, io, WRITE_NEEDS_LEASE)) {
		host_write(target, io);
		return;
	}
	orders_note_use(target);
	host_lock(target);
	writes_admit(target, io, WRITE_NEEDS_LEASE, &ready);
	writes_unlock_and_begin(target, &ready);
}

/* --- the end --- */

void writes_note_failure(struct target *target, unsigned int legs, char letter)
{
	for (unsigned int leg = 0; leg < target->leg_count; leg++)
		if (legs & 1U << leg && target->letters[leg] != 'D')
			target->letters[leg] = letter;
}

/* Returns whether the write has to wait. */
static bool hold_failed(struct target *target, struct target_io *io, unsigned int failed_legs)
{
	host_lock(target);
	failed_legs &= target->legs;
	if (failed_legs) {
		if (failed_legs & ~target->failed_legs)
			host_wake(target, TARGET_JOB_ORDERS, 0);
		if (target->is_suspending)
			host_wake(target, TARGET_JOB_RESYNC, 0);
		WRITE_ONCE(target->failed_legs, target->failed_legs | failed_legs);
		/* The source may lack this write, which the cluster may yet count as complete on the other legs. */
		if (!PLANTED(TARGET_COPIES_OVER_WRITE))
			resync_give_up(target);
		writes_note_failure(target, failed_legs,
				    io->region == TARGET_NO_REGION ? 'F' : 'D');
		leave_epoch(target, io->epoch);
		queue_add(&target->unreported, io);
	}
	host_unlock(target);
	return failed_legs;
}

/* Even if all legs have failed, the write waits: only the cluster can tell which leg to go on with, and one may come back. */
void target_write_ended(struct target *target, struct target_io *io, unsigned int failed_legs)
{
	if (failed_legs && hold_failed(target, io, failed_legs))
		return;
	leave_epoch(target, io->epoch);
	host_end(target, io, HOST_SUCCESS);
}

void writes_drop_legs(struct target *target, unsigned int legs)
{
	struct target_queue written = {0}, held = {0}, ready = {0};
	struct target_io *io;

	host_lock(target);
	if (target->is_suspending) {
		host_unlock(target);
		return;
	}
	WRITE_ONCE(target->legs, target->legs & ~legs);
	resync_give_up(target);
	WRITE_ONCE(target->failed_legs,
		   PLANTED(TARGET_FORGETS_FAILURE) ? 0 : target->failed_legs & ~legs);
	if (!target->failed_legs) {
		queue_put_back(&written, &target->unreported);
		queue_put_back(&held, &target->held);
	}
	while ((io = queue_pop(&held)))
		writes_admit(target, io, WRITE_NEEDS_LEASE, &ready);
	/* The log has failed with that leg. */
	target->mark_again_ms = 0;
	host_wake(target, TARGET_JOB_MARKS, 0);
	host_wake(target, TARGET_JOB_RESYNC, 0);
	writes_unlock_and_begin(target, &ready);
	host_leave_writes(target);
	queue_end_all(target, &written, HOST_SUCCESS);
}
