/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * State that a daemon saves for its successor on this node, in small files with one number a line. A failure to save is
 * only logged: the next daemon then knows less.
 */
#ifndef CLOGD_DAEMONS_RUN_STATE_H
#define CLOGD_DAEMONS_RUN_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What is saved for each log. It is under /run/clogd, so a reboot clears it together with the kernel's state. */
enum kept_of_log {
	KEPT_ATTACHED, /* the nodes whose kernels use the log or may hold marks in it */
	KEPT_ONE_LEG,  /* a table, and regions that this kernel writes to one leg only */
	KEPT_LIVE,     /* the table that this kernel had live last */
	KEPT_HELD,     /* clogd left the device suspended: the number of its table's devices */
	KEPT_RECONNECTING, /* its kernel may be between the CTR and the RESUME of a reconnect; the numbers are ignored */
	KEPT_INTERRUPTED, /* no daemon was running to receive that RESUME; the numbers are ignored */
};

/* Count 0 removes the log's file. False: it was not stored. */
bool kept_store(enum kept_of_log what, const char *uuid, const uint32_t *numbers, size_t count);

/* Stores the table's luid, as two numbers, before the regions. */
void kept_store_one_leg(const char *uuid, uint64_t luid, const uint32_t *regions, size_t count);
/* Separates the luid from the regions of such a file. False if it has no regions. */
bool kept_split_one_leg(uint64_t *luid, const uint32_t **regions, size_t *count);

/* The same without regions; `luid` 0 removes the log's file. */
void kept_store_live(const char *uuid, uint64_t luid);
/* The luid in such a file; 0 if it is malformed. */
uint64_t kept_live(const uint32_t *numbers, size_t count);

typedef void kept_fn(void *context, const char *uuid, const uint32_t *numbers, size_t count);
/* All that an earlier daemon stored; what cannot be read is left out. */
void kept_load(enum kept_of_log what, void *context, kept_fn *take);
/* Renames all files of one kind to the other, which works on a full file system too. */
void kept_move_all(enum kept_of_log from, enum kept_of_log to);

/*
 * The nodes on which a clogd has ever been seen. They are in the file "nodes" of $STATE_DIRECTORY (systemd's
 * StateDirectory=), which survives a reboot. Without that variable they are not saved.
 */
void kept_store_met(const uint32_t *nodes, size_t count);
/* Returns how many, at most `capacity`. */
size_t kept_load_met(uint32_t *nodes, size_t capacity);

#endif
