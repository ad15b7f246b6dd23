/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/batch.h"

#include <assert.h>

void batch_init(struct batch *batch, size_t width, bool (*is_node_busy)(void))
{
	assert(width > 0);
	*batch = (struct batch){.width = width, .is_node_busy = is_node_busy};
	for (size_t rank = 0; rank < BATCH_RANKS; rank++)
		TAILQ_INIT(&batch->queued[rank]);
	TAILQ_INIT(&batch->running);
}

void batch_add(struct batch *batch, struct batch_job *job, enum batch_rank rank)
{
	assert(rank < BATCH_RANKS);
	job->rank = rank;
	TAILQ_INSERT_TAIL(&batch->queued[rank], job, link);
}

/* BATCH_RANKS: no job is queued. */
static size_t first_rank(const struct batch *batch)
{
	size_t rank = 0;

	while (rank < BATCH_RANKS && TAILQ_EMPTY(&batch->queued[rank]))
		rank++;
	return rank;
}

bool batch_has_queued(const struct batch *batch)
{
	return first_rank(batch) < BATCH_RANKS;
}

static void enter(struct batch *batch, struct batch_job *job, uint64_t now_ms)
{
	TAILQ_INSERT_TAIL(&batch->running, job, link);
	batch->running_count++;
	batch->routine_count += job->rank == BATCH_ROUTINE;
	job->stall_ms = now_ms + BATCH_STALL_MS;
}

static void leave(struct batch *batch, struct batch_job *job)
{
	TAILQ_REMOVE(&batch->running, job, link);
	batch->running_count--;
	batch->routine_count -= job->rank == BATCH_ROUTINE;
}

static void find_stalled(struct batch *batch, uint64_t now_ms)
{
	struct batch_job *job;

	while ((job = TAILQ_FIRST(&batch->running)) && now_ms >= job->stall_ms) {
		leave(batch, job);
		if (now_ms < job->begun_ms + BATCH_BUSY_STALL_MS && batch->is_node_busy()) {
			enter(batch, job, now_ms);
		} else {
			job->stall_ms = 0;
			batch->stalled_count++;
		}
	}
}

struct batch_job *batch_next(struct batch *batch, uint64_t now_ms)
{
	size_t rank = first_rank(batch);
	struct batch_job *job;

	if (rank == BATCH_RANKS)
		return NULL;
	find_stalled(batch, now_ms);
	if (batch->running_count >= batch->width + batch->stalled_count ||
	    (rank == BATCH_ROUTINE && batch->running_count > batch->routine_count))
		return NULL;
	job = TAILQ_FIRST(&batch->queued[rank]);
	TAILQ_REMOVE(&batch->queued[rank], job, link);
	job->begun_ms = now_ms;
	enter(batch, job, now_ms);
	return job;
}

void batch_end(struct batch *batch, struct batch_job *job)
{
	if (job->stall_ms)
		leave(batch, job);
	else
		batch->stalled_count--;
}

uint64_t batch_deadline_ms(const struct batch *batch)
{
	const struct batch_job *oldest = TAILQ_FIRST(&batch->running);

	return oldest && batch_has_queued(batch) ? oldest->stall_ms : UINT64_MAX;
}
