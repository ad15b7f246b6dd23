/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One function a kind of trouble. Each comes with its end. */
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/moments.h"
#include "tests/sim/node/node.h"
#include "tests/sim/runs/faults_internal.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/agent.h"
#include "tests/sim/users/hang_watch.h"
#include "tests/sim/users/segment.h"
#include "tests/sim/users/twin.h"
#include "tests/sim/world.h"

struct node *faults_any_node(struct world *world)
{
	return world->nodes[1 + random_below(&world->random_fault, world->settings.node_count)];
}

uint32_t faults_any_mirror(struct world *world)
{
	return (uint32_t)random_below(&world->random_fault, world->settings.mirror_count);
}

uint64_t faults_between_ms(struct world *world, uint64_t low, uint64_t high)
{
	return random_between(&world->random_fault, low, high) * US_PER_MS;
}

/* --- power --- */

static void power_returns(void *context, uint64_t argument)
{
	(void)argument;
	node_power_on(context);
}

void faults_cut_power(struct node *node)
{
	struct world *world = node->world;

	if (!node->is_on)
		return;
	node_power_off(node);
	clock_after(&world->clock, faults_between_ms(world, 4000, 40000), power_returns, node, 0);
}

static void cut_power_now(struct world *world, struct node *node)
{
	(void)world;
	faults_cut_power(node);
}

static enum moment any_moment(struct world *world, enum moment bad)
{
	return random_chance(&world->random_fault, 700) ? bad : MOMENT_ANY;
}

static void power_off(struct world *world)
{
	enum moment bad = random_chance(&world->random_fault, 700) ? MOMENT_TORN : MOMENT_UNEVEN;

	moment_wait(world, faults_any_node(world), any_moment(world, bad), cut_power_now);
}

static void blackout(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		faults_cut_power(world->nodes[id]);
}

/* --- the daemon --- */

static void daemon_returns(void *context, uint64_t power_epoch)
{
	struct node *node = context;

	if (node->power_epoch == power_epoch && node->daemon_wanted)
		node_start_daemon(node);
}

static void kill_daemon(struct node *node, uint64_t down_us)
{
	if (node->world->settings.fault_weights[FAULT_RECONNECT] &&
	    random_chance(&node->world->random_fault, 300))
		node_kill_daemon_and_standby(node);
	else
		node_kill_daemon(node);
	clock_after(&node->world->clock, down_us, daemon_returns, node, node->power_epoch);
}

static uint64_t down_time(struct world *world)
{
	return random_chance(&world->random_fault, 700) ? faults_between_ms(world, 10, 1500)
							: faults_between_ms(world, 1500, 20000);
}

static void kill_daemon_now(struct world *world, struct node *node)
{
	kill_daemon(node, down_time(world));
}

static void daemon_kill_one(struct world *world)
{
	moment_wait(world, faults_any_node(world), any_moment(world, MOMENT_BUSY), kill_daemon_now);
}

static void wait_for_stop(void *context, uint64_t power_epoch)
{
	struct node *node = context;

	if (node->power_epoch != power_epoch)
		return;
	if (node->daemon && node->daemon->stopping)
		clock_after(&node->world->clock, 200 * US_PER_MS, wait_for_stop, node, power_epoch);
	else
		daemon_returns(node, power_epoch);
}

static void stop_daemon(struct node *node)
{
	struct world *world = node->world;

	if (!node->daemon || node->daemon->stopping)
		return;
	daemon_stop(node->daemon);
	clock_after(&world->clock, faults_between_ms(world, 100, 5000), wait_for_stop, node,
		    node->power_epoch);
	/* systemd's patience */
	clock_after(&world->clock, 30 * US_PER_S, daemon_returns, node, node->power_epoch);
}

static void daemon_stop_one(struct world *world)
{
	stop_daemon(faults_any_node(world));
}

static void end_in_reconnect(struct node *node)
{
	struct world *world = node->world;
	uint64_t how = random_below(&world->random_fault, 5);

	if (world->is_healing || !node->daemon)
		return;
	if (how == 0)
		stop_daemon(node);
	else if (how == 1)
		daemon_overrun(node->daemon, faults_between_ms(world, 100, 8000));
	else
		kill_daemon(node, down_time(world));
}

