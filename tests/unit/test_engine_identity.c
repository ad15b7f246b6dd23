/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes whose disks are not the mirror's, nodes that lack a disk, and nodes that have lost their memory. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/record/wire_disks.h"
#include "tests/lib/engine_harness.h"

#define NODES   3
#define LUID    0xffff888012340000ULL
#define TABLE   "131072 clustered-disk " HARNESS_DEVICE " 1024 nosync devices:5"
#define LOG_BIT (1U << LEGS_LOG_PLACE)

/* A node's disks, helpers and saved files. Its helper never changes a table. */
static struct machine {
	struct disk_list disks;
	uint32_t table_id; /* of its live table; 0: that of `disks` */
	uint16_t failing;
	enum disk_obstacle obstacle; /* of the second leg */
	bool has_used;               /* the mirror, and remembers it */
	bool is_displaced;           /* its table has other devices open than `disks` */
	uint32_t identifies;         /* the number of the table that is asked for */
	size_t met_count;            /* as saved last */
	uint32_t unmet;              /* a node that its saved list lacks; 0: none */
	bool looks, holds, is_silent, has_wrong_disks;
	unsigned int suspensions;
	uint64_t up_to_date_ring;
	struct disk_set set;
	struct bytes_buffer witness, record;
} machines[NODES + 1];

static struct machine *machine_of(void *context)
{
	return &machines[((struct harness_node *)context)->id];
}

static void port_identify(void *context, const char *uuid, uint32_t devices_id)
{
	(void)uuid;
	machine_of(context)->identifies = devices_id;
}

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	(void)uuid, (void)configured_id, (void)layout, (void)orders;
	machine_of(context)->looks = true;
}

static void port_hold(void *context, const char *uuid, struct device_change change)
{
	harness_change_device(context, uuid, change);
	if (!device_change_is_lasting(change.kind))
		return;
	assert_int_equal(change.kind, DEVICE_SUSPEND);
	machine_of(context)->holds = true;
	machine_of(context)->suspensions++;
}

static void port_keep_set(void *context, const struct saved *saved)
{
	uint32_t node;

	disk_set_free(&machine_of(context)->set);
	assert_true(disk_set_load(saved->bytes, saved->size, &machine_of(context)->set, &node));
}

static void port_keep_witness(void *context, const void *bytes, size_t size)
{
	bytes_reset(&machine_of(context)->witness);
	bytes_put_raw(&machine_of(context)->witness, bytes, size);
}

static void port_keep_legs(void *context, const char *uuid, const void *bytes, size_t size)
{
	(void)uuid;
	bytes_reset(&machine_of(context)->record);
	bytes_put_raw(&machine_of(context)->record, bytes, size);
}

static void port_prepare(void *context, const char *uuid, uint64_t serial,
			 const struct proposal *proposal)
{
	(void)context, (void)uuid, (void)serial, (void)proposal;
	fail();
}

static void port_save(void *context, const struct saved *saved)
{
	if (saved->kind == SAVED_LEGS)
		port_keep_legs(context, saved->uuid, saved->bytes, saved->size);
	if (saved->kind == SAVED_DISK_SET)
		port_keep_set(context, saved);
	if (saved->kind == SAVED_WITNESS)
		port_keep_witness(context, saved->bytes, saved->size);
	if (saved->kind == SAVED_SUSPENDED)
		machine_of(context)->has_wrong_disks |= saved->count > 1;
	if (saved->kind == SAVED_UP_TO_DATE_RING)
		machine_of(context)->up_to_date_ring = saved->value;
	if (saved->kind == SAVED_KNOWN_NODES)
		machine_of(context)->met_count = saved->count;
	if (saved->kind == SAVED_DEVICES)
		machine_of(context)->has_used = true;
	/* The harness would recall its copy also after reinstall(). */
	if (saved->kind != SAVED_WITNESS)
		harness_save(context, saved);
}

static void add_ports(struct engine_ports *ports)
{
	harness_add_silent_legs(ports);
	ports->look_at_legs = port_look;
	ports->change_device = port_hold;
	ports->save = port_save;
	ports->identify_disks = port_identify;
	ports->prepare = port_prepare;
}

static void recall(struct harness_node *node)
{
	const struct machine *machine = &machines[node->id];
	struct nodelist met = {.nodes = {1, 2, 3}, .count = NODES};

	nodelist_drop(&met, machine->unmet);
	harness_recall(node->engine,
		       (struct saved){SAVED_UP_TO_DATE_RING, .value = machine->up_to_date_ring});
	if (node->starts > 1)
		harness_recall(node->engine, (struct saved){SAVED_KNOWN_NODES, .numbers = met.nodes,
							    .count = met.count});
	if (machine->set.generation)
		harness_recall_disk_set(node->engine, HARNESS_UUID, &machine->set);
	if (machine->has_used)
		harness_recall_devices(node->engine, HARNESS_UUID, 5, 0);
	if (machine->witness.size)
		harness_recall_bytes(node->engine, SAVED_WITNESS, NULL, machine->witness.data,
				     machine->witness.size);
	if (machine->record.size)
		harness_recall_bytes(node->engine, SAVED_LEGS, HARNESS_UUID, machine->record.data,
				     machine->record.size);
}

static void answer(struct harness *harness, uint32_t node)
{
	struct machine *machine = &machines[node];
	struct engine *engine = harness_node(harness, node)->engine;
	struct legs_sight sight = {.table_id = machine->table_id ? machine->table_id
								 : machine->disks.shape.devices_id,
				   .configured = machine->disks.shape.count,
				   .spares = machine->disks.shape.spares,
				   .failing = machine->failing,
				   .is_changing = machine->is_displaced,
				   .obstacles[1] = machine->obstacle,
				   .disks = machine->disks};
	struct machine asked = *machine;

	if (!engine || machine->is_silent)
		return;
	machine->identifies = 0;
	machine->looks = machine->holds = false;
	if (asked.identifies)
		engine_disks_identified(
			engine, harness->now_ms, HARNESS_UUID,
			asked.identifies == machine->disks.shape.devices_id ? 0 : -ENODATA,
			&machine->disks);
	if (asked.looks)
		engine_legs_seen(engine, harness->now_ms, HARNESS_UUID,
				 engine_has_table(engine, HARNESS_UUID) ? 0 : DEVICE_GONE, &sight);
	if (asked.holds)
		engine_device_changed(engine, harness->now_ms, HARNESS_UUID, DEVICE_SUSPEND, 0);
}

static void wait_ms(struct harness *harness, uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += 250) {
		for (uint32_t node = 1; node <= NODES; node++)
			answer(harness, node);
		harness_run(harness);
		harness_advance(harness, 250);
	}
}

static void give_disks(uint32_t node, const char *first, const char *second)
{
	strcpy(machines[node].disks.ids[0], first);
	strcpy(machines[node].disks.ids[1], second);
}

static void reinstall(uint32_t node)
{
	machines[node].has_used = false;
	disk_set_free(&machines[node].set);
	bytes_free(&machines[node].witness);
	bytes_free(&machines[node].record);
}

static int set_up(void **state)
{
	struct harness *harness = harness_new_stopped(NODES, NULL);

	harness->add_ports = add_ports;
	harness->recall = recall;
	for (uint32_t node = 1; node <= NODES; node++) {
		machines[node] = (struct machine){.disks.shape = {.devices_id = 5,
								  .count = 2,
								  .has_log = true,
								  .size_sectors = 131072,
								  .sector_bytes = 512}};
		give_disks(node, "naa.a", "naa.b");
		harness_start(harness, node);
	}
	harness_run(harness);
	*state = harness;
	return 0;
}

