/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The copies of a log on three legs, through failures of legs and of the power.
 * The property: where the daemons take two legs for equal, they are. That includes
 * a missing leg, unless they know that it lacks the region. tests/model/run checks
 * it, and that each planted bug (BUG_...) is found.
 *
 * There is one region. Each copy has its bit, a slot, and a header with the epoch of
 * the record and the flag "shows what legs miss". Each of these is written to each
 * leg in a step of its own, so a power failure leaves any of the writes out.
 *
 * LEFT OUT: how the nodes agree (recovery.pml, slots.pml, legs.pml), how the record
 * survives (labels.pml), and the backup against late writes, which the simulator
 * has. At most one leg is missing. Bounded: WRITES writes, CHANGES changes, OUTAGES
 * power failures.
 */
#define LEGS 3
#define ALL  7
#ifndef WRITES
#define WRITES 1
#endif
#ifndef CHANGES
#define CHANGES 2
#endif
#ifndef OUTAGES
#define OUTAGES 1
#endif
#define BLANK 9

/* Sets of legs are bits. On the disks: */
byte data[LEGS];
byte dirty, in_slot, shows = ALL;
byte header[LEGS]; /* its epoch */

/* The record. */
byte epoch, used = ALL, complete = ALL;
bool returning, has_only_dropped;

/* In the daemons. */
bool running = true, resumed = true, marked, promised, unsynced, missed, knows_missed = true, hides_missed;
byte landing; /* the legs that a write has yet to reach */
byte writes = WRITES, changes = CHANGES, outages = OUTAGES;

#define BIT(leg)      (1 << (leg))
#define FIRST(legs)   (legs & 1 -> 0 : (legs & 2 -> 1 : 2))
#define WITH_EPOCH(e) ((header[0] == e) | ((header[1] == e) << 1) | ((header[2] == e) << 2))
#define ON_ALL(legs)  (((legs) & used) == used)
#define COUNTS_MISSED (used != ALL || returning)
#define IS_KNOWN      (knows_missed || !COUNTS_MISSED)
#define IS_DIRTY      (marked || unsynced || (COUNTS_MISSED && !hides_missed && (missed || !knows_missed)))
#define EQUAL(legs)   ((!(legs & 1) || data[0] == data[FIRST(complete)]) && \
		       (!(legs & 2) || data[1] == data[FIRST(complete)]) && \
		       (!(legs & 4) || data[2] == data[FIRST(complete)]))

#if defined(BUG_ANY_COPY)
#define HAS_MARK ((dirty | in_slot) & used)
#elif defined(BUG_SLOT_ON_ONE_LEG)
#define HAS_MARK (ON_ALL(dirty) || in_slot & BIT(FIRST(used)))
#else
#define HAS_MARK ON_ALL(dirty | in_slot)
#endif

#ifdef BUG_HEADER_BEFORE_BITS
#define MAY_WRITE_HEADER true
#else
#define MAY_WRITE_HEADER (!IS_DIRTY || ON_ALL(dirty))
#endif

#ifdef BUG_BITS_GO_FIRST
#define MAY_HIDE true
#else
#define MAY_HIDE (!(shows & used))
#endif

#ifdef BUG_ANY_EARLIER_HEADER
#define MAY_BE_BEHIND true
#else
#define MAY_BE_BEHIND has_only_dropped
#endif

inline put(set, leg, value)
{
	set = (value -> set | BIT(leg) : set & ~BIT(leg))
}

inline change(is_drop)
{
	changes--;
	epoch++;
	has_only_dropped = is_drop
}

inline drop(leg)
{
	used = used & ~BIT(leg);
	complete = complete & used;
	landing = landing & used;
	resumed = false;
	change(true)
}

#define MAY_DROP(leg) (changes && used == ALL && complete & ~BIT(leg))

