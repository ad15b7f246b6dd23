/* SPDX-License-Identifier: GPL-2.0-or-later */
/* With which devices and size `clogctl table` starts a mirror that the cluster knows, and when it waits or refuses. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/state/start/start_plan.h"

#define SIZE       1000
#define LOG        LEGS_LOG_PLACE
#define BIT(place) (1U << (place))

/* Legs A and B, spare S and log device L, with device-set number 5, which has replaced 4. All are here, and not in use yet. */
static struct disk_set_id ids[] = {
	{0, 1, "naa.A"}, {1, 1, "naa.B"}, {2, 1, "naa.S"}, {LOG, 1, "naa.L"}};
static struct disk_set set;
static struct start_facts facts;
static struct start_plan plan;
static const char *elsewhere; /* a disk that is here under none of the names */

static int begin(void **state)
{
	static const char *const names[DISK_PLACES] = {"/a", "/b", "/s", [LOG] = "/l"};

	(void)state;
	set = (struct disk_set){
		.shape = {.devices_id = 5, .count = 3, .spares = 1, .has_log = true},
		.former_ids = {4},
		.ids = ids,
		.id_count = 4};
	facts = (struct start_facts){.set = &set,
				     .node = 1,
				     .named.shape = set.shape,
				     .answer = {.verdict = ANSWER_READY,
						.places_in_use = BIT(0) | BIT(1) | BIT(LOG)}};
	set.shape.size_sectors = SIZE;
	for (size_t i = 0; i < set.id_count; i++) {
		strcpy(facts.named.ids[ids[i].place], ids[i].id);
		facts.disks[ids[i].place] =
			(struct start_disk){.name = names[ids[i].place], .sectors = SIZE};
	}
	plan = (struct start_plan){0};
	elsewhere = "";
	return 0;
}

/* NULL: the name leads nowhere. */
static void name(uint8_t place, const char *id)
{
	strcpy(facts.named.ids[place], id ? id : "");
	facts.named.absent = (uint16_t)((facts.named.absent & ~BIT(place)) | (id ? 0 : BIT(place)));
}

static int decide_at(uint64_t waited_ms)
{
	const char *visible[] = {facts.named.ids[0], facts.named.ids[1], facts.named.ids[2],
				 facts.named.ids[LOG], elsewhere};
	struct disk_choice choices[DISK_PLACES];

	(void)disk_set_choose(&set, 1, &facts.named, visible, 5, choices);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		facts.disks[place].source = choices[place].source;
		facts.disks[place].found = visible[choices[place].found];
	}
	facts.waited_ms = waited_ms;
	start_plan_decide(&facts, &plan);
	return (int)plan.step;
}

static void assert_prints(uint64_t waited_ms, unsigned int found, unsigned int missing)
{
	assert_int_equal(decide_at(waited_ms), START_PRINT);
	assert_int_equal(plan.found, found);
	assert_int_equal(plan.missing, missing);
}

static void assert_asks(uint64_t waited_ms, unsigned int to_drop)
{
	assert_int_equal(decide_at(waited_ms), START_ASK_AGAIN);
	assert_int_equal(plan.to_drop, to_drop);
}

static void assert_refuses(uint64_t waited_ms, const char *why)
{
	assert_int_equal(decide_at(waited_ms), START_REFUSE);
	assert_says(plan.text, why);
	assert_silent(plan.text, "\n");
}

static void an_ordinary_start_changes_nothing(void **state)
{
	(void)state;
	assert_prints(0, 0, 0);
	assert_string_equal(plan.text, "");
	assert_int_equal(plan.size_sectors, 0);
	name(0, "");
	name(1, "serial.of-another-kind");
	assert_prints(0, 0, 0);
}

static void only_tables_of_the_same_mirror_are_known(void **state)
{
	(void)state;
	assert_true(start_plan_knows(&set, &(struct mirror_shape){5, 2, 0, true, 0, 0}));
	assert_true(start_plan_knows(&set, &(struct mirror_shape){4, 3, 0, false, 0, 0}));
	assert_false(start_plan_knows(&set, &(struct mirror_shape){6, 3, 1, true, 0, 0}));
	assert_false(start_plan_knows(&set, &(struct mirror_shape){5, 3, 0, true, 0, 0}));
	assert_false(start_plan_knows(&set, &(struct mirror_shape){5, 3, 1, false, 0, 0}));
}

