/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/redefine.h"

#include <stdio.h>
#include <string.h>

#include "cluster/state/label/auto_repair.h"
#include "cluster/state/record/redefine.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/labels/helper.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/users/legs_look.h"
#include "tests/sim/world.h"

#define VOTE_MS  10000
#define POLL_US  (50 * US_PER_MS)
#define AGAIN_US (500 * US_PER_MS)
#define TRIES    20

/* --- the command --- */

struct request {
	struct node *node;
	struct daemon *daemon;
	struct mirror *mirror;
	const struct definition *base;
	struct definition next;
	const struct definition *proposed; /* the same with a number, or NULL */
	bool keeps_disks, is_automatic;
	uint32_t region_count;
	uint32_t tries;
	struct proposal_status status; /* of the present try */
	struct proposal_status outcome;
};

static void propose(struct request *request)
{
	struct mirror *mirror = request->mirror;
	/* A number that was voted on in vain may count as a former one. */
	const struct definition *next =
		request->proposed && (request->keeps_disks || !request->status.serial)
			? request->proposed
			: mirror_add_definition(mirror, request->next);
	struct proposal proposal = {
		.kind = PROPOSAL_REDEFINE,
		.timeout_ms = VOTE_MS,
		.is_automatic = request->is_automatic,
		.redefinition = {.base_id = request->base->devices_id,
				 .shape = san_shape(&mirror->san, next, request->region_count),
				 .has_labels = mirror->labels},
	};

	TRACE(mirror->world, request->node->id,
	      "proposes number %u for %s: %u regions, %u of disks %u %u %u %u with %u spares, log "
	      "%u",
	      next->devices_id, mirror->uuid, request->region_count, next->count, next->disks[0],
	      next->disks[1], next->disks[2], next->disks[3], next->spares,
	      next->disks[LEGS_LOG_PLACE]);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		int source = next->disks[place] == SAN_NONE
				     ? -1
				     : definition_place_of(request->base, next->disks[place]);

		proposal.redefinition.sources[place] = source < 0 ? DISK_IS_NEW : (uint8_t)source;
	}
	request->tries++;
	request->proposed = next;
	engine_propose(request->daemon->engine, daemon_now_ms(request->daemon), mirror->uuid,
		       &proposal, &request->status);
	daemon_settle(request->daemon);
}

static void end(struct request *request)
{
	struct world *world = request->mirror->world;

	TRACE(world, request->node->id, "the proposal for %s ends in state %d: %s",
	      request->mirror->uuid, (int)request->status.state, request->status.reason);
	if (request->status.state == PROPOSAL_ACCEPTED)
		COUNT(world, ACCEPTED);
	/* The administrator does as the message says. */
	for (uint32_t id = 1; id <= world->settings.node_count; id++)
		if (strstr(request->status.reason, "load the larger table"))
			admin_reload(world->nodes[id], request->mirror->index);
	request->outcome = request->status;
	request->mirror->commands--;
}

static void step(void *context, uint64_t argument)
{
	struct request *request = context;
	struct proposal_status *status = &request->status;
	struct daemon *daemon = request->daemon;
	struct clock *clock = &daemon->world->clock;

	(void)argument;
	if (!daemon->engine || daemon->stopping) {
		status->state = PROPOSAL_NONE;
	} else if (clock->now_us < daemon->paused_until_us) {
		clock_after(clock, POLL_US, step, request, 0);
		return;
	} else if (status->state == PROPOSAL_VOTING) {
		engine_proposal_status(daemon->engine, request->mirror->uuid, status->serial,
				       status);
	} else {
		propose(request);
	}
	if (status->state == PROPOSAL_VOTING)
		clock_after(clock, POLL_US, step, request, 0);
	else if (status->state == PROPOSAL_REFUSED && status->is_transient &&
		 request->tries < TRIES)
		clock_after(clock, AGAIN_US, step, request, 0);
	else
		end(request);
}

static const struct proposal_status *start(struct request wanted)
{
	struct world *world = wanted.mirror->world;
	struct request *request = arena_copy(&world->arena, &wanted, sizeof(wanted));

	request->daemon = wanted.node->daemon;
	request->base = wanted.base ? wanted.base : wanted.mirror->definition;
	if (!request->daemon)
		return &request->outcome;
	COUNT(world, PROPOSED);
	request->outcome.state = PROPOSAL_VOTING;
	request->mirror->commands++;
	clock_after(&world->clock, 0, step, request, 0);
	return &request->outcome;
}

