/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/mirror_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/unit.h"

#include "cluster/state/label/label.h"

struct machine machines[NODES + 1];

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
		      const struct legs_layout *layout, struct legs_orders orders)
{
	(void)uuid, (void)configured_id, (void)layout, (void)orders;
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

static void port_prefer(void *context, const char *uuid, int place)
{
	(void)uuid;
	machine_of(context)->preferred = place < 0 ? 0 : PLACE_BIT(place);
}

static void port_use(void *context, const char *uuid, uint32_t configured_id,
		     const struct legs_layout *layout)
{
	(void)uuid, (void)configured_id, (void)layout;
	machine_of(context)->uses = true;
}

static void port_keep_set(void *context, const struct saved *saved)
{
	uint32_t node;

	disk_set_free(&machine_of(context)->set);
	assert_true(disk_set_load(saved->bytes, saved->size, &machine_of(context)->set, &node));
}

static void port_keep_legs(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct machine *machine = machine_of(context);
	struct bytes_reader reader;

	(void)uuid;
	machine->entry = (struct legs_entry){0};
	bytes_reader_init(&reader, bytes, size);
	if (size)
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

static void port_save(void *context, const struct saved *saved)
{
	if (saved->kind == SAVED_LEGS)
		port_keep_legs(context, saved->uuid, saved->bytes, saved->size);
	if (saved->kind == SAVED_DISK_SET)
		port_keep_set(context, saved);
	harness_save(context, saved);
}

static void add_ports(struct engine_ports *ports)
{
	if (machine_of(ports->context)->has_cache)
		harness_add_caches(ports);
	ports->look_at_legs = port_look;
	ports->change_legs = port_change;
	ports->use_legs = port_use;
	ports->prefer_leg = port_prefer;
	ports->save = port_save;
	ports->identify_disks = port_identify;
	ports->prepare = port_prepare;
}

static struct disk_list disks_of(const struct machine *machine)
{
	struct disk_list list = {
		.shape = {.devices_id = 5, .count = 2, .has_log = true, .size_sectors = SECTORS},
		.ids = {"naa.a", "naa.b", [LEGS_LOG_PLACE] = "naa.log"}};

	if (machine->has_log_on_legs) {
		list.shape.size_sectors = LARGE_REGIONS * (SECTORS / REGIONS);
		strcpy(list.ids[0], FIRST_LEG_ID);
		strcpy(list.ids[1], SECOND_LEG_ID);
		label_make_stand_in(HARNESS_UUID, list.ids[LEGS_LOG_PLACE]);
	}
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

	harness_device(harness, "254:9")->is_stand_in = machines[node].has_log_on_legs;
	if (!layout->log_in_memory)
		(void)snprintf(log, sizeof(log), "clustered-disk %s",
			       strcmp(disks.ids[LEGS_LOG_PLACE], "naa.log") ? "254:9"
									    : HARNESS_DEVICE);
	(void)snprintf(table, sizeof(table), "%llu %s 1024 %s%sdevices:%u",
		       (unsigned long long)disks.shape.size_sectors, log, word,
		       machines[node].is_labelled ? "labelled " : "", layout->devices_id);
	harness_construct(harness, node, luid, table);
	machines[node].loaded_id = layout->devices_id;
}

static void answer_helper(struct harness *harness, uint32_t node)
{
	struct machine *machine = &machines[node];
	struct engine *engine = harness_node(harness, node)->engine;
	struct machine asked = *machine;
	struct legs_sight sight = {.table_id = machine->table_id,
				   .failing = machine->failing | machine->small,
				   .unfit = machine->small,
				   .replaced = machine->replaced,
				   .disks = disks_of(machine)};

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (machine->small & PLACE_BIT(place))
			sight.obstacles[place] = OBSTACLE_SMALL;
	sight.configured = sight.disks.shape.count;
	sight.spares = sight.disks.shape.spares;
	machine->identifies = machine->looks = machine->changes = machine->uses = false;
	if (asked.identifies)
		engine_disks_identified(engine, harness->now_ms, HARNESS_UUID, 0, &sight.disks);
	if (asked.looks)
		engine_legs_seen(engine, harness->now_ms, HARNESS_UUID,
				 machine->luid ? 0 : DEVICE_GONE, &sight);
	if (asked.changes && (!machine->luid || asked.layout.devices_id == machine->table_id)) {
		engine_legs_changed(engine, harness->now_ms, HARNESS_UUID,
				    machine->luid ? 0 : DEVICE_GONE, 0);
	} else if (asked.changes && (legs_places_in_use(&asked.layout) & machine->refused)) {
		engine_legs_changed(engine, harness->now_ms, HARNESS_UUID, -EINVAL, 0);
	} else if (asked.changes) {
		/* A table that was loaded and never used makes way. */
		if (machine->loaded_id && machine->loaded_id != machine->table_id)
			(void)harness_ask(harness, node, ULOG_DTR, machine->luid + 1);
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

void cluster_wait_ms(struct harness *harness, uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += 100) {
		for (uint32_t node = 1; node <= NODES; node++)
			if (harness_node(harness, node)->engine) {
				if (!machines[node].is_stuck)
					answer_helper(harness, node);
				answer_proposal(harness, node);
			}
		harness_run(harness);
		harness_advance(harness, 100);
	}
}

void cluster_start_mirror(struct harness *harness, uint32_t node)
{
	struct machine *machine = &machines[node];
	struct legs_layout layout = machine->entry.epoch ? machine->entry.layout
							 : (struct legs_layout){.devices_id = 5};

	machine->luid = 0x1000;
	machine->table_id = layout.devices_id;
	construct(harness, node, machine->luid, &layout, machine->entry.epoch ? "" : "nosync ");
	(void)harness_send(harness, node, ULOG_RESUME, machine->luid);
	cluster_wait_ms(harness, 1000);
}

static void recall(struct harness_node *node)
{
	const struct machine *machine = &machines[node->id];

	if (!machine->entry.epoch)
		return;
	harness_recall_disk_set(node->engine, HARNESS_UUID, &machine->set);
	harness_recall_legs(node->engine, &machine->entry);
}

void cluster_power_cycle(struct harness *harness)
{
	for (uint32_t node = 1; node <= NODES; node++) {
		struct harness_node *it = harness_node(harness, node);

		harness_node_down(harness, node);
		memset(it->memory, 0, sizeof(it->memory));
		it->live_table = machines[node].luid = 0;
	}
	harness_run(harness);
	for (uint32_t node = 1; node <= NODES; node++)
		harness_start(harness, node);
	cluster_wait_ms(harness, 2000);
	for (uint32_t node = 1; node <= NODES; node++)
		cluster_start_mirror(harness, node);
}

struct harness *cluster_start(uint32_t count, bool leaves_legs_alone)
{
	struct harness *harness = harness_new_stopped(NODES, NULL);

	harness->add_ports = add_ports;
	harness->recall = recall;
	harness->settings.leaves_legs_alone = leaves_legs_alone;
	for (uint32_t node = 1; node <= NODES; node++)
		harness_start(harness, node);
	harness_run(harness);
	for (uint32_t node = 1; node <= count; node++)
		cluster_start_mirror(harness, node);
	cluster_wait_ms(harness, 2000);
	return harness;
}

void cluster_end(struct harness *harness)
{
	for (uint32_t node = 1; node <= NODES; node++)
		disk_set_free(&machines[node].set);
	memset(machines, 0, sizeof(machines));
	harness_free(harness);
}

void cluster_assert_legs(uint32_t configured_id, const char *legs)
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

uint64_t cluster_resync(struct harness *harness)
{
	uint64_t regions = harness_recover(harness, 1, machines[1].luid);

	cluster_wait_ms(harness, 3000);
	return regions;
}
