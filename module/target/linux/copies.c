// SPDX-License-Identifier: GPL-2.0-or-later
/* The copies of a resync. The kernel's dm-kcopyd does not serve, because a copy must be able to end while a leg hangs. */
#include "mirror.h"

static unsigned int copy_piece(struct mirror *mirror, sector_t first)
{
	const struct mirror_copy *copy = &mirror->copy;
	struct mirror_io own = {.mirror = mirror, .iter.bi_sector = first};

	own.iter.bi_size = min_t(sector_t, copy->end - first, PIECE_SECTORS) << SECTOR_SHIFT;
	transfer_allocate(&own);
	transfer_and_wait(&own, BIT(copy->source), REQ_OP_READ);
	if (own.kept && !own.failed_legs && target_begin_copy_write(&mirror->target)) {
		/* With these flags, as for direct I/O, the kernel's throttle for writeback never makes the thread wait for a leg. */
		transfer_and_wait(&own, copy->others, REQ_OP_WRITE | REQ_SYNC | REQ_IDLE);
		target_end_copy_write(&mirror->target);
	}
	if (own.kept)
		transfer_free(own.kept);
	return own.failed_legs;
}

static void copy_pieces(struct mirror *mirror)
{
	struct mirror_copy *copy = &mirror->copy;

	while (READ_ONCE(mirror->target.may_copy) && !atomic_read(&copy->failed_legs)) {
		sector_t piece = atomic_fetch_inc(&copy->taken_pieces);
		sector_t first = copy->first + piece * PIECE_SECTORS;

		if (first >= copy->end)
			return;
		atomic_or(copy_piece(mirror, first), &copy->failed_legs);
	}
}

static void run_helper(struct work_struct *work)
{
	copy_pieces(container_of(work, struct copy_helper, work)->mirror);
}

void mirror_init_copy(struct mirror *mirror)
{
	for (int i = 0; i < COPY_HELPERS; i++) {
		INIT_WORK(&mirror->copy.helpers[i].work, run_helper);
		mirror->copy.helpers[i].mirror = mirror;
	}
}

/* When memory is short, the helpers may get no thread. So the caller works too, and waits only for those that have begun. */
unsigned int host_copy(struct target *target, uint32_t region, unsigned int source,
		       unsigned int legs)
{
	struct mirror *mirror = mirror_of(target);
	struct mirror_copy *copy = &mirror->copy;
	unsigned int helpers;

	copy->first = (sector_t)region << mirror->region_shift;
	copy->end = min(mirror->sectors, copy->first + ((sector_t)1 << mirror->region_shift));
	copy->source = source;
	copy->others = legs & ~BIT(source);
	atomic_set(&copy->taken_pieces, 0);
	atomic_set(&copy->failed_legs, 0);
	helpers = min_t(sector_t, (copy->end - copy->first - 1) / PIECE_SECTORS, COPY_HELPERS);
	for (unsigned int i = 0; i < helpers; i++)
		queue_work(mirror->queue, &copy->helpers[i].work);
	copy_pieces(mirror);
	for (unsigned int i = 0; i < helpers; i++)
		cancel_work_sync(&copy->helpers[i].work);
	return atomic_read(&copy->failed_legs);
}
