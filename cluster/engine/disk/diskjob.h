/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Jobs for the log devices that are out, and who waits for them. A device that is not open, for it could not be opened
 * before, is opened by the next job for it. If the log is on the legs, a job goes to all its copies side by side, and ends when all
 * have answered: a write succeeds if all do, and a read if any does.
 */
#ifndef CLOGD_CLUSTER_DISKJOB_H
#define CLOGD_CLUSTER_DISKJOB_H

#include <stdbool.h>

#include "cluster/engine/node/ports.h"

struct engine;
struct instance;
struct locallog;

enum disk_purpose {
	DISK_FOR_OPEN,
	DISK_FOR_HEADER,
	DISK_FOR_LOAD,
	DISK_FOR_WRITE,
	/* The same, if it makes no region dirty. A leg that is being dropped does not get it, because that may hang. */
	DISK_FOR_CLEANING,
	DISK_FOR_BACKUPS, /* a read that takes the place of a round */
	DISK_FOR_SLOTS,
	DISK_FOR_OWN_SLOT,
	DISK_FOR_PROBE,
};
/* Starts it; `job` but for its id is the caller's. */
void diskjob_start(struct engine *engine, struct locallog *log, struct instance *instance,
		   enum disk_purpose purpose, struct disk_job *job);
/* Nobody waits for these any more; they end all the same. */
void diskjob_forget_instance(struct engine *engine, const struct instance *instance);
void diskjob_forget_loads(struct engine *engine, const struct locallog *log);
/* A write of this node's slot is out. */
bool diskjob_writes_slot(const struct locallog *log);
/* None is, nor can one land late that nobody waits for: that of an earlier daemon, or of a table that is gone. */
bool diskjob_slot_is_free(const struct engine *engine, const struct locallog *log);
/* There may be such a write now. */
void diskjob_rest_slots(struct engine *engine);
void diskjob_close(struct engine *engine, struct instance *instance);
/* An OPEN that succeeded: the device is that of the instance now. False when it is too small for the instance's log. */
bool diskjob_take_device(struct engine *engine, const struct locallog *log,
			 struct instance *instance, const struct disk_result *result);

/* What a read has got from one copy of the log. */
struct log_copy {
	const uint8_t *data;
	uint64_t key;     /* of struct log_area; 0: the log device */
	bool is_complete; /* the same; true for the log device */
};

/* A job that has ended, and for whom. Its `result` is -EAGAIN when the device had to be opened first: begin again. */
struct disk_finished {
	struct locallog *log;
	struct instance *instance;
	enum disk_purpose purpose;
	struct disk_result result;        /* what was read is in `copies` */
	struct log_copy copies[LEGS_MAX]; /* of a read that has succeeded: at least one */
	size_t copy_count;
	uint8_t *buffer; /* behind these, or NULL; the caller frees it */
};
/* False: it goes on, or nobody waits for it any more and it is cleaned up. */
bool diskjob_finish(struct engine *engine, const struct disk_result *result,
		    struct disk_finished *finished);
/*
 * A leg that the table has dropped may hang, so no job waits for it. False: none does. Otherwise the caller has to pass `result` to
 * diskjob_finish(), in place of the answer of that leg.
 */
bool diskjob_leave_part(struct engine *engine, const struct instance *table,
			struct disk_result *result);
/* Such a leg has yet to answer, so a write may still land there. */
bool diskjob_has_left_parts(const struct engine *engine, const struct instance *table);
void diskjob_free_all(struct engine *engine);

#endif
