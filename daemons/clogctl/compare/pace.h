/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How fast the legs of a mirror are read, so that those who use it are not slowed down. The time is the caller's. */
#ifndef CLOGD_CLOGCTL_PACE_H
#define CLOGD_CLOGCTL_PACE_H

#include <stdint.h>

/*
 * How long to rest after reading `bytes` of each leg in `took_ms`: until the rate is no more than `limit`, in bytes a second,
 * or, without one (0), as long again.
 */
uint64_t pace_rest_ms(uint64_t limit, uint64_t bytes, uint64_t took_ms);
/* Of each leg, in bytes a second; 0: too early to tell. */
uint64_t pace_rate(uint64_t bytes, uint64_t took_ms);

#endif
