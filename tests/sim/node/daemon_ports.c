/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the engine asks of the world. Nothing here calls back into it. */
#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/standby.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/legs_helper.h"
#include "tests/sim/users/legs_look.h"
#include "tests/sim/users/verifier.h"
#include "tests/sim/world.h"

struct reply_in_flight {
	struct kernel *kernel;
	size_t size;
	uint8_t bytes[];
};

static void deliver_reply(void *context, uint64_t argument)
{
	struct reply_in_flight *reply = context;

	(void)argument;
	if (!reply->kernel->fibers->killed)
		kernel_answer(reply->kernel, reply->bytes, reply->size);
	arena_return(&reply->kernel->world->arena, reply, sizeof(*reply) + reply->size);
}

static void port_reply(void *context, const struct ulog_reply *reply)
{
	struct daemon *daemon = context;
	struct world *world = daemon->world;
	uint8_t bytes[ULOG_REQUEST_BYTES + ULOG_REPLY_DATA_MAX];
	struct reply_in_flight *flight;
	int size;

	if (reply->seq == PROBE_SEQ) {
		daemon->probe_answered = reply->error == 0 && reply->data_size == 8;
		memcpy(&daemon->probe_answer, reply->data, sizeof(daemon->probe_answer));
		return;
	}
	if (reply->unanswered)
		return;
	check_frozen(daemon, reply);
	size = ulog_reply_encode(reply, bytes, sizeof(bytes));
	if (size < 0) {
		check_fail(world, "a reply that cannot be encoded: %d", size);
		return;
	}
	/* The kernel had no memory for it. The answer to a RESUME is sent until it arrives (daemons/clogd/kernel/netlink.c). */
	if (world->netlink_loss_per_mille && reply->type != ULOG_RESUME &&
	    random_chance(&world->random_io, world->netlink_loss_per_mille)) {
		kernel_lose_answer(daemon->node->kernel, reply->seq);
		return;
	}
	flight = arena_new(&world->arena, sizeof(*flight) + (size_t)size);
	flight->kernel = daemon->node->kernel;
	flight->size = (size_t)size;
	memcpy(flight->bytes, bytes, (size_t)size);
	clock_after(&world->clock, 1, deliver_reply, flight, 0);
}

static int port_send(void *context, const void *bytes, size_t size)
{
	struct daemon *daemon = context;

	return bus_send(&daemon->world->bus, daemon->node->id, bytes, size);
}

static void port_disk(void *context, const struct disk_job *job)
{
	struct daemon *daemon = context;

	disk_submit(daemon->world, daemon, job);
}

static void port_read_label(void *context, const struct label_read *read)
{
	disks_read_for_daemon(context, read);
}

static void port_change_device(void *context, const char *uuid, struct device_change change)
{
	if (device_change_is_lasting(change.kind))
		admin_hold_for_daemon(context, uuid, change.devices_id,
				      change.kind == DEVICE_SUSPEND);
	else
		admin_cycle_for_daemon(context, uuid, change.kind == DEVICE_RELOAD);
}

static bool port_has_old_writes(void *context)
{
	const struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		for (uint32_t log = 0; log < LEG_DEVICES; log++)
			for (const struct disk *disk = daemon->world->mirrors[i]->logs[log]; disk;
			     disk = disk->former)
				if (disk_has_old_writes(disk, daemon))
					return true;
	return false;
}

static void port_flush_legs(void *context, const char *uuid, uint64_t serial)
{
	admin_flush_legs_for_daemon(context, uuid, serial);
}

static void port_read_errors(void *context, const char *uuid)
{
	legs_helper_read_errors(context, uuid);
}

static void port_find_live(void *context, const char *uuid)
{
	admin_find_live_for_daemon(context, uuid);
}

static uint64_t port_events(void *context)
{
	return 1 + ((struct daemon *)context)->node->kernel->dm_events;
}

static void port_wake_device(void *context, const char *uuid)
{
	struct daemon *daemon = context;

	admin_wake(daemon->node, uuid);
}

static void port_fenced(void *context)
{
	struct daemon *daemon = context;

	daemon->node->must_reboot = true;
	daemon->stopping = true;
}

static void port_report(void *context, enum report_level level, const char *text)
{
	struct daemon *daemon = context;

	TRACE(daemon->world, daemon->node->id, "clogd <%d> %s", (int)level, text);
}

static void port_watched(void *context, uint64_t call, bool quiet)
{
	(void)context;
	verifier_answer(call, quiet);
}

const struct engine_ports daemon_ports = {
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
	.watched = port_watched,
	.save = store_save,
	.fenced = port_fenced,
	.guard_reconnect = standby_guard,
	.has_old_writes = port_has_old_writes,
	.run_command = programs_run,
	.stop_command = programs_stop,
};
