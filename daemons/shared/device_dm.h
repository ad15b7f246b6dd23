/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What device-mapper is asked for: which device's live table has a given log,
 * and its suspension. For the helper process (device_helper.h) only: a table is
 * not even listed without an answer of the daemon.
 */
#ifndef CLOGD_DAEMONS_DEVICE_DM_H
#define CLOGD_DAEMONS_DEVICE_DM_H

#include <stdbool.h>
#include <stddef.h>

#include "common/ulog.h"
#include "daemons/shared/mirror_line.h"
#include "daemons/shared/write_cache.h"

#define DEVICE_NAME_SIZE 128 /* with NUL: DM_NAME_LEN */
#define DEVICE_LOG_SIZE  16

/* A mirror whose log is clogd's. */
struct device_entry {
	char uuid[ULOG_UUID_SIZE];        /* of the log */
	char kernel_log[DEVICE_LOG_SIZE]; /* its type there: mirror_line.h */
	char name[DEVICE_NAME_SIZE];
	unsigned major_number;
	unsigned minor_number;
};

struct device_list {
	struct device_entry *entries; /* owned */
	size_t count;
};

/* Once, before any other call. */
void device_dm_init(void);

/* For clogd's internal devices (legs_plan.h), which show the mirror's data a second time. */
struct dm_task;
/* For each create and resume: udev only makes the name in /dev/mapper. It forgets these flags at a resume that lacks them. */
void device_dm_hide_from_udev(struct dm_task *task);
/* For the create: LVM and blkid do not ask udev, but skip the device by this UUID. False if that fails. */
bool device_dm_set_internal_uuid(struct dm_task *task);

/* Whether the kernel is known not to have this target. Loads no module: ask after a table was refused. */
bool device_dm_lacks_target(const char *type);

/* All such devices. Fills an empty list; 0 or a negative errno. */
int device_dm_scan(struct device_list *list);
void device_list_free(struct device_list *list);
/* By uuid: so that they can be found. */
void device_list_sort(struct device_list *list);
const struct device_entry *device_list_find(const struct device_list *list, const char *uuid);

struct device_legs {
	struct write_cache_device devices[MIRROR_LEGS_MAX];
	size_t count;
};
/* The legs of its live table. 0, -ENOENT when it does not hold that log, or another negative errno. */
int device_dm_legs(const struct device_entry *entry, struct device_legs *legs);

/* Whether its live table has that number for its devices. */
bool device_dm_has_devices(const struct device_entry *entry, uint32_t devices_id);

/* -EREMOTEIO: under its live table, the kernel had errors of legs that it writes to. Else 0, or another negative errno. */
int device_dm_errors(const struct device_entry *entry);

/* Does this device still hold that log? */
bool device_dm_has_log(const struct device_entry *entry);

struct device_state {
	char name[DEVICE_NAME_SIZE]; /* as of now */
	char typed
		[DEVICE_NAME_SIZE]; /* what dmsetup was given for it: another one where that has more than ASCII */
	bool suspended;
	bool has_inactive_table;
};
int device_dm_state(const struct device_entry *entry, struct device_state *state);
/* Returns when all that was in flight has ended; what the mirror holds back stays queued, and no file system is frozen. */
int device_dm_suspend(const struct device_entry *entry);
int device_dm_resume(const struct device_entry *entry);
/*
 * Loads the live table once more: for a kernel that has to forget what it knows of the mirror's regions. The words sync
 * and nosync of its log are left out, for they were for its first use.
 */
int device_dm_load_again(const struct device_entry *entry);
/* Forgets the loaded table. */
int device_dm_clear(const struct device_entry *entry);

#endif
