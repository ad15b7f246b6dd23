/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Calls to device-mapper, for dm_table.c (devices by name) and device_dm.c (mirrors by number). Every function accepts the
 * NULL that a failed allocation of a task gives. Errors are negative errno values.
 */
#ifndef CLOGD_DAEMONS_DM_H
#define CLOGD_DAEMONS_DM_H

#include <libdevmapper.h>
#include <stdbool.h>

/* The type of the target of the module dm-clogd. */
#define DM_OWN_TARGET "clogd"
/* A target of this type may have a log of clogd's, and has the parameters and the status of mirror_line.h. */
bool dm_is_mirror_type(const char *type);

/* `type`: one of libdevmapper's DM_DEVICE_*. */
struct dm_task *dm_call_by_name(int type, const char *name);
struct dm_task *dm_call_by_number(int type, unsigned major_number, unsigned minor_number);
/* The caller can read the answer afterwards, and must free the task. */
int dm_call_run(struct dm_task *task);
void dm_call_free(struct dm_task *task);
/* Of a task that has run and found its device: that is one of clogd's internal devices. */
bool dm_call_found_internal(const struct dm_task *task);

/* The following functions run the task and free it. With `is_set_up` false, setting an option has failed: -ENOMEM. */
int dm_call_finish(struct dm_task *task, bool is_set_up);
/* Creates one of clogd's internal devices, which udev, LVM and blkid are to ignore. */
int dm_call_create_internal(struct dm_task *task);
/* The same with a UUID that the caller has made in the form that they ignore. */
int dm_call_create_internal_as(struct dm_task *task, const char *uuid);
/* Waits for the I/O in flight. Writes that a mirror holds back stay queued, and no file system is frozen. */
int dm_call_suspend(struct dm_task *task);
/* udev forgets that a device is internal at a resume that does not say so again. */
int dm_call_resume(struct dm_task *task, bool is_internal);

#endif