static int tear_down(void **state)
{
	for (uint32_t node = 1; node <= NODES; node++)
		reinstall(node);
	harness_free(*state);
	return 0;
}

/* The error of the CTR. */
static int load(struct harness *harness, uint32_t node, const char *table)
{
	uint32_t seq = harness_send_ctr(harness, node, LUID, table, false);

	harness_run(harness);
	return harness_answer(harness, node, seq)->error;
}

/* The error of the RESUME. */
static int start(struct harness *harness, uint32_t node, const char *table)
{
	uint32_t seq;

	assert_int_equal(load(harness, node, table), 0);
	seq = harness_send(harness, node, ULOG_RESUME, LUID);
	wait_ms(harness, 1000);
	return harness_answer(harness, node, seq)->error;
}

static void stop(struct harness *harness, uint32_t node)
{
	harness_suspend(harness, node, LUID);
	(void)harness_ask(harness, node, ULOG_DTR, LUID);
}

static void start_on(struct harness *harness, uint32_t count)
{
	for (uint32_t node = 1; node <= count; node++)
		assert_int_equal(start(harness, node, TABLE), 0);
	wait_ms(harness, 2000);
}

static struct engine_start ask_start(struct harness *harness, uint32_t node, uint16_t absent,
				     bool force)
{
	struct engine_start result;

	for (int tries = 0; tries < 20; tries++) {
		engine_start_mirror(harness_node(harness, node)->engine, harness->now_ms,
				    HARNESS_UUID, 5, absent, force, &result);
		if (result.verdict != START_WAITS)
			break;
		wait_ms(harness, 250);
	}
	return result;
}

static void power_fails(struct harness *harness)
{
	for (uint32_t node = 1; node <= NODES; node++) {
		struct harness_node *it = harness_node(harness, node);

		if (it->up)
			harness_node_down(harness, node);
		memset(it->memory, 0, sizeof(it->memory));
		it->live_table = 0;
	}
	harness_run(harness);
}

static void boot(struct harness *harness, uint32_t one, uint32_t other)
{
	harness_start(harness, one);
	if (other)
		harness_start(harness, other);
	wait_ms(harness, 2000);
}

static void assert_said(struct harness *harness, uint32_t node, const char *words)
{
	if (!strstr(harness_node(harness, node)->reports, words))
		fail_msg("node %u said: %s", node, harness_node(harness, node)->reports);
}

static void exchanged_legs_are_refused_and_suspended(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 2);
	give_disks(3, "naa.b", "naa.a");
	assert_int_equal(start(harness, 3, TABLE), -EINVAL);
	assert_said(harness, 3, "leg 1 of this table is leg 2 of the mirror (naa.b)");
	assert_string_equal(harness_log(harness, 3).state, "refused");
	wait_ms(harness, 5000);
	assert_int_equal(machines[3].suspensions, 1);
	assert_int_equal(harness_log(harness, 1).attached_count, 2);
	assert_false(harness_log(harness, 1).degraded);

	stop(harness, 3);
	give_disks(3, "naa.a", "naa.b");
	assert_int_equal(start(harness, 3, TABLE), 0);
}

static void a_new_daemon_refuses_the_same_table_again(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 2);
	give_disks(3, "naa.a", "naa.x");
	assert_int_equal(start(harness, 3, TABLE), -EINVAL);
	harness_kill(harness, 3);
	boot(harness, 3, 0);
	(void)harness_send_ctr(harness, 3, LUID, TABLE, true);
	harness_run(harness);
	(void)harness_send(harness, 3, ULOG_RESUME, LUID);
	wait_ms(harness, 1000);
	assert_string_equal(harness_log(harness, 3).state, "refused");
	assert_int_equal(harness_log(harness, 1).attached_count, 2);
}

/* port_hold() fails if it is asked to resume. */
static void a_new_daemon_leaves_a_table_with_wrong_disks_suspended(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 2);
	give_disks(3, "naa.x", "naa.b");
	assert_int_equal(start(harness, 3, TABLE), -EINVAL);
	assert_true(machines[3].has_wrong_disks);
	harness_kill(harness, 3);
	harness_start(harness, 3);
	harness_recall(harness_node(harness, 3)->engine,
		       (struct saved){SAVED_SUSPENDED, HARNESS_UUID, .numbers = (uint32_t[]){5, 1},
				      .count = 2});
	wait_ms(harness, 5000);
	assert_string_equal(harness_log(harness, 3).state, "refused");
}

static void a_node_that_has_lost_all_disks_does_not_adopt_a_stranger(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	machines[3].is_displaced = true;
	for (int look = 0; look < 2; look++) {
		give_disks(3, look ? "naa.x" : "", "");
		engine_leg_failed(harness_node(harness, 3)->engine, harness->now_ms, HARNESS_UUID);
		wait_ms(harness, 500);
	}
	assert_int_equal(disk_set_place_of(&machines[1].set, "naa.x"), -1);
}

static void of_two_first_tables_that_differ_one_is_refused(void **state)
{
	struct harness *harness = *state;
	uint32_t seqs[3];

	give_disks(2, "naa.b", "naa.a");
	for (uint32_t node = 1; node <= 2; node++) {
		assert_int_equal(load(harness, node, TABLE), 0);
		seqs[node] = harness_send(harness, node, ULOG_RESUME, LUID);
	}
	wait_ms(harness, 1000);
	assert_int_equal(harness_answer(harness, 1, seqs[1])->error, 0);
	assert_int_equal(harness_answer(harness, 2, seqs[2])->error, -EINVAL);
}

static void a_disk_exchanged_while_all_were_down_is_refused(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	power_fails(harness);
	give_disks(2, "naa.x", "naa.b");
	boot(harness, 2, 3);
	assert_int_equal(start(harness, 2, TABLE), -EINVAL);
	assert_said(harness, 2,
		    "leg 1 of this table is another disk (naa.x) than the mirror's (naa.a)");
}

static void other_kinds_of_identity_are_accepted_and_remembered(void **state)
{
	struct harness *harness = *state;

	give_disks(2, "serial.1", "serial.2");
	give_disks(3, "", "");
	start_on(harness, NODES);
	assert_int_equal(disk_set_place_of(&machines[3].set, "serial.2"), 1);
	stop(harness, 2);
	give_disks(2, "serial.2", "serial.1");
	assert_int_equal(start(harness, 2, TABLE), -EINVAL);
}

static void force_vouches_for_foreign_disks(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 2);
	give_disks(3, "naa.x", "naa.y");
	assert_int_equal(ask_start(harness, 3, 0, true).verdict, START_READY);
	assert_int_equal(start(harness, 3, TABLE), 0);
	assert_int_equal(disk_set_place_of(&machines[1].set, "naa.y"), 1);
	assert_int_equal(disk_set_place_of(&machines[1].set, "naa.b"), 1);
}

static void larger_sectors_are_refused(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 2);
	machines[3].disks.shape.sector_bytes = 4096;
	assert_int_equal(start(harness, 3, TABLE), -EINVAL);
	assert_said(harness, 3, "sectors of 4096 bytes, and the mirror has 512");
}

static void a_node_joins_only_with_the_size_in_use(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 2);
	assert_int_equal(load(harness, 3,
			      "196608 clustered-disk " HARNESS_DEVICE " 1024 devices:5"),
			 -EBUSY);
	assert_said(harness, 3,
		    "it has 196608 sectors, and the other nodes use the mirror with 131072");
	assert_int_equal(load(harness, 3, "65536 clustered-disk " HARNESS_DEVICE " 1024 devices:5"),
			 -EBUSY);
	assert_int_equal(start(harness, 3, TABLE), 0);
}

