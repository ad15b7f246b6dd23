/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/print/verify_text.h"

#include <inttypes.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogctl/print/text.h"

#define LEGS_TEXT_SIZE   1024
#define BLOCK_SECTORS    (DIFFERENCE_BLOCK_BYTES / SECTOR_BYTES)
#define PLACES_OF_REGION 8 /* that are named */

/* Blocks side by side in which the same legs differ. */
struct place {
	uint64_t sector; /* of the mirror */
	uint64_t sectors;
	uint16_t odd_legs;
};

/* Zeros are odd even on most legs, or on the first of two. */
static uint16_t odd_legs_of(const struct finding *finding, size_t entry)
{
	const struct difference *difference = &finding->differences->entries[entry];

	return finding->kind == FINDING_ZEROED ? difference->zero_legs : difference->odd_legs;
}

static bool has_places(const struct finding *finding)
{
	return finding->kind == FINDING_DIFFERS || finding->kind == FINDING_ZEROED ||
	       finding->kind == FINDING_UNPROVEN;
}

/* The place that begins with that entry; moves *next behind it. */
static struct place take_place(const struct verify_subject *subject, const struct finding *finding,
			       size_t *next)
{
	const struct difference *entries = finding->differences->entries;
	size_t first = *next;
	uint64_t region = finding->region * subject->region_sectors;
	struct place place = {.sector = region + (uint64_t)entries[first].block * BLOCK_SECTORS,
			      .odd_legs = odd_legs_of(finding, first)};

	do
		++*next;
	while (*next < finding->differences->count &&
	       entries[*next].block == entries[*next - 1].block + 1 &&
	       odd_legs_of(finding, *next) == place.odd_legs);
	place.sectors = (*next - first) * BLOCK_SECTORS;
	if (place.sectors > subject->region_sectors)
		place.sectors = subject->region_sectors;
	if (place.sectors > subject->sectors - place.sector)
		place.sectors = subject->sectors - place.sector;
	return place;
}

/* A leg that most are like. */
static const char *like_most(const struct verify_subject *subject, uint16_t odd_legs)
{
	size_t leg = 0;

	while (leg + 1 < subject->leg_count && odd_legs & (1U << leg))
		leg++;
	return subject->legs[leg];
}

static void list_legs(const struct verify_subject *subject, uint16_t odd_legs,
		      char text[LEGS_TEXT_SIZE])
{
	*text = '\0';
	for (size_t leg = 0; leg < subject->leg_count; leg++)
		if (odd_legs & (1U << leg))
			text_append(text, LEGS_TEXT_SIZE, "%s%s", *text ? " and " : "",
				    subject->legs[leg]);
}

static void print_place(const struct verify_subject *subject, const struct finding *finding,
			const struct place *place, FILE *out)
{
	bool one = !(place->odd_legs & (place->odd_legs - 1));
	char legs[LEGS_TEXT_SIZE];
	char size[TEXT_NUMBER];
	const char *verb = one ? "differs from" : "differ from";

	if (finding->kind == FINDING_ZEROED)
		verb = one ? "has only zeros, unlike" : "have only zeros, unlike";
	list_legs(subject, place->odd_legs, legs);
	text_bytes(size, sizeof(size), place->sectors * SECTOR_BYTES);
	fprintf(out, "%s: region %" PRIu32 ", sector %" PRIu64 ", %s: %s %s %s%s\n", subject->title,
		finding->region, place->sector, size, legs, verb,
		like_most(subject, place->odd_legs),
		finding->kind == FINDING_UNPROVEN ? " (not proven: the region is in use)" : "");
}

void verify_print_finding(const struct verify_subject *subject, const struct finding *finding,
			  FILE *out)
{
	size_t next = 0;

	if (finding->kind == FINDING_UNREADABLE)
		fprintf(out, "%s: region %" PRIu32 ": cannot read %s: %s\n", subject->title,
			finding->region, subject->failed_leg, subject->error);
	if (!has_places(finding))
		return;
	for (size_t places = 0; next < finding->differences->count; places++) {
		struct place place = take_place(subject, finding, &next);

		if (places < PLACES_OF_REGION) {
			print_place(subject, finding, &place, out);
			continue;
		}
		fprintf(out, "%s: region %" PRIu32 " differs in more places\n", subject->title,
			finding->region);
		break;
	}
}

