/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/rate_text.h"

#include <stdio.h>
#include <string.h>

#include "common/size_text.h"

static bool is_per_second(const char *text)
{
	text += strspn(text, " ");
	return *text == '/' && quantity_is_word(text + 1 + strspn(text + 1, " "), "s sec second");
}

/* "Mb", but not "mb", whose writer does not care about case. */
static bool is_in_bits(const struct quantity *quantity)
{
	return quantity->unit_length == 2 && strchr("KMGT", quantity->unit[0]) &&
	       quantity->unit[1] == 'b';
}

bool rate_parse(const char *text, uint64_t *rate)
{
	struct quantity quantity;
	const char *rest = quantity_read(text, &quantity);
	uint64_t bytes = 0;

	if (!quantity_is_word(text, "none off no unlimited") &&
	    (!rest || (*rest && !is_per_second(rest)) || is_in_bits(&quantity) ||
	     size_of_quantity(&quantity, &bytes) != SIZE_BYTES || !bytes))
		return false;
	*rate = bytes;
	return true;
}

bool rate_parse_limit(const char *text, uint64_t *rate)
{
	uint64_t limit;

	if (!rate_parse(text, &limit) || (limit && limit < RATE_LIMIT_LEAST))
		return false;
	*rate = limit - limit % 1024;
	return true;
}

void rate_show_limit(char text[RATE_TEXT_SIZE], uint64_t rate)
{
	if (rate)
		size_show(text, rate - rate % 1024);
	else
		(void)snprintf(text, RATE_TEXT_SIZE, "none");
}
