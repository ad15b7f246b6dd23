/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Marks that the kernel keeps. A mirror has a region marked before it writes
 * there, and clears it right after. If the daemon hears of that end some time
 * later, the next write need not ask for the mark: to the daemon, the region was
 * written all the time. docs/design-details.md, "Marks that a kernel keeps", says why
 * this is safe.
 *
 * That is enough for a thousand regions. For more, the module borrows extents:
 * aligned ranges of regions that the daemon has marked already. Towards the daemon,
 * a range is its first region, with the number of regions in the upper 32 bits.
 *
 * No locks, I/O or clock: the module and the simulator (tests/sim) run this code.
 * The caller locks. Times are in ms, of a clock that goes on while the machine
 * sleeps.
 */
#ifndef CLOGD_MODULE_MARK_CACHE_H
#define CLOGD_MODULE_MARK_CACHE_H

#ifdef __KERNEL__
#include <linux/types.h>
#else
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#endif

#define MARK_CACHE_CLEARS_MAX 32 /* regions that are cleared at once */
#define MARK_CACHE_WAYS       8  /* places where the mark of a region may be */
#define MARK_CACHE_SETS       128
#define MARK_CACHE_LEASE_MS   100  /* a write may begin so long after the daemon had quorum */
#define MARK_CACHE_IDLE_MS    1000 /* a mark is kept so long after the last write */
#define MARK_CACHE_ROUND_MS   250  /* reads go past the mirror's worker if it ran within this */

#define MARK_CACHE_EXTENT_SECTORS   (64 * 2048)
#define MARK_CACHE_EXTENT_ORDER_MAX 8    /* at most 2 to this power regions */
#define MARK_CACHE_EXTENT_SETS_MAX  4096 /* of MARK_CACHE_WAYS extents each */

/* Beside 0 and 1, an answer of the daemon to IS_REMOTE_RECOVERING: see mark_cache_may_write(). */
#define MARK_CACHE_ASK_NO_MORE 2
/* The region of the daemon's answer "none" to GET_RESYNC_WORK: see mark_cache_no_work(). */
#define MARK_CACHE_ONLY_LEG 0x6f6e6c79206c6567ULL

enum cached_mark_state {
	CACHED_FREE,
	CACHED_WRITTEN, /* the mirror has it marked, too */
	CACHED_IDLE,    /* the mirror has cleared it */
	CACHED_PASSED,  /* the mirror has it marked, and the daemon will hear of its end at once */
	CACHED_COVERED, /* the mirror has it marked, and the daemon knows only of its extent */
};

struct cached_mark {
	enum cached_mark_state state;
	uint32_t region;
	uint32_t idle_since_ms;
	uint32_t run; /* how many regions before it were marked one after the other */
};

enum cached_extent_state {
	EXTENT_FREE,
	EXTENT_WHOLE,
	/* A region of it was cleared, so the daemon may end that mark: no new write is covered. */
	EXTENT_BROKEN,
};

struct cached_extent {
	uint32_t index; /* its first region, divided by its size */
	uint32_t used_ms;
	uint16_t covered; /* marks */
	uint8_t state;    /* enum cached_extent_state */
};

struct mark_cache {
	/*
	 * Tells the daemon, without an answer, that these regions or ranges
	 * are not written any more. False: there was no memory for that.
	 */
	bool (*clear)(void *context, const uint64_t *regions, unsigned int count);
	void *context;

	/* The kernel was told that all regions are in sync, or that there is one leg: marks are kept. */
	bool is_on;
	bool has_one_leg; /* then the mirror is not told "all", and need not ask the daemon for that */
	/* The log below has just asked for work although one leg is left. The next count ends that, and spares writes a question. */
	bool lacks_hint;
	bool has_failed;   /* a leg or the log: nothing is kept until the next table */
	bool mirror_knows; /* that all is in sync; it asks no more, unless a leg fails */
	uint32_t ends;     /* how often mark_cache_end() was called */
	uint64_t count_again_ms;
	uint32_t round_ms; /* when the mirror's worker ran last */

	/* Until mark_cache_end(), the daemon is not asked whether another node resyncs a region. */
	bool writes_pass;
	bool writes; /* to `written`, since the last flush */
	uint64_t written;
	bool asks;   /* the next flush has new marks */
	bool renews; /* and one of `written`, only for the lease */
	uint64_t lease_until_ms;

