/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Slots: two nodes write to two regions, and may answer a MARK from their slot on
 * the log device before the cluster has it. A third node writes the bitmap and
 * resyncs. tests/model/run checks it, and that each planted bug (BUG_...) is found.
 *
 * THE PROPERTIES hold in every state:
 * 1. If all nodes lost power now, the log device would show every region whose
 *    legs may differ: in the bitmap, or in a slot that the header refers to.
 * 2. The replicated state has the marks of all writes, or says that the slot of
 *    that node counts.
 * 3. A region that is in sync and that nobody writes is the same on both legs.
 *
 * THE ORDER. Each node's messages wait in a queue, and the step that takes one out
 * applies it to the replicated state. A node that is partitioned loses its queue,
 * and runs on until it is fenced. That covers the death of a node and of a daemon.
 *
 * TIME appears only as the lease: it begins when a message of the node is ordered,
 * and ends at any later moment. Without fencing, the log writer waits for that before
 * it reads a slot. With fencing it waits for longer: until the node is fenced.
 *
 * LEFT OUT (the simulator has it): a log device that fails, a change of the log
 * writer, older daemons. Bounded: WRITES writes, TAKES requests for a slot, DEATHS
 * lost nodes, UNSYNCS regions that become out of sync for another reason.
 */
#define N 2
#ifndef WRITES
#define WRITES 2
#endif
#ifndef TAKES
#define TAKES 2
#endif
#ifndef DEATHS
#define DEATHS 1
#endif
#ifndef UNSYNCS
#define UNSYNCS 1
#endif

mtype = { MARK, CLEAR, SLOT, SLOT_ENDED };
chan queue[N] = [2 * WRITES + 2 * TAKES] of { mtype, byte };

/* The replicated state. Sets of regions and of nodes are bits. */
byte unsynced, marked[N];
byte users, unread; /* whose slots count */
byte epoch;         /* rises whenever slots begin to count */
byte copying;       /* the region that is given out for a resync */
bool tainted;
bool lost[N], fenced[N];

/* The log device. */
byte bitmap;
byte header; /* the epoch of the slots that count; 0: the plain header */
byte slot[N], slot_epoch[N];

/* The log writer's write: the bits first, then the header. */
#define IDLE      0
#define BITS      1
#define HEADER    2
byte job, job_bitmap, job_header, job_marks[N];

/* A node. Its kernel has sent MARK for the regions in `asked`, and got the answer for those in `writing`. */
byte asked[N], writing[N];
byte claimed[N];  /* from the MARK until its CLEAR is ordered */
byte settled[N];  /* the mark is in the bitmap on the device */
byte slot_job[N]; /* a write to the slot is under way, with these regions */
bool lease[N];
#define NONE      0
#define REQUESTED 1
#define GRANTED   2
#define ANNOUNCED 3 /* the log writer's write has the header for it */
#define OPEN      4
byte ticket[N], ticket_epoch[N];

/* The legs. */
byte differing; /* no write or copy under way will make them the same */
bool overrun;   /* the copy has met a write */
byte writes = WRITES, takes = TAKES, deaths = DEATHS, unsyncs = UNSYNCS;

#define BIT(n)       (1 << (n))
#define SLOTS_COUNT  (users | unread)
#define ALL_WRITING  (writing[0] | writing[1])
#define ALL_MARKED   (marked[0] | marked[1])
#define LOST_MARKS   ((lost[0] -> marked[0] : 0) | (lost[1] -> marked[1] : 0))
#define SLOT_OF(n, e) ((e && slot_epoch[n] == e) -> slot[n] : 0)
#define WANTED_BITS  (unsynced | ALL_MARKED)
#define WANTED_HEADER (SLOTS_COUNT -> epoch : 0)
#define NEEDED(n)    ((asked[n] | writing[n]) & ~settled[n])
#define IN_SLOT(n)   SLOT_OF(n, ticket_epoch[n])

#ifdef BUG_SLOT_BEFORE_HEADER
#define IS_OPEN(n) (ticket[n] >= GRANTED)
#else
#define IS_OPEN(n) (ticket[n] == OPEN)
#endif

#ifdef BUG_NO_LEASE
#define HAS_LEASE(n) true
#else
#define HAS_LEASE(n) lease[n]
#endif

#ifdef BUG_READ_IN_LEASE
#define MAY_READ(n) true
#else
#define MAY_READ(n) !lease[n]
#endif

#ifdef BUG_SLOT_BESIDE_COPY
#define ALLOWS_SLOTS true
#else
#define ALLOWS_SLOTS !unsynced
#endif

#ifdef BUG_COPY_BESIDE_SLOT
#define MAY_COPY true
#else
#define MAY_COPY !SLOTS_COUNT
#endif

#ifdef BUG_SLOT_FORGETS
#define SLOT_CONTENTS(n) (asked[n] & ~settled[n])
#else
#define SLOT_CONTENTS(n) NEEDED(n)
#endif

#define MAY_ANSWER(n, r) \
	((settled[n] & r) || \
	 (IS_OPEN(n) && !slot_job[n] && (IN_SLOT(n) & r) && (HAS_LEASE(n) || (marked[n] & r))))

/* In d_steps only, 0 between them. */
mtype kind;
byte region, i;

inline check()
{
	assert(!((ALL_WRITING | differing) & ~(bitmap | SLOT_OF(0, header) | SLOT_OF(1, header))));
	for (i : 0 .. N - 1) {
		assert((SLOTS_COUNT & BIT(i)) || !(writing[i] & ~marked[i]))
	}
	i = 0;
	assert(unread || !(differing & ~(unsynced | LOST_MARKS)))
}