static void exchanged_names_are_corrected_at_once(void **state)
{
	(void)state;
	name(0, "naa.B");
	name(1, "naa.A");
	assert_prints(0, BIT(0) | BIT(1), 0);
	assert_says(plan.text, "leg 1: /a is leg 2 (naa.B); using naa.A instead\n");
	name(0, "naa.X");
	elsewhere = "naa.B";
	assert_prints(0, BIT(0) | BIT(1), 0);
	assert_says(plan.text, "leg 1: /a is another disk (naa.X, not naa.A); using naa.A");
}

static void a_name_that_is_late_is_waited_for(void **state)
{
	(void)state;
	name(1, NULL);
	elsewhere = "naa.B";
	assert_asks(0, 0);
	assert_prints(START_PATIENCE_MS, BIT(1), 0);
	facts.answer.used_here = true;
	assert_prints(0, BIT(1), 0);
}

static void absent_disks_are_dropped_after_a_while(void **state)
{
	const unsigned int array = BIT(0) | BIT(LOG);

	(void)state;
	name(0, NULL);
	name(LOG, NULL);
	assert_asks(START_PATIENCE_MS - 1, 0);
	assert_asks(START_PATIENCE_MS, array);
	facts.answer.verdict = ANSWER_WAITS;
	assert_asks(START_PATIENCE_MS, array);
	facts.answer = (struct start_answer){.verdict = ANSWER_READY, .places_in_use = BIT(1)};
	assert_prints(START_PATIENCE_MS, 0, array);
	assert_says(plan.text, "the log device: /l is absent; the mirror runs without it\n");
	/* The next node need not wait. */
	plan = (struct start_plan){0};
	assert_prints(0, 0, array);
}

static void no_disk_is_left_out_without_the_daemon_s_word(void **state)
{
	(void)state;
	name(0, NULL);
	assert_refuses(START_LIMIT_MS, "leg 1: /a is absent, and is still in use");
	facts.answer = (struct start_answer){.verdict = ANSWER_WAITS, .reason = "no quorum"};
	assert_asks(START_LIMIT_MS - 1, BIT(0));
	assert_refuses(START_LIMIT_MS, "no quorum; leg 1: /a is absent");
	facts.answer =
		(struct start_answer){.verdict = ANSWER_REFUSED, .reason = "no complete leg"};
	assert_refuses(START_PATIENCE_MS, "no complete leg; leg 1: /a is absent");
	facts.answer.verdict = ANSWER_NONE;
	assert_refuses(0, "only a running clogd");
}

static void a_reload_takes_no_disk_out_of_use(void **state)
{
	(void)state;
	facts.answer.used_here = true;
	name(1, NULL);
	assert_refuses(0, "leg 2: /b is absent");
	assert_int_equal(plan.to_drop, 0);
}

static void an_unknown_mirror_waits_only_for_the_daemon(void **state)
{
	(void)state;
	facts.set = NULL;
	name(0, NULL);
	assert_prints(0, 0, 0);
	facts.answer.verdict = ANSWER_WAITS;
	assert_asks(0, 0);
	assert_prints(START_PATIENCE_MS, 0, 0);
	facts.answer = (struct start_answer){.verdict = ANSWER_REFUSED, .reason = "start node 2"};
	assert_asks(0, 0);
	assert_refuses(START_PATIENCE_MS, "start node 2");
}

static void unreadable_legs_are_dropped_only_with_the_log_device(void **state)
{
	(void)state;
	facts.disks[0].is_unreadable = true;
	assert_prints(0, 0, 0);
	facts.disks[LOG].is_unreadable = true;
	assert_asks(START_PATIENCE_MS, BIT(0) | BIT(LOG));
}

static void a_stranger_is_never_put_into_the_table(void **state)
{
	(void)state;
	name(0, "naa.X");
	facts.answer.used_by_others = true;
	assert_asks(0, 0);
	assert_refuses(START_PATIENCE_MS, "(naa.X, not naa.A), and other nodes use the right one");
	facts.answer.used_by_others = false;
	facts.force = true;
	assert_asks(START_PATIENCE_MS, BIT(0));
	facts.answer.places_in_use &= ~BIT(0);
	assert_prints(START_PATIENCE_MS, 0, BIT(0));
}

/* Nodes may see different serial numbers, but only a second disk could show that. Node 2 has saved these. */
static void a_lone_disk_with_another_serial_number_is_refused(void **state)
{
	static struct disk_set_id serials[] = {
		{0, 2, "serial.A"}, {1, 2, "serial.B"}, {LOG, 2, "serial.L"}};

	(void)state;
	set.ids = serials;
	set.id_count = 3;
	name(0, "serial.X");
	name(1, NULL);
	name(LOG, NULL);
	facts.answer.places_in_use = BIT(0);
	assert_refuses(START_PATIENCE_MS, "leg 1 may be another disk (serial.X)");
	facts.answer.used_by_others = true;
	assert_refuses(START_PATIENCE_MS, "leg 1 may be another disk (serial.X)");
	facts.force = true;
	assert_prints(START_PATIENCE_MS, 0, BIT(1) | BIT(LOG));
}

