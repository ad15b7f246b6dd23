/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the files with the target's decisions offer each other. "Locked" functions need the lock and keep it. The others take it.
 *
 * A mark may end, and a copy may begin, only when earlier writes to the region have ended. To count writes for each region would
 * make processors share memory. So all writes count in the *epoch* in which they begin. Whoever has to wait for writes first keeps
 * new ones away from the region, and then waits for the end of the present epoch.
 */
#ifndef CLOGD_MODULE_TARGET_INTERNAL_H
#define CLOGD_MODULE_TARGET_INTERNAL_H

#include "host.h"
#include "questions.h"

/* The pause between two questions while the mirror is only read, is resynced, or waits for something. */
#define TARGET_POLL_MS 250

/* --- queues.c --- */

void queue_add(struct target_queue *queue, struct target_io *io);
/* NULL: the queue is empty. */
struct target_io *queue_pop(struct target_queue *queue);
/* Moves all of `from` to the front of `queue`. */
void queue_put_back(struct target_queue *queue, struct target_queue *from);
void queue_end_all(struct target *target, struct target_queue *queue, enum host_result result);
/* Releases the lock, after I/O may have been queued. Ends the I/O that a suspend must not wait for. */
void queues_unlock(struct target *target);

/* --- writes.c --- */

/* Locked. Whether all writes of that epoch have ended. If not, TARGET_JOB_MARKS and host_wait() are woken when that may change. */
bool writes_have_ended(struct target *target, uint32_t epoch);

/* What a write needs in order to begin, apart from a region that is not being copied and legs that have not failed. */
enum write_need {
	WRITE_NEEDS_LEASE, /* and an open mark */
	WRITE_NEEDS_MARK,  /* the daemon has allowed the use of marks since the write arrived */
	WRITE_NEEDS_NOTHING, /* the daemon has answered its own MARK. Only with the lock, before that mark can be closed */
};
/* Locked. Adds the write to `ready` if it may begin, and otherwise queues it for what it lacks. */
void writes_admit(struct target *target, struct target_io *io, enum write_need need,
		  struct target_queue *ready);
/* Releases the lock, and begins these writes. */
void writes_unlock_and_begin(struct target *target, struct target_queue *ready);
/* Locked. The mark that covers the region, in any state, or NULL. */
struct mark *writes_find_mark(const struct target *target, uint32_t region);
/* Locked. A mark or a copy has ended. */
void writes_unblock(struct target *target);
/* Locked. Sets that letter for each of these legs. */
void writes_note_failure(struct target *target, unsigned int legs, char letter);
/* Writes go on without these legs, and those that lack no other leg are complete. Does nothing during a suspend. */
void writes_drop_legs(struct target *target, unsigned int legs);

/* --- reads.c --- */

/* Goes on with reads that have waited for the orders which the daemon has just given. */
void reads_follow_orders(struct target *target, struct target_queue *reads);

/* --- resync.c --- */

/* Locked. A copy that is under way begins no further write. */
void resync_give_up(struct target *target);

/* --- the jobs --- */

void marks_run(struct target *target);
void orders_run(struct target *target);
void resync_run(struct target *target);
void reads_repeat_failed(struct target *target);

/* The daemon cannot tell the kernel anything unasked. So any I/O leads to a question, and the daemon reads if it has news. */
static inline void orders_note_use(struct target *target)
{
	if (READ_ONCE(target->is_used))
		return;
	WRITE_ONCE(target->is_used, true);
	host_wake(target, TARGET_JOB_ORDERS, TARGET_POLL_MS);
}

#endif
