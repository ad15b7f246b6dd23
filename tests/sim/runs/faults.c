/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/runs/faults.h"

#include <string.h>

#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/commands.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/agent.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/world.h"

static enum fault_kind draw_kind(struct world *world)
{
	uint64_t sum = 0, dice;

	for (int kind = 0; kind < FAULT_KINDS; kind++)
		sum += world->settings.fault_weights[kind];
	if (sum == 0)
		return FAULT_KINDS;
	dice = random_below(&world->random_fault, sum);
	for (int kind = 0; kind < FAULT_KINDS; kind++) {
		if (dice < world->settings.fault_weights[kind])
			return (enum fault_kind)kind;
		dice -= world->settings.fault_weights[kind];
	}
	return FAULT_KINDS;
}

void fault_make(struct world *world, enum fault_kind kind)
{
	TRACE(world, 0, "fault: %s", fault_name(kind));
	faults_run_kind(world, kind);
}

static void next_fault(void *context, uint64_t argument)
{
	struct world *world = context;
	enum fault_kind kind;

	(void)argument;
	if (world->is_healing)
		return;
	kind = draw_kind(world);
	if (kind == FAULT_KINDS)
		return;

	fault_make(world, kind);
	clock_after(&world->clock,
		    1000 + random_delay(&world->random_fault, world->settings.fault_interval_us),
		    next_fault, world, 0);
}

static void further_fault(void *context, uint64_t argument)
{
	struct world *world = context;

	(void)argument;
	if (!world->is_healing)
		fault_make(world, draw_kind(world));
}

void faults_add(struct world *world, uint64_t delay_us)
{
	clock_after(&world->clock, delay_us, further_fault, world, 0);
}

void faults_start(struct world *world)
{
	clock_after(&world->clock, random_delay(&world->random_fault, 10 * US_PER_S), next_fault,
		    world, 0);
}

void faults_reload_all(struct world *world, uint32_t mirror)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		admin_reload(world->nodes[id], mirror);
}

/*
 * A leg that fails while the mirror comes into sync for the first time is forgotten by the kernel (reset_ms_flags() in
 * do_recovery()), and the write that met it is held: only its region, out of sync for good, shows an administrator where.
 */
static bool wants_new_table(const struct mirror *mirror, const struct mirror_set *set)
{
	return set->log_failure || set->leg_failure || set->log->failures ||
	       !list_is_empty(&set->holds) || set->region_count != mirror->region_count;
}

static void reboot(struct node *node)
{
	node_power_off(node);
	node_power_on(node);
	if (node->world->healthy_since_us)
		node->world->healthy_since_us = node->world->clock.now_us;
}

void faults_reboot_stopped(struct world *world)
{
	for (uint32_t id = 1; world->settings.quorum_device && id <= world->settings.node_count;
	     id++)
		if (world->nodes[id]->must_reboot)
			reboot(world->nodes[id]);
}

/* All else about a labelled mirror is up to clogd. */
static void repeat_growth(struct node *node, struct mirror *mirror)
{
	const struct disk_set *set = node->kernel->disk_sets[mirror->index];

	if (set && set->shape.size_sectors <
			   (uint64_t)mirror->region_count * mirror->settings.region_size_sectors)
		(void)redefine_grow(node, mirror, mirror->region_count);
}

/* Once its name is right again. */
static bool has_wrong_spare(const struct mirror_set *set)
{
	const struct definition *definition = set->definition;
	uint32_t node = set->kernel->node->id;

	for (uint8_t place = definition->count - definition->spares; place < definition->count;
	     place++)
		if (san_disk_at(&set->mirror->san, node, set->devices.numbers[place]) ==
			    LEG_STRANGER &&
		    set->mirror->san.names[node][definition->disks[place]] != LEG_STRANGER)
			return true;
	return false;
}

struct doubtful {
	const struct mirror *mirror;
	int place; /* -1: none */
};

static void find_doubtful_leg(void *context, const struct engine_log_status *log)
{
	struct doubtful *doubtful = context;
	const struct mirror *mirror = doubtful->mirror;

	if (strcmp(log->uuid, mirror->uuid) != 0 || log->leg_count != mirror->definition->count)
		return;
	for (size_t place = 0; place < log->leg_count; place++)
		if (*log->legs[place].obstacle &&
		    disks_label_names_former_legs(mirror, mirror->definition->disks[place]))
			doubtful->place = (int)place;
}

/* clogd cannot tell such a disk from one that has diverged. The administrator does what the status advises. */
static void return_doubtful_leg(struct daemon *daemon, const struct mirror *mirror)
{
	struct doubtful doubtful = {mirror, -1};

	engine_status_logs(daemon->engine, &doubtful, find_doubtful_leg);
	if (doubtful.place >= 0)
		(void)engine_set_leg_offline(daemon->engine, daemon_now_ms(daemon), mirror->uuid,
					     (unsigned int)doubtful.place, false);
}

