/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The marks that the target holds: one table for single regions, and one for extents. An index is the number of a region or of an
 * extent. A table has a fixed size, and an index has MARK_WAYS places in it.
 *
 * The caller locks, except for mark_table_use().
 */
#ifndef CLOGD_MODULE_TARGET_MARK_TABLE_H
#define CLOGD_MODULE_TARGET_MARK_TABLE_H

#include "portable.h"

#define MARK_WAYS 8

enum mark_state {
	MARK_FREE,
	MARK_ASKED,  /* the daemon's answer is awaited */
	MARK_OPEN,   /* writes may begin */
	MARK_CLOSED, /* no write may begin, and the mark ends when those under way have ended */
};

struct mark {
	/* The index plus 1 while the mark is open, otherwise 0. Without the lock, one load tells all that a write needs. */
	uint32_t key;
	uint32_t used_ms; /* roughly */
	uint32_t index;
	uint32_t
		epoch; /* MARK_CLOSED: that of the last write which may have used the mark (target_internal.h) */
	enum mark_state state;
};

struct mark_table {
	struct mark *marks;               /* borrowed: `sets` times MARK_WAYS of them, zeroed */
	uint32_t sets;                    /* a power of two */
	uint32_t counts[MARK_CLOSED + 1]; /* by state; that of MARK_FREE means nothing */
};

static inline struct mark *mark_table_set_of(const struct mark_table *table, uint32_t index)
{
	return &table->marks[(size_t)(index & (table->sets - 1)) * MARK_WAYS];
}

/* Whether that mark is open. It then counts as used, but seldom enough that processors do not fight over its memory. */
static inline bool mark_table_use(const struct mark_table *table, uint32_t index, uint64_t now_ms)
{
	struct mark *set = mark_table_set_of(table, index);
	uint32_t used_ms = (uint32_t)now_ms | 0x3f;

	for (int i = 0; i < MARK_WAYS; i++) {
		if (smp_load_acquire(&set[i].key) != index + 1)
			continue;
		if (READ_ONCE(set[i].used_ms) != used_ms)
			WRITE_ONCE(set[i].used_ms, used_ms);
		return true;
	}
	return false;
}

static inline uint32_t mark_table_size(const struct mark_table *table)
{
	return table->sets * MARK_WAYS;
}

/* In any state but MARK_FREE, or NULL. */
struct mark *mark_table_find(const struct mark_table *table, uint32_t index);
bool mark_table_has_place(const struct mark_table *table, uint32_t index);
/* A new mark in the state MARK_ASKED. NULL: there is no place for that index. */
struct mark *mark_table_add(struct mark_table *table, uint32_t index);
void mark_table_open(struct mark_table *table, struct mark *mark, uint64_t now_ms);
void mark_table_close(struct mark_table *table, struct mark *mark, uint32_t epoch);
void mark_table_remove(struct mark_table *table, struct mark *mark);

/* Closes the open marks that were not used for `idle_ms`. With 0 it closes all. */
void mark_table_close_idle(struct mark_table *table, uint32_t idle_ms, uint64_t now_ms,
			   uint32_t epoch);
/* Closes the least recently used mark among the places of that index if they are getting full, so that no write has to wait for one. */
void mark_table_make_room(struct mark_table *table, uint32_t index, uint32_t epoch);
/* Removes the marks with `count` indexes from `first` on. */
void mark_table_remove_range(struct mark_table *table, uint32_t first, uint32_t count);

#endif
