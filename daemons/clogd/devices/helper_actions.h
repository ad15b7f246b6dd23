/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the daemon asks of its helper process (device_helper.h), and what that answers: an errno, and the structs named here. The
 * helper is the daemon's own program file, even during an upgrade, so both agree on the structs.
 */
#ifndef CLOGD_DAEMONS_HELPER_ACTIONS_H
#define CLOGD_DAEMONS_HELPER_ACTIONS_H

#include <errno.h>

#include "cluster/engine/hangs/survey.h"
#include "cluster/engine/node/ports.h"
#include "cluster/state/label/auto_repair.h"
#include "cluster/state/record/proposal.h"
#include "daemons/clogd/store/own_records.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/dm/device_dm.h"

enum helper_action {
	/* On the device with a mirror's log. These take `uuid` and `device`. */
	HELPER_SUSPEND_RESUME,
	HELPER_RELOAD,  /* suspends and resumes it, with its table loaded again */
	HELPER_WAKE,    /* reads from it */
	HELPER_ERRORS,  /* ends as device_dm_errors() */
	HELPER_LIVE,    /* EEXIST: a device that is not suspended has that log */
	HELPER_SUSPEND, /* this and the next end as engine_device_changed() tells */
	HELPER_RESUME,
	HELPER_FLUSH, /* flushes the caches of its legs, and answers with a helper_flushed */

	/*
	 * On a mirror's legs. These take `uuid`, `legs` and `record`, and answer with a helper_legs. Each reads the present state
	 * from the kernel, so it can be repeated after any other one was interrupted.
	 */
	HELPER_LOOK,     /* probes the disks */
	HELPER_IDENTIFY, /* only tells the disks, as the live table names them */
	HELPER_CHANGE,   /* loads a table with these legs, and suspends the mirror */
	HELPER_USE,      /* resumes the mirror */
	HELPER_SECURE,   /* writes these legs to its labels, as HELPER_USE does first */
	HELPER_ADVANCE,  /* advances the generation of its labels */

	/* Takes `uuid`, `serial`, `proposal` and `record`. Prepares for the proposal, and answers with a helper_vote. */
	HELPER_VOTE,
	/* Takes `uuid` and `record`. Finds out which change clogd has to propose, and answers with a helper_auto_repair. */
	HELPER_AUTO_REPAIR,
	/* Takes `uuid` and `repair`, and answers with a repair_result. */
	HELPER_REPAIR,

	/* On all mirrors. */
	HELPER_LIST, /* answers with a device_entry for each */
	/* `names` of devices, or none for all. Answers with a device_entry for each mirror whose kernel had errors of a leg. */
	HELPER_LEG_ERRORS,
	/* `names`: MAJOR:MINOR of devices whose queue limits seem outdated. Answers with a helper_reloaded for each that it has changed. */
	HELPER_LIMITS,
	/*
	 * `names`: MAJOR:MINOR of the devices that are stalled (io_stalls.h). Probes the disks of all mirrors that may be affected by
	 * these, or by a multipath device without paths. Answers with the helper_hangs of each mirror that has a hanging disk.
	 */
	HELPER_HANG_SURVEY,
	/* `names`: MAJOR:MINOR of multipath devices. Fails the I/O that these have queued. */
	HELPER_HANG_RELEASE,
	HELPER_ACTIONS,
};

/* Writes wait for these. */
static inline bool helper_action_changes_legs(enum helper_action action)
{
	return action == HELPER_CHANGE || action == HELPER_USE || action == HELPER_SECURE;
}

struct helper_flushed {
	struct write_cache_device mirror;
	struct device_legs legs;
};

/* Members that its action does not take are zero. */
struct helper_request {
	enum helper_action action;
	char uuid[ULOG_UUID_SIZE]; /* of the mirror's log */
	struct {
		/* Where the mirror was last seen, and for HELPER_FLUSH its legs. Major number 0: it must be searched for. */
		struct helper_flushed known;
		uint32_t
			devices_id; /* that its table must have for HELPER_SUSPEND and HELPER_RESUME */
	} device;
	struct {
		uint32_t configured_id;    /* of the administrator's table; 0: that is in use */
		struct legs_layout layout; /* without legs: those of the live table */
		struct legs_orders orders; /* only for HELPER_LOOK */
	} legs;
	struct repair_task repair;
	uint64_t serial;
	const struct proposal *proposal;
	/* As the daemon has it when it asks. The daemon may have a later one before the helper ends. */
	struct own_record record;
	const char *const *names; /* ended by NULL */
};

struct helper_reloaded {
	char number[DISK_NUMBER_SIZE];
	char name[DEVICE_NAME_SIZE];
	bool is_by_sysfs; /* it has kept its table, and was made to refuse discards */
};

/* What an action does not find out stays zero. */
struct helper_legs {
	struct legs_sight sight;
	struct disk_devices disks; /* only of a table with a device-set number */
	uint32_t ready_id;         /* of the table that a change has loaded; 0: it is in use */
	/* Both halves of a change answer even if they fail. */
	bool has_answered;
	char cause[ENGINE_CAUSE_SIZE]; /* as engine_note_change_cause() takes it */
};

/*
 * How a look ends if only clogd's internal devices are left. HELPER_LEG_ERRORS removes them. A look must not: the removal would
 * wait for its end (runtime/loop/removals.h).
 */
#define HELPER_ABANDONED (-ENOLINK)

struct helper_vote {
	struct vote vote;
	bool has_staged_table; /* the daemon has to adopt that table (next_table.h), or else to refuse */
};

struct helper_auto_repair {
	struct auto_repair repair;
	struct mirror_switches switches; /* of the mirror's table, if a change is due */
};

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
