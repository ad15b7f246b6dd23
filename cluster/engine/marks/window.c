/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Slots in a list by age, found through a hash of chains over the same slots. */
#include "cluster/engine/marks/window.h"

#include <assert.h>
#include <stdlib.h>

#include "common/memory.h"

#define NO_SLOT     UINT32_MAX
#define FIRST_SLOTS 4

struct slot {
	uint32_t region;
	uint32_t older, newer; /* in the list by age; `older` links the free ones */
	uint32_t chain;        /* next slot of the same bucket */
	uint64_t since_ms : 62;
	uint64_t place : 2; /* enum window_place */
};

struct window {
	uint32_t capacity, count, ahead_count;
	uint32_t slot_count; /* a power of two; there are twice as many buckets */
	uint32_t oldest, newest, free;
	uint32_t *buckets;
	struct slot *slots;
};

static uint32_t *bucket_of(const struct window *window, uint32_t region)
{
	return &window->buckets[(region * 2654435769U >> 7) & (2 * window->slot_count - 1)];
}

static void chain(struct window *window, uint32_t index)
{
	uint32_t *bucket = bucket_of(window, window->slots[index].region);

	window->slots[index].chain = *bucket;
	*bucket = index;
}

static void grow(struct window *window, uint32_t slot_count)
{
	assert(window->count == window->slot_count);
	window->slot_count = slot_count;
	window->slots = memory_resize(window->slots, slot_count * sizeof(struct slot));
	window->buckets = memory_resize(window->buckets, sizeof(uint32_t) * 2 * slot_count);
	for (uint32_t i = 0; i < 2 * slot_count; i++)
		window->buckets[i] = NO_SLOT;
	for (uint32_t i = 0; i < window->count; i++)
		chain(window, i);
	for (uint32_t i = window->count; i < slot_count; i++) {
		window->slots[i].older = window->free;
		window->free = i;
	}
}

struct window *window_new(uint32_t capacity)
{
	struct window *window = memory_new(1, sizeof(*window));

	window->capacity = capacity;
	window->oldest = window->newest = window->free = NO_SLOT;
	grow(window, FIRST_SLOTS);
	return window;
}

void window_free(struct window *window)
{
	if (!window)
		return;
	free(window->slots);
	free(window->buckets);
	free(window);
}

uint32_t window_capacity(const struct window *window)
{
	return window->capacity;
}

void window_resize(struct window *window, uint32_t capacity)
{
	window->capacity = capacity > window->count ? capacity : window->count;
}

static uint32_t find(const struct window *window, uint32_t region)
{
	uint32_t slot = *bucket_of(window, region);

	while (slot != NO_SLOT && window->slots[slot].region != region)
		slot = window->slots[slot].chain;
	return slot;
}

void window_add(struct window *window, uint32_t region, enum window_place place, uint64_t now_ms)
{
	uint32_t index;

	assert(!window_is_full(window) && find(window, region) == NO_SLOT);
	if (window->free == NO_SLOT)
		grow(window, 2 * window->slot_count);
	index = window->free;
	window->free = window->slots[index].older;
	window->slots[index] = (struct slot){.region = region,
					     .older = window->newest,
					     .newer = NO_SLOT,
					     .since_ms = now_ms,
					     .place = place};
	chain(window, index);
	if (window->newest != NO_SLOT)
		window->slots[window->newest].newer = index;
	else
		window->oldest = index;
	window->newest = index;
	window->count++;
	window->ahead_count += place == WINDOW_AHEAD;
}

static void unchain(struct window *window, uint32_t index)
{
	uint32_t *at = bucket_of(window, window->slots[index].region);

	while (*at != index)
		at = &window->slots[*at].chain;
	*at = window->slots[index].chain;
}

enum window_place window_remove(struct window *window, uint32_t region)
{
	uint32_t index = find(window, region);
	struct slot *slot;

	if (index == NO_SLOT)
		return WINDOW_NOT_IN;
	unchain(window, index);
	slot = &window->slots[index];
	if (slot->older != NO_SLOT)
		window->slots[slot->older].newer = slot->newer;
	else
		window->oldest = slot->newer;
	if (slot->newer != NO_SLOT)
		window->slots[slot->newer].older = slot->older;
	else
		window->newest = slot->older;
	slot->older = window->free;
	window->free = index;
	window->count--;
	window->ahead_count -= slot->place == WINDOW_AHEAD;
	return slot->place;
}

bool window_contains(const struct window *window, uint32_t region)
{
	return find(window, region) != NO_SLOT;
}

bool window_is_full(const struct window *window)
{
	return window->count == window->capacity;
}

uint32_t window_count(const struct window *window)
{
	return window->count;
}

void window_collect(const struct window *window, struct regionset *set)
{
	for (uint32_t slot = window->oldest; slot != NO_SLOT; slot = window->slots[slot].newer)
		(void)regionset_add(set, window->slots[slot].region);
}

bool window_has_ahead(const struct window *window)
{
	return window->ahead_count > 0;
}

uint32_t window_list_ahead(const struct window *window, uint32_t *regions, uint32_t most)
{
	uint32_t count = 0;

	for (uint32_t slot = window->oldest; slot != NO_SLOT && count < most;
	     slot = window->slots[slot].newer)
		if (window->slots[slot].place == WINDOW_AHEAD)
			regions[count++] = window->slots[slot].region;
	return count;
}

bool window_oldest(const struct window *window, uint32_t *region, uint64_t *since_ms)
{
	if (window->oldest == NO_SLOT)
		return false;
	*region = window->slots[window->oldest].region;
	*since_ms = window->slots[window->oldest].since_ms;
	return true;
}
