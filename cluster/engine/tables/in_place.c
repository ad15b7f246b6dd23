/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/in_place.h"

#include <string.h>

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/watch.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/receipts.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/orders.h"
#include "cluster/engine/tables/outdated.h"
#include "cluster/engine/tables/resume.h"
#include "cluster/state/stack/stack.h"
#include "common/memory.h"
#include "common/planted.h"
#include "module/target/questions.h"

#define TARGET_MS   10000 /* for the target to follow its orders */
#define STAND_IN_MS 1000  /* for the node whose turn it is to write the labels */

static void begin_step(struct engine *engine, struct locallog *log, enum in_place_step step)
{
	struct in_place *change = &log->active->in_place;

	change->step = step;
	change->since_ms = engine->now_ms;
	change->sent_ms = 0;
	if (step)
		legs_hurry(engine, log->uuid);
	else
		legs_wake(engine);
}

/* --- whether it can be done --- */

/* The marks of an opaque node are not among the regions that a leg misses. */
static bool is_table_fit(const struct engine *engine, const struct locallog *log)
{
	const struct instance *table = log->active;
	const struct regionlog_node *own = locallog_own_node(engine, log);

	return table->state == INSTANCE_ACTIVE && table->refused == ATTACH_OK &&
	       !table->suspending && !table->needs_table && regionset_is_empty(table->one_leg) &&
	       log->instances == table && !table->next && own && own->attached && !own->opaque &&
	       marks_of_kernel_are_known(log) && reconciler_is_idle(engine, log->uuid);
}

/* A first attach has more to do for a leg that returns, and for a log that has missed marks. */
static bool is_change_fit(const struct engine *engine, const struct locallog *log,
			  const struct legs_entry *entry)
{
	const struct logargs *table = &log->active->args;
	const struct regionlog *state = locallog_state(engine, log);
	const struct legs_heard *own =
		legs_find_heard(legs_find_watch(engine, log->uuid), engine->settings.node);

	return state->devices_id == table->devices_id && entry->previous_id == table->devices_id &&
	       log->active->is_on_legs && !entry->returning && !legs_log_lacks_marks(entry) &&
	       !legs_log_is_in_doubt(engine, log->uuid, entry->layout.devices_id) &&
	       entry->region_count == table->region_count &&
	       !(own && own->view.failing & PLACE_BIT(entry->layout.places[0]));
}

/* The legs of the table that stay. 0: the record's layout needs another table. */
static uint16_t find_next_legs(const struct engine *engine, const struct locallog *log)
{
	const struct instance *table = log->active;
	const struct legs_entry *entry;
	uint16_t legs;

	if (!legs_table_is_outdated(engine, log->uuid) || node_some_cannot_read(engine, OP_DROP) ||
	    !is_table_fit(engine, log))
		return 0;
	entry = &legs_find_record(engine, log->uuid)->entry;
	legs = orders_legs_of(table, entry, entry->layout.count);
	if (legs == table->target.legs ||
	    (table->in_place.next_id && legs & ~table->in_place.next_legs))
		return 0;
	return is_change_fit(engine, log, entry) ? legs : 0;
}

bool in_place_can_leave_io(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);

	return log && log->active && log->active->args.is_own_target && log->active->is_on_legs &&
	       !node_some_cannot_read(engine, OP_DROP) && is_table_fit(engine, log) &&
	       !recovery_may_be_repairing(log);
}

/* --- before OP_DROP --- */

static void begin(struct engine *engine, struct locallog *log, uint16_t legs)
{
	const struct legs_entry *entry = &legs_find_record(engine, log->uuid)->entry;
	struct in_place *change = &log->active->in_place;

	change->next_id = entry->layout.devices_id;
	change->next_legs = legs;
	change->next_readable = orders_legs_of(log->active, entry, stack_readable_legs(entry));
	change->awaits_saves = engine->ports.await_saves(engine->ports.context, log->uuid);
	change->awaits_labels = false;
	begin_step(engine, log, IN_PLACE_PREPARING);
}

