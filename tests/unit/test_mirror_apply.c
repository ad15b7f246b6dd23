/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What each operation makes of a mirror's record. */
#include "tests/unit/unit.h"

#include "cluster/state/log/regionlog.h"
#include "cluster/state/record/mirror_apply.h"
#include "cluster/state/record/mirror_merge.h"
#include "cluster/state/wire/wire.h"

#define UUID    "mirror-1"
#define REGIONS 100

/* Device-set numbers of a mirror with two legs and a spare: as configured, without the second leg, and after that. */
enum { BOTH = 5, FIRST = 11, BACK = 21, SPARE = 31 };

#define LAYOUT_BOTH                       \
	{                                 \
		BOTH, 2, 2, {0, 1}, false \
	}
#define LAYOUT_FIRST                    \
	{                               \
		FIRST, 1, 1, {0}, false \
	}
#define LAYOUT_BACK                       \
	{                                 \
		BACK, 2, 1, {0, 1}, false \
	}
#define LAYOUT_SPARE                       \
	{                                  \
		SPARE, 2, 1, {0, 2}, false \
	}

#define LEG(place) (1U << (place))

#define ENTRY(number, present, previous, ...)                   \
	(&(const struct legs_entry){.configured_id = BOTH,      \
				    .configured = 3,            \
				    .spares = 1,                \
				    .epoch = (number),          \
				    .layout = LAYOUT_##present, \
				    .previous_id = (previous),  \
				    __VA_ARGS__})
/* The spare is blank, and the size is known. */
#define USUAL(number, present, previous, ...) \
	ENTRY(number, present, previous, .stale = LEG(2), .region_count = REGIONS, __VA_ARGS__)
#define ATTACH(...)                                \
	.attach = &(const struct regionlog_attach) \
	{                                          \
		__VA_ARGS__                        \
	}
#define ORDERED(...)                       \
	.ordered = &(const struct wire_op) \
	{                                  \
		__VA_ARGS__                \
	}

/* The record has missed the first, the state has the second out of sync, and an operation names the third. */
enum { EARLIER = 1 << 0, DIRTY = 1 << 1, WRITTEN = 1 << 2, ALL_REGIONS = 1 << 3 };
static uint32_t written[] = {2};

