/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Proposals and votes, and what an accepted redefinition does to a mirror in use. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/state/mirror_record.h"
#include "tests/lib/engine_harness.h"

#define NODES   3
#define SECTORS 16384
#define REGIONS 16

/* A node's helper and kernel, which do at once what the daemon asks for. */
static struct machine {
	uint64_t luid;     /* of the live table; 0: none */
	uint32_t table_id; /* its number */
	uint32_t loaded_id;
	struct disk_set set;
	struct legs_entry entry;
	uint16_t failing;
	/* What was asked. */
	bool identifies, looks, changes, uses;
	uint32_t configured_id;
	struct legs_layout layout;
	uint64_t serial;
	unsigned int preparations;
	/* How it answers a proposal. */
	const char *objects;
	bool is_slow, is_older;
} machines[NODES + 1];

static struct machine *machine_of(void *context)
{
	return &machines[((struct harness_node *)context)->id];
}

static void port_identify(void *context, const char *uuid, uint32_t devices_id)
{
	(void)uuid, (void)devices_id;
	machine_of(context)->identifies = true;
}

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, uint16_t offline)
{
	(void)uuid, (void)configured_id, (void)layout, (void)offline;
	machine_of(context)->looks = true;
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	(void)uuid;
	machine_of(context)->changes = true;
	machine_of(context)->configured_id = configured_id;
	machine_of(context)->layout = *layout;
}

static void port_use(void *context, const char *uuid, uint32_t configured_id,
		     const struct legs_layout *layout)
{
	(void)uuid, (void)configured_id, (void)layout;
	machine_of(context)->uses = true;
}

static void port_keep_set(void *context, const char *uuid, const struct disk_set *set)
{
	(void)uuid;
	disk_set_free(&machine_of(context)->set);
	disk_set_copy(&machine_of(context)->set, set);
}

static void port_keep_witness(void *context, const void *bytes, size_t size)
{
	(void)context, (void)bytes, (void)size;
}

static void port_keep_legs(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct machine *machine = machine_of(context);
	struct bytes_reader reader;

	(void)uuid;
	bytes_reader_init(&reader, bytes, size);
	legs_entry_decode(&reader, &machine->entry);
	assert_true(bytes_reader_done(&reader));
}

static void port_prepare(void *context, const char *uuid, uint64_t serial,
			 const struct proposal *proposal)
{
	(void)uuid;
	assert_string_equal(proposal->text, "text");
	machine_of(context)->serial = serial;
	machine_of(context)->preparations++;
}

static void add_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->change_legs = port_change;
	ports->use_legs = port_use;
	ports->keep_legs = port_keep_legs;
	ports->identify_disks = port_identify;
	ports->keep_disk_set = port_keep_set;
	ports->keep_witness = port_keep_witness;
	ports->prepare = machine_of(ports->context)->is_older ? NULL : port_prepare;
}

static struct disk_list disks_of(const struct machine *machine)
{
	struct disk_list list = {
		.shape = {.devices_id = 5, .count = 2, .has_log = true, .size_sectors = SECTORS},
		.ids = {"naa.a", "naa.b", [LEGS_LOG_PLACE] = "naa.log"}};

	if (!machine->set.generation)
		return list;
	list.shape = machine->set.shape;
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		strcpy(list.ids[place], disk_set_id_at(&machine->set, place, ""));
	return list;
}

static void construct(struct harness *harness, uint32_t node, uint64_t luid,
		      const struct legs_layout *layout, const char *word)
{
	struct disk_list disks = disks_of(&machines[node]);
	char log[64] = "clustered-core";
	char table[128];

	if (!layout->log_in_memory)
		(void)snprintf(log, sizeof(log), "clustered-disk %s",
			       strcmp(disks.ids[LEGS_LOG_PLACE], "naa.log") ? "254:9"
									    : HARNESS_DEVICE);
	(void)snprintf(table, sizeof(table), "%llu %s 1024 %sdevices:%u",
		       (unsigned long long)disks.shape.size_sectors, log, word, layout->devices_id);
	harness_construct(harness, node, luid, table);
	machines[node].loaded_id = layout->devices_id;
}

