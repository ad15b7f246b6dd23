/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Proposals and votes, and what an accepted redefinition does to a mirror in use. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "cluster/engine/legs/legs_input.h"
#include "cluster/state/log/regionlog.h"
#include "tests/unit/mirror_cluster.h"

/* `legs`: for each leg the place that its disk has now, or 'n' for a new one. */
static struct proposal redefinition(uint32_t devices_id, const char *legs)
{
	struct proposal proposal = {.kind = PROPOSAL_REDEFINE, .timeout_ms = 10000, .text = "text"};
	struct redefinition *it = &proposal.redefinition;

	it->shape = machines[1].set.shape;
	it->base_id = it->shape.devices_id;
	it->shape.devices_id = devices_id;
	it->shape.count = (uint8_t)strlen(legs);
	it->shape.spares = 0;
	for (size_t i = 0; legs[i]; i++)
		it->sources[i] = legs[i] == 'n' ? DISK_IS_NEW : (uint8_t)(legs[i] - '0');
	it->sources[LEGS_LOG_PLACE] = LEGS_LOG_PLACE;
	return proposal;
}

static struct proposal_status submit(struct harness *harness, uint32_t node,
				     struct proposal proposal)
{
	struct proposal_status status;

	engine_propose(harness_node(harness, node)->engine, harness->now_ms, HARNESS_UUID,
		       &proposal, &status);
	return status;
}

static struct proposal_status outcome(struct harness *harness, uint32_t node,
				      struct proposal_status status)
{
	cluster_wait_ms(harness, 2000);
	if (status.state == PROPOSAL_VOTING)
		engine_proposal_status(harness_node(harness, node)->engine, HARNESS_UUID,
				       status.serial, &status);
	return status;
}

static struct proposal_status propose(struct harness *harness, struct proposal proposal)
{
	return outcome(harness, 1, submit(harness, 1, proposal));
}

static void assert_accepted(struct proposal_status status)
{
	assert_string_equal(status.reason, "");
	assert_int_equal(status.state, PROPOSAL_ACCEPTED);
}

static void assert_refused(struct proposal_status status, uint32_t node, const char *words)
{
	assert_int_equal(status.state, PROPOSAL_REFUSED);
	assert_int_equal(status.refused_by, node);
	if (!strstr(status.reason, words))
		fail_msg("the reason is: %s", status.reason);
}

/* As at the barrier of a change of legs. */
static void a_mirror_that_all_nodes_have_suspended_with_new_tables_is_busy(void **state)
{
	struct harness *harness = cluster_start(1, false);
	struct proposal_status status;

	(void)state;
	harness_construct(harness, 1, machines[1].luid + 1, "16384 clustered-core 1024 devices:9");
	harness_suspend(harness, 1, machines[1].luid);
	status = propose(harness, redefinition(6, "1n"));
	assert_int_equal(status.state, PROPOSAL_REFUSED);
	assert_true(status.is_transient);
	cluster_end(harness);
}

/* After a short copy, the daemon proposes to remove the old leg before the command has asked for its result. */
static void automatic_proposals_leave_the_result_of_a_command(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal task = {.kind = PROPOSAL_TASK, .timeout_ms = 10000, .text = "text"};
	struct proposal_status command = submit(harness, 1, task);

	(void)state;
	assert_accepted(outcome(harness, 1, command));
	task.is_automatic = true;
	for (int i = 0; i < 2; i++) {
		assert_accepted(propose(harness, task));
		assert_accepted(outcome(harness, 1, command));
	}
	cluster_end(harness);
}

static void a_leg_is_replaced_and_copied_in_full(void **state)
{
	struct harness *harness = cluster_start(NODES, false);

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "1n")));
	cluster_assert_legs(6, "0+1");
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.a"), -1);
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.b"), 0);
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.new"), 1);
	assert_int_equal(disk_set_place_of(&machines[2].set, "serial.new"), 1);
	assert_true(disk_set_is_former(&machines[2].set, 5));
	assert_refused(propose(harness, redefinition(7, "1n")), 0,
		       "no other leg is known to have all data");
	assert_int_equal(cluster_resync(harness), REGIONS);
	cluster_assert_legs(6, "01");
	assert_int_equal(machines[3].table_id, 6);
	assert_refused(propose(harness, redefinition(5, "0n")), 0,
		       "has had that device-set number");
	cluster_end(harness);
}