static void break_reconnect(struct world *world)
{
	struct node *node = faults_any_node(world);

	if (!node->daemon)
		return;
	kill_daemon(node, faults_between_ms(world, 10, 1500));
	node->kernel->trap.type = ULOG_RESUME;
	node->kernel->trap.act = end_in_reconnect;
}

static void daemon_pause_one(struct world *world)
{
	struct node *node = faults_any_node(world);

	if (node->daemon)
		daemon_pause(node->daemon, random_chance(&world->random_fault, 800)
						   ? faults_between_ms(world, 20, 3000)
						   : faults_between_ms(world, 3000, 20000));
}

static void overrun_one(struct world *world)
{
	struct node *node = faults_any_node(world);
	uint32_t mirror = faults_any_mirror(world);

	if (!node->daemon)
		return;
	daemon_overrun(node->daemon, faults_between_ms(world, 100, 8000));
	/* What is lost for good is of tables that come and go. */
	if (random_chance(&world->random_fault, 400))
		admin_cycle(node, mirror, true);
	else if (random_chance(&world->random_fault, 500))
		admin_reload(node, mirror);
	else
		admin_remove(node, mirror, true);
}

static void all_daemons(struct world *world)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		kill_daemon(world->nodes[id], down_time(world));
}

static void storm_strikes(void *context, uint64_t strikes)
{
	struct node *node = context;

	if (!node->daemon || node->world->is_healing)
		return;
	kill_daemon(node, faults_between_ms(node->world, 1, 100));
	if (strikes > 1)
		clock_after(&node->world->clock, faults_between_ms(node->world, 5, 500),
			    storm_strikes, node, strikes - 1);
}

static void join_storm(struct world *world)
{
	uint64_t nodes = random_u64(&world->random_fault);

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (nodes & NODE_BIT(id))
			storm_strikes(world->nodes[id], random_between(&world->random_fault, 2, 6));
}

/* --- the network --- */

static void wire_returns(void *context, uint64_t argument)
{
	struct world *world = context;

	(void)argument;
	bus_heal(&world->bus);
}

static void partition_now(struct world *world, struct node *node)
{
	uint32_t nodes = (uint32_t)random_u64(&world->random_fault) & world->all_nodes;

	(void)node;

	if (nodes == 0 || nodes == world->all_nodes)
		return;
	bus_partition(&world->bus, nodes);
	TRACE(world, 0, "nodes %x are cut off", nodes >> 1);
	clock_after(&world->clock, faults_between_ms(world, 500, 20000), wire_returns, world, 0);
}

static void partition(struct world *world)
{
	moment_wait(world, NULL, any_moment(world, MOMENT_UNEVEN), partition_now);
}

static void freeze_now(struct world *world, struct node *node)
{
	uint64_t duration_us = faults_between_ms(world, 500, 20000);

	node_freeze(node, duration_us, random_chance(&world->random_fault, 500),
		    faults_between_ms(world, 0, 3000));
	clock_after(&world->clock, duration_us, wire_returns, world, 0);
}

static void freeze(struct world *world)
{
	moment_wait(world, faults_any_node(world), any_moment(world, MOMENT_BUSY), freeze_now);
}

static void device_is_reached(void *context, uint64_t argument)
{
	struct world *world = context;

	(void)argument;
	votes_show(&world->bus);
}

/* Those that have the votes lose power, or only the device. */
static void strike_quorate(struct world *world, struct node *node)
{
	uint32_t nodes = 0;

	(void)node;
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (bus_is_quorate(&world->bus, id))
			nodes |= NODE_BIT(id);
	if (random_chance(&world->random_fault, 300)) {
		votes_hide(&world->bus, nodes);
		clock_after(&world->clock, faults_between_ms(world, 2000, 20000), device_is_reached,
			    world, 0);
		return;
	}
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (nodes & NODE_BIT(id))
			faults_cut_power(world->nodes[id]);
}

