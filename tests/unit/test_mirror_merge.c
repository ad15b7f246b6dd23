/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which of two versions of a mirror's record wins, and by which rule. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/state/log/regionlog.h"
#include "cluster/state/record/mirror_merge.h"

#define UUID    "mirror-1"
#define REGIONS 100

/* Device-set numbers: the administrator's table, and layouts with only its first or second leg, or with both again. */
enum { BOTH = 5, FIRST = 11, SECOND = 21, BACK = 31, OTHER_DEVICES = 41 };

#define LAYOUT_BOTH                       \
	{                                 \
		BOTH, 2, 2, {0, 1}, false \
	}
#define LAYOUT_FIRST                    \
	{                               \
		FIRST, 1, 1, {0}, false \
	}
#define LAYOUT_SECOND                    \
	{                                \
		SECOND, 1, 1, {1}, false \
	}
#define LAYOUT_BACK                       \
	{                                 \
		BACK, 2, 1, {0, 1}, false \
	}
#define LAYOUT_OTHER_DEVICES                       \
	{                                          \
		OTHER_DEVICES, 2, 2, {0, 1}, false \
	}

#define ENTRY_OF(devices, number, present, previous, ...)       \
	(&(const struct legs_entry){.configured_id = (devices), \
				    .configured = 2,            \
				    .epoch = (number),          \
				    .layout = LAYOUT_##present, \
				    .previous_id = (previous),  \
				    __VA_ARGS__})
#define ENTRY(number, present, previous, ...) ENTRY_OF(BOTH, number, present, previous, __VA_ARGS__)
#define USED(number, present, ...)            ENTRY(number, present, present, __VA_ARGS__)

/* Our record has missed region 1 and theirs region 2. A node may have region 3 marked. */
enum { OUR_REGION = 1 << 0, THEIR_REGION = 1 << 1, ALL_REGIONS = 1 << 2, MARKED_REGION = 1 << 3 };

