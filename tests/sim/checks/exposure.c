/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/checks/exposure.h"

#include "tests/sim/checks/check.h"
#include "tests/sim/checks/check_internal.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

/* Until the daemons have acted on what a node that has joined knows of the legs. */
#define TOLD_US (5 * US_PER_S)

static struct mirror_exposure *of_mirror(const struct mirror *mirror)
{
	return &mirror->world->checks->mirrors[mirror->index];
}

static struct node_exposure *of_node(const struct node *node)
{
	return &node->world->checks->nodes[node->id];
}

static struct mirror_set *live_table(const struct node *node, uint32_t mirror)
{
	return node->kernel && node->kernel->devices[mirror] ? node->kernel->devices[mirror]->live
							     : NULL;
}

/* --- regions --- */

static bool is_in_state(const struct mirror_set *set, uint32_t region, enum region_state state)
{
	return set && set->hash.regions[region] && set->hash.regions[region]->state == state;
}

static bool writes_without_log(const struct mirror_set *set)
{
	return set->log_failure && !set->errors_handled;
}

static bool is_busy_on(const struct node *node, uint32_t mirror, uint32_t region)
{
	return node->kernel && (node->kernel->leg_writes[mirror][region] ||
				mirror_set_is_copying(live_table(node, mirror), region));
}

static bool is_sound(const struct mirror *mirror, uint32_t region)
{
	const struct world *world = mirror->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (is_busy_on(world->nodes[id], mirror->index, region))
			return false;
	for (uint32_t i = region * BLOCKS_PER_REGION; i < (region + 1) * BLOCKS_PER_REGION; i++)
		if (!legs_all_have(&mirror->legs, i, mirror->blocks[i].acked))
			return false;
	return true;
}

static void expose_unsound(const struct mirror *mirror, uint32_t excuses)
{
	for (uint32_t region = 0; region < REGIONS_MAX; region++)
		if (!is_sound(mirror, region))
			of_mirror(mirror)->regions[region].excuses |= excuses;
}

/* What the node is writing now, or may write without asking. */
static void expose_marked(const struct node *node)
{
	for (uint32_t i = 0; i < node->world->settings.mirror_count; i++) {
		const struct mirror_set *set = live_table(node, i);

		for (uint32_t region = 0; set && region < set->region_count; region++)
			if (set->log->promised[region] || is_busy_on(node, i, region))
				exposure_write(set, region);
	}
}

void exposure_write(const struct mirror_set *set, uint32_t region)
{
	const struct node *node = set->kernel->node;
	struct region_exposure *exposure = &of_mirror(set->mirror)->regions[region];

	exposure->excuses |= of_node(node)->excuses | (set->excuses & EXCUSE_BIT(SAME_UUID));
	if (writes_without_log(set))
		exposure->excuses |= EXCUSE_BIT(ERRORS_IGNORED);
	if (set->excuses & EXCUSE_BIT(STANDBY_KILLED))
		exposure->interrupted_writers |= NODE_BIT(node->id);
	if (is_in_state(set, region, REGION_NOSYNC))
		exposure->excuses |= set->excuses & EXCUSE_BIT(FAILED_FLUSH);
	/* Two quorums have gone on with different legs, and only one of these will count when they meet. */
	if (of_mirror(set->mirror)->know_of_leg && !set->mirror->labels)
		exposure->excuses |= EXCUSE_BIT(FORGOTTEN_LEG);
	if (node->may_diverge)
		exposure->unfenced_writers |= NODE_BIT(node->id);
}

void exposure_copied(const struct mirror_set *set, uint32_t source, uint32_t leg, uint32_t block)
{
	const struct mirror *mirror = set->mirror;
	uint32_t *excuses = &of_mirror(mirror)->regions[block / BLOCKS_PER_REGION].excuses;

	if (!set->devices_id && source != set->leg_order[0])
		*excuses |= EXCUSE_BIT(OTHER_LEG);
	if (set->kernel->node->may_diverge && legs_have_given_up(&mirror->legs, source) &&
	    mirror->legs.content[leg][block] < mirror->blocks[block].acked)
		*excuses |= EXCUSE_BIT(UNFENCED_COPY);
}

