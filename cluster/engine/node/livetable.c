/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/node/livetable.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/planted.h"

#define DESTROYED 1 /* no address of the kernel's */

/* A table that was resumed asks for work at once, and again after 15 s if that is lost. */
#define DESTROYED_MS (UINT64_C(5) * 60 * 1000)
#define TIDY_MS      10000

struct livetable {
	char uuid[ULOG_UUID_SIZE];
	uint64_t luid;     /* 0: not known */
	uint64_t asked;    /* this one was live before this daemon knew it; 0: none was */
	uint64_t since_ms; /* when this daemon learnt of either */
	bool had_error;
	bool is_labelled;
	uint64_t dropped_luid; /* of a table that has dropped legs; 0: there is none */
	struct dropped_legs dropped;
};

static struct livetable *find_any(const struct engine *engine, const char *uuid)
{
	return mirror_find(engine, uuid)->live;
}

static const struct livetable *find(const struct engine *engine, const char *uuid)
{
	const struct livetable *table = find_any(engine, uuid);

	return table && table->luid ? table : NULL;
}

static struct livetable *need(struct engine *engine, const char *uuid)
{
	struct livetable *table = find_any(engine, uuid);

	if (!table) {
		table = memory_new(1, sizeof(*table));
		ulog_uuid_copy(table->uuid, uuid);
		mirror_need(engine, table->uuid)->live = table;
	}
	table->since_ms = engine->now_ms;
	return table;
}

void livetable_recall(struct engine *engine, const char *uuid, uint64_t luid)
{
	if (strlen(uuid) < ULOG_UUID_SIZE)
		need(engine, uuid)->luid = luid;
}

static void keep(struct engine *engine, const char *uuid, uint64_t luid)
{
	node_save(engine, (struct saved){SAVED_LIVE, uuid, .value = luid});
}

void livetable_recall_labelled(struct engine *engine, const char *uuid)
{
	if (strlen(uuid) < ULOG_UUID_SIZE)
		need(engine, uuid)->is_labelled = true;
}

bool livetable_is_labelled(const struct engine *engine, const char *uuid)
{
	const struct livetable *table = find_any(engine, uuid);

	return table && table->is_labelled;
}

static void set_labelled(struct engine *engine, const char *uuid, bool is_labelled)
{
	if (livetable_is_labelled(engine, uuid) == is_labelled)
		return;
	need(engine, uuid)->is_labelled = is_labelled;
	node_save(engine, saved_flag(SAVED_LABELLED_TABLE, uuid, is_labelled));
}

void livetable_set(struct engine *engine, struct locallog *log, const struct instance *table)
{
	const struct livetable *known;
	uint64_t luid = table->luid;

	if (log->live_luid == luid)
		return;
	log->live_luid = luid;
	set_labelled(engine, log->uuid, table->args.kind == MIRROR_LABELLED);
	known = find(engine, log->uuid);
	if (known && known->luid == luid)
		return;
	livetable_recall(engine, log->uuid, luid);
	keep(engine, log->uuid, luid);
}

bool livetable_may_be_live(const struct locallog *log, uint64_t luid)
{
	return !log->live_luid || log->live_luid == luid;
}

void livetable_resumed_unknown(struct engine *engine, const char *uuid, uint64_t luid)
{
	if (find(engine, uuid))
		return;
	livetable_recall(engine, uuid, luid);
	keep(engine, uuid, luid);
}

uint64_t livetable_luid(const struct engine *engine, const char *uuid)
{
	const struct livetable *known = find(engine, uuid);

	return known && known->luid != DESTROYED ? known->luid : 0;
}

void livetable_asked(struct engine *engine, const char *uuid, uint64_t luid)
{
	need(engine, uuid)->asked = luid;
}

void livetable_asks_no_more(struct engine *engine, const char *uuid, uint64_t luid)
{
	struct livetable *table = find_any(engine, uuid);

	if (table && table->asked == luid)
		table->asked = 0;
}

uint64_t livetable_asker(const struct engine *engine, const char *uuid)
{
	const struct livetable *table = find_any(engine, uuid);

	return table ? table->asked : 0;
}

