/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Durations as people type them: "250ms", "1.5s", "10 min", "6H", "1h30m". In milliseconds. */
#ifndef CLOGD_COMMON_TIME_TEXT_H
#define CLOGD_COMMON_TIME_TEXT_H

#include "common/quantity_text.h"

#define TIME_SECOND UINT64_C(1000)
#define TIME_MINUTE (60 * TIME_SECOND)
#define TIME_HOUR   (60 * TIME_MINUTE)
#define TIME_DAY    (24 * TIME_HOUR)

/* For messages that refuse a time. */
#define TIME_UNITS "ms, s, min, h or d"

enum time_kind {
	TIME_WRONG, /* not a time, or beyond 64 bits; *ms is unchanged */
	TIME_PLAIN, /* a number without a unit */
	TIME_WITH_UNIT,
};

/* A number without a unit counts `plain_ms` each. */
enum time_kind time_parse(const char *text, uint64_t plain_ms, uint64_t *ms);
/* With the largest unit that is exact and at most `largest_ms`: "250ms", "90s", "2h"; "0". */
void time_show(char text[QUANTITY_TEXT_SIZE], uint64_t ms, uint64_t largest_ms);

#endif
