/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The changes of a labelled mirror's disks that clogd proposes by itself. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "cluster/state/label/auto_repair.h"
#include "cluster/state/record/redefine.h"
#include "common/text_append.h"

#define NUMBER 7

/* clang-format off */
static const struct example {
	/* Of each disk: Complete, being Resynced, Out of use, or complete and Without a label. Spares follow a blank. */
	const char *disks;
	int old, new; /* the leg `new` replaces the leg `old`; 0: none does */
	const char *result; /* the present number of each disk that stays */
} examples[] = {
	{"CC", 0, 0, ""},

	{"CCR", 2, 3, ""},
	{"CCC", 2, 3, "13"},
	{"CCC", 1, 3, "23"},
	{"WCC", 2, 3, "13"},
	{"COC", 2, 3, "13"},
	{"CCC O", 2, 3, "13 4"},
	{"COC C", 2, 3, "143"},
	{"CCO", 2, 3, ""},
	{"OCC", 2, 3, "kept 2"},
	{"RCC", 2, 3, "kept 2"},
	/* The old leg has left, and a spare has got its place. */
	{"CC C", 3, 2, ""},
};
/* clang-format on */

static struct label_record make_record(const struct example *example)
{
	struct label_record record = {.shape = {.devices_id = NUMBER, .has_log = true},
				      .entry.epoch = 1,
				      .former_ids = {NUMBER + 1}};
	struct legs_layout *layout = &record.entry.layout;
	char disks[LEGS_MAX] = "";

	for (const char *at = example->disks; *at; at++) {
		uint8_t place = record.shape.count;

		if (*at == ' ') {
			record.shape.spares = (uint8_t)strlen(at + 1);
			continue;
		}
		disks[record.shape.count++] = *at;
		text_append(record.members[place].id, DISK_ID_SIZE, "%s%032d",
			    *at == 'W' ? "naa." : LABEL_ID_PREFIX, place + 1);
		if (*at == 'C' || *at == 'W')
			layout->places[layout->complete++] = place;
	}
	layout->count = layout->complete;
	for (uint8_t place = 0; place < record.shape.count; place++)
		if (disks[place] == 'R')
			layout->places[layout->count++] = place;
	return record;
}

static void describe(const struct auto_repair *repair, char *text, size_t size)
{
	const struct redefinition *redefinition = &repair->redefinition;
	const struct mirror_shape *shape = &redefinition->shape;

	if (repair->kept)
		text_append(text, size, "kept %d", __builtin_ctz(repair->kept) + 1);
	if (!repair->is_due)
		return;
	assert_true(redefinition_is_valid(redefinition));
	assert_int_equal(shape->devices_id, NUMBER + 2);
	assert_int_equal(redefinition_new_places(redefinition), 0);
	for (uint8_t place = 0; place < shape->count; place++)
		text_append(text, size, "%s%d", place == shape->count - shape->spares ? " " : "",
			    redefinition->sources[place] + 1);
}

static void each_example_gets_its_change(void **state)
{
	(void)state;
	for (const struct example *example = examples; example < examples + ARRAY_SIZE(examples);
	     example++) {
		const struct label_record record = make_record(example);
		struct auto_repair repair;
		int replaced[LEGS_MAX];
		char text[32] = "";

		for (int place = 0; place < LEGS_MAX; place++)
			replaced[place] = place + 1 == example->new ? example->old - 1 : -1;
		repair = auto_repair_of_legs(&record, replaced);
		describe(&repair, text, sizeof(text));
		if (strcmp(text, example->result) != 0)
			fail_msg("%s: '%s' instead of '%s'", example->disks, text, example->result);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_example_gets_its_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