static void answer_helper(struct harness *harness, uint32_t node)
{
	struct machine *machine = &machines[node];
	struct engine *engine = harness_node(harness, node)->engine;
	struct machine asked = *machine;
	struct legs_sight sight = {.table_id = machine->table_id,
				   .failing = machine->failing,
				   .disks = disks_of(machine)};

	sight.configured = sight.disks.shape.count;
	sight.spares = sight.disks.shape.spares;
	machine->identifies = machine->looks = machine->changes = machine->uses = false;
	if (asked.identifies)
		engine_disks_identified(engine, harness->now_ms, HARNESS_UUID, 0, &sight.disks);
	if (asked.looks)
		engine_legs_seen(engine, harness->now_ms, HARNESS_UUID, machine->luid ? 0 : -ENOENT,
				 &sight);
	if (asked.changes && (!machine->luid || asked.layout.devices_id == machine->table_id)) {
		engine_legs_changed(engine, harness->now_ms, HARNESS_UUID,
				    machine->luid ? 0 : -ENOENT, 0);
	} else if (asked.changes) {
		construct(harness, node, machine->luid + 1, &asked.layout, "");
		harness_suspend(harness, node, machine->luid);
		engine_legs_changed(engine, harness->now_ms, HARNESS_UUID, 0, machine->loaded_id);
	}
	if (asked.uses) {
		(void)harness_ask(harness, node, ULOG_DTR, machine->luid++);
		machine->table_id = machine->loaded_id;
		(void)harness_send(harness, node, ULOG_RESUME, machine->luid);
		engine_legs_changed(engine, harness->now_ms, HARNESS_UUID, 0, 0);
	}
}

static void answer_proposal(struct harness *harness, uint32_t node)
{
	struct machine *machine = &machines[node];
	struct vote vote = {.agrees = !machine->objects};

	if (!machine->serial || machine->is_slow)
		return;
	strcpy(vote.reason, machine->objects ? machine->objects : "");
	for (size_t place = 0; place < DISK_PLACES; place++)
		strcpy(vote.ids[place], node == 3 ? "serial.new" : "naa.new");
	engine_prepared(harness_node(harness, node)->engine, harness->now_ms, HARNESS_UUID,
			machine->serial, &vote);
	machine->serial = 0;
}

static void wait_ms(struct harness *harness, uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += 100) {
		for (uint32_t node = 1; node <= NODES; node++)
			if (harness_node(harness, node)->engine) {
				answer_helper(harness, node);
				answer_proposal(harness, node);
			}
		harness_run(harness);
		harness_advance(harness, 100);
	}
}

static void start_mirror(struct harness *harness, uint32_t node)
{
	machines[node].luid = 0x1000;
	machines[node].table_id = 5;
	construct(harness, node, 0x1000, &(struct legs_layout){.devices_id = 5}, "nosync ");
	(void)harness_send(harness, node, ULOG_RESUME, 0x1000);
	wait_ms(harness, 1000);
}

/* The mirror runs on so many nodes, and is in sync. */
static struct harness *start(uint32_t count, bool leaves_legs_alone)
{
	struct harness *harness = harness_new_stopped(NODES, NULL);

	harness->add_ports = add_ports;
	harness->settings.leaves_legs_alone = leaves_legs_alone;
	for (uint32_t node = 1; node <= NODES; node++)
		harness_start(harness, node);
	harness_run(harness);
	for (uint32_t node = 1; node <= count; node++)
		start_mirror(harness, node);
	wait_ms(harness, 2000);
	return harness;
}

static void end(struct harness *harness)
{
	for (uint32_t node = 1; node <= NODES; node++)
		disk_set_free(&machines[node].set);
	memset(machines, 0, sizeof(machines));
	harness_free(harness);
}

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
	wait_ms(harness, 2000);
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

/* `legs`: the places in use, with '+' before those that lack data. */
static void assert_legs(uint32_t configured_id, const char *legs)
{
	for (uint32_t node = 1; node <= NODES; node++) {
		const struct legs_entry *entry = &machines[node].entry;
		char text[2 * LEGS_MAX] = "";
		size_t length = 0;

		for (uint8_t i = 0; i < entry->layout.count; i++) {
			if (i == entry->layout.complete)
				text[length++] = '+';
			text[length++] = (char)('0' + entry->layout.places[i]);
		}
		assert_string_equal(text, legs);
		assert_int_equal(entry->configured_id, configured_id);
		assert_int_equal(machines[node].set.shape.devices_id, configured_id);
		if (machines[node].luid)
			assert_int_equal(machines[node].table_id, entry->layout.devices_id);
	}
}

