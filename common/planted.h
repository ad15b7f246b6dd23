/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Faults that are built in on purpose, to see that the simulator finds them
 * (tests/sim/runs/planted.c). Only in the build with CLOGD_PLANTED_BUGS, which is
 * never installed; everywhere else PLANTED() is false and leaves no code.
 */
#ifndef CLOGD_COMMON_PLANTED_H
#define CLOGD_COMMON_PLANTED_H

#ifdef CLOGD_PLANTED_BUGS

/* name in the code, name on the command line, what the daemon does then */
#define PLANTED_BUGS(BUG)                                                                          \
	BUG(SKIP_TAINT, "skip-taint", "a copy counts though others wrote the region meanwhile")    \
	BUG(HAND_OUT_MARKED, "hand-out-marked", "a region that another node writes is copied")     \
	BUG(DOUBLE_HAND_OUT, "double-hand-out", "two nodes copy the same region")                  \
	BUG(BROKEN_OFF_COPY, "broken-off-copy", "a copy that a suspend broke off counts")          \
	BUG(MARK_BEFORE_ORDER, "mark-before-order", "MARK is answered before it is ordered")       \
	BUG(FLUSH_BEFORE_DISK, "flush-before-disk", "MARK and FLUSH do not wait for the device")   \
	BUG(WRITTEN_TOO_MUCH, "written-too-much", "WRITTEN covers what is not written yet")        \
	BUG(LOG_ON_ONE_LEG, "log-on-one-leg", "only the first leg gets the bitmap")                \
	BUG(SLOT_ON_ONE_LEG, "slot-on-one-leg", "only the first leg gets a node's slot")           \
	BUG(ANY_COPY, "any-copy", "a mark counts though a copy of the log has failed")             \
	BUG(READ_ONE_COPY, "read-one-copy", "a damaged copy of the log is believed")               \
	BUG(CLAIM_MISSED, "claim-missed", "the log claims to show what a blank leg lacks")         \
	BUG(CLEAR_BEFORE_ORDER, "clear-before-order", "a mark ends before its end is ordered")     \
	BUG(FORGET_DEAD, "forget-dead", "the marks of a dead node are forgotten")                  \
	BUG(FORGET_DAEMON, "forget-daemon", "the marks of a node whose daemon died are dropped")   \
	BUG(FORGET_OPAQUE, "forget-opaque", "kernels that outlived all daemons count as quiet")    \
	BUG(FORGET_CUT_OFF, "forget-cut-off", "what a cut-off node wrote counts as in sync")       \
	BUG(FORGET_RETURNED, "forget-returned", "a dead node that is back without clogd is kept")  \
	BUG(WAIT_FOR_ABSENT, "wait-for-absent",                                                    \
	    "members whose nodes are not there are waited for")                                    \
	BUG(TRUST_FEW, "trust-few", "a few that become quorate believe what they knew")            \
	BUG(FORGET_READER, "forget-reader", "legs change before a partitioned reader is fenced")   \
	BUG(RETURN_UNSEEN, "return-unseen", "or as soon as its daemon is back")                    \
	BUG(TRUST_MAJORITY, "trust-majority", "a majority knows all, though one node is a quorum") \
	BUG(READ_REFUSED, "read-refused", "reads are resumed beside a table that was refused")     \
	BUG(WRITE_DROPPED_LEG, "write-dropped-leg",                                                \
	    "writes go only to a leg that is being dropped")                                       \
	BUG(RETURN_FENCED, "return-fenced", "a node that was fenced from the disks goes on")       \
	BUG(FOUND_FENCED, "found-fenced", "or gets quorum before other daemons can tell it")       \
	BUG(IGNORE_FENCING, "ignore-fencing", "a lost node's regions do not wait for fencing")     \
	BUG(OWN_FENCING_SETTING, "own-fencing-setting", "one node turns fencing off for all")      \
	BUG(MARK_UNQUORATE, "mark-unquorate", "a retained mark is answered without quorum")        \
	BUG(UNSURE_IS_QUORATE, "unsure-is-quorate", "unsure quorum is taken for quorum")           \
	BUG(STALE_SNAPSHOT, "stale-snapshot", "a snapshot counts from its first piece on")         \
	BUG(FIRST_PIECE, "first-piece", "of a log's state in pieces only the first counts")        \
	BUG(DROP_KEPT, "drop-kept", "what was ordered beside a snapshot is dropped")               \
	BUG(HINT_FALLS, "hint-falls", "IN_SYNC contradicts what the kernel was told")              \
	BUG(NO_ROOM, "no-room", "-ESRCH leaves no room for the repeated answer")                   \
	BUG(MISS_OVERRUN, "miss-overrun",                                                          \
	    "a daemon goes on after its kernel had to drop requests")                              \
	BUG(NO_STANDBY, "no-standby", "nobody listens to a reconnect whose daemon has ended")      \
	BUG(NO_ANCHOR, "no-anchor", "nobody listens when daemon and standby are killed")           \
	BUG(FORGET_INTERRUPTED, "forget-interrupted",                                              \
	    "the note of an interrupted reconnect is not read")                                    \
	BUG(COUNT_TWICE, "count-twice", "one node counts the first change of the legs twice")      \
	BUG(MIXED_LEGS, "mixed-legs", "a node with other legs than the others is not refused")     \
	BUG(KEEP_BITS, "keep-bits", "a new table of a core log believes the old one's bits")       \
	BUG(SAME_UUID, "same-uuid",                                                                \
	    "a second mirror with a UUID in use takes the first one's log")                        \
	BUG(FORGET_UNCLEARED, "forget-uncleared",                                                  \
	    "what a kernel never cleared counts as in sync after a suspend")                       \
	BUG(ALL_AFTER_WRITES, "all-after-writes",                                                  \
	    "a kernel forgets errors while it may be writing")                                     \
	BUG(COPY_BESIDE_WRITE, "copy-beside-write", "a kernel is to copy what it is writing")      \
	BUG(FORGET_UNSEEN, "forget-unseen",                                                        \
	    "a node that only the log device names is not waited for")                             \
	BUG(NO_RECEIPTS, "no-receipts", "a mark counts that only its sender has heard")            \
	BUG(FORGET_ERRORS, "forget-errors", "a kernel hears that all is in sync after an error")   \
	BUG(CLEAN_UNFLUSHED, "clean-unflushed", "a region is clean before its legs are flushed")   \
	BUG(UNPROVEN_DIFFERENCE, "unproven-difference", "legs differ in the middle of a write")    \
	BUG(EARLY_LEGS, "early-legs",                                                              \
	    "a node uses other legs before all have given up the old ones")                        \
	BUG(FORGET_MISSED, "forget-missed",                                                        \
	    "what a leg missed while it was not in use is forgotten")                              \
	BUG(WRITE_UNDER_COPY, "write-under-copy",                                                  \
	    "a write does not wait for a resync of complete legs")                                 \
	BUG(COPY_OVER_SECOND_LEG, "copy-over-second-leg",                                          \
	    "a write does not wait for the resync of a third leg")                                 \
	BUG(TRUST_OLD_LOG, "trust-old-log", "a log device is believed that was not in use")        \
	BUG(LATE_CLEAR, "late-clear", "a kept mark ends behind the mark of the next write")        \
	BUG(STALE_MARK, "stale-mark", "a kept mark outlives the suspend that ended it")            \
	BUG(NO_LEASE, "no-lease", "writes below kept marks go on without quorum")                  \
	BUG(LEND_UNSETTLED, "lend-unsettled", "an extent is lent before its marks are settled")    \
	BUG(FORGET_LENT, "forget-lent", "the marks of a lent extent end like retained ones")       \
	BUG(UNBROKEN_EXTENT, "unbroken-extent", "a kernel writes where it has cleared a region")   \
	BUG(SLOT_UNREAD, "slot-unread", "the slot of a dead node or daemon is not read")           \
	BUG(SLOT_BEFORE_FENCING, "slot-before-fencing", "or is read while its node may run")       \
	BUG(NO_BACKUP, "no-backup", "the log writer keeps no backup against late writes")          \
	BUG(SLOTS_UNLOADED, "slots-unloaded", "no slot is read after all nodes were down")         \
	BUG(SLOT_BEFORE_HEADER, "slot-before-header", "a slot is used while the header is plain")  \
	BUG(SLOTS_END_EARLY, "slots-end-early",                                                    \
	    "the header is plain before the bitmap has the marks")                                 \
	BUG(ANY_DISKS, "any-disks", "the disks of a new table are not compared with the mirror's") \
	BUG(ANY_WITNESS, "any-witness", "a node that has lost its files counts as a witness")      \
	BUG(NAMES_ONLY, "names-only", "a disk is never looked for under another name")             \
	BUG(ONE_OFFER, "one-offer", "a stranger that one node has replaces a leg")                 \
	BUG(LOG_BY_NUMBER, "log-by-number",                                                        \
	    "a new daemon opens whatever has the log device's number")                             \
	BUG(KEEP_DEAD_DEVICE, "keep-dead-device",                                                  \
	    "the last leg is not used again under another number")                                 \
	BUG(TRUST_BLANK, "trust-blank",                                                            \
	    "an exchanged disk gets only what the former one has missed")                          \
	BUG(IGNORE_FULL_STORE, "ignore-full-store",                                                \
	    "the first leg is dropped though that cannot be saved")                                \
	BUG(ANY_NUMBER, "any-number", "a table with a former device-set number is loaded")         \
	BUG(ANY_SIZE, "any-size", "a node joins with another size than the others")                \
	BUG(MISS_GROWTH, "miss-growth",                                                            \
	    "a leg that returns does not get what the mirror has grown by")                        \
	BUG(NEW_LEG_IS_OLD, "new-leg-is-old",                                                      \
	    "a new disk gets only what the leg before it has missed")                              \
	BUG(ANY_VOTE, "any-vote", "a node that refuses a proposal is overruled")                   \
	BUG(ANY_LABEL, "any-label", "the label of one leg proves that it is the newest")           \
	BUG(STALE_LABELS, "stale-labels", "other legs are used before their labels say so")        \
	BUG(MISS_ROLLBACK, "miss-rollback", "a leg that was rolled back counts as complete")       \
	BUG(MISS_OVERWRITE, "miss-overwrite", "a leg that was overwritten counts as complete")     \
	BUG(KEEP_GENERATIONS, "keep-generations",                                                  \
	    "other nodes are not told the generations of labels")                                  \
	BUG(IDLE_LABELS, "idle-labels", "labels get no new generation while the mirror runs")      \
	BUG(FORGET_COPIES, "forget-copies", "a write overtakes a copy that no daemon knows")       \
	BUG(RETURN_IN_COPY, "return-in-copy", "or one of a node that was partitioned")             \
	BUG(LATE_FENCING, "late-fencing", "a fence-command's success counts for a later life")     \
	BUG(FENCE_AT_ONCE, "fence-at-once", "two halves fence each other at the same time")        \
	BUG(WRITE_BEFORE_MAP, "write-before-map",                                                  \
	    "a slot answers before the write map has the chunk")                                   \
	BUG(TRUST_DAMAGED_MAP, "trust-damaged-map",                                                \
	    "a damaged block of a write map counts as empty")                                      \
	BUG(ANY_DISK_IS_ZERO, "any-disk-is-zero",                                                  \
	    "a new leg counts as zeroed without a write map")                                      \
	BUG(SHARED_MAP, "shared-map", "all nodes write the same block of a write map")             \
	BUG(NO_RING, "no-ring", "all records go into the same block of a label")                   \
	BUG(READ_ANY_LEG, "read-any-leg", "a mirror starts with reads from legs that lack data")   \
	BUG(TARGET_NO_LEASE, "target-no-lease", "the target uses its marks without quorum")        \
	BUG(TARGET_WRITES_IN_COPY, "target-writes-in-copy", "it writes a region that it copies")   \
	BUG(TARGET_COPIES_AT_ONCE, "target-copies-at-once", "or copies one that it writes")        \
	BUG(TARGET_CLEARS_EARLY, "target-clears-early", "it ends a mark before the writes have")   \
	BUG(TARGET_CLEARS_FAILED, "target-clears-failed", "or after a write has missed a leg")     \
	BUG(TARGET_HIDES_FAILURE, "target-hides-failure", "it does not report such a write")       \
	BUG(TARGET_KEEPS_REGIONS, "target-keeps-regions", "it clears a region of its extent")      \
	BUG(TARGET_READS_ANY_LEG, "target-reads-any-leg",                                          \
	    "it falls back on a leg that lacks data")                                              \
	BUG(TARGET_FORGETS_FAILURE, "target-forgets-failure",                                      \
	    "a write ends that a leg in use lacks")                                                \
	BUG(TARGET_COPIES_OVER_WRITE, "target-copies-over-write",                                  \
	    "a copy undoes a write that its source has missed")                                    \
	BUG(TARGET_COPIES_ON, "target-copies-on", "a copy goes on from a leg that is dropped")     \
	BUG(TARGET_HIDES_COPY, "target-hides-copy",                                                \
	    "the source of a copy is dropped before its writes have ended")                        \
	BUG(DROP_UNOFFERED, "drop-unoffered",                                                      \
	    "a leg is dropped in place while a node may read it")                                  \
	BUG(OFFER_EARLY, "offer-early",                                                            \
	    "a node offers a layout while its target reads other legs")                            \
	BUG(TARGET_FORGETS_LEFT, "target-forgets-left",                                            \
	    "a suspend does not wait for writes to a dropped leg")                                 \
	BUG(DETACH_BEFORE_LEFT, "detach-before-left",                                              \
	    "a node detaches while it still writes the log of a dropped leg")                      \
	BUG(DROP_UNSECURED, "drop-unsecured",                                                      \
	    "a leg is dropped in place before the labels say so")                                  \
	BUG(DROP_UNSAVED, "drop-unsaved",                                                          \
	    "the next daemon is not told that a table has dropped a leg")                          \
	BUG(TARGET_READS_UNASKED, "target-reads-unasked", "it reads on after a suspend")           \
	BUG(LATE_WORD, "late-word", "a paused daemon calls a node down that is back")              \
	BUG(WATCH_BESIDE_SLOTS, "watch-beside-slots", "legs are compared while marks may come late")

#define PLANTED_ENUM(name, option, effect) PLANTED_##name,
enum planted { PLANTED_NONE, PLANTED_BUGS(PLANTED_ENUM) PLANTED_COUNT };
#undef PLANTED_ENUM

extern enum planted planted_bug;
#define PLANTED(name) (planted_bug == PLANTED_##name)

#else

#define PLANTED(name) false

#endif
#endif