void exposure_copy_is_overtaken(const struct mirror_set *set, uint32_t region)
{
	of_mirror(set->mirror)->regions[region].excuses |= EXCUSE_BIT(UNFENCED_COPY);
}

/* --- tables --- */

void exposure_flush_is_unnoticed(struct mirror_set *set)
{
	if (!set->hash.flush_failure || set->mirror->labels)
		return;
	set->excuses |= EXCUSE_BIT(FAILED_FLUSH);
	for (uint32_t region = 0; region < set->region_count; region++)
		if (is_in_state(set, region, REGION_NOSYNC))
			exposure_write(set, region);
}

void exposure_table_is_displaced(struct mirror_set *set)
{
	set->excuses |= EXCUSE_BIT(SAME_UUID);
	expose_marked(set->kernel->node);
}

bool exposure_resume_is_unheard(const struct kernel_log *log)
{
	const struct world *world = log->kernel->world;
	struct mirror_set *set = live_table(log->kernel->node, log->mirror->index);

	if (!world->settings.anchor_is_deaf ||
	    !(log->kernel->interrupted & 1U << log->mirror->index))
		return false;
	world->checks->leg_errors = world->counts.of[COUNT_LEG_ERRORS];
	if (set && set->log == log)
		set->excuses |= EXCUSE_BIT(STANDBY_KILLED);
	return true;
}

/* --- nodes --- */

void exposure_node_is_cut_off(const struct node *node)
{
	expose_marked(node);
}

void exposure_nodes_are_missed(const struct world *world, uint32_t nodes)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (nodes & NODE_BIT(id) && world->nodes[id]->is_on &&
		    world->nodes[id]->may_diverge)
			of_node(world->nodes[id])->is_left_behind = true;
}

static void hide_from(const struct node *node, const struct node *other)
{
	of_node(node)->excuses |= EXCUSE_BIT(UNSEEN_NODE);
	of_node(node)->strangers |= NODE_BIT(other->id);
	expose_marked(node);
}

void exposure_node_is_unseen(const struct node *node, const struct node *founder)
{
	hide_from(node, founder);
	if (!bus_in_one_ring(&node->world->bus, node->id, founder->id))
		hide_from(founder, node);
}

static bool has_strangers(const struct node *node)
{
	const struct world *world = node->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (of_node(node)->strangers & NODE_BIT(id) && world->nodes[id]->is_on &&
		    !bus_in_one_ring(&world->bus, id, node->id))
			return true;
	return false;
}

/* The node cannot tell the others any more what it has written, so its return does not end the exposure. */
static void keep_exposed(const struct node *node, uint32_t excuses)
{
	for (uint32_t i = 0; i < node->world->settings.mirror_count; i++)
		for (uint32_t region = 0; region < REGIONS_MAX; region++) {
			struct region_exposure *exposure =
				&node->world->checks->mirrors[i].regions[region];

			if (exposure->unfenced_writers & NODE_BIT(node->id))
				exposure->excuses |= excuses & EXCUSE_BIT(UNFENCED_WRITER);
			if (exposure->interrupted_writers & NODE_BIT(node->id))
				exposure->excuses |= excuses & EXCUSE_BIT(STANDBY_KILLED);
		}
}

void exposure_node_is_back(const struct node *node)
{
	const struct world *world = node->world;
	struct node_exposure *own = of_node(node);

	/* The resync after an interrupted reconnect repairs everything, unless a leg has failed before. */
	if (world->counts.of[COUNT_LEG_ERRORS] != world->checks->leg_errors)
		keep_exposed(node, EXCUSE_BIT(STANDBY_KILLED));
	if (own->is_left_behind && own->has_lost_daemon)
		keep_exposed(node, EXCUSE_BIT(UNFENCED_WRITER));
	own->is_left_behind = own->has_lost_daemon = false;
	if (!node->kernel || !has_strangers(node))
		own->excuses = own->strangers = 0;
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		struct mirror_set *set = live_table(node, i);

		if (set)
			set->excuses &= ~EXCUSE_BIT(STANDBY_KILLED);
		for (uint32_t region = 0; region < REGIONS_MAX; region++) {
			struct region_exposure *exposure =
				&world->checks->mirrors[i].regions[region];

			exposure->unfenced_writers &= ~NODE_BIT(node->id);
			exposure->interrupted_writers &= ~NODE_BIT(node->id);
		}
	}
}

