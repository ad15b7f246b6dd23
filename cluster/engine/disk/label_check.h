/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks that the labelled legs in use are still the disks that they were. An array can put another volume, or an older state of
 * the same one, behind an open device, and all I/O goes on succeeding.
 *
 * A check takes two small reads: the header of the label, and the last record that is known to have reached the disk. Each node
 * checks for itself, because arrays map volumes for each host. A check runs
 *
 *  - every few seconds, and up to twice a second while this node has marks or copies regions;
 *  - beside a write to a region that was not marked, which does not wait for it;
 *  - before a resync, and ten times a second beside it (recovery/recovery_source.c);
 *  - when the kernel reports an event of the disk;
 *  - before marks end (marks/unflushed.h). So all that was written since a leg last passed a check is still dirty, and counts
 *    as missed if the leg is dropped for whatever reason.
 *
 * A check also notices that all connections to a disk were lost since the last one, as happens when its array restarts.
 * lost_writes.h deals with what the checks find.
 */
#ifndef CLOGD_CLUSTER_LABEL_CHECK_H
#define CLOGD_CLUSTER_LABEL_CHECK_H

#include <stdint.h>

struct engine;
struct label_read_result;
struct legs_sight;

/* Has all legs checked by reads that begin after this call. Returns a ticket for label_check_result(); 0: no leg needs that. */
uint64_t label_check_begin(struct engine *engine, const char *uuid);
/* 0: the legs have all writes that had ended at label_check_begin(); -EINPROGRESS; -ESTALE: a leg may lack some. */
int label_check_result(struct engine *engine, const char *uuid, uint64_t ticket);
/*
 * For the leg `id` alone. -ESTALE: its last check has found another disk or an older one; -EINPROGRESS: it has not had the
 * check of `ticket` yet; -EIO: its label cannot be read, or it is out of use; otherwise 0.
 */
int label_check_result_of(const struct engine *engine, const char *uuid, const char *id,
			  uint64_t ticket);

/* The kernel is about to write a region that was not marked. */
void label_check_follow_first_write(struct engine *engine, const char *uuid);
/* Starts the periodic checks that are due. To be called twice a second. */
void label_check_follow_time(struct engine *engine);
/* As engine_label_read(). */
void label_check_take_read(struct engine *engine, const struct label_read_result *result);
/* The helper may have found another disk before a check could. */
void label_check_take_sight(struct engine *engine, const char *uuid,
			    const struct legs_sight *sight);
/* This node no longer has the mirror. */
void label_check_forget(struct engine *engine, const char *uuid);

#endif
