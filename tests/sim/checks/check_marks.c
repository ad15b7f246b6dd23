/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A FLUSH that was answered is a promise: the marked regions are dirty on the
 * log device and in every replica until the CLEAR is sent.
 */
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel_log.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/in_place_helper.h"
#include "tests/sim/world.h"

/* NULL also for a mirror that has one leg left: what its log says of two is worth nothing, and nobody reads it. */
static const struct kernel_log *live_log(const struct node *node, uint32_t mirror)
{
	const struct mapped_device *device;

	if (!node || !node->is_on)
		return NULL;
	device = node->kernel->devices[mirror];
	return device && device->live && !mirror_set_has_one_leg(device->live) ? device->live->log
									       : NULL;
}

/* A copy on a leg counts until that node has heard that the leg is dropped. That of a returning leg is believed only by its table. */
static bool keeps_copy(const struct node *node, const struct mirror_set *set, uint32_t leg)
{
	const struct legs_entry entry = store_heard_entry(node, set->mirror->index);
	int place = definition_place_of(mirror_definition(set->mirror, entry.configured_id), leg);

	if (!san_is_member(&set->mirror->san, leg) ||
	    (entry.epoch && (place < 0 || !legs_uses(&entry.layout, (uint8_t)place))))
		return false;
	if (entry.returning && entry.layout.devices_id != set->devices_id &&
	    !legs_is_complete(&entry.layout, (uint8_t)place))
		return false;
	for (uint32_t i = 0; i < set->leg_count; i++)
		if (set->leg_order[i] == leg)
			return true;
	return false;
}

/* Such a table has its log there, or a copy of it. The daemons may have given that up. */
static bool has_log_on(const struct node *node, const struct mirror *mirror, uint32_t log)
{
	const struct mirror_set *set =
		live_log(node, mirror->index) ? node->kernel->devices[mirror->index]->live : NULL;

	if (!set || mirror_set_has_log_in_memory(set))
		return false;
	return definition_has_log_on_legs(set->definition)
		       ? keeps_copy(node, set, log)
		       : set->definition->disks[LEGS_LOG_PLACE] == SAN_LOG + log;
}

/* The daemon takes the region for clean. */
static void check_unmarked(const struct daemon *daemon, const struct mirror *mirror,
			   uint32_t region)
{
	struct world *world = daemon->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel_log *log = live_log(world->nodes[id], mirror->index);

		if (log && log->promised[region])
			check_violated(world,
				       &(struct violation){
					       .kind = VIOLATION_MARK_UNKNOWN,
					       .set = log->kernel->devices[mirror->index]->live,
					       .region = region},
				       "region %u of %s is clean to node %u, node %u has it marked",
				       region, mirror->uuid, daemon->node->id, id);
	}
}

static void check_bits(const struct disk *disk, const struct kernel_log *log, uint32_t node,
		       const char *when)
{
	/* A node that has not left the former legs yet may go on marking. */
	if (disk->is_of_one_leg)
		return;
	for (uint32_t region = 0; region < log->region_count; region++) {
		if (!log->promised[region])
			continue;
		COUNT(disk->world, PROMISES);
		if (disk_has_in_slot(disk, region))
			COUNT(disk->world, IN_SLOT);
		if (disk_says_clean(disk, region))
			check_violated(
				disk->world,
				&(struct violation){
					.kind = VIOLATION_MARK_NOT_ON_DISK,
					.set = log->kernel->devices[log->mirror->index]->live,
					.region = region},
				"%s: region %u of %s is clean on the log device, node %u has it "
				"marked",
				when, region, disk->mirror->uuid, node);
	}
}

void check_flushed(struct kernel_log *log)
{
	const struct node *node = log->kernel->node;

	for (uint32_t i = 0; i < LEG_DEVICES; i++)
		if (has_log_on(node, log->mirror, i))
			check_bits(log->mirror->logs[i], log, node->id, "FLUSH answered");
}

void check_disk(struct disk *disk)
{
	const struct mirror *mirror = disk->mirror;

	for (uint32_t id = 1; id <= disk->world->settings.node_count; id++) {
		const struct node *node = disk->world->nodes[id];

		for (uint32_t i = 0; i < LEG_DEVICES; i++)
			if (mirror->logs[i] == disk && has_log_on(node, mirror, i))
				check_bits(disk, live_log(node, mirror->index), id,
					   "a write has landed");
	}
}

/*
 * Has this daemon seen all that was ordered, is there nothing on its way, and is it sure of its quorum? While it is not
 * it hands out nothing, and has not read yet what only a dead writer had marked.
 */
static bool is_current(const struct world *world, const struct daemon *daemon)
{
	if (!bus_is_caught_up(&world->bus, daemon->node->id) ||
	    !bus_is_quorate(&world->bus, daemon->node->id))
		return false;
	for (int source = 0; source < SOURCES; source++)
		if (daemon->queues[source].count)
			return false;
	return world->bus.nodes[daemon->node->id].joined && daemon_is_quorate(daemon);
}

