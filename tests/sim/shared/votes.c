/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A quorum device with as many votes as all nodes but one ("last man standing"): the ring that has them is quorate, be it
 * one node. It votes when each node that it reaches has told in which ring it is now. When the ring that has its votes is
 * gone, or out of its reach, another one gets them that may share no node with it.
 */
#include "tests/sim/checks/exposure.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/bus.h"
#include "tests/sim/world.h"

/* Until it takes the votes of a ring that does not answer back. */
#define PATIENCE_MIN_US (1 * US_PER_S)
#define PATIENCE_MAX_US (8 * US_PER_S)

enum quorum votes_of(const struct bus *bus, const struct ring *ring)
{
	if (ring->id == bus->votes.ring)
		return QUORUM_YES;
	return ring->is_refused ? QUORUM_NO : QUORUM_UNSURE;
}

static bool is_reached(const struct bus *bus, const struct bus_node *node)
{
	return node->is_up && !(bus->votes.hidden & NODE_BIT(node->id));
}

static bool is_given(const struct bus *bus)
{
	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if (is_reached(bus, &bus->nodes[id]) && !bus->nodes[id].ring->stalled &&
		    votes_of(bus, bus->nodes[id].ring) == QUORUM_YES)
			return true;
	return false;
}

static bool all_have_told(const struct bus *bus)
{
	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if (is_reached(bus, &bus->nodes[id]) && bus->nodes[id].ring->stalled)
			return false;
	return true;
}

static struct ring *find_largest(const struct bus *bus)
{
	struct ring *best = NULL;

	for (uint32_t id = 1; id <= NODES_MAX; id++) {
		const struct bus_node *node = &bus->nodes[id];

		if (is_reached(bus, node) && (!best || __builtin_popcount(node->ring->nodes) >
							       __builtin_popcount(best->nodes)))
			best = node->ring;
	}
	return best;
}

/* They may give away what a kernel goes on writing elsewhere, unless its node must be fenced first. */
static void go_on_without(struct bus *bus, uint32_t nodes)
{
	for (uint32_t id = 1; id <= bus->world->settings.node_count; id++) {
		if (!(nodes & NODE_BIT(id)))
			continue;
		bus->nodes[id].cut_offs++;
		if (!bus->world->settings.fencing)
			node_cut_off(bus->world->nodes[id]);
	}
	exposure_nodes_are_missed(bus->world, nodes);
}

static bool is_majority(const struct bus *bus, const struct ring *ring)
{
	return 2 * (uint32_t)__builtin_popcount(ring->nodes) > bus->world->settings.node_count;
}

/* Not promised (docs/exceptions.md): a few had the votes, all others were parted from each other as well, and meet now. */
static void check_moved(const struct bus *bus, const struct ring *ring)
{
	if (!bus->votes.nodes || (bus->votes.nodes & ring->nodes))
		return;
	COUNT(bus->world, QUORUM_MOVED);
	if (!bus->world->settings.fencing && is_majority(bus, ring) && !bus->votes.majority_refused)
		exposure_quorum_moved(bus->world);
}

static void refuse(struct bus *bus, struct ring *ring)
{
	if (ring->is_refused || ring->stalled)
		return;
	ring->is_refused = true;
	bus->votes.majority_refused = bus->votes.majority_refused || is_majority(bus, ring);
	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if (ring->nodes & NODE_BIT(id))
			bus_tell_quorum(&bus->nodes[id]);
}

static void give(struct bus *bus, struct ring *ring)
{
	TRACE(bus->world, 0, "the quorum device votes for nodes %x", ring->nodes >> 1);
	check_moved(bus, ring);
	bus->votes.majority_refused = false;
	bus->votes.ring = ring->id;
	bus->votes.nodes = ring->nodes;
	ring->is_refused = false;
	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if (ring->nodes & NODE_BIT(id)) {
			bus->seen_incarnation[id] = bus->nodes[id].incarnation;
			bus_tell_quorum(&bus->nodes[id]);
		}
	go_on_without(bus, bus->world->all_nodes & ~ring->nodes);
}

static void settle(void *context, uint64_t argument)
{
	struct bus *bus = context;
	struct ring *largest;

	(void)argument;
	if (!is_given(bus) && all_have_told(bus) && (largest = find_largest(bus)))
		give(bus, largest);
	if (!is_given(bus))
		return;
	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if (bus->nodes[id].is_up && votes_of(bus, bus->nodes[id].ring) != QUORUM_YES)
			refuse(bus, bus->nodes[id].ring);
}

void votes_settle(struct bus *bus)
{
	if (bus->world->settings.quorum_device)
		settle(bus, 0);
}

void votes_miss(struct bus *bus)
{
	if (bus->world->settings.quorum_device)
		clock_after(&bus->world->clock,
			    random_between(&bus->world->random_bus, PATIENCE_MIN_US,
					   PATIENCE_MAX_US),
			    settle, bus, 0);
}

void votes_hide(struct bus *bus, uint32_t nodes)
{
	TRACE(bus->world, 0, "nodes %x do not reach the quorum device", nodes >> 1);
	bus->votes.hidden = nodes;
	bus->votes.ring = 0;
	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if ((nodes & NODE_BIT(id)) && bus->nodes[id].is_up)
			refuse(bus, bus->nodes[id].ring);
	votes_miss(bus);
}

void votes_show(struct bus *bus)
{
	bus->votes.hidden = 0;
	votes_settle(bus);
}
