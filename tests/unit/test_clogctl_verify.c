/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How clogctl compares the legs of a mirror in use. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogctl/compare/pace.h"
#include "daemons/clogctl/compare/result.h"
#include "daemons/clogctl/compare/verifier.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/verify_text.h"
#include "daemons/clogctl/verify/verify_copy.h"
#include "tests/unit/clogctl_samples.h"

#define LEGS         3
#define REGION_BYTES (16 * 1024)
#define REGIONS      200 /* more than a piece */
#define LEG_BYTES    (REGIONS * REGION_BYTES - 512)
#define BLOCK        DIFFERENCE_BLOCK_BYTES

/* --- blocks --- */

static void odd_legs_are_those_that_most_are_not_like(void **state)
{
	uint8_t data[LEGS][2 * BLOCK] = {{1}, {1}, {1}};
	const uint8_t *const legs[LEGS] = {data[0], data[1], data[2]};
	struct differences differences = {0};

	(void)state;
	differences_find(&differences, legs, LEGS, sizeof(data[0]), 0);
	assert_int_equal(differences.count, 0);
	data[0][BLOCK + 7] = 5;
	differences_find(&differences, legs, LEGS, sizeof(data[0]), 10);
	assert_int_equal(differences.count, 1);
	assert_int_equal(differences.entries[0].block, 11);
	assert_int_equal(differences.entries[0].odd_legs, 1);
	differences_free(&differences);
	/* Of two legs the first is taken for right. */
	differences_find(&differences, legs, 2, sizeof(data[0]), 0);
	assert_int_equal(differences.entries[0].odd_legs, 2);
	differences_free(&differences);
}

static void zeros_on_some_legs_are_a_difference_of_their_own(void **state)
{
	uint8_t data[LEGS][BLOCK] = {{0}, {3}, {3}};
	const uint8_t *const legs[LEGS] = {data[0], data[1], data[2]};
	struct differences differences = {0};

	(void)state;
	differences_find(&differences, legs, LEGS, BLOCK, 0);
	assert_int_equal(differences_zero_legs(&differences), 1);
	data[2][BLOCK - 1] = 1;
	differences_find(&differences, legs, LEGS, BLOCK, 1);
	assert_int_equal(differences.entries[1].zero_legs, 0);
	assert_int_equal(differences_zero_legs(&differences), 0);
	differences_free(&differences);
	assert_int_equal(differences_zero_legs(&differences), 0);
}

static void only_what_stays_as_it_is_is_steady(void **state)
{
	uint8_t data[2][4 * BLOCK] = {{0}, {0}};
	const uint8_t *const legs[2] = {data[0], data[1]};
	struct differences first = {0};
	struct differences again = {0};

	(void)state;
	for (size_t block = 0; block < 3; block++)
		data[1][block * BLOCK] = 1;
	differences_find(&first, legs, 2, sizeof(data[0]), 0);
	assert_int_equal(first.count, 3);
	data[1][0] = 0;         /* equal now */
	data[1][BLOCK] = 2;     /* written */
	data[1][3 * BLOCK] = 1; /* new */
	differences_find(&again, legs, 2, sizeof(data[0]), 0);
	differences_keep_steady(&first, &again);
	assert_int_equal(first.count, 1);
	assert_int_equal(first.entries[0].block, 2);
	differences_free(&first);
	differences_free(&again);
}

/* --- a mirror --- */

struct mirror {
	uint8_t *data[LEGS];
	const uint8_t *legs[LEGS];
	uint64_t now_ms;
	enum verifier_word word; /* at the beginning of a watch */
	enum verifier_word last_word;
	unsigned int watches, looks, ends;
	enum verifier_word (*port_watch)(void *context, uint32_t region, uint64_t *watch);
	uint32_t unreadable; /* region; 0: none */
	/* Called before each read of a region that is watched. */
	void (*meanwhile)(struct mirror *mirror);
	struct result result;
	struct verifier *verifier;
};

static uint64_t port_now_ms(void *context)
{
	return ((struct mirror *)context)->now_ms;
}

