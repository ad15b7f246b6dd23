// SPDX-License-Identifier: GPL-2.0-or-later
#include "mark_cache.h"

/* A sequential writer that has come so far will not return soon. */
#define LONG_RUN 64
/* What it has left behind is given up after so many regions. */
#define RUN_STEP  8
#define PAUSE_MAX 15
/* No mirror has this region. */
#define REGIONS_END 0xffffffffULL
/* With extents, at one time: they must not overrun the daemon's socket. */
#define TIDY_MESSAGES_MAX 128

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

static struct cached_extent *extent_set_of(struct mark_cache *cache, uint64_t region)
{
	uint32_t index = (uint32_t)(region >> cache->extent_order);

	return &cache->extents[(size_t)(index % cache->extent_sets) * MARK_CACHE_WAYS];
}

static struct cached_extent *find_extent(struct mark_cache *cache, uint64_t region)
{
	struct cached_extent *set;
	int i;

	if (!cache->extent_count)
		return NULL;
	set = extent_set_of(cache, region);
	for (i = 0; i < MARK_CACHE_WAYS; i++)
		if (set[i].state != EXTENT_FREE && set[i].index == region >> cache->extent_order)
			return &set[i];
	return NULL;
}

/* Where the extent of this region is, or could be. */
static struct cached_extent *place_extent(struct mark_cache *cache, uint64_t region)
{
	struct cached_extent *extent = find_extent(cache, region);
	struct cached_extent *set = extent_set_of(cache, region);
	int i;

	for (i = 0; i < MARK_CACHE_WAYS && !extent; i++)
		if (set[i].state == EXTENT_FREE)
			extent = &set[i];
	return extent;
}

static uint64_t range_of(uint64_t first, uint64_t count)
{
	return count << 32 | first;
}

static uint64_t range_of_extent(const struct mark_cache *cache, uint64_t index)
{
	return range_of(index << cache->extent_order, 1ULL << cache->extent_order);
}

/*
 * The daemon is about to hear that this region is not written any more. It takes
 * that literally, for it may be a new one that knows nothing of the extent.
 */
static void break_extent(struct mark_cache *cache, uint64_t region)
{
	struct cached_extent *extent = find_extent(cache, region);

	if (extent)
		extent->state = EXTENT_BROKEN;
}

static void uncover(struct mark_cache *cache, struct cached_mark *mark,
		    enum cached_mark_state state, uint64_t now_ms)
{
	struct cached_extent *extent = find_extent(cache, mark->region);