static const struct example {
	const char *name;
	const struct legs_entry *before; /* NULL: there is no record */
	struct record_op op;
	enum record_result result;
	const struct legs_entry *after; /* NULL: as before */
	unsigned int missed;
} examples[] = {
	/* clang-format off */
	{"the first change makes a record", NULL,
	 {.kind = RECORD_CHANGE, .change = ENTRY(9, FIRST, BOTH)},
	 RECORD_MUST_SAVE, USUAL(1, FIRST, BOTH), DIRTY},
	{"no other operation does", NULL, {.kind = RECORD_DISTRUST_LOG}, RECORD_REJECTED, NULL, 0},
	{"tracking starts when a leg goes", USUAL(3, BOTH, BOTH),
	 {.kind = RECORD_CHANGE, .change = ENTRY(9, FIRST, BOTH)},
	 RECORD_MUST_SAVE, USUAL(4, FIRST, BOTH), DIRTY},
	{"but not from an unproven state", USUAL(3, BOTH, BOTH),
	 {.kind = RECORD_CHANGE, .change = ENTRY(9, FIRST, BOTH), .state_is_unproven = true},
	 RECORD_MUST_SAVE, USUAL(4, FIRST, BOTH), DIRTY | ALL_REGIONS},
	{"a change that was decided before the mirror grew", USUAL(3, BOTH, BOTH, .only_first_leg_valid = true),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, BOTH, BOTH, .region_count = REGIONS / 2)},
	 RECORD_MUST_SAVE, USUAL(4, BOTH, BOTH, .only_first_leg_valid = true), EARLIER},
	{"a change for another layout", USUAL(3, FIRST, FIRST),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, BACK, BOTH)}, RECORD_REJECTED, NULL, EARLIER},
	{"an invalid change", USUAL(3, BOTH, BOTH),
	 {.kind = RECORD_CHANGE, .change = &(const struct legs_entry){.previous_id = BOTH}},
	 RECORD_REJECTED, NULL, EARLIER},
	{"a leg returns", USUAL(3, FIRST, FIRST, .readd = LEG(1)),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, BACK, FIRST)},
	 RECORD_MUST_SAVE, USUAL(4, BACK, FIRST, .returning = true), EARLIER},
	{"it fails again before its resync is queued", USUAL(4, BACK, BACK, .returning = true),
	 {.kind = RECORD_CHANGE, .change = ENTRY(5, FIRST, BACK)},
	 RECORD_MUST_SAVE, USUAL(5, FIRST, BACK, .returning = true), EARLIER | DIRTY},
	{"a layout that was never used is not the previous one", USUAL(3, FIRST, BOTH),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, BACK, FIRST)},
	 RECORD_MUST_SAVE, USUAL(4, BACK, BOTH, .returning = true), EARLIER},
	{"a spare lacks everything", USUAL(3, FIRST, FIRST),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, SPARE, FIRST)},
	 RECORD_MUST_SAVE, ENTRY(4, SPARE, FIRST, .returning = true, .region_count = REGIONS),
	 EARLIER | ALL_REGIONS},
	{"a change keeps what was ordered since it was decided",
	 USUAL(3, BOTH, BOTH, .offline = LEG(2), .log_is_old = true),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, FIRST, BOTH)},
	 RECORD_MUST_SAVE, USUAL(4, FIRST, BOTH, .offline = LEG(2), .log_is_old = true), DIRTY},
	{"a request to re-add a leg in use lapses", USUAL(3, BOTH, BOTH, .readd = LEG(1)),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, FIRST, BOTH)},
	 RECORD_MUST_SAVE, USUAL(4, FIRST, BOTH), DIRTY},
	{"unless the leg goes for having been offline", USUAL(3, BOTH, BOTH, .readd = LEG(1)),
	 {.kind = RECORD_CHANGE, .change = ENTRY(4, FIRST, BOTH, .offline = LEG(1))},
	 RECORD_MUST_SAVE, USUAL(4, FIRST, BOTH, .readd = LEG(1)), DIRTY},

	{"the next epoch", USUAL(3, FIRST, FIRST),
	 {.kind = RECORD_NEXT_EPOCH, .change = ENTRY(0, FIRST, FIRST)},
	 RECORD_MUST_SAVE, USUAL(4, FIRST, FIRST), EARLIER},
	{"the next epoch of another layout", USUAL(3, FIRST, FIRST),
	 {.kind = RECORD_NEXT_EPOCH, .change = ENTRY(0, BOTH, BOTH)}, RECORD_REJECTED, NULL, EARLIER},

	{"offline", USUAL(3, BOTH, BOTH, .readd = LEG(0)), {.kind = RECORD_OFFLINE, .place = 0},
	 RECORD_MUST_SAVE, USUAL(3, BOTH, BOTH, .offline = LEG(0)), EARLIER},
	{"not the last leg that is online", USUAL(3, BOTH, BOTH, .offline = LEG(1)),
	 {.kind = RECORD_OFFLINE, .place = 0}, RECORD_REJECTED, NULL, EARLIER},
	{"nor the last that has all data", USUAL(3, BOTH, BOTH, .only_first_leg_valid = true),
	 {.kind = RECORD_OFFLINE, .place = 0}, RECORD_REJECTED, NULL, EARLIER},
	{"nor one that does not exist", USUAL(3, BOTH, BOTH), {.kind = RECORD_OFFLINE, .place = 3},
	 RECORD_REJECTED, NULL, EARLIER},
	{"re-add", USUAL(3, FIRST, FIRST, .offline = LEG(1)), {.kind = RECORD_READD, .place = 1},
	 RECORD_MUST_SAVE, USUAL(3, FIRST, FIRST, .readd = LEG(1)), EARLIER},

	{"the spare is removed", USUAL(3, BOTH, BOTH, .offline = LEG(2)),
	 {.kind = RECORD_SET_SPARES, .spares = 0}, RECORD_MUST_SAVE,
	 &(const struct legs_entry){.configured_id = BOTH, .configured = 2, .epoch = 3,
				    .layout = LAYOUT_BOTH, .previous_id = BOTH, .region_count = REGIONS},
	 EARLIER},
	{"not while a leg is missing", USUAL(3, FIRST, FIRST), {.kind = RECORD_SET_SPARES, .spares = 0},
	 RECORD_REJECTED, NULL, EARLIER},
	{"too many spares", USUAL(3, BOTH, BOTH), {.kind = RECORD_SET_SPARES, .spares = LEGS_MAX - 1},
	 RECORD_REJECTED, NULL, EARLIER},

	{"the first use, with the log device", USUAL(3, FIRST, BOTH, .log_is_old = true),
	 {.kind = RECORD_USE, ATTACH(.devices_id = FIRST, .type = LOG_TYPE_DISK)},
	 RECORD_MUST_SAVE, USUAL(3, FIRST, FIRST, .log_is_old = true), EARLIER},
	{"a later use, without it", USUAL(3, FIRST, FIRST, .log_is_old = true),
	 {.kind = RECORD_USE, ATTACH(.devices_id = FIRST, .type = LOG_TYPE_CORE)},
	 RECORD_APPLIED, NULL, EARLIER},
	{"a use of the former layout", USUAL(3, FIRST, BOTH),
	 {.kind = RECORD_USE, ATTACH(.devices_id = BOTH)}, RECORD_REJECTED, NULL, EARLIER},

	{"the same size", USUAL(3, BOTH, BOTH), {.kind = RECORD_RESIZE, ATTACH(.region_count = REGIONS)},
	 RECORD_APPLIED, NULL, EARLIER},
	{"the first size", ENTRY(3, BOTH, BOTH), {.kind = RECORD_RESIZE, ATTACH(.region_count = 200)},
	 RECORD_MUST_SAVE, ENTRY(3, BOTH, BOTH, .region_count = 200), EARLIER},
	{"growth", ENTRY(3, BOTH, BOTH, .region_count = 100),
	 {.kind = RECORD_RESIZE, ATTACH(.region_count = 200)}, RECORD_MUST_SAVE,
	 ENTRY(3, BOTH, BOTH, .region_count = 200, .only_first_leg_valid = true), EARLIER},
	{"growth with nosync", ENTRY(3, BOTH, BOTH, .region_count = 100),
	 {.kind = RECORD_RESIZE, ATTACH(.region_count = 200, .sync = LOG_SYNC_NONE)},
	 RECORD_MUST_SAVE, ENTRY(3, BOTH, BOTH, .region_count = 200), EARLIER},
	{"a full copy", USUAL(3, BOTH, BOTH),
	 {.kind = RECORD_RESIZE, ATTACH(.region_count = REGIONS, .sync = LOG_SYNC_FORCE)},
	 RECORD_MUST_SAVE, USUAL(3, BOTH, BOTH, .only_first_leg_valid = true), EARLIER},

	{"a write without a leg", USUAL(3, FIRST, FIRST),
	 {.kind = RECORD_MISS, ORDERED(.kind = OP_UPDATE, .regions = written, .region_count = 1)},
	 RECORD_APPLIED, NULL, EARLIER | WRITTEN},
	{"a write to all legs", USUAL(3, BOTH, BOTH),
	 {.kind = RECORD_MISS, ORDERED(.kind = OP_UPDATE, .regions = written, .region_count = 1)},
	 RECORD_REJECTED, NULL, EARLIER},
	{"a lost slot", USUAL(3, FIRST, FIRST),
	 {.kind = RECORD_MISS, ORDERED(.kind = OP_UPDATE, .slot_news = SLOT_LOST)},
	 RECORD_APPLIED, NULL, EARLIER | ALL_REGIONS},
	{"writes that were not seen", USUAL(3, FIRST, FIRST), {.kind = RECORD_MISS_ALL},
	 RECORD_APPLIED, NULL, EARLIER | ALL_REGIONS},

	{"once the spare's resync is queued, the former leg is not tracked",
	 ENTRY(4, SPARE, SPARE, .returning = true), {.kind = RECORD_RESYNC_QUEUED, .epoch = 4},
	 RECORD_MUST_SAVE, ENTRY(4, SPARE, SPARE, .stale = LEG(1)), 0},
	{"a resync of an earlier epoch", USUAL(4, BACK, BACK, .returning = true),
	 {.kind = RECORD_RESYNC_QUEUED, .epoch = 3}, RECORD_REJECTED, NULL, EARLIER},

	{"distrust of the log device", USUAL(3, BOTH, BOTH), {.kind = RECORD_DISTRUST_LOG},
	 RECORD_MUST_SAVE, USUAL(3, BOTH, BOTH, .log_is_old = true), EARLIER},
	{"distrust of the legs", USUAL(3, BOTH, BOTH), {.kind = RECORD_DISTRUST_LEGS},
	 RECORD_MUST_SAVE, USUAL(3, BOTH, BOTH, .only_first_leg_valid = true), EARLIER},
	{"other devices", USUAL(3, FIRST, FIRST), {.kind = RECORD_FORGET}, RECORD_MUST_SAVE, NULL, 0},
	/* clang-format on */
};

