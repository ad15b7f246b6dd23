/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/legs/legs_redefine.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/legs/legs_silent.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/state/record/redefine.h"

static struct objection for_now(const char *reason)
{
	return (struct objection){.reason = reason, .is_transient = true};
}

static struct objection for_good(const char *reason)
{
	return (struct objection){.reason = reason};
}

/* `present_id`: of the layout that is to be replaced. */
static struct objection check_state(const struct engine *engine, const char *uuid,
				    uint32_t present_id)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!state || regionlog_is_unused(state))
		return for_good("no node uses the mirror");
	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].lost ||
		    !membership_is_member(engine->membership, state->nodes[i].node))
			return for_good("a missing node may still be writing to it: 'clogctl "
					"status' shows what to do");
	if (!regionlog_any_attached(state) || state->devices_id != present_id ||
	    (record && (record->entry.layout.devices_id != present_id ||
			(record->entry.returning && legs_can_agree(engine)))))
		return for_now("its legs are being changed, or it is suspended on all nodes");
	return for_good(NULL);
}

struct objection legs_check_redefinition(const struct engine *engine, const char *uuid,
					 const struct legs_entry *change)
{
	return check_state(engine, uuid, change->previous_id);
}

/* The server finds out only in its next decision, or never if it leaves legs alone, that a resync has ended. */
static struct mirror_record present_record(struct engine *engine, const char *uuid, bool in_sync)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct mirror_record present = {
		.entry = legs_entry_of_shape(&legs_disks(engine, uuid)->shape)};

	if (record)
		present = *record;
	if (in_sync && !present.entry.returning) {
		present.entry.only_first_leg_valid = false;
		present.entry.layout.complete = present.entry.layout.count;
	}
	return present;
}

/* A spare that becomes a leg is used at once, like a new disk. A leg that is missing has to prove first that it works. */
static uint16_t fresh_places(const struct mirror_record *present,
			     const struct redefinition *redefinition)
{
	uint16_t fresh = redefinition_new_places(redefinition);
	uint16_t idle_spares = legs_places_of_spares(&present->entry) & legs_stale_places(present);

	for (uint8_t place = 0; place < redefinition->shape.count; place++)
		if (!(fresh & (1U << place)) && idle_spares & (1U << redefinition->sources[place]))
			fresh |= (uint16_t)(1U << place);
	return fresh;
}

/* Nobody would take a leg back or declare it complete, so the new table is used as it stands, and copied in full. */
static struct objection plan_plain_table(const struct legs_entry *moved,
					 const struct mirror_shape *shape, bool grows,
					 struct legs_entry *change)
{
	if (grows)
		return for_good("clogd enlarges no mirror while a node has 'replace-legs = off'");
	if (!legs_is_complete(&moved->layout, 0) || moved->offline)
		return for_good(
			"while a node has 'replace-legs = off', the first leg is copied to all "
			"others: it must have all data, and no leg may be taken out of use");
	*change = legs_entry_of_shape(shape);
	change->epoch = moved->epoch + 1;
	change->previous_id = moved->layout.devices_id;
	change->returning = true;
	return for_good(NULL);
}

static struct objection check_legs(const struct legs_entry *moved,
				   const struct redefinition *redefinition)
{
	uint16_t complete = legs_places_complete(&moved->layout);

	if (!(complete & ~moved->offline))
		return for_good("no other leg is known to have all data: wait until 'clogctl "
				"status' says that all is in sync");
	if (moved->layout.count > legs_wanted(moved))
		return for_good("a spare is in use, so it has to become a leg");
	/* A node that has saved the new disks, but not the entry, would copy from the first leg. */
	if (!redefinition->has_labels && redefinition->shape.devices_id != redefinition->base_id &&
	    !(complete & 1))
		return for_good("its first leg would lack data: name a complete leg first");
	return for_good(NULL);
}

static bool removes_leg(const struct legs_entry *present, const struct redefinition *redefinition)
{
	return redefinition->has_labels &&
	       redefinition->shape.count - redefinition->shape.spares < legs_wanted(present);
}

/* clogd removes a replaced leg by itself, and another leg may fail between that decision and its proposal. */
static bool gives_up_redundancy(const struct legs_entry *present, const struct legs_entry *moved,
				const struct redefinition *redefinition)
{
	return removes_leg(present, redefinition) && legs_count_complete(present) > 1 &&
	       moved->layout.count == 1 && legs_lost(moved);
}

/* The change begins a resync, while several legs stay that have all data. */
static bool copies_over_complete_leg(const struct legs_entry *moved,
				     const struct legs_entry *change, bool grows)
{
	return moved->layout.complete > 1 &&
	       (grows || legs_places_in_use(&change->layout) & ~legs_places_in_use(&moved->layout));
}