/*
 * Only a node that has failed since had saved that a disk was added, and the administrator has labelled it again, for another
 * command. The mirror now lacks a disk that never had data, and reports it as failed. True: it is being taken out.
 */
static bool drop_relabelled_disk(struct node *node, struct mirror *mirror)
{
	const struct disk_set *set = node->kernel->disk_sets[mirror->index];

	if (node->id != 1 || !set || set->shape.devices_id != mirror->definition->devices_id)
		return false;
	for (uint8_t place = 0; place < mirror->definition->count; place++) {
		uint32_t disk = mirror->definition->disks[place];
		bool is_spare = place >= set->shape.count - set->shape.spares;

		/* Of two commands that label a disk at once, the first may write last. */
		if (!san_is_member(&mirror->san, disk) ||
		    disk_set_place_of(set, mirror->labels->given_ids[disk]) >= 0 ||
		    disk_set_place_of(set, mirror->labels->areas[disk].label.header.id) >= 0)
			continue;
		TRACE(node->world, node->id, "disk %u has another label, and is taken out", disk);
		(void)commands_start_leg(
			node, mirror,
			(struct leg_command){.action = is_spare ? LEG_REMOVE : LEG_REPLACE,
					     .disk = disk,
					     .new_disk = redefine_free_disk(mirror)});
		return true;
	}
	return false;
}

/* clogd repairs all that has failed. What is left is a table that it has refused, or that has another size. */
static bool correct_table(struct node *node, const struct mapped_device *device)
{
	struct mirror *mirror = device->mirror;

	if (mirror->commands)
		return true;
	if (mirror->labels && node->world->is_healing && node->daemon) {
		return_doubtful_leg(node->daemon, mirror);
		if (drop_relabelled_disk(node, mirror))
			return true;
	}
	if (!mirror_set_has_wrong_disk(device->live) && !has_wrong_spare(device->live) &&
	    node->kernel->saved.of[SAVED_SUSPENDED][mirror->index].count < 2 &&
	    redefine_is_left_to_clogd(device))
		return device->live->region_count != mirror->region_count;
	if (mirror->labels) {
		repeat_growth(node, mirror);
		return true;
	}
	if (node->world->is_healing)
		redefine_update_units(mirror);
	admin_reload(node, mirror->index);
	return true;
}

static bool repair(struct node *node, uint32_t index)
{
	struct mapped_device *device = node->kernel->devices[index];

	if (!device || !device->live)
		return false;
	if (device->is_changing)
		return true;
	if (node->world->settings.replaces_legs)
		return correct_table(node, device);
	if (agent_is_needed(node, device)) {
		agent_change_legs(node, index);
		return true;
	}
	if (!wants_new_table(node->world->mirrors[index], device->live))
		return false;
	if (!device->administration.held)
		admin_reload(node, index);
	return true;
}

bool faults_repair(struct world *world)
{
	bool any = false;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		struct node *node = world->nodes[id];

		for (uint32_t i = 0; i < world->settings.mirror_count && node->kernel; i++)
			any = repair(node, i) || any;
	}
	return any;
}

static void heal_mirror(struct world *world, struct mirror *mirror)
{
	legs_mend(&mirror->legs);
	memset(mirror->legs.unreadable, 0, sizeof(mirror->legs.unreadable));
	san_return(&mirror->san);
	san_mend_names(&mirror->san);
	for (uint32_t disk = SAN_LOG; disk < SAN_DISKS; disk++) {
		struct disk *log = mirror_log(mirror, disk);

		if (!log)
			continue;
		for (uint32_t id = 1; id <= world->settings.node_count; id++)
			log->bad[id] = log->bad_open[id] = false;
		log->slow_factor = 1;
	}
}

void faults_mend_disks(struct world *world)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		heal_mirror(world, world->mirrors[i]);
}

void faults_heal(struct world *world)
{
	TRACE(world, 0, "nothing hurts any more");
	world->is_healing = true;
	world->netlink_loss_per_mille = 0;
	faults_mend_disks(world);
	bus_heal(&world->bus);
	votes_show(&world->bus);
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		struct node *node = world->nodes[id];

		world->bus.nodes[id].is_slow = false;
		node->daemon_wanted = true;
		node->is_store_full = false;
		for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
			if (node->is_on && !node->has_device[i])
				admin_create(node, i);
			node->has_device[i] = true;
		}
		if (!node->is_on)
			node_power_on(node);
		if (node->daemon && node->daemon->is_switched_off)
			daemon_kill(node->daemon);
		node_start_daemon(node);
	}
}
