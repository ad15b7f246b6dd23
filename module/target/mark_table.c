// SPDX-License-Identifier: GPL-2.0-or-later
#include "mark_table.h"

/* Of the places of an index, so many are to be free or closed. */
#define SPARE_WAYS 2

static void set_state(struct mark_table *table, struct mark *mark, enum mark_state state)
{
	table->counts[mark->state]--;
	table->counts[state]++;
	mark->state = state;
	smp_store_release(&mark->key, state == MARK_OPEN ? mark->index + 1 : 0);
}

struct mark *mark_table_find(const struct mark_table *table, uint32_t index)
{
	struct mark *set = mark_table_set_of(table, index);

	for (int i = 0; i < MARK_WAYS; i++)
		if (set[i].state != MARK_FREE && set[i].index == index)
			return &set[i];
	return NULL;
}

static struct mark *find_place(const struct mark_table *table, uint32_t index)
{
	struct mark *set = mark_table_set_of(table, index);

	for (int i = 0; i < MARK_WAYS; i++)
		if (set[i].state == MARK_FREE)
			return &set[i];
	return NULL;
}

bool mark_table_has_place(const struct mark_table *table, uint32_t index)
{
	return find_place(table, index);
}

struct mark *mark_table_add(struct mark_table *table, uint32_t index)
{
	struct mark *mark = find_place(table, index);

	if (!mark)
		return NULL;
	mark->index = index;
	set_state(table, mark, MARK_ASKED);
	return mark;
}

void mark_table_open(struct mark_table *table, struct mark *mark, uint64_t now_ms)
{
	WRITE_ONCE(mark->used_ms, (uint32_t)now_ms);
	set_state(table, mark, MARK_OPEN);
}

void mark_table_close(struct mark_table *table, struct mark *mark, uint32_t epoch)
{
	mark->epoch = epoch;
	set_state(table, mark, MARK_CLOSED);
}

void mark_table_remove(struct mark_table *table, struct mark *mark)
{
	set_state(table, mark, MARK_FREE);
}

/* Negative if the mark was used later. */
static int32_t unused_ms(const struct mark *mark, uint32_t now_ms)
{
	return (int32_t)(now_ms - READ_ONCE(mark->used_ms));
}

void mark_table_close_idle(struct mark_table *table, uint32_t idle_ms, uint64_t now_ms,
			   uint32_t epoch)
{
	for (uint32_t i = 0; i < mark_table_size(table) && table->counts[MARK_OPEN]; i++) {
		struct mark *mark = &table->marks[i];

		if (mark->state == MARK_OPEN &&
		    (!idle_ms || unused_ms(mark, (uint32_t)now_ms) >= (int64_t)idle_ms))
			mark_table_close(table, mark, epoch);
	}
}

void mark_table_make_room(struct mark_table *table, uint32_t index, uint32_t epoch)
{
	struct mark *set = mark_table_set_of(table, index);
	struct mark *oldest = NULL;
	int spare = 0;

	for (int i = 0; i < MARK_WAYS; i++) {
		spare += set[i].state == MARK_FREE || set[i].state == MARK_CLOSED;
		if (set[i].state == MARK_OPEN &&
		    (!oldest || unused_ms(&set[i], READ_ONCE(oldest->used_ms)) > 0))
			oldest = &set[i];
	}
	if (spare < SPARE_WAYS && oldest)
		mark_table_close(table, oldest, epoch);
}

void mark_table_remove_range(struct mark_table *table, uint32_t first, uint32_t count)
{
	for (uint32_t i = 0; i < mark_table_size(table); i++) {
		struct mark *mark = &table->marks[i];

		if (mark->state != MARK_FREE && mark->index - first < count)
			mark_table_remove(table, mark);
	}
}