/* No live table ever has the number 6: the mirror gets other disks again before its new leg is complete. */
static void a_table_from_before_a_replacement_does_not_undo_it(void **state)
{
	struct harness *harness = cluster_start(1, false);
	const uint64_t early_luid = 1000;
	uint32_t resume;

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "1n")));
	harness_construct(harness, 1, early_luid,
			  "16384 clustered-disk " HARNESS_DEVICE " 1024 devices:6");
	assert_accepted(propose(harness, redefinition(7, "0n")));
	assert_int_equal(cluster_resync(harness), REGIONS);
	cluster_assert_legs(7, "01");
	harness_suspend(harness, 1, machines[1].luid);
	resume = harness_send(harness, 1, ULOG_RESUME, early_luid);
	harness_run(harness);
	assert_non_null(harness_answer(harness, 1, resume));
	assert_int_equal(harness_answer(harness, 1, resume)->error, -EINVAL);
	cluster_end(harness);
}

/* Node 2 still uses that number, so the table would be attached although nobody has compared its disks. */
static void a_table_that_is_resumed_during_a_replacement_is_refused(void **state)
{
	struct harness *harness = cluster_start(2, false);
	struct proposal_status status;
	uint32_t resume;

	(void)state;
	status = submit(harness, 1, redefinition(6, "1n"));
	harness_construct(harness, 3, 1000,
			  "16384 clustered-disk " HARNESS_DEVICE " 1024 devices:5");
	machines[2].is_stuck = true;
	assert_accepted(outcome(harness, 1, status));
	resume = harness_send(harness, 3, ULOG_RESUME, 1000);
	cluster_wait_ms(harness, 1000);
	assert_int_equal(harness_answer(harness, 3, resume)->error, -EINVAL);
	cluster_end(harness);
}

static void a_leg_is_added_and_another_removed(void **state)
{
	struct harness *harness = cluster_start(2, false);

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "01n")));
	assert_int_equal(machines[3].preparations, 0);
	cluster_assert_legs(6, "01+2");
	assert_int_equal(cluster_resync(harness), REGIONS);
	assert_accepted(propose(harness, redefinition(7, "21")));
	cluster_assert_legs(7, "01");
	assert_int_equal(machines[1].table_id, 7);
	assert_int_equal(cluster_resync(harness), 0);
	cluster_end(harness);
}

static void only_an_administrator_removes_a_leg_while_bad_sectors_are_known(void **state)
{
	struct harness *harness = cluster_start(2, false);
	const struct comparison found = {
		.said_s = 9, .ended_s = 9, .regions = REGIONS, .unreadable = 1};
	struct proposal removal;

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "01n")));
	assert_int_equal(cluster_resync(harness), REGIONS);
	assert_int_equal(engine_compared(harness_node(harness, 2)->engine, harness->now_ms,
					 HARNESS_UUID, &found),
			 0);
	harness_run(harness);
	removal = redefinition(7, "21");
	removal.is_automatic = true;
	assert_refused(propose(harness, removal), 0, "bad sectors");
	removal.is_automatic = false;
	assert_accepted(propose(harness, removal));
	cluster_end(harness);
}

static uint32_t send_mark(struct harness *harness, uint32_t node, uint64_t region)
{
	uint32_t seq = harness_send_regions(harness, node, ULOG_MARK_REGION, machines[node].luid,
					    &region, 1);

	cluster_wait_ms(harness, 2000);
	return seq;
}

/* The kernel copies to the second leg too, which would then lack the write. */
static void a_write_waits_only_for_the_copy_of_its_region_to_a_third_leg(void **state)
{
	struct harness *harness = cluster_start(2, false);
	const struct ulog_reply *reply;
	uint64_t copied;
	uint32_t mark;

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "01n")));
	cluster_assert_legs(6, "01+2");
	reply = harness_ask_region(harness, 2, ULOG_IS_REMOTE_RECOVERING, machines[2].luid, 9);
	assert_int_equal(harness_value(reply, 0), 0);
	assert_int_equal(harness_value(reply, 1), REGIONS - 1);
	copied = harness_get_work(harness, 1, machines[1].luid);
	assert_true(harness_is_answered(harness, 2, send_mark(harness, 2, copied + 1)));
	mark = send_mark(harness, 2, copied);
	assert_false(harness_is_answered(harness, 2, mark));
	harness_set_sync(harness, 1, machines[1].luid, copied, true);
	assert_true(harness_is_answered(harness, 2, mark));
	cluster_end(harness);
}

