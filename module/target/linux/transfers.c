// SPDX-License-Identifier: GPL-2.0-or-later
/* Writes and pieces of copies on their way to the legs. Each ends when the legs that are still in use have answered. */
#include <linux/blkdev.h>

#include "mirror.h"

static struct bio *bios_of(struct transfer *transfer)
{
	return (struct bio *)(transfer + 1);
}

/* --- the copy of the data --- */

static void free_pages_of(struct transfer *transfer)
{
	while (transfer->page_count)
		mempool_free(transfer->pages[--transfer->page_count].bv_page,
			     &transfer->mirror->pages);
}

static bool allocate_pages(struct transfer *transfer, unsigned int bytes, gfp_t how)
{
	for (unsigned int left = bytes; left;) {
		struct bio_vec *vector = &transfer->pages[transfer->page_count];

		*vector = (struct bio_vec){.bv_page = mempool_alloc(&transfer->mirror->pages, how),
					   .bv_len = min_t(unsigned int, left, PAGE_SIZE)};
		if (!vector->bv_page) {
			free_pages_of(transfer);
			return false;
		}
		transfer->page_count++;
		left -= vector->bv_len;
	}
	return true;
}

/* Two writes that each held a part of the reserve would wait for each other. So only one at a time waits. */
static void need_pages(struct transfer *transfer, unsigned int bytes)
{
	if (allocate_pages(transfer, bytes, GFP_NOWAIT | __GFP_NOWARN))
		return;
	mutex_lock(&transfer->mirror->pages_lock);
	allocate_pages(transfer, bytes, GFP_NOIO);
	mutex_unlock(&transfer->mirror->pages_lock);
}

void transfer_free(struct transfer *transfer)
{
	free_pages_of(transfer);
	mempool_free(transfer, &transfer->mirror->transfers);
}

/* --- the end --- */

/* Many disks claim that they can zero themselves, and refuse the first such command. That is no failure of the leg. */
static void zero_by_writing(struct work_struct *work)
{
	struct mirror_io *own = container_of(work, struct mirror_io, zeroing);
	struct mirror *mirror = own->mirror;
	unsigned int leg;

	for_each_set_bit(leg, &own->failed_legs, TARGET_LEGS_MAX) {
		struct block_device *device = mirror->legs[leg].device->bdev;

		this_cpu_inc(mirror->cpus->awaited[leg]);
		if (READ_ONCE(mirror->target.legs) & BIT(leg) &&
		    blkdev_issue_zeroout(device, sector_on(own, leg),
					 own->iter.bi_size >> SECTOR_SHIFT, GFP_NOIO,
					 BLKDEV_ZERO_NOUNMAP) == 0 &&
		    (!(own->bio->bi_opf & REQ_FUA) || blkdev_issue_flush(device) == 0))
			clear_bit(leg, &own->failed_legs);
		this_cpu_dec(mirror->cpus->awaited[leg]);
	}
	target_write_ended(&mirror->target, &own->io, own->failed_legs);
}

static void end_io(struct mirror_io *own)
{
	if (unlikely(!own->bio)) {
		complete(&own->is_over);
	} else if (unlikely(own->failed_legs) && bio_op(own->bio) == REQ_OP_WRITE_ZEROES) {
		INIT_WORK(&own->zeroing, zero_by_writing);
		queue_work(own->mirror->queue, &own->zeroing);
	} else {
		target_write_ended(&own->mirror->target, &own->io, own->failed_legs);
	}
}

/* With the lock of the transfer's list. Returns the write if the caller is to end it. */
static struct mirror_io *take_if_over(struct transfer *transfer)
{
	struct mirror_io *own = transfer->io;

	if (transfer->legs & READ_ONCE(transfer->mirror->target.legs))
		return NULL;
	transfer->io = NULL;
	return own;
}

/* The table may be gone as soon as the list is empty and unlocked, unless a write has yet to end. */
static void leg_answered(struct bio *bio)
{
	struct transfer *transfer = bio->bi_private;
	const unsigned int leg = bio - bios_of(transfer);
	struct mirror_cpu *cpu = transfer->cpu;
	struct mirror_io *own;
	unsigned long flags;

	bio_uninit(bio);
	spin_lock_irqsave(&cpu->lock, flags);
	if (unlikely(bio->bi_status) && transfer->io)
		transfer->io->failed_legs |= BIT(leg);
	transfer->legs &= ~BIT(leg);
	own = take_if_over(transfer);
	if (!transfer->legs) {
		list_del(&transfer->link);
		if (own && unlikely(!own->bio))
			own->kept = transfer;
		else
			transfer_free(transfer);
	}
	spin_unlock_irqrestore(&cpu->lock, flags);
	if (own)
		end_io(own);
}

