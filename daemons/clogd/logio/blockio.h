/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the engine's disk jobs: log devices are opened, read, written and closed
 * without ever blocking the loop. Reads and writes go through io_uring, or
 * through threads where the kernel has none; opening and closing, which may
 * wait for a dead device, always through threads.
 *
 * What is written is on stable storage when its completion comes (O_DSYNC). A
 * plain file in place of a device is allowed, without direct I/O.
 *
 * The writes of a killed daemon outlive its process, for as long as a device
 * holds them. An OPEN of that device ends only after them.
 */
#ifndef CLOGD_DAEMONS_BLOCKIO_H
#define CLOGD_DAEMONS_BLOCKIO_H

#include <stdbool.h>
#include <stddef.h>

#include "cluster/engine/engine.h"
#include "daemons/clogd/process/workers.h"

struct blockio;
struct disk_roots;

enum blockio_kind {
	BLOCKIO_BEST, /* io_uring if the kernel has it */
	BLOCKIO_URING,
	BLOCKIO_THREADS,
};

struct blockio_settings {
	enum blockio_kind kind;
	struct workers *workers;    /* borrowed; its dispatch delivers completions too */
	const char *node_directory; /* borrowed: where the device nodes of log devices are made */
	const struct disk_roots *roots; /* where devices are described; NULL: those of this node */
	/* Later than that of each earlier daemon of this boot, and not 0. */
	uint64_t started_ms;
	void *context;
	/* One call a job but CLOSE, from blockio_dispatch() or workers_dispatch(). */
	void (*done)(void *context, const struct disk_result *result);
	/* The same for blockio_read_label(). */
	void (*label_read)(void *context, const struct label_read_result *result);
};

/* NULL, with errno set; BLOCKIO_BEST fails for want of descriptors only. */
struct blockio *blockio_new(const struct blockio_settings *settings);
/* Whether no job is under way, the closes included. */
bool blockio_is_idle(const struct blockio *blockio);
/* A device of that log may be open without a handle for it: its OPEN or its CLOSE has not ended. */
bool blockio_is_opening_or_closing(const struct blockio *blockio, const char *uuid);
/* Whether a write of an earlier daemon may still be under way. Takes an RCU grace period, until it has been false once. */
bool blockio_has_old_writes(struct blockio *blockio);
/* Jobs under way are given up; their completions do not come. */
void blockio_free(struct blockio *blockio);

const char *blockio_engine(const struct blockio *blockio); /* "io_uring", "threads" */
/* To be polled, or -1: all completions come through the workers. */
int blockio_descriptor(const struct blockio *blockio);
/* To be called when the descriptor is readable. */
void blockio_dispatch(struct blockio *blockio);

void blockio_submit(struct blockio *blockio, const struct disk_job *job);
/*
 * Opens the disk for this read alone. So the read reaches the disk that is below the leg now, and the next daemon does not wait
 * for it.
 */
void blockio_read_label(struct blockio *blockio, const struct label_read *read);
/* Starts what was submitted since; to be called once after a batch of jobs. */
void blockio_start(struct blockio *blockio);

#endif
