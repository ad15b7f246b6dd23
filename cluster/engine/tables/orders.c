/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/orders.h"

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/stack/preference.h"
#include "cluster/state/record/mirror_record.h"
#include "module/target/questions.h"

/* A target that does not ask is woken again after this time. */
#define WAKE_AGAIN_MS 500

/* The other orders matter only to I/O that asks before it relies on them. */
#define LASTING_ORDERS (~(ORDER_EXPECT_TABLE | ORDER_REUSE_MARKS))

static bool is_question(const struct ulog_request *request, uint64_t question)
{
	return request->type == ULOG_IS_CLEAN && (request->regions[0] & QUESTIONS_KIND) == question;
}

bool orders_are_asked(const struct ulog_request *request)
{
	return is_question(request, QUESTION_ORDERS);
}

/* --- the table's legs --- */

/* The index of the leg in that position of the table's layout. */
static unsigned int index_at(unsigned int legs, unsigned int position)
{
	while (position-- > 0)
		legs &= legs - 1;
	return (unsigned int)__builtin_ctz(legs | 1U << LEGS_MAX);
}

/* A later record does not say which legs this table has. */
static void note_places(const struct engine *engine, const struct locallog *log,
			struct instance *instance)
{
	struct target_orders *target = &instance->target;
	struct legs_entry entry;

	if (target->configured_id)
		return;
	entry = legs_known_entry(engine, log->uuid);
	if (entry.layout.devices_id != instance->args.devices_id)
		return;
	if (!target->legs)
		target->legs = (uint16_t)((1U << entry.layout.count) - 1);
	if (__builtin_popcount(target->legs) != entry.layout.count)
		return;
	for (uint8_t position = 0; position < entry.layout.count; position++)
		target->places[index_at(target->legs, position)] = entry.layout.places[position];
	target->configured_id = entry.configured_id;
}

uint16_t orders_legs_of(const struct instance *instance, const struct legs_entry *entry,
			uint8_t count)
{
	const struct target_orders *target = &instance->target;
	uint8_t position = 0;
	uint16_t legs = 0;

	if (target->configured_id != entry->configured_id)
		return 0;
	for (unsigned int index = 0; index < LEGS_MAX && position < count; index++) {
		if (!(target->legs & 1U << index) ||
		    target->places[index] != entry->layout.places[position])
			continue;
		legs |= (uint16_t)(1U << index);
		position++;
	}
	return position == count ? legs : 0;
}

/* --- answers --- */

/* Until its RESUME is answered, the other nodes may not know of the table, and may give up its legs. */
static bool is_accepted(const struct engine *engine, const struct locallog *log,
			const struct instance *instance)
{
	return instance->state == INSTANCE_ACTIVE &&
	       instance_knows_its_legs(engine, log, instance) && !pending_has(log, WAIT_RESUME);
}

/* The legs of an outdated table stay as complete as they were, because no node uses the next ones before it is suspended. */
static uint32_t orders_to_read(const struct engine *engine, const struct locallog *log,
			       const struct instance *instance, struct table_legs legs)
{
	unsigned int all = instance->target.legs ? instance->target.legs : QUESTIONS_ALL_LEGS;
	uint32_t readable = ORDERS_READABLE(instance->target.orders) & all;
	struct preferred_reads reads;

	if (legs.are_agreed && !instance->in_place.next_id) {
		reads = preference_reads(engine, log->uuid);
		readable = all & ((1U << index_at(all, reads.readable)) - 1);
		return ORDERS_TO_READ(readable, index_at(all, reads.first)) |
		       (reads.are_spread ? ORDER_SPREAD_READS : 0);
	}
	if (instance->in_place.next_id)
		readable = instance->in_place.next_readable;
	else if (!readable)
		readable = 1U << index_at(all, 0);
	return ORDERS_TO_READ(readable, index_at(readable, 0)) |
	       (legs.are_outdated ? ORDER_EXPECT_TABLE : 0);
}

/* In all other cases a MARK would wait or fail, and the write is to meet that. */
static bool may_reuse_marks(const struct engine *engine, const struct locallog *log,
			    const struct instance *instance, const struct regionlog *state)
{
	return instance == log->active && !state->failed && !node_is_frozen(engine) &&
	       marks_of_kernel_are_known(log);
}