static uint64_t resync(struct harness *harness)
{
	uint64_t regions = harness_recover(harness, 1, machines[1].luid);

	wait_ms(harness, 3000);
	return regions;
}

static void a_leg_is_replaced_and_copied_in_full(void **state)
{
	struct harness *harness = start(NODES, false);

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "1n")));
	assert_legs(6, "0+1");
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.a"), -1);
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.b"), 0);
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.new"), 1);
	assert_int_equal(disk_set_place_of(&machines[2].set, "serial.new"), 1);
	assert_true(disk_set_is_former(&machines[2].set, 5));
	assert_refused(propose(harness, redefinition(7, "1n")), 0,
		       "no other leg is known to have all data");
	assert_int_equal(resync(harness), REGIONS);
	assert_legs(6, "01");
	assert_int_equal(machines[3].table_id, 6);
	assert_refused(propose(harness, redefinition(5, "0n")), 0,
		       "has had that device-set number");
	end(harness);
}

static void a_leg_is_added_and_another_removed(void **state)
{
	struct harness *harness = start(2, false);

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "01n")));
	assert_int_equal(machines[3].preparations, 0);
	assert_legs(6, "01+2");
	assert_int_equal(resync(harness), REGIONS);
	assert_accepted(propose(harness, redefinition(7, "21")));
	assert_legs(7, "01");
	assert_int_equal(machines[1].table_id, 7);
	assert_int_equal(resync(harness), 0);
	end(harness);
}

static void a_failed_leg_is_replaced_and_its_failure_forgotten(void **state)
{
	struct harness *harness = start(NODES, false);

	(void)state;
	machines[2].failing = 1;
	engine_leg_failed(harness_node(harness, 2)->engine, harness->now_ms, HARNESS_UUID);
	wait_ms(harness, 3000);
	assert_legs(5, "1");
	assert_refused(propose(harness, redefinition(6, "n1")), 0, "name a complete leg first");
	machines[2].failing = 0;
	assert_accepted(propose(harness, redefinition(6, "1n")));
	assert_legs(6, "0+1");
	assert_int_equal(resync(harness), REGIONS);
	assert_legs(6, "01");
	end(harness);
}

static void a_new_log_device_needs_no_resync(void **state)
{
	struct harness *harness = start(NODES, false);
	struct proposal proposal = redefinition(6, "01");

	(void)state;
	proposal.redefinition.sources[LEGS_LOG_PLACE] = DISK_IS_NEW;
	assert_accepted(propose(harness, proposal));
	assert_legs(6, "01");
	assert_int_equal(resync(harness), 0);
	assert_int_equal(harness_device_count_clean(harness_device(harness, "254:9"), REGIONS),
			 REGIONS);
	end(harness);
}

static void growth_copies_only_the_new_regions(void **state)
{
	struct harness *harness = start(NODES, false);
	struct proposal proposal = redefinition(5, "01");

	(void)state;
	assert_refused(propose(harness, proposal), 0, "has that size already");
	proposal.redefinition.shape.size_sectors = SECTORS - 1024;
	assert_refused(propose(harness, proposal), 0, "cannot shrink");
	proposal.redefinition.shape.size_sectors = SECTORS + 4096;
	assert_accepted(propose(harness, proposal));
	assert_legs(5, "0+1");
	assert_int_equal(resync(harness), 4);
	assert_legs(5, "01");
	end(harness);
}

static void daemons_that_leave_legs_alone_copy_everything(void **state)
{
	struct harness *harness = start(NODES, true);

	(void)state;
	assert_accepted(propose(harness, redefinition(6, "1n")));
	assert_int_equal(machines[3].table_id, 6);
	assert_refused(propose(harness, redefinition(7, "1n")), 0,
		       "no other leg is known to have all data");
	assert_int_equal(resync(harness), REGIONS);
	assert_accepted(propose(harness, redefinition(7, "1n")));
	assert_int_equal(resync(harness), REGIONS);
	end(harness);
}

