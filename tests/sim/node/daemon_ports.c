/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the engine asks of the world. Nothing here calls back into it. */
#include <string.h>

#include "cluster/state/wire/wire.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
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

static bool decode_hello(const void *bytes, size_t size, struct wire_hello *hello)
{
	struct bytes_reader reader;
	enum wire_kind kind;

	bytes_reader_init(&reader, bytes, size);
	return wire_open(&reader, &kind) == 0 && kind == WIRE_HELLO &&
	       wire_hello_decode(&reader, hello) == 0;
}

static int send_older_hello(const struct daemon *daemon, struct wire_hello *hello)
{
	struct bytes_buffer message = {0};
	int result;

	hello->capabilities &= ~daemon->node->hidden_capabilities;
	wire_begin(&message, WIRE_HELLO, WIRE_VERSION_MIN);
	wire_hello_encode(hello, &message);
	result = bus_send(&daemon->world->bus, daemon->node->id, message.data, message.size);
	bytes_free(&message);
	return result;
}

static int port_send(void *context, const void *bytes, size_t size)
{
	struct daemon *daemon = context;
	struct wire_hello hello;

	if (daemon->node->hidden_capabilities && decode_hello(bytes, size, &hello))
		return send_older_hello(daemon, &hello);
	return bus_send(&daemon->world->bus, daemon->node->id, bytes, size);
}

static void port_disk(void *context, const struct disk_job *job)
{
	struct daemon *daemon = context;

	disk_submit(daemon->world, daemon, job);
}

static void port_cycle_device(void *context, const char *uuid)
{
	struct daemon *daemon = context;

	admin_cycle_for_daemon(daemon, uuid, false);
}

static void port_renew_device(void *context, const char *uuid)
{
	struct daemon *daemon = context;

	admin_cycle_for_daemon(daemon, uuid, true);
}

static void port_suspend_device(void *context, const char *uuid, uint32_t devices_id,
				bool suspended)
{
	admin_hold_for_daemon(context, uuid, devices_id, suspended);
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

static void port_remember(void *context, const char *uuid, const uint32_t *nodes, size_t count)
{
	struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) != 0)
			continue;
		memcpy(daemon->node->kernel->remembered[i].nodes, nodes, count * sizeof(*nodes));
		daemon->node->kernel->remembered[i].count = count;
	}
}

static void port_remember_unattended(void *context, const char *uuid, const uint32_t *nodes,
				     size_t count)
{
	struct daemon *daemon = context;
	uint32_t index = legs_look_index_of(daemon, uuid);

	memcpy(daemon->node->kernel->unattended[index].nodes, nodes, count * sizeof(*nodes));
	daemon->node->kernel->unattended[index].count = count;
}

static void port_remember_one_leg(void *context, const char *uuid, uint64_t luid,
				  const uint32_t *regions, size_t count)
{
	struct daemon *daemon = context;

	TRACE(daemon->world, daemon->node->id, "clogd keeps %zu regions on one leg, luid %llx",
	      count, (unsigned long long)luid);
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) != 0)
			continue;
		memcpy(daemon->node->kernel->one_leg[i].regions, regions, count * sizeof(*regions));
		daemon->node->kernel->one_leg[i].count = count;
		daemon->node->kernel->one_leg[i].luid = luid;
	}
}

static void port_remember_error(void *context, const char *uuid, bool had_error)
{
	struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) == 0)
			daemon->node->kernel->had_error[i] = had_error;
}

static void port_remember_table(void *context, const char *uuid, uint64_t luid)
{
	struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) == 0)
			daemon->node->kernel->live_luid[i] = luid;
}

static void port_remember_suspended(void *context, const char *uuid, uint32_t devices_id)
{
	struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) == 0) {
			daemon->node->kernel->suspended_id[i] = devices_id;
			daemon->node->kernel->has_wrong_disks[i] = false;
		}
}

static void port_remember_wrong_disks(void *context, const char *uuid, uint32_t devices_id)
{
	struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) == 0)
			daemon->node->kernel->has_wrong_disks[i] = devices_id != 0;
}

static void port_keep_devices(void *context, const char *uuid, uint32_t devices_id,
			      uint64_t changeovers)
{
	struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) == 0) {
			daemon->node->used_devices[i].id = devices_id;
			daemon->node->used_devices[i].changeovers = changeovers;
		}
}

static void port_keep_heard(void *context, const struct nodelist *nodes, uint64_t ring)
{
	struct kernel *kernel = ((struct daemon *)context)->node->kernel;

	kernel->heard = *nodes;
	kernel->heard_ring = ring;
}

static void port_met(void *context, const uint32_t *nodes, size_t count)
{
	struct node *node = ((struct daemon *)context)->node;

	memcpy(node->met, nodes, count * sizeof(*nodes));
	node->met_count = count;
}

static void port_keep_fencings(void *context, const struct fencings *fencings)
{
	((struct daemon *)context)->node->fencings = *fencings;
}

static void port_keep_serving_ring(void *context, uint64_t ring)
{
	((struct daemon *)context)->node->kernel->serving_ring = ring;
}

static void port_keep_up_to_date_ring(void *context, uint64_t ring)
{
	((struct daemon *)context)->node->kernel->up_to_date_ring = ring;
}

static void port_fenced(void *context)
{
	struct daemon *daemon = context;

	daemon->node->must_reboot = true;
	daemon->stopping = true;
}

static void port_keep_comparison(void *context, const char *uuid,
				 const struct comparison *comparison)
{
	const struct daemon *daemon = context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (strcmp(daemon->world->mirrors[i]->uuid, uuid) == 0)
			daemon->node->kept_comparisons[i] = *comparison;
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
	.cycle_device = port_cycle_device,
	.renew_device = port_renew_device,
	.suspend_device = port_suspend_device,
	.flush_legs = port_flush_legs,
	.read_errors = port_read_errors,
	.events = port_events,
	.find_live = port_find_live,
	.wake_device = port_wake_device,
	.report = port_report,
	.watched = port_watched,
	.remember = port_remember,
	.remember_unattended = port_remember_unattended,
	.remember_one_leg = port_remember_one_leg,
	.remember_error = port_remember_error,
	.remember_table = port_remember_table,
	.remember_wrong_disks = port_remember_wrong_disks,
	.remember_suspended = port_remember_suspended,
	.keep_devices = port_keep_devices,
	.keep_comparison = port_keep_comparison,
	.met = port_met,
	.keep_heard = port_keep_heard,
	.fenced = port_fenced,
	.keep_fencings = port_keep_fencings,
	.keep_serving_ring = port_keep_serving_ring,
	.keep_up_to_date_ring = port_keep_up_to_date_ring,
	.guard_reconnect = standby_guard,
	.has_old_writes = port_has_old_writes,
	.forget_interrupted = standby_forget,
};