static void a_table_is_replaced_by_one_of_its_size(void **state)
{
	static const char larger[] = "196608 clustered-disk " HARNESS_DEVICE " 1024 devices:5";
	struct harness *harness = *state;
	uint32_t seq;

	assert_int_equal(load(harness, 3, larger), 0);
	start_on(harness, 2);
	seq = harness_send_ctr(harness, 3, LUID + 1, larger, false);
	harness_run(harness);
	assert_int_equal(harness_answer(harness, 3, seq)->error, 0);
}

static void a_former_number_is_refused_unless_it_says_sync(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 1);
	stop(harness, 1);
	machines[1].disks.shape.devices_id = 6;
	give_disks(1, "naa.b", "naa.c");
	assert_int_equal(start(harness, 1,
			       "131072 clustered-disk " HARNESS_DEVICE " 1024 sync devices:6"),
			 0);
	power_fails(harness);
	boot(harness, 2, 3);
	assert_int_equal(load(harness, 2, TABLE), -EBUSY);
	assert_said(harness, 2, "use '--devices-id 6'");
	assert_int_equal(load(harness, 2,
			      "131072 clustered-disk " HARNESS_DEVICE " 1024 sync devices:5"),
			 0);
}

static void a_node_that_lacks_a_disk_has_it_taken_out_of_use(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	start_on(harness, 2);
	assert_int_equal(ask_start(harness, 3, 3, false).verdict, START_REFUSED);
	assert_false(harness_log(harness, 1).degraded);
	result = ask_start(harness, 3, 1 | LOG_BIT, false);
	assert_int_equal(result.verdict, START_READY);
	assert_int_equal(result.places_in_use, 2);
	assert_int_equal(result.first_leg, 1);
	assert_true(result.used_by_others && !result.used_here);
	assert_true(harness_log(harness, 1).log_in_memory);
	/* The other nodes reach both disks, but must not take them back before that node has started. */
	wait_ms(harness, 25000);
	assert_int_equal(ask_start(harness, 3, 0, false).places_in_use, 2);
}

static struct legs_entry saved_entry(uint32_t node)
{
	struct bytes_reader reader;
	struct legs_entry entry;

	bytes_reader_init(&reader, machines[node].record.data, machines[node].record.size);
	legs_entry_decode(&reader, &entry);
	return entry;
}

/* The table that clogd makes for the legs of that node's record. */
static const char *table_of_record(uint32_t node)
{
	static char table[80];

	(void)snprintf(table, sizeof(table),
		       "131072 clustered-disk " HARNESS_DEVICE " 1024 devices:%u",
		       saved_entry(node).layout.devices_id);
	return table;
}

/* The first leg is about to be dropped. The files of node 3 have a change to other disks instead, of which nobody has heard. */
static void save_unused_disks(struct harness *harness, uint64_t epochs_ahead)
{
	struct machine *machine = &machines[3];
	struct legs_entry entry;

	start_on(harness, 2);
	assert_int_equal(ask_start(harness, 3, 1, false).verdict, START_READY);
	entry = saved_entry(3);
	entry.configured_id = machine->set.shape.devices_id = 6;
	entry.layout.devices_id++;
	entry.epoch += epochs_ahead;
	bytes_reset(&machine->record);
	legs_entry_encode(&entry, &machine->record);
	disk_set_add_former(&machine->set, 5);
	machine->set.generation++;
}

static void assert_has_record_of_node_1(uint32_t node)
{
	char table[80];

	strcpy(table, table_of_record(1));
	assert_string_equal(table_of_record(node), table);
	assert_int_equal(machines[1].set.shape.devices_id, 5);
	assert_int_equal(machines[node].set.shape.devices_id, 5);
}

static void a_node_without_a_table_gives_up_its_unused_disks(void **state)
{
	struct harness *harness = *state;

	save_unused_disks(harness, 0);
	harness_kill(harness, 3);
	harness_start(harness, 3);
	wait_ms(harness, 2000);
	assert_has_record_of_node_1(3);
}

static void a_node_that_is_overruled_later_gets_the_disks_too(void **state)
{
	struct harness *harness = *state;
	struct engine *engine = harness_node(harness, 3)->engine;

	save_unused_disks(harness, 1);
	harness_recall_bytes(engine, SAVED_LEGS, HARNESS_UUID, machines[3].record.data,
			     machines[3].record.size);
	harness_recall_disk_set(engine, HARNESS_UUID, &machines[3].set);
	stop(harness, 1);
	stop(harness, 2);
	assert_int_equal(start(harness, 1, table_of_record(1)), 0);
	wait_ms(harness, 2000);
	assert_has_record_of_node_1(3);
}

static void absent_disks_are_not_taken_back_on_old_views(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	wait_ms(harness, 40000);
	for (uint32_t node = 1; node <= NODES; node++)
		stop(harness, node);
	assert_int_equal(ask_start(harness, 1, 2, false).verdict, START_READY);
	machines[1].is_silent = true;
	harness_activate(harness, 1, LUID, table_of_record(1));
	wait_ms(harness, 5000);
	assert_int_equal(ask_start(harness, 2, 0, false).places_in_use, 1 | LOG_BIT);
}

static void a_former_table_reconnects_without_the_log_device(void **state)
{
	struct harness *harness = *state;
	uint32_t seq;

	start_on(harness, 1);
	stop(harness, 1);
	assert_int_equal(ask_start(harness, 1, LOG_BIT, false).verdict, START_READY);
	harness_device(harness, HARNESS_DEVICE)->is_gone = true;
	seq = harness_send_ctr(harness, 1, LUID,
			       "131072 clustered-disk " HARNESS_DEVICE " 1024 devices:77", true);
	harness_run(harness);
	assert_int_equal(harness_answer(harness, 1, seq)->error, 0);
}

/* It has been loaded for a change, and somebody reads its status. */
static void a_loaded_table_that_reconnects_is_not_attached(void **state)
{
	struct harness *harness = *state;
	uint32_t seq;

	start_on(harness, 2);
	harness_mark_flush(harness, 1, LUID, 3);
	for (uint32_t node = 1; node <= NODES; node++)
		harness_kill(harness, node);
	boot(harness, 1, 3);
	(void)harness_send_ctr(harness, 1, LUID + 1,
			       "131072 clustered-disk " HARNESS_DEVICE " 1024 devices:6", true);
	harness_run(harness);
	/* Its load holds the device, so it must not wait for node 2, whose legs are unknown. */
	seq = harness_send(harness, 1, ULOG_RESUME, LUID + 1);
	wait_ms(harness, 1000);
	assert_int_equal(harness_answer(harness, 1, seq)->error, 0);
	assert_int_equal(harness_sync_count(harness, 1, LUID + 1), 0);
	assert_string_equal(harness_log(harness, 1).state, "suspended");
	assert_false(harness_device_is_clean(harness_device(harness, HARNESS_DEVICE), 3));

	/* If it is live after all, the kernel has to reconnect again. */
	assert_int_equal(harness_ask(harness, 1, ULOG_GET_RESYNC_WORK, LUID + 1)->error, -ESRCH);
}

/* The next table was resumed while no daemon ran, and the former one still has a request to repeat. */
static void a_replaced_table_that_reconnects_leaves_the_live_one_attached(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 1);
	harness_kill(harness, 1);
	machines[1].disks.shape.devices_id = 6;
	boot(harness, 1, 0);
	(void)harness_send_ctr(harness, 1, LUID + 1,
			       "131072 clustered-disk " HARNESS_DEVICE " 1024 sync devices:6",
			       true);
	(void)harness_send_ctr(harness, 1, LUID, TABLE, true);
	harness_run(harness);
	(void)harness_send(harness, 1, ULOG_RESUME, LUID + 1);
	wait_ms(harness, 1000);
	assert_int_equal(harness_log(harness, 1).devices_id, 6);
	(void)harness_send(harness, 1, ULOG_RESUME, LUID);
	wait_ms(harness, 1000);
	assert_string_equal(harness_log(harness, 1).state, "active");
	assert_int_equal(harness_log(harness, 1).devices_id, 6);
}