const struct proposal_status *redefine_disks_to(struct node *node, struct mirror *mirror,
						const struct definition *disks)
{
	const struct disk_set *set = node->kernel ? node->kernel->disk_sets[mirror->index] : NULL;
	uint32_t region_count =
		set ? (uint32_t)(set->shape.size_sectors / mirror->settings.region_size_sectors)
		    : mirror->region_count;

	return start((struct request){
		.node = node, .mirror = mirror, .next = *disks, .region_count = region_count});
}

const struct proposal_status *redefine_auto_repair(struct node *node, struct mirror *mirror,
						   const struct auto_repair *repair)
{
	const struct redefinition *planned = &repair->redefinition;
	struct request request = {.node = node,
				  .mirror = mirror,
				  .base = mirror_definition(mirror, planned->base_id),
				  .is_automatic = true,
				  .region_count = (uint32_t)(planned->shape.size_sectors /
							     mirror->settings.region_size_sectors)};

	request.next = *request.base;
	request.next.count = planned->shape.count;
	request.next.spares = planned->shape.spares;
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		request.next.disks[place] = planned->sources[place] == DISK_IS_NEW
						    ? SAN_NONE
						    : request.base->disks[planned->sources[place]];
	return start(request);
}

const struct proposal_status *redefine_grow(struct node *node, struct mirror *mirror,
					    uint32_t region_count)
{
	if (mirror->labels && region_count > mirror->region_count)
		disks_zero_growth(mirror, node->id, mirror->region_count, region_count);
	if (region_count != mirror->region_count)
		mirror_resize(mirror, region_count);
	return start((struct request){.node = node,
				      .mirror = mirror,
				      .proposed = mirror->definition,
				      .keeps_disks = true,
				      .region_count = region_count});
}

/* By turns, so that one that has left the mirror comes back with what it had then. */
uint32_t redefine_free_disk(const struct mirror *mirror)
{
	uint32_t disk = mirror->definitions->devices_id / 2;

	for (int tries = 0; tries < LEG_STRANGER; tries++, disk++)
		if (definition_place_of(mirror->definition, disk % LEG_STRANGER) < 0 &&
		    !(mirror->san.bare & (1U << disk % LEG_STRANGER)))
			break;
	return disk % LEG_STRANGER;
}

/* --- the administrator --- */

/* clogctl names the present number, also of disks that were agreed on and that no table has had yet. */
void redefine_update_units(struct mirror *mirror)
{
	for (uint32_t id = 1; id <= mirror->world->settings.node_count; id++) {
		struct node *node = mirror->world->nodes[id];
		const struct disk_set *set =
			node->kernel ? node->kernel->disk_sets[mirror->index] : NULL;

		node->units[mirror->index] =
			set && set->shape.devices_id > mirror->definition->devices_id
				? mirror_definition(mirror, set->shape.devices_id)
				: mirror->definition;
	}
}

void redefine_follow_table(const struct mapped_device *device)
{
	const struct mirror_set *live = device->live;
	struct mirror *mirror = device->mirror;
	const struct legs_entry entry = store_heard_entry(device->kernel->node, mirror->index);
	const struct legs_layout *used = mirror->legs.used;
	uint32_t used_id = used ? used->devices_id : mirror->definition->devices_id;
	bool may_be_first = mirror->labels || live->devices_id != used_id;
	bool has_later_legs = may_be_first && entry.layout.devices_id == live->devices_id &&
			      live->definition == mirror->definition;

	if (live->resumed != 0 || mapped_device_shows_refused(device) ||
	    entry.configured_id != live->definition->devices_id ||
	    (live->definition->devices_id <= mirror->definition->devices_id && !has_later_legs))
		return;
	mirror->legs.used = legs_learn_layout(&mirror->legs, &entry.layout, live->definition);
	mirror_follow(mirror, live->definition);
	if (mapped_device_is_unjudged(device))
		return;
	mirror->legs.changes++;
	mirror->legs.accepted = mirror->legs.used;
	mirror->legs.accepted_id = entry.configured_id;
}

bool redefine_is_left_to_clogd(const struct mapped_device *device)
{
	const struct mirror *mirror = device->mirror;
	const struct definition *definition = legs_look_definition(
		device->live, store_heard_entry(device->kernel->node, mirror->index).configured_id);

	return definition &&
	       (device->live->region_count == mirror->region_count ||
		(device->live->region_count < mirror->region_count &&
		 legs_look_agreed_size(device->live, definition) == mirror->region_count));
}

