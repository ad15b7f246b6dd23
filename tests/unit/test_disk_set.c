/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which disk is the right one, how a disk set changes, and its bytes. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/state/log/regionlog.h"
#include "cluster/state/record/mirror_merge.h"
#include "cluster/state/record/wire_disks.h"

#define LOG_BIT (1U << LEGS_LOG_PLACE)

/* Two legs and a log device. NULL: absent. */
static struct disk_list list_of(uint32_t devices_id, const char *first, const char *second,
				const char *log)
{
	const char *ids[DISK_PLACES] = {first, second, [LEGS_LOG_PLACE] = log};
	struct disk_list list = {.shape = {.devices_id = devices_id,
					   .count = 2,
					   .has_log = true,
					   .size_sectors = 8192,
					   .sector_bytes = 512}};

	for (int place = 0; place < DISK_PLACES; place++)
		if (ids[place])
			strcpy(list.ids[place], ids[place]);
		else
			list.absent |= (1U << place) & mirror_shape_places(&list.shape);
	return list;
}

static bool learn(struct disk_set *set, uint32_t node, struct disk_list list, uint16_t replaced,
		  uint16_t trusted)
{
	struct disk_set next;

	if (!disk_set_learn(set, node, &list, replaced, trusted, &next))
		return false;
	assert_int_equal(next.generation, set->generation + 1);
	disk_set_free(set);
	*set = next;
	return true;
}

static struct disk_set set_of(const char *first, const char *second, const char *log)
{
	struct disk_set set = {0};

	assert_true(learn(&set, 1, list_of(1, first, second, log), 0, 0));
	return set;
}

static void a_disk_is_wrong_only_on_evidence(void **state)
{
	static const struct {
		const char *known[2]; /* as node 1 saw them */
		const char *seen[2];
		uint32_t node;
		enum disk_match second;
	} cases[] = {
		{{"naa.a", "naa.b"}, {"naa.a", "naa.b"}, 2, DISK_MATCHES},
		{{"naa.a", "naa.b"}, {"naa.b", "naa.a"}, 2, DISK_MISPLACED},
		{{"naa.a", "naa.b"}, {"naa.x", "naa.y"}, 2, DISK_FOREIGN},
		{{"lvm.a", "lvm.b"}, {"", "lvm.y"}, 2, DISK_FOREIGN},
		{{"naa.a/1", "naa.b/1"}, {"naa.a/1", "naa.b/2"}, 2, DISK_FOREIGN},
		{{"naa.a", "naa.b"}, {"naa.a", ""}, 2, DISK_UNVERIFIED},
		{{"naa.a", "naa.b"}, {"naa.a", NULL}, 2, DISK_UNVERIFIED},
		{{"naa.a", "naa.b"}, {"naa.a", "serial.b"}, 2, DISK_UNVERIFIED},
		{{"naa.a", ""}, {"naa.a", "naa.b"}, 2, DISK_UNVERIFIED},
		/* A hypervisor may give each node other serial numbers. */
		{{"serial.a", "serial.b"}, {"serial.x", "serial.y"}, 2, DISK_UNVERIFIED},
		{{"serial.a", "serial.b"}, {"serial.x", "serial.y"}, 1, DISK_FOREIGN},
		{{"serial.a", "serial.b"}, {"serial.a", "serial.y"}, 2, DISK_FOREIGN},
		{{"serial.a", "serial.b"}, {"serial.b", "serial.a"}, 2, DISK_MISPLACED},
		/* Two parts of one disk. */
		{{"naa.a", "naa.a"}, {"naa.a", "naa.a"}, 2, DISK_MATCHES},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct disk_set set = set_of(cases[i].known[0], cases[i].known[1], "");
		struct disk_list list = list_of(1, cases[i].seen[0], cases[i].seen[1], "");

		if (disk_set_match(&set, cases[i].node, &list, 1) != cases[i].second)
			fail_msg("case %zu", i);
		disk_set_free(&set);
	}
}

/* Nodes 1 and 3 see the same serial numbers, and node 2 has its own. */
static void a_node_with_local_serials_hides_no_wrong_disk(void **state)
{
	struct disk_set set = {0};
	struct disk_list list = list_of(1, "serial.a", "serial.x", "");

	(void)state;
	assert_true(learn(&set, 3, list_of(1, "serial.a", NULL, ""), 0, 0));
	assert_true(learn(&set, 1, list_of(1, "serial.a", "serial.b", ""), 0, 0));
	assert_true(learn(&set, 2, list_of(1, "serial.a2", "serial.b2", ""), 0, 0));
	assert_int_equal(disk_set_match(&set, 3, &list, 1), DISK_FOREIGN);
	disk_set_free(&set);
}