void verify_print_bad_sectors(const struct verify_subject *subject, uint32_t region,
			      const struct bad_sectors *bad, FILE *out)
{
	for (size_t leg = 0; leg < subject->leg_count; leg++)
		if (bad->legs & (1U << leg))
			fprintf(out,
				"%s: region %" PRIu32 ": cannot read %s at sector %" PRIu64 "\n",
				subject->title, region, subject->legs[leg], bad->first[leg]);
	if (bad->any_lost)
		fprintf(out, "%s: region %" PRIu32 ": no leg can read sector %" PRIu64 "\n",
			subject->title, region, bad->lost);
}

/* --- for programs --- */

static void add_number(struct json_object *object, const char *key, uint64_t number)
{
	json_object_object_add(object, key, json_object_new_int64((int64_t)number));
}

static struct json_object *make_legs(const struct verify_subject *subject, uint16_t odd_legs)
{
	struct json_object *array = json_object_new_array();

	for (size_t leg = 0; leg < subject->leg_count; leg++)
		if (odd_legs & (1U << leg))
			json_object_array_add(array, json_object_new_string(subject->legs[leg]));
	return array;
}

void verify_add_finding(const struct verify_subject *subject, const struct finding *finding,
			struct json_object *array)
{
	size_t next = 0;

	if (!has_places(finding))
		return;
	while (next < finding->differences->count) {
		struct place place = take_place(subject, finding, &next);
		struct json_object *object = json_object_new_object();

		add_number(object, "region", finding->region);
		add_number(object, "sector", place.sector);
		add_number(object, "sectors", place.sectors);
		json_object_object_add(object, "legs", make_legs(subject, place.odd_legs));
		json_object_object_add(object, "differ_from",
				       json_object_new_string(like_most(subject, place.odd_legs)));
		json_object_object_add(object, "proven",
				       json_object_new_boolean(finding->kind != FINDING_UNPROVEN));
		json_object_object_add(object, "zeroed",
				       json_object_new_boolean(finding->kind == FINDING_ZEROED));
		json_object_array_add(array, object);
	}
}

void verify_add_bad_sectors(const struct verify_subject *subject, uint32_t region,
			    const struct bad_sectors *bad, struct json_object *array)
{
	for (size_t leg = 0; leg < subject->leg_count; leg++) {
		struct json_object *object;

		if (!(bad->legs & (1U << leg)))
			continue;
		object = json_object_new_object();
		add_number(object, "region", region);
		add_number(object, "sector", bad->first[leg]);
		json_object_object_add(object, "leg", json_object_new_string(subject->legs[leg]));
		json_object_array_add(array, object);
	}
}

/* --- all of a mirror --- */

void verify_summary(const struct result *result, char *text, size_t size)
{
	static const struct {
		enum finding_kind kind;
		const char *one;
		const char *many;
	} kinds[] = {
		{FINDING_DIFFERS, "differs", "differ"},
		{FINDING_ZEROED, "with zeros in place of data", "with zeros in place of data"},
		{FINDING_UNPROVEN, "seems to differ", "seem to differ"},
		{FINDING_UNREADABLE, "unreadable", "unreadable"},
		{FINDING_UNSYNCED, "out of sync", "out of sync"},
	};
	bool any = false;

	*text = '\0';
	text_append(text, size, "%" PRIu64 " region%s read", result->place,
		    result->place == 1 ? "" : "s");
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		uint64_t count = result_count(result, kinds[i].kind);

		if (count)
			text_append(text, size, ", %" PRIu64 " %s", count,
				    count == 1 ? kinds[i].one : kinds[i].many);
		any = any || count;
	}
	if (!any && result->place)
		text_append(text, size, ", the legs are equal");
}

void verify_add_result(const struct result *result, struct json_object *object)
{
	static const char *const names[FINDING_KINDS] = {
		[FINDING_DIFFERS] = "differing", [FINDING_UNPROVEN] = "unproven",
		[FINDING_UNSYNCED] = "unsynced", [FINDING_UNREADABLE] = "unreadable",
		[FINDING_ZEROED] = "zeroed",
	};

	add_number(object, "regions", result->regions);
	add_number(object, "read", result->place);
	for (int kind = 0; kind < FINDING_KINDS; kind++)
		add_number(object, names[kind], result_count(result, (enum finding_kind)kind));
	add_number(object, "discarded", 0); /* a documented member */
	json_object_object_add(object, "finished",
			       json_object_new_boolean(result_is_finished(result)));
}