/* --- the helper, as daemons/clogd/helper/vote/prepare_redefine.c --- */

struct preparation {
	struct command command;
	uint64_t serial;
	struct redefinition redefinition;
};

static bool is_in_table(const struct mirror_set *set, uint32_t disk)
{
	return set && definition_place_of(set->definition, disk) >= 0;
}

/* The helper reads a token from the disk, and looks whether anything holds it open. */
static const char *check_new_disk(const struct mapped_device *device, uint32_t disk, char *id)
{
	const struct san *san = &device->mirror->san;
	uint32_t node = device->kernel->node->id;

	if (device->mirror->labels && !helper_attach(disk))
		return "it cannot read the label of the new disk";
	if (!san_works(san, node, disk) || san->names[node][disk] != disk)
		return "it does not see the new disk";
	if (is_in_table(device->live, disk) || is_in_table(device->loaded, disk))
		return "the new disk is in use";
	san_identify(san, node, disk, id);
	return NULL;
}

/* Returns why this node does not agree, or NULL. */
static const char *check(const struct mapped_device *device,
			 const struct redefinition *redefinition, struct next_table *next,
			 struct vote *vote)
{
	const struct mirror_set *live = device ? device->live : NULL;
	struct legs_devices present;

	next->base = live ? legs_look_definition(live, redefinition->base_id) : NULL;
	if (!next->base)
		return "the mirror's table cannot be read";
	if (redefinition->shape.devices_id != redefinition->base_id &&
	    device->kernel->node->is_store_full)
		return "it cannot save the new disks";
	if (next->region_count < live->region_count)
		return "the mirror is larger there";
	present = legs_look_at_devices(live, next->base);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint8_t source = redefinition->sources[place];
		const char *reason = NULL;

		if (redefinition_new_places(redefinition) & (1U << place))
			reason = check_new_disk(device, next->definition->disks[place],
						vote->ids[place]);
		else if (source != DISK_IS_NEW && next->region_count > live->region_count &&
			 !present.chosen.numbers[source])
			reason = "a disk that has to grow is absent";
		if (reason)
			return reason;
	}
	for (uint32_t i = 0; i < live->leg_count && !live->reads_pass_by; i++)
		if (mirror_set_right_disk(live, i) == next->definition->disks[0] &&
		    live->write_errors & (1U << i))
			return "the leg that would be copied to the others has failed there";
	return NULL;
}

static void run_prepare(void *context)
{
	const struct preparation *preparation = context;
	const struct command *command = &preparation->command;
	const struct mirror *mirror = command->mirror;
	const struct mirror_shape *shape = &preparation->redefinition.shape;
	struct next_table next = {.definition = mirror_definition(mirror, shape->devices_id),
				  .region_count = (uint32_t)(shape->size_sectors /
							     mirror->settings.region_size_sectors)};
	struct vote vote = {0};
	const char *reason;

	legs_look_take_time(command);
	if (mirror->labels)
		process_step();
	if (!command->daemon->engine ||
	    command->daemon->prepared_serials[command->index] != preparation->serial)
		return;
	reason = check(command->kernel->devices[command->index], &preparation->redefinition, &next,
		       &vote);
	if (!command->daemon->engine)
		return;
	vote.agrees = !reason;
	if (reason)
		snprintf(vote.reason, sizeof(vote.reason), "%s", reason);
	else
		command->kernel->next_tables[command->index] = next;
	daemon_push_prepared(command->daemon, mirror->uuid, preparation->serial, &vote);
}

void redefine_prepare(void *context, const char *uuid, uint64_t serial,
		      const struct proposal *proposal)
{
	struct daemon *daemon = context;
	struct node *node = daemon->node;
	uint32_t index = world_mirror(daemon->world, uuid)->index;
	const struct preparation preparation = {
		.command = {.node = node,
			    .kernel = node->kernel,
			    .mirror = daemon->world->mirrors[index],
			    .index = index,
			    .daemon = daemon},
		.serial = serial,
		.redefinition = proposal->redefinition,
	};

	daemon->prepared_serials[index] = serial;
	fiber_spawn(node->kernel->fibers, run_prepare,
		    arena_copy(&daemon->world->arena, &preparation, sizeof(preparation)));
}
