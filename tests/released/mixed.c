/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The faults of released daemons that today's cannot make up for: where a mixed run is kept from them, or excused. */
#include "tests/released/mixed.h"

#include <string.h>

#include "cluster/state/wire/wire.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/kernel_log.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/kernel/mirror_set.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/run.h"
#include "tests/sim/settings.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define IS_FIRST_RELEASE (RELEASED_NUMBER == 1)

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

/* --- the first release --- */

/* Its kernel meets another daemon, or one that has lost requests. */
static const enum fault_kind reconnects[] = {FAULT_DAEMON_KILL, FAULT_DAEMON_STOP,
					     FAULT_ALL_DAEMONS, FAULT_JOIN_STORM,
					     FAULT_OVERRUN,     FAULT_NETLINK_LOSS,
					     FAULT_RECONNECT};

/*
 * A table with other legs that is resumed while no daemon hears it: the next one, of the released version, never says that
 * its node has given up the old ones, and two such nodes refuse each other for ever. And a mark that waits for a reconnect
 * is answered with success when the log device cannot be read.
 */
static void spare_reconnects(struct settings *settings)
{
	for (size_t i = 0; i < sizeof(reconnects) / sizeof(reconnects[0]); i++) {
		uint32_t *weight = &settings->fault_weights[reconnects[i]];

		if (settings->fault_weights[FAULT_REPLACE] > 0)
			*weight = 0;
		if (*weight > 0)
			settings->fault_weights[FAULT_BAD_DISK] = 0;
	}
}

/* What it does not survive is not drawn: faults that it answers wrongly, and disks that it does not know. */
static void spare_first_release(struct settings *settings)
{
	settings->fault_weights[FAULT_SEGMENT] = 0;
	settings->fault_weights[FAULT_TWIN] = 0;
	settings->fault_weights[FAULT_VOTES] = 0;
	/* A cache flush fails there too: it does not notice, and the kernel writes to one leg only from then on. */
	if (settings->fault_weights[FAULT_BAD_PATH] > 0)
		settings->sync_per_mille = 0;
	/* It calls a table with a new leg in sync before that is resumed, so the kernel reads the empty leg when the first fails. */
	if (settings->fault_weights[FAULT_REPLACE] > 0)
		settings->fault_weights[FAULT_BAD_PATH] = 0;
	settings->fault_weights[FAULT_BAD_FLUSH] = 0;
	settings->volatile_legs = false;
	settings->quorum_device = false;
	settings->late_join_us = 0;
	settings->absent_member = false;
	settings->plants = false; /* there may be only released daemons in the end */
	/* What released daemons cannot read must not reach them. */
	settings->tells_comparisons = true;
	/* Beside them today's daemons leave the legs alone as well. */
	settings->replaces_legs = false;
	settings->fault_weights[FAULT_LEG] = 0;
	spare_reconnects(settings);
}

struct rejoined {
	uint32_t node;
	const struct wire_op *op;
	bool is_attached_to_others_legs;
};

static void compare_legs(void *context, const struct released_engine_log_status *log)
{
	struct rejoined *rejoined = context;

	if (strcmp(log->uuid, rejoined->op->uuid) != 0 ||
	    !logargs_devices_differ(log->devices_id, rejoined->op->attach.devices_id))
		return;
	for (size_t i = 0; i < log->attached_count; i++)
		if (log->attached[i] == rejoined->node)
			rejoined->is_attached_to_others_legs = true;
}

/*
 * A released daemon that was partitioned rejoins with the legs of its table. If the state speaks of
 * others, which no node has any more, it goes on speaking of these: nodes with the same legs are
 * refused, and one with the others is not. Only an ATTACH changes that, and today's daemon sends one
 * (tables/rejoin.c). Nobody can send it for another node, so the mirror is excused.
 */
static void excuse_wrong_legs(const struct released *released, const void *bytes, size_t size)
{
	const struct daemon *daemon = released->ports.context;
	struct bytes_reader reader;
	enum wire_kind kind;
	struct wire_op op;

	bytes_reader_init(&reader, bytes, size);
	if (wire_open(&reader, &kind) < 0 || kind != WIRE_OPS)
		return;
	while (bytes_left(&reader) > 0 && wire_op_decode(&reader, &op) == 0) {
		struct rejoined rejoined = {.node = released->settings.node, .op = &op};

		if (op.kind == OP_REJOIN)
			released_engine_status_logs(released->engine, &rejoined, compare_legs);
		if (rejoined.is_attached_to_others_legs)
			exposure_to_old_release(world_mirror(daemon->world, op.uuid));
		wire_op_free(&op);
	}
}

/*
 * Two released daemons whose partitions were quorate in turn both keep their state when they meet. Today's daemon gives its
 * own up (state_exchange.c), but cannot make them do so. So the run is excused.
 */
