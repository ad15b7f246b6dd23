/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which legs a mirror should use, and the messages about that. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/engine/legs/decide.h"
#include "cluster/state/record/wire_legs.h"

#define ID   5
#define HOUR UINT64_C(3600000)

/* A mirror of three legs with all data, as the administrator made it. */
static struct mirror_record record;
static struct legs_question question;
static struct legs_view views[3];

static void begin(uint8_t legs)
{
	record = (struct mirror_record){.entry = {.configured_id = ID,
						  .configured = legs,
						  .epoch = 7,
						  .layout = {.devices_id = ID,
							     .count = legs,
							     .complete = legs,
							     .places = {0, 1, 2}}}};
	memset(views, 0, sizeof(views));
	for (uint32_t i = 0; i < ARRAY_SIZE(views); i++)
		views[i].node = i + 1;
	question = (struct legs_question){.now_ms = HOUR,
					  .return_after_ms = 30000,
					  .spare_after_ms = 60000,
					  .present_id = ID,
					  .configured_id = ID,
					  .configured = legs,
					  .record = &record,
					  .in_sync = true,
					  .views = views,
					  .view_count = ARRAY_SIZE(views)};
}

static void fail_everywhere(uint16_t legs)
{
	for (size_t i = 0; i < ARRAY_SIZE(views); i++)
		views[i].failing = legs;
}

static void assert_layout(const struct legs_entry *change, uint8_t complete, const char *places)
{
	assert_int_equal(change->layout.count, strlen(places));
	assert_int_equal(change->layout.complete, complete);
	for (uint8_t i = 0; i < change->layout.count; i++)
		assert_int_equal(change->layout.places[i], places[i] - '0');
	assert_true(legs_layout_is_valid(&change->layout, change->configured));
	assert_int_equal(change->previous_id, question.present_id);
}

/* The mirror goes on with what was decided. */
static void follow(const struct legs_entry *change)
{
	record.entry.layout = change->layout;
	record.entry.epoch = change->epoch;
	record.entry.returns = change->returns;
	question.present_id = change->layout.devices_id;
}

static void legs_return_to_their_order_when_all_nodes_can_save_it(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	record.entry.layout.devices_id = question.present_id = ID + 2;
	memcpy(record.entry.layout.places, "\1\0", 2);
	views[2].failing = LEGS_CANNOT_KEEP;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	views[2].failing = 0;
	assert_int_equal(legs_decide(&question, &change), LEGS_COMPLETE);
	assert_layout(&change, 2, "01");
	assert_int_equal(change.layout.devices_id, ID);
}

static void nothing_changes_while_all_is_well(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
}

static void a_leg_that_fails_anywhere_is_dropped(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	views[1].failing = 1;
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_layout(&change, 1, "1");
	assert_true(legs_is_split(&change.layout));
	assert_int_not_equal(change.layout.devices_id, ID);
	begin(3);
	fail_everywhere(2);
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_layout(&change, 2, "02");
	assert_false(legs_is_split(&change.layout));
}

/* Its adapter is dead, not the disks. */
static void a_node_that_reaches_no_leg_has_no_say(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	views[2].failing = 3;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	views[0].failing = 2;
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_layout(&change, 1, "0");
}

static void where_nodes_lose_different_legs_the_one_that_most_reach_stays(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	views[0].failing = 1;
	views[1].failing = 1;
	views[2].failing = 2;
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_layout(&change, 1, "1");
}

static void a_leg_without_all_data_never_comes_first(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	record.entry.layout.complete = 1;
	question.in_sync = false;
	fail_everywhere(1);
	assert_int_equal(legs_decide(&question, &change), LEGS_NONE_WORKS);
	/* On one node only: the others go on with it. */
	fail_everywhere(0);
	views[0].failing = 1;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	/* Nor is the mirror changed while its first copy is under way. */
	question.record = NULL;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
}

