// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * TARGET_JOB_MARKS. Only this job adds and removes marks, and sends the requests for that. So the daemon hears of the beginning
 * and the end of a mark in the right order.
 *
 * The daemon lends only extents that it has marked already. An extent replaces the marks of its regions, here and in the daemon,
 * and no region of it is marked or cleared until the extent has ended.
 */
#include "target_internal.h"

#define REGION_IDLE_MS 1000 /* the mark of a region is kept so long after its last write */
#define AGE_MS         250  /* between two looks for idle marks */
#define RESYNC_AGE_MS  100  /* during a resync, each look closes all marks */
#define MARK_AGAIN_MS  500  /* after a MARK has failed */
#define PAUSE_MAX      15
/* Blocked writes are looked at again after each end of a mark, so their number must not grow with the load. */
#define BLOCKED_MAX 1024
/* At one time, so that they do not overrun the daemon's socket. */
#define CLEARS_MAX 128

/* --- ending marks --- */

static uint64_t range_of_extent(const struct target *target, uint32_t index)
{
	return (1ULL << 32 | index) << target->extent_order;
}

static unsigned int age_period_ms(const struct target *target)
{
	return target->orders & ORDER_RESYNC ? RESYNC_AGE_MS : AGE_MS;
}

static void close_idle(struct target *target)
{
	uint64_t now_ms = host_now_ms(target);
	bool keeps = !(target->orders & ORDER_RESYNC);

	if (now_ms < target->age_marks_ms)
		return;
	target->age_marks_ms = now_ms + age_period_ms(target);
	mark_table_close_idle(&target->regions, keeps ? REGION_IDLE_MS : 0, now_ms, target->epoch);
	mark_table_close_idle(&target->extents, keeps ? target->extent_idle_ms : 0, now_ms,
			      target->epoch);
}

/*
 * Collects marks that may end, from `*place` on. After a failure none does: the daemon has yet to hear which regions are out of sync.
 * A write notes its failure with the lock, before it leaves its epoch.
 */
static unsigned int collect_ended(struct target *target, struct mark_table *table, uint32_t *place,
				  struct mark **marks)
{
	unsigned int count = 0;

	if (!table->counts[MARK_CLOSED] || (target->failed_legs && !PLANTED(TARGET_CLEARS_FAILED)))
		return 0;
	(void)writes_have_ended(target, target->epoch);
	for (; *place < mark_table_size(table) && count < TARGET_BATCH_MAX; ++*place) {
		struct mark *mark = &table->marks[*place];

		if (mark->state == MARK_CLOSED &&
		    ((int32_t)(target->ended_epoch - mark->epoch) >= 0 ||
		     PLANTED(TARGET_CLEARS_EARLY)))
			marks[count++] = mark;
	}
	return count;
}

/* With the lock, which it releases for a while. */
static void end_closed(struct target *target, struct mark_table *table)
{
	struct mark *marks[TARGET_BATCH_MAX];
	uint64_t regions[TARGET_BATCH_MAX];
	uint32_t place = 0;

	for (int message = 0; message < CLEARS_MAX; message++) {
		unsigned int count = collect_ended(target, table, &place, marks);
		bool is_sent;

		if (!count)
			return;
		for (unsigned int i = 0; i < count; i++)
			regions[i] = table == &target->extents
					     ? range_of_extent(target, marks[i]->index)
					     : marks[i]->index;
		host_unlock(target);
		is_sent = host_clear(target, regions, count);
		host_lock(target);
		if (!is_sent)
			return;
		for (unsigned int i = 0; i < count; i++)
			mark_table_remove(table, marks[i]);
		writes_unblock(target);
	}
}

/* --- making marks. These have the lock too, and release it while they wait for the daemon --- */

/* `lapses`: as it was before the request. An answer from before a lapse may be that of a former daemon or membership. */
static void open_or_close(struct target *target, struct mark_table *table, struct mark *mark,
			  uint32_t lapses)
{
	if (target->orders & ORDER_REUSE_MARKS && target->lapses == lapses)
		mark_table_open(table, mark, host_now_ms(target));
	else
		mark_table_close(table, mark, target->epoch);
}

static bool wants_extent(struct target *target, uint32_t region)
{
	if ((target->orders & (ORDER_REUSE_MARKS | ORDER_RESYNC)) != ORDER_REUSE_MARKS ||
	    !(target->legs & (target->legs - 1)) || writes_find_mark(target, region) ||
	    !mark_table_has_place(&target->extents, region >> target->extent_order))
		return false;
	if (!target->pause_left)
		return true;
	target->pause_left--;
	return false;
}