static void prepare(struct engine *engine, struct locallog *log)
{
	const struct instance *table = log->active;
	const struct in_place *change = &table->in_place;
	bool uses_others = table->target.may_read & ~change->next_readable ||
			   recovery_may_be_repairing(log) || pending_has(log, WAIT_WORK);

	if (change->awaits_saves)
		return;
	if (!engine->ports.can_save(engine->ports.context, log->uuid) ||
	    (uses_others && engine->now_ms >= change->since_ms + TARGET_MS)) {
		begin_step(engine, log, IN_PLACE_NONE);
	} else if (!uses_others || PLANTED(OFFER_EARLY)) {
		if (!recovery_is_copying(log))
			recovery_stop(engine, log);
		begin_step(engine, log, IN_PLACE_OFFERED);
	}
}

/* A message is lost in a partition, so it is repeated. */
static bool may_send(const struct engine *engine, struct in_place *change)
{
	if (node_is_frozen(engine) || !legs_can_agree(engine) ||
	    (change->sent_ms && engine->now_ms < change->sent_ms + LEGS_AGAIN_MS))
		return false;
	change->sent_ms = engine->now_ms;
	return true;
}

/* The nodes share the mirrors of an array. */
static bool is_own_turn(const struct engine *engine, const struct locallog *log,
			const struct nodelist *offers)
{
	uint64_t hash = bytes_hash(BYTES_HASH_START, log->uuid, strlen(log->uuid));

	return offers->nodes[(hash >> 32) % offers->count] == engine->settings.node ||
	       engine->now_ms >= log->active->in_place.since_ms + STAND_IN_MS;
}

static void send_drop(struct engine *engine, struct locallog *log, const struct nodelist *offers)
{
	const struct in_place *change = &log->active->in_place;
	struct wire_op op = {
		.kind = OP_DROP,
		.attach.devices_id = change->next_id,
		.former_id = log->active->args.devices_id,
		.leaves_one_leg = __builtin_popcount(change->next_legs) == 1,
		.regions = memory_copy(offers->nodes, offers->count * sizeof(offers->nodes[0])),
		.region_count = offers->count,
	};

	node_send(engine, log, &op);
}

static void pass_barrier(struct engine *engine, struct locallog *log)
{
	const struct legs_entry *entry = &legs_find_record(engine, log->uuid)->entry;
	struct in_place *change = &log->active->in_place;
	const struct nodelist offers = reconciler_offers(engine, log->uuid, change->next_id);

	if (!nodelist_has(&offers, engine->settings.node)) {
		if (may_send(engine, change))
			reconciler_offer(engine, log, change->next_id);
	} else if (!reconciler_is_barrier_open(engine, log->uuid, change->next_id)) {
		change->since_ms = engine->now_ms;
	} else if (change->step == IN_PLACE_SECURED || PLANTED(DROP_UNSECURED)) {
		if (may_send(engine, change))
			send_drop(engine, log, &offers);
	} else if (!change->awaits_labels && is_own_turn(engine, log, &offers)) {
		change->awaits_labels = true;
		engine->ports.secure_labels(engine->ports.context, log->uuid, entry->configured_id,
					    &entry->layout);
	}
}

/* A layout is tried once, unless it is this table's own again. Then only another table may read all its legs. */
static void follow_record(struct engine *engine, struct locallog *log)
{
	const struct in_place *change = &log->active->in_place;
	uint16_t legs = find_next_legs(engine, log);

	if (legs && change->next_id != legs_find_record(engine, log->uuid)->entry.layout.devices_id)
		begin(engine, log, legs);
	else if (!legs && change->step)
		begin_step(engine, log, IN_PLACE_NONE);
	if (change->next_id && !legs_table_is_outdated(engine, log->uuid))
		log->active->needs_table = true;
}

/* --- after OP_DROP --- */

static void take_next_legs(struct engine *engine, struct locallog *log)
{
	struct instance *table = log->active;
	struct in_place *change = &table->in_place;
	const struct dropped_legs *before = livetable_dropped(engine, log->uuid, table->luid);
	const struct dropped_legs dropped = {before ? before->loaded_id : table->args.devices_id,
					     change->next_id, change->next_legs};

	livetable_set_dropped(engine, log->uuid, table->luid, dropped);
	table->args.devices_id = change->next_id;
	table->target.legs = change->next_legs;
	change->next_id = 0;
	change->withholds_drop = true;
	recovery_resumed(table, false);
	logdisk_legs_dropped(engine, log);
	receipts_table_changed(log);
	/* The next daemon must not take the table for one with all its legs. */
	begin_step(engine, log,
		   engine->ports.can_save(engine->ports.context, log->uuid) ? IN_PLACE_CONFIRMING
									    : IN_PLACE_NONE);
}

