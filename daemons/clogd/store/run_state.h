/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kinds of saved state that are small files with one number a line (saved_files.h). Without them, the next daemon knows less. */
#ifndef CLOGD_DAEMONS_RUN_STATE_H
#define CLOGD_DAEMONS_RUN_STATE_H

#include "cluster/state/saved.h"

/* 0 or a negative errno. */
int run_state_write(const struct saved *saved);
/* Logs that error. */
void run_state_report(const struct saved *saved, int error);
/* Both. False: it was not stored. */
bool run_state_store(struct saved saved);
/* All of that kind; what cannot be read is left out. */
void run_state_load(enum saved_kind kind, void *context, saved_function *take);
/* Renames the files of all mirrors from one kind to the other, which works on a full file system too. */
void run_state_move_all(enum saved_kind from, enum saved_kind to);

/* This node was fenced while it used mirrors. That holds until it is rebooted. */
void run_state_store_fenced(void);
bool run_state_is_fenced(void);

#endif
