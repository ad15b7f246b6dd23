/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a table may be loaded and resumed, or would read from a leg that lacks data. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/engine/peers/unseen.h"

/*
 * The nodes have quorum, but too few of them have a daemon: a missing one may have taken part in a change while the
 * present ones were cut off. With daemons on most nodes, one of them would know of it. The log device has the record
 * too, unless it had failed before the change. So a new table waits even then, but a kernel that has used the mirror
 * all the time does not.
 */
static bool may_have_missed_change(const struct engine *engine, const struct logargs *table,
				   bool reconnect)
{
	const struct nodelist known = nodes_list(&engine->nodes, NODE_KNOWN, 0);
	const struct nodelist ring = nodes_list(&engine->nodes, NODE_IN_RING, 0);
	uint32_t present = 0;
	bool any_unheard = false;

	if (table->type == LOG_TYPE_DISK && reconnect)
		return false;
	for (uint32_t i = 0; i < known.count; i++)
		present += replica_is_present(engine->replica, known.nodes[i]);
	for (uint32_t i = 0; i < ring.count; i++)
		any_unheard = any_unheard || (!replica_is_present(engine->replica, ring.nodes[i]) &&
					      replica_is_unheard(engine->replica, ring.nodes[i]));
	return any_unheard && !node_is_majority(engine, present);
}

/*
 * While nobody uses the mirror, only the saved records say which legs are in use. Each daemon sends its own before it
 * counts as present. All nodes of a quorum save a change, and any two quorums have a node in common.
 */
static bool are_known(const struct engine *engine, const struct logargs *table, const char *uuid,
		      bool reconnect)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	size_t count;
	const uint32_t *members = membership_members(engine->membership, &count);

	/* Not legs_can_agree(): that is false during a state exchange, which is just when a daemon with a later record joins. */
	if (!legs_are_watched(engine, uuid, table) || (state && regionlog_any_attached(state)))
		return true;
	for (size_t i = 0; i < count; i++)
		if (!replica_is_present(engine->replica, members[i]))
			return false;
	return !may_have_missed_change(engine, table, reconnect);
}

/* That table was resumed while no daemon ran, and device-mapper has shown it to be live. */
static bool is_live_with(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->live.live_id && watch->live.live_id == table_id;
}

/* A table that is only loaded also reconnects, when a request was lost. Its devices are not the ones in use. */
static bool was_live(const struct engine *engine, const char *uuid, const struct instance *instance)
{
	return instance->reconnect && (!livetable_is_another(engine, uuid, instance->luid) ||
				       is_live_with(engine, uuid, instance->args.devices_id));
}

static bool has_agreed_legs(const struct engine *engine, const char *uuid,
			    const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.devices_id == table->devices_id;
}

/*
 * stack/ waits for the other nodes before it resumes a table with other legs, but an administrator does not. A labelled mirror
 * is different: what an administrator resumes there is the device on top, not the mirror target.
 */
bool legs_are_resumed_early(const struct engine *engine, const char *uuid,
			    const struct instance *instance)
{
	return has_agreed_legs(engine, uuid, &instance->args) &&
	       instance->args.kind != MIRROR_LABELLED &&
	       livetable_was_another(engine, uuid, instance->luid) &&
	       was_live(engine, uuid, instance) &&
	       legs_may_be_mixed(engine, uuid, instance->args.devices_id);
}

/*
 * A RESUME that waits holds the device, so this node could not leave its former legs, for which other nodes may be waiting in
 * turn. The refusal of an outdated table does no harm where reads do not go through it.
 */
static bool is_refused_at_once(const struct engine *engine, const char *uuid,
			       const struct logargs *table)
{
	return table->kind == MIRROR_LABELLED && legs_are_given_up(engine, uuid, table);
}

static struct nodelist list_unheard(const struct engine *engine, const struct mirror_record *record)
{
	const struct regionlog *state = replica_find(engine->replica, record->uuid);
	struct nodelist nodes;

	if (!node_waits_for_fencing(engine) || (state && state->devices_id) ||
	    legs_entry_was_used(&record->entry))
		return (struct nodelist){0};
	nodes = unseen_list_unreported(engine);
	for (uint32_t i = nodes.count; i-- > 0;)
		if (nodes_has(&engine->nodes, nodes.nodes[i], NODE_UNFENCED))
			nodelist_drop(&nodes, nodes.nodes[i]);
	return nodes;
}

