/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The mirrors whose legs are watched: one struct legs_watch each. */
#include "cluster/engine/legs/legs_internal.h"

#include <stdlib.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/state/wire_legs.h"
#include "common/memory.h"

struct legs *legs_need(struct engine *engine)
{
	if (!engine->legs) {
		engine->legs = memory_new(1, sizeof(*engine->legs));
		engine->legs->due_ms = LEGS_NEVER;
	}
	return engine->legs;
}

struct legs_watch *legs_watch_at(const struct engine *engine, size_t index)
{
	return engine->legs ? uuidmap_at(&engine->legs->watches, index) : NULL;
}

struct legs_watch *legs_find_watch(const struct engine *engine, const char *uuid)
{
	return engine->legs ? uuidmap_find(&engine->legs->watches, uuid) : NULL;
}

struct legs_watch *legs_need_watch(struct engine *engine, const char *uuid)
{
	struct legs_watch *watch = legs_find_watch(engine, uuid);

	if (watch)
		return watch;
	watch = memory_new(1, sizeof(*watch));
	ulog_uuid_copy(watch->uuid, uuid);
	watch->look_ms = watch->decide_ms = watch->alarm_ms = watch->find_ms = LEGS_NEVER;
	uuidmap_add(&legs_need(engine)->watches, watch->uuid, watch);
	return watch;
}

static void free_watch(void *value)
{
	struct legs_watch *watch = value;

	free(watch->heard);
	free(watch);
}

void legs_free(struct engine *engine)
{
	if (!engine->legs)
		return;
	uuidmap_clear(&engine->legs->watches, free_watch);
	record_table_free(&engine->legs->records);
	free(engine->legs);
	engine->legs = NULL;
}

const struct mirror_record *legs_record_at(const struct engine *engine, size_t index)
{
	return engine->legs ? record_table_at(&engine->legs->records, index) : NULL;
}

const struct mirror_record *legs_find_record(const struct engine *engine, const char *uuid)
{
	return engine->legs ? record_table_find(&engine->legs->records, uuid) : NULL;
}

void legs_note_id(struct legs_watch *watch, uint32_t devices_id)
{
	if (watch->past_ids[watch->last_past_id] == devices_id)
		return;
	watch->last_past_id = (watch->last_past_id + 1) % LEGS_PAST_IDS;
	watch->past_ids[watch->last_past_id] = devices_id;
}

bool legs_had_id(const struct legs_watch *watch, uint32_t devices_id)
{
	for (size_t i = 0; i < LEGS_PAST_IDS; i++)
		if (watch->past_ids[i] == devices_id)
			return true;
	return false;
}

/* For the next daemon of this node, also after a reboot. */
static void save_record(struct engine *engine, const char *uuid)
{
	const struct mirror_record *record = legs_find_record(engine, uuid);
	struct bytes_buffer buffer = {0};

	if (record) {
		legs_note_id(legs_need_watch(engine, uuid), record->entry.layout.devices_id);
		legs_entry_encode(&record->entry, &buffer);
	}
	if (engine->ports.keep_legs)
		engine->ports.keep_legs(engine->ports.context, uuid, buffer.data, buffer.size);
	bytes_free(&buffer);
}

bool legs_apply(struct engine *engine, const char *uuid, const struct record_op *op)
{
	enum record_result result = record_apply(&legs_need(engine)->records, uuid, op);

	if (result == RECORD_MUST_SAVE)
		save_record(engine, uuid);
	return result != RECORD_REJECTED;
}