static const uint8_t *const *port_read(void *context, uint64_t offset, size_t bytes)
{
	struct mirror *mirror = context;
	uint64_t bad = (uint64_t)mirror->unreadable * REGION_BYTES;

	assert_true(bytes > 0 && bytes <= VERIFIER_PIECE_BYTES && offset + bytes <= LEG_BYTES);
	if (bytes <= REGION_BYTES) {
		mirror->looks++;
		if (mirror->meanwhile)
			mirror->meanwhile(mirror);
	}
	if (bad && bad < offset + bytes && bad + REGION_BYTES > offset)
		return NULL;
	for (size_t leg = 0; leg < LEGS; leg++)
		mirror->legs[leg] = mirror->data[leg] + offset;
	return mirror->legs;
}

static enum verifier_word port_watch(void *context, uint32_t region, uint64_t *watch)
{
	struct mirror *mirror = context;

	mirror->watches++;
	*watch = region;
	return mirror->word;
}

static enum verifier_word port_watch_as_wanted(void *context, uint32_t region, uint64_t *watch)
{
	struct mirror *mirror = context;

	return (mirror->port_watch ? mirror->port_watch : port_watch)(context, region, watch);
}

static enum verifier_word port_end_watch(void *context, uint64_t watch)
{
	struct mirror *mirror = context;

	(void)watch;
	mirror->ends++;
	return mirror->last_word;
}

static void port_found(void *context, const struct finding *finding)
{
	struct mirror *mirror = context;

	assert_true(regionset_add(mirror->result.found[finding->kind], finding->region));
}

static struct mirror *mirror_with_map(uint32_t first_region,
				      uint64_t (*next_written)(void *context, uint32_t from,
							       uint64_t *end))
{
	struct mirror *mirror = memory_new(1, sizeof(*mirror));
	const struct verifier_settings settings = {
		.leg_count = LEGS,
		.bytes = LEG_BYTES,
		.region_bytes = REGION_BYTES,
		.first_region = first_region,
	};
	const struct verifier_ports ports = {
		.context = mirror,
		.now_ms = port_now_ms,
		.read = port_read,
		.watch = port_watch_as_wanted,
		.end_watch = port_end_watch,
		.next_written = next_written,
		.found = port_found,
	};

	mirror->now_ms = 5000;
	for (size_t leg = 0; leg < LEGS; leg++) {
		mirror->data[leg] = memory_new(1, LEG_BYTES);
		memset(mirror->data[leg], 7, LEG_BYTES);
	}
	result_init(&mirror->result);
	mirror->verifier = verifier_new(&settings, &ports);
	return mirror;
}

static struct mirror *mirror_new(uint32_t first_region)
{
	return mirror_with_map(first_region, NULL);
}

static void mirror_free(struct mirror *mirror)
{
	for (size_t leg = 0; leg < LEGS; leg++)
		free(mirror->data[leg]);
	verifier_free(mirror->verifier);
	result_free(&mirror->result);
	free(mirror);
}

/* To the end; returns how long it took. */
static uint64_t run(struct mirror *mirror)
{
	uint64_t begun_ms = mirror->now_ms;
	enum verifier_state state;
	uint64_t next_ms = 0;

	while ((state = verifier_step(mirror->verifier, &next_ms)) != VERIFIER_DONE)
		if (state == VERIFIER_WAITS) {
			assert_true(next_ms > mirror->now_ms);
			mirror->now_ms = next_ms;
		}
	assert_int_equal(verifier_position(mirror->verifier), LEG_BYTES);
	assert_int_equal(verifier_place(mirror->verifier), REGIONS);
	return mirror->now_ms - begun_ms;
}

static uint64_t found(const struct mirror *mirror, enum finding_kind kind)
{
	return result_count(&mirror->result, kind);
}

static uint64_t found_any(const struct mirror *mirror)
{
	uint64_t count = 0;

	for (int kind = 0; kind < FINDING_KINDS; kind++)
		count += found(mirror, (enum finding_kind)kind);
	return count;
}

static void differences_anywhere_on_any_leg_are_found(void **state)
{
	static const uint64_t places[] = {0, 70 * REGION_BYTES - 1, 70 * REGION_BYTES,
					  VERIFIER_PIECE_BYTES, LEG_BYTES - 1};

	(void)state;
	for (size_t leg = 0; leg < LEGS; leg++) {
		struct mirror *mirror = mirror_new(0);

		for (size_t i = 0; i < ARRAY_SIZE(places); i++)
			mirror->data[leg][places[i]] ^= 1;
		assert_int_equal(run(mirror), 0);
		assert_int_equal(found(mirror, FINDING_DIFFERS), ARRAY_SIZE(places));
		assert_int_equal(found_any(mirror), ARRAY_SIZE(places));
		for (size_t i = 0; i < ARRAY_SIZE(places); i++)
			assert_true(regionset_contains(mirror->result.found[FINDING_DIFFERS],
						       (uint32_t)(places[i] / REGION_BYTES)));
		mirror_free(mirror);
	}
}

