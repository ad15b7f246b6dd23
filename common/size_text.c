/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/size_text.h"

#include <inttypes.h>
#include <stdio.h>

#define SECTOR_BYTES 512

/* Each is 1024 times the one before. */
static const struct {
	const char *shown;
	const char *typed;
} units[] = {
	{"", "b byte bytes"}, {"K", "k ki kb kib"}, {"M", "m mi mb mib"},
	{"G", "g gi gb gib"}, {"T", "t ti tb tib"},
};
#define UNIT_COUNT (sizeof(units) / sizeof(units[0]))

enum size_kind size_of_quantity(const struct quantity *quantity, uint64_t *number)
{
	if (!quantity->unit_length)
		return !quantity->decimal_count && quantity_scale(quantity, 1, number) ? SIZE_PLAIN
										       : SIZE_WRONG;
	for (size_t i = 0; i < UNIT_COUNT; i++)
		if (quantity_has_unit(quantity, units[i].typed) &&
		    quantity_scale(quantity, UINT64_C(1) << (10 * i), number))
			return SIZE_BYTES;
	return SIZE_WRONG;
}

enum size_kind size_parse(const char *text, uint64_t *number)
{
	struct quantity quantity;
	const char *rest = quantity_read(text, &quantity);

	return rest && !*rest ? size_of_quantity(&quantity, number) : SIZE_WRONG;
}

bool size_parse_sectors(const char *text, uint64_t *sectors)
{
	struct quantity quantity;
	const char *rest = quantity_read(text, &quantity);
	enum size_kind kind;
	uint64_t number;

	if (!rest || *rest)
		return false;
	if (quantity_has_unit(&quantity, "s sector sectors"))
		return quantity_scale(&quantity, 1, sectors);
	kind = size_of_quantity(&quantity, &number);
	if (kind == SIZE_WRONG || (kind == SIZE_BYTES && number % SECTOR_BYTES))
		return false;
	*sectors = kind == SIZE_BYTES ? number / SECTOR_BYTES : number;
	return true;
}

void size_show(char text[QUANTITY_TEXT_SIZE], uint64_t bytes)
{
	size_t unit = 0;

	for (; bytes && bytes % 1024 == 0 && unit + 1 < UNIT_COUNT; unit++)
		bytes /= 1024;
	(void)snprintf(text, QUANTITY_TEXT_SIZE, "%" PRIu64 "%s", bytes, units[unit].shown);
}
