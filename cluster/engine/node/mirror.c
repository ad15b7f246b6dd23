/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/node/mirror.h"

#include "common/memory.h"

const struct mirror *mirror_find(const struct engine *engine, const char *uuid)
{
	static const struct mirror unknown;
	const struct mirror *mirror = uuidmap_find(&engine->mirrors, uuid);

	return mirror ? mirror : &unknown;
}

struct mirror *mirror_need(struct engine *engine, const char *uuid)
{
	struct mirror *mirror = uuidmap_find(&engine->mirrors, uuid);

	if (!mirror) {
		mirror = memory_new(1, sizeof(*mirror));
		ulog_uuid_copy(mirror->uuid, uuid);
		uuidmap_add(&engine->mirrors, mirror->uuid, mirror);
	}
	return mirror;
}

struct mirror *mirror_release(struct engine *engine, const char *uuid)
{
	engine->may_have_empty_mirrors = true;
	return mirror_need(engine, uuid);
}

const struct mirror *mirror_at(const struct engine *engine, size_t index)
{
	return uuidmap_at(&engine->mirrors, index);
}

static bool has_parts(const struct mirror *mirror)
{
	return mirror->log || mirror->live || mirror->one_leg || mirror->reconnect ||
	       mirror->interrupted || mirror->outdated || mirror->wanted || mirror->legs ||
	       mirror->identity || mirror->hang || mirror->labels || mirror->compared ||
	       mirror->peers || mirror->ballot || mirror->outcome || mirror->events ||
	       mirror->critical;
}

void mirror_tidy(struct engine *engine)
{
	if (!engine->may_have_empty_mirrors)
		return;
	engine->may_have_empty_mirrors = false;
	for (size_t i = engine->mirrors.count; i-- > 0;) {
		const struct mirror *mirror = mirror_at(engine, i);

		if (!has_parts(mirror))
			free(uuidmap_remove(&engine->mirrors, mirror->uuid));
	}
}

static void free_mirror(void *value)
{
	struct mirror *mirror = value;

	free(mirror->live);
	free(mirror->reconnect);
	free(mirror->interrupted);
	free(mirror->outdated);
	free(mirror->wanted);
	free(mirror->labels);
	free(mirror->compared);
	free(mirror->peers);
	free(mirror->outcome);
	free(mirror->events);
	free(mirror->critical);
	free(mirror);
}

void mirror_free_all(struct engine *engine)
{
	uuidmap_clear(&engine->mirrors, free_mirror);
}
