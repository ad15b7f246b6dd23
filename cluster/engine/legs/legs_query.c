/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What others ask of a mirror's legs. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "common/logargs.h"
#include "common/planted.h"

/*
 * The nodes have quorum, but too few of their daemons are there: one that is missing may have taken part in a change while
 * those that are here were cut off. With a daemon on most nodes one of them did, so the others need not be waited for. A
 * log device says which legs are in use, unless it had failed when they were changed: so a new table waits as well, but not
 * a kernel that has used the mirror all the time.
 */
static bool may_have_missed_change(const struct engine *engine, const struct logargs *table,
				   bool reconnect)
{
	uint32_t present = 0;
	bool any_unheard = false;

	if (table->type == LOG_TYPE_DISK && reconnect)
		return false;
	for (uint32_t i = 0; i < engine->met.count; i++)
		present += replica_is_present(engine->replica, engine->met.nodes[i]);
	for (size_t i = 0; i < engine->cluster_node_count; i++)
		any_unheard = any_unheard ||
			      (!replica_is_present(engine->replica, engine->cluster_nodes[i]) &&
			       replica_is_unheard(engine->replica, engine->cluster_nodes[i]));
	return any_unheard && 2 * present <= engine->met.count;
}

/*
 * Nobody uses the mirror: what was known of its legs, only daemons know that kept it, and each says so before it is
 * present. Any two quorums have a node in common, and a change is kept by all that take part in it.
 */
static bool are_known(const struct engine *engine, const struct logargs *table, const char *uuid,
		      bool reconnect)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	size_t count;
	const uint32_t *members = membership_members(engine->membership, &count);

	/* Not legs_can_agree(), which is false in a census: and that is when a daemon comes that knows more. */
	if (!legs_are_watched(engine, uuid, table) || (state && regionlog_any_attached(state)))
		return true;
	for (size_t i = 0; i < count; i++)
		if (!replica_is_present(engine->replica, members[i]))
			return false;
	return !may_have_missed_change(engine, table, reconnect);
}

/* Used while no daemon ran, it is live though no daemon knows. */
static bool is_live_with(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->live_id && watch->live_id == table_id;
}

bool legs_may_begin(const struct engine *engine, const char *uuid, const struct instance *instance)
{
	/* One that is only loaded reconnects as well, for a question that was lost. Its devices are not those in use. */
	bool was_live =
		instance->reconnect && (!livetable_is_another(engine, uuid, instance->luid) ||
					is_live_with(engine, uuid, instance->args.devices_id));

	return are_known(engine, &instance->args, uuid, instance->reconnect) &&
	       (was_live || !legs_may_be_mixed(engine, uuid, instance->args.devices_id));
}

bool legs_may_be_mixed(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return table_id && legs_find_record(engine, uuid) && state && !state->devices_id &&
	       regionlog_others_have_devices(state, engine->settings.node);
}

static bool matters(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return legs_are_watched(engine, uuid, table) && table->sync != LOG_SYNC_FORCE;
}

/* This daemon was away while the others changed the legs, and they have not told it yet. */
static bool is_behind(const struct regionlog *state, const struct mirror_record *record)
{
	return state && regionlog_any_attached(state) &&
	       !(record && legs_entry_is_in_use(state, &record->entry));
}

/* It has the legs that this daemon knows, and the administrator did not make it. */
static bool is_ours(const struct mirror_record *record, const struct logargs *table)
{
	return record && table->devices_id == record->entry.layout.devices_id &&
	       table->devices_id != record->entry.configured_id;
}

/*
 * What an earlier table of this node may be writing is not known to have ended. Housekeeping finds out, as long as the
 * node has no table; then the others need not wait for it.
 */
static bool has_former_part(const struct engine *engine, const char *uuid)
{
	const struct regionlog_node *own = node_own_part(engine, uuid);
	const struct locallog *log = locallog_find(engine, uuid);

	return own && regionlog_may_write(own) && !(log && log->instances);
}