/* The next failure need not raise an alarm: it may have been reported long before. */
static void a_node_says_unasked_that_it_can_save_again(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 2);
	machines[1].failing = LEGS_CANNOT_KEEP;
	engine_leg_failed(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID);
	wait_ms(harness, 20000);
	harness_count_from_here(harness);
	wait_ms(harness, 7000);
	assert_int_equal(harness_node(harness, 1)->messages, 0);
	machines[1].failing = 0;
	wait_ms(harness, 7000);
	assert_int_equal(harness_node(harness, 1)->messages, 1);
}

static void a_node_that_joins_does_not_redefine_the_spare(void **state)
{
	struct harness *harness = *state;

	for (uint32_t node = 1; node <= NODES; node++) {
		machines[node].disks.shape.count = 3;
		machines[node].disks.shape.spares = 1;
		strcpy(machines[node].disks.ids[2], node == 3 ? "naa.x" : "naa.s");
	}
	start_on(harness, NODES);
	assert_int_equal(disk_set_place_of(&machines[1].set, "naa.s"), 2);
	assert_int_equal(disk_set_place_of(&machines[1].set, "naa.x"), -1);
}

static void one_node_of_three_cannot_prove_a_leg_without_the_log(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	start_on(harness, NODES);
	power_fails(harness);
	boot(harness, 1, 0);
	result = ask_start(harness, 1, 1 | LOG_BIT, false);
	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "nodes 2, 3"));
	assert_int_equal(ask_start(harness, 1, 1 | LOG_BIT, true).verdict, START_READY);
}

/* Node 3 is off while the others drop the first leg and the log device. */
static void lose_first_leg_and_memory(struct harness *harness)
{
	start_on(harness, 2);
	harness_node_down(harness, 3);
	machines[1].failing = machines[2].failing = 1 | LOG_BIT;
	engine_leg_failed(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID);
	wait_ms(harness, 3000);
	power_fails(harness);
	machines[1].failing = machines[2].failing = 0;
	reinstall(1);
	boot(harness, 1, 3);
}

/* Nodes 1 and 3 are a majority, but only node 2 has saved the last change. */
static struct engine_start start_without_saved_change(struct harness *harness)
{
	lose_first_leg_and_memory(harness);
	power_fails(harness);
	reinstall(1);
	harness_node(harness, 1)->starts = 0;
	machines[3].witness.size = 1;
	boot(harness, 1, 3);
	return ask_start(harness, 1, 0, false);
}

static void a_node_that_failed_to_save_still_knows_whom_to_ask(void **state)
{
	struct engine_start result = start_without_saved_change(*state);

	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "only node 2 can tell"));
}

/* A fenced node leaves the list of those that were met. */
static void also_a_node_that_only_corosync_names(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	harness->settings.configured = (struct nodelist){.nodes = {1, 2, 3}, .count = NODES};
	harness->settings.configured_nodes = NODES;
	machines[3].unmet = 2;
	result = start_without_saved_change(harness);
	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "only node 2 can tell"));
}

static void but_asks_no_node_that_was_removed(void **state)
{
	struct harness *harness = *state;

	harness->settings.configured = (struct nodelist){.nodes = {1, 3}, .count = 2};
	assert_int_equal(start_without_saved_change(harness).verdict, START_READY);
}

/* An older version has left records and the nodes that it has met, and nothing about witnesses. */
static struct engine_start start_upgraded_beside_new_node(struct harness *harness,
							  struct nodelist configured)
{
	start_on(harness, NODES);
	machines[1].failing = machines[2].failing = machines[3].failing = 2;
	engine_leg_failed(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID);
	wait_ms(harness, 3000);
	power_fails(harness);
	bytes_free(&machines[1].witness);
	reinstall(2);
	harness->settings.configured = configured;
	harness->settings.configured_nodes = configured.count;
	boot(harness, 1, 2);
	return ask_start(harness, 1, 0, false);
}

static void an_upgraded_node_asks_those_that_the_older_version_has_met(void **state)
{
	const struct nodelist all = {.nodes = {1, 2, 3}, .count = NODES};
	struct engine_start result = start_upgraded_beside_new_node(*state, all);

	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "only node 3 can tell"));
}

static void but_none_that_was_removed_before_the_upgrade(void **state)
{
	const struct nodelist two = {.nodes = {1, 2}, .count = 2};

	assert_int_equal(start_upgraded_beside_new_node(*state, two).verdict, START_READY);
}

static void reconfigure(struct harness *harness, uint32_t node, struct nodelist nodes)
{
	struct group_votes votes = {.nodes = nodes.count};

	memcpy(votes.ids, nodes.nodes, nodes.count * sizeof(nodes.nodes[0]));
	harness_quorum(harness, node, QUORUM_YES);
	engine_reconfigure(harness_node(harness, node)->engine, harness->now_ms, &votes);
	wait_ms(harness, 1000);
}

static void a_node_is_no_longer_asked_once_it_is_removed(void **state)
{
	struct harness *harness = *state;

	harness->settings.configured = (struct nodelist){.nodes = {1, 2, 3}, .count = NODES};
	harness->settings.configured_nodes = NODES;
	machines[3].unmet = 2;
	assert_int_equal(start_without_saved_change(harness).verdict, START_REFUSED);
	reconfigure(harness, 1, (struct nodelist){.nodes = {1, 3}, .count = 2});
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);
}

/* Both of its saved lists: the nodes that may be writing, and those that may know the newest legs. */
static void assert_remembers_nodes(uint32_t node, uint32_t count)
{
	const struct bytes_buffer *saved = &machines[node].witness;
	struct disks_message message;

	assert_int_equal(machines[node].met_count, count);
	assert_true(disks_message_decode(saved->data, saved->size, false, &message) >= 0);
	assert_int_equal(message.nodes.count, count);
}

static void start_with_fencing(struct harness *harness)
{
	power_fails(harness);
	harness->settings.fencing = true;
	for (uint32_t node = 1; node <= NODES; node++)
		harness_start(harness, node);
	wait_ms(harness, 2000);
	start_on(harness, NODES);
}

static void a_node_that_has_left_is_forgotten_with_its_entry(void **state)
{
	struct harness *harness = *state;

	start_with_fencing(harness);
	stop(harness, 3);
	harness_leave(harness, 3);
	wait_ms(harness, 1000);
	harness_node(harness, 3)->up = false;
	reconfigure(harness, 1, (struct nodelist){.nodes = {1, 2, 3}, .count = NODES});
	assert_remembers_nodes(1, NODES);
	reconfigure(harness, 1, (struct nodelist){.nodes = {1, 2}, .count = 2});
	assert_remembers_nodes(1, 2);
}

/* Its kernel may still be writing. */
static void but_not_before_it_is_fenced_if_it_had_the_mirror(void **state)
{
	struct harness *harness = *state;

	start_with_fencing(harness);
	harness_mark_flush(harness, 3, LUID, 7);
	harness_kill(harness, 3);
	wait_ms(harness, 1000);
	harness_node(harness, 3)->up = false;
	reconfigure(harness, 1, (struct nodelist){.nodes = {1, 2}, .count = 2});
	assert_remembers_nodes(1, NODES);
	assert_int_equal(engine_fenced(harness_node(harness, 1)->engine, harness->now_ms, 3), 0);
	wait_ms(harness, 1000);
	assert_remembers_nodes(1, 2);
}