static uint32_t find_orders(const struct engine *engine, const struct locallog *log,
			    const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct table_legs legs;
	uint32_t orders;

	if (!is_accepted(engine, log, instance))
		return 0;
	legs = legs_of_table(engine, log->uuid, &instance->args);
	orders = orders_to_read(engine, log, instance, legs);
	if (instance->target.legs && !instance->in_place.withholds_drop)
		orders |= ORDERS_TO_DROP(QUESTIONS_ALL_LEGS & ~(uint32_t)instance->target.legs);
	if (state && !regionset_is_empty(state->unsynced) && !legs.is_only_one)
		orders |= ORDER_RESYNC;
	if (state && may_reuse_marks(engine, log, instance, state))
		orders |= ORDER_REUSE_MARKS;
	return orders;
}

static uint64_t count_in_sync(const struct engine *engine, const struct locallog *log,
			      const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);

	return state && instance_knows_its_legs(engine, log, instance)
		       ? regionlog_sync_count(state, instance->args.region_count)
		       : 0;
}

/* The table goes on naming a leg to which this node has I/O under way, so that hangs/ sees the leg. */
static uint32_t find_number(const struct engine *engine, const struct instance *instance,
			    uint64_t question)
{
	return FACTS_SHOWN(question) == instance->target.legs &&
			       !diskjob_has_left_parts(engine, instance)
		       ? instance->args.devices_id
		       : 0;
}

static uint32_t give_orders(struct engine *engine, struct locallog *log, struct instance *instance,
			    uint64_t question)
{
	struct target_orders *target = &instance->target;

	if (question & FACT_ANEW && instance == log->active)
		marks_kernel_begins_anew(log);
	if (question & FACT_FAILED && !target->has_failed)
		legs_write_failed(engine, log->uuid);
	note_places(engine, log, instance);
	target->orders = find_orders(engine, log, instance);
	target->has_failed = question & FACT_FAILED;
	target->asked_ms = engine->now_ms;
	target->shown = FACTS_SHOWN(question);
	target->may_read = FACTS_READABLE(question) | ORDERS_READABLE(target->orders);
	target->woken_orders = 0;
	return target->orders;
}

bool orders_answer(struct engine *engine, struct locallog *log, struct instance *instance,
		   const struct ulog_request *request)
{
	uint64_t question = request->regions[0];

	if (!instance->args.is_own_target)
		return false;
	if (question == QUESTION_SYNC_COUNT)
		reply_u64(engine, request, count_in_sync(engine, log, instance));
	else if (is_question(request, QUESTION_NUMBER))
		reply_u64(engine, request, find_number(engine, instance, question));
	else if (is_question(request, QUESTION_ORDERS))
		reply_u64(engine, request, give_orders(engine, log, instance, question));
	else
		return false;
	return true;
}

/* --- waking --- */

void orders_resumed(struct instance *instance)
{
	instance->target.orders = instance->target.woken_orders = 0;
	instance->target.may_read = QUESTIONS_ALL_LEGS;
	instance->target.has_failed = false;
}

/* 0: the target has all that it needs. */
static uint32_t find_untold(const struct engine *engine, const struct locallog *log)
{
	const struct instance *instance = log->active;
	uint32_t orders;

	if (!instance || !instance->args.is_own_target || instance->suspending)
		return 0;
	orders = find_orders(engine, log, instance);
	return (orders ^ instance->target.orders) & LASTING_ORDERS ? orders : 0;
}

bool orders_are_untold(const struct engine *engine, const struct locallog *log)
{
	return find_untold(engine, log);
}

void orders_follow(struct engine *engine, struct locallog *log)
{
	struct target_orders *target;
	uint32_t orders;

	if (!log->active || !log->active->args.is_own_target)
		return;
	target = &log->active->target;
	note_places(engine, log, log->active);
	orders = find_untold(engine, log);
	if (!orders || (orders == target->woken_orders && engine->now_ms < target->wake_ms))
		return;
	target->woken_orders = orders;
	target->wake_ms = engine->now_ms + WAKE_AGAIN_MS;
	engine->ports.wake_target(engine->ports.context, log->uuid);
}