inline apply(n)
{
	if
	:: kind == MARK ->
		marked[n] = marked[n] | region;
		tainted = tainted || copying == region;
		lease[n] = ticket[n] >= GRANTED
	:: kind == CLEAR ->
		marked[n] = marked[n] & ~region;
		job_marks[n] = job_marks[n] & ~region;
		settled[n] = settled[n] & ~region;
		claimed[n] = claimed[n] & ~region
	:: kind == SLOT ->
		if
		:: ALLOWS_SLOTS ->
			epoch = epoch + !SLOTS_COUNT;
			users = users | BIT(n);
			ticket[n] = GRANTED; ticket_epoch[n] = epoch
		:: else -> ticket[n] = NONE
		fi
	:: kind == SLOT_ENDED -> users = users & ~BIT(n)
	fi;
	kind = 0; region = 0
}

proctype node(byte n)
{
end:	do
#define STEPS_OF_A_WRITE(r) \
	:: d_step { !fenced[n] && writes > 0 && !(claimed[n] & r) -> \
		writes--; asked[n] = asked[n] | r; claimed[n] = claimed[n] | r; queue[n]!MARK(r) } \
	:: d_step { (asked[n] & r) && MAY_ANSWER(n, r) -> \
		asked[n] = asked[n] & ~r; writing[n] = writing[n] | r; \
		overrun = overrun || copying == r; check() } \
	:: d_step { writing[n] & r -> writing[n] = writing[n] & ~r; queue[n]!CLEAR(r) }
	STEPS_OF_A_WRITE(1)
	STEPS_OF_A_WRITE(2)

	/* --- the slot --- */
	:: d_step { !fenced[n] && takes > 0 && ticket[n] == NONE && !slot_job[n] ->
		takes--; ticket[n] = REQUESTED; queue[n]!SLOT(0) }
	:: d_step { IS_OPEN(n) && !slot_job[n] && (asked[n] & ~settled[n] & ~IN_SLOT(n)) ->
		slot_job[n] = SLOT_CONTENTS(n) }
	:: d_step { slot_job[n] ->
		slot[n] = slot_job[n]; slot_epoch[n] = ticket_epoch[n]; slot_job[n] = 0; check() }
	:: d_step { lease[n] -> lease[n] = false }
	:: d_step { ticket[n] >= GRANTED ->
		ticket[n] = NONE; lease[n] = false;
#ifdef BUG_END_OVERTAKES_MARKS
		users = users & ~BIT(n); check()
#else
		queue[n]!SLOT_ENDED(0)
#endif
	}

	/* --- the order --- */
	:: d_step { !lost[n] && !fenced[n] && nempty(queue[n]) -> queue[n]?kind(region); apply(n); check() }

	/* --- the node is lost --- */
	:: d_step { n == 0 && deaths > 0 && !lost[n] && !fenced[n] ->
		deaths--; lost[n] = true;
#ifndef BUG_SLOT_UNREAD
		unread = unread | (users & BIT(n));
#endif
		users = users & ~BIT(n);
		check() }
	:: d_step { (unread & BIT(n)) && MAY_READ(n) ->
		if
		:: lost[n] -> marked[n] = marked[n] | SLOT_OF(n, epoch)
		:: else -> unsynced = unsynced | SLOT_OF(n, epoch)
		fi;
		unread = unread & ~BIT(n);
		check() }
	:: d_step { lost[n] ->
		lost[n] = false; fenced[n] = true;
		unsynced = unsynced | marked[n]; marked[n] = 0; job_marks[n] = 0;
		differing = differing | writing[n];
		asked[n] = 0; writing[n] = 0; claimed[n] = 0; settled[n] = 0; slot_job[n] = 0;
		ticket[n] = NONE; lease[n] = false;
		do
		:: nempty(queue[n]) -> queue[n]?_, _
		:: empty(queue[n]) -> break
		od;
		check() }
	od
}

/* A node that is lost does not hear of the write. */
inline tell_nodes_of_job(from, to)
{
	for (i : 0 .. N - 1) {
		if
		:: !lost[i] && ticket[i] == from -> ticket[i] = to
		:: else
		fi
	}
	i = 0
}

proctype log_writer()
{
end:	do
	:: d_step { job == IDLE ->
		job = BITS; job_bitmap = WANTED_BITS; job_header = WANTED_HEADER;
		job_marks[0] = marked[0]; job_marks[1] = marked[1];
		tell_nodes_of_job(GRANTED, ANNOUNCED);
#ifdef BUG_HEADER_BEFORE_BITS
		header = job_header; check()
#endif
	}
	:: d_step { job == BITS -> job = HEADER; bitmap = job_bitmap; job_bitmap = 0; check() }
	:: d_step { job == HEADER ->
		job = IDLE; header = job_header; job_header = 0;
		for (i : 0 .. N - 1) {
			settled[i] = settled[i] | (lost[i] -> 0 : job_marks[i]);
			job_marks[i] = 0
		}
		tell_nodes_of_job(ANNOUNCED, OPEN);
		check() }
	od
}

proctype resync(byte r)
{
end:	do
	:: d_step { unsyncs > 0 && !(unsynced & r) -> unsyncs--; unsynced = unsynced | r }
	:: d_step { !copying && (unsynced & r) && !(ALL_MARKED & r) && MAY_COPY ->
		copying = r; overrun = (ALL_WRITING & r) != 0 }
	/* A copy that meets a write may put the old data on one leg. */
	:: d_step { copying == r ->
		differing = (overrun -> differing | r : differing & ~r);
		unsynced = (tainted -> unsynced : unsynced & ~r);
		copying = 0; tainted = false; overrun = false;
		check() }
	od
}

init {
	atomic { run node(0); run node(1); run log_writer(); run resync(1); run resync(2) }
}