struct legs_readers legs_find_readers(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct nodelist unheard;

	if (!record)
		return (struct legs_readers){.kind = READERS_NONE};
	unheard = list_unheard(engine, record);
	if (unheard.count > 0)
		return (struct legs_readers){READERS_UNHEARD, unheard};
	if (unfenced_hold_up(engine, record))
		return (struct legs_readers){READERS_UNFENCED, unfenced_may_run(engine)};
	return (struct legs_readers){.kind = READERS_NONE};
}

bool legs_await_readers(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return has_agreed_legs(engine, uuid, table) &&
	       legs_find_readers(engine, uuid).kind != READERS_NONE;
}

bool legs_may_begin(const struct engine *engine, const char *uuid, const struct instance *instance)
{
	if (!are_known(engine, &instance->args, uuid, instance->reconnect) ||
	    legs_await_readers(engine, uuid, &instance->args))
		return false;
	if (was_live(engine, uuid, instance))
		return !legs_are_resumed_early(engine, uuid, instance);
	return !legs_may_be_mixed(engine, uuid, instance->args.devices_id) ||
	       is_refused_at_once(engine, uuid, &instance->args);
}

bool legs_may_be_mixed(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return table_id && legs_find_record(engine, uuid) && state && !state->devices_id &&
	       regionlog_others_have_devices(state, engine->settings.node);
}

static bool needs_check(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return legs_are_watched(engine, uuid, table) && table->sync != LOG_SYNC_FORCE;
}

/* The others changed legs while this daemon was away, and it has not got their record yet. */
static bool is_behind(const struct regionlog *state, const struct mirror_record *record)
{
	return state && regionlog_any_attached(state) &&
	       !(record && legs_entry_is_in_use(state, &record->entry));
}

/* The table has the record's layout, and that is one that clogd has chosen. */
static bool is_ours(const struct mirror_record *record, const struct logargs *table)
{
	return record && table->devices_id == record->entry.layout.devices_id &&
	       table->devices_id != record->entry.configured_id;
}

/* The kernel of a node without a daemon may use the mirror with other legs, and no log device tells with which. */
static bool may_be_in_use(const struct engine *engine, const struct regionlog *state,
			  const struct logargs *table)
{
	const struct nodelist ring = nodes_list(&engine->nodes, NODE_IN_RING, 0);

	if (table->type == LOG_TYPE_DISK || (state && regionlog_any_attached(state)))
		return false;
	for (uint32_t i = 0; i < ring.count; i++)
		if (replica_is_unheard(engine->replica, ring.nodes[i]))
			return true;
	return false;
}

/*
 * clogd itself is loading the table, and stack/ waits for the other nodes before it is used. The helper of an earlier
 * daemon may still be loading it too, and holds the device until its CTR is answered.
 */
static bool is_changing(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch &&
	       (legs_helper_is_running(watch) || (watch->change.state == CHANGE_UNFINISHED &&
						  is_ours(legs_find_record(engine, uuid), table)));
}

bool legs_are_unheard(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!needs_check(engine, uuid, table))
		return false;
	return node_is_frozen(engine) || !are_known(engine, table, uuid, false) ||
	       (!is_changing(engine, uuid, table) &&
		(may_be_in_use(engine, state, table) ||
		 (is_behind(state, record) && table->devices_id != state->devices_id &&
		  !is_ours(record, table))));
}

bool legs_await_former_table(const struct engine *engine, const char *uuid,
			     const struct logargs *table)
{
	const struct regionlog_node *own = node_own_part(engine, uuid);
	const struct locallog *log = locallog_find(engine, uuid);

	return needs_check(engine, uuid, table) && !is_changing(engine, uuid, table) && own &&
	       regionlog_may_write(own) && !(log && log->instances);
}

bool legs_first_lacks_data(const struct engine *engine, const char *uuid,
			   const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return needs_check(engine, uuid, table) && record &&
	       table->devices_id == record->entry.configured_id &&
	       table->devices_id != record->entry.layout.devices_id &&
	       !legs_is_complete(&record->entry.layout, table->first_leg);
}

bool legs_admit(struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct table_legs legs = legs_of_table(engine, uuid, table);

	/* Whatever this node has saved, the last nodes to use the mirror had their log in memory. */
	if (table->type == LOG_TYPE_DISK && state && state->devices_id &&
	    state->type == LOG_TYPE_CORE && legs.are_agreed)
		legs_apply(engine, uuid, &(struct record_op){.kind = RECORD_DISTRUST_LOG});
	if (!legs.are_outdated)
		return true;
	legs_want_check(engine, legs_need_watch(engine, uuid));
	return !legs_are_given_up(engine, uuid, table);
}