/* `damaged`: legs whose copy calls the region clean, whatever was written. */
inline load(damaged)
{
	byte newest = 0, copies;

	newest = (used & 1 && header[0] > newest -> header[0] : newest);
	newest = (used & 2 && header[1] > newest -> header[1] : newest);
	newest = (used & 4 && header[2] > newest -> header[2] : newest);
	copies = WITH_EPOCH(newest) & used;
	if
	:: copies & ~damaged ->
		dirty = dirty & ~damaged;
		in_slot = in_slot & ~damaged
	:: else /* damage to the only current copy cannot be found */
	fi;
#ifdef BUG_READ_ONE_COPY
	copies = BIT(FIRST(copies));
#endif
	if
	:: newest == epoch || (newest + 1 == epoch && MAY_BE_BEHIND) ->
		unsynced = ((dirty | in_slot) & copies) != 0;
		knows_missed = (shows & BIT(FIRST(copies))) != 0
	:: else ->
		unsynced = true;
		knows_missed = false
	fi;
	missed = unsynced;
	running = true;
	newest = 0;
	copies = 0
}

active [LEGS] proctype leg()
{
end:	do
	/* The log writer, and the node with its slot. */
	:: d_step { running && used & BIT(_pid) -> put(dirty, _pid, IS_DIRTY) }
	:: d_step { running && resumed && !COUNTS_MISSED && marked -> put(in_slot, _pid, true) }
	:: d_step { running && used & BIT(_pid) && (!IS_DIRTY || ON_ALL(dirty)) -> put(in_slot, _pid, false) }
	:: d_step { running && used & BIT(_pid) && MAY_WRITE_HEADER ->
		header[_pid] = epoch;
		put(shows, _pid, IS_KNOWN && !hides_missed) }
	/* The data. */
	:: d_step { landing & BIT(_pid) ->
		data[_pid] = WRITES - writes;
		landing = landing & ~BIT(_pid) }
	:: d_step { running && MAY_DROP(_pid) ->
		missed = marked || unsynced || (returning && missed);
		knows_missed = IS_KNOWN;
		drop(_pid) }
	/* It is found to be blank. */
	:: d_step { running && changes && !(used & BIT(_pid)) && data[_pid] != BLANK ->
		data[_pid] = BLANK;
		knows_missed = false;
		change(false) }
	:: d_step { running && changes && !(used & BIT(_pid)) ->
		used = ALL;
		returning = true;
		resumed = false;
		change(false) }
	/* A start without it, or with its copy damaged. */
	:: d_step { !running && MAY_DROP(_pid) -> drop(_pid); load(0) }
	:: d_step { !running && !outages -> load(BIT(_pid)) }
	od
}

active proctype daemons()
{
end:	do
	:: d_step { running && resumed && writes && !marked ->
		marked = true;
		missed = missed || COUNTS_MISSED }
	:: d_step { marked && !promised && resumed && HAS_MARK ->
		promised = true;
		writes--;
		landing = used }
	:: d_step { promised && !landing -> marked = false; promised = false }
	:: d_step { running && !resumed && ON_ALL(WITH_EPOCH(epoch)) -> resumed = true }
	:: d_step { running && !IS_KNOWN && MAY_HIDE -> hides_missed = true }
	:: d_step { running && IS_KNOWN -> hides_missed = false }
	/* The daemons give up what they knew, as when two partitions meet. */
	:: d_step { running && COUNTS_MISSED -> knows_missed = false }
	/* A leg that is back gets what it has missed. */
	:: d_step { resumed && returning && (missed || !knows_missed) -> unsynced = true }
	:: d_step { resumed && returning && used == ALL &&
		    ((knows_missed && !missed) || (unsynced && ON_ALL(dirty))) ->
		returning = false;
		missed = false;
		knows_missed = true }
	:: d_step { resumed && unsynced && !marked && !returning ->
		data[0] = (used & 1 -> data[FIRST(complete)] : data[0]);
		data[1] = (used & 2 -> data[FIRST(complete)] : data[1]);
		data[2] = (used & 4 -> data[FIRST(complete)] : data[2]);
		missed = missed || COUNTS_MISSED;
		unsynced = false }
	:: d_step { resumed && changes && complete != used && !unsynced && !returning ->
		complete = used;
		resumed = false;
		change(false) }
	:: d_step { running && outages ->
		outages--;
		running = false;
		resumed = false;
		marked = false;
		promised = false;
		unsynced = false;
		missed = false;
		knows_missed = false;
		hides_missed = false;
		landing = 0 }
	:: d_step { !running -> load(0) }
	:: d_step { running && !marked && !unsynced ->
		assert(EQUAL((returning -> complete : used)));
		assert(!COUNTS_MISSED || missed || !knows_missed || EQUAL(ALL)) }
	od
}