static void borrow_extent(struct target *target, uint32_t index)
{
	uint32_t lapses = target->lapses;
	uint32_t idle_ms;

	host_unlock(target);
	idle_ms = host_ask(target, range_of_extent(target, index));
	host_lock(target);
	if (!idle_ms) {
		target->pause_left = target->pause;
		target->pause = target->pause < PAUSE_MAX ? 2 * target->pause + 1 : PAUSE_MAX;
		return;
	}
	target->pause = 0;
	target->extent_idle_ms = idle_ms;
	if (!PLANTED(TARGET_KEEPS_REGIONS))
		mark_table_remove_range(&target->regions, index << target->extent_order,
					1U << target->extent_order);
	open_or_close(target, &target->extents, mark_table_add(&target->extents, index), lapses);
	writes_unblock(target);
}

/* The writes that share one MARK. */
struct batch {
	struct target_queue writes;
	uint64_t regions[TARGET_BATCH_MAX];
	unsigned int count;
};

static void add_to_batch(struct target *target, struct batch *batch, struct target_io *io,
			 struct target_queue *ready)
{
	struct mark *mark = writes_find_mark(target, io->region);

	if (target->failed_legs || io->region == target->copying ||
	    (mark && mark->state == MARK_OPEN)) {
		writes_admit(target, io, WRITE_NEEDS_LEASE, ready);
		return;
	}
	if (!mark) {
		mark = mark_table_add(&target->regions, io->region);
		mark_table_make_room(&target->regions, io->region, target->epoch);
		if (mark)
			batch->regions[batch->count++] = io->region;
	}
	queue_add(mark && mark->state == MARK_ASKED ? &batch->writes : &target->blocked, io);
}

/* The daemon may have marked some regions even if the request fails, so it has to hear of their end too. */
static void refuse_batch(struct target *target, struct batch *batch)
{
	for (unsigned int i = 0; i < batch->count; i++)
		mark_table_close(&target->regions,
				 mark_table_find(&target->regions, (uint32_t)batch->regions[i]),
				 target->epoch);
	target->mark_again_ms = host_now_ms(target) + MARK_AGAIN_MS;
	if (!target->is_suspending || host_takes_io_back(target))
		queue_put_back(&target->unmarked, &batch->writes);
	queues_unlock(target);
	queue_end_all(target, &batch->writes, HOST_FAILURE);
	host_lock(target);
}

static void mark_batch(struct target *target, struct batch *batch, struct target_queue *ready)
{
	uint32_t lapses = target->lapses;
	struct target_io *io;
	bool is_marked;

	writes_unlock_and_begin(target, ready);
	is_marked = !batch->count || host_mark(target, batch->regions, batch->count);
	host_lock(target);
	if (!is_marked) {
		refuse_batch(target, batch);
		return;
	}
	while ((io = queue_pop(&batch->writes)))
		writes_admit(target, io, WRITE_NEEDS_NOTHING, ready);
	for (unsigned int i = 0; i < batch->count; i++)
		open_or_close(target, &target->regions,
			      mark_table_find(&target->regions, (uint32_t)batch->regions[i]),
			      lapses);
	/* These marks may have taken all places that other writes need, and can be closed for them now. */
	if (batch->count)
		writes_unblock(target);
	writes_unlock_and_begin(target, ready);
	host_lock(target);
}

/* Extents come first, because an extent must not replace a mark whose MARK is still to be sent. */
static void mark_next_writes(struct target *target)
{
	struct target_queue writes = {0}, ready = {0};
	struct batch batch = {0};
	struct target_io *io;

	while (writes.count < TARGET_BATCH_MAX && (io = queue_pop(&target->unmarked)))
		queue_add(&writes, io);
	for (io = writes.first; io; io = io->next)
		if (wants_extent(target, io->region))
			borrow_extent(target, io->region >> target->extent_order);
	while ((io = queue_pop(&writes)))
		add_to_batch(target, &batch, io, &ready);
	mark_batch(target, &batch, &ready);
}

static bool may_mark(struct target *target)
{
	return target->unmarked.count && target->blocked.count < BLOCKED_MAX &&
	       host_now_ms(target) >= target->mark_again_ms;
}

static bool has_marks(const struct mark_table *table)
{
	return table->counts[MARK_OPEN] || table->counts[MARK_CLOSED];
}

void marks_run(struct target *target)
{
	host_lock(target);
	if (may_mark(target))
		mark_next_writes(target);
	close_idle(target);
	end_closed(target, &target->regions);
	end_closed(target, &target->extents);
	if (may_mark(target))
		host_wake(target, TARGET_JOB_MARKS, 0);
	else if (target->unmarked.count || (!target->failed_legs && (has_marks(&target->regions) ||
								     has_marks(&target->extents))))
		host_wake(target, TARGET_JOB_MARKS, age_period_ms(target));
	host_unlock(target);
}
