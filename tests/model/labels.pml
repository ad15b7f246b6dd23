/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The labels of a mirror with three disks, through changes of legs and power
 * failures. The property: a mirror is never used with a leg that counts as
 * complete and lacks a completed write. tests/model/run checks it, and that each
 * planted bug (BUG_...) is found.
 *
 * A record says which legs are in use and which of these are complete. The
 * cluster decides on one record after the other, and need not use each of them.
 * A label keeps the record with the highest epoch that has reached its disk.
 * Between equal epochs the choice is free here, so that the property does not
 * depend on the generation, which decides that in clogd.
 *
 * After a power failure any of the disks may be absent. The nodes either are
 * witnesses, who have saved every record that was written to a label, or they
 * are all new, and have only the labels.
 *
 * LEFT OUT: how the nodes change their tables (legs.pml), disks that are rolled
 * back or cloned, and --force. Bounded: CHANGES changes, OUTAGES power failures.
 */
#define LEGS 3
#ifndef CHANGES
#define CHANGES 6
#endif
#ifndef OUTAGES
#define OUTAGES 2
#endif

/* Sets of legs are bits. */
typedef record { byte epoch, used, complete };

record decided;     /* the cluster's latest */
record saved;       /* what witnesses know; epoch 0: there are none */
record label[LEGS];
bool running;
bool in_use;        /* the nodes use the legs of `decided` */
byte has_all;       /* the legs that have every completed write */
byte changes = CHANGES, outages = OUTAGES;

#define BIT(leg)       (1 << (leg))
#define SAME(a, b)     (a.epoch == b.epoch && a.used == b.used && a.complete == b.complete)
#define HAS_IT(leg)    SAME(label[leg], decided)
#define CARRIERS       (HAS_IT(0) | (HAS_IT(1) << 1) | (HAS_IT(2) << 2))
#define IS_COMPLETE(leg) (decided.complete & BIT(leg))
#define NONE_NEWER(readable, r) \
	((!(readable & 1) || label[0].epoch <= r.epoch) && \
	 (!(readable & 2) || label[1].epoch <= r.epoch) && \
	 (!(readable & 4) || label[2].epoch <= r.epoch))

#define IS_SECURED (CARRIERS & decided.complete)

#ifdef BUG_STALE_LABELS
#define MAY_USE true
#else
#define MAY_USE IS_SECURED
#endif

/* A start may not see a leg that was just added, so no record may be only there. */
#ifdef BUG_SYNCING_LEG_FIRST
#define MAY_WRITE(leg) true
#else
#define MAY_WRITE(leg) (IS_COMPLETE(leg) || IS_SECURED)
#endif

#ifdef BUG_ANY_LABEL
#define IS_PROOF(readable, r) (readable & r.complete)
#elif defined(BUG_SYNCING_LEG_UNREAD)
#define IS_PROOF(readable, r) !(r.complete & ~readable)
#else
#define IS_PROOF(readable, r) !(r.used & ~readable)
#endif

inline assign(to, from)
{
	to.epoch = from.epoch; to.used = from.used; to.complete = from.complete
}

inline decide(new_used, new_complete)
{
	changes--;
	decided.epoch++;
	in_use = in_use && decided.used == new_used;
	decided.used = new_used;
	decided.complete = new_complete
}

/* What can happen to one disk while the mirror runs. */
proctype disk(byte leg)
{
end:	do
	:: d_step { running && changes > 0 && (decided.used & BIT(leg)) && (decided.complete & ~BIT(leg)) ->
		decide((decided.used & ~BIT(leg)), (decided.complete & ~BIT(leg))) }
	:: d_step { running && changes > 0 && !(decided.used & BIT(leg)) ->
		decide((decided.used | BIT(leg)), decided.complete) }
	/* Its resync ends. */
	:: d_step { in_use && changes > 0 && (decided.used & BIT(leg)) && !IS_COMPLETE(leg) ->
		has_all = has_all | BIT(leg);
		decide(decided.used, (decided.complete | BIT(leg))) }
	/* Each disk gets a record at its own time, or never. */
	:: d_step { running && (decided.used & BIT(leg)) && label[leg].epoch <= decided.epoch && !HAS_IT(leg) &&
		    MAY_WRITE(leg) ->
		assign(saved, decided);
		assign(label[leg], decided) }
	od
}

/* A start at which just these disks can be read. */
proctype start(byte readable)
{
end:	do
#define FROM_LABEL(leg) \
	:: d_step { !running && (readable & BIT(leg)) && NONE_NEWER(readable, label[leg]) && \
		    saved.epoch <= label[leg].epoch && (saved.epoch || IS_PROOF(readable, label[leg])) -> \
		assign(decided, label[leg]); assign(saved, decided); running = true }
	FROM_LABEL(0)
	FROM_LABEL(1)
	FROM_LABEL(2)
	:: d_step { !running && saved.epoch && NONE_NEWER(readable, saved) -> assign(decided, saved); running = true }
	od
}

proctype cluster()
{
end:	do
	:: d_step { running && !in_use && MAY_USE ->
		assert(!(decided.complete & ~has_all));
		in_use = true;
		has_all = has_all & decided.used /* a write completes */ }
	:: d_step { running && outages > 0 ->
		outages--; running = false; in_use = false;
		decided.epoch = 0; decided.used = 0; decided.complete = 0 }
	/* All nodes are replaced. */
	:: d_step { !running && saved.epoch -> assign(saved, decided) }
	od
}

init {
	byte i;

	atomic {
		decided.epoch = 1; decided.used = 7; decided.complete = 7;
		has_all = 7; running = true;
		assign(saved, decided);
		for (i : 0 .. LEGS - 1) {
			assign(label[i], decided);
			run disk(i)
		}
		for (i : 1 .. 7) {
			run start(i)
		}
		i = 0;
		run cluster()
	}
}
