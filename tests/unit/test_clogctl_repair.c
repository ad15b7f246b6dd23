/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl repair` never makes a damaged leg the source beside an intact one, and never guesses which leg a disk was. */
#include "tests/unit/unit.h"

#include <string.h>

#include "daemons/clogctl/labels/repair_plan.h"

#define MIB    UINT64_C(2048) /* sectors */
#define FIRST  "label.00000000000000000000000000000001"
#define SECOND "label.00000000000000000000000000000002"

static struct repair_request request;
static struct repair_plan plan;
static struct label other;
static struct label_group group;

/* Two complete legs. The first is overwritten, and the second is intact. */
static int begin(void **state)
{
	const struct label_record record = {
		.name = "data",
		.uuid = "u",
		.region_size_sectors = 1024,
		.generation = 2,
		.shape = {.devices_id = 1, .count = 2, .size_sectors = 10 * MIB},
		.members = {{.id = FIRST}, {.id = SECOND}},
		.entry = {.epoch = 1, .configured = 2, .layout = {1, 2, 2, {0, 1}, false}},
	};

	(void)state;
	other = (struct label){.kind = LABEL_VALID,
			       .header = {.id = SECOND, .name = "data", .uuid = "u"},
			       .record = record};
	request = (struct repair_request){.path = "A",
					  .disk = {.sectors = 16 * MIB, .label = other},
					  .newest = record,
					  .group = &group};
	strcpy(request.disk.label.header.id, FIRST);
	request.disk.label.is_overwritten = true;
	group = (struct label_group){.labels = {&other}, .count = 1};
	return 0;
}

static void assert_plan(bool is_accepted, const char *words)
{
	if (repair_plan(&request, &plan) != is_accepted || !strstr(plan.text, words))
		fail_msg("\"%s\" instead of \"%s\"", plan.text, words);
}

static void an_intact_leg_stays_the_source(void **state)
{
	(void)state;
	assert_plan(true, "a full copy overwrites");
	request.keeps_data = true;
	assert_plan(false, "leave out --keep-data");
}

static void the_last_copy_is_not_given_up(void **state)
{
	(void)state;
	other.is_overwritten = true;
	assert_plan(false, "repair that first with --keep-data");
	request.keeps_data = true;
	assert_plan(true, "becomes the data of data");
	request.is_up = true;
	assert_plan(false, "clogctl down data");
}

static void a_leg_that_lacks_data_is_named_or_refused(void **state)
{
	(void)state;
	group.count = 0;
	request.keeps_data = true;
	request.newest.entry.layout = (struct legs_layout){2, 2, 1, {1, 0}, false};
	assert_plan(true, "it is stale");
	request.disk.label.record = request.newest;
	assert_plan(false, "never had all data");
}

static void a_lost_header_is_not_guessed(void **state)
{
	(void)state;
	request.disk.label = (struct label){0};
	assert_plan(false, "give --leg");
	request.leg = 3;
	assert_plan(false, "no leg 3");
	request.leg = 2;
	assert_plan(false, "another disk has the label");
	request.leg = 1;
	assert_plan(true, "leg 1 of data");
	assert_string_equal(plan.header.id, FIRST);
	assert_int_equal(plan.header.data_offset_bytes, 2 * MIB * 512);

	request.disk.sectors = MIB << 20;
	assert_plan(false, "give --data-offset");
	request.data_offset_bytes = 6 * MIB * 512;
	assert_plan(true, "leg 1 of data");
	assert_int_equal(plan.header.log_bytes, 5 * MIB * 512);
	request.disk.sectors = 15 * MIB;
	assert_plan(false, "no room");
}

static void options_must_agree_with_what_is_left(void **state)
{
	(void)state;
	request.leg = 2;
	assert_plan(false, "A is leg 1");
	request.leg = 0;
	strcpy(request.disk.label.header.uuid, "v");
	assert_plan(false, "another mirror");
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_intact_leg_stays_the_source),
		TEST(the_last_copy_is_not_given_up),
		TEST(a_leg_that_lacks_data_is_named_or_refused),
		TEST(a_lost_header_is_not_guessed),
		TEST(options_must_agree_with_what_is_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