static const struct example {
	const char *rule;
	const struct legs_entry *ours;
	bool ours_lost_track;
	uint32_t former_id; /* in our disk set; 0: we have none */
	struct merge_input theirs;
	bool sends_missed;
	uint32_t state_id; /* 0: there is no state */
	bool state_is_idle;
	bool state_has_mark;
	struct {
		enum merge_verdict verdict;
		uint32_t id; /* 0: no record */
		uint64_t epoch;
		unsigned int missed;
		bool announces, returning, doubts_log, only_first_leg;
	} then;
} examples[] = {
	/* clang-format off */
	{"no-record", .theirs = {.source = MERGE_FROM_FILE, .entry = USED(3, FIRST)},
	 .then = {MERGE_THEIRS, FIRST, 3, .missed = ALL_REGIONS}},
	{"older", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_FILE, .entry = USED(2, BOTH)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},

	{"no-record", .theirs = {.source = MERGE_FROM_LABEL, .entry = USED(3, FIRST)},
	 .then = {MERGE_THEIRS, FIRST, 3, .missed = ALL_REGIONS, .announces = true}},
	{"ours-is-running", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_LABEL, .entry = USED(4, SECOND)},
	 .state_id = FIRST, .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},
	{"older", .ours = ENTRY(3, FIRST, BOTH), .theirs = {.source = MERGE_FROM_LABEL, .entry = USED(2, BOTH)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},
	{"newer", .ours = USED(2, BOTH), .theirs = {.source = MERGE_FROM_LABEL, .entry = ENTRY(3, SECOND, BOTH)},
	 .then = {MERGE_THEIRS, SECOND, 3, .missed = ALL_REGIONS, .announces = true}},
	{"present-disks", .ours = ENTRY_OF(OTHER_DEVICES, 6, OTHER_DEVICES, OTHER_DEVICES), .former_id = OTHER_DEVICES,
	 .theirs = {.source = MERGE_FROM_LABEL, .entry = USED(5, FIRST)},
	 .then = {MERGE_THEIRS, FIRST, 7, .missed = ALL_REGIONS, .announces = true}},
	{"ours-never-used", .ours = ENTRY(3, FIRST, BOTH), .theirs = {.source = MERGE_FROM_LABEL, .entry = ENTRY(3, SECOND, BOTH)},
	 .then = {MERGE_THEIRS, SECOND, 4, .missed = ALL_REGIONS, .announces = true}},
	{"diverged", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_LABEL, .entry = ENTRY(3, SECOND, BOTH)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},
	{"same", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_LABEL, .entry = ENTRY(3, FIRST, BOTH)},
	 .then = {MERGE_SAME, FIRST, 3, .missed = OUR_REGION}},

	{"based-on-ours", .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = ENTRY(1, FIRST, BOTH)},
	 .then = {.verdict = MERGE_SAME}},
	{"based-on-ours", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = ENTRY(4, BACK, FIRST)},
	 .then = {MERGE_SAME, FIRST, 3, .missed = OUR_REGION}},
	{"applied-already", .ours = USED(1, BOTH), .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = USED(1, BOTH)},
	 .then = {MERGE_OURS, BOTH, 1, .missed = OUR_REGION}},
	{"based-on-ours", .ours = USED(1, BOTH), .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = USED(2, BOTH)},
	 .then = {MERGE_SAME, BOTH, 1, .missed = OUR_REGION}},
	{"based-on-ours", .ours = USED(1, BOTH, .only_first_leg_valid = true),
	 .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = USED(1, BOTH)},
	 .then = {MERGE_SAME, BOTH, 1, .missed = OUR_REGION, .only_first_leg = true}},
	{"stale-proposal", .ours = USED(3, FIRST),
	 .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = ENTRY_OF(FIRST, 1, SECOND, FIRST)},
	 .then = {MERGE_OVERRULED, FIRST, 5, .missed = OUR_REGION, .announces = true}},
	{"based-on-layout-in-use", .ours = USED(7, SECOND), .state_id = FIRST,
	 .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = ENTRY(4, BACK, FIRST)},
	 .then = {MERGE_THEIRS, BACK, 4, .missed = ALL_REGIONS, .returning = true}},
	{"based-on-other-layout", .ours = USED(7, SECOND), .state_id = FIRST, .state_is_idle = true,
	 .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = ENTRY(4, BACK, FIRST)},
	 .then = {MERGE_OURS, SECOND, 7, .missed = OUR_REGION}},
	{"based-on-other-layout", .ours = ENTRY(3, FIRST, BOTH), .state_id = BOTH,
	 .theirs = {.source = MERGE_FROM_PROPOSAL, .entry = ENTRY(3, SECOND, BOTH)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},

	{"not-managed", .theirs = {.source = MERGE_FROM_LOG, .entry = USED(3, BOTH)}, .then = {.verdict = MERGE_UNRELATED}},
	{"no-record", .theirs = {.source = MERGE_FROM_LOG, .entry = USED(3, FIRST)},
	 .then = {MERGE_THEIRS, FIRST, 3, .missed = ALL_REGIONS, .announces = true}},
	{"new-devices", .ours = USED(3, FIRST),
	 .theirs = {.source = MERGE_FROM_LOG, .entry = ENTRY_OF(OTHER_DEVICES, 1, OTHER_DEVICES, OTHER_DEVICES),
		    .table_id = OTHER_DEVICES, .follows_legs = true},
	 .then = {MERGE_THEIRS, OTHER_DEVICES, 4, .missed = ALL_REGIONS, .announces = true}},
	{"other-devices", .ours = USED(3, FIRST),
	 .theirs = {.source = MERGE_FROM_LOG, .entry = ENTRY_OF(OTHER_DEVICES, 9, OTHER_DEVICES, OTHER_DEVICES),
		    .table_id = BOTH, .follows_legs = true},
	 .then = {MERGE_UNRELATED, FIRST, 3, .missed = OUR_REGION}},
	{"other-devices", .ours = USED(3, FIRST), .former_id = OTHER_DEVICES,
	 .theirs = {.source = MERGE_FROM_LOG, .entry = ENTRY_OF(OTHER_DEVICES, 2, OTHER_DEVICES, OTHER_DEVICES),
		    .table_id = OTHER_DEVICES, .follows_legs = true},
	 .then = {MERGE_UNRELATED, FIRST, 3, .missed = OUR_REGION}},
	{"log-was-unused", .ours = USED(3, FIRST, .log_is_old = true), .state_id = FIRST,
	 .theirs = {.source = MERGE_FROM_LOG, .entry = USED(9, SECOND)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},
	{"log-was-unused", .ours = USED(3, FIRST, .log_is_old = true),
	 .theirs = {.source = MERGE_FROM_LOG, .entry = USED(3, SECOND)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},
	{"used-later", .ours = USED(3, FIRST, .log_is_old = true),
	 .theirs = {.source = MERGE_FROM_LOG, .entry = USED(9, SECOND)},
	 .then = {MERGE_THEIRS, SECOND, 9, .missed = ALL_REGIONS, .announces = true}},
	{"used-later", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_LOG, .entry = USED(9, SECOND)},
	 .then = {MERGE_THEIRS, SECOND, 9, .missed = ALL_REGIONS, .announces = true}},
	{"used-later", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_LOG, .entry = USED(3, SECOND)},
	 .then = {MERGE_THEIRS, SECOND, 4, .missed = ALL_REGIONS, .announces = true}},
	{"used-earlier", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_LOG, .entry = USED(2, SECOND)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},
	{"used-earlier", .ours = ENTRY(3, BACK, FIRST), .theirs = {.source = MERGE_FROM_LOG, .entry = USED(3, FIRST)},
	 .then = {MERGE_OURS, BACK, 3, .missed = OUR_REGION}},
	{"same", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_LOG, .entry = USED(4, FIRST)},
	 .then = {MERGE_SAME, FIRST, 3, .missed = OUR_REGION}},

	{"replaced-devices", .state_id = OTHER_DEVICES,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST), .replaced_id = BOTH},
	 .then = {.verdict = MERGE_UNRELATED}},
	{"no-record", .state_id = FIRST, .sends_missed = true,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST), .replaced_id = BOTH},
	 .then = {MERGE_THEIRS, FIRST, 3, .missed = THEIR_REGION}},
	{"ours-in-use", .ours = USED(3, FIRST), .state_id = FIRST,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(6, SECOND), .state_is_proven = true},
	 .then = {MERGE_OVERRULED, FIRST, 7, .missed = OUR_REGION, .announces = true}},
	/* An unheard sender is believed only if its first leg is complete here. */
	{"ours-in-use", .ours = USED(3, FIRST), .state_id = FIRST,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(6, SECOND), .state_is_proven = true, .sender_is_unheard = true},
	 .then = {MERGE_OVERRULED, FIRST, 7, .missed = OUR_REGION, .announces = true}},
	{"newer", .ours = USED(3, BOTH), .state_id = BOTH,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(6, SECOND), .state_is_proven = true, .sender_is_unheard = true},
	 .then = {MERGE_THEIRS, SECOND, 6, .missed = ALL_REGIONS}},
	{"newer", .ours = USED(3, BOTH), .state_id = BOTH, .theirs = {.source = MERGE_FROM_PEER, .entry = USED(6, SECOND)},
	 .then = {MERGE_THEIRS, SECOND, 6, .missed = ALL_REGIONS}},
	{"newer", .ours = USED(3, BOTH), .state_id = BOTH,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = ENTRY(4, SECOND, BOTH), .state_is_proven = true},
	 .then = {MERGE_THEIRS, SECOND, 4, .missed = ALL_REGIONS}},
	{"older", .ours = USED(3, FIRST), .state_id = FIRST,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(2, BOTH), .state_is_proven = true},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION}},
	{"ours-has-all-writes", .ours = USED(3, SECOND), .state_id = SECOND, .state_is_idle = true,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(5, BOTH), .state_is_proven = true},
	 .then = {MERGE_OVERRULED, SECOND, 6, .missed = OUR_REGION | ALL_REGIONS, .announces = true}},
	{"leg-taken-back", .ours = USED(3, FIRST), .state_id = FIRST,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = ENTRY(4, BACK, FIRST), .state_is_proven = true},
	 .then = {MERGE_THEIRS, BACK, 4, .missed = OUR_REGION, .announces = true, .returning = true}},
	{"newer", .ours = USED(3, FIRST), .state_id = BACK, .theirs = {.source = MERGE_FROM_PEER, .entry = USED(4, BACK)},
	 .then = {MERGE_THEIRS, BACK, 4, .missed = ALL_REGIONS}},

	{"diverged-in-use", .ours = USED(3, FIRST), .state_id = SECOND,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, SECOND), .state_is_proven = true},
	 .then = {MERGE_THEIRS, SECOND, 3, .missed = ALL_REGIONS}},
	{"diverged-under-way", .ours = USED(3, BOTH), .state_id = BOTH, .state_is_idle = true,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = ENTRY(3, SECOND, BOTH)},
	 .then = {MERGE_THEIRS, SECOND, 3, .missed = ALL_REGIONS}},
	{"diverged-no-table", .ours = ENTRY(3, FIRST, BOTH), .state_id = BOTH,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = ENTRY(3, SECOND, BOTH), .only_sender_has_table = true},
	 .then = {MERGE_THEIRS, SECOND, 3, .missed = ALL_REGIONS}},
	/* The sender adopts ours, by "diverged-under-way". */
	{"diverged", .ours = ENTRY(3, FIRST, BOTH), .state_id = BOTH,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, BOTH), .only_sender_has_table = true},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION | ALL_REGIONS}},
	{"diverged-safer", .ours = ENTRY(3, FIRST, BOTH), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, SECOND)},
	 .then = {MERGE_THEIRS, SECOND, 3, .missed = ALL_REGIONS}},
	{"diverged-safer", .ours = USED(3, BOTH), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, SECOND)},
	 .then = {MERGE_THEIRS, SECOND, 3, .missed = ALL_REGIONS}},
	{"diverged-safer", .ours = USED(3, SECOND), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST)},
	 .then = {MERGE_THEIRS, FIRST, 3, .missed = ALL_REGIONS}},
	{"diverged", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, SECOND)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = OUR_REGION | ALL_REGIONS}},
	/* What the other partition has tracked is about its own missing leg, and says nothing about ours. */
	{"diverged", .ours = USED(3, FIRST), .ours_lost_track = true, .sends_missed = true,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, SECOND)},
	 .then = {MERGE_OURS, FIRST, 3, .missed = ALL_REGIONS}},
	{"diverged-returning", .ours = USED(3, FIRST),
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, BACK, .returning = true)},
	 .then = {MERGE_COMBINED, FIRST, 3, .missed = OUR_REGION | ALL_REGIONS, .returning = true}},

	{"only-first-leg", .ours = USED(3, BOTH),
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, BOTH, .only_first_leg_valid = true)},
	 .then = {MERGE_COMBINED, BOTH, 3, .missed = OUR_REGION, .only_first_leg = true}},
	{"only-first-leg", .ours = USED(3, BACK),
	 .theirs = {.source = MERGE_FROM_FILE, .entry = USED(3, BACK, .only_first_leg_valid = true, .returning = true)},
	 .then = {MERGE_COMBINED, BACK, 3, .missed = OUR_REGION, .returning = true, .only_first_leg = true}},
	{"same", .ours = USED(3, BOTH, .only_first_leg_valid = true), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, BOTH)},
	 .then = {MERGE_SAME, BOTH, 3, .missed = OUR_REGION, .only_first_leg = true}},
	{"still-returning", .ours = USED(3, BACK),
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, BACK, .returning = true)},
	 .then = {MERGE_COMBINED, BACK, 3, .missed = OUR_REGION, .returning = true}},
	{"still-returning", .ours = USED(3, BACK), .ours_lost_track = true, .sends_missed = true,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, BACK, .returning = true)},
	 .then = {MERGE_COMBINED, BACK, 3, .missed = THEIR_REGION, .returning = true}},
	{"missed-regions", .ours = USED(3, FIRST), .ours_lost_track = true, .sends_missed = true,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST)},
	 .then = {MERGE_COMBINED, FIRST, 3, .missed = THEIR_REGION}},
	/* The device lacks a mark that was ordered while it had no writer. */
	{"missed-regions", .ours = USED(3, FIRST), .ours_lost_track = true, .sends_missed = true,
	 .theirs = {.source = MERGE_FROM_LOG, .entry = USED(3, FIRST), .table_id = FIRST, .follows_legs = true},
	 .state_id = FIRST, .state_has_mark = true,
	 .then = {MERGE_COMBINED, FIRST, 3, .missed = THEIR_REGION | MARKED_REGION}},
	{"more-missed-regions", .ours = USED(3, FIRST), .sends_missed = true,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST)},
	 .then = {MERGE_COMBINED, FIRST, 3, .missed = OUR_REGION | THEIR_REGION}},
	{"same", .ours = USED(3, FIRST), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST)},
	 .then = {MERGE_SAME, FIRST, 3, .missed = OUR_REGION}},

	/* Either side may have had its log in memory last, unless a state shows which did. */
	{"newer", .ours = USED(3, FIRST, .log_is_old = true), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(4, FIRST)},
	 .then = {MERGE_THEIRS, FIRST, 4, .missed = ALL_REGIONS, .doubts_log = true}},
	{"older", .ours = USED(4, FIRST), .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST, .log_is_old = true)},
	 .then = {MERGE_OURS, FIRST, 4, .missed = OUR_REGION, .doubts_log = true}},
	{"older", .ours = USED(4, FIRST), .state_id = FIRST,
	 .theirs = {.source = MERGE_FROM_PEER, .entry = USED(3, FIRST, .log_is_old = true)},
	 .then = {MERGE_OURS, FIRST, 4, .missed = OUR_REGION}},
	/* clang-format on */
};