/* Node 1 has never seen the second leg, and node 2 never the log device. */
static void nodes_with_local_serials_do_not_judge_each_other(void **state)
{
	struct disk_set set = set_of("serial.a1", NULL, "serial.l1");
	struct disk_list list = list_of(1, "serial.a2", "serial.b2", "serial.l2");

	(void)state;
	assert_true(learn(&set, 2, list_of(1, "serial.a2", "serial.b2", NULL), 0, 0));
	assert_int_equal(disk_set_match(&set, 2, &list, LEGS_LOG_PLACE), DISK_UNVERIFIED);
	disk_set_free(&set);
}

static void disks_are_found_under_other_names(void **state)
{
	static const char *const visible[] = {"naa.x", "naa.b", "naa.l", "naa.a", "naa.l"};
	struct disk_set set = set_of("naa.a", "naa.b", "naa.l");
	struct disk_list named = list_of(1, "naa.a", "naa.b", "naa.l");
	struct disk_choice choices[DISK_PLACES];

	(void)state;
	assert_true(disk_set_choose(&set, 2, &named, NULL, 0, choices));

	named = list_of(1, "naa.b", "naa.x", NULL);
	assert_false(disk_set_choose(&set, 2, &named, NULL, 0, choices));
	assert_int_equal(choices[0].source, DISK_ABSENT);
	assert_int_equal(choices[1].source, DISK_STRANGER);
	assert_int_equal(choices[2].source, DISK_AS_NAMED);

	assert_false(disk_set_choose(&set, 2, &named, visible, ARRAY_SIZE(visible), choices));
	assert_int_equal(choices[0].source, DISK_FOUND);
	assert_int_equal(choices[0].found, 3);
	assert_int_equal(choices[1].source, DISK_FOUND);
	assert_int_equal(choices[1].found, 1);
	/* Either of the two could be a snapshot. */
	assert_int_equal(choices[LEGS_LOG_PLACE].source, DISK_ABSENT);
	disk_set_free(&set);
}

/* With the other disks absent, nothing shows that this node sees the same serial numbers as the one that saw them first. */
static void the_right_disk_is_preferred_to_one_that_cannot_be_verified(void **state)
{
	static const char *const visible[] = {"serial.x", "serial.a"};
	struct disk_set set = set_of("serial.a", "serial.b", "serial.l");
	struct disk_list named = list_of(1, "serial.x", "", "");
	struct disk_choice choices[DISK_PLACES];

	(void)state;
	assert_false(disk_set_choose(&set, 2, &named, NULL, 0, choices));
	assert_int_equal(choices[0].source, DISK_AS_NAMED);
	(void)disk_set_choose(&set, 2, &named, visible, ARRAY_SIZE(visible), choices);
	assert_int_equal(choices[0].source, DISK_FOUND);
	assert_int_equal(choices[0].found, 1);
	assert_false(disk_set_has_local_ids(&set, 0));
	assert_true(learn(&set, 2, named, 0, 0));
	assert_true(disk_set_has_local_ids(&set, 0));
	disk_set_free(&set);
}

static void an_identity_of_two_legs_finds_neither(void **state)
{
	static const char *const visible[] = {"naa.a"};
	struct disk_set set = set_of("naa.a", "naa.a", "");
	struct disk_list named = list_of(1, NULL, NULL, "");
	struct disk_choice choices[DISK_PLACES];

	(void)state;
	(void)disk_set_choose(&set, 1, &named, visible, 1, choices);
	assert_int_equal(choices[0].source, DISK_ABSENT);
	assert_int_equal(choices[1].source, DISK_ABSENT);
	disk_set_free(&set);
}

