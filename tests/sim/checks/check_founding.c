/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Two documented cases begin when a state is founded (exposure.h). Whoever founds the state without ever having met another node's daemon
 * cannot know that a kernel there, left without a daemon, writes; nor, if few can be quorate and it never heard
 * of that node, that the other half of the cluster is quorate as well; nor, where quorum moved to nodes that were away,
 * which legs the others have given up since.
 */
#include "cluster/state/record/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/kernel/mirror_set.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

static bool has_mirror(const struct node *node)
{
	for (uint32_t i = 0; node->kernel && i < node->world->settings.mirror_count; i++)
		if (node->kernel->devices[i] && node->kernel->devices[i]->live)
			return true;
	return false;
}

/*
 * The header of each of its log devices names the node, and the founder can read it. A labelled mirror with fencing
 * needs no header: without one, all nodes are waited for.
 */
static bool is_named_on_disks(const struct node *node, const struct node *founder)
{
	for (uint32_t i = 0; i < node->world->settings.mirror_count; i++) {
		const struct mapped_device *device = node->kernel->devices[i];
		const struct mirror *mirror = node->world->mirrors[i];

		if (!device || !device->live || (mirror->labels && node->world->settings.fencing))
			continue;
		if (!mirror->log_disk || mirror_set_has_log_in_memory(device->live) ||
		    (!mirror->labels && mirror->log_disk->bad[founder->id]))
			return false;
	}
	return true;
}

static bool has_met(const struct node *node, uint32_t other)
{
	const struct saved *known = &node->saved.of[SAVED_KNOWN_NODES][0];

	for (size_t i = 0; i < known->count; i++)
		if (known->numbers[i] == other)
			return true;
	return false;
}

static bool knows_as_fenced(const struct node *node, uint32_t other)
{
	const struct fencings fencings = store_fencings(node);

	for (uint32_t i = 0; i < fencings.count; i++)
		if (fencings.entries[i].node == other)
			return true;
	return false;
}

static bool may_write_unknown(const struct daemon *daemon, uint32_t other)
{
	const struct world *world = daemon->world;
	const struct node *node = world->nodes[other];

	if (!has_mirror(node) || has_met(daemon->node, other))
		return false;
	if (bus_in_one_ring(&world->bus, other, daemon->node->id))
		return !node->daemon && !knows_as_fenced(daemon->node, other) &&
		       !is_named_on_disks(node, daemon->node);
	return !world->settings.fencing &&
	       (world->settings.two_node || world->settings.quorum_device) &&
	       !(daemon->named & NODE_BIT(other));
}

/* Of the nodes that are in the ring of `node`, or are not: the latest change of legs that one was to keep. */
static struct legs_entry latest_legs(const struct node *node, uint32_t mirror, bool in_ring)
{
	const struct world *world = node->world;
	struct legs_entry latest = {0};

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct node *other = world->nodes[id];
		const struct legs_entry entry = store_heard_entry(other, mirror);

		if ((other == node || bus_in_one_ring(&world->bus, id, node->id)) == in_ring &&
		    entry.epoch > latest.epoch)
			latest = entry;
	}
	return latest;
}

static uint32_t complete_disks(const struct legs_entry *entry, const struct mirror *mirror)
{
	uint32_t disks = 0;

	if (!entry->epoch)
		return (1U << mirror->settings.leg_count) - 1;
	for (uint8_t i = 0; i < entry->layout.complete; i++)
		disks |= 1U << mirror_definition(mirror, entry->configured_id)
				       ->disks[entry->layout.places[i]];
	return disks;
}

/* Nodes that are away changed the legs last, and no log device tells. */
static void check_legs(const struct node *node, const struct mirror *mirror)
{
	const struct legs_entry ours = latest_legs(node, mirror->index, true);
	const struct legs_entry theirs = latest_legs(node, mirror->index, false);
	const uint32_t log = mirror_definition(mirror, ours.configured_id)->disks[LEGS_LOG_PLACE];

	if (theirs.epoch <= ours.epoch ||
	    (san_works(&mirror->san, node->id, log) && !theirs.layout.log_in_memory &&
	     log == mirror_definition(mirror, theirs.configured_id)->disks[LEGS_LOG_PLACE]))
		return;
	TRACE(node->world, node->id, "knows an older state of the legs of %s", mirror->uuid);
	exposure_change_is_forgotten(
		mirror, node->world->all_nodes & ~node->world->bus.nodes[node->id].ring->nodes,
		complete_disks(&ours, mirror) & ~complete_disks(&theirs, mirror));
}

void check_founding(struct daemon *daemon)
{
	struct world *world = daemon->world;
	bool decided_before = daemon->decides;

	daemon->decides = daemon_is_quorate(daemon);
	if (!daemon->decides || decided_before)
		return;
	daemon->decisions++;
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct daemon *other = world->nodes[id]->daemon;

		/* It has its state from there. */
		if (other && other != daemon && other->decides &&
		    bus_in_one_ring(&world->bus, id, daemon->node->id))
			return;
	}
	/* Daemons that rely on fencing refuse to start from legs that may be old, so that needs no excuse. */
	if (!world->settings.fencing)
		for (uint32_t i = 0; i < world->settings.mirror_count; i++)
			check_legs(daemon->node, world->mirrors[i]);
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		if (!may_write_unknown(daemon, id))
			continue;
		TRACE(world, daemon->node->id, "knows nothing of the mirrors of node %u", id);
		exposure_node_is_unseen(world->nodes[id], daemon->node);
	}
}
