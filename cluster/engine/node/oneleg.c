/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Regions that this node's kernel writes to one leg, unmarked, since a write or
 * a copy failed there. The state knows them, and so does the next daemon, unless
 * all daemons die: then only what is kept here tells.
 */
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "common/memory.h"

/* Of an earlier daemon; its kernel has not reconnected yet. */
struct oneleg {
	uint64_t luid;
	struct regionset *regions;
};

static struct oneleg *find(const struct engine *engine, const char *uuid)
{
	return mirror_find(engine, uuid)->one_leg;
}

void oneleg_recall(struct engine *engine, const char *uuid, uint64_t luid, const uint32_t *regions,
		   size_t count)
{
	struct oneleg *oneleg;

	if (strlen(uuid) >= ULOG_UUID_SIZE || find(engine, uuid))
		return;
	oneleg = memory_new(1, sizeof(*oneleg));
	oneleg->luid = luid;
	oneleg->regions = regionset_new();
	for (size_t i = 0; i < count; i++)
		regionset_add(oneleg->regions, regions[i]);
	mirror_need(engine, uuid)->one_leg = oneleg;
}

/* The table that was live last: no other has written. */
static const struct instance *with_one_leg(const struct locallog *log)
{
	const struct instance *instance = log ? log->instances : NULL;

	while (instance && regionset_is_empty(instance->one_leg))
		instance = instance->next;
	return instance;
}

void oneleg_keep(struct engine *engine, const char *uuid)
{
	const struct instance *instance = with_one_leg(locallog_find(engine, uuid));
	const struct oneleg *recalled = find(engine, uuid);
	const struct regionset *set = instance   ? instance->one_leg
				      : recalled ? recalled->regions
						 : NULL;
	uint32_t count = set ? (uint32_t)regionset_count(set) : 0;
	uint32_t *regions = memory_new((size_t)count + 1, sizeof(*regions));
	struct saved saved = {SAVED_ONE_LEG, uuid, .numbers = regions};

	if (count > 0) {
		saved.value = instance ? instance->luid : recalled->luid;
		saved.count = regionset_list(set, 0, regions, count);
	}
	node_save(engine, saved);
	free(regions);
}

static void drop(struct engine *engine, const char *uuid)
{
	regionset_free(find(engine, uuid)->regions);
	MIRROR_FREE_PART(engine, uuid, one_leg);
}

void oneleg_restore(struct engine *engine, const char *uuid, struct instance *instance)
{
	const struct oneleg *recalled = find(engine, uuid);

	if (!recalled || recalled->luid != instance->luid)
		return;
	regionset_add_all(instance->one_leg, recalled->regions);
	drop(engine, uuid);
}

static bool is_recalled_of_another(struct engine *engine, const struct locallog *log,
				   const struct instance *instance)
{
	const struct oneleg *recalled = find(engine, log->uuid);

	return recalled && recalled->luid != instance->luid;
}

bool oneleg_is_of_other_table(struct engine *engine, const struct locallog *log,
			      const struct instance *instance)
{
	const struct instance *other = with_one_leg(log);

	return (other && other != instance) || is_recalled_of_another(engine, log, instance);
}

void oneleg_forget_others(struct engine *engine, const char *uuid, const struct instance *live)
{
	const struct oneleg *recalled = find(engine, uuid);

	if (!recalled || recalled->luid == live->luid)
		return;
	drop(engine, uuid);
	oneleg_keep(engine, uuid);
}

void oneleg_forget(struct engine *engine, const char *uuid)
{
	const struct oneleg *recalled = find(engine, uuid);

	if (!recalled)
		return;
	drop(engine, uuid);
	oneleg_keep(engine, uuid);
}

void oneleg_table_destroyed(struct engine *engine, const char *uuid, uint64_t luid)
{
	const struct oneleg *recalled = find(engine, uuid);
	const struct regionlog_node *own = node_own_part(engine, uuid);

	/* Still in the state: when the next table is met, this tells that they are not its own. */
	if (recalled && recalled->luid == luid && !(own && !regionset_is_empty(own->primary_only)))
		oneleg_forget(engine, uuid);
}

void oneleg_free(struct engine *engine)
{
	for (size_t i = 0; i < engine->mirrors.count; i++)
		if (mirror_at(engine, i)->one_leg)
			drop(engine, mirror_at(engine, i)->uuid);
}
