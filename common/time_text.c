/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/time_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const struct {
	uint64_t ms;
	const char *shown;
	const char *typed;
} units[] = {
	{7 * TIME_DAY, "w", "w week weeks"},
	{TIME_DAY, "d", "d day days"},
	{TIME_HOUR, "h", "h hr hrs hour hours"},
	{TIME_MINUTE, "min", "m min mins minute minutes"},
	{TIME_SECOND, "s", "s sec secs second seconds"},
	{1, "ms", "ms msec msecs millisecond milliseconds"},
};
#define UNIT_COUNT (sizeof(units) / sizeof(units[0]))

/* The parts of "1h 30min" have ever smaller units: anything else is a slip. */
static bool add_parts(const char *text, uint64_t *ms)
{
	uint64_t sum = 0;

	for (size_t unit = 0;; unit++) {
		struct quantity quantity;
		uint64_t part;

		text = quantity_read(text, &quantity);
		if (!text)
			return false;
		while (unit < UNIT_COUNT && !quantity_has_unit(&quantity, units[unit].typed))
			unit++;
		if (unit == UNIT_COUNT || !quantity_scale(&quantity, units[unit].ms, &part) ||
		    __builtin_add_overflow(sum, part, &sum))
			return false;
		if (!*text)
			break;
		text += strspn(text, " ");
	}
	*ms = sum;
	return true;
}

enum time_kind time_parse(const char *text, uint64_t plain_ms, uint64_t *ms)
{
	struct quantity quantity;
	const char *rest = quantity_read(text, &quantity);

	if (!rest || quantity.unit_length)
		return add_parts(text, ms) ? TIME_WITH_UNIT : TIME_WRONG;
	/* "5.000" may be meant as 5000. */
	if (*rest || (plain_ms == 1 && quantity.decimal_count))
		return TIME_WRONG;
	return quantity_scale(&quantity, plain_ms, ms) ? TIME_PLAIN : TIME_WRONG;
}

void time_show(char text[QUANTITY_TEXT_SIZE], uint64_t ms, uint64_t largest_ms)
{
	size_t unit = 0;

	while (unit + 1 < UNIT_COUNT && (units[unit].ms > largest_ms || ms % units[unit].ms))
		unit++;
	(void)snprintf(text, QUANTITY_TEXT_SIZE, "%" PRIu64 "%s", ms / units[unit].ms,
		       ms ? units[unit].shown : "");
}