void exposure_daemon_ended(const struct node *node)
{
	const struct world *world = node->world;

	of_node(node)->has_lost_daemon = node->may_diverge;
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		const struct disk *disk = world->mirrors[i]->log_disk;
		struct mirror_set *set = live_table(node, i);

		if (set && node->is_on)
			exposure_flush_is_unnoticed(set);
		if (disk && disk_awaits_rewrite_in_vain(disk))
			exposure_late_write_stays(disk);
	}
}

void exposure_power_fails(const struct node *node)
{
	of_node(node)->has_lost_daemon = true;
	keep_exposed(node, EXCUSE_BIT(STANDBY_KILLED));
	exposure_node_is_back(node);
}

/* --- the cluster --- */

void exposure_late_write_stays(const struct disk *disk)
{
	for (uint32_t region = 0; region < REGIONS_MAX; region++)
		if (disk_is_late(disk, region))
			of_mirror(disk->mirror)->regions[region].excuses |=
				EXCUSE_BIT(LATE_LOG_WRITE);
}

void exposure_quorum_moved(struct world *world)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		expose_unsound(world->mirrors[i], EXCUSE_BIT(QUORUM_MOVED));
}

void exposure_change_is_forgotten(const struct mirror *mirror, uint32_t absent, bool of_leg)
{
	expose_unsound(mirror, of_leg ? EXCUSE_BIT(FORGOTTEN_LEG) : EXCUSE_BIT(FORGOTTEN_LOG));
	if (!of_leg)
		return;
	of_mirror(mirror)->know_of_leg = absent;
	of_mirror(mirror)->untold_us = mirror->world->clock.now_us;
}

void exposure_to_stalled_release(struct world *world, bool is_exposed)
{
	world->checks->excuses &= ~EXCUSE_BIT(OLD_RELEASE_WAITS);
	world->checks->excuses |= is_exposed ? EXCUSE_BIT(OLD_RELEASE_WAITS) : 0;
}

static void expire_forgotten_leg(const struct mirror *mirror)
{
	const struct world *world = mirror->world;
	struct mirror_exposure *exposure = of_mirror(mirror);
	bool is_told = false;

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (exposure->know_of_leg & NODE_BIT(id) && world->nodes[id]->daemon &&
		    world->nodes[id]->daemon->decides)
			is_told = true;
	if (!is_told)
		exposure->untold_us = world->clock.now_us;
	else if (world->clock.now_us - exposure->untold_us > TOLD_US)
		exposure->know_of_leg = 0;
}

/* A write that no log has a mark of may still be lost by the cache of one leg. */
static uint32_t until_flushed(const struct mirror *mirror, uint32_t region)
{
	return legs_are_flushed(&mirror->legs, region) ? 0 : EXCUSE_BIT(ERRORS_IGNORED);
}

static void expire_region(const struct mirror *mirror, uint32_t region)
{
	struct region_exposure *exposure = &of_mirror(mirror)->regions[region];
	uint32_t expired;

	if (!exposure->excuses || !is_sound(mirror, region))
		return;
	expired = exposure->excuses & ~until_flushed(mirror, region);
	if (!expired)
		return;
	exposure->excuses &= ~expired;
	exposure->expired = expired;
	exposure->expired_us = mirror->world->clock.now_us;
}

void exposure_expire(struct world *world)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		expire_forgotten_leg(world->mirrors[i]);
		for (uint32_t region = 0; region < REGIONS_MAX; region++)
			expire_region(world->mirrors[i], region);
	}
}

/* --- what applies to a violation --- */

static uint32_t of_region(const struct mirror *mirror, uint32_t region)
{
	const struct region_exposure *exposure = &of_mirror(mirror)->regions[region];

	return exposure->excuses | (exposure->unfenced_writers ? EXCUSE_BIT(UNFENCED_WRITER) : 0) |
	       (exposure->interrupted_writers ? EXCUSE_BIT(STANDBY_KILLED) : 0);
}

