/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A number and its unit, as people type them: "10", "1.5s", "64 MiB". The basis of times, sizes and rates. */
#ifndef CLOGD_COMMON_QUANTITY_TEXT_H
#define CLOGD_COMMON_QUANTITY_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define QUANTITY_TEXT_SIZE 32 /* for any time, size or rate that is shown */

/* Points into the text that it was read from. */
struct quantity {
	uint64_t whole;
	const char *decimals; /* the digits after the point */
	size_t decimal_count;
	const char *unit; /* the letters after the number */
	size_t unit_length;
};

/*
 * Reads a decimal number and, after an optional blank, the letters that follow it. Returns the rest of the text, or NULL if
 * the text does not begin with a number that fits 64 bits.
 */
const char *quantity_read(const char *text, struct quantity *quantity);
/* Whether its unit is one of `words`, which are in lower case and separated by blanks. Case is ignored. */
bool quantity_has_unit(const struct quantity *quantity, const char *words);
/*
 * The number times `factor`, which is at most 2^60, rounded down. False on overflow, and for a fraction that cannot be meant:
 * one of the smallest unit, or one that would be rounded to 0.
 */
bool quantity_scale(const struct quantity *quantity, uint64_t factor, uint64_t *value);

/* Whether the whole text is one of `words`, compared in the same way. */
bool quantity_is_word(const char *text, const char *words);

#endif