static void equal_legs_need_no_word_of_the_daemon(void **state)
{
	struct mirror *mirror = mirror_new(0);

	(void)state;
	mirror->word = VERIFIER_UNSURE;
	run(mirror);
	assert_int_equal(mirror->watches, 0);
	assert_int_equal(found_any(mirror), 0);
	mirror_free(mirror);
}

static void a_place_is_gone_on_from(void **state)
{
	struct mirror *mirror = mirror_new(80);

	(void)state;
	mirror->data[1][79 * REGION_BYTES] = 0;
	mirror->data[1][80 * REGION_BYTES] = 0;
	run(mirror);
	assert_int_equal(found(mirror, FINDING_DIFFERS), 1);
	mirror_free(mirror);
}

static void finish_write(struct mirror *mirror)
{
	if (mirror->watches == 2)
		mirror->data[1][5 * REGION_BYTES] = 7;
}

static void a_write_under_way_is_no_difference(void **state)
{
	struct mirror *mirror = mirror_new(0);

	(void)state;
	mirror->word = VERIFIER_WRITTEN;
	mirror->data[1][5 * REGION_BYTES] = 1;
	mirror->meanwhile = finish_write;
	assert_true(run(mirror) < 1000);
	assert_int_equal(mirror->watches, 2);
	assert_int_equal(found_any(mirror), 0);
	mirror_free(mirror);
}

/* It always differs, and each time in another way. */
static void write_on(struct mirror *mirror)
{
	mirror->data[1][5 * REGION_BYTES] = (uint8_t)(10 + mirror->watches);
}

static void a_block_that_is_written_all_the_time_is_no_difference(void **state)
{
	struct mirror *mirror = mirror_new(0);

	(void)state;
	mirror->last_word = VERIFIER_WRITTEN; /* noticed at the end only */
	mirror->data[1][5 * REGION_BYTES] = 1;
	mirror->meanwhile = write_on;
	run(mirror);
	assert_int_equal(mirror->ends, 2);
	assert_int_equal(found_any(mirror), 0);
	mirror_free(mirror);
}

/* Another block is written all the time, but for a second. */
static void write_another_block(struct mirror *mirror)
{
	for (size_t leg = 0; leg < LEGS; leg++)
		mirror->data[leg][5 * REGION_BYTES + BLOCK] = (uint8_t)mirror->watches;
}

static enum verifier_word watch_with_a_pause(void *context, uint32_t region, uint64_t *watch)
{
	struct mirror *mirror = context;

	mirror->word = mirror->now_ms >= 35000 && mirror->now_ms <= 36000 ? VERIFIER_QUIET
									  : VERIFIER_WRITTEN;
	return port_watch(context, region, watch);
}

static void a_difference_in_a_busy_region_is_proven_in_a_pause(void **state)
{
	struct mirror *mirror = mirror_new(0);

	(void)state;
	mirror->port_watch = watch_with_a_pause;
	mirror->data[2][5 * REGION_BYTES] = 1;
	mirror->meanwhile = write_another_block;
	assert_in_range(run(mirror), 30000, 31000);
	assert_in_range(mirror->looks, 4, 6);
	assert_int_equal(found(mirror, FINDING_DIFFERS), 1);
	assert_int_equal(found_any(mirror), 1);
	mirror_free(mirror);
}

static void after_a_minute_it_remains_unproven(void **state)
{
	static const struct {
		enum verifier_word word;
		uint8_t odd;
		enum finding_kind kind;
	} cases[] = {
		{VERIFIER_WRITTEN, 1, FINDING_UNPROVEN},
		{VERIFIER_UNSURE, 1, FINDING_UNPROVEN},
		{VERIFIER_UNSYNCED, 1, FINDING_UNSYNCED},
		{VERIFIER_WRITTEN, 0, FINDING_UNPROVEN},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct mirror *mirror = mirror_new(0);

		mirror->word = cases[i].word;
		memset(mirror->data[2] + 5 * REGION_BYTES, cases[i].odd, BLOCK);
		assert_in_range(run(mirror), VERIFIER_PROVE_MS, VERIFIER_PROVE_MS + 5000);
		assert_int_equal(found(mirror, cases[i].kind), 1);
		assert_int_equal(found_any(mirror), 1);
		assert_int_equal(mirror->ends, 0);
		mirror_free(mirror);
	}
}