static void a_leg_that_works_again_is_taken_back_and_copied(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	fail_everywhere(1);
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	follow(&change);
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	fail_everywhere(0);
	views[1].good_ms = HOUR - 29999;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	views[1].good_ms = HOUR - 30000;
	/* The delay also counts from the drop, even if no node that is left has seen the leg fail. */
	question.dropped_ms[0] = HOUR - 29999;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	question.dropped_ms[0] = HOUR - 30000;
	assert_int_equal(legs_decide(&question, &change), LEGS_TAKE_BACK);
	assert_layout(&change, 1, "10");
	assert_int_equal(change.returns, 1);
	follow(&change);
	question.in_sync = false;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	question.in_sync = true;
	record.entry.returning = true;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	record.entry.returning = false;
	assert_int_equal(legs_decide(&question, &change), LEGS_COMPLETE);
	assert_layout(&change, 2, "01");
	assert_int_equal(change.layout.devices_id, ID);
	/* That node would still take the other leg for the first one after a power failure. */
	question.save_has_failed = true;
	assert_int_equal(legs_decide(&question, &change), LEGS_COMPLETE);
	assert_layout(&change, 2, "10");
}

static void failures_of_long_ago_do_not_delay_a_return(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	record.entry.returns = 5;
	fail_everywhere(1);
	question.whole_ms = 128 * 30000 - 1;
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_int_equal(change.returns, 5);
	question.whole_ms++;
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_int_equal(change.returns, 0);
}

/* Two legs and a spare. */
static void begin_with_spare(void)
{
	begin(3);
	record.entry.spares = question.spares = 1;
	record.entry.layout.count = record.entry.layout.complete = 2;
	record.entry.stale = 1 << 2;
}

static void a_spare_takes_the_place_of_a_leg_that_does_not_come_back(void **state)
{
	struct legs_entry change;

	(void)state;
	begin_with_spare();
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	fail_everywhere(1 << 1);
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_layout(&change, 1, "0");
	follow(&change);
	question.lost_ms = 59999;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	question.lost_ms = 60000;
	assert_int_equal(legs_decide(&question, &change), LEGS_SPARE);
	assert_layout(&change, 1, "02");
	follow(&change);
	assert_int_equal(legs_decide(&question, &change), LEGS_COMPLETE);
	assert_layout(&change, 2, "02");
	assert_int_not_equal(change.layout.devices_id, ID);
	follow(&change);
	/* The leg is the spare now. */
	record.entry.stale = 1 << 1;
	fail_everywhere(0);
	question.lost_ms = 0;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
}

/* Legs 1 and 2 are in use, leg 3 is missing, and disk 4 is a spare. */
static void no_resync_begins_by_itself_over_legs_that_differ(void **state)
{
	struct legs_entry change;

	(void)state;
	for (uint8_t place = 2; place < 4; place++) {
		enum legs_reason reason = place == 2 ? LEGS_TAKE_BACK : LEGS_SPARE;

		begin(4);
		record.entry.spares = question.spares = 1;
		record.entry.stale = 1 << 3;
		record.entry.layout.count = record.entry.layout.complete = 2;
		question.lost_ms = HOUR;
		fail_everywhere(place == 2 ? 0 : 1 << 2);
		assert_int_equal(legs_decide(&question, &change), reason);
		question.legs_differ = true;
		assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
		record.entry.readd = (uint16_t)(1U << place);
		assert_int_equal(legs_decide(&question, &change), reason);
		/* The only complete leg is the source in any case. */
		record.entry.readd = 0;
		record.entry.layout.count = record.entry.layout.complete = 1;
		assert_int_equal(legs_decide(&question, &change), LEGS_TAKE_BACK);
	}
}

static void a_leg_that_comes_back_in_time_needs_no_spare(void **state)
{
	struct legs_entry change;

	(void)state;
	begin_with_spare();
	fail_everywhere(1 << 1);
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	follow(&change);
	fail_everywhere(0);
	question.lost_ms = 60000;
	assert_int_equal(legs_decide(&question, &change), LEGS_TAKE_BACK);
	assert_layout(&change, 1, "01");
}

static void both_times_are_as_they_are_set(void **state)
{
	struct legs_entry change;

	(void)state;
	begin_with_spare();
	question.return_after_ms = 2 * HOUR;
	question.spare_after_ms = 3 * HOUR;
	fail_everywhere(1 << 1);
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	follow(&change);
	fail_everywhere(0);
	question.now_ms = 2 * HOUR - 1;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	question.now_ms++;
	assert_int_equal(legs_decide(&question, &change), LEGS_TAKE_BACK);

	fail_everywhere(1 << 1);
	question.lost_ms = 3 * HOUR - 1;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	question.lost_ms++;
	assert_int_equal(legs_decide(&question, &change), LEGS_SPARE);
}