static struct regionset *set_of(uint32_t region)
{
	struct regionset *set = regionset_new();

	regionset_add(set, region);
	return set;
}

static void receive(struct record_table *table, const struct legs_entry *entry, bool with_missed)
{
	struct regionset *missed = set_of(0);

	record_merge(table, UUID,
		     &(struct merge_input){.source = MERGE_FROM_PEER,
					   .entry = entry,
					   .missed = with_missed ? missed : NULL,
					   .missed_from = REGIONS});
	regionset_free(missed);
}

static enum record_result apply(struct record_table *table, struct record_op op)
{
	const struct mirror_record *record = record_table_find(table, UUID);
	struct regionlog log = {.devices_id = record ? record->entry.previous_id : BOTH,
				.type = LOG_TYPE_CORE,
				.region_size_sectors = 1024,
				.region_count = REGIONS,
				.unsynced = set_of(1)};
	enum record_result result;

	op.state = &log;
	result = record_apply(table, UUID, &op);
	regionset_free(log.unsynced);
	return result;
}

static unsigned int missed_by(const struct mirror_record *record)
{
	unsigned int missed = record->missed_from == 0 ? ALL_REGIONS : 0;

	for (uint32_t region = 0; region < 3; region++)
		missed |= (unsigned int)regionset_contains(record->missed, region) << region;
	return missed;
}

