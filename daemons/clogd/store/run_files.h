/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The small files that the loop's thread writes at once: the legs and disks of a mirror, for clogctl, and the kinds of
 * run_state.h, for the next daemon. A write that fails is repeated until it works or a later one takes its place, because the
 * engine saves a state only when that changes.
 */
#ifndef CLOGD_DAEMONS_RUN_FILES_H
#define CLOGD_DAEMONS_RUN_FILES_H

#include "cluster/state/saved.h"

#define RUN_FILES_RETRY_MS 1000

/* All zero: all is written. */
struct run_files {
	struct unwritten *unwritten; /* owned */
	uint64_t retry_ms;
};

/* Takes SAVED_LEGS, SAVED_DISK_SET and the kinds of run_state.h. The first of several failures in a row is logged. */
void run_files_store(struct run_files *files, const struct saved *saved);
/* Repeats the writes that have failed, if it is time. Returns when to call it again, or UINT64_MAX. */
uint64_t run_files_follow(struct run_files *files, uint64_t now_ms);
void run_files_free(struct run_files *files);

#endif
