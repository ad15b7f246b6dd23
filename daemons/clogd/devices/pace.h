/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How often a job that goes through all of the node's devices may run. Each start of a mirror causes events that ask for such
 * jobs, so without a limit the time to start all mirrors would grow with the square of their number. The interval between two
 * runs grows with the number of devices, which keeps the job's share of the node's time constant. After a quiet period, a job
 * runs at once.
 */
#ifndef CLOGD_DAEMONS_PACE_H
#define CLOGD_DAEMONS_PACE_H

#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/clock.h"

/* What is left of the interval that began at `last_ms`, by clock_now_ms(). 0: the job may run. */
static inline uint64_t pace_left_ms(uint64_t last_ms, size_t devices, size_t devices_per_second)
{
	uint64_t due_ms = last_ms + (uint64_t)devices * 1000 / devices_per_second;
	uint64_t now_ms = clock_now_ms();

	return due_ms > now_ms ? due_ms - now_ms : 0;
}

#endif