	extent->covered--;
	extent->used_ms = (uint32_t)now_ms;
	mark->state = state;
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
	break_extent(cache, mark->region);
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

void mark_cache_size_extents(struct mark_cache *cache, uint64_t region_count,
			     uint32_t region_sectors)
{
	uint64_t sets;

	cache->extent_order = 0;
	while (cache->extent_order < MARK_CACHE_EXTENT_ORDER_MAX &&
	       (uint64_t)region_sectors << cache->extent_order < MARK_CACHE_EXTENT_SECTORS)
		cache->extent_order++;
	sets = (region_count >> cache->extent_order) / MARK_CACHE_WAYS + 1;
	cache->extent_sets =
		sets < MARK_CACHE_EXTENT_SETS_MAX ? (unsigned int)sets : MARK_CACHE_EXTENT_SETS_MAX;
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

bool mark_cache_wants_extent(struct mark_cache *cache, uint64_t region, uint64_t *range)
{
	struct cached_extent *extent;

	if (!cache->is_on || cache->has_one_leg || !cache->extent_sets ||
	    region != (uint32_t)region || find(cache, region))
		return false;
	extent = place_extent(cache, region);
	if (!extent || extent->state == EXTENT_WHOLE)
		return false;
	if (cache->pause_left) {
		cache->pause_left--;
		return false;
	}
	cache->is_borrowing = true;
	cache->has_borrowed = true;
	*range = range_of_extent(cache, region >> cache->extent_order);
	return true;
}

void mark_cache_borrowed(struct mark_cache *cache, uint64_t region, int answer, uint64_t now_ms)
{
	struct cached_extent *extent;

	/* mark_cache_end() came in between. */
	if (!cache->is_borrowing)
		return;
	cache->is_borrowing = false;
	if (answer <= 0) {
		cache->pause_left = cache->pause;
		cache->pause = cache->pause < PAUSE_MAX ? 2 * cache->pause + 1 : PAUSE_MAX;
		return;
	}
	cache->pause = 0;
	cache->extent_idle_ms = (uint32_t)answer;
	extent = place_extent(cache, region);
	if (extent->state == EXTENT_FREE)
		cache->extent_count++;
	extent->state = EXTENT_WHOLE;
	extent->index = (uint32_t)(region >> cache->extent_order);
	extent->used_ms = (uint32_t)now_ms;
}

static void give_up_behind(struct mark_cache *cache, uint32_t region)
{
	struct batch batch = {0};
	uint32_t behind;

	for (behind = 2; behind <= LONG_RUN && behind <= region; behind++) {
		struct cached_mark *mark = find(cache, region - behind);

		if (mark && mark->state == CACHED_IDLE && mark->run >= LONG_RUN)
			add(cache, &batch, mark, false);
	}
	give_up(cache, &batch, false);
}

/*
 * The mirror may mark a region twice and clear it once. So a region whose first mark
 * went to the daemon must not become covered: the daemon would never hear of its end.
 * That is why marks are noted even while none are kept.
 */
static enum cached_mark_state note_new(struct mark_cache *cache, uint32_t region)
{
	uint32_t *unplaced = &cache->unplaced[region & (MARK_CACHE_SETS - 1)];
	const struct cached_mark *before = region ? find(cache, region - 1) : NULL;
	uint32_t run = before ? before->run + 1 : 0;
	struct cached_extent *extent;
	struct cached_mark *mark;

	if (run >= LONG_RUN && run % RUN_STEP == 0)
		give_up_behind(cache, region);
	mark = free_place(set_of(cache, region));
	if (!mark)
		mark = make_place(cache, set_of(cache, region));
	if (!mark) {
		(*unplaced)++;
		return CACHED_FREE;
	}
	mark->region = region;
	mark->run = run;
	mark->state = cache->is_on ? CACHED_WRITTEN : CACHED_PASSED;
	extent = find_extent(cache, region);
	if (extent && extent->state == EXTENT_WHOLE && !*unplaced) {
		extent->covered++;
		mark->state = CACHED_COVERED;
	}
	return mark->state;
}

bool mark_cache_mark(struct mark_cache *cache, uint64_t region)
{
	struct cached_mark *mark = find(cache, region);

	if (mark && mark->state == CACHED_IDLE) {
		mark->state = CACHED_WRITTEN;
		cache->idle_count--;
		return true;
	}
	if (mark && mark->state == CACHED_COVERED)
		return true;
	if (!mark && region == (uint32_t)region &&
	    note_new(cache, (uint32_t)region) == CACHED_COVERED)
		return true;
	cache->asks = true;
	return false;
}

bool mark_cache_clear(struct mark_cache *cache, uint64_t region, uint64_t now_ms)
{
	struct cached_mark *mark = find(cache, region);
	uint32_t *unplaced = &cache->unplaced[region & (MARK_CACHE_SETS - 1)];

	if (mark && mark->state == CACHED_COVERED) {
		uncover(cache, mark, CACHED_FREE, now_ms);
		return true;
	}
	if (mark && mark->state == CACHED_WRITTEN) {
		mark->state = CACHED_IDLE;
		mark->idle_since_ms = (uint32_t)now_ms;
		cache->idle_count++;
		return true;
	}
	/* An idle one is cleared twice: the second time it was copied, not written. */
	if (mark && mark->state == CACHED_IDLE)
		cache->idle_count--;
	if (mark)
		mark->state = CACHED_FREE;
	else if (*unplaced)
		(*unplaced)--;
	break_extent(cache, region);
	return false;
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
	cache->renews = true;
	return true;
}

void mark_cache_flushed(struct mark_cache *cache, uint64_t begun_ms, bool success)
{
	struct cached_mark *mark = cache->renews ? find(cache, cache->written) : NULL;

	/*
	 * The daemon knows of this region now, and so has to hear of its end. Until
	 * it had answered, an earlier write to the region still needed the extent.
	 */
	if (success && mark && mark->state == CACHED_COVERED)
		uncover(cache, mark, CACHED_WRITTEN, begun_ms);
	cache->renews = false;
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
	cache->lacks_hint = region == MARK_CACHE_ONLY_LEG;
	if (region != MARK_CACHE_ONLY_LEG || ends != cache->ends || cache->has_failed)
		return;
	cache->is_on = true;
	cache->has_one_leg = true;
}

bool mark_cache_wants_count(struct mark_cache *cache, uint64_t now_ms)
{
	if (cache->lacks_hint)
		return true;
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

/* Gives back the extents that have been idle for long. */
static void tidy_extents(struct mark_cache *cache, uint64_t now_ms)
{
	uint64_t ranges[MARK_CACHE_CLEARS_MAX];
	struct cached_extent *idle[MARK_CACHE_CLEARS_MAX];
	unsigned int places = cache->extent_sets * MARK_CACHE_WAYS;
	unsigned int count = 0, messages = 0, i;

	for (i = 0; i < places && cache->extent_count && messages < TIDY_MESSAGES_MAX; i++) {
		struct cached_extent *extent = &cache->extents[i];

		if (extent->state != EXTENT_FREE && !extent->covered &&
		    (uint32_t)now_ms - extent->used_ms >= cache->extent_idle_ms) {
			ranges[count] = range_of_extent(cache, extent->index);
			idle[count++] = extent;
		}
		if (!count || (count < MARK_CACHE_CLEARS_MAX && i + 1 < places))
			continue;
		if (!cache->clear(cache->context, ranges, count))
			return;
		messages++;
		cache->extent_count -= count;
		while (count)
			idle[--count]->state = EXTENT_FREE;
	}
}

bool mark_cache_has_idle(const struct mark_cache *cache)
{
	return cache->idle_count || cache->extent_count;
}

void mark_cache_tidy(struct mark_cache *cache, uint64_t now_ms)
{
	struct batch batch = {0};
	int i;

	/* A clear that overtook the answer would take back part of what it lends. */
	if (cache->is_borrowing)
		return;
	tidy_extents(cache, now_ms);
	for (i = 0; i < MARK_CACHE_SETS * MARK_CACHE_WAYS && cache->idle_count; i++) {
		struct cached_mark *mark = &cache->marks[i];

		if (mark->state == CACHED_IDLE &&
		    (uint32_t)now_ms - mark->idle_since_ms >= MARK_CACHE_IDLE_MS)
			add(cache, &batch, mark, false);
	}
	give_up(cache, &batch, false);
}

static uint64_t next_covered(const struct mark_cache *cache, uint64_t from)
{
	uint64_t lowest = REGIONS_END;
	int i;

	for (i = 0; i < MARK_CACHE_SETS * MARK_CACHE_WAYS; i++) {
		const struct cached_mark *mark = &cache->marks[i];

		if (mark->state == CACHED_COVERED && mark->region >= from && mark->region < lowest)
			lowest = mark->region;
	}
	return lowest;
}

/*
 * Gives back everything but the regions that are being written. The daemon takes
 * those for marked until the mirror clears them, as if it had been asked for each.
 */
static void end_extents(struct mark_cache *cache)
{
	uint64_t ranges[MARK_CACHE_CLEARS_MAX];
	uint64_t first, end;
	unsigned int count = 0, i;

	for (first = 0; first < REGIONS_END; first = end + 1) {
		end = next_covered(cache, first);
		if (first < end)
			ranges[count++] = range_of(first, end - first);
		if (count == MARK_CACHE_CLEARS_MAX || (count && end + 1 >= REGIONS_END)) {
			(void)cache->clear(cache->context, ranges, count);
			count = 0;
		}
	}
	for (i = 0; i < cache->extent_sets * MARK_CACHE_WAYS; i++)
		cache->extents[i] = (struct cached_extent){0};
	cache->extent_count = 0;
	cache->is_borrowing = false;
	cache->has_borrowed = false;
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
	if (cache->has_borrowed)
		end_extents(cache);
	for (i = 0; i < MARK_CACHE_SETS; i++)
		cache->unplaced[i] = 0;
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
