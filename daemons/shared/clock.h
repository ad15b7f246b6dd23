/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one clock of the daemon. */
#ifndef CLOGD_DAEMONS_CLOCK_H
#define CLOGD_DAEMONS_CLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#define CLOCK_AGAIN_MS 50

static inline uint64_t clock_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* A signal ends it. */
static inline void clock_pause_ms(unsigned int ms)
{
	struct timespec time = {ms / 1000, (long)(ms % 1000) * 1000000L};

	(void)nanosleep(&time, NULL);
}

/* For loops that try something again: pauses briefly, or returns false if clock_now_ms() has reached `until_ms`. */
static inline bool clock_pause_before(uint64_t until_ms)
{
	if (clock_now_ms() >= until_ms)
		return false;
	clock_pause_ms(CLOCK_AGAIN_MS);
	return true;
}

#endif
