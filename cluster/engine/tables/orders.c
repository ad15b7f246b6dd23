/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/orders.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/stack/preference.h"
#include "module/target/questions.h"

/* The target asks within a quarter of a second after any I/O. */
#define WAKE_AGAIN_MS 500

/* The other orders matter only to I/O that asks before it relies on them. */
#define LASTING_ORDERS (ORDERS_TO_READ(0xfU, 0xfU) | ORDER_SPREAD_READS | ORDER_RESYNC)

bool orders_are_asked(const struct ulog_request *request)
{
	return request->type == ULOG_IS_CLEAN && (request->regions[0] == QUESTION_ORDERS ||
						  request->regions[0] == QUESTION_ORDERS_ANEW);
}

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
	uint32_t told = ORDERS_READABLE(instance->target.orders);
	struct preferred_reads reads;

	if (!legs.are_agreed)
		return (told ? told : 1) | (legs.are_outdated ? ORDER_EXPECT_TABLE : 0);
	reads = preference_reads(engine, log->uuid);
	return ORDERS_TO_READ((uint32_t)reads.readable, (uint32_t)reads.first) |
	       (reads.are_spread ? ORDER_SPREAD_READS : 0);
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

bool orders_answer(struct engine *engine, struct locallog *log, struct instance *instance,
		   const struct ulog_request *request)
{
	if (!instance->args.is_own_target)
		return false;
	if (request->regions[0] == QUESTION_SYNC_COUNT) {
		reply_u64(engine, request, count_in_sync(engine, log, instance));
		return true;
	}
	if (!orders_are_asked(request))
		return false;
	if (request->regions[0] == QUESTION_ORDERS_ANEW && instance == log->active)
		marks_kernel_begins_anew(log);
	instance->target.orders = find_orders(engine, log, instance);
	reply_u64(engine, request, instance->target.orders);
	return true;
}

void orders_resumed(const struct engine *engine, struct instance *instance)
{
	instance->target.orders = 0;
	instance->target.wake_ms = engine->now_ms + WAKE_AGAIN_MS;
}

bool orders_are_untold(const struct engine *engine, const struct locallog *log)
{
	const struct instance *instance = log->active;
	uint32_t orders;

	/* During a resync the target keeps asking. */
	if (!instance || !instance->args.is_own_target || instance->suspending ||
	    instance->target.orders & ORDER_RESYNC)
		return false;
	orders = find_orders(engine, log, instance);
	return orders && !(orders & ORDER_EXPECT_TABLE) &&
	       (orders ^ instance->target.orders) & LASTING_ORDERS;
}

void orders_follow(struct engine *engine, struct locallog *log)
{
	if (!orders_are_untold(engine, log) || engine->now_ms < log->active->target.wake_ms)
		return;
	log->active->target.wake_ms = engine->now_ms + WAKE_AGAIN_MS;
	engine->ports.wake_device(engine->ports.context, log->uuid);
}