static void check_region(struct world *world, struct daemon *daemon, const struct kernel_log *log,
			 uint32_t region)
{
	const struct mirror *mirror = log->mirror;

	if (daemon_probe_clean(daemon, mirror->uuid, log->luid, region) != 1)
		return;
	check_unmarked(daemon, mirror, region);
	COUNT(world, PROBED_CLEAN);

	if (legs_differ(&mirror->legs, region)) {
		char what[96];

		snprintf(what, sizeof(what), "region %u of %s is clean to node %u", region,
			 mirror->uuid, daemon->node->id);
		check_legs_differ(mirror, region, what);
	}
	if (legs_would_differ(&mirror->legs, region))
		check_violated(
			world,
			&(struct violation){
				.kind = VIOLATION_LEGS_DIFFER, .mirror = mirror, .region = region},
			"region %u of %s is clean to node %u, and would not be the same on all "
			"legs had they lost their power",
			region, mirror->uuid, daemon->node->id);
}

struct served {
	struct mirror *mirror;
	uint64_t luid; /* of the live table */
	bool is_refused;
	bool is_attached;
};

static bool has_active(const struct engine_log_status *log, uint64_t luid)
{
	for (size_t i = 0; i < log->instance_count; i++)
		if (log->instances[i].luid == luid &&
		    strcmp(log->instances[i].state, "active") == 0)
			return true;
	return false;
}

static void take_devices(void *context, const struct engine_log_status *log)
{
	struct served *served = context;

	if (strcmp(log->uuid, served->mirror->uuid) != 0)
		return;
	served->is_refused = strcmp(log->state, "refused") == 0;
	served->is_attached = has_active(log, served->luid);
	served->mirror->legs.devices_id = log->devices_id;
}

/* The state speaks of the legs of those that have the log; a node that has others is refused. */
static bool is_served(const struct daemon *daemon, struct mirror *mirror, uint64_t luid)
{
	struct served served = {.mirror = mirror, .luid = luid};

	if (mirror->devices_id)
		engine_status_logs(daemon->engine, &served, take_devices);
	if (!mirror->world->settings.replaces_legs)
		return !served.is_refused;
	/* The daemon gives all tools the administrator's number. */
	mirror->legs.devices_id =
		in_place_helper_read_id(daemon->node->kernel->devices[mirror->index]->live);
	/* Of a table whose RESUME it has not heard it says what is true of the others' legs. */
	return served.is_attached;
}

static void check_replica(struct world *world, struct daemon *daemon)
{
	for (uint32_t i = 0; i < world->settings.mirror_count; i++) {
		const struct kernel_log *log = live_log(daemon->node, i);

		if (!log || daemon->node->kernel->devices[i]->suspended ||
		    !is_served(daemon, world->mirrors[i], log->luid))
			continue;
		for (uint32_t region = 0; region < log->region_count && !world->failed; region++)
			check_region(world, daemon, log, region);
	}
}

struct known {
	uint64_t luid;
	uint32_t node;
	uint32_t writer; /* of the log device; 0: none */
	bool is_known;
};

static void look_for_instance(void *context, const struct engine_log_status *log)
{
	struct known *known = context;

	if (!has_active(log, known->luid))
		return;
	known->writer = log->writer;
	/* What it told when it came back waits for a device that works. */
	known->is_known = log->health != 'D';
	/* Its marks of before are not known yet: a suspend is to come. */
	for (size_t i = 0; i < log->unheard_count; i++)
		if (log->unheard[i] == known->node)
			known->is_known = false;
}

static bool is_writer_current(const struct daemon *daemon, uint32_t writer)
{
	const struct world *world = daemon->world;

	return writer == 0 ||
	       (world->nodes[writer]->daemon && is_current(world, world->nodes[writer]->daemon));
}

static bool any_log_hangs(const struct mirror *mirror)
{
	for (uint32_t i = 0; i < LEG_DEVICES && definition_has_log_on_legs(mirror->definition); i++)
		if (mirror->logs[i] && disk_hangs(mirror->logs[i]))
			return true;
	return disk_hangs(mirror->log_disk);
}

/* Has the kernel met this daemon, with all that it has, and has the log device? */
static bool knows_kernel(const struct daemon *daemon)
{
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		const struct kernel_log *log = live_log(daemon->node, i);
		struct known known = {.luid = log ? log->luid : 0, .node = daemon->node->id};

		if (log)
			engine_status_logs(daemon->engine, &known, look_for_instance);
		if (log && !known.is_known)
			return false;
		/* What it told waits for the write before, and for a writer that hangs. */
		if (log && log->mirror->log_disk &&
		    (any_log_hangs(log->mirror) || !is_writer_current(daemon, known.writer)))
			return false;
	}
	return true;
}

/* A node is in step again when its daemon has been a member long enough to have told its marks. */
static void end_divergence(struct world *world, struct node *node, bool current)
{
	if (!node->daemon)
		return;
	if (!current || !knows_kernel(node->daemon))
		node->daemon->joined_since_us = 0;
	else if (!node->daemon->joined_since_us)
		node->daemon->joined_since_us = world->clock.now_us;
	else if (world->clock.now_us - node->daemon->joined_since_us > 2 * US_PER_S)
		node_is_back(node);
}

void check_replicas(struct world *world)
{
	bool current[NODES_MAX + 1] = {false};

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		struct daemon *daemon = world->nodes[id]->daemon;

		current[id] = daemon && is_current(world, daemon);
		end_divergence(world, world->nodes[id], current[id]);
	}
	for (uint32_t id = 1; id <= world->settings.node_count && !world->failed; id++)
		if (current[id]) {
			check_replica(world, world->nodes[id]->daemon);
			check_missing_legs(world->nodes[id]->daemon);
		}
	for (uint32_t i = 0; i < world->settings.mirror_count; i++)
		check_first_legs(world->mirrors[i]);
}
