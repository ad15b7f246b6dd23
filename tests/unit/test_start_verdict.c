/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a mirror may start: each rule, and the nearest case in which it does not apply. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/state/start/start_verdict.h"

#define NUMBER 7
#define FORMER 6
#define LATER  8

static const struct disk_set disks = {
	.shape = {.devices_id = NUMBER, .count = 2, .has_log = true, .size_sectors = 2048},
	.generation = 2,
	.former_ids = {FORMER}};
static struct logargs table;
static struct start_question question;

/* A mirror without labels that nobody uses. Node 3 is missing, and the others remember all. */
static int reset(void **state)
{
	(void)state;
	table = (struct logargs){
		.type = LOG_TYPE_DISK, .devices_id = NUMBER, .length_sectors = 2048};
	question = (struct start_question){
		.stage = START_ASKED,
		.uuid = "data",
		.table = &table,
		.cluster = {.can_drop_disks = true,
			    .witnesses = WITNESS_USUAL,
			    .is_witness = true,
			    .has_witness = true,
			    .are_most_nodes_up = true,
			    .knows_any_mirror = true,
			    .missing = {.nodes = {3}, .count = 1}},
		.mirror = {.disks = &disks,
			   .places_in_use = 0x3 | LEGS_LOG_BIT,
			   .is_watched = true,
			   .has_user = true},
		.is_administrators = true,
		.configured_id = NUMBER,
	};
	return 0;
}

#define assert_rule(name) assert_string_equal(start_rule_name(start_decide(&question)), name)

static void assert_advice(const char *words)
{
	char text[512];

	start_explain(start_decide(&question), &question, text, sizeof(text));
	if (!strstr(text, words))
		fail_msg("it says: %s", text);
}

static void read_labels(enum label_evidence labels)
{
	table.kind = MIRROR_LABELLED;
	question.mirror.labels = labels;
	question.mirror.are_labels_recent = true;
}

static void what_is_not_known_yet_is_waited_for_even_with_force(void **state)
{
	(void)state;
	question.is_forced = true;
	assert_rule("none");
	question.cluster.witnesses = WITNESS_UNHEARD;
	assert_rule("witnesses-unheard");
	question.mirror.are_legs_unheard = true;
	assert_rule("legs-unheard");
	question.cluster.is_frozen = true;
	assert_rule("frozen");
	assert_int_equal(start_verdict_of(start_decide(&question)), START_WAITS);
}

static void a_former_table_hides_no_refusal(void **state)
{
	(void)state;
	question.mirror.awaits_former_table = true;
	assert_rule("legs-unheard");
	question.cluster.witnesses = WITNESS_LACKING;
	assert_rule("no-witnesses");
}

static void a_node_without_memory_needs_others_or_labels(void **state)
{
	(void)state;
	question.cluster.witnesses = WITNESS_LACKING;
	assert_rule("no-witnesses");
	assert_advice("only node 3 can tell");
	assert_advice("'clogctl table --force' goes on");
	question.is_forced = true;
	assert_rule("overrule");
	question.is_forced = false;
	read_labels(LABELS_PROVE);
	assert_rule("none");
	question.mirror.are_labels_recent = false;
	assert_advice("'clogctl up --force data' goes on");
	question.mirror.is_in_use = true;
	assert_rule("none");
}

static void labels_are_judged_before_the_daemon_hears_of_them(void **state)
{
	(void)state;
	question = (struct start_question){.stage = START_LABELS_READ, .seen.may_be_late = true};
	assert_rule("disk-is-late");
	question.seen.has_damaged_label = true;
	assert_rule("labels-damaged");
	question.seen.has_record = true;
	assert_rule("not-ours");
	question.is_forced = true;
	assert_rule("none");
	question.seen.diverged = 2;
	assert_rule("diverged");
	question.seen.twins = TWINS_PATHS;
	assert_rule("disk-is-late");
	question.seen.may_be_late = false;
	assert_rule("twins");
}

static void a_leg_is_dropped_only_if_another_has_all_data(void **state)
{
	(void)state;
	question = (struct start_question){
		.stage = START_DISKS_SEEN,
		.absent = 4,
		.mirror.places_in_use = 3,
		.seen = {.may_be_late = true, .present = 3, .complete = 3},
	};
	assert_rule("none");
	question.absent = 1;
	assert_rule("disk-is-late");
	question.seen.spoilt = 1;
	assert_rule("drop-absent");
	question.seen.complete = 1;
	assert_rule("no-complete-leg");
	question.mirror.is_in_use = true;
	assert_rule("disk-is-late");
	question.seen.may_be_late = false;
	assert_rule("others-use-leg");
	question.seen.is_undecided = true;
	assert_rule("signatures-differ");
}

static void a_new_cluster_needs_a_log_device_to_show_it(void **state)
{
	(void)state;
	question.cluster.witnesses = WITNESS_LACKING;
	question.cluster.has_witness = question.cluster.knows_any_mirror = false;
	question.mirror.disks = &(struct disk_set){0};
	assert_rule("none");
	question.mirror.has_history = true;
	assert_rule("no-witnesses");
	question.mirror.has_history = false;
	table.type = LOG_TYPE_CORE;
	assert_rule("no-witnesses");
}