static void other_disks_are_another_mirror_unless_forced(void **state)
{
	(void)state;
	name(0, "naa.X");
	name(1, "naa.Y");
	name(LOG, "naa.Z");
	elsewhere = "naa.B";
	assert_refuses(0, "a new mirror needs another number");
	facts.force = true;
	assert_asks(0, 0);
	assert_prints(0, 0, 0);
	assert_says(plan.text, "it is taken for the right one");
	/* A leg that lacks data anyway is not worth the risk. */
	facts.answer.places_in_use &= ~BIT(0);
	assert_prints(0, 0, BIT(0));
}

static void spares_are_as_named_unless_they_are_needed(void **state)
{
	(void)state;
	elsewhere = "naa.S";
	name(2, "naa.X");
	assert_prints(0, 0, 0);
	name(2, "naa.B");
	name(1, "naa.X");
	assert_prints(0, BIT(1) | BIT(2), 0);
	name(1, "naa.B");
	name(2, "naa.X");
	facts.answer.places_in_use = BIT(1) | BIT(2) | BIT(LOG);
	assert_prints(0, BIT(2), 0);
}

static void a_former_number_needs_every_disk_in_use_by_identity(void **state)
{
	(void)state;
	facts.named.shape.devices_id = 4;
	name(0, "naa.replaced");
	assert_refuses(START_PATIENCE_MS, "number 4 was replaced by 5: give that number");
	assert_int_equal(plan.to_drop, 0);
	elsewhere = "naa.A";
	assert_prints(0, BIT(0), 0);
	assert_says(plan.text, "number 4 was replaced by 5, which is used instead");
	name(0, "");
	assert_refuses(START_PATIENCE_MS, "leg 1: /a cannot be verified");
}

static void the_size_is_that_of_the_other_nodes(void **state)
{
	(void)state;
	facts.disks[0].sectors = facts.disks[1].sectors = 2 * SIZE;
	assert_prints(0, 0, 0);
	assert_int_equal(plan.size_sectors, 0);
	facts.answer.used_by_others = facts.answer.used_here = true;
	assert_prints(0, 0, 0);
	assert_int_equal(plan.size_sectors, 0);
	facts.answer.used_here = false;
	assert_prints(0, 0, 0);
	assert_int_equal(plan.size_sectors, SIZE);
	assert_says(plan.text, "the 1000 sectors that other nodes use, not 2000");
}

static void the_size_changes_only_on_purpose(void **state)
{
	(void)state;
	facts.disks[1].sectors = SIZE - 1;
	assert_prints(0, 0, 0);
	assert_int_equal(plan.least_sectors, SIZE);
	facts.named.shape.size_sectors = SIZE - 1;
	assert_prints(0, 0, 0);
	assert_int_equal(plan.least_sectors, 0);
	assert_int_equal(plan.size_sectors, 0);
	facts.named.shape.size_sectors = 0;
	facts.answer.places_in_use &= ~BIT(1);
	facts.disks[0].sectors = 2 * SIZE;
	assert_prints(0, 0, BIT(1));
	assert_int_equal(plan.size_sectors, SIZE);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_ordinary_start_changes_nothing),
		TEST(only_tables_of_the_same_mirror_are_known),
		TEST(exchanged_names_are_corrected_at_once),
		TEST(a_name_that_is_late_is_waited_for),
		TEST(absent_disks_are_dropped_after_a_while),
		TEST(no_disk_is_left_out_without_the_daemon_s_word),
		TEST(a_reload_takes_no_disk_out_of_use),
		TEST(an_unknown_mirror_waits_only_for_the_daemon),
		TEST(unreadable_legs_are_dropped_only_with_the_log_device),
		TEST(a_stranger_is_never_put_into_the_table),
		TEST(a_lone_disk_with_another_serial_number_is_refused),
		TEST(other_disks_are_another_mirror_unless_forced),
		TEST(spares_are_as_named_unless_they_are_needed),
		TEST(a_former_number_needs_every_disk_in_use_by_identity),
		TEST(the_size_is_that_of_the_other_nodes),
		TEST(the_size_changes_only_on_purpose),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
