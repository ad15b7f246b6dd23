/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the runs have reached: a checker that never looks, or a fault that never bites, shows as 0. */
#ifndef CLOGD_SIM_COUNTS_H
#define CLOGD_SIM_COUNTS_H

#include <stdint.h>
#include <stdio.h>

/* X(name, "what it counts") */
#define COUNTS(X)                                                               \
	X(RESENT, "requests sent again after 15 s")                             \
	X(LOST, "requests lost on their way")                                   \
	X(LOST_FOR_GOOD, "requests that a daemon had no room or ear for")       \
	X(OVERRUNS, "daemons that began anew after that")                       \
	X(ANSWERS_LOST, "answers lost on their way")                            \
	X(UNHEARD, "requests while no daemon listened")                         \
	X(RECONNECTS, "reconnects begun")                                       \
	X(RECONNECT_FAILED, "reconnects whose RESUME failed")                   \
	X(STANDBY_ANSWERS, "RESUMEs that a standby process answered")           \
	X(ERRORS, "requests answered with an error, but ESRCH")                 \
	X(PUT_BACK, "writes put back for a remote recovery")                    \
	X(PRIMARY_ONLY, "writes to one leg only")                               \
	X(DELAYED, "writes delayed by a copy of the same node")                 \
	X(CHANGED_MIND, "writes whose second IN_SYNC differed from the first")  \
	X(COPIES, "regions copied")                                             \
	X(COPIES_RACED, "regions copied while another node wrote there")        \
	X(HELD, "writes held after an error")                                   \
	X(REQUEUED, "writes given back by a suspend")                           \
	X(LOG_FAILURES, "logs that failed for their kernel")                    \
	X(LEG_ERRORS, "errors of legs")                                         \
	X(REPAIR_WRITES, "writes of a helper that repairs a region")            \
	X(BAD_READS, "reads of an unreadable sector")                           \
	X(RELEASES, "hanging legs whose I/O a daemon has ended")                \
	X(FLUSH_FAILURES, "cache flushes that failed on a leg")                 \
	X(BLOCKS_LOST, "blocks that a leg lost with its power")                 \
	X(LEG_FLUSHES, "flushes of legs asked for by a daemon")                 \
	X(SUSPENDS, "suspends")                                                 \
	X(RELOADS, "tables taken into use")                                     \
	X(LEGS_CHANGED, "nodes that went on with another leg, as all did")      \
	X(LEGS_KEPT, "nodes that waited for the others in vain")                \
	X(LEGS_FOLLOWED, "nodes that followed others to another leg")           \
	X(SEGMENTS_MOVED, "core logs whose mirrors went on to other extents")   \
	X(TWINS, "second mirrors with a UUID in use")                           \
	X(CYCLES, "suspends asked for by a daemon")                             \
	X(LEG_LOOKS, "looks at legs for a daemon")                              \
	X(LEG_CHANGES, "tables with other legs for a daemon")                   \
	X(DROPS_IN_PLACE, "targets that have dropped legs in place")            \
	X(WRITES_LEFT, "writes that have ended without a dropped leg's answer") \
	X(STARTS_REFUSED, "tables that clogctl did not make")                   \
	X(RAW_TABLES, "tables made without clogctl")                            \
	X(RELOADS_BY_HAND, "reloads by hand where clogd replaces legs")         \
	X(OTHER_SIZES, "starts with another size")                              \
	X(PROPOSED, "commands that were to redefine a mirror")                  \
	X(ACCEPTED, "of these, accepted by all nodes")                          \
	X(REDEFINED, "mirrors that went on with other disks")                   \
	X(FORMER_NUMBERS, "tables asked for with a former number")              \
	X(PLACEHOLDERS, "tables that lacked a leg")                             \
	X(WRONG_TABLES, "tables resumed with a wrong disk")                     \
	X(NAMES_CONFUSED, "names that led to a wrong disk")                     \
	X(DISKS_EXCHANGED, "disks exchanged for blank ones")                    \
	X(STORES_LOST, "nodes that lost what they had saved")                   \
	X(STORES_FULL, "nodes that could save nothing")                         \
	X(LABEL_WRITES, "blocks written to labels")                             \
	X(LABELS_TORN, "of these, under way at a power failure")                \
	X(LABELS_LATE, "of these, landed after their timeout")                  \
	X(UNWRITTEN, "blocks checked that a write map calls unwritten")         \
	X(ROLLBACKS, "disks restored from a snapshot")                          \
	X(READS_RETRIED, "errors of a leg in a read device")                    \
	X(RENEWALS, "tables loaded anew for a daemon")                          \
	X(SEARCHES, "searches for a live table that a daemon had not met")      \
	X(HOLDS, "devices suspended or resumed for an outdated table")          \
	X(WAKES, "reads asked for by a daemon")                                 \
	X(TORN_DEATHS, "power-offs between the legs of a write")                \
	X(BLACKOUTS, "moments with all nodes off")                              \
	X(VIEWS_NODEDOWN, "views of a lost node")                               \
	X(VIEWS_PROCDOWN, "views of a dead daemon")                             \
	X(VIEWS_JOINED, "views of a new daemon")                                \
	X(FROZEN, "times quorum was lost to a daemon")                          \
	X(QUORUM_MOVED, "quorums without a node of the one before")             \
	X(THAWS, "frozen machines that ran on")                                 \
	X(FENCED, "nodes fenced")                                               \
	X(MESSAGES_DROPPED, "messages ordered on one side of a parting only")   \
	X(AGAIN, "messages refused by flow control")                            \
	X(DISK_LATE, "writes of dead daemons that landed on a log device")      \
	X(PROBES_FAILED, "looks at legs that found a disk failing")             \
	X(DISK_ERRORS, "errors of log devices")                                 \
	X(DIGESTS, "states compared")                                           \
	X(PROBED_CLEAN, "regions seen clean in a replica, legs compared")       \
	X(PROMISES, "promises compared with a log device")                      \
	X(IN_SLOT, "of these, kept only by a slot")                             \
	X(SLOTS_READ, "reads of the slots")                                     \
	X(KEPT_MARKS, "writes below a mark that a kernel had kept")             \
	X(EXTENTS, "extents that a kernel has borrowed")                        \
	X(UNASKED, "writes of a module that was told to ask no more")           \
	X(VERIFIED, "clean regions read from all legs while others write")      \
	X(DIFFERED, "of these, regions that differed at that moment")

enum count {
#define X(name, text) COUNT_##name,
	COUNTS(X)
#undef X
		COUNT_KINDS
};

struct counts {
	uint64_t of[COUNT_KINDS];
};

#define COUNT(world, name) ((world)->counts.of[COUNT_##name]++)

void counts_add(struct counts *sum, const struct counts *more);
void counts_print(const struct counts *counts, FILE *out);

#endif