/* The kernel of a node without a daemon may use the mirror with other legs, and no log device tells with which. */
static bool may_be_in_use(const struct engine *engine, const struct regionlog *state,
			  const struct logargs *table)
{
	if (table->type == LOG_TYPE_DISK || (state && regionlog_any_attached(state)))
		return false;
	for (size_t i = 0; i < engine->cluster_node_count; i++)
		if (replica_is_unheard(engine->replica, engine->cluster_nodes[i]))
			return true;
	return false;
}

/*
 * clogd gives the mirror another table: that one waits for the other nodes before it is used (legs_table.c). The helper of
 * an earlier daemon may still be loading it, and holds the device until it is answered.
 */
static bool is_changing(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->changing ||
			 (watch->was_changing && is_ours(legs_find_record(engine, uuid), table)));
}

bool legs_are_unheard(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!matters(engine, uuid, table))
		return false;
	return node_is_frozen(engine) || !are_known(engine, table, uuid, false) ||
	       (!is_changing(engine, uuid, table) &&
		(has_former_part(engine, uuid) || may_be_in_use(engine, state, table) ||
		 (is_behind(state, record) && table->devices_id != state->devices_id &&
		  !is_ours(record, table))));
}

const char *legs_why_not_load(const struct engine *engine, const char *uuid,
			      const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!matters(engine, uuid, table))
		return NULL;
	if (legs_are_unheard(engine, uuid, table))
		return "clogd has not heard from the other nodes yet which legs have all data: try "
		       "again when it runs on most of them";
	if (record && table->devices_id == record->entry.configured_id &&
	    table->devices_id != record->entry.layout.devices_id &&
	    !legs_is_complete(&record->entry.layout, table->first_leg))
		return "its first leg failed and lacks data: name a complete one first, as clogctl "
		       "table does";
	return NULL;
}

uint8_t legs_first(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!record || table_id != record->entry.configured_id ||
	    legs_is_complete(&record->entry.layout, 0))
		return 0;
	return record->entry.layout.places[0];
}

/*
 * clogd may have loaded the table, for legs that all are to use now or were to use before. What an earlier daemon had loaded,
 * this one does not know.
 */
static bool may_be_ours(const struct legs_watch *watch, uint32_t table_id)
{
	return watch && (watch->changing || watch->was_changing || watch->ready_id == table_id ||
			 legs_had_id(watch, table_id));
}

bool legs_are_new(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return record && legs_is_others_table(record, table->devices_id, LOG_SYNC_FORCE) &&
	       !may_be_ours(watch, table->devices_id) &&
	       !(state && regionlog_others_have_devices(state, engine->settings.node));
}

bool legs_have_next_table(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->ready_id;
}

bool legs_are_outdated(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && table->devices_id &&
	       table->devices_id != record->entry.layout.devices_id &&
	       !legs_is_others_table(record, table->devices_id, table->sync);
}

/*
 * Nodes have used later legs than these, whatever a state says that was founded by one that had been cut off. A number that
 * is not known may be an administrator's, and later than the record.
 */
static bool was_left(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct legs_entry *entry = &legs_find_record(engine, uuid)->entry;
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return table_id != entry->previous_id &&
	       (table_id == entry->configured_id || (watch && legs_had_id(watch, table_id)));
}

/*
 * A device that was suspended in passing, while all are about to change, goes on with the legs it had until then. Refused,
 * it would hold its writes, and where those come through a device above, its suspend for the change would time out.
 */
static bool has_nobody_changed(const struct engine *engine, const char *uuid,
			       const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return state && state->devices_id == table->devices_id &&
	       !was_left(engine, uuid, table->devices_id);
}

bool legs_are_given_up(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return legs_are_outdated(engine, uuid, table) && !has_nobody_changed(engine, uuid, table);
}

enum legs_verdict legs_judge(struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	/* Whatever this node has saved, the last ones to use the mirror had their log in memory. */
	if (table->type == LOG_TYPE_DISK && state && state->devices_id &&
	    state->type == LOG_TYPE_CORE && legs_are_agreed(engine, uuid, table->devices_id))
		legs_distrust_log(engine, uuid);
	if (!legs_are_outdated(engine, uuid, table))
		return LEGS_FIT;
	legs_want_change(engine, legs_need_watch(engine, uuid));
	return legs_are_given_up(engine, uuid, table) ? LEGS_OUTDATED : LEGS_FIT;
}

