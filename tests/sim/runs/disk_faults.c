/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks that are not where they were, and nodes that cannot remember. Each accident comes with its end. */
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults_internal.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/world.h"

/* From the moment when all daemons have joined until they have told each other all that they know. */
#define TOLD_US (5 * US_PER_S)

static uint8_t any_place(struct world *world, const struct mirror *mirror)
{
	uint32_t count = mirror->legs.count + mirror->legs.spares;
	uint32_t place = (uint32_t)random_below(
		&world->random_fault,
		count + (mirror->log_disk && !definition_has_log_on_legs(mirror->definition)));

	return place == count ? LEGS_LOG_PLACE : (uint8_t)place;
}

static uint32_t any_disk(struct world *world, const struct mirror *mirror)
{
	return mirror->definition->disks[any_place(world, mirror)];
}

/* Most of these accidents show when a mirror is started. */
static void perhaps_restart(struct world *world, struct node *node, const struct mirror *mirror)
{
	uint64_t how = random_below(&world->random_fault, 8);

	if (how < 2)
		faults_cut_power(node);
	else if (how < 4)
		admin_remove(node, mirror->index, true);
	else if (how == 4)
		faults_run_kind(world, FAULT_BLACKOUT);
}

/* --- absent disks --- */

static void disks_return(void *context, uint64_t argument)
{
	struct mirror *mirror = context;

	(void)argument;
	TRACE(mirror->world, 0, "the disks of %s are back", mirror->uuid);
	san_return(&mirror->san);
}

void faults_vanish(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	struct node *node = faults_any_node(world);
	uint32_t nodes =
		random_chance(&world->random_fault, 600) ? world->all_nodes : NODE_BIT(node->id);

	san_vanish(&mirror->san, nodes, any_disk(world, mirror));
	if (mirror->log_disk && random_chance(&world->random_fault, 400) &&
	    !definition_has_log_on_legs(mirror->definition))
		san_vanish(&mirror->san, nodes, mirror->definition->disks[LEGS_LOG_PLACE]);
	clock_after(&world->clock, faults_between_ms(world, 200, 90000), disks_return, mirror, 0);
	perhaps_restart(world, node, mirror);
}

/* --- wrong disks --- */

/*
 * All nodes have saved the identities under which this one sees the mirror's disks. Without that evidence nobody can tell a
 * wrong disk from the right one (docs/tables.md).
 */
static bool can_be_verified(const struct mirror *mirror, uint32_t node)
{
	const struct world *world = mirror->world;
	const struct mirror_shape shape = san_shape(&mirror->san, mirror->definition, 0);
	char id[DISK_ID_SIZE];

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if (!(mirror_shape_places(&shape) & (1U << place)))
			continue;
		san_identify(&mirror->san, node, mirror->definition->disks[place], id);
		for (uint32_t other = 1; other <= world->settings.node_count; other++) {
			const struct disk_set *set =
				world->nodes[other]->store.disk_sets[mirror->index];

			if (!set || set->shape.devices_id != shape.devices_id ||
			    disk_set_place_of(set, id) != place)
				return false;
		}
	}
	return true;
}

static void names_are_mended(void *context, uint64_t argument)
{
	struct mirror *mirror = context;

	(void)argument;
	TRACE(mirror->world, 0, "all names of %s are right again", mirror->uuid);
	san_mend_names(&mirror->san);
	faults_repair(mirror->world);
}

static bool has_name_of_stranger(const struct mirror *mirror, uint32_t node)
{
	for (uint32_t disk = 0; disk < SAN_DISKS; disk++)
		if (disk != LEG_STRANGER && mirror->san.names[node][disk] == LEG_STRANGER)
			return true;
	return false;
}

static bool has_wrong_names(const struct node *node)
{
	for (uint32_t i = 0; i < node->world->settings.mirror_count; i++)
		for (uint32_t disk = 0; disk < SAN_DISKS; disk++)
			if (node->world->mirrors[i]->san.names[node->id][disk] != disk)
				return true;
	return false;
}