static void excuse_two_states(struct released *released, uint32_t node, const void *bytes,
			      size_t size)
{
	struct world *world = ((const struct daemon *)released->ports.context)->world;
	const struct daemon *other = world->nodes[node]->daemon;
	struct released_engine_status status;
	struct bytes_reader reader;
	struct wire_hello hello;
	enum wire_kind kind;

	bytes_reader_init(&reader, bytes, size);
	if (wire_open(&reader, &kind) < 0 || kind != WIRE_HELLO ||
	    wire_hello_decode(&reader, &hello) < 0)
		return;
	if (node == released->settings.node)
		released->lineage = hello.lineage;
	if (hello.unasked || !nodelist_has(&released->merged, node))
		return;
	nodelist_drop(&released->merged, node);
	released_engine_status(released->engine, &status);
	if (status.joined && hello.state == HELLO_LIVE && hello.lineage == released->lineage &&
	    other && released_of(other->engine))
		exposure_of_all_to_old_release(world);
}

/* --- the first two releases --- */

/* By node: how many daemons it has started, and which of them was the last released one. */
static uint32_t starts[NODES_MAX + 1], last_released[NODES_MAX + 1];

/*
 * They have no standby process. If one ends between the CTR and the RESUME of a reconnect, its kernel may write to one leg
 * only, also if it repeats the RESUME when a later daemon has ended. That is no excuse for a daemon of today in the same cluster.
 */
WRAP(void, check_resume_refused, struct kernel_log *log, uint32_t epoch, int result)
{
	log->kernel->world->settings.released_daemons =
		RELEASED_NUMBER <= 2 && last_released[log->kernel->node->id] >= epoch;
	__real_check_resume_refused(log, epoch, result);
}

/* Nor do they read the note that a killed standby process leaves, so they omit the resync that it asks for. */
WRAP(void, exposure_node_is_back, const struct node *node)
{
	if (RELEASED_NUMBER <= 2 && node_has_released_daemon(node))
		for (uint32_t i = 0; i < node->world->settings.mirror_count; i++)
			if (node->kernel->interrupted & 1U << i)
				exposure_to_old_release(node->world->mirrors[i]);
	__real_exposure_node_is_back(node);
}

/* They know disks only by their device numbers, and take a node that has lost its files for a witness. */
static void spare_disks(struct settings *settings)
{
	static const enum fault_kind accidents[] = {FAULT_VANISH, FAULT_NAMES, FAULT_EXCHANGE,
						    FAULT_REINSTALL, FAULT_FULL_STORE};

	for (size_t i = 0; i < sizeof(accidents) / sizeof(accidents[0]) && RELEASED_NUMBER <= 2;
	     i++)
		settings->fault_weights[accidents[i]] = 0;
}

/* They read the slot of a paused node before it is fenced. */
static void spare_slots(struct settings *settings)
{
	if (settings->slot_after_writes)
		settings->fault_weights[FAULT_FREEZE] = 0;
}

/*
 * With replace-legs = off they ignore the saved record, and start from a first leg that lacks data. So docs/older-versions.md has all
 * legs complete before a node goes back to them.
 */
static void excuse_ignored_record(const struct released *released)
{
	const struct daemon *daemon = released->ports.context;

	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		const struct legs_entry entry = store_heard_entry(daemon->node, i);

		if (RELEASED_NUMBER <= 2 && released->settings.leaves_legs_alone && entry.epoch &&
		    !legs_is_complete(&entry.layout, 0))
			exposure_to_old_release(daemon->world->mirrors[i]);
	}
}

/* --- the first three releases --- */

/* Bits: the nodes that have had a released daemon in this run. */
static uint32_t was_released;

/* Their writes do not wait for a copy to a third leg, which also overwrites the second one. */
WRAP(void, check_copied, const struct mirror_set *set, uint32_t leg, uint32_t block)
{
	const struct mirror *mirror = set->mirror;
	const struct legs_layout *layout = set->layout;

	if (RELEASED_NUMBER <= 3 && layout && layout->complete == 2 && layout->count == 3 &&
	    leg == set->leg_order[1] &&
	    mirror->legs.content[leg][block] < mirror->blocks[block].acked &&
	    was_released & NODE_BIT(mirror->blocks[block].owner))
		exposure_to_old_release(mirror);
	__real_check_copied(set, leg, block);
}

/* --- the first four releases --- */

/* After a read error their kernel may go on reading another leg than the first during a resync, and copy from it. */
static void excuse_other_leg(const struct violation *violation)
{
	const struct mirror_set *set = violation->set;

	if (RELEASED_NUMBER <= 4 && violation->kind == VIOLATION_STALE_READ &&
	    set->read_moved_default && violation->leg != set->leg_order[0] &&
	    node_has_released_daemon(set->kernel->node))
		exposure_to_old_release(set->mirror);
}

