/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The documented cases in which clogd does not keep its promises. A check that fails in such a case is excused: the run
 * continues with all checks, and is reported as excused. exposure.h decides to which mirror, regions and node a case
 * applies, and for how long. runs/known_failures.c has stories that show these cases.
 */
#ifndef CLOGD_SIM_EXCUSES_H
#define CLOGD_SIM_EXCUSES_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* The checks that some case can excuse. */
enum violation_kind {
	VIOLATION_STALE_READ = 1 << 0,
	VIOLATION_LOST_WRITE = 1 << 1,
	VIOLATION_LEGS_DIFFER = 1 << 2,      /* in a region that counts as clean */
	VIOLATION_COMPARISON = 1 << 3,       /* clogctl verify reports a difference */
	VIOLATION_MARK_UNKNOWN = 1 << 4,     /* a daemon takes a marked region for clean */
	VIOLATION_MARK_NOT_ON_DISK = 1 << 5, /* the log device does */
	VIOLATION_OLD_FIRST_LEG = 1 << 6,    /* a node would read a leg that was given up */
	VIOLATION_IO_ERROR = 1 << 7,
	VIOLATION_NO_PROGRESS = 1 << 8,
	VIOLATION_OTHER_DISKS =
		1 << 9, /* all is in sync, but a node has other disks than the mirror */
};

#define VIOLATIONS_OF_LEGS  (VIOLATION_LEGS_DIFFER | VIOLATION_COMPARISON)
#define VIOLATIONS_OF_DATA  (VIOLATIONS_OF_LEGS | VIOLATION_STALE_READ | VIOLATION_LOST_WRITE)
#define VIOLATIONS_OF_MARKS (VIOLATION_MARK_UNKNOWN | VIOLATION_MARK_NOT_ON_DISK)
#define VIOLATIONS_OF_READS (VIOLATION_STALE_READ | VIOLATION_OLD_FIRST_LEG)

/* X(name in the code, name in reports, the checks that it can excuse, the page in docs/, the words of the case there) */
#define EXCUSES(X)                                                                                  \
	X(FAILED_FLUSH, "failed-flush", VIOLATIONS_OF_DATA, "exceptions.md",                        \
	  "A cache flush that fails on a leg")                                                      \
	X(OTHER_LEG, "other-leg", VIOLATIONS_OF_DATA, "exceptions.md",                              \
	  "Legs that fail on different nodes at the same time")                                     \
	X(RESTART_IN_RESYNC, "restart-in-resync", VIOLATION_STALE_READ, "exceptions.md",            \
	  "after a daemon has been restarted in")                                                   \
	X(FIRST_LEG_IN_RESYNC, "first-leg-in-resync", VIOLATION_IO_ERROR, "exceptions.md",          \
	  "The first leg fails during a resync")                                                    \
	X(EACH_LEG_FAILED, "each-leg-failed", VIOLATION_IO_ERROR, "exceptions.md",                  \
	  "Legs that fail one after the other on a node")                                           \
	X(OUTDATED_TABLE, "outdated-table", VIOLATIONS_OF_READS, "exceptions.md",                   \
	  "An outdated table that is resumed")                                                      \
	X(RESUMED_DURING_CHANGE, "resumed-during-change", VIOLATIONS_OF_READS, "exceptions.md",     \
	  "administrator resumes a mirror while clogd changes its legs")                            \
	X(ERRORS_IGNORED, "errors-ignored", VIOLATIONS_OF_DATA, "exceptions.md",                    \
	  "A table without `handle_errors`")                                                        \
	X(LATE_LOG_WRITE, "late-log-write", VIOLATION_MARK_NOT_ON_DISK | VIOLATIONS_OF_LEGS,        \
	  "exceptions.md", "A log device that completes writes late")                               \
	X(PARTITIONED_READER, "partitioned-reader", VIOLATIONS_OF_READS, "exceptions.md",           \
	  "A partitioned node reads old data")                                                      \
	X(UNFENCED_WRITER, "unfenced-writer", VIOLATIONS_OF_MARKS | VIOLATIONS_OF_DATA,             \
	  "exceptions.md", "continues to write to regions that were already dirty")                 \
	X(UNFENCED_COPY, "unfenced-copy", VIOLATIONS_OF_DATA, "exceptions.md",                      \
	  "a partitioned node that was about to resync a region")                                   \
	X(QUORUM_MOVED, "quorum-moved", VIOLATIONS_OF_LEGS, "exceptions.md",                        \
	  "its nodes were also partitioned from each other")                                        \
	X(FORGOTTEN_LEG, "forgotten-leg", VIOLATIONS_OF_DATA | VIOLATION_OLD_FIRST_LEG,             \
	  "exceptions.md", "the second one may also continue with a leg")                           \
	X(FORGOTTEN_LOG, "forgotten-log", VIOLATIONS_OF_DATA, "exceptions.md",                      \
	  "trusts a log device that the first one no longer used")                                  \
	X(UNSEEN_NODE, "unseen-node", VIOLATIONS_OF_MARKS | VIOLATIONS_OF_DATA, "exceptions.md",    \
	  "A node that a daemon has never seen")                                                    \
	X(STANDBY_KILLED, "standby-killed", VIOLATIONS_OF_DATA, "exceptions.md",                    \
	  "Without `clogd-anchor`")                                                                 \
	X(SAME_UUID, "same-uuid", VIOLATIONS_OF_MARKS | VIOLATIONS_OF_LEGS, "exceptions.md",        \
	  "A second mirror with the same log UUID")                                                 \
	/* Only in tests/released: a stall of released daemons that ends when they are upgraded. */ \
	X(OLD_RELEASE_WAITS, "old-release-waits", VIOLATION_NO_PROGRESS | VIOLATION_OTHER_DISKS,    \
	  NULL, NULL)

enum excuse {
#define X(name, text, kinds, page, words) EXCUSE_##name,
	EXCUSES(X)
#undef X
		EXCUSE_COUNT
};

/* Sets of excuses are bits. */
#define EXCUSE_BIT(name) (1U << EXCUSE_##name)

#define EXCUSES_TEXT_SIZE 400

const char *excuse_name(enum excuse excuse);
/* Those of the set that can excuse such a check. */
uint32_t excuses_for(uint32_t excuses, enum violation_kind kind);
/* Their names, separated by commas. Returns `text`. */
const char *excuses_text(uint32_t excuses, char text[EXCUSES_TEXT_SIZE]);
/* A line for each documented case: name, page and words, separated by tabs. */
void excuses_print(FILE *out);

#endif