void faults_confuse_names(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	struct node *node = faults_any_node(world);
	uint8_t place = any_place(world, mirror);
	uint8_t other = any_place(world, mirror);

	/* There is only one stranger, and it has one name. */
	if (!can_be_verified(mirror, node->id) ||
	    (place == other && has_name_of_stranger(mirror, node->id)))
		return;
	COUNT(world, NAMES_CONFUSED);
	if (place != other)
		san_swap_names(&mirror->san, node->id, place, other);
	else
		san_name_stranger(&mirror->san, NODE_BIT(node->id), place);
	clock_after(&world->clock, faults_between_ms(world, 5000, 90000), names_are_mended, mirror,
		    0);
	perhaps_restart(world, node, mirror);
}

static void look_for_trouble(void *context, const struct engine_log_status *log)
{
	bool *is_well = context;

	*is_well = *is_well && log->in_sync == log->regions && !log->degraded &&
		   !log->resync_finishing && !log->changing_count && log->attached_count;
	for (size_t i = 0; i < log->leg_count; i++)
		*is_well = *is_well && !log->legs[i].failing_count;
}

bool faults_can_lose_disk(struct mirror *mirror)
{
	struct world *world = mirror->world;
	bool is_well = mirror->legs.used || world->nodes[1]->heard_legs[mirror->index].size;

	/* A daemon that has met no table yet reports no trouble. */
	if (mirror->legs.used && !legs_are_whole(&mirror->legs, mirror->legs.used->devices_id))
		return false;
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct node *node = world->nodes[id];

		if (!node->daemon || !node->kernel->devices[mirror->index] ||
		    !can_be_verified(mirror, id) || !san_is_in_order(&mirror->san, id) ||
		    node->store.legs[mirror->index].bytes != node->heard_legs[mirror->index].bytes)
			return false;
		engine_status_logs(node->daemon->engine, &is_well, look_for_trouble);
	}
	return is_well && check_all_joined(world);
}

void faults_exchange(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];

	if (mirror->commands || !faults_can_lose_disk(mirror))
		return;
	COUNT(world, DISKS_EXCHANGED);
	if (random_chance(&world->random_fault, 500))
		faults_run_kind(world, FAULT_BLACKOUT);
	mirror->exchanged = any_disk(world, mirror);
	san_exchange(&mirror->san, mirror->exchanged);
}

/* --- other tables --- */

void faults_give_other_size(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	struct node *node = faults_any_node(world);

	node->other_size[mirror->index] =
		(uint32_t)random_between(&world->random_fault, 1, mirror->region_count);
	perhaps_restart(world, node, mirror);
}

static void update_units(void *context, uint64_t argument)
{
	(void)argument;
	redefine_update_units(context);
}

/* A staying leg comes first, and the disks that follow are in any order. */
static void draw_disks(struct world *world, const struct mirror *mirror, struct definition *next)
{
	struct random *random = &world->random_fault;
	uint8_t leaving = (uint8_t)random_below(random, next->count);
	uint64_t how = random_below(random, 6);

	/* The administrator does not remove a good disk while another may be blank. */
	if (mirror->exchanged != SAN_NONE) {
		int place = definition_place_of(next, mirror->exchanged);

		if (place < 0 || place == LEGS_LOG_PLACE)
			how = 5;
		else
			leaving = (uint8_t)place;
	}
	if (how < 4 && (how < 3 || next->count > 2)) {
		next->disks[leaving] = next->disks[--next->count];
		next->disks[next->count] = SAN_NONE;
	}
	if (how != 3 && next->count <= SET_LEGS_MAX && (how != 5 || next->count < 2))
		next->disks[next->count++] = (uint8_t)redefine_free_disk(mirror);
	if (random_chance(random, 300) && next->count > 2) {
		uint8_t first = next->disks[0];

		next->disks[0] = next->disks[1];
		next->disks[1] = first;
	}
	next->spares =
		next->count > SET_LEGS_MAX || (next->count > 2 && random_chance(random, 400));
}