static void wait_for_writes(void *context, uint64_t argument)
{
	struct world *world = context;
	uint32_t first = (uint32_t)random_below(&world->random_fault, world->settings.node_count);

	(void)argument;
	for (uint32_t i = 0; i < world->settings.node_count; i++) {
		uint32_t id = 1 + (first + i) % world->settings.node_count;

		if (!world->is_healing && bus_is_quorate(&world->bus, id)) {
			moment_wait(world, world->nodes[id], any_moment(world, MOMENT_TORN),
				    strike_quorate);
			return;
		}
	}
}

static void votes_move(struct world *world)
{
	uint32_t nodes = (uint32_t)random_u64(&world->random_fault) & world->all_nodes;

	if (nodes == 0 || nodes == world->all_nodes || bus_is_split(&world->bus))
		return;
	bus_partition(&world->bus, nodes);
	TRACE(world, 0, "nodes %x are cut off", nodes >> 1);
	clock_after(&world->clock, faults_between_ms(world, 2000, 8000), wait_for_writes, world, 0);
	clock_after(&world->clock, faults_between_ms(world, 10000, 40000), wire_returns, world, 0);
}

static void crash_corosync_now(struct world *world, struct node *node)
{
	node_crash_corosync(node, faults_between_ms(world, 500, 10000));
}

static void corosync(struct world *world)
{
	moment_wait(world, faults_any_node(world), any_moment(world, MOMENT_UNEVEN),
		    crash_corosync_now);
}

static void bus_is_quick_again(void *context, uint64_t argument)
{
	struct bus_node *node = context;

	(void)argument;
	node->is_slow = false;
}

static void slow_bus(struct world *world)
{
	struct bus_node *node = &world->bus.nodes[faults_any_node(world)->id];

	node->is_slow = true;
	clock_after(&world->clock, faults_between_ms(world, 500, 10000), bus_is_quick_again, node,
		    0);
}

static void netlink_is_good_again(void *context, uint64_t argument)
{
	struct world *world = context;

	(void)argument;
	world->netlink_loss_per_mille = 0;
}

static void netlink_loss(struct world *world)
{
	world->netlink_loss_per_mille = world->settings.netlink_loss_per_mille;
	clock_after(&world->clock, faults_between_ms(world, 500, 10000), netlink_is_good_again,
		    world, 0);
}

/* --- disks --- */

static void disk_is_good_again(void *context, uint64_t argument)
{
	struct disk *disk = context;

	(void)argument;
	disk->slow_factor = 1;
	for (uint32_t id = 1; id <= NODES_MAX; id++)
		disk->bad[id] = disk->bad_open[id] = false;
	faults_repair(disk->world);
}

static void slow_disk(struct world *world)
{
	struct disk *disk =
		mirror_any_log(world->mirrors[faults_any_mirror(world)], &world->random_fault);

	if (!disk)
		return;
	disk->slow_factor = (uint32_t)random_between(&world->random_fault, 10, 3000);
	clock_after(&world->clock, faults_between_ms(world, 500, 10000), disk_is_good_again, disk,
		    0);
}

static uint64_t outage(struct world *world)
{
	return faults_between_ms(world, 100, 8000) * world->settings.outage_factor;
}

static void bad_disk(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	struct disk *disk = mirror_any_log(mirror, &world->random_fault);
	uint32_t nodes = random_chance(&world->random_fault, 500)
				 ? world->all_nodes
				 : NODE_BIT(faults_any_node(world)->id);
	bool open_too = random_chance(&world->random_fault, 500);

	if (!disk || (world->settings.has_mild_faults && !mirror->settings.handle_errors))
		return;

	for (uint32_t id = 1; id <= NODES_MAX; id++)
		if (nodes & NODE_BIT(id)) {
			disk->bad[id] = true;
			disk->bad_open[id] = open_too;
		}
	clock_after(&world->clock, outage(world), disk_is_good_again, disk, 0);
}

static void path_is_good_again(void *context, uint64_t argument)
{
	struct legs *legs = context;

	(void)argument;
	legs_mend(legs);
	faults_repair(legs->world);
}