static void one_refusal_changes_nothing(void **state)
{
	struct harness *harness = start(NODES, false);

	(void)state;
	machines[2].objects = "/dev/sdc is mounted";
	assert_refused(propose(harness, redefinition(6, "0n")), 2, "/dev/sdc is mounted");
	assert_legs(5, "01");
	machines[2].objects = NULL;
	assert_accepted(propose(harness, redefinition(6, "0n")));
	end(harness);
}

static void a_node_that_does_not_answer_is_named(void **state)
{
	struct harness *harness = start(NODES, false);
	struct proposal_status status;

	(void)state;
	machines[3].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	assert_int_equal(status.state, PROPOSAL_VOTING);
	assert_int_equal(status.waiting.count, 1);
	wait_ms(harness, 10000);
	machines[3].is_slow = false;
	assert_refused(outcome(harness, 1, status), 3, "not answered in time");
	assert_legs(5, "01");
	end(harness);
}

static void the_first_of_two_proposals_wins(void **state)
{
	struct harness *harness = start(NODES, false);
	struct proposal_status first = submit(harness, 2, redefinition(6, "0n"));
	struct proposal_status second = submit(harness, 3, redefinition(6, "1n"));

	(void)state;
	assert_accepted(outcome(harness, 2, first));
	second = outcome(harness, 3, second);
	assert_refused(second, 0, "another command");
	assert_true(second.is_transient);
	assert_int_equal(disk_set_place_of(&machines[3].set, "naa.a"), 0);
	end(harness);
}

static void a_leg_that_fails_during_the_vote_cancels_it(void **state)
{
	struct harness *harness = start(NODES, false);
	struct proposal_status status;

	(void)state;
	machines[3].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	machines[2].failing = 1;
	engine_leg_failed(harness_node(harness, 2)->engine, harness->now_ms, HARNESS_UUID);
	wait_ms(harness, 3000);
	machines[3].is_slow = false;
	assert_refused(outcome(harness, 1, status), 0, "has changed meanwhile");
	assert_legs(5, "1");
	end(harness);
}

static void a_node_that_starts_the_mirror_during_the_vote_cancels_it(void **state)
{
	struct harness *harness = start(2, false);
	struct proposal_status status;

	(void)state;
	machines[2].is_slow = true;
	status = propose(harness, redefinition(6, "0n"));
	start_mirror(harness, 3);
	machines[2].is_slow = false;
	assert_refused(outcome(harness, 1, status), 0, "started the mirror meanwhile");
	assert_legs(5, "01");
	end(harness);
}

/* The node that is lost may have seen its own vote, which was the last one. */
static void those_who_lose_a_node_outrank_what_it_may_have_accepted(void **state)
{
	struct harness *harness = start(NODES, false);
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
	end(harness);
}

static void an_older_daemon_is_named(void **state)
{
	struct harness *harness;

	(void)state;
	machines[2].is_older = true;
	harness = start(NODES, false);
	assert_refused(propose(harness, redefinition(6, "0n")), 2, "older clogd");
	end(harness);
}

static void a_task_runs_on_all_members_and_ends_with_the_last(void **state)
{
	struct harness *harness = start(0, false);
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
	end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leg_is_replaced_and_copied_in_full),
		cmocka_unit_test(a_leg_is_added_and_another_removed),
		cmocka_unit_test(a_failed_leg_is_replaced_and_its_failure_forgotten),
		cmocka_unit_test(a_new_log_device_needs_no_resync),
		cmocka_unit_test(growth_copies_only_the_new_regions),
		cmocka_unit_test(daemons_that_leave_legs_alone_copy_everything),
		cmocka_unit_test(one_refusal_changes_nothing),
		cmocka_unit_test(a_node_that_does_not_answer_is_named),
		cmocka_unit_test(the_first_of_two_proposals_wins),
		cmocka_unit_test(a_leg_that_fails_during_the_vote_cancels_it),
		cmocka_unit_test(a_node_that_starts_the_mirror_during_the_vote_cancels_it),
		cmocka_unit_test(those_who_lose_a_node_outrank_what_it_may_have_accepted),
		cmocka_unit_test(an_older_daemon_is_named),
		cmocka_unit_test(a_task_runs_on_all_members_and_ends_with_the_last),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