static void wrong_disks_are_not_learnt(void **state)
{
	struct disk_set set = set_of("naa.a", "naa.b", "naa.l");

	(void)state;
	assert_false(learn(&set, 2, list_of(1, "naa.a", "naa.b", "naa.l"), 0, 0));
	assert_false(learn(&set, 2, list_of(1, "naa.x", NULL, ""), 0, 0));
	assert_false(learn(&set, 2, list_of(1, "naa.b", "naa.a", ""), 0, UINT16_MAX));
	assert_true(learn(&set, 2, list_of(1, "serial.a", "naa.y", "naa.z"), 0, LOG_BIT));
	assert_int_equal(disk_set_place_of(&set, "serial.a"), 0);
	assert_int_equal(disk_set_place_of(&set, "naa.y"), -1);
	assert_int_equal(disk_set_place_of(&set, "naa.z"), LEGS_LOG_PLACE);
	assert_int_equal(disk_set_place_of(&set, "naa.l"), LEGS_LOG_PLACE);
	assert_string_equal(disk_set_id_at(&set, 0, "serial.q"), "serial.a");

	assert_true(learn(&set, 2, list_of(1, "naa.c", "", ""), 1, 0));
	assert_int_equal(disk_set_place_of(&set, "naa.c"), 0);
	assert_int_equal(disk_set_place_of(&set, "naa.a"), -1);
	assert_int_equal(disk_set_place_of(&set, "serial.a"), -1);
	disk_set_free(&set);
}

static void identities_and_former_numbers_are_bounded(void **state)
{
	struct disk_set set = set_of("naa.a", "naa.b", "");

	(void)state;
	for (uint32_t node = 2; node < 20; node++) {
		char id[16];

		(void)snprintf(id, sizeof(id), "serial.%u", node);
		assert_int_equal(learn(&set, node, list_of(1, id, "", ""), 0, 0),
				 node <= DISK_SET_IDS_MAX);
	}
	for (uint32_t id = 2; id <= 30; id++)
		assert_true(learn(&set, 1, list_of(id, "naa.b", "naa.c", ""), 0, 0));
	assert_int_equal(set.id_count, 2);
	assert_true(disk_set_is_former(&set, 30 - DISK_SET_FORMER_MAX));
	assert_false(disk_set_is_former(&set, 29 - DISK_SET_FORMER_MAX));
	assert_true(learn(&set, 1, list_of(20, "naa.b", "naa.c", ""), 0, 0));
	assert_false(disk_set_is_former(&set, 20));
	assert_true(disk_set_is_former(&set, 30));
	disk_set_free(&set);
}

/* `used`: the device-set number that a node is attached with, or 0. */
static bool yields_to(const struct disk_set *ours, const struct disk_set *theirs, uint32_t used)
{
	struct regionlog_node node = {.attached = true};
	struct regionlog log = {.devices_id = used, .nodes = &node, .node_count = used != 0};
	struct record_table table = {0};
	struct merge_result result;

	record_merge(&table, "m", &(struct merge_input){.source = MERGE_FROM_FILE, .disks = ours});
	result = record_merge(
		&table, "m",
		&(struct merge_input){.source = MERGE_FROM_PEER, .disks = theirs, .state = &log});
	assert_int_equal(disk_set_compare(record_table_disks(&table, "m"),
					  result.verdict == MERGE_THEIRS ? theirs : ours),
			 0);
	assert_int_equal(result.must_save, result.verdict == MERGE_THEIRS);
	assert_null(record_table_find(&table, "m"));
	record_table_free(&table);
	return result.verdict == MERGE_THEIRS;
}

static void assert_yields(const struct disk_set *loser, const struct disk_set *winner,
			  uint32_t used)
{
	assert_true(yields_to(loser, winner, used));
	assert_false(yields_to(winner, loser, used));
}

static void two_nodes_choose_the_same_set(void **state)
{
	struct disk_set old = set_of("naa.a", "naa.b", "");
	struct disk_set other = set_of("naa.a", "naa.c", "");
	struct disk_set replaced = set_of("naa.a", "naa.b", "");

	(void)state;
	assert_true(yields_to(&(struct disk_set){0}, &old, 0));
	assert_false(yields_to(&old, &old, 0));
	assert_yields(&old, &other, 0);
	old.generation = 9;
	assert_yields(&other, &old, 0);
	assert_true(learn(&replaced, 1, list_of(2, "naa.a", "naa.d", ""), 0, 0));
	assert_yields(&old, &replaced, 0);
	assert_yields(&replaced, &old, 1);
	disk_set_free(&old);
	disk_set_free(&other);
	disk_set_free(&replaced);
}

