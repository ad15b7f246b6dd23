/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Virtual time in microseconds: a queue of events, run in order of time and,
 * at equal times, in the order they were asked for.
 */
#ifndef CLOGD_SIM_CLOCK_H
#define CLOGD_SIM_CLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define US_PER_MS 1000ULL
#define US_PER_S  1000000ULL

typedef void (*clock_function)(void *context, uint64_t argument);

struct clock_event {
	uint64_t at_us;
	uint64_t sequence;
	clock_function run;
	void *context;
	uint64_t argument;
};

#define CLOCK_SOON_MAX 32

struct clock {
	uint64_t now_us;
	uint64_t sequence;
	/* Most events are due within microseconds. These are sorted, with the next one last. */
	struct clock_event soon[CLOCK_SOON_MAX];
	size_t soon_count;
	struct clock_event *heap; /* the rest */
	size_t count;
	size_t capacity;
	uint64_t steps;
};

void clock_free(struct clock *clock);
/* There is no way back: who may change its mind gives an argument and compares it later. */
void clock_after(struct clock *clock, uint64_t delay_us, clock_function run, void *context,
		 uint64_t argument);
/*
 * The same in two steps, for an event that will probably not be needed: clock_reserve() gives it its place among the events
 * of the same time, and clock_add() may follow at any time before it is due.
 */
struct clock_event clock_reserve(struct clock *clock, uint64_t delay_us, clock_function run,
				 void *context, uint64_t argument);
void clock_add(struct clock *clock, const struct clock_event *event);
/* Runs the next event; false when there is none that is due by `limit_us`. */
bool clock_step(struct clock *clock, uint64_t limit_us);

#endif
