/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `clogctl status --json` prints: the engine's view of the node and its logs. */
#ifndef CLOGD_DAEMONS_STATUS_JSON_H
#define CLOGD_DAEMONS_STATUS_JSON_H

#include <stdint.h>

#include "cluster/engine/engine.h"
#include "common/uuidmap.h"
#include "daemons/clogd/control/outages.h"
#include "daemons/clogd/devices/device.h"
#include "daemons/clogd/kernel/netlink.h"
#include "daemons/shared/files/disk_set_file.h"

enum status_detail {
	STATUS_BRIEF, /* logs without counters: half as long */
	STATUS_WHOLE,
	STATUS_DIGESTS, /* digests of the replicated state too, which take time in proportion to it */
};

/* Which devices of this node the disks of a mirror were, when they were last looked at. */
struct leg_devices {
	char uuid[ULOG_UUID_SIZE];
	char numbers[DISK_PLACES][DISK_NUMBER_SIZE]; /* MAJOR:MINOR by place; "": absent */
	char names[DISK_PLACES][DISK_NAME_SIZE];
	struct seen_disk seen[DISK_PLACES]; /* also of those that are absent */
};

/* A mirror that does not run on this node although it should, or whose writes wait. */
struct mirror_trouble {
	struct engine_critical critical;
	uint64_t since_ms, lasted_ms; /* as of the last look */
	bool is_suspended;
	bool is_due; /* for an event */
};

struct status_sources {
	const struct engine *engine;            /* NULL: the node's id is not known yet */
	const struct netlink_counters *netlink; /* NULL: no socket yet */
	const struct devices *devices;
	const struct outages *outages;     /* NULL: nothing is known */
	const struct uuidmap *leg_devices; /* likewise */
	const struct uuidmap *hazards;     /* of devices/hazards.h; likewise */
	const struct uuidmap *missing;     /* a struct expected_mirror for each; likewise */
	const struct uuidmap *troubles;    /* a struct mirror_trouble for each; likewise */
	const struct group_votes *votes;   /* likewise */
	const char *kernel;                /* as "uname -r" prints it; likewise */
	const char *log_io;                /* blockio_engine(); likewise */
	const char *fence_command;         /* likewise; "": there is none */
	const char *version;
	const char *log_level;
	uint64_t uptime_seconds;
	enum status_detail detail;
};

/* A string from malloc(3). */
char *status_json(const struct status_sources *sources);

#endif