static void assert_same_entry(const struct legs_entry *one, const struct legs_entry *other)
{
	struct bytes_buffer bytes[2] = {0};

	legs_entry_encode(one, &bytes[0]);
	legs_entry_encode(other, &bytes[1]);
	assert_int_equal(bytes[0].size, bytes[1].size);
	assert_memory_equal(bytes[0].data, bytes[1].data, bytes[0].size);
	bytes_free(&bytes[0]);
	bytes_free(&bytes[1]);
}

static bool trusts_log(struct regionlog state, uint64_t out_of_sync)
{
	struct record_table table = {0};
	bool is_old;

	state.region_count = REGIONS;
	state.unsynced = regionset_new();
	regionset_add_range(state.unsynced, 0, out_of_sync);
	receive(&table, USUAL(3, BOTH, BOTH, .log_is_old = true), false);
	record_apply(&table, UUID, &(struct record_op){.kind = RECORD_TRUST_LOG, .state = &state});
	is_old = record_table_find(&table, UUID)->entry.log_is_old;
	regionset_free(state.unsynced);
	record_table_free(&table);
	return !is_old;
}

static void an_old_log_device_counts_once_it_is_in_use_with_a_region_in_sync(void **state)
{
	const struct regionlog in_use = {.type = LOG_TYPE_DISK, .devices_id = BOTH};

	(void)state;
	assert_true(trusts_log(in_use, 0));
	assert_true(trusts_log(in_use, REGIONS - 1));
	assert_false(trusts_log(in_use, REGIONS));
	assert_false(trusts_log((struct regionlog){.type = LOG_TYPE_CORE, .devices_id = BOTH}, 0));
	assert_false(trusts_log((struct regionlog){.type = LOG_TYPE_DISK, .devices_id = FIRST}, 0));
	assert_false(trusts_log(
		(struct regionlog){.type = LOG_TYPE_DISK, .devices_id = BOTH, .failed = true}, 0));
}

