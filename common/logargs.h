/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The constructor string of a clustered log:
 *   <target length, sectors> clustered-disk DEVICE REGION_SIZE [WORD...]
 *   <target length, sectors> clustered-core REGION_SIZE [WORD...]
 * DEVICE is MAJOR:MINOR or a path. The WORDs are sync or nosync, block_on_error, labelled, reserve, own_target,
 * devices:NUMBER, first:LEG and spare:MAJOR:MINOR, in any order; blanks separate them. The rules for the region size
 * are the kernel's (dm-log.c, _check_region_size): a power of two of sectors,
 * at least 2, not above the target length.
 */
#ifndef CLOGD_COMMON_LOGARGS_H
#define CLOGD_COMMON_LOGARGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum log_type { LOG_TYPE_CORE = 0, LOG_TYPE_DISK = 1 };
enum log_sync {
	LOG_SYNC_DEFAULT = 0,
	LOG_SYNC_FORCE = 1, /* sync */
	LOG_SYNC_NONE = 2,  /* nosync */
};

/* "clogctl up" adds this word. */
#define LOGARGS_LABELLED "labelled"
/*
 * The device above a labelled mirror is shorter by one region, so that nothing writes to the last one. A kernel that
 * resyncs can write there only four times a second (cluster/engine/recovery/recovery_last.c).
 */
#define LOGARGS_RESERVE "reserve"

#define LOGARGS_DEVICE_SIZE     256 /* with NUL */
#define LOGARGS_REGION_SIZE_MIN 2
/*
 * The kernel has 332 bytes for the string (dm-log-userspace-transfer.c). To a daemon that was restarted it
 * sends the NUL too; where that does not fit the mirror never gets an answer again.
 */
#define LOGARGS_LENGTH_MAX  331
#define LOGARGS_REGIONS_MAX 0xfffffffeULL

/* How a mirror was set up. Each kind can do all that those before it can. */
enum mirror_kind {
	MIRROR_PLAIN, /* from a table without a device-set number, such as LVM's: clogd leaves its disks alone */
	MIRROR_NUMBERED, /* from a table with one: clogd knows its disks, and changes its legs */
	/* "clogctl adopt" has saved its definition, but it still runs on the old table. So no table has this kind. */
	MIRROR_ADOPTED,
	/* "clogctl up" has started it. Any of its disks may lack a label, if it was adopted or has kept its data. */
	MIRROR_LABELLED,
};

struct logargs {
	uint64_t length_sectors;
	enum log_type type;
	char device[LOGARGS_DEVICE_SIZE]; /* "" for a core log */
	uint32_t region_size_sectors;
	uint64_t region_count; /* length / region size, rounded up */
	enum log_sync sync;
	bool block_on_error;
	uint32_t
		devices_id; /* same number, same legs and log device, on all nodes; 0: nobody says */
	/* Of the legs in their usual order, which one this table names first, from 0: the usual one lacks data. */
	uint8_t first_leg;
	uint8_t spares; /* devices that may take the place of a leg; in that order they come behind the legs */
	enum mirror_kind kind;
	bool has_reserve;
	/*
	 * The module's own target has this log, and not the kernel's mirror (docs/target.md). That target does not reach into the
	 * reserve, so its string has a length without it. `length_sectors` has the reserve all the same.
	 */
	bool is_own_target;
};

/* 0, or -EINVAL with a sentence for the administrator in reason[]: what is wrong and what is allowed. */
int logargs_parse(const char *string, struct logargs *args, char *reason, size_t reason_size);

/* Numbers for devices: both are known, and differ. */
bool logargs_devices_differ(uint32_t one, uint32_t other);

const char *log_type_name(enum log_type type); /* "clustered-disk", "clustered-core" */

#endif