void faults_redefine(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	struct node *node = faults_any_node(world);
	struct definition next = *mirror->definition;
	uint64_t how = random_below(&world->random_fault, 10);
	uint32_t size =
		mirror->region_count + (uint32_t)random_between(&world->random_fault, 1, 24);

	if (faults_can_lose_disk(mirror))
		mirror->exchanged = SAN_NONE;
	if (how < 3) {
		if (size <= REGIONS_MAX)
			(void)redefine_grow(node, mirror, size);
	} else if (mirror->labels) {
		faults_change_labelled(world, mirror, node);
	} else {
		if (how < 5 && mirror->log_disk)
			next.disks[LEGS_LOG_PLACE] =
				next.disks[LEGS_LOG_PLACE] == SAN_LOG ? SAN_OTHER_LOG : SAN_LOG;
		if (how != 3 || !mirror->log_disk)
			draw_disks(world, mirror, &next);
		(void)redefine_disks_to(node, mirror, &next);
		if (random_chance(&world->random_fault, 500))
			clock_after(&world->clock, faults_between_ms(world, 1000, 60000),
				    update_units, mirror, 0);
	}
	/* The vote and the change of the tables take some 100 ms. */
	if (random_chance(&world->random_fault, 600))
		faults_add(world, faults_between_ms(world, 0, 150));
}

/* --- /var/lib/clogd --- */

static bool all_have_joined(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (world->nodes[id]->is_store_full)
			return false;
	return check_all_joined(world);
}

/* `since_us`: since when all have been members; 0: they are not. */
static void wait_for_all(void *context, uint64_t since_us)
{
	struct world *world = context;

	if (!all_have_joined(world))
		since_us = 0;
	else if (!since_us)
		since_us = world->clock.now_us;
	if (since_us && world->clock.now_us >= since_us + TOLD_US)
		world->reinstalled = 0;
	else
		clock_after(&world->clock, 100 * US_PER_MS, wait_for_all, world, since_us);
}

/* A node remembers a mirror again only when it has used it, which none can while the nodes cannot prove the newest leg. */
static void forget_rolled_back_mirror(struct mirror *mirror, const struct node *node)
{
	struct labels *labels = mirror->labels;

	if (!labels || !mirror->legs.exchanged)
		return;
	labels->reinstalled |= NODE_BIT(node->id);
	if (2 * (uint32_t)__builtin_popcount(labels->reinstalled) >=
	    mirror->world->settings.node_count)
		labels->needs_force = true;
}

/* A minority of the nodes at most, until all have met again: otherwise nobody may be left who remembers. */
void faults_reinstall(struct world *world)
{
	struct node *node = faults_any_node(world);
	uint32_t nodes = world->reinstalled | NODE_BIT(node->id);

	if (2 * (uint32_t)__builtin_popcount(nodes) >= world->settings.node_count)
		return;
	/* With a quorum device it may start alone, and then nobody has the evidence of can_be_verified(). */
	if (world->settings.quorum_device && has_wrong_names(node))
		return;
	COUNT(world, STORES_LOST);
	if (random_chance(&world->random_fault, 300))
		faults_run_kind(world, FAULT_BLACKOUT);
	faults_cut_power(node);
	store_lose(node);
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		forget_rolled_back_mirror(world->mirrors[i], node);
	if (!world->reinstalled)
		clock_after(&world->clock, 0, wait_for_all, world, 0);
	world->reinstalled = nodes;
}

static void store_has_room(void *context, uint64_t argument)
{
	struct node *node = context;

	(void)argument;
	TRACE(node->world, node->id, "/var/lib/clogd has room again");
	node->is_store_full = false;
}

void faults_fill_store(struct world *world)
{
	struct node *node = faults_any_node(world);

	TRACE(world, node->id, "/var/lib/clogd is full");
	COUNT(world, STORES_FULL);
	node->is_store_full = true;
	clock_after(&world->clock, faults_between_ms(world, 1000, 60000), store_has_room, node, 0);
}
