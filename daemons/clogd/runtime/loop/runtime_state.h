/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the parts of the runtime: the loop, the engine's ports and the verbs of the control socket. */
#ifndef CLOGD_DAEMONS_RUNTIME_STATE_H
#define CLOGD_DAEMONS_RUNTIME_STATE_H

#include <qb/qbloop.h>

#include "cluster/engine/engine.h"
#include "cluster/group/group.h"
#include "daemons/clogd/control/ctl_server.h"
#include "daemons/clogd/control/outages.h"
#include "daemons/clogd/control/status_json.h"
#include "daemons/clogd/devices/device.h"
#include "daemons/clogd/devices/error_watch.h"
#include "daemons/clogd/devices/hang_watch.h"
#include "daemons/clogd/devices/leg_flush.h"
#include "daemons/clogd/devices/leg_tasks.h"
#include "daemons/clogd/kernel/netlink.h"
#include "daemons/clogd/logio/blockio.h"
#include "daemons/clogd/process/turn.h"
#include "daemons/clogd/process/workers.h"
#include "daemons/clogd/runtime/loop/removals.h"
#include "daemons/clogd/runtime/loop/standby.h"
#include "daemons/clogd/settings/options.h"
#include "daemons/clogd/store/run_files.h"
#include "daemons/shared/clock.h"

#define VERBS_WAITING_MAX 32 /* the control socket has no more clients */

/* Calls that wait for the names of the devices. */
enum verbs_wanted { VERBS_STATUS, VERBS_STOP };
struct verbs_waiting {
	uint64_t call;
	enum verbs_wanted wanted;
	enum status_detail detail;
};
struct verbs {
	struct verbs_waiting waiting[VERBS_WAITING_MAX];
	size_t waiting_count;
	qb_loop_timer_handle timer;
};

struct limits_link {
	struct limits_watch *watch; /* owned */
	bool had_event;             /* of device-mapper, which a timer will follow with a check */
	int swaps; /* /proc/swaps, to be polled for changes; -1: the kernel has no swap */
};

struct runtime {
	const struct options *options;
	qb_loop_t *loop;
	int exit_status;
	uint64_t started_ms;

	struct workers *workers;
	struct blockio *blockio;
	struct devices *devices;
	struct leg_saves *leg_saves; /* owned */
	struct own_records records;
	struct run_files run_files;
	struct leg_tasks legs;
	struct leg_flush leg_flush;
	struct limits_link limits;
	struct error_watch *error_watch; /* owned */
	struct hang_watch *hang_watch;   /* owned */
	int dm_events;                   /* -1: none */
	uint64_t dm_event_count;         /* that were taken */
	int disk_events;                 /* devices/disk_events.h */
	struct group *group;
	struct netlink *netlink; /* NULL until the node's id is known, and once stopping is done */
	struct engine *engine;   /* likewise */
	struct removals removals;
	struct standby standby;
	struct ctl_server *ctl;
	struct verbs verbs;
	struct outages outages;
	struct uuidmap
		leg_devices; /* owns a struct leg_devices for each mirror that was looked at */
	struct uuidmap redefinitions; /* owns a note of each that is being prepared */
	struct uuidmap repairs;       /* owns what repairs.c knows of each mirror */
	struct uuidmap
		troubles; /* owns a struct mirror_trouble for each that troubles.c has found */
	struct command_run *commands; /* commands_link.c */

	int timer;         /* a timerfd */
	uint64_t told_ms;  /* the time that the engine was told last */
	uint64_t armed_ms; /* when it fires */

	bool ready; /* whoever started us was told */
	bool stopping;
	bool requests_lost; /* lifecycle_begin_again() is to be called */
	bool again;         /* when it has stopped */
};

#define RUNTIME_NEVER UINT64_MAX /* of armed_ms */

/* runtime_inputs.c: callbacks, whose context is the runtime, and the timer's */
void runtime_request(void *context, const struct ulog_request *request);
void runtime_anchor(void *context, const struct ulog_request *request);
void runtime_message(void *context, uint32_t node, const void *bytes, size_t size);
void runtime_view(void *context, const struct view *view);
void runtime_quorum(void *context, enum quorum quorum, uint64_t ring, const uint32_t *nodes,
		    size_t node_count);
void runtime_arrived(void *context, uint64_t ring, const uint32_t *nodes, size_t node_count);
void runtime_disconnected(void *context);
void runtime_reconfigured(void *context);
void runtime_disk_done(void *context, const struct disk_result *result);
void runtime_label_read(void *context, const struct label_read_result *result);
void runtime_device_changed(void *context, const char *uuid, enum device_change_kind kind,
			    int result);
void runtime_errors_read(void *context, const char *uuid, int result);
void runtime_live_found(void *context, const char *uuid, int result);
void runtime_tick(struct runtime *runtime);
/* For each call of the engine: frequent requests are told the last time anew, and time never goes back. */
uint64_t runtime_now_ms(struct runtime *runtime);
/* After each batch of inputs to the engine, in the loop: starts what it asked for, and sets the timer. */
void runtime_after_input(struct runtime *runtime);
void runtime_end_loop(struct runtime *runtime, int exit_status);

#endif
