/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/result.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define FIRST_LINE "clogctl verify 1"
#define WORD_SIZE  32

static const char *const kind_names[FINDING_KINDS] = {
	[FINDING_DIFFERS] = "differs",   [FINDING_UNPROVEN] = "unproven",
	[FINDING_UNSYNCED] = "unsynced", [FINDING_UNREADABLE] = "unreadable",
	[FINDING_ZEROED] = "zeroed",
};

void result_init(struct result *result)
{
	*result = (struct result){0};
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		result->found[kind] = regionset_new();
}

void result_free(struct result *result)
{
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		regionset_free(result->found[kind]);
	*result = (struct result){0};
}

bool result_is_finished(const struct result *result)
{
	return result->regions > 0 && result->place >= result->regions;
}

uint64_t result_count(const struct result *result, enum finding_kind kind)
{
	return regionset_count(result->found[kind]);
}

uint64_t result_count_differing(const struct result *result)
{
	return result_count(result, FINDING_DIFFERS) + result_count(result, FINDING_ZEROED);
}

void result_go_back(struct result *result, uint64_t place)
{
	result->place = place;
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		regionset_remove_range(result->found[kind], place, UINT64_C(1) << 32);
}

void result_read_again(struct result *result, uint64_t place)
{
	uint64_t first = regionset_next(result->found[FINDING_UNREADABLE], place);

	if (first < result->place)
		result_go_back(result, first);
}

/* --- text --- */

static void __attribute__((format(printf, 2, 3)))
put(struct bytes_buffer *text, const char *format, ...)
{
	char piece[2 * ULOG_UUID_SIZE + WORD_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(piece, sizeof(piece), format, values);
	va_end(values);
	bytes_put_raw(text, piece, strlen(piece));
}

/* "3 5-9" */
static void put_regions(struct bytes_buffer *text, const struct regionset *regions)
{
	uint64_t first = regionset_next(regions, 0);

	while (first != REGION_NONE) {
		uint64_t last = first;

		while (regionset_next(regions, last + 1) == last + 1)
			last++;
		put(text, " %" PRIu64, first);
		if (last > first)
			put(text, "-%" PRIu64, last);
		first = regionset_next(regions, last + 1);
	}
}

void result_summary(const struct result *result, char *text, size_t size)
{
	(void)snprintf(text, size,
		       "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " 0 %s",
		       result->ended_s, result->place, result_count_differing(result),
		       result_count(result, FINDING_UNPROVEN),
		       result_count(result, FINDING_UNREADABLE), result->uuid);
}

void result_encode(const struct result *result, struct bytes_buffer *text)
{
	char summary[2 * ULOG_UUID_SIZE];

	result_summary(result, summary, sizeof(summary));
	put(text, "%s\n", FIRST_LINE);
	put(text, "summary %s\n", summary);
	put(text, "uuid %s\n", result->uuid);
	put(text, "legs %" PRIu64 "\n", result->legs);
	put(text, "regions %" PRIu64 "\n", result->regions);
	put(text, "place %" PRIu64 "\n", result->place);
	put(text, "begun %" PRIu64 "\n", result->begun_s);
	put(text, "ended %" PRIu64 "\n", result->ended_s);
	for (size_t kind = 0; kind < FINDING_KINDS; kind++) {
		put(text, "%s", kind_names[kind]);
		put_regions(text, result->found[kind]);
		put(text, "\n");
	}
}

/* A number and what follows it. */
static bool take_number(const char **text, uint64_t *number)
{
	char *end;

	if (**text < '0' || **text > '9')
		return false;
	errno = 0;
	*number = strtoull(*text, &end, 10);
	*text = end;
	return !errno;
}

static bool take_range(const char **text, uint64_t limit, struct regionset *regions)
{
	uint64_t first;
	uint64_t last;

	if (!take_number(text, &first))
		return false;
	last = first;
	if (**text == '-' && (++*text, !take_number(text, &last)))
		return false;
	if (first > last || last >= limit)
		return false;
	regionset_add_range(regions, first, last + 1);
	return true;
}

static bool take_regions(const char *text, uint64_t limit, struct regionset *regions)
{
	while (*text == ' ') {
		text++;
		if (!take_range(&text, limit, regions))
			return false;
	}
	return !*text;
}

static bool is_named(const char *line, const char *name)
{
	return strcspn(line, " ") == strlen(name) && strncmp(line, name, strlen(name)) == 0;
}

/* What is not known is of a later version, and left out. */
static bool take_line(char *line, struct result *result)
{
	const struct {
		const char *name;
		uint64_t *number;
	} numbers[] = {
		{"legs", &result->legs},     {"regions", &result->regions},
		{"place", &result->place},   {"begun", &result->begun_s},
		{"ended", &result->ended_s},
	};
	size_t length = strcspn(line, " ");
	const char *rest = line + length + (line[length] ? 1 : 0);

	if (strncmp(line, "uuid ", 5) == 0) {
		if (!*rest || strlen(rest) >= sizeof(result->uuid))
			return false;
		ulog_uuid_copy(result->uuid, rest);
		return true;
	}
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (is_named(line, numbers[i].name))
			return take_number(&rest, numbers[i].number) && !*rest;
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		if (is_named(line, kind_names[kind]))
			return take_regions(line + length, result->regions, result->found[kind]);
	/* Version 1.0 saved zeros under this name if discards might have left them. */
	if (is_named(line, "discarded"))
		return take_regions(line + length, result->regions, result->found[FINDING_ZEROED]);
	return true;
}

static bool take_lines(char *text, struct result *result)
{
	char *rest;
	char *line = strtok_r(text, "\n", &rest);

	if (!line || strcmp(line, FIRST_LINE) != 0)
		return false;
	while ((line = strtok_r(NULL, "\n", &rest)))
		if (!take_line(line, result))
			return false;
	return *result->uuid && result->regions > 0 && result->regions <= UINT32_MAX &&
	       result->place <= result->regions;
}

int result_decode(const char *text, struct result *result)
{
	size_t size = strlen(text) + 1;
	char *copy = memory_copy(text, size);
	bool is_valid = take_lines(copy, result);

	free(copy);
	if (is_valid)
		return 0;
	result_free(result);
	result_init(result);
	return -EBADMSG;
}