static void a_failed_leg_is_replaced_and_its_failure_forgotten(void **state)
{
	struct harness *harness = cluster_start(NODES, false);

	(void)state;
	machines[2].failing = 1;
	engine_leg_failed(harness_node(harness, 2)->engine, harness->now_ms, HARNESS_UUID);
	cluster_wait_ms(harness, 3000);
	cluster_assert_legs(5, "1");
	assert_refused(propose(harness, redefinition(6, "n1")), 0, "name a complete leg first");
	machines[2].failing = 0;
	assert_accepted(propose(harness, redefinition(6, "1n")));
	cluster_assert_legs(6, "0+1");
	assert_int_equal(cluster_resync(harness), REGIONS);
	cluster_assert_legs(6, "01");
	cluster_end(harness);
}

static void a_new_leg_ends_the_warning_of_bad_sectors_and_a_spare_does_not(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	const struct comparison found = {
		.said_s = 9, .ended_s = 9, .regions = REGIONS, .unreadable = 2};
	struct proposal with_spare = redefinition(6, "01n");
	struct proposal with_leg = redefinition(7, "0n");

	(void)state;
	assert_int_equal(engine_compared(harness_node(harness, 1)->engine, harness->now_ms,
					 HARNESS_UUID, &found),
			 0);
	harness_run(harness);
	with_spare.redefinition.shape.spares = 1;
	assert_accepted(propose(harness, with_spare));
	cluster_wait_ms(harness, 3000);
	assert_int_equal(harness_log(harness, 2).comparison->unreadable, 2);
	with_leg.redefinition.base_id = 6;
	assert_accepted(propose(harness, with_leg));
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(harness_log(harness, node).comparison->unreadable, 0);
	cluster_end(harness);
}

static void count_nodes_without_spare(void *count, const struct engine_log_status *log)
{
	*(size_t *)count = log->legs[2].failing_count;
}

static void all_nodes_look_at_a_spare_that_one_misses(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal with_spare = redefinition(6, "01n");
	size_t count = 0;

	(void)state;
	with_spare.redefinition.shape.spares = 1;
	assert_accepted(propose(harness, with_spare));
	cluster_wait_ms(harness, 20000);
	for (uint32_t node = 1; node <= NODES; node++)
		machines[node].failing = 1U << 2;
	engine_leg_failed(harness_node(harness, 3)->engine, harness->now_ms, HARNESS_UUID);
	cluster_wait_ms(harness, 1000);
	engine_status_logs(harness_node(harness, 1)->engine, &count, count_nodes_without_spare);
	assert_int_equal(count, NODES);
	cluster_end(harness);
}

/* On that node the spare's name may lead to another mirror's disk, which would be overwritten. */
static void a_spare_that_one_node_cannot_use_does_not_become_a_leg(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal with_spare = redefinition(6, "01n");

	(void)state;
	with_spare.redefinition.shape.spares = 1;
	assert_accepted(propose(harness, with_spare));
	cluster_wait_ms(harness, 20000);
	machines[2].failing = 1U << 2;
	engine_leg_failed(harness_node(harness, 2)->engine, harness->now_ms, HARNESS_UUID);
	cluster_wait_ms(harness, 1000);
	assert_refused(propose(harness, redefinition(7, "02")), 2, "spare");
	machines[2].failing = 0;
	cluster_wait_ms(harness, 20000);
	assert_accepted(propose(harness, redefinition(7, "02")));
	cluster_end(harness);
}

static void a_new_log_device_needs_no_resync(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal proposal = redefinition(6, "01");

	(void)state;
	proposal.redefinition.sources[LEGS_LOG_PLACE] = DISK_IS_NEW;
	assert_accepted(propose(harness, proposal));
	cluster_assert_legs(6, "01");
	assert_int_equal(cluster_resync(harness), 0);
	assert_int_equal(harness_device_count_clean(harness_device(harness, "254:9"), REGIONS),
			 REGIONS);
	cluster_end(harness);
}

