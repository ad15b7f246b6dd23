/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Jobs for the log devices that are out, and who waits for them. A device that is not open, for it could not be opened
 * before, is opened by the next job for it.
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
	DISK_FOR_BACKUPS, /* a read that takes the place of a round */
	DISK_FOR_SLOTS,
	DISK_FOR_OWN_SLOT,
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
bool diskjob_take_device(struct instance *instance, const struct disk_result *result);

/* A job that has ended, and for whom. Its `result` is -EAGAIN when the device had to be opened first: begin again. */
struct disk_finished {
	struct locallog *log;
	struct instance *instance;
	enum disk_purpose purpose;
	struct disk_result result;
};
/* False: nobody waits for it any more, and it is cleaned up. */
bool diskjob_finish(struct engine *engine, const struct disk_result *result,
		    struct disk_finished *finished);
void diskjob_free_all(struct engine *engine);

#endif
