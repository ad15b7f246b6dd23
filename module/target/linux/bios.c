// SPDX-License-Identifier: GPL-2.0-or-later
/* The bios of a mirror, and those that it sends to its legs. */
#include <linux/blkdev.h>

#include "mirror.h"

/* Other flags could make a leg fail a request that it can serve. */
#define PASSED_FLAGS                                                                        \
	(REQ_OP_MASK | REQ_SYNC | REQ_META | REQ_PRIO | REQ_IDLE | REQ_FUA | REQ_PREFLUSH | \
	 REQ_BACKGROUND | REQ_NOUNMAP)

static struct mirror_io *own_io(struct target_io *io)
{
	return container_of(io, struct mirror_io, io);
}

static struct bio *leg_bios(struct mirror_io *own)
{
	return (struct bio *)(own + 1);
}

static sector_t sector_on(const struct mirror_io *own, unsigned int leg)
{
	return own->mirror->legs[leg].offset + own->iter.bi_sector;
}

void host_end(struct target *target, struct target_io *io, enum host_result result)
{
	struct mirror_io *own = own_io(io);

	own->has_ended = true;
	if (result == HOST_TAKE_BACK)
		own->bio->bi_status = BLK_STS_DM_REQUEUE;
	else
		own->bio->bi_status = result == HOST_SUCCESS ? BLK_STS_OK : own->error;
	bio_endio(own->bio);
}

/* --- writes --- */

static void free_pages_of(struct mirror_io *own)
{
	while (own->page_count)
		mempool_free(own->pages[--own->page_count].bv_page, &own->mirror->pages);
}

static bool allocate_pages(struct mirror_io *own, gfp_t how)
{
	for (unsigned int left = own->iter.bi_size; left;) {
		struct bio_vec *vector = &own->pages[own->page_count];

		*vector = (struct bio_vec){.bv_page = mempool_alloc(&own->mirror->pages, how),
					   .bv_len = min_t(unsigned int, left, PAGE_SIZE)};
		if (!vector->bv_page) {
			free_pages_of(own);
			return false;
		}
		own->page_count++;
		left -= vector->bv_len;
	}
	return true;
}

/* Two writes that each held a part of the reserve would wait for each other. So only one at a time waits. */
static void need_pages(struct mirror_io *own)
{
	if (allocate_pages(own, GFP_NOWAIT | __GFP_NOWARN))
		return;
	mutex_lock(&own->mirror->pages_lock);
	allocate_pages(own, GFP_NOIO);
	mutex_unlock(&own->mirror->pages_lock);
}

/* Many disks claim that they can zero themselves, and refuse the first such command. That is no failure of the leg. */
static void zero_by_writing(struct work_struct *work)
{
	struct mirror_io *own = container_of(work, struct mirror_io, zeroing);
	unsigned int leg;

	for_each_set_bit(leg, &own->failed_legs, TARGET_LEGS_MAX) {
		struct block_device *device = own->mirror->legs[leg].device->bdev;

		if (blkdev_issue_zeroout(device, sector_on(own, leg),
					 own->iter.bi_size >> SECTOR_SHIFT, GFP_NOIO,
					 BLKDEV_ZERO_NOUNMAP) == 0 &&
		    (!(own->bio->bi_opf & REQ_FUA) || blkdev_issue_flush(device) == 0))
			clear_bit(leg, &own->failed_legs);
	}
	target_write_ended(&own->mirror->target, &own->io, own->failed_legs);
}

static void leg_written(struct bio *bio)
{
	struct mirror_io *own = bio->bi_private;

	if (unlikely(bio->bi_status))
		set_bit(bio - leg_bios(own), &own->failed_legs);
	bio_uninit(bio);
	if (!atomic_dec_and_test(&own->pending_legs))
		return;
	free_pages_of(own);
	if (unlikely(own->failed_legs) && bio_op(own->bio) == REQ_OP_WRITE_ZEROES) {
		INIT_WORK(&own->zeroing, zero_by_writing);
		queue_work(own->mirror->queue, &own->zeroing);
		return;
	}
	target_write_ended(&own->mirror->target, &own->io, own->failed_legs);
}