static void the_rest_is_read_while_regions_are_busy(void **state)
{
	struct mirror *mirror = mirror_new(0);
	uint64_t next_ms;

	(void)state;
	mirror->word = VERIFIER_WRITTEN;
	mirror->data[2][5 * REGION_BYTES] = 1;
	while (verifier_step(mirror->verifier, &next_ms) == VERIFIER_READS)
		;
	assert_int_equal(mirror->now_ms, 5000);
	assert_int_equal(verifier_position(mirror->verifier), LEG_BYTES);
	/* Interrupted now, it begins there again. */
	assert_int_equal(verifier_place(mirror->verifier), 5);
	mirror_free(mirror);
}

static void what_cannot_be_read_is_said_of_its_region_only(void **state)
{
	struct mirror *mirror = mirror_new(0);

	(void)state;
	mirror->unreadable = 9;
	mirror->data[2][10 * REGION_BYTES] = 1;
	run(mirror);
	assert_int_equal(found(mirror, FINDING_UNREADABLE), 1);
	assert_true(regionset_contains(mirror->result.found[FINDING_UNREADABLE], 9));
	assert_int_equal(found(mirror, FINDING_DIFFERS), 1);
	mirror_free(mirror);
}

/* --- pace --- */

static void it_rests_as_long_as_it_reads_or_keeps_the_limit(void **state)
{
	(void)state;
	assert_int_equal(pace_rest_ms(0, 1 << 20, 30), 30);
	assert_int_equal(pace_rest_ms(1 << 20, 1 << 20, 30), 970);
	assert_int_equal(pace_rest_ms(1 << 20, 1 << 20, 2000), 0);
	assert_int_equal(pace_rate(5000, 2000), 2500);
	assert_int_equal(pace_rate(5000, 20), 0);
}

/* --- results --- */

static void fill(struct result *result)
{
	result_init(result);
	ulog_uuid_copy(result->uuid, "LVM-a b");
	result->legs = UINT64_MAX;
	result->regions = 100;
	result->place = 60;
	result->begun_s = 11;
	result->ended_s = 22;
	regionset_add_range(result->found[FINDING_DIFFERS], 5, 10);
	regionset_add(result->found[FINDING_DIFFERS], 3);
	regionset_add(result->found[FINDING_UNPROVEN], 59);
}

static void results_are_read_as_they_were_written(void **state)
{
	struct bytes_buffer text = {0};
	struct result result;
	struct result again;

	(void)state;
	fill(&result);
	result_init(&again);
	result_encode(&result, &text);
	bytes_put_u8(&text, 0);
	assert_non_null(strstr((const char *)text.data, "\ndiffers 3 5-9\n"));
	/* The daemon reads this line only. */
	assert_non_null(strstr((const char *)text.data, "\nsummary 22 60 6 1 0 0 LVM-a b\n"));
	assert_int_equal(result_decode((const char *)text.data, &again), 0);
	assert_string_equal(again.uuid, "LVM-a b");
	assert_true(again.legs == UINT64_MAX && again.regions == 100 && again.place == 60 &&
		    again.begun_s == 11 && again.ended_s == 22);
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		assert_true(regionset_equal(result.found[kind], again.found[kind]));
	result_go_back(&again, 8);
	assert_int_equal(result_count(&again, FINDING_DIFFERS), 4);
	assert_int_equal(result_count(&again, FINDING_UNPROVEN), 0);
	result_free(&again);
	result_free(&result);
	bytes_free(&text);
}

