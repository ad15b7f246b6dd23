/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What recovery/ keeps of a log. */
#ifndef CLOGD_CLUSTER_RECOVERY_INTERNAL_H
#define CLOGD_CLUSTER_RECOVERY_INTERNAL_H

#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "common/regionset.h"

/* What the helper of recovery_repair.c is running for. */
enum repair_helper {
	HELPER_NONE,
	HELPER_COPIES,
	HELPER_AWAITS_EARLIER, /* it only reads, and so ends after the helper of an earlier daemon */
	HELPER_EXAMINES,       /* it only reads, and no request waits for it */
};

enum repair_verdict { REPAIR_PENDING, REPAIR_COPIED, REPAIR_FAILED };

struct repair_state {
	enum repair_helper helper;
	uint32_t region;             /* of the last helper */
	enum repair_verdict verdict; /* of that helper, until the waiting request has taken it */
	bool is_examined;            /* no copy has failed since HELPER_EXAMINES began */
	struct sector_range lost;    /* what the last helper has found */
};

/* recovery_source.c */
struct source_check {
	char id[DISK_ID_SIZE]; /* of the labelled leg that is copied from; "": there is none */
	bool is_confirmed;     /* it has passed a check since the resync began, and failed none */
	uint64_t ticket;       /* of the check that is under way; 0: none */
	uint64_t next_ms;      /* no check begins before */
	/* Regions whose copy has begun or ended since the last check that has passed: before the present one began, and after. */
	struct regionset *checking, *unchecked;
	struct regionset *to_repeat; /* copied from another disk, to legs that are being filled */
};

/* A region goes from `started` to `copied` to `reported`, and is out of this node's hands when the report is ordered. */
struct recovery {
	uint64_t started;           /* the kernel copies it now; REGION_NONE: none */
	struct regionset *copied;   /* to be reported */
	struct regionset *reported; /* the report is on its way */
	struct regionset *failed;   /* could not be copied: recovery_failed.c */
	struct regionset
		*lost; /* out of sync, because no complete leg can read one of their sectors */
	uint64_t failed_again_ms; /* when they are tried again */
	uint64_t failed_pause_ms; /* the last time, until then */
	bool failed_used;         /* this node's kernel has asked for one of them since */
	uint64_t given;           /* the last one that the kernel was given */
	/* Since when the kernel has been writing all regions that it is to copy; 0: it is not. */
	uint64_t blocked_ms;
	/* Handed out to an earlier daemon of this node. The kernel may be copying one of them. */
	struct regionset *inherited;
	bool is_hint_guessed; /* nobody knows what an earlier daemon has told the kernel; until its RESUME */

	bool work_asked;             /* an OP_WORK that asks for more is on its way */
	uint64_t work_asked_ms;      /* when the last one was sent */
	struct regionset *want_sent; /* writes wait for these, as the cluster was told */
	uint64_t wake_again_ms;      /* the kernel is not woken for work before */

	struct repair_state repair;
	struct source_check source;

	/* recovery_last.c */
	uint32_t last_questions; /* about the last region, in a row */
	uint64_t last_asked_ms;
	uint64_t others_copied_ms; /* when another node last had regions to resync */

	/* recovery_limit.c */
	bool has_own_limit; /* else that of the settings counts */
	uint64_t own_limit; /* bytes per second of all nodes together; 0: none */
	uint64_t
		paid_until_us; /* at its part of the limit, this node would have copied until then what it was given */

	enum {
		CYCLE_NONE,
		CYCLE_RUNNING,   /* its device is being suspended and resumed */
		CYCLE_RELOADING, /* the same with a new table, because of a leg that may be failing */
	} cycle;
	bool cycle_wanted; /* the state changed so that this may be needed */
	uint64_t cycle_again_ms;
	uint64_t reload_again_ms; /* its table is not loaded anew before */
	uint64_t reload_pause_ms; /* the last time, until then */
	uint64_t missed_ms;       /* when a write first missed a leg under its table */
};

/*
 * Which leg this kernel copies from. Once told that all is in sync, it turns to another leg after any error of its first one,
 * even of a read long ago, until it has another table (fail_mirror() in dm-raid1.c). Where a leg is known to lack data, it is
 * never told that.
 */
enum copy_source {
	SOURCE_IS_GOOD,
	SOURCE_MAY_BE_BLANK, /* only the first leg can be trusted */
	SOURCE_MAY_BE_STALE, /* a write has missed a leg: old data could land on what other nodes write just now */
};
enum copy_source recovery_copy_source(const struct engine *engine, const struct locallog *log,
				      const struct instance *instance);
/*
 * A kernel never marks a region again in which a write has missed a leg. Once a suspend has ended the old mark, nothing shows
 * when it writes there, and it might forget a copy (recovery_batch.c). False where no new table would help: if clogd does not
 * watch the legs.
 */