/* A redefinition was saved, all nodes died, and one that did not know of it went on with the former disks. */
static void the_labels_undo_a_redefinition_that_was_never_used(void **state)
{
	const struct legs_entry entry = {.configured_id = 1,
					 .configured = 2,
					 .epoch = 5,
					 .layout = {.devices_id = 9, .count = 1, .complete = 1}};
	struct disk_set used = set_of("label.a", "label.b", "");
	struct disk_set unused = set_of("label.a", "label.b", "");
	struct record_table table = {0};

	(void)state;
	assert_true(learn(&unused, 1, list_of(2, "label.a", "label.c", ""), 0, 0));
	record_merge(&table, "m",
		     &(struct merge_input){.source = MERGE_FROM_FILE, .disks = &unused});
	record_merge(&table, "m",
		     &(struct merge_input){.source = MERGE_FROM_LABEL, .disks = &used});
	assert_int_equal(record_table_disks(&table, "m")->shape.devices_id, 2);
	record_merge(&table, "m",
		     &(struct merge_input){.source = MERGE_FROM_LABEL, .entry = &entry});
	record_merge(&table, "m",
		     &(struct merge_input){.source = MERGE_FROM_LABEL, .disks = &used});
	assert_int_equal(record_table_disks(&table, "m")->shape.devices_id, 1);
	assert_yields(&unused, record_table_disks(&table, "m"), 0);
	record_table_free(&table);
	disk_set_free(&used);
	disk_set_free(&unused);
}

/* Saved files and other nodes depend on these bytes. */
static void messages_keep_their_format(void **state)
{
	static const char set_bytes[] = "\2\0\0\0\2\0\1\0\40\0\0\0\0\0\0\0\2\0\0"
					"\2\0\0\0\0\0\0\0\1\1\0\0\0"
					"\2\0\3\0\0\0\5naa.a\17\3\0\0\0\4dm.l";
	static const char offer_bytes[] =
		"\3\2\0\1\0\0\0\2\0\1\0\40\0\0\0\0\0\0\0\2\0\0\1\0\0\5naa.c\0";
	static const char witness_bytes[] = "\4\1\2\1\0\0\0\7\0\0\0";
	struct disks_message message = {.set = set_of("naa.x", "", ""), .kind = DISKS_KNOWN};
	struct disks_message decoded;
	struct bytes_buffer buffer = {0};

	(void)state;
	assert_true(learn(&message.set, 3, list_of(2, "naa.a", "", "dm.l"), 0, 0));
	disks_message_encode(&message, &buffer);
	assert_int_equal(buffer.size, 1 + sizeof(set_bytes) - 1);
	assert_memory_equal(buffer.data + 1, set_bytes, buffer.size - 1);
	for (size_t size = 0; size < buffer.size; size++)
		assert_int_equal(disks_message_decode(buffer.data, size, true, &decoded), -EBADMSG);
	assert_int_equal(disks_message_decode(buffer.data, buffer.size, false, &decoded), -EBADMSG);
	assert_int_equal(disks_message_decode(buffer.data, buffer.size, true, &decoded), 0);
	assert_false(yields_to(&message.set, &decoded.set, 0));
	assert_false(yields_to(&decoded.set, &message.set, 0));
	disks_message_free(&decoded);
	buffer.data[buffer.size - 1] = ' ';
	assert_int_equal(disks_message_decode(buffer.data, buffer.size, true, &decoded), -EBADMSG);

	assert_int_equal(disks_message_decode(offer_bytes, sizeof(offer_bytes) - 1, true, &decoded),
			 0);
	assert_int_equal(decoded.places, 2);
	assert_int_equal(decoded.list.absent, 1);
	assert_string_equal(decoded.list.ids[1], "naa.c");
	assert_int_equal(
		disks_message_decode(witness_bytes, sizeof(witness_bytes) - 1, false, &decoded), 0);
	assert_true(decoded.is_witness && decoded.nodes.count == 2 && decoded.nodes.nodes[1] == 7);
	disks_message_free(&message);
	bytes_free(&buffer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_disk_is_wrong_only_on_evidence),
		cmocka_unit_test(a_node_with_local_serials_hides_no_wrong_disk),
		cmocka_unit_test(nodes_with_local_serials_do_not_judge_each_other),
		cmocka_unit_test(disks_are_found_under_other_names),
		cmocka_unit_test(the_right_disk_is_preferred_to_one_that_cannot_be_verified),
		cmocka_unit_test(an_identity_of_two_legs_finds_neither),
		cmocka_unit_test(wrong_disks_are_not_learnt),
		cmocka_unit_test(identities_and_former_numbers_are_bounded),
		cmocka_unit_test(two_nodes_choose_the_same_set),
		cmocka_unit_test(the_labels_undo_a_redefinition_that_was_never_used),
		cmocka_unit_test(messages_keep_their_format),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