/* It has heard of the drop, and keeps asking. A suspend would wait for its I/O to those legs, and all other I/O with it. */
static bool awaits_dropped_legs(const struct engine *engine, const struct instance *table)
{
	return ORDERS_DROPPED(table->target.orders) & table->target.shown &&
	       engine->now_ms < table->target.asked_ms + TARGET_MS;
}

/* The helper looks at the table afterwards, and loads another one if that still shows the former legs. */
static void finish(struct engine *engine, struct locallog *log)
{
	struct instance *table = log->active;
	struct in_place *change = &table->in_place;

	if (table->state != INSTANCE_ACTIVE || legs_table_is_outdated(engine, log->uuid) ||
	    (change->step == IN_PLACE_TELLING && engine->now_ms >= change->since_ms + TARGET_MS &&
	     !awaits_dropped_legs(engine, table))) {
		begin_step(engine, log, IN_PLACE_NONE);
	} else if (change->step == IN_PLACE_CONFIRMING && resume_is_confirmed(engine, log)) {
		change->withholds_drop = false;
		begin_step(engine, log, IN_PLACE_TELLING);
	} else if (table->target.shown == table->target.legs &&
		   !legs_are_hurried(engine, log->uuid)) {
		outdated_attached(engine, log);
		begin_step(engine, log, IN_PLACE_NONE);
	}
}

/* --- inputs --- */

void in_place_follow(struct engine *engine, struct locallog *log)
{
	const struct in_place *change;

	if (!log->active || !log->active->args.is_own_target)
		return;
	change = &log->active->in_place;
	/* The daemon before this one has begun that. */
	if (!change->step && log->active->state == INSTANCE_ACTIVE &&
	    awaits_dropped_legs(engine, log->active) && !legs_table_is_outdated(engine, log->uuid))
		begin_step(engine, log, IN_PLACE_TELLING);
	if (change->step >= IN_PLACE_CONFIRMING)
		finish(engine, log);
	if (change->step >= IN_PLACE_CONFIRMING)
		return;
	follow_record(engine, log);
	if (change->step == IN_PLACE_PREPARING)
		prepare(engine, log);
	if (change->step >= IN_PLACE_OFFERED)
		pass_barrier(engine, log);
}

void in_place_hear(struct engine *engine, struct locallog *log, uint32_t origin,
		   const struct wire_op *op, const struct replica_outcome *outcome)
{
	if (!log->active || (op->kind != OP_OFFER && op->kind != OP_DROP))
		return;
	if (origin == engine->settings.node && op->kind == OP_OFFER)
		log->active->in_place.sent_ms = 0;
	if (op->kind == OP_DROP && !outcome->refused &&
	    log->active->in_place.next_id == op->attach.devices_id)
		take_next_legs(engine, log);
}

static struct locallog *find_changing(struct engine *engine, const char *uuid)
{
	struct locallog *log = locallog_find(engine, uuid);

	if (!log || !log->active || !log->active->in_place.step)
		return NULL;
	node_touch_log(engine, log);
	return log;
}

/* A later record may be among the saves by now. */
void in_place_saves_ended(struct engine *engine, const char *uuid)
{
	struct locallog *log = find_changing(engine, uuid);

	if (!log || !log->active->in_place.awaits_saves)
		return;
	log->active->in_place.awaits_saves = engine->ports.await_saves(engine->ports.context, uuid);
	in_place_follow(engine, log);
}

void in_place_labels_secured(struct engine *engine, const char *uuid, uint32_t devices_id,
			     int result)
{
	struct locallog *log = find_changing(engine, uuid);

	if (!log || log->active->in_place.step != IN_PLACE_OFFERED ||
	    log->active->in_place.next_id != devices_id)
		return;
	begin_step(engine, log, result ? IN_PLACE_NONE : IN_PLACE_SECURED);
	in_place_follow(engine, log);
}