/* A kernel without handle_errors does not report writes that miss a leg, so no log could keep its legs equal. */
static void bad_path(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	uint32_t leg = 1;

	if (!mirror->settings.handle_errors)
		return;
	if (!world->settings.has_mild_faults)
		leg = mirror->definition
			      ->disks[random_below(&world->random_fault, mirror->legs.count)];
	mirror->legs.broken[faults_any_node(world)->id][leg] = true;
	clock_after(&world->clock, outage(world), path_is_good_again, &mirror->legs, 0);
}

static bool is_first_leg_spared(const struct mirror *mirror)
{
	if (!mirror->world->settings.has_mild_faults)
		return false;
	for (uint32_t region = 0; region < mirror->region_count; region++)
		if (legs_differ(&mirror->legs, region))
			return true;
	return false;
}

/* clogd gives it up on all nodes, and takes it back. */
static void leg_fails(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	uint32_t disks = mirror->legs.count + mirror->legs.spares;
	uint32_t leg = mirror->definition->disks[random_below(&world->random_fault, disks)];
	uint32_t first = is_first_leg_spared(mirror);
	uint32_t nodes = random_chance(&world->random_fault, 500)
				 ? world->all_nodes
				 : NODE_BIT(faults_any_node(world)->id);

	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (nodes & NODE_BIT(id)) {
			TRACE(world, id, "leg %u fails", leg > first ? leg : first);
			mirror->legs.broken[id][leg > first ? leg : first] = true;
		}
	/* Long enough for a spare, where there is one. */
	clock_after(&world->clock,
		    faults_between_ms(world, 200, mirror->legs.spares ? 150000 : 60000),
		    path_is_good_again, &mirror->legs, 0);
}

static uint32_t any_leg(struct world *world, const struct mirror *mirror)
{
	return mirror->definition->disks[random_below(&world->random_fault, mirror->legs.count)];
}

/* Several, so that a read or a copy meets one. */
static void spoil_sectors(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	uint32_t leg = any_leg(world, mirror);

	TRACE(world, 0, "leg %u gets unreadable sectors", leg);
	for (uint64_t count = random_between(&world->random_fault, 1, 8); count > 0; count--)
		mirror->legs.unreadable[leg][random_below(
			&world->random_fault, (uint64_t)mirror->region_count * BLOCKS_PER_REGION)] =
			true;
}

/* For less than disk-timeout, or for more. */
static void leg_hangs(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	uint32_t nodes = random_chance(&world->random_fault, 500)
				 ? world->all_nodes
				 : NODE_BIT(faults_any_node(world)->id);

	mirror->legs.hangs_in_driver =
		world->settings.own_target_nodes && random_chance(&world->random_fault, 500);
	hang_watch_cut_paths(mirror, nodes, any_leg(world, mirror));
	clock_after(&world->clock, faults_between_ms(world, 1000, 60000), path_is_good_again,
		    &mirror->legs, 0);
}

static void bad_flush(struct world *world)
{
	struct mirror *mirror = world->mirrors[faults_any_mirror(world)];
	bool spares_first =
		is_first_leg_spared(mirror) || (world->settings.has_mild_faults &&
						world->settings.fault_weights[FAULT_REPLACE] > 0);
	uint32_t leg =
		spares_first ? 1
			     : mirror->definition
				       ->disks[random_below(&world->random_io, mirror->legs.count)];

	if (!mirror->settings.handle_errors)
		return;
	mirror->legs.bad_flush[faults_any_node(world)->id][leg] = true;
	clock_after(&world->clock, outage(world), path_is_good_again, &mirror->legs, 0);
}

/* --- administration --- */

static void cycle(struct world *world)
{
	/* noflush: else a held write is answered with an error */
	admin_cycle(faults_any_node(world), faults_any_mirror(world), true);
}

static void reload(struct world *world)
{
	uint32_t mirror = faults_any_mirror(world);

	if (random_chance(&world->random_fault, 500))
		faults_reload_all(world, mirror);
	else
		admin_reload(faults_any_node(world), mirror);
}

static void grow(struct world *world)
{
	uint32_t index = faults_any_mirror(world);
	struct mirror *mirror = world->mirrors[index];
	uint32_t more = (uint32_t)random_between(&world->random_fault, 1, 24);

	if (mirror->region_count + more > REGIONS_MAX)
		return;
	mirror_resize(mirror, mirror->region_count + more);
	faults_reload_all(world, index);
}