static struct merge_result merge(struct record_table *table, struct merge_input theirs,
				 uint32_t missed_region)
{
	struct regionset *missed = regionset_new();
	struct merge_result result;

	regionset_add(missed, missed_region);
	if (missed_region) {
		theirs.missed = missed;
		theirs.missed_from = REGIONS;
	}
	result = record_merge(table, UUID, &theirs);
	regionset_free(missed);
	return result;
}

static unsigned int missed_by(const struct mirror_record *record)
{
	return (regionset_contains(record->missed, 1) ? OUR_REGION : 0) |
	       (regionset_contains(record->missed, 2) ? THEIR_REGION : 0) |
	       (regionset_contains(record->missed, 3) ? MARKED_REGION : 0) |
	       (record->missed_from == 0 ? ALL_REGIONS : 0);
}

static void check_example(void **state)
{
	const struct example *example = *state;
	struct regionlog_node node = {.node = 1,
				      .attached = !example->state_is_idle,
				      .marked = regionset_new(),
				      .primary_only = regionset_new()};
	struct regionlog log = {.devices_id = example->state_id,
				.region_count = REGIONS,
				.nodes = &node,
				.node_count = 1};
	struct merge_input theirs = example->theirs;
	struct record_table table = {0};
	const struct mirror_record *record;
	struct merge_result result;

	if (example->ours)
		merge(&table,
		      (struct merge_input){.source = MERGE_FROM_PEER, .entry = example->ours},
		      example->ours_lost_track ? 0 : 1);
	if (example->former_id) {
		const struct disk_set disks = {.shape = {.devices_id = BOTH, .count = 2},
					       .former_ids = {example->former_id}};

		(void)record_merge(&table, UUID,
				   &(struct merge_input){.source = MERGE_FROM_PEER,
							 .disks = &disks});
	}
	if (example->state_has_mark)
		regionset_add(node.marked, 3);
	theirs.state = example->state_id ? &log : NULL;
	result = merge(&table, theirs, example->sends_missed ? 2 : 0);
	assert_string_equal(result.rule, example->rule);
	assert_int_equal(result.verdict, example->then.verdict);
	assert_int_equal(result.must_announce, example->then.announces);
	assert_int_equal(result.doubts_log, example->then.doubts_log);

	record = record_table_find(&table, UUID);
	assert_int_equal(record ? record->entry.layout.devices_id : 0, example->then.id);
	if (record) {
		bool has_changed = !example->ours || record->entry.epoch != example->ours->epoch ||
				   example->then.id != example->ours->layout.devices_id ||
				   result.verdict == MERGE_COMBINED;

		assert_int_equal(record->entry.epoch, example->then.epoch);
		assert_int_equal(record->entry.returning, example->then.returning);
		assert_int_equal(record->entry.only_first_leg_valid, example->then.only_first_leg);
		assert_int_equal(missed_by(record), example->then.missed);
		assert_int_equal(result.must_save, has_changed && theirs.source != MERGE_FROM_FILE);
	}
	record_table_free(&table);
	regionset_free(node.marked);
	regionset_free(node.primary_only);
}

int main(void)
{
	struct CMUnitTest tests[ARRAY_SIZE(examples)];

	for (size_t i = 0; i < ARRAY_SIZE(examples); i++)
		tests[i] = (struct CMUnitTest){.name = examples[i].rule,
					       .test_func = check_example,
					       .initial_state = (void *)(uintptr_t)&examples[i]};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
