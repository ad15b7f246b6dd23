/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node finds when it surveys the disks of its mirrors for I/O that neither completes nor fails. */
#ifndef CLOGD_CLUSTER_HANGS_SURVEY_H
#define CLOGD_CLUSTER_HANGS_SURVEY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/record/disk_set.h"
#include "common/ulog.h"

enum hang_answer {
	HANG_DISK_FAILS, /* with an error, which is handled elsewhere */
	HANG_DISK_ANSWERS,
	HANG_DISK_HANGS,
};

/* Why I/O goes on waiting. These values are sent to other nodes, so new ones go at the end. */
enum hang_cause {
	HANG_IN_DRIVER, /* of an unknown kind */
	HANG_IN_SCSI,
	HANG_IN_ISCSI,
	HANG_IN_FIBRE_CHANNEL,
	HANG_IN_NVME,
	HANG_IN_SUSPENDED, /* a device-mapper device */
	HANG_IN_MULTIPATH, /* it has no path, and queues: the only wait that clogd can end */
	/* The survey reports none of the following. They are reasons not to end the wait. */
	HANG_NOT_HANDLED,
	HANG_TIMEOUT_IS_OFF,
	HANG_NO_OTHER_LEG,
	HANG_SHARED_WITH_MIRROR,
	HANG_SHARED_WITH_USER,
	HANG_LEFT_BEHIND, /* the leg was dropped in place, and no write waits for it */
	HANG_CAUSES,
};

#define HANG_PLACE_UNKNOWN UINT8_MAX

struct hang_disk {
	uint8_t place; /* in the administrator's table, LEGS_LOG_PLACE or HANG_PLACE_UNKNOWN */
	enum hang_answer answer;
	enum hang_cause cause; /* if it hangs */
	uint32_t waited_ms;    /* if it hangs: for how long at least */
	bool had_errors; /* under the live table, so the kernel no longer counts it as a leg */
};

/* A mirror that has a disk which may hang. */
struct hang_mirror {
	char uuid[ULOG_UUID_SIZE];
	uint32_t table_id;  /* devices_id of the live table */
	bool reads_one_leg; /* reads go to the first leg, and to no other if that fails */
	bool is_suspended;
	bool is_stalled;   /* it has I/O under way, and completes none */
	bool can_leave_io; /* filled in by the engine: in_place_can_leave_io() */
	/* Those of the live table: its legs in their order, and then its log device, if it has one. */
	struct hang_disk disks[LEGS_MAX + 1];
	size_t disk_count;
};

/* A multipath device that has no path, and queues I/O. */
struct hang_queue {
	bool has_other_user; /* something that is not a mirror of the survey is using a device above it */
	bool release;        /* the engine's answer: let the I/O that it holds fail */
};

/* A disk is that multipath device, or lies above it. The members are indices. */
struct hang_use {
	size_t mirror, disk, queue;
};

/* Mirrors that are not listed have no hanging disk. The arrays belong to whoever made the survey. */
struct hang_survey {
	struct hang_mirror *mirrors;
	size_t mirror_count;
	struct hang_queue *queues;
	size_t queue_count;
	struct hang_use *uses;
	size_t use_count;
};

#endif
