/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the device-mapper devices whose live table has a log of clogd's. Never call this in
 * the daemon (device_helper.h): to report such a table, the kernel waits for the daemon's answer.
 */
#ifndef CLOGD_DAEMONS_DEVICE_DM_H
#define CLOGD_DAEMONS_DEVICE_DM_H

#include <stdbool.h>
#include <stddef.h>

#include "common/device_gone.h"
#include "common/ulog.h"
#include "daemons/shared/dm/mirror_line.h"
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
/* After a series of calls: libdevmapper makes and removes its files in /dev/mapper only now, and closes its control device. */
void device_dm_finish(void);

/* All such devices, except any whose name or UUID libdevmapper cannot decode. Fills an empty list; 0 or a negative errno. */
int device_dm_scan(struct device_list *list);
/*
 * The same, but it need only have the mirrors that have or had a device with one of these names, which end with NULL and are
 * spelled as in the kernel. Any of the three devices of a split mirror (legs_plan.h) stands for that mirror.
 */
int device_dm_scan_named(const char *const *names, struct device_list *list);
void device_list_add(struct device_list *list, const struct device_entry *entry);
void device_list_free(struct device_list *list);
/* By uuid, as device_list_find() needs it. */
void device_list_sort(struct device_list *list);
const struct device_entry *device_list_find(const struct device_list *list, const char *uuid);

struct device_legs {
	struct write_cache_device devices[MIRROR_LEGS_MAX];
	size_t count;
};
/* The legs of its live table. 0, -ENOENT when it does not hold that log, or another negative errno. */
int device_dm_legs(const struct device_entry *entry, struct device_legs *legs);

/* 0 if its live table has that device-set number, DEVICE_GONE if not, or another negative errno. */
int device_dm_check_devices(const struct device_entry *entry, uint32_t devices_id);

/* -EREMOTEIO: under its live table, the kernel had errors of legs that it writes to. Else 0, or another negative errno. */
int device_dm_errors(const struct device_entry *entry);

/* Does this device still hold that log? If so, `kernel_log` is filled in. */
bool device_dm_read_log(struct device_entry *entry);

struct device_state {
	char name[DEVICE_NAME_SIZE]; /* as of now */
	/* The name as dmsetup was given it. It differs if it has characters that libdevmapper escapes. */
	char typed[DEVICE_NAME_SIZE];
	bool suspended;
	bool has_inactive_table;
	bool is_internal; /* one that clogd has made for itself, such as the write device of a split mirror */
};
int device_dm_state(const struct device_entry *entry, struct device_state *state);

#endif
