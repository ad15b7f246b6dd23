/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A table whose devices the other nodes have replaced. It is refused, so its
 * writes wait (refusal.c); but its kernel would go on reading from disks that
 * nobody writes any more. So its device is suspended until somebody resumes it
 * with another table, or the others have these devices again.
 *
 * Only where that is certain. The first node that changes its devices is refused
 * as well until the others follow: its first leg is one that they write, and it
 * may read that.
 */
#ifndef CLOGD_CLUSTER_OUTDATED_H
#define CLOGD_CLUSTER_OUTDATED_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"

struct engine;
struct instance;
struct locallog;

/* SAVED_DEVICES and SAVED_SUSPENDED of earlier daemons; before any input. */
void outdated_recall_devices(struct engine *engine, const char *uuid, uint32_t devices_id,
			     uint64_t changeovers);
void outdated_recall_suspended(struct engine *engine, const char *uuid, uint32_t devices_id,
			       bool has_other_disks);

/* This node uses the log with its active table. */
void outdated_attached(struct engine *engine, const struct locallog *log);
/* The kernel has no table of the log any more. */
void outdated_table_gone(struct engine *engine, const char *uuid);
/*
 * The device was left suspended with this table, and its kernel only wants to go on with some status: the table is not to
 * be used, also when no other node is there.
 */
bool outdated_stays_refused(const struct engine *engine, const struct locallog *log,
			    const struct instance *instance);

/* Has devices suspended or resumed; with each housekeeping. */
void outdated_follow(struct engine *engine);
/* The result of its DEVICE_SUSPEND or DEVICE_RESUME. */
void outdated_answered(struct engine *engine, const char *uuid, enum device_change_kind kind,
		       int result);

/* For people: why this node's device is suspended; NULL: not for this. */
const char *outdated_reason(const struct engine *engine, const char *uuid);

#endif