bool livetable_was_another(const struct engine *engine, const char *uuid, uint64_t luid)
{
	const struct livetable *known = find(engine, uuid);

	return known && known->luid != luid;
}

bool livetable_is_another(const struct engine *engine, const char *uuid, uint64_t luid)
{
	return livetable_was_another(engine, uuid, luid) &&
	       !(livetable_is_destroyed(engine, uuid) && livetable_asker(engine, uuid) == luid);
}

void livetable_destroyed(struct engine *engine, const char *uuid)
{
	if (!find(engine, uuid))
		return;
	livetable_recall(engine, uuid, DESTROYED);
	keep(engine, uuid, DESTROYED);
}

bool livetable_is_destroyed(const struct engine *engine, const char *uuid)
{
	const struct livetable *known = find(engine, uuid);

	return known && known->luid == DESTROYED;
}

void livetable_recall_error(struct engine *engine, const char *uuid)
{
	if (strlen(uuid) < ULOG_UUID_SIZE)
		need(engine, uuid)->had_error = true;
}

bool livetable_had_error(const struct engine *engine, const char *uuid)
{
	const struct livetable *table = find_any(engine, uuid);

	return table && table->had_error;
}

void livetable_set_error(struct engine *engine, const char *uuid, bool had_error)
{
	if (livetable_had_error(engine, uuid) == had_error)
		return;
	need(engine, uuid)->had_error = had_error;
	node_save(engine, saved_flag(SAVED_ERROR, uuid, had_error));
}

#define DROPPED_NUMBERS 3

bool livetable_recall_dropped(struct engine *engine, const struct saved *saved)
{
	struct livetable *table;

	if (saved->count != DROPPED_NUMBERS || strlen(saved->uuid) >= ULOG_UUID_SIZE)
		return false;
	table = need(engine, saved->uuid);
	table->dropped_luid = saved->value;
	table->dropped =
		(struct dropped_legs){saved->numbers[0], saved->numbers[1], saved->numbers[2]};
	return true;
}

void livetable_set_dropped(struct engine *engine, const char *uuid, uint64_t luid,
			   struct dropped_legs dropped)
{
	const uint32_t numbers[DROPPED_NUMBERS] = {dropped.loaded_id, dropped.devices_id,
						   dropped.legs};
	const struct saved saved = {SAVED_DROPPED, uuid, .value = luid, .numbers = numbers,
				    .count = DROPPED_NUMBERS};

	(void)livetable_recall_dropped(engine, &saved);
	if (!PLANTED(DROP_UNSAVED))
		node_save(engine, saved);
}

const struct dropped_legs *livetable_dropped(const struct engine *engine, const char *uuid,
					     uint64_t luid)
{
	const struct livetable *table = find_any(engine, uuid);

	return table && luid && table->dropped_luid == luid ? &table->dropped : NULL;
}

void livetable_forget_dropped(struct engine *engine, const char *uuid, uint64_t luid)
{
	if (!livetable_dropped(engine, uuid, luid))
		return;
	find_any(engine, uuid)->dropped_luid = 0;
	node_save(engine, (struct saved){.kind = SAVED_DROPPED, .uuid = uuid});
}

void livetable_forget(struct engine *engine, const char *uuid)
{
	if (find(engine, uuid))
		keep(engine, uuid, 0);
	if (find_any(engine, uuid))
		livetable_forget_dropped(engine, uuid, find_any(engine, uuid)->dropped_luid);
	livetable_set_error(engine, uuid, false);
	set_labelled(engine, uuid, false);
	MIRROR_FREE_PART(engine, uuid, live);
}

void livetable_tidy(struct engine *engine)
{
	const struct livetable *table;

	if (engine->now_ms < engine->tidy_tables_ms)
		return;
	engine->tidy_tables_ms = engine->now_ms + TIDY_MS;
	FOR_EACH_PART(engine, live, table) {
		if ((!table->luid || table->luid == DESTROYED) &&
		    engine->now_ms >= table->since_ms + DESTROYED_MS)
			livetable_forget(engine, table->uuid);
	}
}
