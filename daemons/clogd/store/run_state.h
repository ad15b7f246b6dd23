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

#include "cluster/state/fencings.h"
#include "cluster/state/nodelist.h"

/* What is saved for each log. It is under /run/clogd, so a reboot clears it together with the kernel's state. */
enum run_state_kind {
	RUN_STATE_ATTACHED, /* the nodes whose kernels use the log or may hold marks in it */
	RUN_STATE_UNATTENDED, /* the nodes whose daemon has ended while the mirror was suspended there */
	RUN_STATE_ONE_LEG,   /* a table, and regions that this kernel writes to one leg only */
	RUN_STATE_LIVE,      /* the table that this kernel had live last */
	RUN_STATE_ERROR,     /* that table was given an error for a mark; the numbers are ignored */
	RUN_STATE_SUSPENDED, /* clogd left the device suspended: the number of its table's devices, and 1 if those are the wrong disks */
	RUN_STATE_RECONNECTING, /* its kernel may be between the CTR and the RESUME of a reconnect; the numbers are ignored */
	RUN_STATE_INTERRUPTED, /* no daemon was running to receive that RESUME; the numbers are ignored */
};

/* Count 0 removes the log's file. False: it was not stored. */
bool run_state_store(enum run_state_kind what, const char *uuid, const uint32_t *numbers,
		     size_t count);

/* Stores the table's luid, as two numbers, before the regions. */
void run_state_store_one_leg(const char *uuid, uint64_t luid, const uint32_t *regions,
			     size_t count);
/* Separates the luid from the regions of such a file. False if it has no regions. */
bool run_state_split_one_leg(uint64_t *luid, const uint32_t **regions, size_t *count);

/* The same without regions; `luid` 0 removes the log's file. */
void run_state_store_live(const char *uuid, uint64_t luid);
/* The luid in such a file; 0 if it is malformed. */
uint64_t run_state_live(const uint32_t *numbers, size_t count);

typedef void run_state_fn(void *context, const char *uuid, const uint32_t *numbers, size_t count);
/* All that an earlier daemon stored; what cannot be read is left out. */
void run_state_load(enum run_state_kind what, void *context, run_state_fn *take);
/* Renames all files of one kind to the other, which works on a full file system too. */
void run_state_move_all(enum run_state_kind from, enum run_state_kind to);

/*
 * The nodes on which a clogd has ever been seen. They are in the file "nodes" of $STATE_DIRECTORY (systemd's
 * StateDirectory=), which survives a reboot. Without that variable they are not saved.
 */
void run_state_store_met(const uint32_t *nodes, size_t count);
/* Returns how many, at most `capacity`. */
size_t run_state_load_met(uint32_t *nodes, size_t capacity);

/* The nodes that were not fenced since they were last seen, as of this ring of Corosync. */
void run_state_store_heard(const struct nodelist *nodes, uint64_t ring);
/* Returns the ring; 0, and no nodes: nothing was stored since the boot. */
uint64_t run_state_load_heard(struct nodelist *nodes);

/* The fenced nodes that are not back, in the file "fencings" of $STATE_DIRECTORY. Empty if there is none. */
void run_state_store_fencings(const struct fencings *fencings);
struct fencings run_state_load_fencings(void);

/* Numbers of Corosync's rings, kept until the next boot; 0: none. */
enum run_state_ring {
	RING_SERVING,    /* the last in which this node had quorum and the cluster's state */
	RING_UP_TO_DATE, /* the last in which it knew the latest legs of all mirrors */
};
void run_state_store_ring(enum run_state_ring which, uint64_t ring);
uint64_t run_state_load_ring(enum run_state_ring which);

/* This node was fenced while it used mirrors. That holds until it is rebooted. */
void run_state_store_fenced(void);
bool run_state_is_fenced(void);

#endif