/* Of a table that reads a leg which the others have given up. */
static uint32_t of_old_leg(const struct mirror_set *set)
{
	const struct node *node = set->kernel->node;
	uint32_t excuses =
		set->excuses & (EXCUSE_BIT(OUTDATED_TABLE) | EXCUSE_BIT(RESUMED_DURING_CHANGE) |
				EXCUSE_BIT(PARTITIONED_READER));

	/* The reads of a labelled mirror are resumed only beside a table that was accepted. */
	if (set->mirror->labels)
		excuses &= EXCUSE_BIT(PARTITIONED_READER);
	if ((node->may_diverge || !bus_is_quorate(&node->world->bus, node->id)) &&
	    !node->world->settings.fencing)
		excuses |= EXCUSE_BIT(PARTITIONED_READER);
	return of_mirror(set->mirror)->know_of_leg ? EXCUSE_BIT(FORGOTTEN_LEG) : excuses;
}

static uint32_t of_read(const struct violation *violation)
{
	const struct mirror_set *set = violation->set;
	uint32_t excuses = of_region(set->mirror, violation->region);

	if (legs_have_given_up(&set->mirror->legs, violation->leg) ||
	    violation->leg == LEG_STRANGER || violation->leg == set->mirror->exchanged ||
	    (violation->leg == set->leg_order[0] &&
	     violation->leg != mirror_set_right_disk(set, 0)))
		excuses |= of_old_leg(set);
	if (violation->leg == set->leg_order[0])
		return excuses;
	if (!set->devices_id)
		excuses |= EXCUSE_BIT(OTHER_LEG);
	else if (set->log->has_reconnected && !set->in_sync)
		excuses |= EXCUSE_BIT(RESTART_IN_RESYNC);
	return excuses;
}

static uint32_t of_mark(const struct violation *violation)
{
	const struct mirror_set *set = violation->set;
	const struct node *node = set->kernel->node;
	uint32_t excuses = of_node(node)->excuses | (set->excuses & EXCUSE_BIT(SAME_UUID));

	if (of_node(node)->is_left_behind)
		excuses |= EXCUSE_BIT(UNFENCED_WRITER);
	if (set->mirror->log_disk && disk_is_late(set->mirror->log_disk, violation->region))
		excuses |= EXCUSE_BIT(LATE_LOG_WRITE);
	return excuses;
}

static uint32_t of_comparison(const struct violation *violation)
{
	const struct mirror *mirror = violation->mirror;
	uint32_t region = violation->region;
	const struct region_exposure *exposure = &of_mirror(mirror)->regions[region];
	/* The verdict comes later than the reads, and the region may have become sound in between. */
	uint32_t excuses = exposure->expired_us > violation->since_us ? exposure->expired : 0;

	/* A kernel writes the region to one leg since a flush failed, and its daemon has yet to notice. */
	for (uint32_t id = 1; id <= mirror->world->settings.node_count; id++) {
		const struct mirror_set *set = live_table(mirror->world->nodes[id], mirror->index);

		if (is_in_state(set, region, REGION_NOSYNC) && set->hash.flush_failure &&
		    !mirror->labels)
			excuses |= EXCUSE_BIT(FAILED_FLUSH);
	}
	return excuses;
}

static uint32_t of_error(const struct violation *violation)
{
	const struct mirror_set *set = violation->set;

	if (set->own)
		return 0;
	if (!mirror_set_any_valid(set) || violation->has_no_leg_left)
		return EXCUSE_BIT(EACH_LEG_FAILED);
	return violation->is_first_leg_only ? EXCUSE_BIT(FIRST_LEG_IN_RESYNC) : 0;
}

uint32_t exposure_of(struct world *world, const struct violation *violation)
{
	const struct mirror_set *set = violation->set;

	switch (violation->kind) {
	case VIOLATION_STALE_READ:
		return of_read(violation);
	case VIOLATION_LOST_WRITE:
	case VIOLATION_LEGS_DIFFER:
		return of_region(violation->mirror, violation->region);
	case VIOLATION_COMPARISON:
		return of_region(violation->mirror, violation->region) | of_comparison(violation);
	case VIOLATION_MARK_UNKNOWN:
	case VIOLATION_MARK_NOT_ON_DISK:
		return of_mark(violation);
	case VIOLATION_OLD_FIRST_LEG:
		return of_old_leg(set);
	case VIOLATION_IO_ERROR:
		return world->healthy_since_us ? 0 : of_error(violation);
	default:
		return 0;
	}
}