static void a_leg_that_keeps_failing_is_taken_back_ever_later(void **state)
{
	(void)state;
	assert_int_equal(legs_patience_ms(30000, 0), 30000);
	assert_int_equal(legs_patience_ms(30000, 1), 60000);
	assert_int_equal(legs_patience_ms(5000, 2), 20000);
	assert_int_equal(legs_patience_ms(30000, 7), legs_patience_ms(30000, 200));
	assert_true(legs_patience_ms(30000, 200) > HOUR);
}

static struct legs_entry entry_of(uint32_t previous_id, uint32_t id, uint8_t count)
{
	return (struct legs_entry){.configured_id = ID,
				   .configured = 2,
				   .layout = {.devices_id = id, .count = count, .complete = 1},
				   .previous_id = previous_id};
}

static void a_change_says_that_the_log_device_is_old(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	record.entry.layout.log_in_memory = true;
	assert_int_equal(legs_decide(&question, &change), LEGS_LOG_BACK);
	assert_true(change.log_is_old);
}

static void the_log_device_of_a_single_leg_does_not_wait_for_a_resync(void **state)
{
	struct legs_entry change;

	(void)state;
	begin(2);
	record.entry.layout.log_in_memory = true;
	question.in_sync = false;
	assert_int_equal(legs_decide(&question, &change), LEGS_STAY);
	fail_everywhere(1U << 1);
	assert_int_equal(legs_decide(&question, &change), LEGS_DROP);
	assert_true(change.layout.log_in_memory);
	follow(&change);
	assert_int_equal(legs_decide(&question, &change), LEGS_LOG_BACK);
}

static void messages_are_read_as_they_were_written(void **state)
{
	struct legs_message news = {.kind = LEGS_MESSAGE_KNOWN,
				    .entry = entry_of(ID, 77, 1),
				    .missed = regionset_new(),
				    .missed_from = 12};
	struct bytes_buffer buffer = {0};
	struct legs_message read;

	(void)state;
	regionset_add(news.missed, 4);
	legs_message_encode(&news, &buffer);
	assert_int_equal(legs_message_decode(buffer.data, buffer.size, &read), 0);
	assert_int_equal(read.entry.layout.devices_id, 77);
	assert_int_equal(read.missed_from, 12);
	assert_true(regionset_contains(read.missed, 4));
	legs_message_free(&read);
	/* Cut off anywhere it is refused. */
	for (size_t size = 0; size < buffer.size; size++)
		assert_true(legs_message_decode(buffer.data, size, &read) < 0);
	bytes_free(&buffer);
	legs_message_free(&news);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_changes_while_all_is_well),
		cmocka_unit_test(legs_return_to_their_order_when_all_nodes_can_save_it),
		cmocka_unit_test(a_leg_that_fails_anywhere_is_dropped),
		cmocka_unit_test(a_node_that_reaches_no_leg_has_no_say),
		cmocka_unit_test(where_nodes_lose_different_legs_the_one_that_most_reach_stays),
		cmocka_unit_test(a_leg_without_all_data_never_comes_first),
		cmocka_unit_test(a_leg_that_works_again_is_taken_back_and_copied),
		cmocka_unit_test(failures_of_long_ago_do_not_delay_a_return),
		cmocka_unit_test(a_spare_takes_the_place_of_a_leg_that_does_not_come_back),
		cmocka_unit_test(no_resync_begins_by_itself_over_legs_that_differ),
		cmocka_unit_test(a_leg_that_comes_back_in_time_needs_no_spare),
		cmocka_unit_test(both_times_are_as_they_are_set),
		cmocka_unit_test(a_leg_that_keeps_failing_is_taken_back_ever_later),
		cmocka_unit_test(a_change_says_that_the_log_device_is_old),
		cmocka_unit_test(the_log_device_of_a_single_leg_does_not_wait_for_a_resync),
		cmocka_unit_test(messages_are_read_as_they_were_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
