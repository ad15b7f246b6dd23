/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers from a mirror's record, for the other directories of the engine. */
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"
#include "common/planted.h"

static bool has_second_leg(const struct legs_entry *entry)
{
	return legs_count_complete(entry) > 1 &&
	       !(PLANTED(COPY_OVER_SECOND_LEG) && legs_is_split(&entry->layout));
}

struct table_legs legs_of_table(const struct engine *engine, const char *uuid,
				const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct legs_entry *entry = record ? &record->entry : NULL;
	bool has_second;

	if (!record || !table->devices_id)
		return (struct table_legs){0};
	if (legs_is_others_table(record, table->devices_id, table->sync))
		return (struct table_legs){.has_new_log = entry->layout.log_in_memory &&
							  table->type == LOG_TYPE_DISK};
	if (table->devices_id != entry->layout.devices_id)
		return (struct table_legs){.are_outdated = true};
	has_second = has_second_leg(entry);
	return (struct table_legs){
		.are_agreed = true,
		.is_only_one = entry->layout.count == 1,
		.is_split = legs_is_split(&entry->layout),
		.writes_may_pass = !entry->only_first_leg_valid && !has_second &&
				   entry->layout.complete < entry->layout.count,
		.has_second_leg = has_second,
		.has_returning_leg = entry->returning,
		.needs_full_copy = legs_need_full_copy(entry),
		.log_was_in_memory = entry->log_is_old && !entry->layout.log_in_memory &&
				     !PLANTED(TRUST_OLD_LOG),
		.former_id = entry->previous_id,
	};
}

bool legs_table_is_outdated(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);

	return log && log->active && legs_of_table(engine, uuid, &log->active->args).are_outdated;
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
 * clogd may have loaded the table, for the present layout or a former one. This daemon does not know what an earlier
 * one has loaded.
 */
static bool may_be_ours(const struct legs_watch *watch, uint32_t table_id)
{
	return watch &&
	       (legs_helper_is_running(watch) || watch->change.state == CHANGE_UNFINISHED ||
		watch->change.ready_id == table_id || legs_had_id(watch, table_id));
}

/* Such a table can no longer be loaded. But one that was loaded before the disks were replaced may be resumed afterwards. */
static bool has_replaced_disks(const struct mirror_record *record, const struct logargs *table)
{
	return table->sync != LOG_SYNC_FORCE &&
	       disk_set_is_former(&record->disks, table->devices_id);
}

bool legs_are_new(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return record && legs_is_others_table(record, table->devices_id, LOG_SYNC_FORCE) &&
	       !may_be_ours(watch, table->devices_id) && !has_replaced_disks(record, table) &&
	       !(state && regionlog_others_have_devices(state, engine->settings.node));
}

/*
 * Nodes have used a later layout than this, whatever a state says that was founded by a node that had been cut off. An
 * unknown number does not count, because it may be an administrator's and later than the record.
 */
static bool was_left(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct legs_entry *entry = &legs_find_record(engine, uuid)->entry;
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return table_id != entry->previous_id &&
	       (table_id == entry->configured_id || (watch && legs_had_id(watch, table_id)));
}

/*
 * A device that is briefly suspended just before a change continues with its former legs. If it were refused it would
 * hold its writes, and where those come through a device above it, the suspend for the change would time out.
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
	return legs_of_table(engine, uuid, table).are_outdated &&
	       !has_nobody_changed(engine, uuid, table);
}

bool legs_are_next(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return state && record && record->entry.layout.devices_id == table_id &&
	       record->entry.previous_id == state->devices_id;
}

bool legs_are_complete(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.devices_id == table_id &&
	       has_second_leg(&record->entry) && !record->entry.only_first_leg_valid;
}

uint8_t legs_count_sources(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	return legs_are_complete(engine, uuid, table_id)
		       ? legs_count_complete(&legs_find_record(engine, uuid)->entry)
		       : 1;
}

bool legs_log_is_in_doubt(const struct engine *engine, const char *uuid, uint32_t table_id)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return watch && watch->log.is_in_doubt &&
	       (!record || record->entry.layout.devices_id == table_id);
}

bool legs_may_be_blank(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	if (!legs_are_watched(engine, uuid, table))
		return false;
	if (!record)
		return true;
	/* That is about the first leg of the layout. A table from before may have a first leg that is being dropped. */
	if (record->entry.only_first_leg_valid &&
	    (record->entry.layout.devices_id == table->devices_id || PLANTED(WRITE_DROPPED_LEG)))
		return true;
	/* Reads are about to use that leg. In any other table, `first_leg` may stand for another disk. */
	return (table->devices_id == record->entry.configured_id ||
		table->devices_id == record->entry.layout.devices_id) &&
	       record->entry.layout.complete == 1 && record->entry.layout.count > 1 &&
	       record->entry.layout.places[0] == table->first_leg;
}

bool legs_are_watched(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return table->devices_id != 0 && legs_are_followed(engine, uuid);
}

bool legs_are_missing_writes(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && legs_counts_missed(record);
}

