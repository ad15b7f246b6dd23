// SPDX-License-Identifier: GPL-2.0-or-later
#include "kept.h"

static struct kept_mark *set_of(struct kept *kept, uint64_t region)
{
	return &kept->marks[(region & (KEPT_SETS - 1)) * KEPT_WAYS];
}

static struct kept_mark *find(struct kept *kept, uint64_t region)
{
	struct kept_mark *set = set_of(kept, region);
	int i;

	for (i = 0; i < KEPT_WAYS; i++)
		if (set[i].state != KEPT_FREE && set[i].region == region)
			return &set[i];
	return NULL;
}

/* Marks that are given up together. */
struct batch {
	unsigned int count;
	uint64_t regions[KEPT_CLEARS_MAX];
	struct kept_mark *marks[KEPT_CLEARS_MAX];
};

/* What the daemon cannot be told stays, unless `for_good`: then the region is copied after the next suspend. */
static void give_up(struct kept *kept, struct batch *batch, bool for_good)
{
	unsigned int i;

	if (!batch->count)
		return;
	if (kept->clear(kept->context, batch->regions, batch->count) || for_good) {
		for (i = 0; i < batch->count; i++)
			batch->marks[i]->state = KEPT_FREE;
		kept->idle_count -= batch->count;
	}
	batch->count = 0;
}

static void add(struct kept *kept, struct batch *batch, struct kept_mark *mark, bool for_good)
{
	batch->regions[batch->count] = mark->region;
	batch->marks[batch->count++] = mark;
	if (batch->count == KEPT_CLEARS_MAX)
		give_up(kept, batch, for_good);
}

static struct kept_mark *free_place(struct kept_mark *set)
{
	int i;

	for (i = 0; i < KEPT_WAYS; i++)
		if (set[i].state == KEPT_FREE)
			return &set[i];
	return NULL;
}

/* The idle ones of a full set go together: a message costs the same, whatever it carries. */
static struct kept_mark *make_place(struct kept *kept, struct kept_mark *set)
{
	struct batch batch = {0};
	int i;

	for (i = 0; i < KEPT_WAYS; i++)
		if (set[i].state == KEPT_IDLE)
			add(kept, &batch, &set[i], false);
	give_up(kept, &batch, false);
	return free_place(set);
}

bool kept_may_write(struct kept *kept, uint64_t region, int answer)
{
	if (answer == KEPT_ASK_NO_MORE)
		kept->writes_pass = true;
	else if (answer)
		return false;
	kept->writes = true;
	kept->written = region;
	return true;
}

bool kept_mark(struct kept *kept, uint64_t region)
{
	struct kept_mark *mark = kept->is_on ? find(kept, region) : NULL;

	if (mark && mark->state == KEPT_IDLE) {
		mark->state = KEPT_WRITTEN;
		kept->idle_count--;
		return true;
	}
	kept->asks = true;
	if (!kept->is_on || mark || region != (uint32_t)region)
		return false;
	mark = free_place(set_of(kept, region));
	if (!mark)
		mark = make_place(kept, set_of(kept, region));
	if (mark) {
		mark->state = KEPT_WRITTEN;
		mark->region = (uint32_t)region;
	}
	return false;
}

bool kept_clear(struct kept *kept, uint64_t region, uint64_t now_ms)
{
	struct kept_mark *mark = find(kept, region);

	if (!mark)
		return false;
	/* Cleared twice: the second time it was copied, not written. */
	if (mark->state == KEPT_IDLE) {
		mark->state = KEPT_FREE;
		kept->idle_count--;
		return false;
	}
	mark->state = KEPT_IDLE;
	mark->idle_since_ms = (uint32_t)now_ms;
	kept->idle_count++;
	return true;
}

bool kept_must_ask(struct kept *kept, uint64_t now_ms, uint64_t *region)
{
	bool must_ask =
		kept->is_on && kept->writes && !kept->asks && now_ms >= kept->lease_until_ms;

	kept->writes = false;
	if (!must_ask)
		return false;
	kept->asks = true;
	*region = kept->written;
	return true;
}

void kept_flushed(struct kept *kept, uint64_t begun_ms, bool success)
{
	if (!success)
		kept_fail(kept);
	else if (kept->asks)
		kept->lease_until_ms = begun_ms + KEPT_LEASE_MS;
	kept->asks = false;
}

void kept_counted(struct kept *kept, uint32_t ends, bool all, bool by_mirror)
{
	/* Some leg fails cache flushes, of which the mirror tells no log. */
	if (by_mirror && kept->mirror_knows) {
		kept_fail(kept);
		return;
	}
	if (by_mirror)
		kept->mirror_knows = all;
	if (all && ends == kept->ends && !kept->has_failed)
		kept->is_on = true;
}

void kept_no_work(struct kept *kept, uint32_t ends, uint64_t region)
{
	if (region != KEPT_ONLY_LEG || ends != kept->ends || kept->has_failed)
		return;
	kept->is_on = true;
	kept->has_one_leg = true;
}

bool kept_wants_count(struct kept *kept, uint64_t now_ms)
{
	if (kept->is_on || kept->has_failed || !kept->mirror_knows || now_ms < kept->count_again_ms)
		return false;
	kept->count_again_ms = now_ms + KEPT_IDLE_MS;
	return true;
}

void kept_round(struct kept *kept, uint64_t now_ms)
{
	kept->round_ms = (uint32_t)now_ms;
}

bool kept_may_read(const struct kept *kept, uint64_t now_ms)
{
	return kept->is_on && (uint32_t)now_ms - kept->round_ms < KEPT_ROUND_MS;
}

void kept_tidy(struct kept *kept, uint64_t now_ms)
{
	struct batch batch = {0};
	int i;

	for (i = 0; i < KEPT_SETS * KEPT_WAYS && kept->idle_count; i++) {
		struct kept_mark *mark = &kept->marks[i];

		if (mark->state == KEPT_IDLE &&
		    (uint32_t)now_ms - mark->idle_since_ms >= KEPT_IDLE_MS)
			add(kept, &batch, mark, false);
	}
	give_up(kept, &batch, false);
}

void kept_end(struct kept *kept)
{
	struct batch batch = {0};
	int i;

	kept->is_on = false;
	kept->has_one_leg = false;
	kept->writes_pass = false;
	kept->asks = false;
	kept->lease_until_ms = 0;
	kept->ends++;
	for (i = 0; i < KEPT_SETS * KEPT_WAYS; i++) {
		struct kept_mark *mark = &kept->marks[i];

		if (mark->state == KEPT_IDLE)
			add(kept, &batch, mark, true);
		else
			mark->state = KEPT_FREE;
	}
	give_up(kept, &batch, true);
}

void kept_fail(struct kept *kept)
{
	kept->has_failed = true;
	kept_end(kept);
}
