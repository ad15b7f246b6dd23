// SPDX-License-Identifier: GPL-2.0-or-later
/* The bios of a mirror, and the reads that it sends to its legs. */
#include <linux/blkdev.h>

#include "mirror.h"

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

static bool read_ended(struct mirror_io *own, bool success)
{
	this_cpu_dec(own->mirror->cpus->awaited[own->io.leg]);
	return target_read_ended(&own->mirror->target, &own->io, success);
}

static void leg_read(struct bio *bio)
{
	struct mirror_io *own = bio->bi_private;
	bool success = !bio->bi_status;

	bio_uninit(bio);
	if (read_ended(own, success))
		host_end(&own->mirror->target, &own->io, HOST_SUCCESS);
}

void host_read(struct target *target, struct target_io *io)
{
	struct mirror_io *own = own_io(io);
	struct bio *bio = &own->retry;

	this_cpu_inc(own->mirror->cpus->awaited[io->leg]);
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
	return read_ended(own, !*error) ? DM_ENDIO_DONE : DM_ENDIO_INCOMPLETE;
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
		this_cpu_inc(mirror->cpus->awaited[own->io.leg]);
		bio_set_dev(bio, mirror->legs[own->io.leg].device->bdev);
		bio->bi_iter.bi_sector = sector_on(own, own->io.leg);
		return DM_MAPIO_REMAPPED;
	case REQ_OP_WRITE:
	case REQ_OP_WRITE_ZEROES:
		map_write(mirror, own, bio->bi_iter.bi_sector);
		return DM_MAPIO_SUBMITTED;
	default:
		own->has_ended = true;
		return DM_MAPIO_KILL;
	}
}