/* The next comparison begins there, and what the leg did not give before says nothing of it then. */
static void what_a_broken_leg_did_not_give_is_read_again(void **state)
{
	struct result result;

	(void)state;
	result_init(&result);
	result.place = 50;
	result.regions = 100;
	/* A bad place that was found in an earlier part, and one from when the leg had failed. */
	regionset_add(result.found[FINDING_UNREADABLE], 5);
	regionset_add(result.found[FINDING_UNREADABLE], 20);
	result_read_again(&result, 30);
	assert_int_equal(result.place, 50);
	result_read_again(&result, 10);
	assert_int_equal(result.place, 20);
	assert_int_equal(result_count(&result, FINDING_UNREADABLE), 1);
	result_free(&result);
}

static void damaged_results_are_refused(void **state)
{
	static const char begin[] = "clogctl verify 1\nuuid u\nregions 100\nplace 1\n";
	static const struct {
		const char *more;
		bool is_valid;
	} cases[] = {
		{"", true},
		{"later words of no concern\n", true},
		{"differs\n", true},
		{"differs 99\n", true},
		{"differs 100\n", false},
		{"differs 9-5\n", false},
		{"differs 5-\n", false},
		{"differs x\n", false},
		{"place 101\n", false},
		{"place -1\n", false},
		{"regions 99999999999999999999999\n", false},
		{"uuid \n", false},
	};
	char text[256];
	struct result result;

	(void)state;
	result_init(&result);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		(void)snprintf(text, sizeof(text), "%s%s", begin, cases[i].more);
		assert_int_equal(result_decode(text, &result) == 0, cases[i].is_valid);
	}
	assert_int_not_equal(result_decode("", &result), 0);
	assert_int_not_equal(result_decode("clogctl verify 2\n", &result), 0);
	assert_int_equal(result.regions, 0);
	result_free(&result);
}

static void results_outlive_the_program(void **state)
{
	char directory[] = "/tmp/clogd-test-XXXXXX";
	char command[64];
	struct result result;
	struct result again;

	(void)state;
	assert_non_null(mkdtemp(directory));
	setenv("STATE_DIRECTORY", directory, 1);
	fill(&result);
	result_init(&again);
	assert_int_equal(result_load(RESULT_UNFINISHED, result.uuid, &again), -ENOENT);
	assert_int_equal(result_store(&result), 0);
	assert_int_equal(result_load(RESULT_FINISHED, result.uuid, &again), -ENOENT);
	assert_int_equal(result_load(RESULT_UNFINISHED, result.uuid, &again), 0);
	assert_int_equal(again.place, 60);
	result.place = result.regions;
	assert_int_equal(result_store(&result), 0);
	assert_int_equal(result_load(RESULT_UNFINISHED, result.uuid, &again), -ENOENT);
	assert_int_equal(result_load(RESULT_FINISHED, result.uuid, &again), 0);
	assert_true(result_is_finished(&again));
	result_free(&again);
	result_free(&result);
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	assert_int_equal(system(command), 0);
}

/* A line to the daemon takes some, and all get their turn. */
static void regions_to_be_copied_are_listed_in_lines(void **state)
{
	struct regionset *regions = regionset_new();
	struct regionset *listed = regionset_new();
	uint64_t next = 0;
	char text[64];

	(void)state;
	regionset_add_range(regions, 5, 10);
	regionset_add(regions, 3);
	assert_true(verify_copy_list(regions, 0, text, sizeof(text)) == REGION_NONE);
	assert_string_equal(text, "3-3,5-9");
	for (uint32_t region = 0; region < 100; region++)
		regionset_add(regions, 4000000000U + 2 * region);
	while (next != REGION_NONE) {
		next = verify_copy_list(regions, next, text, sizeof(text));
		for (char *word = strtok(text, ","); word; word = strtok(NULL, ",")) {
			unsigned long first;
			unsigned long last;

			assert_int_equal(sscanf(word, "%lu-%lu", &first, &last), 2);
			regionset_add_range(listed, first, last + 1);
		}
	}
	assert_true(regionset_equal(regions, listed));
	regionset_free(regions);
	regionset_free(listed);
}

/* --- text --- */