static void growth_copies_only_the_new_regions(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal proposal = redefinition(5, "01");

	(void)state;
	assert_refused(propose(harness, proposal), 0, "has that size already");
	proposal.redefinition.shape.size_sectors = SECTORS - 1024;
	assert_refused(propose(harness, proposal), 0, "cannot shrink");
	proposal.redefinition.shape.size_sectors = SECTORS + 4096;
	assert_accepted(propose(harness, proposal));
	cluster_assert_legs(5, "0+1");
	assert_int_equal(cluster_resync(harness), 4);
	cluster_assert_legs(5, "01");
	cluster_end(harness);
}

static void daemons_that_leave_legs_alone_copy_everything(void **state)
{
	struct harness *harness = cluster_start(NODES, true);

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "1n")));
	assert_int_equal(machines[3].table_id, 6);
	assert_refused(propose(harness, redefinition(7, "1n")), 0,
		       "no other leg is known to have all data");
	assert_int_equal(cluster_resync(harness), REGIONS);
	assert_accepted(propose(harness, redefinition(7, "1n")));
	assert_int_equal(cluster_resync(harness), REGIONS);
	cluster_end(harness);
}

/* The first leg of the new table has all data, so the node can start from it without a record. */
static void a_node_that_cannot_save_its_record_agrees(void **state)
{
	struct harness *harness = cluster_start(NODES, false);

	(void)state;
	machines[2].failing = LEGS_CANNOT_KEEP;
	engine_leg_failed(harness_node(harness, 2)->engine, harness->now_ms, HARNESS_UUID);
	cluster_wait_ms(harness, 1000);
	assert_accepted(propose(harness, redefinition(6, "0n")));
	cluster_assert_legs(6, "0+1");
	cluster_end(harness);
}

static void one_refusal_changes_nothing(void **state)
{
	struct harness *harness = cluster_start(NODES, false);

	(void)state;
	machines[2].objects = "/dev/sdc is mounted";
	assert_refused(propose(harness, redefinition(6, "0n")), 2, "/dev/sdc is mounted");
	cluster_assert_legs(5, "01");
	machines[2].objects = NULL;
	assert_accepted(propose(harness, redefinition(6, "0n")));
	cluster_end(harness);
}

static void a_node_that_does_not_answer_is_named(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal_status status;

	(void)state;
	machines[3].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	assert_int_equal(status.state, PROPOSAL_VOTING);
	assert_int_equal(status.waiting.count, 1);
	cluster_wait_ms(harness, 10000);
	machines[3].is_slow = false;
	assert_refused(outcome(harness, 1, status), 3, "not answered in time");
	cluster_assert_legs(5, "01");
	cluster_end(harness);
}

static void the_first_of_two_proposals_wins(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal_status first = submit(harness, 2, redefinition(6, "0n"));
	struct proposal_status second = submit(harness, 3, redefinition(6, "1n"));

	(void)state;
	assert_accepted(outcome(harness, 2, first));
	second = outcome(harness, 3, second);
	assert_refused(second, 0, "another command");
	assert_true(second.is_transient);
	assert_int_equal(disk_set_place_of(&machines[3].set, "naa.a"), 0);
	cluster_end(harness);
}

static void a_leg_that_fails_during_the_vote_cancels_it(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct proposal_status status;

	(void)state;
	machines[3].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	machines[2].failing = 1;
	engine_leg_failed(harness_node(harness, 2)->engine, harness->now_ms, HARNESS_UUID);
	cluster_wait_ms(harness, 3000);
	machines[3].is_slow = false;
	assert_refused(outcome(harness, 1, status), 0, "has changed meanwhile");
	cluster_assert_legs(5, "1");
	cluster_end(harness);
}

static void a_node_that_starts_the_mirror_during_the_vote_cancels_it(void **state)
{
	struct harness *harness = cluster_start(2, false);
	struct proposal_status status;

	(void)state;
	machines[2].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	cluster_start_mirror(harness, 3);
	machines[2].is_slow = false;
	assert_refused(outcome(harness, 1, status), 0, "started the mirror meanwhile");
	cluster_assert_legs(5, "01");
	cluster_end(harness);
}

