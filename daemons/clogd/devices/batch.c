/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/batch.h"

#include <assert.h>

void batch_init(struct batch *batch, size_t width)
{
	assert(width > 0);
	*batch = (struct batch){.width = width};
	for (size_t rank = 0; rank < BATCH_RANKS; rank++)
		TAILQ_INIT(&batch->queued[rank]);
	TAILQ_INIT(&batch->running);
}

void batch_add(struct batch *batch, struct batch_job *job, unsigned int rank)
{
	assert(rank < BATCH_RANKS);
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

static void leave(struct batch *batch, struct batch_job *job)
{
	TAILQ_REMOVE(&batch->running, job, link);
	batch->running_count--;
}

struct batch_job *batch_next(struct batch *batch, uint64_t now_ms)
{
	size_t rank = first_rank(batch);
	struct batch_job *job;

	if (rank == BATCH_RANKS)
		return NULL;
	while ((job = TAILQ_FIRST(&batch->running)) && now_ms >= job->stall_ms) {
		leave(batch, job);
		job->stall_ms = 0;
		batch->stalled_count++;
	}
	if (batch->running_count >= batch->width + batch->stalled_count)
		return NULL;
	job = TAILQ_FIRST(&batch->queued[rank]);
	TAILQ_REMOVE(&batch->queued[rank], job, link);
	TAILQ_INSERT_TAIL(&batch->running, job, link);
	batch->running_count++;
	job->stall_ms = now_ms + BATCH_STALL_MS;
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