bool recovery_may_write_unmarked(const struct engine *engine, const struct locallog *log,
				 const struct instance *instance);
bool recovery_may_copy(const struct engine *engine, const struct locallog *log,
		       const struct instance *instance);

/* recovery_batch.c: the regions that were handed to this node */
/* The next to be copied: first what somebody waits for, and none that the kernel is writing. REGION_NONE: there is none. */
uint64_t recovery_next(const struct engine *engine, const struct locallog *log);
/* How many are to be copied still. */
uint64_t recovery_count_left(const struct engine *engine, const struct locallog *log);
/* It is still in the hands of this node, which waits for its report: given to the kernel again, it would be copied for nobody. */
bool recovery_is_copied(const struct locallog *log, uint32_t region);
/* The kernel was given it to copy, by this daemon or an earlier one, and has not reported on it. */
bool recovery_was_copying(const struct locallog *log, uint32_t region);
/* The kernel copies nothing now. */
void recovery_end_copy(struct locallog *log);
void recovery_report(struct engine *engine, struct locallog *log);
/* Reports what is copied, and gives back the rest of these regions. The kernel must not be copying any of them. */
void recovery_give_back(struct engine *engine, struct locallog *log,
			const struct regionset *regions);
/* Reports what is copied, and asks for more. */
void recovery_ask(struct engine *engine, struct locallog *log);
/* The same, but not before more is needed soon, and if there is more. */
void recovery_ask_in_time(struct engine *engine, struct locallog *log);

/* recovery_yield.c: resyncs beside writes, where each leg has all data */
/* Another node with a daemon has regions to resync. */
bool recovery_others_have_work(const struct engine *engine, const struct regionlog *state);
/* This node begins no copy, because it writes and another node resyncs. */
bool recovery_must_yield(const struct engine *engine, const struct locallog *log);
/* The kernel wants to write during a resync. True: it need not ask any more, because its MARKs wait instead. */
bool recovery_let_writes_pass(const struct engine *engine, struct locallog *log,
			      struct instance *instance);

/* recovery_last.c: writes to the last region */
enum last_relief {
	LAST_ASKS_ON,
	LAST_ASKS_NO_MORE,  /* if it has the module: ULOG_ASK_NO_MORE */
	LAST_LEAVES_RESYNC, /* it gets the highest hint */
};
/* The active table asks about that region, which is in sync, while writes to all others pass. */
enum last_relief recovery_relieve_last(const struct engine *engine, struct locallog *log);
/* After LAST_LEAVES_RESYNC: the others do not resync either, so the mirror has to suspend. Ask again and again. */
bool recovery_is_needed_again(const struct engine *engine, struct locallog *log);

/* recovery_source.c: whether the first leg is still the right disk */
/* The kernel begins to copy the region, or has copied it. */
void recovery_note_copy(struct engine *engine, struct locallog *log, uint32_t region);
/* True also if the first leg has no label. */
bool recovery_source_is_confirmed(const struct locallog *log);

/* recovery_failed.c: regions that could not be copied */
void recovery_count_failed(const struct engine *engine, struct locallog *log, uint32_t region);
/* Some kernel writes regions to one leg only. */
bool recovery_a_leg_failed(const struct regionlog *state);
/* Lets the kernel have them again, when it is time. */
void recovery_retry_failed(const struct engine *engine, struct locallog *log);

/* recovery_repair.c: regions with bad sectors */
/* The kernel reports that the region is out of sync. Unless the verdict is pending, the request can be answered. */
enum repair_verdict recovery_repair(struct engine *engine, struct locallog *log, uint32_t region);
/* A region that is in sync again has no lost sector any more, whichever node has copied it. */
void recovery_forget_healed(const struct engine *engine, struct locallog *log);
/* Has the helper look for lost sectors in the first region that could not be copied, when that is due. */
void recovery_examine_failed(struct engine *engine, struct locallog *log);

/* recovery_limit.c: how fast this node copies */
/* The kernel was given a region to copy. */
void recovery_count_given(const struct engine *engine, struct locallog *log);
/* It may copy only what somebody waits to write. */
bool recovery_is_over_limit(const struct engine *engine, const struct locallog *log);
/* How many regions to ask for, at most `most`: what this node keeps for long, others cannot copy. */
uint32_t recovery_limit_batch(const struct engine *engine, const struct locallog *log,
			      uint32_t most);
/* When the limit allows so much again that it pays to wake the kernel. */
uint64_t recovery_pays_ms(const struct engine *engine, const struct locallog *log);

/* recovery_turn.c: a log that asks for a write of its own again and again must not keep another one from asking */
bool recovery_lets_others_ask(const struct engine *engine, const struct locallog *log);
void recovery_end_turn(struct engine *engine, struct locallog *log);
/* When a held answer of a turn is due; UINT64_MAX: none is. */
uint64_t recovery_turn_deadline(const struct locallog *log);

#endif