static struct objection plan(struct engine *engine, const struct regionlog *state,
			     const struct redefinition *redefinition, struct legs_entry *change)
{
	const struct mirror_shape *shape = &redefinition->shape;
	bool grows = shape->size_sectors > legs_disks(engine, state->uuid)->shape.size_sectors;
	bool in_sync = legs_is_in_sync(state) && !legs_are_partly_used(engine, state);
	struct mirror_record present = present_record(engine, state->uuid, in_sync);
	struct mirror_record moved = {.entry = redefine_entry(&present, redefinition)};
	struct objection objection = check_legs(&moved.entry, redefinition);
	struct legs_question question = {
		.present_id = state->devices_id,
		.configured_id = shape->devices_id,
		.configured = shape->count,
		.spares = shape->spares,
		.record = &moved,
		.in_sync = in_sync,
	};

	if (objection.reason)
		return objection;
	if (gives_up_redundancy(&present.entry, &moved.entry, redefinition))
		return for_good(
			"another leg has failed, so only one copy of the data would be left: "
			"remove or replace the failed leg first");
	if (legs_can_agree(engine))
		legs_decide_redefinition(&question, fresh_places(&present, redefinition), grows,
					 change);
	else
		objection = plan_plain_table(&moved.entry, shape, grows, change);
	if (comparisons_have_differences(engine, state->uuid) &&
	    copies_over_complete_leg(&moved.entry, change, grows))
		return for_good(
			"its legs differ, as 'clogctl verify' found, and the first one would be "
			"copied over the others: run 'clogctl verify --copy' first");
	change->region_count = shape->size_sectors / state->region_size_sectors +
			       (shape->size_sectors % state->region_size_sectors != 0);
	if (change->region_count > LOGARGS_REGIONS_MAX)
		return for_good("the mirror would have too many regions");
	if (change->layout.devices_id == state->devices_id)
		return for_good("the mirror has had that device-set number before");
	return objection;
}

static bool has_tables_of_two_sizes(const struct regionlog *state)
{
	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].attached && state->nodes[i].region_count < state->region_count)
			return true;
	return false;
}

struct objection legs_plan_redefinition(struct engine *engine, const char *uuid,
					const struct redefinition *redefinition,
					struct legs_entry *change)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct disk_set *disks = legs_disks(engine, uuid);
	struct objection objection = check_state(
		engine, uuid, record ? record->entry.layout.devices_id : redefinition->base_id);

	*change = (struct legs_entry){0};
	if (record && record->entry.configured_id != redefinition->base_id)
		return for_good("the mirror has got other disks meanwhile");
	if (objection.reason)
		return objection;
	if (unfenced_any(engine))
		return for_good("a failed node may still be reading it: 'clogctl status' shows "
				"what to do");
	/* After an upgrade, a daemon that leaves legs alone has had no reason to look at them. */
	if (disks->shape.devices_id != redefinition->base_id) {
		legs_look_at(engine, legs_need_watch(engine, uuid), engine->now_ms);
		return for_now("clogd does not know the mirror's disks yet");
	}
	objection = for_good(redefinition_misfit(redefinition, disks));
	/* To say that the mirror has that size already would hide the nodes on which it has not. */
	if (objection.reason && redefinition->shape.devices_id == disks->shape.devices_id &&
	    redefinition->shape.size_sectors == disks->shape.size_sectors &&
	    !redefinition->has_labels && has_tables_of_two_sizes(state))
		return for_good("it was enlarged by hand, but not on all nodes: load the larger "
				"table on the others too");
	return objection.reason ? objection : plan(engine, state, redefinition, change);
}

/* The present places of the legs that `next` has from position `from` up to `end`. */
static uint16_t present_places(const struct redefinition *redefinition,
			       const struct legs_layout *next, uint8_t from, uint8_t end)
{
	uint16_t places = 0;

	for (uint8_t i = from; i < end; i++) {
		uint8_t source = redefinition->sources[next->places[i]];

		if (source < LEGS_MAX)
			places |= PLACE_BIT(source);
	}
	return places;
}

struct objection legs_vote_on_redefinition(struct engine *engine, const char *uuid,
					   const struct redefinition *redefinition,
					   const struct legs_entry *change)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct legs_entry present = present_record(engine, uuid, false).entry;
	uint16_t failing = watch ? watch->look.failing : 0;
	uint16_t unusable_spares = watch ? watch->look.sent & legs_places_of_spares(&present) : 0;
	const struct legs_layout *next = &change->layout;
	uint16_t complete = present_places(redefinition, next, 0, next->complete);

	if (unusable_spares & present_places(redefinition, next, next->complete, next->count))
		return for_good("the spare that would become a leg cannot be used there: "
				"'clogctl status' on that node says why");
	if (!(complete & ~failing))
		return for_good("the leg that would be copied to the others has failed there");
	if (watch && legs_await_dropped(engine, watch))
		return for_now(
			"I/O to a dropped leg still hangs on a node: 'clogctl status' names both");
	if (complete & failing && removes_leg(&present, redefinition))
		return for_now("another leg is just failing there");
	return for_good(NULL);
}

uint64_t legs_epoch(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record ? record->entry.epoch : 0;
}

bool legs_redefine(struct engine *engine, const char *uuid, const struct redefinition *redefinition,
		   const struct disk_set *disks, const struct legs_entry *change)
{
	struct legs_watch *watch = legs_need_watch(engine, uuid);
	struct record_op op = {.kind = RECORD_REDEFINE,
			       .redefinition = redefinition,
			       .disks = disks,
			       .change = change,
			       .state = replica_find(engine->replica, uuid),
			       .state_is_unproven = replica_is_unproven(engine->replica)};

	if (!legs_apply(engine, uuid, &op))
		return false;
	if (redefinition->shape.devices_id != redefinition->base_id)
		legs_start_afresh(engine, watch);
	if (LEGS_PLACES(redefinition_new_places(redefinition)) &
	    legs_places_in_use(&change->layout))
		comparisons_forget_findings(engine, uuid);
	watch->log.has_failed = false;
	legs_want_layout(engine, watch);
	return true;
}

void legs_abandon_redefinition(struct engine *engine, const char *uuid,
			       const struct redefinition *redefinition)
{
	legs_apply(engine, uuid,
		   &(struct record_op){.kind = RECORD_ABANDON, .redefinition = redefinition});
}
