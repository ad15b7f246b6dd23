// SPDX-License-Identifier: GPL-2.0-or-later
#include "mark_cache.h"

static struct cached_mark *set_of(struct mark_cache *cache, uint64_t region)
{
	return &cache->marks[(region & (MARK_CACHE_SETS - 1)) * MARK_CACHE_WAYS];
}

static struct cached_mark *find(struct mark_cache *cache, uint64_t region)
{
	struct cached_mark *set = set_of(cache, region);
	int i;

	for (i = 0; i < MARK_CACHE_WAYS; i++)
		if (set[i].state != CACHED_FREE && set[i].region == region)
			return &set[i];
	return NULL;
}

/* Marks that are given up together. */
struct batch {
	unsigned int count;
	uint64_t regions[MARK_CACHE_CLEARS_MAX];
	struct cached_mark *marks[MARK_CACHE_CLEARS_MAX];
};

/* What the daemon cannot be told stays, unless `for_good`: then the region is copied after the next suspend. */
static void give_up(struct mark_cache *cache, struct batch *batch, bool for_good)
{
	unsigned int i;

	if (!batch->count)
		return;
	if (cache->clear(cache->context, batch->regions, batch->count) || for_good) {
		for (i = 0; i < batch->count; i++)
			batch->marks[i]->state = CACHED_FREE;
		cache->idle_count -= batch->count;
	}
	batch->count = 0;
}

static void add(struct mark_cache *cache, struct batch *batch, struct cached_mark *mark,
		bool for_good)
{
	batch->regions[batch->count] = mark->region;
	batch->marks[batch->count++] = mark;
	if (batch->count == MARK_CACHE_CLEARS_MAX)
		give_up(cache, batch, for_good);
}

static struct cached_mark *free_place(struct cached_mark *set)
{
	int i;

	for (i = 0; i < MARK_CACHE_WAYS; i++)
		if (set[i].state == CACHED_FREE)
			return &set[i];
	return NULL;
}

/* The idle ones of a full set go together: a message costs the same, whatever it carries. */
static struct cached_mark *make_place(struct mark_cache *cache, struct cached_mark *set)
{
	struct batch batch = {0};
	int i;

	for (i = 0; i < MARK_CACHE_WAYS; i++)
		if (set[i].state == CACHED_IDLE)
			add(cache, &batch, &set[i], false);
	give_up(cache, &batch, false);
	return free_place(set);
}

bool mark_cache_may_write(struct mark_cache *cache, uint64_t region, int answer)
{
	if (answer == MARK_CACHE_ASK_NO_MORE)
		cache->writes_pass = true;
	else if (answer)
		return false;
	cache->writes = true;
	cache->written = region;
	return true;
}

bool mark_cache_mark(struct mark_cache *cache, uint64_t region)
{
	struct cached_mark *mark = cache->is_on ? find(cache, region) : NULL;

	if (mark && mark->state == CACHED_IDLE) {
		mark->state = CACHED_WRITTEN;
		cache->idle_count--;
		return true;
	}
	cache->asks = true;
	if (!cache->is_on || mark || region != (uint32_t)region)
		return false;
	mark = free_place(set_of(cache, region));
	if (!mark)
		mark = make_place(cache, set_of(cache, region));
	if (mark) {
		mark->state = CACHED_WRITTEN;
		mark->region = (uint32_t)region;
	}
	return false;
}

bool mark_cache_clear(struct mark_cache *cache, uint64_t region, uint64_t now_ms)
{
	struct cached_mark *mark = find(cache, region);

	if (!mark)
		return false;
	/* Cleared twice: the second time it was copied, not written. */
	if (mark->state == CACHED_IDLE) {
		mark->state = CACHED_FREE;
		cache->idle_count--;
		return false;
	}
	mark->state = CACHED_IDLE;
	mark->idle_since_ms = (uint32_t)now_ms;
	cache->idle_count++;
	return true;
}

bool mark_cache_must_ask(struct mark_cache *cache, uint64_t now_ms, uint64_t *region)
{
	bool must_ask =
		cache->is_on && cache->writes && !cache->asks && now_ms >= cache->lease_until_ms;

	cache->writes = false;
	if (!must_ask)
		return false;
	cache->asks = true;
	*region = cache->written;
	return true;
}

void mark_cache_flushed(struct mark_cache *cache, uint64_t begun_ms, bool success)
{
	if (!success)
		mark_cache_fail(cache);
	else if (cache->asks)
		cache->lease_until_ms = begun_ms + MARK_CACHE_LEASE_MS;
	cache->asks = false;
}

void mark_cache_counted(struct mark_cache *cache, uint32_t ends, bool all, bool by_mirror)
{
	/* Some leg fails cache flushes, of which the mirror tells no log. */
	if (by_mirror && cache->mirror_knows) {
		mark_cache_fail(cache);
		return;
	}
	if (by_mirror)
		cache->mirror_knows = all;
	if (all && ends == cache->ends && !cache->has_failed)
		cache->is_on = true;
}

void mark_cache_no_work(struct mark_cache *cache, uint32_t ends, uint64_t region)
{
	if (region != MARK_CACHE_ONLY_LEG || ends != cache->ends || cache->has_failed)
		return;
	cache->is_on = true;
	cache->has_one_leg = true;
}

bool mark_cache_wants_count(struct mark_cache *cache, uint64_t now_ms)
{
	if (cache->is_on || cache->has_failed || !cache->mirror_knows ||
	    now_ms < cache->count_again_ms)
		return false;
	cache->count_again_ms = now_ms + MARK_CACHE_IDLE_MS;
	return true;
}

void mark_cache_round(struct mark_cache *cache, uint64_t now_ms)
{
	cache->round_ms = (uint32_t)now_ms;
}

bool mark_cache_may_read(const struct mark_cache *cache, uint64_t now_ms)
{
	return cache->is_on && (uint32_t)now_ms - cache->round_ms < MARK_CACHE_ROUND_MS;
}

void mark_cache_tidy(struct mark_cache *cache, uint64_t now_ms)
{
	struct batch batch = {0};
	int i;

	for (i = 0; i < MARK_CACHE_SETS * MARK_CACHE_WAYS && cache->idle_count; i++) {
		struct cached_mark *mark = &cache->marks[i];

		if (mark->state == CACHED_IDLE &&
		    (uint32_t)now_ms - mark->idle_since_ms >= MARK_CACHE_IDLE_MS)
			add(cache, &batch, mark, false);
	}
	give_up(cache, &batch, false);
}

void mark_cache_end(struct mark_cache *cache)
{
	struct batch batch = {0};
	int i;

	cache->is_on = false;
	cache->has_one_leg = false;
	cache->writes_pass = false;
	cache->asks = false;
	cache->lease_until_ms = 0;
	cache->ends++;
	for (i = 0; i < MARK_CACHE_SETS * MARK_CACHE_WAYS; i++) {
		struct cached_mark *mark = &cache->marks[i];

		if (mark->state == CACHED_IDLE)
			add(cache, &batch, mark, true);
		else
			mark->state = CACHED_FREE;
	}
	give_up(cache, &batch, true);
}

void mark_cache_fail(struct mark_cache *cache)
{
	cache->has_failed = true;
	mark_cache_end(cache);
}