static void shrink(struct world *world)
{
	uint32_t index = faults_any_mirror(world);
	struct mirror *mirror = world->mirrors[index];
	uint32_t less = (uint32_t)random_between(&world->random_fault, 1, 24);

	if (mirror->region_count <= less)
		return;
	mirror_resize(mirror, mirror->region_count - less);
	faults_reload_all(world, index);
}

static bool is_on_its_legs(const struct world *world, const struct mirror *mirror)
{
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;
		const struct mapped_device *device = kernel ? kernel->devices[mirror->index] : NULL;

		if (device && (!device->live || device->live->devices_id != mirror->devices_id ||
			       device->loaded))
			return false;
	}
	return mirror->devices_id == mirror->recorded_id;
}

/* The device that comes back was a leg before, so nobody may have it still. */
static void replace_leg(struct world *world)
{
	uint32_t index = faults_any_mirror(world);
	struct mirror *mirror = world->mirrors[index];

	if (!mirror->devices_id || !is_on_its_legs(world, mirror))
		return;
	mirror_replace_leg(mirror);
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		agent_change_legs(world->nodes[id], index);
}

static void remove_one(struct world *world)
{
	admin_remove(faults_any_node(world), faults_any_mirror(world), true);
}

static void status(struct world *world)
{
	admin_status(faults_any_node(world), faults_any_mirror(world));
}

static void next_segment(struct world *world)
{
	segment_move(world, faults_any_mirror(world));
}

static void same_uuid(struct world *world)
{
	twin_make(faults_any_node(world), faults_any_mirror(world));
}

static void (*const kinds[FAULT_KINDS])(struct world *world) = {
	[FAULT_POWER_OFF] = power_off,
	[FAULT_DAEMON_KILL] = daemon_kill_one,
	[FAULT_DAEMON_STOP] = daemon_stop_one,
	[FAULT_DAEMON_PAUSE] = daemon_pause_one,
	[FAULT_ALL_DAEMONS] = all_daemons,
	[FAULT_PARTITION] = partition,
	[FAULT_COROSYNC] = corosync,
	[FAULT_SLOW_BUS] = slow_bus,
	[FAULT_NETLINK_LOSS] = netlink_loss,
	[FAULT_SLOW_DISK] = slow_disk,
	[FAULT_BAD_DISK] = bad_disk,
	[FAULT_BAD_PATH] = bad_path,
	[FAULT_CYCLE] = cycle,
	[FAULT_RELOAD] = reload,
	[FAULT_GROW] = grow,
	[FAULT_REMOVE] = remove_one,
	[FAULT_STATUS] = status,
	[FAULT_JOIN_STORM] = join_storm,
	[FAULT_BLACKOUT] = blackout,
	[FAULT_SHRINK] = shrink,
	[FAULT_REPLACE] = replace_leg,
	[FAULT_SEGMENT] = next_segment,
	[FAULT_TWIN] = same_uuid,
	[FAULT_VOTES] = votes_move,
	[FAULT_BAD_FLUSH] = bad_flush,
	[FAULT_OVERRUN] = overrun_one,
	[FAULT_LEG] = leg_fails,
	[FAULT_RECONNECT] = break_reconnect,
	[FAULT_VANISH] = faults_vanish,
	[FAULT_NAMES] = faults_confuse_names,
	[FAULT_EXCHANGE] = faults_exchange,
	[FAULT_REINSTALL] = faults_reinstall,
	[FAULT_FULL_STORE] = faults_fill_store,
	[FAULT_OTHER_SIZE] = faults_give_other_size,
	[FAULT_REDEFINE] = faults_redefine,
	[FAULT_ROLLBACK] = faults_roll_back,
	[FAULT_LATE_LABEL] = faults_stall_labels,
	[FAULT_STEP] = faults_cut_power_at_step,
	[FAULT_SECTOR] = spoil_sectors,
	[FAULT_HANG] = leg_hangs,
	[FAULT_FREEZE] = freeze,
};

void faults_run_kind(struct world *world, enum fault_kind kind)
{
	kinds[kind](world);
}