/* After a restart they open the new log device for a table that still has the one it replaces, and write its marks there. */
static void excuse_new_log_device(const struct violation *violation)
{
	const struct mirror_set *set = violation->set;
	const struct definition *agreed;

	if (RELEASED_NUMBER > 4 || violation->kind != VIOLATION_MARK_NOT_ON_DISK ||
	    !set->log->has_reconnected || !any_has_released_daemon(set->mirror->world))
		return;
	agreed = mirror_definition(
		set->mirror,
		store_heard_entry(set->kernel->node, set->mirror->index).configured_id);
	if (agreed->disks[LEGS_LOG_PLACE] != set->definition->disks[LEGS_LOG_PLACE])
		exposure_to_old_release(set->mirror);
}

/* The device that is resumed with that table for the first time since it was created, or NULL. */
static const struct mapped_device *starting_device(const struct node *node, uint64_t luid)
{
	for (uint32_t i = 0; i < node->world->settings.mirror_count; i++) {
		const struct mapped_device *device = node->kernel->devices[i];

		if (device && device->live && device->live->log->luid == luid &&
		    !device->resumed_us)
			return device;
	}
	return NULL;
}

/* They start a mirror alone on a node that was reinstalled, or was away when disks were replaced. Today's daemon refuses that. */
static void excuse_start_alone(const struct daemon *daemon, const struct released_ulog_reply *reply)
{
	const struct mapped_device *device = starting_device(daemon->node, reply->luid);
	struct released_engine_status status;

	if (!device ||
	    !(daemon->world->reinstalled & NODE_BIT(daemon->node->id) ||
	      device->live->definition->devices_id < device->mirror->definition->devices_id))
		return;
	released_engine_status(released_of(daemon->engine)->engine, &status);
	if (status.member_count == 1)
		exposure_to_old_release(device->mirror);
}

/* They give a kernel regions to copy that it is writing. */
WRAP(void, check_copy_is_forgotten, const struct mirror_set *set, uint32_t region)
{
	if (RELEASED_NUMBER <= 4 && was_released & NODE_BIT(set->hash.log->kernel->node->id))
		exposure_to_old_release(set->mirror);
	__real_check_copy_is_forgotten(set, region);
}

/* --- all releases --- */

static enum {
	VERSIONS_MIXED,
	VERSIONS_RELEASED,
	VERSIONS_TODAY
} versions; /* of daemons that start */

/* A stall beside a released daemon passes for now: blame_stall() finds out whose it is. */
WRAP(uint32_t, exposure_of, struct world *world, const struct violation *violation)
{
	excuse_other_leg(violation);
	excuse_new_log_device(violation);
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
	bool is_released = versions == VERSIONS_MIXED ? settings->join_seed & 1
						      : versions == VERSIONS_RELEASED;

	starts[settings->node]++;
	if (is_released) {
		last_released[settings->node] = starts[settings->node];
		was_released |= NODE_BIT(settings->node);
	}
	return is_released;
}

void mixed_view(struct released *released, const struct view *view)
{
	excuse_ignored_record(released);
	for (size_t i = 0; i < view->change_count; i++)
		if (view->changes[i].change == VIEW_JOINED && view->changes[i].with_ring)
			nodelist_add(&released->merged, view->changes[i].node);
}

void mixed_reply(const struct daemon *daemon, const struct released_ulog_reply *reply)
{
	if (RELEASED_NUMBER <= 4 && reply->type == RELEASED_ULOG_RESUME && !reply->error)
		excuse_start_alone(daemon, reply);
}

void mixed_before_message(struct released *released, uint32_t node, const void *bytes, size_t size)
{
	if (IS_FIRST_RELEASE)
		excuse_two_states(released, node, bytes, size);
}

void mixed_after_message(struct released *released, uint32_t node, const void *bytes, size_t size)
{
	if (IS_FIRST_RELEASE && node == released->settings.node)
		excuse_wrong_legs(released, bytes, size);
}

WRAP(bool, daemon_knows_stand_in, const struct daemon *daemon)
{
	return __real_daemon_knows_stand_in(daemon) &&
	       (RELEASED_NUMBER > 5 || !released_of(daemon->engine));
}

WRAP(void, settings_draw, struct settings *settings, uint64_t seed)
{
	versions = VERSIONS_MIXED;
	was_released = 0;
	memset(starts, 0, sizeof(starts));
	memset(last_released, 0, sizeof(last_released));
	/* Later releases keep all of today's promises. The commands for labelled mirrors are today's: they are not in the core. */
	__real_settings_draw(settings, RELEASED_NUMBER > 4 ? seed : seed & ~LABEL_SEEDS);
	settings->blame_stall = blame_stall;
	if (RELEASED_NUMBER > 4) {
		settings->misnames_bare_leg =
			RELEASED_NUMBER == 5 && settings->origin != ORIGIN_CREATED;
		return;
	}
	settings->is_mixed = true;
	settings->hides_witnesses = RELEASED_NUMBER <= 2;
	settings->has_commands = false;
	settings->lacks_anchor = false;
	settings->anchor_is_deaf = true; /* these releases have none */
	spare_disks(settings);
	spare_slots(settings);
	if (IS_FIRST_RELEASE)
		spare_first_release(settings);
}
