/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/log/newtable.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "common/planted.h"

/* Those that the log speaks of, or others that all nodes change to together and that have the same data. */
static bool is_on_known_devices(const struct engine *engine, const struct regionlog *state,
				const struct instance *instance)
{
	return state && instance->args.devices_id != 0 &&
	       (instance->args.devices_id == state->devices_id ||
		legs_of_table(engine, state->uuid, &instance->args).are_agreed);
}

/*
 * Another node has the devices that the state speaks of. One without a daemon does not count: its kernel may have gone on
 * to the new table, which nobody heard. Nor does one that is lost: all others may have gone on without it.
 */
static bool is_shared(const struct regionlog *state, uint32_t node)
{
	for (size_t i = 0; i < state->node_count; i++) {
		const struct regionlog_node *other = &state->nodes[i];

		if (other->node != node && !other->absent && !other->lost &&
		    (other->attached || (other->holds && !other->replaces)))
			return true;
	}
	return false;
}

/* Is the table that others have this one, as far as can be known? */
static bool joins_others(const struct engine *engine, const struct locallog *log,
			 const struct regionlog *state, const struct instance *instance)
{
	if (log->tables->has_ended)
		return log->tables->ahead.count > 0;
	/* No end of the last one was heard here: what others took since is not known. One that is made after it was removed joins. */
	if (livetable_was_another(engine, log->uuid, instance->luid) &&
	    (instance->reconnect || !livetable_is_destroyed(engine, log->uuid)))
		return false;
	return state && is_shared(state, engine->settings.node);
}

enum log_sync newtable_sync(const struct engine *engine, const struct locallog *log,
			    const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);
	enum log_sync sync = instance->args.sync;

	if (!instance->is_new)
		return LOG_SYNC_DEFAULT;
	/* It may have written since it was resumed, which no daemon heard. */
	if (sync == LOG_SYNC_NONE && instance->reconnect)
		return LOG_SYNC_DEFAULT;
	if (instance->args.type == LOG_TYPE_DISK || sync == LOG_SYNC_NONE ||
	    is_on_known_devices(engine, state, instance) || PLANTED(KEEP_BITS))
		return sync;
	return joins_others(engine, log, state, instance) ? LOG_SYNC_DEFAULT : LOG_SYNC_FORCE;
}

void newtable_declare(struct engine *engine, struct locallog *log, const struct instance *instance,
		      enum log_sync sync)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct wire_op op = {.kind = OP_FOUND};

	if (sync != LOG_SYNC_FORCE || instance->args.type != LOG_TYPE_CORE || !state ||
	    is_on_known_devices(engine, state, instance) ||
	    regionlog_has_other_devices(state, engine->settings.node, instance->args.devices_id))
		return;
	op.attach.region_count = state->region_count > instance->args.region_count
					 ? state->region_count
					 : instance->args.region_count;
	op.marked = regionset_new();
	regionset_add_range(op.marked, 0, op.attach.region_count);
	node_send(engine, log, &op);
}

void newtable_attached(struct engine *engine, struct locallog *log, const struct instance *instance,
		       enum log_sync said)
{
	const struct regionlog *state = locallog_state(engine, log);

	if (said == LOG_SYNC_DEFAULT && newtable_sync(engine, log, instance) == LOG_SYNC_FORCE &&
	    regionlog_sync_count(state, instance->args.region_count) > 0)
		newtable_declare(engine, log, instance, LOG_SYNC_FORCE);
}

void newtable_daemon_gone(struct engine *engine, uint32_t node)
{
	for (struct locallog *log = engine->logs; log; log = log->next)
		nodelist_drop(&log->tables->ahead, node);
}

void newtable_former_ended(struct locallog *log)
{
	log->tables->has_ended = true;
	log->tables->ahead.count = 0;
}

bool newtable_may_follow_unheard(const struct regionlog *state, const struct instance *ended)
{
	return state && state->type == LOG_TYPE_CORE && !state->devices_id &&
	       (!ended || ended->reconnect);
}

void newtable_heard(struct locallog *log, uint32_t node, const struct wire_op *op)
{
	/* A kernel that reconnects may have taken it long ago. */
	if (op->kind == OP_ATTACH && op->attach.sync != LOG_SYNC_DEFAULT && !op->attach.reconnect)
		nodelist_add(&log->tables->ahead, node);
	/* It goes on to yet another one. */
	if (op->kind == OP_REPLACE)
		nodelist_drop(&log->tables->ahead, node);
}
