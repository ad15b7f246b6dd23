/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel as the host of the target's decisions (../host.h). Its files only lock, allocate and submit. */
#ifndef CLOGD_MODULE_TARGET_LINUX_MIRROR_H
#define CLOGD_MODULE_TARGET_LINUX_MIRROR_H

#include <linux/bio.h>
#include <linux/completion.h>
#include <linux/device-mapper.h>
#include <linux/dm-dirty-log.h>
#include <linux/mempool.h>
#include <linux/mutex.h>
#include <linux/wait.h>
#include <linux/workqueue.h>

#include "../../unanswered.h"
#include "../host.h"

/* A write or a copy is cut into pieces of at most this size. Each mirror keeps the pages for one piece in reserve. */
#define PIECE_SECTORS 512
#define PIECE_PAGES   (PIECE_SECTORS / PAGE_SECTORS)

struct mirror_leg {
	struct dm_dev *device;
	sector_t offset;
};

struct mirror_job {
	struct delayed_work work;
	struct mirror *mirror;
};

/* The region that is being copied. TARGET_JOB_RESYNC shares its pieces with these threads. */
#define COPY_HELPERS 15
struct mirror_copy {
	struct copy_helper {
		struct work_struct work;
		struct mirror *mirror;
	} helpers[COPY_HELPERS];
	sector_t first, end;
	unsigned int source, others; /* an index, and a set of legs */
	atomic_t taken_pieces, failed_legs;
};

/* What a processor has begun. Another one may end it. */
struct mirror_cpu {
	unsigned long begun[2], ended[2]; /* writes, by their epoch */
	/* For each leg, I/O that cannot be left behind. Only the sum for all processors has a meaning. */
	long awaited[TARGET_LEGS_MAX];
	spinlock_t lock; /* for the list, and for `io` and `legs` of its entries */
	struct list_head transfers;
};

/* What the table's words and status say. */
struct mirror_shown {
	unsigned long legs;
	uint32_t devices_id;
};

/* One table. */
struct mirror {
	struct dm_target *ti;
	struct mirror_leg legs[TARGET_LEGS_MAX];
	unsigned int region_shift; /* a region has 2 to this power sectors */
	sector_t sectors;          /* of the log, which may have one more region than the device */
	struct mirror_cpu __percpu *cpus;
	struct target target;

	spinlock_t lock ____cacheline_aligned; /* host_lock() */
	unsigned long lock_flags;
	wait_queue_head_t signal;
	struct workqueue_struct *queue;
	struct mirror_job jobs[TARGET_JOBS];
	struct dm_dirty_log *log;
	struct unanswered clears;
	struct mirror_copy copy;
	char *log_words; /* as in the table, with their count, but without the device-set number */
	struct mirror_shown shown; /* needs the lock */
	struct list_head link;     /* in the list of all */

	mempool_t pages ____cacheline_aligned;
	mempool_t transfers;
	struct mutex pages_lock; /* for those who wait for the reserve */
};

/* Device-mapper allocates it with each bio. A piece of a copy has one without a bio. */
struct mirror_io {
	struct target_io io;
	struct mirror *mirror;
	struct bio *bio;
	/* A read that is to be repeated has changed these in its bio. */
	struct bvec_iter iter;
	unsigned short flags;
	bool has_ended; /* the target has no further use for the result */
	blk_status_t error;

	unsigned long failed_legs; /* of a write or a piece */
	union {
		struct work_struct zeroing;
		struct bio retry; /* of a read */
		struct {          /* of a piece */
			struct completion is_over;
			struct transfer *kept; /* unless that is under way, or was left behind */
		};
	};
};

/* A write on its way to the legs, or a piece of a copy. A transfer has its own pages, so it can outlast its `io`. */
struct transfer {
	struct list_head link;
	struct mirror *mirror;
	struct mirror_cpu *cpu;
	struct mirror_io *io; /* NULL: the write has ended without the remaining legs */
	unsigned int legs;    /* that have yet to answer */
	unsigned int page_count;
	struct bio_vec pages[PIECE_PAGES];
	/* A bio for each leg of the table follows. */
};

/* Other flags could make a leg fail a request that it can serve. */
#define PASSED_FLAGS                                                                        \
	(REQ_OP_MASK | REQ_SYNC | REQ_META | REQ_PRIO | REQ_IDLE | REQ_FUA | REQ_PREFLUSH | \
	 REQ_BACKGROUND | REQ_NOUNMAP)

static inline struct mirror_io *own_io(struct target_io *io)
{
	return container_of(io, struct mirror_io, io);
}

static inline sector_t sector_on(const struct mirror_io *own, unsigned int leg)
{
	return own->mirror->legs[leg].offset + own->iter.bi_sector;
}

static inline struct mirror *mirror_of(struct target *target)
{
	return container_of(target, struct mirror, target);
}

/* host.c */
void mirror_init_jobs(struct mirror *mirror);

/* copies.c */
void mirror_init_copy(struct mirror *mirror);

/* transfers.c, for pieces. The first sets `own->kept`, and may wait for memory. */
void transfer_allocate(struct mirror_io *own);
/*
 * Reads or writes `own->kept` on those of these legs that are in use, and waits until these have answered or are dropped.
 * If none is in use, all count as failed.
 */
void transfer_and_wait(struct mirror_io *own, unsigned int legs, blk_opf_t operation);
void transfer_free(struct transfer *transfer);

/* bios.c */
int mirror_map(struct dm_target *ti, struct bio *bio);
int mirror_end_io(struct dm_target *ti, struct bio *bio, blk_status_t *error);

#endif