/* The log device shows that the cluster is not new. */
static void start_reinstalled_node_alone(struct harness *harness, bool leaves_legs_alone)
{
	start_on(harness, NODES);
	power_fails(harness);
	reinstall(3);
	harness->settings.leaves_legs_alone = leaves_legs_alone;
	harness->settings.configured_nodes = NODES;
	harness_node(harness, 3)->starts = 0;
	boot(harness, 3, 0);
	harness_quorum(harness, 3, QUORUM_YES);
	wait_ms(harness, 1000);
	assert_int_equal(load(harness, 3, TABLE), -EBUSY);
	assert_said(harness, 3, "has lost its files");
}

static void a_reinstalled_node_does_not_start_alone_with_a_quorum_device(void **state)
{
	start_reinstalled_node_alone(*state, false);
}

static void nor_after_it_has_created_another_mirror(void **state)
{
	struct harness *harness = *state;
	struct engine *engine;
	uint32_t resume;

	start_reinstalled_node_alone(harness, false);
	engine = harness_node(harness, 3)->engine;
	harness->uuid = "LVM-another-log";
	assert_int_equal(load(harness, 3, "131072 clustered-core 1024 sync devices:5"), 0);
	resume = harness_send(harness, 3, ULOG_RESUME, LUID);
	machines[3].disks.shape.has_log = false;
	engine_disks_identified(engine, harness->now_ms, harness->uuid, 0, &machines[3].disks);
	harness_advance(harness, 1000);
	assert_int_equal(harness_answer(harness, 3, resume)->error, 0);
	harness->uuid = HARNESS_UUID;
	assert_int_equal(load(harness, 3, TABLE), -EBUSY);
}

/* The other nodes are up without clogd, as in a new cluster. */
static void start_reinstalled_daemon_first(struct harness *harness)
{
	start_on(harness, NODES);
	power_fails(harness);
	reinstall(3);
	harness_node(harness, 3)->starts = 0;
	harness_node(harness, 1)->up = harness_node(harness, 2)->up = true;
	boot(harness, 3, 0);
	wait_ms(harness, 10000);
}

static void nor_if_its_log_device_has_other_data(void **state)
{
	struct harness *harness = *state;

	start_reinstalled_daemon_first(harness);
	memset(harness_device(harness, HARNESS_DEVICE)->bytes, 'x', 512);
	assert_int_equal(load(harness, 3, TABLE), -EBUSY);
	assert_said(harness, 3, "has lost its files");
}

static void nor_without_a_log_device_unless_it_is_forced(void **state)
{
	static const char table[] = "131072 clustered-core 1024 devices:5";
	struct harness *harness = *state;

	start_reinstalled_daemon_first(harness);
	assert_int_equal(load(harness, 3, table), -EBUSY);
	assert_said(harness, 3, "has lost its files");
	assert_int_equal(ask_start(harness, 3, 0, true).verdict, START_READY);
	assert_int_equal(load(harness, 3, table), 0);
}

static void a_first_daemon_starts_a_mirror_whose_log_device_is_blank(void **state)
{
	struct harness *harness = *state;

	start_reinstalled_daemon_first(harness);
	memset(harness_device(harness, HARNESS_DEVICE)->bytes, 0, 512);
	assert_int_equal(load(harness, 3, TABLE), 0);
}

static void nor_before_its_daemon_has_joined(void **state)
{
	struct harness *harness = *state;
	uint32_t seq;

	start_on(harness, NODES);
	power_fails(harness);
	reinstall(3);
	harness->settings.leaves_legs_alone = true;
	harness->hold_bus = true;
	harness_start(harness, 3);
	seq = harness_send_ctr(harness, 3, LUID, TABLE, false);
	harness_advance(harness, 20000);
	assert_int_equal(harness_answer(harness, 3, seq)->error, -EBUSY);
}

static void nor_if_only_the_other_nodes_change_legs(void **state)
{
	start_reinstalled_node_alone(*state, true);
}

/* With the log in memory, only the other daemons know that the mirror has been used. */
static void a_reinstalled_node_that_leaves_legs_alone_waits_for_other_daemons(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	start_on(harness, NODES);
	power_fails(harness);
	reinstall(3);
	harness->settings.leaves_legs_alone = true;
	harness_node(harness, 3)->starts = 0;
	harness_node(harness, 1)->up = true;
	boot(harness, 3, 0);
	engine_start_mirror(harness_node(harness, 3)->engine, harness->now_ms, HARNESS_UUID, 5, 0,
			    false, &result);
	assert_int_equal(result.verdict, START_WAITS);
	boot(harness, 1, 2);
	assert_int_equal(ask_start(harness, 3, 0, false).verdict, START_READY);
}

/* Node 1 may have been quorate alone, and have changed the legs. */
static void a_majority_waits_for_a_node_that_is_up_if_a_minority_can_be_quorate(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	power_fails(harness);
	harness->settings.minority_may_be_quorate = true;
	harness_node(harness, 1)->up = true;
	boot(harness, 2, 3);
	assert_int_equal(ask_start(harness, 3, 0, false).verdict, START_WAITS);
	boot(harness, 1, 0);
	assert_int_equal(ask_start(harness, 3, 0, false).verdict, START_READY);
}

static void fence_others(struct harness *harness, uint32_t survivor)
{
	wait_ms(harness, 2000);
	for (uint32_t node = 1; node <= NODES; node++)
		if (node != survivor)
			assert_int_equal(engine_fenced(harness_node(harness, survivor)->engine,
						       harness->now_ms, node),
					 0);
	wait_ms(harness, 2000);
}

/* With fencing and a quorum device. No node has the mirror, and node 1 survives the two others. */
static void survive_alone(struct harness *harness)
{
	start_on(harness, NODES);
	power_fails(harness);
	harness->settings.fencing = harness->settings.minority_may_be_quorate = true;
	boot(harness, 1, 2);
	boot(harness, 3, 0);
	harness_node_down(harness, 2);
	harness_node_down(harness, 3);
	fence_others(harness, 1);
}

static void a_survivor_starts_alone_and_so_does_a_node_that_has_met_it(void **state)
{
	struct harness *harness = *state;

	survive_alone(harness);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);
	boot(harness, 2, 0);
	harness_node_down(harness, 1);
	fence_others(harness, 2);
	assert_int_equal(start(harness, 2, TABLE), 0);
}

static void a_node_that_was_away_starts_alone_only_by_force(void **state)
{
	struct harness *harness = *state;

	survive_alone(harness);
	power_fails(harness);
	boot(harness, 2, 0);
	fence_others(harness, 2);
	assert_int_equal(ask_start(harness, 2, 0, false).verdict, START_REFUSED);
	assert_int_equal(load(harness, 2, TABLE), -EBUSY);
	assert_said(harness, 2, "it has no labels, so only nodes 1, 3 can tell");
	assert_int_equal(ask_start(harness, 2, 0, true).verdict, START_READY);
	assert_int_equal(start(harness, 2, TABLE), 0);
}

/* Node 1 may have given up a leg and the log device, and nobody is left who knows. */
static void all_nodes_prove_nothing_if_a_reinstalled_one_may_have_run_alone(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	survive_alone(harness);
	power_fails(harness);
	reinstall(1);
	harness_node(harness, 1)->starts = 0;
	boot(harness, 1, 2);
	boot(harness, 3, 0);
	result = ask_start(harness, 2, 0, false);
	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "has not used the mirror alone"));
	assert_int_equal(load(harness, 3, TABLE), -EBUSY);
	assert_int_equal(ask_start(harness, 2, 0, true).verdict, START_READY);
	assert_int_equal(start(harness, 3, TABLE), 0);
}