	unsigned int idle_count;
	struct cached_mark marks[MARK_CACHE_SETS * MARK_CACHE_WAYS];
	/* For each set, at least as many as the marks of the mirror that found no place in it. */
	uint32_t unplaced[MARK_CACHE_SETS];

	/* The caller's: `extent_sets` times MARK_CACHE_WAYS of them, zeroed. With 0 sets none is borrowed. */
	struct cached_extent *extents;
	unsigned int extent_sets;
	unsigned int extent_order; /* an extent has 2 to this power regions */
	unsigned int extent_count;
	uint32_t extent_idle_ms; /* as the daemon has said */
	bool is_borrowing;       /* the daemon's answer is awaited */
	bool has_borrowed;       /* or tried to, since mark_cache_end() */
	/* After a refusal so many writes do not ask, and more after each further one. */
	unsigned int pause, pause_left;
};

/* For a mirror with so many regions of this size: sets `extent_order` and `extent_sets`. */
void mark_cache_size_extents(struct mark_cache *cache, uint64_t region_count,
			     uint32_t region_sectors);

/*
 * The mirror wants to write this region. `answer`: to IS_REMOTE_RECOVERING, or 0
 * if writes pass. The kernel's own log can be told to stop asking as well, but
 * then it also stops resyncing; this one goes on.
 */
bool mark_cache_may_write(struct mark_cache *cache, uint64_t region, int answer);
/*
 * Before the mirror marks that region. True: the daemon is to be asked for *range, with
 * IS_CLEAN. No clear of the mirror may be waiting for a flush at this time.
 */
bool mark_cache_wants_extent(struct mark_cache *cache, uint64_t region, uint64_t *range);
/* Its answer: for how many ms after the last write the extent may be kept; 0: not at all. */
void mark_cache_borrowed(struct mark_cache *cache, uint64_t region, int answer, uint64_t now_ms);
/* The mirror marks a region. True: the daemon has that mark already. */
bool mark_cache_mark(struct mark_cache *cache, uint64_t region);
/* The mirror clears a region. False: the daemon is to be told, as ever. */
bool mark_cache_clear(struct mark_cache *cache, uint64_t region, uint64_t now_ms);

/*
 * Before a flush. True: the daemon was not asked for long, and may have lost its
 * quorum. So *region is to be marked once more: the daemon answers that when
 * writes may go on.
 */
bool mark_cache_must_ask(struct mark_cache *cache, uint64_t now_ms, uint64_t *region);
/* The flush that began then has ended. */
void mark_cache_flushed(struct mark_cache *cache, uint64_t begun_ms, bool success);

/*
 * The daemon has told how many regions are in sync. `ends`: what cache->ends was
 * before it was asked; `by_mirror`: the mirror itself asked, and no status.
 */
void mark_cache_counted(struct mark_cache *cache, uint32_t ends, bool all, bool by_mirror);
/*
 * The daemon has no region to resync, and has named this one instead. `ends` is as
 * above. While one leg is left nothing can be out of sync, but the mirror must
 * never be told so: it would read from the device that stands in for the others.
 */
void mark_cache_no_work(struct mark_cache *cache, uint32_t ends, uint64_t region);
/* The mirror has no reason to ask for the count again, but this log has. */
bool mark_cache_wants_count(struct mark_cache *cache, uint64_t now_ms);

/* The mirror's worker begins a round. */
void mark_cache_round(struct mark_cache *cache, uint64_t now_ms);
/*
 * A read may go to a leg at once, past the worker. But not all the time: the
 * daemon reads the mirror when the worker should look for something to do. Needs
 * no lock.
 */
bool mark_cache_may_read(const struct mark_cache *cache, uint64_t now_ms);

/* Gives up the marks and extents that were not written for a while. */
void mark_cache_tidy(struct mark_cache *cache, uint64_t now_ms);
/* There are some that mark_cache_tidy() will give up later. */
bool mark_cache_has_idle(const struct mark_cache *cache);
/* Gives up all marks, and keeps none until the daemon allows it again. */
void mark_cache_end(struct mark_cache *cache);
/* The same for good. */
void mark_cache_fail(struct mark_cache *cache);

#endif