/* The caller may change its buffer at any time, and legs may refuse its alignment. So all legs write one copy of it. */
void host_write(struct target *target, struct target_io *io, unsigned int legs)
{
	struct mirror_io *own = own_io(io);
	const unsigned int first = __ffs(legs);
	const bool has_data = bio_has_data(own->bio);

	own->page_count = 0;
	own->failed_legs = 0;
	atomic_set(&own->pending_legs, hweight32(legs));
	if (has_data)
		need_pages(own);
	for (; legs; legs &= legs - 1) {
		const unsigned int leg = __ffs(legs);
		struct bio *bio = leg_bios(own) + leg;

		bio_init(bio, own->mirror->legs[leg].device->bdev, has_data ? own->pages : NULL,
			 own->page_count, own->bio->bi_opf & PASSED_FLAGS);
		bio->bi_vcnt = own->page_count;
		bio->bi_iter.bi_sector = sector_on(own, leg);
		bio->bi_iter.bi_size = own->iter.bi_size;
		bio->bi_ioprio = own->bio->bi_ioprio;
		bio->bi_private = own;
		bio->bi_end_io = leg_written;
		if (has_data && leg == first)
			bio_copy_data(bio, own->bio);
		submit_bio_noacct(bio);
	}
}

static void map_write(struct mirror *mirror, struct mirror_io *own, sector_t sector)
{
	struct bio *bio = own->bio;
	sector_t piece = (sector_t)1 << mirror->region_shift;

	if (bio_has_data(bio))
		piece = min_t(sector_t, piece, PIECE_SECTORS);
	piece -= sector & (piece - 1);
	if (bio_sectors(bio) > piece)
		dm_accept_partial_bio(bio, piece);
	own->iter.bi_size = bio->bi_iter.bi_size;
	own->io.region = bio_sectors(bio) ? sector >> mirror->region_shift : TARGET_NO_REGION;
	target_write(&mirror->target, &own->io);
}

/* --- reads. The first attempt uses the bio itself --- */

static void leg_read(struct bio *bio)
{
	struct mirror_io *own = bio->bi_private;
	bool success = !bio->bi_status;

	bio_uninit(bio);
	if (target_read_ended(&own->mirror->target, &own->io, success))
		host_end(&own->mirror->target, &own->io, HOST_SUCCESS);
}

void host_read(struct target *target, struct target_io *io)
{
	struct mirror_io *own = own_io(io);
	struct bio *bio = leg_bios(own);

	bio_init(bio, own->mirror->legs[io->leg].device->bdev, own->bio->bi_io_vec, 0,
		 own->bio->bi_opf & PASSED_FLAGS);
	bio_set_flag(bio, BIO_CLONED);
	bio->bi_iter = own->iter;
	bio->bi_iter.bi_sector = sector_on(own, io->leg);
	bio->bi_ioprio = own->bio->bi_ioprio;
	bio->bi_private = own;
	bio->bi_end_io = leg_read;
	submit_bio_noacct(bio);
}

int mirror_end_io(struct dm_target *ti, struct bio *bio, blk_status_t *error)
{
	struct mirror_io *own = dm_per_bio_data(bio, ti->per_io_data_size);

	if (own->has_ended)
		return DM_ENDIO_DONE;
	if (unlikely(*error)) {
		own->error = *error;
		bio->bi_flags = own->flags;
	}
	return target_read_ended(&own->mirror->target, &own->io, !*error) ? DM_ENDIO_DONE
									  : DM_ENDIO_INCOMPLETE;
}

int mirror_map(struct dm_target *ti, struct bio *bio)
{
	struct mirror_io *own = dm_per_bio_data(bio, ti->per_io_data_size);
	struct mirror *mirror = ti->private;

	own->mirror = mirror;
	own->bio = bio;
	own->iter = bio->bi_iter;
	own->flags = bio->bi_flags;
	own->has_ended = false;
	own->error = BLK_STS_IOERR;
	switch (bio_op(bio)) {
	case REQ_OP_READ:
		if (!target_read(&mirror->target, &own->io))
			return DM_MAPIO_SUBMITTED;
		bio_set_dev(bio, mirror->legs[own->io.leg].device->bdev);
		bio->bi_iter.bi_sector = sector_on(own, own->io.leg);
		return DM_MAPIO_REMAPPED;
	case REQ_OP_WRITE:
	case REQ_OP_WRITE_ZEROES:
		map_write(mirror, own, bio->bi_iter.bi_sector);
		return DM_MAPIO_SUBMITTED;
	default:
		return DM_MAPIO_KILL;
	}
}
