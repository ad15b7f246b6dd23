/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/base/clock.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define FIRST_EVENTS 1024
#define SOON_US      1000

void clock_free(struct clock *clock)
{
	free(clock->heap);
	*clock = (struct clock){0};
}

static bool is_before(const struct clock_event *one, const struct clock_event *other)
{
	if (one->at_us != other->at_us)
		return one->at_us < other->at_us;
	return one->sequence < other->sequence;
}

static void sift_up(struct clock *clock, size_t at)
{
	struct clock_event event = clock->heap[at];

	while (at > 0 && is_before(&event, &clock->heap[(at - 1) / 2])) {
		clock->heap[at] = clock->heap[(at - 1) / 2];
		at = (at - 1) / 2;
	}
	clock->heap[at] = event;
}

static void sift_down(struct clock *clock, size_t at)
{
	struct clock_event event = clock->heap[at];

	for (size_t child = 2 * at + 1; child < clock->count; child = 2 * at + 1) {
		if (child + 1 < clock->count &&
		    is_before(&clock->heap[child + 1], &clock->heap[child]))
			child++;
		if (!is_before(&clock->heap[child], &event))
			break;
		clock->heap[at] = clock->heap[child];
		at = child;
	}
	clock->heap[at] = event;
}

static void heap_push(struct clock *clock, const struct clock_event *event)
{
	if (clock->count == clock->capacity) {
		clock->capacity = clock->capacity ? 2 * clock->capacity : FIRST_EVENTS;
		clock->heap = memory_resize(clock->heap, clock->capacity * sizeof(*clock->heap));
	}
	clock->heap[clock->count] = *event;
	sift_up(clock, clock->count++);
}

static void heap_pop(struct clock *clock)
{
	clock->heap[0] = clock->heap[--clock->count];
	if (clock->count > 0)
		sift_down(clock, 0);
}

static void soon_push(struct clock *clock, const struct clock_event *event)
{
	size_t at = clock->soon_count++;

	for (; at > 0 && is_before(&clock->soon[at - 1], event); at--)
		clock->soon[at] = clock->soon[at - 1];
	clock->soon[at] = *event;
}

struct clock_event clock_reserve(struct clock *clock, uint64_t delay_us, clock_function run,
				 void *context, uint64_t argument)
{
	return (struct clock_event){
		.at_us = clock->now_us + delay_us,
		.sequence = clock->sequence++,
		.run = run,
		.context = context,
		.argument = argument,
	};
}

void clock_add(struct clock *clock, const struct clock_event *event)
{
	if (event->at_us < clock->now_us + SOON_US && clock->soon_count < CLOCK_SOON_MAX)
		soon_push(clock, event);
	else
		heap_push(clock, event);
}

void clock_after(struct clock *clock, uint64_t delay_us, clock_function run, void *context,
		 uint64_t argument)
{
	const struct clock_event event = clock_reserve(clock, delay_us, run, context, argument);

	clock_add(clock, &event);
}

bool clock_step(struct clock *clock, uint64_t limit_us)
{
	const struct clock_event *next =
		clock->soon_count ? &clock->soon[clock->soon_count - 1] : NULL;
	struct clock_event event;

	if (clock->count && (!next || is_before(clock->heap, next)))
		next = clock->heap;
	if (!next || next->at_us > limit_us)
		return false;
	event = *next;
	if (next == clock->heap)
		heap_pop(clock);
	else
		clock->soon_count--;
	clock->now_us = event.at_us;
	clock->steps++;
	event.run(event.context, event.argument);
	return true;
}