uint32_t legs_former_id(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	return legs_are_agreed(engine, uuid, table_id)
		       ? legs_find_record(engine, uuid)->entry.previous_id
		       : 0;
}

bool legs_has_new_log(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.log_in_memory && table->type == LOG_TYPE_DISK &&
	       legs_is_others_table(record, table->devices_id, table->sync);
}

bool legs_are_agreed(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.devices_id == table_id;
}

bool legs_are_next(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return state && legs_are_agreed(engine, uuid, table_id) &&
	       legs_find_record(engine, uuid)->entry.previous_id == state->devices_id;
}

bool legs_writes_may_pass(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct legs_entry *entry = legs_are_agreed(engine, uuid, table_id)
						 ? &legs_find_record(engine, uuid)->entry
						 : NULL;

	return entry && !entry->only_first_leg_valid &&
	       entry->layout.complete < entry->layout.count;
}

bool legs_are_complete(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.devices_id == table_id &&
	       !record->entry.only_first_leg_valid && !record->entry.returning &&
	       !legs_is_split(&record->entry.layout);
}

bool legs_log_was_in_memory(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	return legs_are_agreed(engine, uuid, table_id) && !PLANTED(TRUST_OLD_LOG) &&
	       legs_find_record(engine, uuid)->entry.log_is_old &&
	       !legs_find_record(engine, uuid)->entry.layout.log_in_memory;
}

bool legs_log_is_in_doubt(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->log_in_doubt &&
	       (!legs_find_record(engine, uuid) || legs_are_agreed(engine, uuid, table_id));
}

bool legs_have_all(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	return !legs_are_agreed(engine, uuid, table_id) ||
	       !legs_is_split(&legs_find_record(engine, uuid)->entry.layout);
}

bool legs_may_be_blank(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!legs_are_watched(engine, uuid, table))
		return false;
	/* Reads are about to use that leg, but this node's table is still the one from before. */
	return !record || record->entry.only_first_leg_valid ||
	       (record->entry.layout.complete == 1 && record->entry.layout.count > 1 &&
		record->entry.layout.places[0] == table->first_leg);
}

bool legs_are_watched(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return table->devices_id != 0 && legs_are_followed(engine, uuid);
}

bool legs_is_only_one(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	return legs_are_agreed(engine, uuid, table_id) &&
	       legs_find_record(engine, uuid)->entry.layout.count == 1;
}

bool legs_are_missing_writes(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && legs_counts_missed(record);
}

bool legs_is_missed(const struct engine *engine, const char *uuid, uint32_t region)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && legs_counts_missed(record) &&
	       (region >= record->missed_from || regionset_contains(record->missed, region));
}

bool legs_may_lack(const struct engine *engine, const char *uuid, uint32_t region)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return state && legs_is_missed(engine, uuid, region) &&
	       (state->devices_id != record->entry.layout.devices_id || record->entry.returning);
}

/*
 * Once its first leg had an error a kernel copies from another one, until it has another table. Whether it had any, also
 * before this daemon came, a look at the legs will tell.
 */
static bool may_copy_from_another(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->looking || watch->look_ms <= engine->now_ms ||
			 watch->change_wanted || watch->changing);
}

/*
 * Legs stay in use if all of them fail on one node. The writes of other nodes do not wait for the copy of a region
 * that has missed one there (copywait.c), so that copy could put old data over them.
 */
static bool uses_failing_leg(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->failing & legs_in_use(engine, watch));
}

bool legs_may_copy(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return !may_copy_from_another(engine, uuid) && !uses_failing_leg(engine, uuid) &&
	       !legs_is_only_one(engine, uuid, table->devices_id) &&
	       !legs_are_outdated(engine, uuid, table);
}