bool legs_is_missed(const struct engine *engine, const char *uuid, uint32_t region)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);

	/* The last marks of a dead node count as missed when its slot has been read. */
	return legs_are_missing_writes(engine, uuid) &&
	       (region >= record->missed_from || regionset_contains(record->missed, region) ||
		(state && state->unread_slots));
}

bool legs_may_lack(const struct engine *engine, const char *uuid, uint32_t region)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return state && legs_is_missed(engine, uuid, region) &&
	       (state->devices_id != record->entry.layout.devices_id || record->entry.returning);
}

/*
 * After an error on its first leg, a kernel copies from another one until it gets a new table. Only a look tells
 * whether there was such an error, perhaps before this daemon started.
 */
static bool may_copy_from_another(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->look.is_running || watch->look_ms <= engine->now_ms ||
			 !legs_table_is_settled(watch));
}

/*
 * Legs stay in use if all of them fail on one node. Other nodes' writes do not wait while this node copies a region in
 * which a write failed (copywait.c), so that copy could overwrite them with old data.
 */
static bool uses_failing_leg(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && (watch->look.failing & legs_in_use(engine, watch));
}

bool legs_may_copy(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	struct table_legs legs = legs_of_table(engine, uuid, table);

	return !legs.is_only_one && !legs.are_outdated && !may_copy_from_another(engine, uuid) &&
	       !uses_failing_leg(engine, uuid);
}

bool legs_log_is_in_memory(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && record->entry.layout.log_in_memory;
}

uint32_t legs_configured_id(const struct engine *engine, const char *uuid, uint32_t present_id)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return record && (record->entry.layout.devices_id == present_id ||
			  record->entry.previous_id == present_id)
		       ? record->entry.configured_id
		       : present_id;
}

uint16_t legs_places_used(const struct engine *engine, const char *uuid,
			  const struct mirror_shape *shape)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	uint16_t log = shape->has_log ? LEGS_LOG_BIT : 0;

	if (!record || record->entry.configured_id != shape->devices_id)
		return (uint16_t)(((1U << (shape->count - shape->spares)) - 1) | log);
	return legs_places_in_use(&record->entry.layout) |
	       (record->entry.layout.log_in_memory ? 0 : log);
}

uint16_t legs_empty_spares(const struct engine *engine, const char *uuid,
			   const struct mirror_shape *shape)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	uint16_t spares = (uint16_t)((1U << shape->count) - (1U << (shape->count - shape->spares)));

	return record && record->entry.configured_id == shape->devices_id
		       ? spares & legs_stale_places(record)
		       : spares;
}

bool legs_is_administrators(const struct engine *engine, const char *uuid,
			    const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return !record || record->entry.configured_id == table->devices_id ||
	       legs_are_new(engine, uuid, table);
}

bool legs_are_being_filled(const struct engine *engine, const char *uuid,
			   const struct logargs *table)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);

	return legs_are_watched(engine, uuid, table) &&
	       (!record || (legs_of_table(engine, uuid, table).are_agreed &&
			    (record->entry.only_first_leg_valid ||
			     record->entry.layout.complete < record->entry.layout.count)));
}

bool legs_are_being_changed(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && legs_helper_is_running(watch);
}

bool legs_are_partly_used(const struct engine *engine, const struct regionlog *state)
{
	const struct mirror_record *record = legs_find_record(engine, state->uuid);
	struct mirror_shape shape;

	if (!engine->legs)
		return false;
	shape = record_table_shape(&engine->legs->records, state->uuid);
	return shape.devices_id == (record ? record->entry.configured_id : state->devices_id) &&
	       regionlog_any_attached(state) &&
	       shape.size_sectors > state->region_count * state->region_size_sectors;
}

/* A node that has died or removed the mirror never takes back its last report. */
static bool is_report_current(const struct engine *engine, const struct legs_watch *watch,
			      uint32_t node)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *entry = state ? regionlog_find_node(state, node) : NULL;

	return node == engine->settings.node || (entry && entry->holds);
}

size_t legs_failing_on(const struct engine *engine, const struct legs_watch *watch, uint8_t place,
		       uint32_t nodes[VIEW_NODES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < watch->views.count && count < VIEW_NODES_MAX; i++) {
		const struct legs_view *view = &watch->views.heard[i].view;

		if (view->failing & (1U << place) && is_report_current(engine, watch, view->node))
			nodes[count++] = view->node;
	}
	return count;
}

bool legs_are_failing(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	for (size_t i = 0; watch && i < watch->views.count; i++)
		if (watch->views.heard[i].view.failing & legs_in_use(engine, watch) &&
		    is_report_current(engine, watch, watch->views.heard[i].view.node))
			return true;
	return false;
}

bool legs_have_history(const struct engine *engine, const char *uuid)
{
	return legs_find_record(engine, uuid) != NULL;
}

bool legs_know_any(const struct engine *engine)
{
	return legs_next_record(engine, &(size_t){0}) != NULL;
}
