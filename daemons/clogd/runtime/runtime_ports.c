/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/runtime_ports.h"

#include "daemons/clogd/devices/dm_events.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/links/commands_link.h"
#include "daemons/clogd/runtime/links/legs_link.h"
#include "daemons/clogd/runtime/links/pacemaker_link.h"
#include "daemons/clogd/runtime/links/proposals.h"
#include "daemons/clogd/runtime/links/saved_link.h"
#include "daemons/clogd/runtime/loop/lifecycle.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/clogd/runtime/runtime.h"
#include "daemons/clogd/runtime/verbs/verbs.h"
#include "daemons/clogd/store/run_state.h"

static void send_reply(void *context, const struct ulog_reply *reply)
{
	struct runtime *runtime = context;

	if (reply->type == ULOG_DTR)
		legs_link_table_removed(runtime, reply->uuid);
	if (runtime->netlink)
		netlink_reply(runtime->netlink, reply);
}

static bool has_table(void *context, const char *uuid)
{
	return engine_has_table(((struct runtime *)context)->engine, uuid);
}

static bool is_closing(void *context, const char *uuid)
{
	return blockio_is_opening_or_closing(((struct runtime *)context)->blockio, uuid);
}

static void port_reply(void *context, const struct ulog_reply *reply)
{
	struct runtime *runtime = context;

	removals_reply(&runtime->removals, reply, runtime->told_ms);
}

static int port_send(void *context, const void *bytes, size_t size)
{
	return group_send(((struct runtime *)context)->group, bytes, size);
}

static void port_disk(void *context, const struct disk_job *job)
{
	blockio_submit(((struct runtime *)context)->blockio, job);
}

static void port_read_label(void *context, const struct label_read *read)
{
	blockio_read_label(((struct runtime *)context)->blockio, read);
}

static void port_change_device(void *context, const char *uuid, struct device_change change)
{
	device_change(((struct runtime *)context)->devices, uuid, change);
}

static void port_flush_legs(void *context, const char *uuid, uint64_t serial)
{
	struct runtime *runtime = context;

	removals_helper_begins(&runtime->removals, uuid);
	leg_flush_start(&runtime->leg_flush, uuid, serial);
}

static void port_read_errors(void *context, const char *uuid)
{
	device_read_errors(((struct runtime *)context)->devices, uuid);
}

static void port_find_live(void *context, const char *uuid)
{
	device_find_live(((struct runtime *)context)->devices, uuid);
}

static uint64_t port_events(void *context)
{
	const struct runtime *runtime = context;

	if (runtime->dm_events < 0)
		return 0;
	/* One may have come that the loop has not taken yet. */
	return 1 + runtime->dm_event_count + dm_events_any(runtime->dm_events);
}

static void port_wake_device(void *context, const char *uuid)
{
	device_wake(((struct runtime *)context)->devices, uuid);
}

static const char *port_name_mirror(void *context, const char *uuid)
{
	(void)context;
	return log_name(uuid);
}

/* Its levels are syslog's. libqb wants the level of a call to be constant. */
static void port_report(void *context, enum report_level level, const char *text)
{
	(void)context;
	switch (level) {
	case REPORT_ERROR:
		log_error("%s", text);
		break;
	case REPORT_WARNING:
		log_warning("%s", text);
		break;
	case REPORT_NOTICE:
		log_notice("%s", text);
		break;
	case REPORT_INFO:
		log_info("%s", text);
		break;
	case REPORT_DEBUG:
		log_debug("%s", text);
		break;
	}
}

static void port_watched(void *context, uint64_t call, bool quiet)
{
	verbs_watched(context, call, quiet);
}

static void port_fenced(void *context)
{
	struct runtime *runtime = context;

	run_state_store_fenced();
	runtime->again = false;
	runtime_end_loop(runtime, RUNTIME_EXIT_FENCED);
}

static void port_leave(void *context)
{
	struct runtime *runtime = context;

	runtime->again = false;
	runtime_end_loop(runtime, RUNTIME_EXIT_TOO_OLD);
}

static bool port_has_old_writes(void *context)
{
	return blockio_has_old_writes(((struct runtime *)context)->blockio);
}

static bool port_guard_reconnect(void *context, const char *uuid, bool is_open)
{
	struct runtime *runtime = context;

	if (is_open)
		return standby_open(&runtime->standby, uuid);
	standby_close(&runtime->standby, runtime->netlink, uuid);
	return true;
}

void runtime_ports_init(struct runtime *runtime, struct engine_ports *ports)
{
	runtime->removals = (struct removals){.context = runtime,
					      .has_table = has_table,
					      .is_closing = is_closing,
					      .send = send_reply};
	*ports = (struct engine_ports){
		.context = runtime,
		.reply = port_reply,
		.send = port_send,
		.disk = port_disk,
		.read_label = port_read_label,
		.change_device = port_change_device,
		.flush_legs = port_flush_legs,
		.read_errors = port_read_errors,
		.events = port_events,
		.find_live = port_find_live,
		.wake_device = port_wake_device,
		.report = port_report,
		.name_mirror = port_name_mirror,
		.watched = port_watched,
		.save = saved_link_save,
		.fenced = port_fenced,
		.leave = port_leave,
		.prepare = proposals_prepare,
		.guard_reconnect = port_guard_reconnect,
		.has_old_writes = port_has_old_writes,
		.run_command = commands_link_run,
		.stop_command = commands_link_stop,
		.ask_fence_history = pacemaker_link_ask,
	};
	legs_link_ports(ports);
}