static void but_a_survivor_vouches_for_a_node_that_is_reinstalled_beside_it(void **state)
{
	struct harness *harness = *state;

	survive_alone(harness);
	reinstall(2);
	harness_node(harness, 2)->starts = 0;
	boot(harness, 2, 3);
	assert_int_equal(start(harness, 2, TABLE), 0);
}

static void lose_quorum_briefly(struct harness *harness, uint32_t node)
{
	harness_quorum(harness, node, QUORUM_NO);
	wait_ms(harness, 1000);
	harness_quorum(harness, node, QUORUM_YES);
	wait_ms(harness, 3000);
}

static void a_survivor_that_has_lost_quorum_needs_the_others(void **state)
{
	struct harness *harness = *state;

	survive_alone(harness);
	lose_quorum_briefly(harness, 1);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_REFUSED);
	boot(harness, 2, 3);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);
}

/* A quorum device can take its votes away and give them back without a new ring. */
static void set_quorum_in_one_ring(struct harness *harness, uint32_t node, enum quorum quorum)
{
	engine_quorum(harness_node(harness, node)->engine, harness->now_ms, quorum, 7, &node, 1);
	wait_ms(harness, 3000);
}

static void also_if_its_daemon_was_starting_then(void **state)
{
	struct harness *harness = *state;

	survive_alone(harness);
	set_quorum_in_one_ring(harness, 1, QUORUM_YES);
	assert_int_not_equal(machines[1].up_to_date_ring, 0);
	harness_leave(harness, 1);
	harness_start(harness, 1);
	set_quorum_in_one_ring(harness, 1, QUORUM_NO);
	set_quorum_in_one_ring(harness, 1, QUORUM_YES);
	fence_others(harness, 1);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_REFUSED);
}

/* No node uses it for a moment in each change of legs too. */
static void but_not_for_a_mirror_that_it_has_used_since(void **state)
{
	struct harness *harness = *state;

	survive_alone(harness);
	start_on(harness, 1);
	lose_quorum_briefly(harness, 1);
	stop(harness, 1);
	start_on(harness, 1);
	stop(harness, 1);
	lose_quorum_briefly(harness, 1);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_REFUSED);
}

/* Its log device may be blank, or it may have none. */
static void a_reinstalled_minority_does_not_take_the_cluster_for_new(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	start_on(harness, NODES);
	power_fails(harness);
	reinstall(3);
	harness->settings.configured_nodes = NODES;
	harness_node(harness, 3)->starts = 0;
	boot(harness, 3, 0);
	assert_int_equal(load(harness, 3, "131072 clustered-core 1024 devices:5"), -EBUSY);
	result = ask_start(harness, 3, 0, false);
	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "has lost its files"));
	assert_int_equal(ask_start(harness, 3, 0, true).verdict, START_READY);
}

static void a_mirror_that_only_shorter_tables_use_has_different_sizes(void **state)
{
	static const char longer[] = "196608 clustered-disk " HARNESS_DEVICE " 1024 devices:5";
	struct harness *harness = *state;

	start_on(harness, 2);
	harness_construct(harness, 2, LUID + 1, longer);
	harness_suspend(harness, 2, LUID);
	machines[2].disks.shape.size_sectors = 196608;
	(void)harness_send(harness, 2, ULOG_RESUME, LUID + 1);
	wait_ms(harness, 1000);
	harness_node_down(harness, 2);
	wait_ms(harness, 2000);
	assert_true(harness_log(harness, 1).sizes_differ);
	assert_int_equal(load(harness, 3, longer), 0);
}

static void reload_unnoticed(struct harness *harness, uint32_t node_count, unsigned int sectors)
{
	char table[128];

	(void)snprintf(table, sizeof(table), "%u clustered-disk " HARNESS_DEVICE " 1024 devices:5",
		       sectors);
	for (uint32_t node = 1; node <= node_count; node++) {
		harness_construct(harness, node, LUID + 1, table);
		harness_suspend(harness, node, LUID);
		/* Its helper cannot tell which disks the table has. */
		(void)harness_send(harness, node, ULOG_RESUME, LUID + 1);
		harness_run(harness);
		engine_disks_identified(harness_node(harness, node)->engine, harness->now_ms,
					HARNESS_UUID, -EIO, &machines[node].disks);
		machines[node].identifies = false;
		machines[node].disks.shape.size_sectors = sectors;
		wait_ms(harness, 1000);
	}
}

static void resize_unnoticed(struct harness *harness, uint32_t node_count, unsigned int sectors)
{
	start_on(harness, node_count);
	reload_unnoticed(harness, node_count, sectors);
	assert_int_equal(machines[1].set.shape.size_sectors, sectors);
	assert_false(harness_log(harness, 1).sizes_differ);
}

static void a_mirror_has_shrunk_when_all_nodes_use_shorter_tables(void **state)
{
	resize_unnoticed(*state, NODES, 65536);
}

static void a_node_without_the_mirror_does_not_keep_it_from_shrinking(void **state)
{
	resize_unnoticed(*state, NODES - 1, 65536);
}

/* After a partition, a suspended table looks just like none. */
static void a_former_user_keeps_it_from_shrinking(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	harness_suspend(harness, NODES, LUID);
	harness_ask(harness, NODES, ULOG_DTR, LUID);
	reload_unnoticed(harness, NODES - 1, 65536);
	assert_int_equal(machines[1].set.shape.size_sectors, 131072);
}

/* Otherwise its legs would count as complete as soon as a node with a shorter table has resynced its part. */
static void a_mirror_is_as_large_as_the_longest_table_in_use(void **state)
{
	resize_unnoticed(*state, NODES, 196608);
}

/* Otherwise the legs would count as complete with the shorter table, and the other node might then read a blank part. */
static void a_mirror_does_not_shrink_while_a_longer_table_is_suspended(void **state)
{
	struct harness *harness = *state;

	start_on(harness, 1);
	harness_suspend(harness, 1, LUID);
	machines[2].disks.shape.size_sectors = 65536;
	assert_int_equal(
		start(harness, 2, "65536 clustered-disk " HARNESS_DEVICE " 1024 devices:5"), 0);
	wait_ms(harness, 2000);
	assert_int_equal(machines[2].set.shape.size_sectors, 131072);
	assert_true(harness_log(harness, 2).sizes_differ);
}

/* Node 1 cannot attach, so only its own daemon knows of its table. */
static void nor_while_a_longer_table_waits_to_be_attached(void **state)
{
	struct harness *harness = *state;

	harness_construct(harness, 1, LUID, TABLE);
	harness_node(harness, 1)->disk_hangs = true;
	(void)harness_send(harness, 1, ULOG_RESUME, LUID);
	wait_ms(harness, 1000);
	machines[2].disks.shape.size_sectors = 65536;
	assert_int_equal(
		start(harness, 2, "65536 clustered-disk " HARNESS_DEVICE " 1024 devices:5"), 0);
	wait_ms(harness, 2000);
	assert_int_equal(machines[2].set.shape.size_sectors, 131072);
	assert_true(harness_log(harness, 2).sizes_differ);
}

/* A node that has read the labels before the mirror grew starts with the former size. */
static void a_labelled_mirror_never_shrinks(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	for (uint32_t node = 1; node <= NODES; node++) {
		harness_construct(harness, node, LUID + 1,
				  "65536 clustered-disk " HARNESS_DEVICE
				  " 1024 labelled devices:5");
		harness_suspend(harness, node, LUID);
		machines[node].disks.shape.size_sectors = 65536;
	}
	for (uint32_t node = 1; node <= NODES; node++) {
		(void)harness_send(harness, node, ULOG_RESUME, LUID + 1);
		wait_ms(harness, 1000);
		assert_int_equal(machines[1].set.shape.size_sectors, 131072);
	}
}