static const char *leg_state(const struct mirror_record *record, uint8_t place)
{
	const struct legs_layout *layout = &record->entry.layout;

	for (uint8_t i = 0; i < layout->count; i++)
		if (layout->places[i] == place)
			return i < layout->complete ? "in use" : "copying";
	if (record->entry.offline & (1U << place))
		return "not in use";
	return !legs_any_missing(record) || record->entry.stale & (1U << place) ? "spare"
										: "not in use";
}

static uint64_t count_missed(const struct engine *engine, const struct mirror_record *record)
{
	const struct regionlog *state = replica_find(engine->replica, record->uuid);
	uint64_t count = state ? state->region_count : 0;
	uint64_t known = record->missed_from < count ? record->missed_from : count;

	if (!legs_counts_missed(record))
		return 0;
	return regionset_count_range(record->missed, 0, known) + count - known;
}

size_t legs_status(const struct engine *engine, const char *uuid, struct engine_leg_status *legs,
		   uint64_t *missed)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);
	uint8_t count = record ? record->entry.configured : watch ? watch->configured : 0;

	*missed = record ? count_missed(engine, record) : 0;
	for (uint8_t place = 0; place < count; place++) {
		struct engine_leg_status *leg = &legs[place];

		*leg = (struct engine_leg_status){.state = "in use"};
		if (!record && place >= count - watch->spares)
			leg->state = "spare";
		if (record) {
			leg->state = leg_state(record, place);
			leg->held = record->entry.offline & (1U << place);
			if (!(record->entry.readd & (1U << place)))
				leg->patience_ms = legs_patience_ms(
					engine->settings.return_after_ms, record->entry.returns);
		}
		if (!watch || leg->held)
			continue;
		legs_describe_obstacle(engine, watch, place, leg->obstacle, sizeof(leg->obstacle));
		leg->failing_count = legs_failing_on(engine, watch, place, leg->failing_on);
	}
	return count;
}

/* What this node's helper is about, no message tells. */
static bool is_changing_here(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->change_wanted || watch->changing || watch->ready_id);
}

static size_t list_unattended(const struct engine *engine, const struct mirror_record *record,
			      uint32_t nodes[VIEW_NODES_MAX])
{
	const struct legs_watch *watch = legs_find_watch(engine, record->uuid);
	size_t count = 0;

	if (!watch || !legs_wait_for_unattended(engine, watch, record->entry.layout.devices_id))
		return 0;
	for (; count < watch->unattended.nodes.count; count++)
		nodes[count] = watch->unattended.nodes.nodes[count];
	return count;
}

static size_t list_with_former_legs(const struct regionlog *state, uint32_t nodes[VIEW_NODES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < state->node_count && count < VIEW_NODES_MAX; i++)
		if (regionlog_has_its_devices(&state->nodes[i]))
			nodes[count++] = state->nodes[i].node;
	return count;
}

static size_t list_not_resumed(const struct engine *engine, const struct regionlog *state,
			       bool begun, uint32_t nodes[VIEW_NODES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < state->node_count && count < VIEW_NODES_MAX; i++) {
		const struct regionlog_node *node = &state->nodes[i];

		if ((begun ? node->replaces : node->holds) ||
		    (node->node == engine->settings.node && is_changing_here(engine, state->uuid)))
			nodes[count++] = node->node;
	}
	return count;
}

/* The nodes of each list wait for those of the one before. */
size_t legs_changing(const struct engine *engine, const char *uuid, uint32_t nodes[VIEW_NODES_MAX])
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);
	size_t count;
	bool begun;

	if (!record || !state)
		return 0;
	/* The first node that uses the new legs does so when all others have let go of the old ones. */
	begun = state->devices_id == record->entry.layout.devices_id;
	count = list_unattended(engine, record, nodes);
	if (count == 0 && !begun)
		count = list_with_former_legs(state, nodes);
	return count ? count : list_not_resumed(engine, state, begun, nodes);
}

bool legs_log_is_in_memory(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.log_in_memory;
}

uint32_t legs_configured_id(const struct engine *engine, const char *uuid, uint32_t present_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.devices_id == present_id ? record->entry.configured_id
								       : present_id;
}