static void check_example(void **state)
{
	const struct example *example = *state;
	const struct legs_entry *after = example->after ? example->after : example->before;
	struct record_table table = {0};
	const struct mirror_record *record;

	if (example->before)
		receive(&table, example->before, true);
	assert_int_equal(apply(&table, example->op), example->result);
	record = record_table_find(&table, UUID);
	if (!after || example->op.kind == RECORD_FORGET) {
		assert_null(record);
	} else {
		assert_same_entry(&record->entry, after);
		assert_int_equal(missed_by(record), example->missed);
	}
	record_table_free(&table);
}

static void assert_spare_lacks_everything(struct record_table *table)
{
	assert_int_equal(record_table_find(table, UUID)->missed_from, REGIONS);
	apply(table, (struct record_op){.kind = RECORD_CHANGE, .change = ENTRY(5, SPARE, FIRST)});
	assert_int_equal(record_table_find(table, UUID)->missed_from, 0);
	record_table_free(table);
}

/* A node that was cut off takes the next change that it hears for its record, and a change does not say what is stale. */
static void a_node_that_missed_a_change_knows_that_a_spare_is_blank(void **state)
{
	struct record_table table = {0};

	(void)state;
	receive(&table, ENTRY(3, BOTH, BOTH), false);
	apply(&table, (struct record_op){.kind = RECORD_CHANGE, .change = ENTRY(4, FIRST, BOTH)});
	assert_spare_lacks_everything(&table);

	receive(&table, ENTRY(4, FIRST, BOTH), false);
	receive(&table, USUAL(4, FIRST, BOTH), true);
	assert_spare_lacks_everything(&table);
}

/* Only the last of these changes may find no node attached. */
static unsigned int missed_after(const struct legs_entry *const *changes, size_t count,
				 bool is_attached)
{
	struct regionset *none = regionset_new();
	struct regionlog_node node = {
		.node = 1, .marked = none, .primary_only = none, .working = none};
	const struct regionlog log = {.devices_id = BOTH,
				      .type = LOG_TYPE_DISK,
				      .region_size_sectors = 1024,
				      .region_count = REGIONS,
				      .unsynced = none,
				      .nodes = &node,
				      .node_count = 1};
	struct record_table table = {0};
	unsigned int missed;

	for (size_t i = 0; i < count; i++) {
		const struct record_op op = {
			.kind = RECORD_CHANGE, .change = changes[i], .state = &log};

		node.attached = is_attached || i + 1 < count;
		assert_int_equal(record_apply(&table, UUID, &op), RECORD_MUST_SAVE);
	}
	missed = missed_by(record_table_find(&table, UUID));
	record_table_free(&table);
	regionset_free(none);
	return missed;
}

static void a_leg_that_goes_before_the_log_device_is_read_lacks_everything(void **state)
{
	const struct legs_entry *changes[] = {ENTRY(1, FIRST, BOTH), ENTRY(2, BACK, FIRST),
					      ENTRY(3, FIRST, BACK)};

	(void)state;
	assert_int_equal(missed_after(changes, 1, false), ALL_REGIONS);
	assert_int_equal(missed_after(changes, 2, false), 0);
	assert_int_equal(missed_after(changes, 3, false), ALL_REGIONS);
	assert_int_equal(missed_after(changes, 3, true), 0);
}

static void a_leg_that_is_offline_is_not_lost(void **state)
{
	(void)state;
	assert_int_equal(legs_lost(USUAL(3, FIRST, FIRST)), 1);
	assert_int_equal(legs_lost(USUAL(3, FIRST, FIRST, .offline = LEG(1))), 0);
}

int main(void)
{
	struct CMUnitTest tests[4 + ARRAY_SIZE(examples)] = {
		cmocka_unit_test(a_node_that_missed_a_change_knows_that_a_spare_is_blank),
		cmocka_unit_test(a_leg_that_goes_before_the_log_device_is_read_lacks_everything),
		cmocka_unit_test(a_leg_that_is_offline_is_not_lost),
		cmocka_unit_test(an_old_log_device_counts_once_it_is_in_use_with_a_region_in_sync),
	};

	for (size_t i = 0; i < ARRAY_SIZE(examples); i++)
		tests[4 + i] =
			(struct CMUnitTest){.name = examples[i].name,
					    .test_func = check_example,
					    .initial_state = (void *)(uintptr_t)&examples[i]};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