/* Otherwise clogctl would make no other table for it, and the other nodes would wait for it at each change of legs. */
static void a_table_that_was_never_accepted_holds_no_disks_after_a_partition(void **state)
{
	struct harness *harness = *state;

	power_fails(harness);
	harness->settings.fencing = true;
	boot(harness, 1, 2);
	boot(harness, 3, 0);
	start_on(harness, 2);
	give_disks(3, "naa.b", "naa.a");
	assert_int_equal(start(harness, 3, TABLE), -EINVAL);
	(void)harness_get_work(harness, 3, LUID);
	harness_suspend(harness, 3, LUID);
	harness_cut_off(harness, 3);
	wait_ms(harness, 1000);
	harness_heal(harness);
	wait_ms(harness, 1000);
	assert_false(ask_start(harness, 3, 0, false).used_here);
}

/* Node 3 has given node 2 quorum. It may have changed the legs with node 1, before both were fenced. */
static void a_minority_of_daemons_waits_for_a_node_that_is_up(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	power_fails(harness);
	harness->settings.configured_nodes = NODES;
	harness->settings.fencing = true;
	boot(harness, 2, 0);
	for (uint32_t node = 1; node <= NODES; node += 2)
		assert_int_equal(
			engine_fenced(harness_node(harness, 2)->engine, harness->now_ms, node), 0);
	wait_ms(harness, 2000);
	harness_node(harness, 3)->up = true;
	harness_quorum(harness, 2, QUORUM_YES);
	wait_ms(harness, 20000);
	assert_int_equal(ask_start(harness, 2, 0, false).verdict, START_WAITS);
	boot(harness, 3, 0);
	assert_int_equal(ask_start(harness, 2, 0, false).verdict, START_READY);
}

/* Node 1 has only met node 2, which is down. It gets quorum from node 3, whose daemon has not joined. */
static void start_with_vote_of_stranger(struct harness *harness, bool fencing)
{
	power_fails(harness);
	for (uint32_t node = 1; node <= NODES; node++) {
		reinstall(node);
		harness_node(harness, node)->starts = 0;
	}
	harness->settings.configured_nodes = NODES;
	harness->settings.fencing = fencing;
	boot(harness, 1, 0);
	boot(harness, 2, 0);
	start_on(harness, 2);
	harness_node_down(harness, 2);
	harness_node_down(harness, 1);
	machines[1].unmet = 3;
	boot(harness, 1, 0);
	harness_node(harness, 3)->up = true;
	harness_quorum(harness, 1, QUORUM_YES);
}

/* Node 3 may have changed the legs with node 2, while node 1 was down. */
static void and_for_a_moment_for_one_that_it_has_never_met(void **state)
{
	struct harness *harness = *state;

	start_with_vote_of_stranger(harness, false);
	wait_ms(harness, 2000);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_WAITS);
	wait_ms(harness, 8000);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);
}

static void and_for_one_that_is_not_fenced_yet(void **state)
{
	struct harness *harness = *state;

	start_with_vote_of_stranger(harness, true);
	wait_ms(harness, 20000);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_WAITS);
	assert_int_equal(engine_fenced(harness_node(harness, 1)->engine, harness->now_ms, 2), 0);
	wait_ms(harness, 1000);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);
}

static void a_reinstalled_node_is_no_witness(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	lose_first_leg_and_memory(harness);
	assert_int_equal(load(harness, 3, TABLE), -EBUSY);
	assert_said(harness, 3, "only node 2 can tell which leg is the newest");
	/* What it has learnt from node 3 does not make it one. */
	power_fails(harness);
	boot(harness, 1, 3);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_REFUSED);
	boot(harness, 2, 0);
	result = ask_start(harness, 1, 0, false);
	assert_int_equal(result.verdict, START_READY);
	assert_int_equal(result.first_leg, 1);
	/* Now it is. */
	power_fails(harness);
	boot(harness, 1, 3);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);
}

/* The labels that a node reads have the record of node 2, which knows best. */
static void learn_label(struct harness *harness, uint32_t node, bool is_proof)
{
	struct bytes_reader reader;
	struct legs_entry entry;

	bytes_reader_init(&reader, machines[2].record.data, machines[2].record.size);
	legs_entry_decode(&reader, &entry);
	assert_true(bytes_reader_done(&reader));
	engine_learn_label(harness_node(harness, node)->engine, harness->now_ms, HARNESS_UUID,
			   &machines[2].set, &entry, is_proof);
}

static void labels_that_prove_the_legs_need_no_witnesses(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	lose_first_leg_and_memory(harness);
	learn_label(harness, 1, false);
	result = ask_start(harness, 1, 0, false);
	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "'clogctl up --force " HARNESS_UUID "'"));
	learn_label(harness, 1, true);
	result = ask_start(harness, 1, 0, false);
	assert_int_equal(result.verdict, START_READY);
	assert_int_equal(result.first_leg, 1);
	/* The others are told, but the proof is this node's, and does not last. */
	wait_ms(harness, 61000);
	assert_int_equal(ask_start(harness, 3, 0, false).first_leg, 1);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_REFUSED);
}

/* A change reached the labels, a second one only the nodes, and the power failed before a table had either. */
static void labels_prove_a_further_change_that_trusts_no_other_disk(void **state)
{
	struct harness *harness = *state;
	struct bytes_reader reader;
	struct legs_entry label;
	struct legs_entry later;

	lose_first_leg_and_memory(harness);
	bytes_reader_init(&reader, machines[2].record.data, machines[2].record.size);
	legs_entry_decode(&reader, &label);
	label.previous_id = 5;
	for (uint8_t place = 0; place <= 1; place++) {
		struct engine *engine = harness_node(harness, 1)->engine;

		later = label;
		later.epoch += 1U + place;
		later.layout.devices_id += 1U + place;
		later.layout.places[0] = place;
		engine_learn_label(engine, harness->now_ms, HARNESS_UUID, &machines[2].set, &later,
				   false);
		engine_learn_label(engine, harness->now_ms, HARNESS_UUID, &machines[2].set, &label,
				   true);
		assert_int_equal(ask_start(harness, 1, 0, false).verdict,
				 place == label.layout.places[0] ? START_READY : START_REFUSED);
	}
}

/* The second leg is absent, and may have been used alone. Node 2 remembers the mirror, but may have been down then. */
static void labels_that_leave_doubt_need_nodes_that_have_used_the_mirror(void **state)
{
	struct harness *harness = *state;
	struct engine_start result;

	for (uint32_t node = 1; node <= NODES; node++)
		give_disks(node, "label.0123456789abcdef0123456789abcdef", "naa.b");
	start_on(harness, NODES);
	power_fails(harness);
	reinstall(1);
	boot(harness, 1, 2);
	boot(harness, 3, 0);
	learn_label(harness, 1, false);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);

	power_fails(harness);
	reinstall(3);
	boot(harness, 1, 2);
	boot(harness, 3, 0);
	learn_label(harness, 1, false);
	result = ask_start(harness, 1, 2, false);
	assert_int_equal(result.verdict, START_REFUSED);
	assert_non_null(strstr(result.reason, "too few nodes remember"));
}

/* None of its disks has a label, so its definition never proves anything. */
static void an_adopted_mirror_starts_after_a_power_failure(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	power_fails(harness);
	boot(harness, 1, 2);
	boot(harness, 3, 0);
	learn_label(harness, 1, false);
	assert_int_equal(ask_start(harness, 1, 0, false).verdict, START_READY);
}

static void an_administrator_may_go_on_without_witnesses(void **state)
{
	struct harness *harness = *state;

	lose_first_leg_and_memory(harness);
	assert_int_equal(ask_start(harness, 3, 0, true).verdict, START_READY);
	assert_int_equal(load(harness, 1, TABLE), 0);
}

