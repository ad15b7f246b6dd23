/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/node/node.h"

#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/moments.h"
#include "tests/sim/node/standby.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/client.h"
#include "tests/sim/users/verifier.h"
#include "tests/sim/world.h"

struct node *node_new(struct world *world, uint32_t id)
{
	struct node *node = arena_new(&world->arena, sizeof(*node));

	node->world = world;
	node->id = id;
	node->power_epoch = 1;
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		node->has_device[i] = true;
	return node;
}

static void power_on(struct node *node, bool starts_daemon)
{
	struct world *world = node->world;

	if (node->is_on)
		return;
	TRACE(world, node->id, "power on");
	node->is_on = true;
	node_is_back(node);
	node->clock_offset_ms = random_below(&world->random_io, 1000000);
	node->kernel = kernel_new(node);
	node->daemon_wanted = true;
	bus_start(&world->bus, node->id);
	if (starts_daemon)
		node_start_daemon(node);
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		if (node->has_device[i])
			admin_create(node, i);
		for (uint32_t j = 0; j < world->settings.clients_per_node; j++)
			client_start(node, i, j);
	}
	if (world->settings.verifies)
		verifier_start(node);
}

void node_power_on(struct node *node)
{
	power_on(node, true);
}

void node_power_on_without_daemon(struct node *node)
{
	power_on(node, false);
}

static void count_torn(const struct node *node)
{
	if (moment_is_torn(node))
		COUNT(node->world, TORN_DEATHS);
}

void node_power_off(struct node *node)
{
	struct world *world = node->world;

	if (!node->is_on)
		return;
	TRACE(world, node->id, "power off");
	count_torn(node);
	node->power_epoch++;
	node->is_on = false;
	node->daemon_wanted = node->must_reboot = false;
	node->frozen_until_us = node->clock_stops_until_us = node->clock_lag_us = 0;
	bus_stop(&world->bus, node->id);
	if (node->daemon)
		daemon_kill(node->daemon);
	exposure_power_fails(node);
	fiber_set_kill(node->kernel->fibers);
	node->kernel = NULL;
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		san_remove_members(&world->mirrors[i]->san, node->id);
	check_blackout(world);
}

void node_kill_daemon(struct node *node)
{
	if (!node->daemon)
		return;
	daemon_kill(node->daemon);
}

void node_kill_daemon_and_standby(struct node *node)
{
	if (node->daemon)
		standby_kill(node->kernel);
	node_kill_daemon(node);
}

static void standby_has_ended(void *context, uint64_t power_epoch)
{
	struct node *node = context;

	if (node->power_epoch == power_epoch)
		node_start_daemon(node);
}

void node_start_daemon(struct node *node)
{
	if (!node->is_on || node->daemon || node->must_reboot)
		return;
	if (standby_answers_for_us(node->kernel))
		clock_after(&node->world->clock, standby_answers_for_us(node->kernel),
			    standby_has_ended, node, node->power_epoch);
	else
		daemon_start(node);
}

struct daemon *node_listening_daemon(const struct node *node)
{
	struct daemon *daemon = node->daemon;

	return daemon && !daemon->stopping && node->world->clock.now_us >= daemon->paused_until_us
		       ? daemon
		       : NULL;
}

static void thaw(void *context, uint64_t power_epoch)
{
	struct node *node = context;

	if (node->power_epoch != power_epoch)
		return;
	COUNT(node->world, THAWS);
	TRACE(node->world, node->id, "runs on");
}

void node_freeze(struct node *node, uint64_t duration_us, bool stops_clock, uint64_t unaware_us)
{
	struct world *world = node->world;
	uint64_t until_us = world->clock.now_us + duration_us;

	if (!node->is_on || node_stands_still(node))
		return;
	TRACE(world, node->id, "freezes%s", stops_clock ? ", with its clock" : "");
	node->frozen_until_us = node->kernel->fibers->frozen_until_us = until_us;
	if (stops_clock) {
		node->clock_stops_until_us = until_us;
		node->clock_lag_us += duration_us;
	}
	if (node->daemon) {
		daemon_pause(node->daemon, duration_us);
		daemon_delay_group(node->daemon, duration_us + unaware_us);
	}
	if (world->settings.node_count > 1)
		bus_partition(&world->bus, NODE_BIT(node->id));
	clock_after(&world->clock, duration_us, thaw, node, node->power_epoch);
}

bool node_stands_still(const struct node *node)
{
	return node->world->clock.now_us < node->frozen_until_us;
}

uint64_t node_now_us(const struct node *node)
{
	uint64_t now_us = node->world->clock.now_us;

	return (now_us > node->clock_stops_until_us ? now_us : node->clock_stops_until_us) -
	       node->clock_lag_us;
}

void node_cut_off(struct node *node)
{
	node->may_diverge = true;
	exposure_node_is_cut_off(node);
}

void node_is_back(struct node *node)
{
	node->may_diverge = false;
	exposure_node_is_back(node);
}

static void corosync_returns(void *context, uint64_t power_epoch)
{
	struct node *node = context;

	if (node->power_epoch != power_epoch || !node->is_on)
		return;
	TRACE(node->world, node->id, "corosync starts");
	bus_start(&node->world->bus, node->id);
	if (node->daemon)
		bus_join(&node->world->bus, node->id);
}

void node_crash_corosync(struct node *node, uint64_t down_us)
{
	if (!node->is_on || !node->world->bus.nodes[node->id].is_up)
		return;
	TRACE(node->world, node->id, "corosync crashes");
	bus_stop(&node->world->bus, node->id);
	if (!node->world->settings.fencing)
		node_cut_off(node);
	if (node->daemon)
		daemon_push_disconnected(node->daemon);
	clock_after(&node->world->clock, down_us, corosync_returns, node, node->power_epoch);
}
