/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The decisions of the device-mapper target "clogd": when a write may begin, which leg is read, and what follows from an error.
 * docs/target.md says why these rules are safe. The code here has no locks, I/O or clock of its own. It gets them from its host
 * (host.h), which is the kernel (linux/) or the simulator (tests/sim/kernel/own_target.c).
 *
 * One struct target serves one table. It can drop legs, but gets no new ones. A set of legs has a bit for each index. Times are in ms, of a clock that goes on while the machine sleeps.
 */
#ifndef CLOGD_MODULE_TARGET_TARGET_H
#define CLOGD_MODULE_TARGET_TARGET_H

#include "mark_table.h"

#define TARGET_LEGS_MAX  9
#define TARGET_BATCH_MAX 32 /* regions or ranges in one request */
#define TARGET_LEASE_MS \
	100 /* a write may use a mark for so long after the daemon was asked for its orders */
#define TARGET_NO_REGION 0xffffffffU

/* Each job is a thread of the host, so that a job which waits holds up no other. */
enum target_job {
	TARGET_JOB_MARKS,  /* makes and ends marks */
	TARGET_JOB_ORDERS, /* asks the daemon what the target may do */
	TARGET_JOB_RESYNC, /* copies regions, and reports those that are out of sync */
	TARGET_JOB_ERRORS, /* repeats reads, and announces errors. It never waits for the daemon */
	TARGET_JOBS,
};

/* A read, or a write within one region, or a cache flush. The host owns it, and sets only `region`. */
struct target_io {
	struct target_io *next;
	uint32_t region; /* of a write; TARGET_NO_REGION for a flush */
	uint32_t epoch;  /* of a write that is under way */
	uint16_t tried;  /* of a read: a bit for each leg */
	uint8_t leg;     /* that it is under way on */
	bool is_spread;  /* and it counts in `spread_reads` */
};

struct target_queue {
	struct target_io *first, *last;
	uint32_t count;
};

struct target {
	/* Fixed. */
	unsigned int leg_count;
	unsigned int extent_order; /* an extent has 2 to this power regions */

	/* Reads and writes load these without the lock. They change a few times per second, or with a copy. */
	uint32_t orders; /* the daemon's last answer (questions.h) */
	uint32_t legs;   /* in use */
	uint32_t epoch;
	uint32_t copying; /* the region, or TARGET_NO_REGION */
	bool may_copy; /* no leg has failed or been dropped since the job asked for that region, and `source` is the same */
	/* In use, and have failed a write or a flush. No write begins and no mark ends until these are dropped, or the next suspend. */
	uint32_t failed_legs;
	bool is_used; /* since the last question, so the next one is planned */
	uint64_t lease_until_ms;
	uint64_t renew_ms;
	struct mark_table regions, extents;

	uint32_t shown_legs; /* by host_show_legs(); only TARGET_JOB_ORDERS uses it */

	/* The rest needs the lock. */
	bool is_suspending, is_suspended;
	/* Of copies: the first leg that the last orders with any have called readable. And that of the present copy. */
	uint32_t source, copy_source;
	uint32_t copy_writes;   /* under way */
	bool has_work;          /* the daemon has given out a region to copy, or may be doing so */
	uint32_t ended_epoch;   /* all writes of this epoch and of earlier ones have ended */
	uint32_t awaited_epoch; /* by TARGET_JOB_RESYNC */
	uint32_t lapses;        /* how often a question with FACT_ANEW was answered */
	uint64_t age_marks_ms, mark_again_ms, announce_ms;
	uint32_t extent_idle_ms; /* as the daemon has said */
	/* After a refusal so many first writes ask for no extent, and more after each further one. */
	unsigned int pause, pause_left;

	struct target_queue unmarked;   /* writes that TARGET_JOB_MARKS has yet to look at */
	struct target_queue blocked;    /* writes that wait for the end of a mark or of a copy */
	struct target_queue unleased;   /* writes whose marks are open, but which wait for orders */
	struct target_queue unreported; /* writes that have missed one of `failed_legs` */
	struct target_queue
		held; /* other writes and flushes that wait for the end of that failure */
	struct target_queue failed_reads;
	struct target_queue unordered_reads; /* the last orders name no leg for them */

	/* For each leg, as in the status of the kernel's mirror: A alive, D a write has failed, F a flush, S a copy; and r a read. */
	char letters[TARGET_LEGS_MAX + 1];
	bool has_new_error;

	atomic_t spread_reads[TARGET_LEGS_MAX];
};

/*
 * Fills in a zeroed target, which begins suspended. The host then gives `regions.marks` and `extents.marks` zeroed memory for
 * mark_table_size() marks each: at most 660 KiB together.
 */
void target_init(struct target *target, unsigned int leg_count, uint64_t region_count,
		 uint32_t region_sectors);

/* --- I/O. Each ends with host_end(), unless stated otherwise --- */

/* These two may wait for memory. */
void target_write(struct target *target, struct target_io *io);
/* True: the host is to read `io->leg` now. */
bool target_read(struct target *target, struct target_io *io);
/* These two may be called by an interrupt. `failed_legs` has a bit for each leg. */
void target_write_ended(struct target *target, struct target_io *io, unsigned int failed_legs);
/* False: the read has failed, and the target goes on with it. True: it is the host's again. */
bool target_read_ended(struct target *target, struct target_io *io, bool success);

/* host_copy() has read a piece. True: the host writes that piece, and then calls the second function. False: the copy is given up. */
bool target_begin_copy_write(struct target *target);
void target_end_copy_write(struct target *target);

/* The daemon has other orders. This never waits. */
void target_wake(struct target *target);
void target_run(struct target *target, enum target_job job);

/* --- A suspend has these steps. All of them may wait --- */

/* Before PRESUSPEND. Copies stop, and I/O that could wait for good is given back or fails. */
void target_begin_suspend(struct target *target);
/* Before POSTSUSPEND, when all I/O has ended. */
void target_end_suspend(struct target *target);
/* After RESUME, whatever the answer was. Also ends a suspend that was given up. */
void target_resume(struct target *target);

#endif
