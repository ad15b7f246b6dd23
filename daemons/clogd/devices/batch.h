/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which requests for the helper run now. The failure of an array gives each of its mirrors several requests. If all ran at
 * once, each would need new processes, which cost more than the requests do. So a few run at a time, and use the same processes.
 *
 * A request can hang for good, or wait for one that is queued. So one that has run for BATCH_STALL_MS leaves the batch, and makes
 * room for two: however many hang, all have begun after a few such times. But while all processors are busy, every request is
 * slow, and more processes would only slow them down further. Then the limit is BATCH_BUSY_STALL_MS.
 */
#ifndef CLOGD_DAEMONS_BATCH_H
#define CLOGD_DAEMONS_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#define BATCH_STALL_MS      500
#define BATCH_BUSY_STALL_MS 5000

enum batch_rank {
	BATCH_FIRST,
	BATCH_SECOND,
	BATCH_THIRD,
	BATCH_ROUTINE, /* begins only while no job of another rank runs, unless that has stalled */
	BATCH_RANKS,
};

/* Part of the caller's request. */
struct batch_job {
	TAILQ_ENTRY(batch_job) link;
	enum batch_rank rank;
	uint64_t begun_ms;
	uint64_t stall_ms; /* 0: it has stalled */
};

TAILQ_HEAD(batch_jobs, batch_job);

/* It points into itself, so it must not be copied. */
struct batch {
	size_t width;
	bool (*is_node_busy)(void);
	struct batch_jobs queued[BATCH_RANKS];
	struct batch_jobs running; /* by their stall_ms, without those that have stalled */
	size_t running_count, routine_count; /* of these */
	size_t stalled_count;
};

/* `width`: how many run at a time while none has stalled. */
void batch_init(struct batch *batch, size_t width, bool (*is_node_busy)(void));
/* Lower ranks begin first, and within a rank the earlier job. The job is borrowed until batch_end(). */
void batch_add(struct batch *batch, struct batch_job *job, enum batch_rank rank);
bool batch_has_queued(const struct batch *batch);
/* A job that the caller has to start now, or NULL. */
struct batch_job *batch_next(struct batch *batch, uint64_t now_ms);
void batch_end(struct batch *batch, struct batch_job *job);
/* After batch_next() has returned NULL: when to call it again, even if no job ends. UINT64_MAX: never. */
uint64_t batch_deadline_ms(const struct batch *batch);

#endif
