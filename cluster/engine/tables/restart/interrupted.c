/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/restart/interrupted.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/log/logs.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "common/memory.h"

#define ASK_AGAIN_MS 5000

struct interrupted {
	char uuid[ULOG_UUID_SIZE];
	uint64_t ask_ms; /* when to look for its device next */
};

void interrupted_recall(struct engine *engine, const char *uuid)
{
	struct interrupted *entry;

	if (strlen(uuid) >= ULOG_UUID_SIZE || mirror_find(engine, uuid)->interrupted)
		return;
	entry = memory_new(1, sizeof(*entry));
	ulog_uuid_copy(entry->uuid, uuid);
	mirror_need(engine, entry->uuid)->interrupted = entry;
	node_report(
		engine, REPORT_WARNING,
		"%s: clogd was killed while the kernel was reconnecting, which may have written "
		"to one leg only since: reloading the table and resyncing everything",
		node_log_name(uuid));
}

/* True: its last resync has been ordered, and `entry` is freed. */
static bool forget_if_done(struct engine *engine, struct interrupted *entry,
			   const struct locallog *log)
{
	if (!log->tables->has_queued_last_resync || !unmarked_may_rest(log))
		return false;
	node_save(engine, saved_flag(SAVED_INTERRUPTED, entry->uuid, false));
	MIRROR_FREE_PART(engine, entry->uuid, interrupted);
	return true;
}

bool interrupted_attaches(struct engine *engine, struct locallog *log, struct instance *instance)
{
	struct interrupted *entry = mirror_find(engine, log->uuid)->interrupted;

	/* A full resync changes the legs, whose table would ask for the next one. */
	if (!entry || forget_if_done(engine, entry, log))
		return false;
	if (instance->reconnect)
		instance->needs_table = true;
	log->tables->has_queued_last_resync = !instance->reconnect;
	unmarked_everywhere(log, instance->args.region_count, instance->args.region_size_sectors);
	return true;
}

bool interrupted_is_table(const struct engine *engine, const struct locallog *log,
			  const struct instance *instance)
{
	return instance->reconnect && mirror_find(engine, log->uuid)->interrupted;
}

void interrupted_suspends(struct engine *engine, struct locallog *log,
			  const struct instance *instance)
{
	const struct logargs *table = &instance->args;

	if (!interrupted_is_table(engine, log, instance))
		return;
	unmarked_everywhere(log, table->region_count, table->region_size_sectors);
	unmarked_tell_now(engine, log, table->region_count, table->region_size_sectors);
}

/* Others use the mirror, and no table of it is known on this node. */
static bool seems_removed(const struct engine *engine, const struct regionlog *state)
{
	return state && regionlog_any_attached(state) && !node_is_frozen(engine) &&
	       !locallog_find(engine, state->uuid) && !livetable_luid(engine, state->uuid) &&
	       !regionlog_find_node(state, engine->settings.node);
}

/* The next table may have been resumed while no daemon knew it. It reconnects for this; without one, the answer is DEVICE_GONE. */
static void look_for_device(struct engine *engine, struct interrupted *entry)
{
	if (engine->now_ms < entry->ask_ms || reconciler_has_wanted(engine, entry->uuid))
		return;
	entry->ask_ms = engine->now_ms + ASK_AGAIN_MS;
	reconciler_want(engine, entry->uuid, (struct device_change){.kind = DEVICE_SUSPEND_RESUME});
}

void interrupted_follow(struct engine *engine)
{
	struct interrupted *entry;

	FOR_EACH_PART(engine, interrupted, entry) {
		const struct regionlog *state = replica_find(engine->replica, entry->uuid);
		struct locallog *log = locallog_find(engine, entry->uuid);

		if (seems_removed(engine, state) && livetable_is_destroyed(engine, entry->uuid)) {
			look_for_device(engine, entry);
		} else if (seems_removed(engine, state)) {
			log = logs_need(engine, entry->uuid);
			log->tables->has_queued_last_resync = true;
			unmarked_everywhere(log, state->region_count, state->region_size_sectors);
		} else if (log && forget_if_done(engine, entry, log)) {
			logs_drop_if_unused(engine, log);
		}
	}
}
