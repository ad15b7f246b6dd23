/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which daemons are released ones, and whose fault it is when such a cluster stalls. */
#include "tests/released/mixed.h"

#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/settings.h"
#include "tests/sim/world.h"

static bool node_has_released_daemon(const struct node *node)
{
	return node->daemon && released_of(node->daemon->engine);
}

static bool any_has_released_daemon(const struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (node_has_released_daemon(world->nodes[id]))
			return true;
	return false;
}

static enum {
	VERSIONS_MIXED,
	VERSIONS_RELEASED,
	VERSIONS_TODAY
} versions; /* of daemons that start */

/* A stall beside a released daemon passes for now: blame_stall() finds out whose it is. */
WRAP(uint32_t, exposure_of, struct world *world, const struct violation *violation)
{
	if (excuses_for(EXCUSE_BIT(OLD_RELEASE_WAITS), violation->kind) &&
	    any_has_released_daemon(world))
		exposure_to_stalled_release(world, true);
	return __real_exposure_of(world, violation);
}

static bool stalls_with(struct world *world, bool is_released)
{
	TRACE(world, 0, "all nodes get %s daemon", is_released ? "the released" : "today's");
	versions = is_released ? VERSIONS_RELEASED : VERSIONS_TODAY;
	world->healthy_since_us = 0;
	world->load_stopped = false;
	world->excused &= ~EXCUSE_BIT(OLD_RELEASE_WAITS);
	exposure_to_stalled_release(world, false);
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		struct node *node = world->nodes[id];

		if (node->daemon && node_has_released_daemon(node) != is_released)
			daemon_kill(node->daemon);
	}
	run_converge(world);
	return world->excused & EXCUSE_BIT(OLD_RELEASE_WAITS);
}

/* It is the release's own only if it lasts without today's daemons, and ends with the upgrade of all nodes. */
static void blame_stall(struct world *world)
{
	bool has_todays = false;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		has_todays |= !node_has_released_daemon(world->nodes[id]);
	if (has_todays && !stalls_with(world, true))
		check_fail(world, "only beside today's daemons: %s", world->first_excused);
	if (!world->failed)
		(void)stalls_with(world, false);
	world->excused |= EXCUSE_BIT(OLD_RELEASE_WAITS);
}

bool mixed_starts_released(const struct engine_settings *settings)
{
	/* The seed is drawn for each start, from what the run's seed gives. */
	return versions == VERSIONS_MIXED ? settings->join_seed & 1 : versions == VERSIONS_RELEASED;
}

WRAP(void, settings_draw, struct settings *settings, uint64_t seed)
{
	versions = VERSIONS_MIXED;
	__real_settings_draw(settings, seed);
	settings->blame_stall = blame_stall;
}