static void only_labels_show_that_no_other_quorum_has_used_it(void **state)
{
	(void)state;
	question.mirror.may_have_run_elsewhere = true;
	assert_rule("ran-elsewhere");
	read_labels(LABELS_PROVE);
	assert_rule("none");
}

static void labels_that_prove_nothing_need_nodes_that_have_used_the_mirror(void **state)
{
	struct disk_set_id ids[] = {{.place = 0, .id = "label.0123456789abcdef0123456789abcdef"},
				    {.place = 1, .id = "label.1123456789abcdef0123456789abcdef"}};
	struct disk_set labelled = disks;

	(void)state;
	read_labels(LABELS_DISAGREE);
	assert_rule("labels-disagree");
	read_labels(LABELS_LEAVE_DOUBT);
	question.cluster.witnesses = WITNESS_PROVEN;
	assert_rule("leg-unlabelled");
	question.cluster.missing.count = 0;
	assert_advice("start clogd on any other node that has used the mirror");
	labelled.ids = ids;
	labelled.id_count = ARRAY_SIZE(ids);
	question.mirror.disks = &labelled;
	assert_rule("label-missing");
	assert_advice("connect any missing disk");
	question.mirror.have_most_nodes_used_it = true;
	assert_rule("none");
}

static void labels_cannot_prove_that_they_were_not_rolled_back(void **state)
{
	(void)state;
	read_labels(LABELS_PROVE);
	question.cluster.witnesses = WITNESS_UNHEARD;
	assert_rule("witnesses-unheard");
	question.cluster.witnesses = WITNESS_USUAL;
	question.mirror.may_lack_generations = true;
	assert_rule("none");
	question.mirror.has_user = false;
	assert_rule("generations-lost");
	question.is_forced = true;
	assert_rule("none");
}

static void an_absent_disk_is_dropped_if_the_newest_legs_are_known(void **state)
{
	(void)state;
	question.absent = 0x4;
	assert_rule("none");
	question.absent = 0x1;
	assert_rule("drop-absent");
	question.absent |= LEGS_LOG_BIT;
	assert_rule("log-missing");
	assert_false(start_needs_no_log(&question));
	question.cluster.witnesses = WITNESS_PROVEN;
	assert_rule("drop-absent");
	assert_true(start_needs_no_log(&question));
	question.cluster.can_drop_disks = false;
	assert_rule("cannot-drop");
}

static void clogctl_is_not_told_of_faults_that_it_corrects_in_the_table(void **state)
{
	(void)state;
	table.devices_id = FORMER;
	question.first_leg_lacks_data = question.others_have_another_size = true;
	assert_rule("none");
	question.stage = START_LOADED;
	assert_rule("stale-first-leg");
	question.first_leg_lacks_data = false;
	assert_rule("former-number");
	assert_advice("use '--devices-id 7'");
	question.others_have_its_number = true;
	assert_rule("other-size");
}

static void an_unknown_number_needs_the_log_device_or_all_witnesses(void **state)
{
	(void)state;
	question.stage = START_LOADED;
	table.devices_id = question.configured_id = LATER;
	assert_rule("none");
	question.stage = START_LOG_READ;
	question.id_on_log = NUMBER;
	assert_rule("unknown-number");
	question.id_on_log = LATER;
	assert_rule("none");
	table.devices_id = question.configured_id = NUMBER;
	assert_rule("log-is-later");
	assert_advice("use '--devices-id 8'");
	question.cluster.witnesses = WITNESS_PROVEN;
	assert_rule("none");
}

static void each_rule_has_a_name_and_a_reason(void **state)
{
	char text[512];

	(void)state;
	for (enum start_rule rule = START_RULE_NONE + 1; rule < START_RULES; rule++) {
		start_explain(rule, &question, text, sizeof(text));
		assert_true(start_rule_name(rule) && (*text || rule < START_RULE_FROZEN));
		assert_int_not_equal(start_verdict_of(rule), START_READY);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(what_is_not_known_yet_is_waited_for_even_with_force, reset),
		cmocka_unit_test_setup(a_former_table_hides_no_refusal, reset),
		cmocka_unit_test_setup(a_node_without_memory_needs_others_or_labels, reset),
		cmocka_unit_test_setup(labels_are_judged_before_the_daemon_hears_of_them, reset),
		cmocka_unit_test_setup(a_leg_is_dropped_only_if_another_has_all_data, reset),
		cmocka_unit_test_setup(a_new_cluster_needs_a_log_device_to_show_it, reset),
		cmocka_unit_test_setup(only_labels_show_that_no_other_quorum_has_used_it, reset),
		cmocka_unit_test_setup(
			labels_that_prove_nothing_need_nodes_that_have_used_the_mirror, reset),
		cmocka_unit_test_setup(labels_cannot_prove_that_they_were_not_rolled_back, reset),
		cmocka_unit_test_setup(an_absent_disk_is_dropped_if_the_newest_legs_are_known,
				       reset),
		cmocka_unit_test_setup(clogctl_is_not_told_of_faults_that_it_corrects_in_the_table,
				       reset),
		cmocka_unit_test_setup(an_unknown_number_needs_the_log_device_or_all_witnesses,
				       reset),
		cmocka_unit_test_setup(each_rule_has_a_name_and_a_reason, reset),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