static void places_are_named(void **state)
{
	static const char *const names[] = {"/dev/a", "/dev/b", "/dev/c"};
	struct difference entries[] = {{.block = 1, .odd_legs = 2},
				       {.block = 2, .odd_legs = 2},
				       {.block = 4, .odd_legs = 5}};
	const struct differences differences = {entries, ARRAY_SIZE(entries)};
	struct finding finding = {FINDING_DIFFERS, 3, &differences};
	const struct verify_subject subject = {.title = "m",
					       .region_sectors = 1024,
					       .sectors = 4000,
					       .legs = names,
					       .leg_count = 3};
	struct json_object *array = json_object_new_array();
	struct printed printed;

	(void)state;
	printed_begin(&printed);
	verify_print_finding(&subject, &finding, printed.out);
	finding.kind = FINDING_UNSYNCED;
	verify_print_finding(&subject, &finding, printed.out);
	printed_end(&printed);
	assert_string_equal(
		printed.text,
		"m: region 3, sector 3080, 8.0 KiB: /dev/b differs from /dev/a\n"
		"m: region 3, sector 3104, 4.0 KiB: /dev/a and /dev/c differ from /dev/b\n");
	free(printed.text);
	finding.kind = FINDING_UNPROVEN;
	verify_add_finding(&subject, &finding, array);
	assert_string_equal(
		json_object_to_json_string_ext(json_object_array_get_idx(array, 0),
					       JSON_C_TO_STRING_PLAIN),
		"{\"region\":3,\"sector\":3080,\"sectors\":16,\"legs\":[\"\\/dev\\/b\"],"
		"\"differ_from\":\"\\/dev\\/a\",\"proven\":false,\"zeroed\":false}");
	json_object_put(array);
}

static void a_summary_counts_what_is_not_well(void **state)
{
	struct result result;
	char text[256];

	(void)state;
	fill(&result);
	verify_summary(&result, text, sizeof(text));
	assert_string_equal(text, "60 regions read, 6 differ, 1 seems to differ");
	result_go_back(&result, 1);
	verify_summary(&result, text, sizeof(text));
	assert_string_equal(text, "1 region read, the legs are equal");
	result_go_back(&result, 0);
	verify_summary(&result, text, sizeof(text));
	assert_string_equal(text, "0 regions read");
	result_free(&result);
}

/* Only the regions 2 and 3. */
static uint64_t port_next_written(void *context, uint32_t from, uint64_t *end)
{
	(void)context;
	*end = from < 4 ? 4 : REGION_NONE;
	return from >= 4 ? (LEG_BYTES + REGION_BYTES - 1) / REGION_BYTES : from < 2 ? 2 : from;
}

static void unwritten_regions_are_not_compared(void **state)
{
	struct mirror *mirror = mirror_with_map(0, port_next_written);

	(void)state;
	for (size_t region = 1; region <= 4; region++)
		mirror->data[1][region * REGION_BYTES] = 8;
	run(mirror);
	assert_int_equal(regionset_count(mirror->result.found[FINDING_DIFFERS]), 2);
	assert_int_equal(regionset_count_range(mirror->result.found[FINDING_DIFFERS], 2, 4), 2);
	mirror_free(mirror);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(odd_legs_are_those_that_most_are_not_like),
		cmocka_unit_test(zeros_on_some_legs_are_a_difference_of_their_own),
		cmocka_unit_test(only_what_stays_as_it_is_is_steady),
		cmocka_unit_test(differences_anywhere_on_any_leg_are_found),
		cmocka_unit_test(equal_legs_need_no_word_of_the_daemon),
		cmocka_unit_test(a_place_is_gone_on_from),
		cmocka_unit_test(a_write_under_way_is_no_difference),
		cmocka_unit_test(a_block_that_is_written_all_the_time_is_no_difference),
		cmocka_unit_test(a_difference_in_a_busy_region_is_proven_in_a_pause),
		cmocka_unit_test(after_a_minute_it_remains_unproven),
		cmocka_unit_test(the_rest_is_read_while_regions_are_busy),
		cmocka_unit_test(what_cannot_be_read_is_said_of_its_region_only),
		cmocka_unit_test(it_rests_as_long_as_it_reads_or_keeps_the_limit),
		cmocka_unit_test(results_are_read_as_they_were_written),
		cmocka_unit_test(what_a_broken_leg_did_not_give_is_read_again),
		cmocka_unit_test(damaged_results_are_refused),
		cmocka_unit_test(results_outlive_the_program),
		cmocka_unit_test(regions_to_be_copied_are_listed_in_lines),
		cmocka_unit_test(places_are_named),
		cmocka_unit_test(a_summary_counts_what_is_not_well),
		cmocka_unit_test(unwritten_regions_are_not_compared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