/* Node 3 has dropped a record of former disks. It must come to the same result as the others, who know nothing of that. */
static void a_node_that_reads_the_labels_during_the_vote_follows_it(void **state)
{
	struct harness *harness = cluster_start(2, false);
	struct engine *third = harness_node(harness, 3)->engine;
	struct proposal_status status;

	(void)state;
	assert_true(legs_table_used(third, HARNESS_UUID,
				    &(struct regionlog_attach){.devices_id = 4,
							       .sync = LOG_SYNC_FORCE}));
	machines[2].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	engine_learn_label(third, harness->now_ms, HARNESS_UUID, &machines[1].set,
			   &machines[1].entry, true);
	machines[2].is_slow = false;
	assert_accepted(outcome(harness, 1, status));
	assert_int_equal(machines[3].set.shape.devices_id, 6);
	cluster_end(harness);
}

/* The node that is lost may have seen its own vote, which was the last one. */
static void those_who_lose_a_node_outrank_what_it_may_have_accepted(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	struct legs_entry before = machines[1].entry;
	uint64_t generation = machines[1].set.generation;
	struct proposal_status status;

	(void)state;
	machines[3].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	harness_node_down(harness, 3);
	assert_refused(outcome(harness, 1, status), 0, "joined or left");
	for (uint32_t node = 1; node <= 2; node++) {
		assert_int_equal(machines[node].entry.epoch, before.epoch + 2);
		assert_int_equal(machines[node].set.generation, generation + 2);
		assert_int_equal(machines[node].set.shape.devices_id, 5);
		assert_true(disk_set_is_former(&machines[node].set, 6));
	}
	cluster_end(harness);
}

static void a_task_runs_on_all_members_and_ends_with_the_last(void **state)
{
	struct harness *harness = cluster_start(0, false);
	struct proposal task = {.kind = PROPOSAL_TASK, .timeout_ms = 10000, .text = "text"};
	struct proposal_status status;

	(void)state;
	assert_accepted(propose(harness, task));
	machines[2].objects = "no such disk";
	machines[3].is_slow = true;
	status = propose(harness, task);
	assert_int_equal(status.state, PROPOSAL_VOTING);
	machines[3].is_slow = false;
	assert_refused(outcome(harness, 1, status), 2, "no such disk");
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(machines[node].preparations, 2);
	cluster_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_mirror_that_all_nodes_have_suspended_with_new_tables_is_busy),
		cmocka_unit_test(automatic_proposals_leave_the_result_of_a_command),
		cmocka_unit_test(a_leg_is_replaced_and_copied_in_full),
		cmocka_unit_test(a_table_from_before_a_replacement_does_not_undo_it),
		cmocka_unit_test(a_table_that_is_resumed_during_a_replacement_is_refused),
		cmocka_unit_test(a_leg_is_added_and_another_removed),
		cmocka_unit_test(only_an_administrator_removes_a_leg_while_bad_sectors_are_known),
		cmocka_unit_test(a_write_waits_only_for_the_copy_of_its_region_to_a_third_leg),
		cmocka_unit_test(a_new_leg_ends_the_warning_of_bad_sectors_and_a_spare_does_not),
		cmocka_unit_test(a_failed_leg_is_replaced_and_its_failure_forgotten),
		cmocka_unit_test(all_nodes_look_at_a_spare_that_one_misses),
		cmocka_unit_test(a_spare_that_one_node_cannot_use_does_not_become_a_leg),
		cmocka_unit_test(a_new_log_device_needs_no_resync),
		cmocka_unit_test(a_node_that_reads_the_labels_during_the_vote_follows_it),
		cmocka_unit_test(growth_copies_only_the_new_regions),
		cmocka_unit_test(daemons_that_leave_legs_alone_copy_everything),
		cmocka_unit_test(a_node_that_cannot_save_its_record_agrees),
		cmocka_unit_test(one_refusal_changes_nothing),
		cmocka_unit_test(a_node_that_does_not_answer_is_named),
		cmocka_unit_test(the_first_of_two_proposals_wins),
		cmocka_unit_test(a_leg_that_fails_during_the_vote_cancels_it),
		cmocka_unit_test(a_node_that_starts_the_mirror_during_the_vote_cancels_it),
		cmocka_unit_test(those_who_lose_a_node_outrank_what_it_may_have_accepted),
		cmocka_unit_test(a_task_runs_on_all_members_and_ends_with_the_last),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