static void report_merge(struct engine *engine, const char *uuid, const struct merge_input *theirs,
			 const struct merge_result *result)
{
	static const char *const sources[] = {
		[MERGE_FROM_FILE] = "the saved record",
		[MERGE_FROM_PEER] = "a node's record",
		[MERGE_FROM_LOG] = "the log device's record",
		[MERGE_FROM_PROPOSAL] = "a change",
	};
	static const char *const verdicts[] = {
		[MERGE_SAME] = "agrees with ours",  [MERGE_OURS] = "is ignored",
		[MERGE_OVERRULED] = "is overruled", [MERGE_COMBINED] = "is combined with ours",
		[MERGE_THEIRS] = "is adopted",      [MERGE_UNRELATED] = "does not apply",
	};
	bool is_routine = result->verdict == MERGE_SAME || theirs->source == MERGE_FROM_FILE;

	node_report(engine, is_routine ? REPORT_DEBUG : REPORT_INFO,
		    "%s: %s of the legs (devices:%u, epoch %llu) %s, by rule \"%s\"",
		    node_log_name(uuid), sources[theirs->source], theirs->entry->layout.devices_id,
		    (unsigned long long)theirs->entry->epoch, verdicts[result->verdict],
		    result->rule);
}

struct merge_result legs_merge(struct engine *engine, const char *uuid,
			       const struct merge_input *theirs)
{
	struct merge_result result = record_merge(&legs_need(engine)->records, uuid, theirs);

	report_merge(engine, uuid, theirs, &result);
	if (result.must_save)
		save_record(engine, uuid);
	return result;
}

void legs_wake(struct engine *engine)
{
	legs_need(engine)->due_ms = engine->now_ms;
}

bool legs_are_switched_on(const struct engine *engine)
{
	return engine->ports.look_at_legs && !engine->settings.leaves_legs_alone;
}

bool legs_are_followed(const struct engine *engine, const char *uuid)
{
	const struct mirror_record *record;

	if (legs_are_switched_on(engine))
		return true;
	record = legs_find_record(engine, uuid);
	return record && !legs_is_as_configured(&record->entry);
}

bool legs_can_agree(const struct engine *engine)
{
	return node_all_read(engine, OP_LEGS);
}

bool legs_are_left_alone(const struct engine *engine)
{
	return !legs_are_switched_on(engine) ||
	       (membership_is_live(engine->membership) && node_some_cannot_read(engine, OP_LEGS));
}

bool legs_are_handled(const struct engine *engine, const char *uuid)
{
	const struct legs_watch *watch = legs_find_watch(engine, uuid);

	return watch && watch->configured && !legs_are_left_alone(engine);
}

void legs_want_change(struct engine *engine, struct legs_watch *watch)
{
	watch->change_wanted = true;
	watch->change_ms = engine->now_ms;
	legs_wake(engine);
}

void legs_undo_ready(struct engine *engine, struct legs_watch *watch)
{
	const struct locallog *log = locallog_find(engine, watch->uuid);

	if (!watch->ready_id ||
	    (log && log->active && log->active->args.devices_id == watch->ready_id))
		return;
	watch->ready_id = 0;
	legs_want_change(engine, watch);
}

void legs_look_at(struct engine *engine, struct legs_watch *watch, uint64_t when_ms)
{
	if (when_ms < watch->look_ms)
		watch->look_ms = when_ms;
	legs_wake(engine);
}

void legs_send_message(struct engine *engine, const char *uuid, const struct legs_message *news)
{
	struct wire_op op = {.kind = OP_LEGS};
	struct bytes_buffer buffer = {0};

	legs_message_encode(news, &buffer);
	ulog_uuid_copy(op.uuid, uuid);
	op.bytes = buffer.data;
	op.byte_count = (uint32_t)buffer.size;
	node_send(engine, NULL, &op);
}

void legs_send_later(struct engine *engine, const char *uuid, const struct legs_entry *entry)
{
	struct legs_message news = {.kind = LEGS_MESSAGE_KNOWN, .entry = *entry};

	news.entry.epoch++;
	legs_send_message(engine, uuid, &news);
}

void legs_distrust_log(struct engine *engine, const char *uuid)
{
	legs_apply(engine, uuid, &(struct record_op){.kind = RECORD_DISTRUST_LOG});
}