void host_leave_writes(struct target *target)
{
	struct target_io *ended = NULL;
	struct transfer *transfer;
	int index;

	for_each_possible_cpu(index) {
		struct mirror_cpu *cpu = per_cpu_ptr(mirror_of(target)->cpus, index);

		spin_lock_irq(&cpu->lock);
		list_for_each_entry(transfer, &cpu->transfers, link) {
			struct mirror_io *own = take_if_over(transfer);

			if (own) {
				own->io.next = ended;
				ended = &own->io;
			}
		}
		spin_unlock_irq(&cpu->lock);
	}
	while (ended) {
		struct mirror_io *own = own_io(ended);

		ended = ended->next;
		end_io(own);
	}
}

bool host_uses_legs(struct target *target, unsigned int legs)
{
	const unsigned long wanted = legs;
	const struct transfer *transfer;
	unsigned int leg, written = 0;
	long awaited = 0;
	int index;

	for_each_possible_cpu(index) {
		struct mirror_cpu *cpu = per_cpu_ptr(mirror_of(target)->cpus, index);

		spin_lock_irq(&cpu->lock);
		list_for_each_entry(transfer, &cpu->transfers, link)
			written |= transfer->legs;
		spin_unlock_irq(&cpu->lock);
		for_each_set_bit(leg, &wanted, TARGET_LEGS_MAX)
			awaited += READ_ONCE(cpu->awaited[leg]);
	}
	return written & legs || awaited;
}

/* --- the beginning --- */

static __always_inline struct transfer *new_transfer(struct mirror *mirror, unsigned int bytes)
{
	struct transfer *transfer = mempool_alloc(&mirror->transfers, GFP_NOIO);

	transfer->mirror = mirror;
	transfer->page_count = 0;
	need_pages(transfer, bytes);
	return transfer;
}

/* Returns those of `legs` that are in use. Either host_leave_writes() finds the transfer, or the dropped legs are not among these. */
static __always_inline unsigned int add_to_list(struct transfer *transfer, struct mirror_io *own,
						unsigned int legs)
{
	struct mirror_cpu *cpu = raw_cpu_ptr(transfer->mirror->cpus);
	unsigned long flags;

	transfer->io = own;
	transfer->cpu = cpu;
	spin_lock_irqsave(&cpu->lock, flags);
	legs &= READ_ONCE(transfer->mirror->target.legs);
	transfer->legs = legs;
	if (legs)
		list_add(&transfer->link, &cpu->transfers);
	spin_unlock_irqrestore(&cpu->lock, flags);
	return legs;
}

static __always_inline void make_bios(struct transfer *transfer, const struct mirror_io *own,
				      unsigned int legs, blk_opf_t operation)
{
	for (; legs; legs &= legs - 1) {
		const unsigned int leg = __ffs(legs);
		struct bio *bio = bios_of(transfer) + leg;

		bio_init(bio, own->mirror->legs[leg].device->bdev,
			 transfer->page_count ? transfer->pages : NULL, transfer->page_count,
			 operation);
		bio->bi_vcnt = transfer->page_count;
		bio->bi_iter.bi_sector = sector_on(own, leg);
		bio->bi_iter.bi_size = own->iter.bi_size;
		bio->bi_ioprio = own->bio ? own->bio->bi_ioprio : 0;
		bio->bi_private = transfer;
		bio->bi_end_io = leg_answered;
	}
}

/* From the first of these bios on, the transfer's `io` may have ended. */
static void submit_bios(struct transfer *transfer, unsigned int legs)
{
	for (; legs; legs &= legs - 1)
		submit_bio_noacct(bios_of(transfer) + __ffs(legs));
}

/* The caller may change its buffer at any time, and legs may refuse its alignment. So all legs write one copy of it. */
void host_write(struct target *target, struct target_io *io)
{
	struct mirror_io *own = own_io(io);
	struct transfer *transfer =
		new_transfer(own->mirror, bio_has_data(own->bio) ? own->iter.bi_size : 0);
	unsigned int legs;

	own->failed_legs = 0;
	legs = add_to_list(transfer, own, ~0U);
	make_bios(transfer, own, legs, own->bio->bi_opf & PASSED_FLAGS);
	if (transfer->page_count)
		bio_copy_data(bios_of(transfer) + __ffs(legs), own->bio);
	submit_bios(transfer, legs);
}

void transfer_allocate(struct mirror_io *own)
{
	init_completion(&own->is_over);
	own->kept = new_transfer(own->mirror, own->iter.bi_size);
}

void transfer_and_wait(struct mirror_io *own, unsigned int legs, blk_opf_t operation)
{
	struct transfer *transfer = own->kept;
	const unsigned int used = add_to_list(transfer, own, legs);

	if (!used) {
		own->failed_legs = legs;
		return;
	}
	own->kept = NULL;
	make_bios(transfer, own, used, operation);
	submit_bios(transfer, used);
	wait_for_completion_io(&own->is_over);
}
