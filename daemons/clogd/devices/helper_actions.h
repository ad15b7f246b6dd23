/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the daemon asks of its helper process (device_helper.h), and what that answers.
 *
 * A request is a list of words, so that it shows in lists of processes: the action, then those named here. The answer is an
 * errno, and the structs named here. The helper is the daemon's own program file, even during
 * an upgrade, so both agree on them.
 *
 * DEVICE is the MAJOR:MINOR where the mirror was last seen, or "-".
 */
#ifndef CLOGD_DAEMONS_HELPER_ACTIONS_H
#define CLOGD_DAEMONS_HELPER_ACTIONS_H

#include <errno.h>

#include "cluster/engine/hangs/survey.h"
#include "cluster/engine/node/ports.h"
#include "cluster/state/label/auto_repair.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/dm/device_dm.h"

#define HELPER_OPTION "--device-helper"

/* --- a mirror's device: UUID DEVICE --- */

#define HELPER_SUSPEND_RESUME "suspend-resume" /* suspends and resumes it */
#define HELPER_RELOAD         "reload"         /* the same, with its table loaded again */
#define HELPER_WAKE           "wake"           /* reads from it */
#define HELPER_ERRORS         "errors"         /* ends as device_dm_errors() */
#define HELPER_LIVE           "live" /* EEXIST: a device that is not suspended has that log */
/* These two also take a device-set number, and end as engine_device_changed() tells. */
#define HELPER_SUSPEND "suspend"
#define HELPER_RESUME  "resume"
/* Then MAJOR:MINOR of each leg that is known. Flushes the caches of its legs, and answers with a helper_flushed. */
#define HELPER_FLUSH "flush"

struct helper_flushed {
	struct write_cache_device mirror;
	struct device_legs legs;
};

/* --- all mirrors --- */

#define HELPER_LIST "list" /* answers with a device_entry for each */
/* Names of devices, or none for all. Answers with a device_entry for each mirror whose kernel had errors of a leg. */
#define HELPER_LEG_ERRORS "legs-errors"
/* MAJOR:MINOR of devices whose queue limits seem outdated. Answers with a helper_reloaded for each that it has changed. */
#define HELPER_LIMITS "limits"

struct helper_reloaded {
	char number[DISK_NUMBER_SIZE];
	char name[DEVICE_NAME_SIZE];
	bool is_by_sysfs; /* it has kept its table, and was made to refuse discards */
};

/*
 * --- a mirror's legs: UUID LAYOUT ORDERS ---
 *
 * Each action reads the present state from the kernel, so it can be repeated after any other one was interrupted.
 *
 *   LAYOUT  the number of the administrator's table (0: that is in use), then for other legs :ID:COMPLETE:PLACE[,PLACE...],
 *           and where the log is kept in memory HELPER_IN_MEMORY
 *   ORDERS  the members of struct legs_orders, joined by a colon
 */

#define HELPER_IN_MEMORY ":memory"

#define HELPER_LOOK     "legs-look"     /* probes the disks */
#define HELPER_IDENTIFY "legs-identify" /* only tells the disks, as the live table names them */
#define HELPER_CHANGE   "legs-change"   /* loads a table with these legs, and suspends the mirror */
#define HELPER_USE      "legs-use"      /* resumes it */
#define HELPER_ADVANCE  "legs-advance"  /* advances the generation of its labels */

/* What one of these does not find out stays zero. */
struct helper_legs {
	struct legs_sight sight;
	struct disk_devices disks; /* only of a table with a device-set number */
	uint32_t ready_id;         /* of the table that a change has loaded; 0: it is in use */
};

/*
 * How a look ends if only clogd's internal devices are left. HELPER_LEG_ERRORS removes them. A look must not: the removal would
 * wait for its end (runtime/loop/removals.h).
 */
#define HELPER_ABANDONED (-ENOLINK)

/* --- changes of a mirror's disks --- */

/* UUID SERIAL PROPOSAL (proposal_line.h). Prepares for the proposal, and answers with a vote. */
#define HELPER_VOTE "prepare"
/* UUID. Finds out which change clogd has to propose, and answers with a helper_auto_repair. */
#define HELPER_AUTO_REPAIR "auto-repair"
/* UUID TASK, with the members of struct repair_task joined by colons. Answers with a repair_result. */
#define HELPER_REPAIR "legs-repair"

struct helper_auto_repair {
	struct auto_repair repair;
	struct mirror_switches switches; /* of the mirror's table, if a change is due */
};

/* --- disks that hang: MAJOR:MINOR[,MAJOR:MINOR...] --- */

/*
 * The devices are those that are stalled (io_stalls.h), or "". Probes the disks of all mirrors that may be affected by these, or by
 * a multipath device without paths. Answers with the helper_hangs of each mirror that has a hanging disk.
 */
#define HELPER_HANG_SURVEY "hang-survey"
/* Fails the I/O that these multipath devices have queued. */
#define HELPER_HANG_RELEASE "hang-release"

struct helper_hang {
	enum {
		HELPER_HANG_MIRROR, /* `mirror`, without its disks */
		HELPER_HANG_DISK, /* `device` and `disk`, of the last mirror; only the log's place is set */
		HELPER_HANG_QUEUE, /* `device` is a multipath device that holds the I/O of the last disk */
		HELPER_HANG_USER, /* `device` lies above the last queue, is in use, and is no disk of a live table */
		HELPER_HANG_AGAIN, /* a multipath device could not be made to queue again yet: survey again */
	} kind;
	char device[DISK_NUMBER_SIZE];
	struct hang_mirror mirror;
	struct hang_disk disk;
};

#endif
