/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds back the answers that end a table, those to DTR and to a CTR that is refused, until the daemon and its helpers have
 * closed the mirror's devices. LVM removes the log and the legs right after the mirror, and leaves a volume active that is
 * still open. A device that hangs delays the answer for a limited time only.
 */
#ifndef CLOGD_DAEMONS_REMOVALS_H
#define CLOGD_DAEMONS_REMOVALS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/ulog.h"
#include "common/uuidmap.h"

/* Longer than a probe waits for a disk. */
#define REMOVALS_WAIT_MS 7000
/* While the log has another table, writes may be waiting for whoever has replaced this one. */
#define REMOVALS_RELOAD_WAIT_MS 1000

/* The owner sets the callbacks; the rest begins as zero. */
struct removals {
	void *context;
	bool (*has_table)(void *context, const char *uuid);
	/* A log device of that log is being opened or closed. */
	bool (*is_closing)(void *context, const char *uuid);
	void (*send)(void *context, const struct ulog_reply *reply);

	struct queued_reply *queued;
	struct uuidmap helpers; /* how many run for each log */
};

/* A helper that opens the disks of that log's mirror begins, and has ended. */
void removals_helper_begins(struct removals *removals, const char *uuid);
void removals_helper_ended(struct removals *removals, const char *uuid);

/* Sends the answer, or copies it for removals_follow() if it ends a table. */
void removals_reply(struct removals *removals, const struct ulog_reply *reply, uint64_t now_ms);
/* After each input: sends what need not wait any more. Returns when to call it at the latest; UINT64_MAX: never. */
uint64_t removals_follow(struct removals *removals, uint64_t now_ms);
/* Sends all that is held, and frees everything. */
void removals_end(struct removals *removals);

#endif