static void give_second_leg(struct harness *harness, const char *on_first, const char *on_others)
{
	for (uint32_t node = 1; node <= NODES; node++) {
		give_disks(node, "naa.a", node == 1 ? on_first : on_others);
		engine_leg_failed(harness_node(harness, node)->engine, harness->now_ms,
				  HARNESS_UUID);
	}
	wait_ms(harness, 20000);
}

static void use_agreed_legs(struct harness *harness)
{
	struct bytes_reader reader;
	struct legs_entry entry;
	char table[128];

	bytes_reader_init(&reader, machines[1].record.data, machines[1].record.size);
	legs_entry_decode(&reader, &entry);
	snprintf(table, sizeof(table), "131072 clustered-disk " HARNESS_DEVICE " 1024 devices:%u",
		 entry.layout.devices_id);
	for (uint32_t node = 1; node <= NODES; node++) {
		harness_send_ctr(harness, node, LUID + 1, table, false);
		harness_send(harness, node, ULOG_PRESUSPEND, LUID);
		harness_send(harness, node, ULOG_POSTSUSPEND, LUID);
		wait_ms(harness, 1000);
	}
	for (uint32_t node = 1; node <= NODES; node++) {
		machines[node].table_id = entry.layout.devices_id;
		harness_send(harness, node, ULOG_RESUME, LUID + 1);
	}
	wait_ms(harness, 1000);
}

static void a_stranger_replaces_a_leg_only_if_all_have_it(void **state)
{
	struct harness *harness = *state;

	start_on(harness, NODES);
	give_second_leg(harness, "naa.x", "naa.b");
	assert_true(harness_log(harness, 2).degraded);
	assert_int_equal(harness_log(harness, 2).missed, 0);
	use_agreed_legs(harness);
	give_second_leg(harness, "naa.x", "naa.y");
	machines[3].obstacle = OBSTACLE_DATA;
	give_second_leg(harness, "naa.x", "naa.x");
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.b"), 1);

	machines[3].obstacle = OBSTACLE_NONE;
	wait_ms(harness, 10000);
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.x"), 1);
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.b"), -1);
	assert_int_equal(harness_log(harness, 2).missed, 128);
}

static void a_resume_is_answered_although_the_helper_hangs(void **state)
{
	struct harness *harness = *state;
	uint32_t seq;

	machines[1].is_silent = true;
	assert_int_equal(load(harness, 1, TABLE), 0);
	seq = harness_send(harness, 1, ULOG_RESUME, LUID);
	wait_ms(harness, 9000);
	assert_false(harness_is_answered(harness, 1, seq));
	wait_ms(harness, 2000);
	assert_int_equal(harness_answer(harness, 1, seq)->error, 0);
	machines[1].is_silent = false;
	wait_ms(harness, 1000);
	assert_int_equal(disk_set_place_of(&machines[2].set, "naa.b"), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(exchanged_legs_are_refused_and_suspended),
		TEST(a_new_daemon_refuses_the_same_table_again),
		TEST(of_two_first_tables_that_differ_one_is_refused),
		TEST(a_disk_exchanged_while_all_were_down_is_refused),
		TEST(other_kinds_of_identity_are_accepted_and_remembered),
		TEST(force_vouches_for_foreign_disks),
		TEST(larger_sectors_are_refused),
		TEST(a_node_joins_only_with_the_size_in_use),
		TEST(a_table_is_replaced_by_one_of_its_size),
		TEST(a_former_number_is_refused_unless_it_says_sync),
		TEST(a_node_that_lacks_a_disk_has_it_taken_out_of_use),
		TEST(a_node_without_a_table_gives_up_its_unused_disks),
		TEST(a_node_that_is_overruled_later_gets_the_disks_too),
		TEST(absent_disks_are_not_taken_back_on_old_views),
		TEST(a_former_table_reconnects_without_the_log_device),
		TEST(a_loaded_table_that_reconnects_is_not_attached),
		TEST(a_replaced_table_that_reconnects_leaves_the_live_one_attached),
		TEST(a_node_says_unasked_that_it_can_save_again),
		TEST(a_node_that_joins_does_not_redefine_the_spare),
		TEST(one_node_of_three_cannot_prove_a_leg_without_the_log),
		TEST(a_mirror_is_as_large_as_the_longest_table_in_use),
		TEST(a_labelled_mirror_never_shrinks),
		TEST(a_mirror_does_not_shrink_while_a_longer_table_is_suspended),
		TEST(nor_while_a_longer_table_waits_to_be_attached),
		TEST(a_minority_of_daemons_waits_for_a_node_that_is_up),
		TEST(and_for_a_moment_for_one_that_it_has_never_met),
		TEST(and_for_one_that_is_not_fenced_yet),
		TEST(a_table_that_was_never_accepted_holds_no_disks_after_a_partition),
		TEST(a_reinstalled_node_is_no_witness),
		TEST(a_reinstalled_node_does_not_start_alone_with_a_quorum_device),
		TEST(nor_after_it_has_created_another_mirror),
		TEST(a_node_that_failed_to_save_still_knows_whom_to_ask),
		TEST(also_a_node_that_only_corosync_names),
		TEST(but_asks_no_node_that_was_removed),
		TEST(an_upgraded_node_asks_those_that_the_older_version_has_met),
		TEST(but_none_that_was_removed_before_the_upgrade),
		TEST(a_node_is_no_longer_asked_once_it_is_removed),
		TEST(a_node_that_has_left_is_forgotten_with_its_entry),
		TEST(but_not_before_it_is_fenced_if_it_had_the_mirror),
		TEST(nor_if_only_the_other_nodes_change_legs),
		TEST(a_majority_waits_for_a_node_that_is_up_if_a_minority_can_be_quorate),
		TEST(a_reinstalled_minority_does_not_take_the_cluster_for_new),
		TEST(a_survivor_starts_alone_and_so_does_a_node_that_has_met_it),
		TEST(a_node_that_was_away_starts_alone_only_by_force),
		TEST(all_nodes_prove_nothing_if_a_reinstalled_one_may_have_run_alone),
		TEST(but_a_survivor_vouches_for_a_node_that_is_reinstalled_beside_it),
		TEST(a_survivor_that_has_lost_quorum_needs_the_others),
		TEST(also_if_its_daemon_was_starting_then),
		TEST(but_not_for_a_mirror_that_it_has_used_since),
		TEST(a_reinstalled_node_that_leaves_legs_alone_waits_for_other_daemons),
		TEST(nor_if_its_log_device_has_other_data),
		TEST(nor_without_a_log_device_unless_it_is_forced),
		TEST(a_first_daemon_starts_a_mirror_whose_log_device_is_blank),
		TEST(nor_before_its_daemon_has_joined),
		TEST(a_mirror_that_only_shorter_tables_use_has_different_sizes),
		TEST(a_mirror_has_shrunk_when_all_nodes_use_shorter_tables),
		TEST(a_node_without_the_mirror_does_not_keep_it_from_shrinking),
		TEST(a_former_user_keeps_it_from_shrinking),
		TEST(a_new_daemon_leaves_a_table_with_wrong_disks_suspended),
		TEST(a_node_that_has_lost_all_disks_does_not_adopt_a_stranger),
		TEST(labels_that_prove_the_legs_need_no_witnesses),
		TEST(labels_prove_a_further_change_that_trusts_no_other_disk),
		TEST(labels_that_leave_doubt_need_nodes_that_have_used_the_mirror),
		TEST(an_adopted_mirror_starts_after_a_power_failure),
		TEST(an_administrator_may_go_on_without_witnesses),
		TEST(a_stranger_replaces_a_leg_only_if_all_have_it),
		TEST(a_resume_is_answered_although_the_helper_hangs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
