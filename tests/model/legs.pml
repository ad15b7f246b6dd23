/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A change of legs: three nodes use a mirror with three disks, of which any may
 * be dropped, return and become complete, also while an earlier change is under
 * way. The property: no node can read a leg that lacks a completed write.
 * tests/model/run checks it, and that each planted bug (BUG_...) is found.
 *
 * A layout is the set of legs in use, with a number. Each node loads the latest
 * one that it has heard of, suspends its devices, releases its former layout and
 * asks to attach with the new one, each at its own time. A node that is
 * partitioned hears nothing, and reads and writes on until it is fenced.
 *
 * A write that fails on a leg is held by the kernel for the next table, so a leg
 * that fails appears here only as the decision to drop it.
 *
 * LEFT OUT: copies that meet writes (recovery.pml), power failures of all nodes
 * (labels.pml), daemons that end. One region. Bounded: CHANGES new layouts,
 * DEATHS nodes that are lost and boot again.
 */
#define N 3
#define LEGS 3
#ifndef CHANGES
#define CHANGES 3
#endif
#ifndef DEATHS
#define DEATHS 1
#endif

/* The replicated state. Sets of legs are bits. */
byte layout = 1, used = 7, complete = 7;
byte missed;      /* legs that have to get the region */
byte attached[N]; /* the layout that a node may be using; 0: none */
bool marked[N], lost[N];

/* A node. */
#define RUNNING   0
#define SUSPENDED 1
#define RELEASED  2
byte state[N];
byte table[N], table_used[N], table_reads[N];

byte has_all = 7; /* the legs that have every completed write */
byte changes = CHANGES, deaths = DEATHS;

#define BIT(leg) (1 << (leg))

#ifdef BUG_NO_BARRIER
#define IS_IN_THE_WAY(other, n) false
#else
#define IS_IN_THE_WAY(other, n) (attached[other] && attached[other] != table[n])
#endif

#ifdef BUG_OUTDATED_TABLE
#define IS_CURRENT(n) true
#else
#define IS_CURRENT(n) (table[n] == layout)
#endif

#ifdef BUG_READS_NOT_SUSPENDED
#define READS(n) true
#else
#define READS(n) (state[n] == RUNNING)
#endif

#ifdef BUG_READ_SYNCING_LEG
#define READABLE used
#else
#define READABLE complete
#endif

proctype node(byte n)
{
end:	do
	/* --- I/O --- */
	:: d_step { READS(n) && (table_reads[n] & ~has_all) -> assert(false) }
	:: d_step { state[n] == RUNNING && !lost[n] && !marked[n] ->
		marked[n] = true; missed = missed | (7 & ~table_used[n]) }
	/* The mark is retained, so a write needs no message. */
	:: d_step { state[n] == RUNNING && marked[n] -> has_all = has_all & table_used[n] }
	:: d_step { !lost[n] && marked[n] -> marked[n] = false }
	:: d_step { state[n] == RUNNING && !lost[n] && (missed & table_used[n]) ->
		has_all = has_all | (missed & table_used[n]); missed = missed & ~table_used[n] }
	/* The same legs need no barrier: only the read device is reloaded. */
	:: d_step { !lost[n] && table[n] == layout -> table_reads[n] = READABLE }

	/* --- the change --- */
	:: d_step { state[n] == RUNNING && !lost[n] && table[n] != layout -> state[n] = SUSPENDED }
	:: d_step { state[n] == SUSPENDED && !lost[n] ->
		state[n] = RELEASED; attached[n] = 0;
#ifndef BUG_MARK_OUTLIVES_TABLE
		marked[n] = false
#endif
	}
	:: d_step { state[n] == RELEASED && !lost[n] && table[n] != layout ->
		table[n] = layout; table_used[n] = used; table_reads[n] = READABLE }
	:: d_step { state[n] == RELEASED && !lost[n] && IS_CURRENT(n) &&
		    !IS_IN_THE_WAY(0, n) && !IS_IN_THE_WAY(1, n) && !IS_IN_THE_WAY(2, n) ->
		attached[n] = table[n]; state[n] = RUNNING }

	/* --- the node is lost, is fenced, and boots with the table that it had --- */
	:: d_step { n == 0 && deaths > 0 && !lost[n] ->
		deaths--; lost[n] = true;
#ifdef BUG_FORGET_READER
		attached[n] = (marked[n] -> attached[n] : 0)
#endif
	}
	:: d_step { lost[n] -> lost[n] = false; attached[n] = 0; marked[n] = false; state[n] = RELEASED }
	od
}

#define IS_ATTACHED (attached[0] == layout || attached[1] == layout || attached[2] == layout)

/* While nodes use the layout before, they can still write past the leg. */
#ifdef BUG_COMPLETE_EARLY
#define IS_SYNCED(leg) !(missed & BIT(leg))
#else
#define IS_SYNCED(leg) (!(missed & BIT(leg)) && IS_ATTACHED)
#endif

/* What the serving node decides about one disk. */
proctype disk(byte leg)
{
end:	do
	:: d_step { changes > 0 && (used & BIT(leg)) && (complete & ~BIT(leg)) ->
		changes--; layout++; used = used & ~BIT(leg); complete = complete & ~BIT(leg) }
	:: d_step { changes > 0 && !(used & BIT(leg)) -> changes--; layout++; used = used | BIT(leg) }
	:: d_step { (used & ~complete & BIT(leg)) && IS_SYNCED(leg) -> complete = complete | BIT(leg) }
	od
}

init {
	byte i;

	atomic {
		for (i : 0 .. N - 1) {
			attached[i] = layout; table[i] = layout; table_used[i] = used; table_reads[i] = complete;
			run node(i)
		}
		for (i : 0 .. LEGS - 1) {
			run disk(i)
		}
		i = 0
	}
}
