/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Legs fail and come back: all nodes change to the same ones, and only what a leg missed is copied to it. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_status.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/state/record/mirror_record.h"
#include "cluster/state/record/wire_legs.h"
#include "cluster/state/wire/wire.h"
#include "common/memory.h"
#include "tests/lib/engine_harness.h"

#define NODES      3
#define REGIONS    128
#define CONFIGURED 5
#define LEGS       2
#define MISSED     9 /* a region that is written while a leg fails */
#define LOG_FAILS  (1U << LEGS_LOG_PLACE)

static const char DISK[] = "clustered-disk " HARNESS_DEVICE;
static const char *const types[] = {"clustered-core", DISK};

enum call { LOOK, CHANGE, USE, FIND };

/* A helper that was asked, and has not answered yet. */
struct job {
	struct job *next;
	enum call call;
	uint32_t node;
	uint32_t configured_id;
	bool has_layout;
	struct legs_layout layout;
	uint16_t offline;
};

/* What the helpers and kernels of the nodes have. */
static struct {
	struct harness *harness;
	const char *type;
	struct job *first, **last;
	struct machine {
		uint16_t failing, errors;
		uint16_t replaced;           /* other disks are there now */
		enum disk_obstacle obstacle; /* on the second leg */
		uint8_t spares;              /* in the administrator's table */
		uint64_t luid, loaded_luid;
		uint32_t table_id, loaded_id;
		struct legs_layout layout, loaded;
		bool suspended;
		bool suspended_by_hand;
		bool has_old_log_number; /* in its live table: the log device has another one now */
		unsigned int looks, changes;
		uint16_t touched; /* legs that a look read from or wrote to */
		/* On its disk. */
		uint8_t kept[128];
		size_t kept_size;
	} machines[NODES + 1];
	uint64_t last_luid;
	bool forgets_uses;   /* daemons die before they have the new tables used */
	unsigned int forgot; /* how often a daemon forgot what a leg that is back has missed */
	uint32_t unchanged;  /* a node whose table nobody changes */
	bool busy;           /* somebody else is about all devices */
	const char *cause;   /* of that; NULL: somebody else changes the device */
	const char *step;    /* changes hang in that step; NULL: they do not */
	int look_error;
	unsigned int growth; /* regions that new tables have beyond REGIONS */
	bool is_labelled;
} lab;

/* Of all tables. */
static const unsigned int region_sectors = 1024;

static void queue(struct harness_node *node, enum call call, uint32_t configured_id,
		  const struct legs_layout *layout, uint16_t offline)
{
	struct job *job = memory_new(1, sizeof(*job));

	*job = (struct job){.call = call,
			    .node = node->id,
			    .configured_id = configured_id,
			    .has_layout = layout != NULL,
			    .offline = offline};
	if (layout)
		job->layout = *layout;
	*lab.last = job;
	lab.last = &job->next;
}

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	(void)uuid;
	queue(context, LOOK, configured_id, layout, orders.offline);
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	(void)uuid;
	if (!lab.step)
		queue(context, CHANGE, configured_id, layout, 0);
}

static const char *port_describe_change(void *context, const char *uuid)
{
	(void)context;
	(void)uuid;
	return lab.step;
}

static void port_use(void *context, const char *uuid, uint32_t configured_id,
		     const struct legs_layout *layout)
{
	(void)uuid;
	queue(context, USE, configured_id, layout, 0);
}

static void port_find_live(void *context, const char *uuid)
{
	(void)uuid;
	queue(context, FIND, 0, NULL, 0);
}

static bool is_returning(const void *bytes, size_t size)
{
	struct bytes_reader reader;
	struct legs_entry entry;

	bytes_reader_init(&reader, bytes, size);
	legs_entry_decode(&reader, &entry);
	return bytes_reader_done(&reader) && entry.returning;
}

/* After a power failure of all nodes only the log device tells what such a leg lacks. */
static void check_forgets(const struct machine *machine, const void *bytes, size_t size)
{
	if (!is_returning(machine->kept, machine->kept_size) || is_returning(bytes, size))
		return;
	lab.forgot++;
	if (lab.type == DISK)
		assert_false(harness_device_is_clean(harness_device(lab.harness, HARNESS_DEVICE),
						     MISSED));
}

static void port_keep(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct machine *machine = &lab.machines[((struct harness_node *)context)->id];

	(void)uuid;
	assert_true(size <= sizeof(machine->kept));
	check_forgets(machine, bytes, size);
	if (size)
		memcpy(machine->kept, bytes, size);
	machine->kept_size = size;
}

static void port_save(void *context, const struct saved *saved)
{
	if (saved->kind == SAVED_LEGS)
		port_keep(context, saved->uuid, saved->bytes, saved->size);
	harness_save(context, saved);
}

static void add_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->change_legs = port_change;
	ports->use_legs = port_use;
	ports->describe_change = port_describe_change;
	ports->save = port_save;
}

static void add_all_ports(struct engine_ports *ports)
{
	add_ports(ports);
	ports->find_live = port_find_live;
}

static const char *constructor(uint32_t id, bool log_in_memory, char text[128])
{
	int length = snprintf(text, 128, "%u %s %u%s", (REGIONS + lab.growth) * region_sectors,
			      log_in_memory ? "clustered-core" : lab.type, region_sectors,
			      lab.is_labelled ? " labelled" : "");

	if (id)
		(void)snprintf(text + length, 128 - (size_t)length, " devices:%u", id);
	return text;
}

static void change_table(struct machine *machine, const struct job *job)
{
	char text[128];

	machine->changes++;
	machine->loaded_id = job->has_layout ? job->layout.devices_id : machine->table_id;
	machine->loaded = job->has_layout ? job->layout : machine->layout;
	machine->loaded_luid = ++lab.last_luid;
	harness_construct(lab.harness, job->node, machine->loaded_luid,
			  constructor(machine->loaded_id, machine->loaded.log_in_memory, text));
	if (!machine->suspended)
		harness_suspend(lab.harness, job->node, machine->luid);
	machine->suspended = true;
}

static void drop_former_table(struct machine *machine, uint32_t node)
{
	harness_ask(lab.harness, node, ULOG_DTR, machine->luid);
	machine->luid = machine->loaded_luid;
	machine->table_id = machine->loaded_id;
	machine->layout = machine->loaded;
	machine->errors = 0;
	machine->suspended = machine->has_old_log_number = false;
}

/* Before the RESUME is answered the daemon may ask whether the device is live: it is not. */
static void answer_searches(uint32_t node)
{
	struct job **at = &lab.first;

	while (*at) {
		struct job *job = *at;

		if (job->call != FIND || job->node != node) {
			at = &job->next;
			continue;
		}
		*at = job->next;
		free(job);
		engine_live_found(harness_node(lab.harness, node)->engine, lab.harness->now_ms,
				  HARNESS_UUID, 0);
	}
	lab.last = at;
	harness_run(lab.harness);
}

static void use_table(struct machine *machine, uint32_t node)
{
	uint32_t resume = harness_send(lab.harness, node, ULOG_RESUME, machine->loaded_luid);

	harness_run(lab.harness);
	answer_searches(node);
	/* The request starts over once its disks are identified. */
	if (!harness_is_answered(lab.harness, node, resume))
		answer_searches(node);
	assert_int_equal(harness_answer(lab.harness, node, resume)->error, 0);
	drop_former_table(machine, node);
}

static void run_job(const struct job *job)
{
	struct machine *machine = &lab.machines[job->node];
	struct engine *engine = harness_node(lab.harness, job->node)->engine;
	struct legs_sight sight = {.table_id = machine->table_id,
				   .configured = LEGS + machine->spares,
				   .spares = machine->spares,
				   .failing = machine->failing & (uint16_t)~job->offline,
				   .errors = machine->errors,
				   .is_changing = machine->suspended,
				   .replaced = machine->replaced,
				   .obstacles[1] = machine->obstacle};
	uint32_t ready_id = 0;

	if (!engine || (job->call == USE && lab.forgets_uses) ||
	    (job->call == CHANGE && job->node == lab.unchanged))
		return;
	if (job->call == FIND) {
		engine_live_found(engine, lab.harness->now_ms, HARNESS_UUID,
				  !machine->suspended && !machine->suspended_by_hand);
		return;
	}
	if (job->call == CHANGE || job->call == USE)
		engine_note_change_cause(engine, HARNESS_UUID,
					 lab.busy && lab.cause ? lab.cause : "");
	if (job->call == CHANGE && lab.busy) {
		engine_legs_changed(engine, lab.harness->now_ms, HARNESS_UUID, -EBUSY, 0);
		return;
	}
	if (job->call == CHANGE &&
	    (machine->failing & LOG_FAILS || (machine->has_old_log_number && !job->has_layout)) &&
	    !(job->has_layout ? job->layout : machine->layout).log_in_memory) {
		engine_legs_changed(engine, lab.harness->now_ms, HARNESS_UUID, -EINVAL, 0);
		return;
	}
	if (job->call == LOOK) {
		machine->looks++;
		machine->touched |= (uint16_t)~job->offline;
		engine_legs_seen(engine, lab.harness->now_ms, HARNESS_UUID, lab.look_error, &sight);
		return;
	}
	if (job->call == CHANGE && job->has_layout && job->layout.devices_id == machine->table_id &&
	    !machine->suspended && !machine->has_old_log_number) {
		engine_legs_changed(engine, lab.harness->now_ms, HARNESS_UUID, 0, 0);
		return;
	}
	if (job->call == CHANGE) {
		change_table(machine, job);
		ready_id = machine->loaded_id;
	} else {
		use_table(machine, job->node);
	}
	engine_legs_changed(engine, lab.harness->now_ms, HARNESS_UUID, 0, ready_id);
}

/* Until nobody has anything to do. */
/* Returns NULL when there is none; the caller frees it. */
static struct job *next_job(void)
{
	struct job *job = lab.first;

	if (job) {
		lab.first = job->next;
		if (!lab.first)
			lab.last = &lab.first;
	}
	return job;
}

static void settle(void)
{
	struct job *job;

	harness_run(lab.harness);
	for (unsigned int count = 0; (job = next_job()); count++) {
		assert_in_range(count, 0, 1000); /* or tables are changed without end */
		run_job(job);
		free(job);
		harness_run(lab.harness);
	}
}

/* For a test whose tables its machines do not know. */
static void discard_jobs(void)
{
	struct job *job;

	while ((job = next_job()))
		free(job);
}

static void wait_ms(uint64_t ms)
{
	for (uint64_t passed = 0; passed < ms; passed += 250) {
		harness_advance(lab.harness, 250);
		for (uint32_t node = 1; node <= NODES; node++)
			if (lab.machines[node].suspended || lab.busy)
				harness_end_wakeup(lab.harness, node, -EBUSY);
		settle();
	}
}

static void start_with_ports(const char *type, uint32_t table_id,
			     void (*add)(struct engine_ports *ports))
{
	char text[128];

	memset(&lab, 0, sizeof(lab));
	lab.type = type;
	lab.last = &lab.first;
	lab.harness = harness_new_stopped(NODES, NULL);
	lab.harness->add_ports = add;
	for (uint32_t node = 1; node <= NODES; node++)
		harness_start(lab.harness, node);
	harness_run(lab.harness);
	for (uint32_t node = 1; node <= NODES; node++) {
		struct machine *machine = &lab.machines[node];

		machine->luid = ++lab.last_luid;
		machine->table_id = table_id;
		harness_activate(lab.harness, node, machine->luid,
				 constructor(table_id, false, text));
	}
	settle();
}

static void start_copy(const char *type, uint32_t table_id)
{
	start_with_ports(type, table_id, add_ports);
}

static void end_copy(void)
{
	harness_recover(lab.harness, 1, lab.machines[1].luid);
	settle();
	wait_ms(2000);
}

static void start(const char *type)
{
	start_copy(type, CONFIGURED);
	end_copy();
}

static void finish(void)
{
	settle();
	harness_end(lab.harness);
}

static void write_region(uint32_t node, uint64_t region)
{
	harness_mark_flush(lab.harness, node, lab.machines[node].luid, region);
	harness_clear(lab.harness, node, lab.machines[node].luid, region);
}

/* On all nodes the leg stops to work; one kernel notices by a write. */
static void fail_leg(unsigned int place, uint32_t noticed_by)
{
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].failing |= (uint16_t)(1U << place);
	lab.machines[noticed_by].errors |= (uint16_t)(1U << place);
	harness_mark_flush(lab.harness, noticed_by, lab.machines[noticed_by].luid, 7);
	harness_send_set_sync(lab.harness, noticed_by, lab.machines[noticed_by].luid, 7, false);
	settle();
	wait_ms(500);
}

static void mend_legs(void)
{
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].failing = 0;
}

static void assert_all_have(uint8_t count, uint8_t first, bool as_configured)
{
	uint32_t id = lab.machines[1].table_id;

	assert_int_equal(id == CONFIGURED, as_configured);
	for (uint32_t node = 1; node <= NODES; node++) {
		const struct machine *machine = &lab.machines[node];

		assert_false(machine->suspended);
		assert_int_equal(machine->table_id, id);
		assert_int_equal(machine->layout.count, count);
		assert_int_equal(machine->layout.places[0], first);
		assert_string_equal(harness_log(lab.harness, node).state, "active");
	}
}

static void all_nodes_go_on_without_a_leg_that_fails(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		for (uint8_t place = 0; place < LEGS; place++) {
			start(types[i]);
			fail_leg(place, 2);
			assert_all_have(1, 1 - place, false);
			write_region(3, 9);
			assert_true(harness_in_sync(lab.harness, 1, lab.machines[1].luid, 9));
			finish();
		}
}

/* The kernel takes more than all for its hint, and does not ask before its next write. Told "all", it would read either leg. */
static void the_only_leg_gets_its_hint_with_the_first_count(void **state)
{
	const struct ulog_reply *reply;
	struct engine_log_status status;
	uint64_t luid;

	(void)state;
	start(DISK);
	fail_leg(1, 1);
	luid = lab.machines[2].luid;
	harness_ask(lab.harness, 2, ULOG_GET_RESYNC_WORK, luid);
	reply = harness_ask(lab.harness, 2, ULOG_GET_SYNC_COUNT, luid);
	assert_true(harness_status(lab.harness, 2, &status));
	assert_int_equal(harness_value(reply, 0), status.regions + 1);
	reply = harness_ask(lab.harness, 2, ULOG_GET_SYNC_COUNT, luid);
	assert_int_equal(harness_value(reply, 0), status.regions - 1);
	finish();
}

/* The module then clears no region that is written all the time, and each look at the legs asks for the count. */
static void marks_may_be_kept_beside_the_only_leg(void **state)
{
	const struct ulog_reply *reply;
	unsigned int cycles;

	(void)state;
	start(DISK);
	reply = harness_ask(lab.harness, 2, ULOG_GET_RESYNC_WORK, lab.machines[2].luid);
	assert_int_equal(harness_value(reply, 1), 0);
	fail_leg(1, 1);
	reply = harness_ask(lab.harness, 2, ULOG_GET_RESYNC_WORK, lab.machines[2].luid);
	assert_int_equal(harness_value(reply, 0), 0);
	assert_int_equal(harness_value(reply, 1), ULOG_ONLY_LEG);
	cycles = harness_node(lab.harness, 2)->cycles;
	harness_mark_flush(lab.harness, 2, lab.machines[2].luid, MISSED);
	harness_ask(lab.harness, 2, ULOG_GET_SYNC_COUNT, lab.machines[2].luid);
	harness_ask(lab.harness, 2, ULOG_STATUS_INFO, lab.machines[2].luid);
	wait_ms(20000);
	assert_int_equal(harness_node(lab.harness, 2)->cycles, cycles);
	finish();
}

static void a_reload_above_the_devices_of_clogd_is_not_called_a_mistake(void **state)
{
	char text[128];

	(void)state;
	start(DISK);
	fail_leg(1, 1);
	harness_construct(lab.harness, 2, ++lab.last_luid, constructor(CONFIGURED, false, text));
	assert_int_equal(harness_ask(lab.harness, 2, ULOG_RESUME, lab.last_luid)->error, -EINVAL);
	assert_non_null(strstr(harness_node(lab.harness, 2)->reports, "if you have reloaded"));
	assert_null(strstr(harness_node(lab.harness, 2)->reports, "two mirrors"));
	finish();
}

/* The look removes clogd's devices below a table that no longer uses them. All legs work, so nothing else asks for one. */
static void a_split_mirror_is_looked_at_during_its_resync(void **state)
{
	unsigned int looks;
	char text[128];

	(void)state;
	start_copy(DISK, CONFIGURED);
	wait_ms(20000);
	assert_int_equal(lab.machines[2].layout.complete, 1);
	looks = lab.machines[2].looks;
	wait_ms(ENGINE_LOOK_AT_LEGS_MS + 250);
	assert_in_range(lab.machines[2].looks, looks + 1, looks + 2);
	looks = lab.machines[2].looks;
	harness_construct(lab.harness, 2, ++lab.last_luid, constructor(CONFIGURED, false, text));
	(void)harness_ask(lab.harness, 2, ULOG_RESUME, lab.last_luid);
	settle();
	assert_int_equal(lab.machines[2].looks, looks + 1);
	finish();
}

/* The administrator's new table is noticed when the legs are looked at. */
static void name_spare(uint32_t node)
{
	lab.machines[node].spares = 1;
	engine_leg_failed(harness_node(lab.harness, node)->engine, lab.harness->now_ms,
			  HARNESS_UUID);
	settle();
}

static void name_spare_but_on(uint32_t last)
{
	for (uint32_t node = 1; node <= NODES; node++)
		if (node != last)
			name_spare(node);
}

static void check_spare(uint32_t last, bool in_advance)
{
	start(DISK);
	if (in_advance)
		name_spare_but_on(last);
	wait_ms(1000);
	fail_leg(1, last % NODES + 1);
	write_region(3, MISSED);
	name_spare_but_on(last);
	wait_ms(70000);
	assert_all_have(1, 0, false);
	name_spare(last);
	wait_ms(35000);
	assert_all_have(2, 0, false);
	assert_int_equal(lab.machines[1].layout.places[1], 2);
	assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), REGIONS);
	finish();
}

/* A node whose table lacks it could not follow, and all writes would wait. */
static void a_spare_is_used_when_all_nodes_have_it(void **state)
{
	(void)state;
	for (uint32_t last = 1; last <= NODES; last++) {
		check_spare(last, true);
		check_spare(last, false);
	}
}

static void only_what_it_missed_is_copied_to_a_leg_that_returns(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		fail_leg(0, 1);
		write_region(3, MISSED);
		write_region(2, 90);
		mend_legs();
		wait_ms(20000);
		assert_all_have(1, 1, false);
		wait_ms(20000);
		assert_all_have(2, 1, false);
		assert_int_equal(lab.forgot, NODES);
		/* 7 missed the leg, 9 and 90 were written since. */
		assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), 3);
		wait_ms(2000);
		assert_all_have(2, 0, true);
		finish();
	}
}

/* Whoever compares the legs meanwhile must not find that they differ: the log calls the region in sync until FOUND. */
static void a_leg_that_is_back_is_not_compared_before_it_is_known_what_it_lacks(void **state)
{
	struct machine *first = &lab.machines[1];
	uint64_t watch;
	uint32_t seq;

	(void)state;
	start("clustered-core");
	fail_leg(1, 1);
	write_region(3, MISSED);
	mend_legs();
	lab.forgets_uses = true;
	wait_ms(40000);
	assert_int_equal(first->loaded.count, 2);
	lab.forgets_uses = false;
	lab.harness->hold_bus = true;
	seq = harness_send(lab.harness, 1, ULOG_RESUME, first->loaded_luid);
	do
		assert_int_not_equal(engine_watch_region(harness_node(lab.harness, 1)->engine,
							 lab.harness->now_ms, HARNESS_UUID, MISSED,
							 &watch),
				     0);
	while (harness_step_bus(lab.harness));
	lab.harness->hold_bus = false;
	assert_int_equal(harness_answer(lab.harness, 1, seq)->error, 0);
	drop_former_table(first, 1);
	for (uint32_t node = 1; node <= NODES; node++) {
		if (node > 1)
			use_table(&lab.machines[node], node);
		engine_legs_changed(harness_node(lab.harness, node)->engine, lab.harness->now_ms,
				    HARNESS_UUID, 0, 0);
	}
	settle();
	assert_all_have(2, 0, false);
	finish();
}

static void all_is_copied_to_another_disk(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		fail_leg(1, 1);
		write_region(3, 9);
		/* Only one node says so, and it is not the one that decides. */
		lab.machines[3].replaced = 1U << 1;
		mend_legs();
		wait_ms(40000);
		assert_all_have(2, 0, false);
		assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), REGIONS);
		wait_ms(2000);
		assert_all_have(2, 0, true);
		finish();
	}
}

/* It may be anybody's: nothing is written there. */
static void a_disk_with_other_data_is_not_used(void **state)
{
	(void)state;
	start(types[0]);
	fail_leg(1, 1);
	lab.machines[1].replaced = 1U << 1;
	lab.machines[1].obstacle = OBSTACLE_DATA;
	mend_legs();
	wait_ms(60000);
	assert_all_have(1, 0, false);
	assert_non_null(
		strstr(harness_node(lab.harness, 1)->reports, "another disk is in the place"));
	finish();
}

static const struct ulog_reply *ask_to_write(uint32_t node, uint64_t region)
{
	return harness_ask_region(lab.harness, node, ULOG_IS_REMOTE_RECOVERING,
				  lab.machines[node].luid, region);
}

static bool has_to_wait(uint32_t node, uint64_t region)
{
	return harness_value(ask_to_write(node, region), 0);
}

static bool is_written_at_once(uint32_t node, uint64_t region)
{
	const struct ulog_reply *reply = ask_to_write(node, region);

	return harness_value(reply, 0) == 0 && harness_value(reply, 1) > region;
}

/* Reads go past the mirror then, so no answer to a write can send one to a leg without data. */
static void writes_do_not_wait_for_a_long_first_copy(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start_copy(types[i], CONFIGURED);
		wait_ms(4000);
		assert_all_have(0, 0, true);
		assert_false(is_written_at_once(2, 90));
		wait_ms(3000);
		assert_all_have(2, 0, false);
		assert_int_equal(lab.machines[1].layout.complete, 1);
		assert_true(is_written_at_once(2, 90));
		assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), REGIONS);
		wait_ms(2000);
		assert_all_have(2, 0, true);
		finish();
	}
}

/* It writes what is not copied yet, and asks for that all the same. */
static void a_suspend_during_a_long_copy_causes_no_other(void **state)
{
	(void)state;
	start_copy(types[0], CONFIGURED);
	wait_ms(7000);
	assert_true(is_written_at_once(2, 90));
	harness_suspend(lab.harness, 3, lab.machines[3].luid);
	harness_resume(lab.harness, 3, lab.machines[3].luid);
	wait_ms(2000);
	assert_int_equal(harness_node(lab.harness, 2)->cycles, 0);
	assert_int_equal(harness_recover(lab.harness, 2, lab.machines[2].luid), REGIONS);
	wait_ms(2000);
	assert_all_have(2, 0, true);
	finish();
}

/* The log shrinks while the only node with the longer table is suspended, but the second leg still lacks the new part. */
static void growth_is_not_complete_while_the_longer_table_is_suspended(void **state)
{
	struct machine *machine = &lab.machines[3];
	char text[128];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		(void)snprintf(text, sizeof(text), "%u %s %u devices:%u",
			       2 * REGIONS * region_sectors, types[i], region_sectors, CONFIGURED);
		machine->loaded_luid = ++lab.last_luid;
		machine->loaded_id = CONFIGURED;
		harness_construct(lab.harness, 3, machine->loaded_luid, text);
		harness_suspend(lab.harness, 3, machine->luid);
		use_table(machine, 3);
		harness_suspend(lab.harness, 3, machine->luid);
		wait_ms(3000);
		/* So it cannot stand in for the first. */
		fail_leg(0, 1);
		wait_ms(3000);
		assert_int_equal(lab.machines[1].changes, 0);
		finish();
	}
}

static void copy_one(uint32_t node)
{
	uint64_t luid = lab.machines[node].luid;
	uint64_t region = harness_get_work(lab.harness, node, luid);

	harness_set_sync(lab.harness, node, luid, region, true);
	harness_clear(lab.harness, node, luid, region);
}

/* Of 128 regions one is copied in a second, or a hundred. */
static void the_speed_of_a_copy_says_whether_it_is_long(void **state)
{
	(void)state;
	for (uint32_t copied = 1; copied <= 100; copied += 99) {
		start_copy(types[0], CONFIGURED);
		wait_ms(500);
		for (uint32_t i = 0; i < copied; i++)
			copy_one(1);
		wait_ms(2000);
		assert_int_equal(is_written_at_once(2, 120), copied == 1);
		finish();
	}
}

/* Beside the only leg its mirror has a device that keeps nothing, and an error would make that one the source of copies. */
static void no_kernel_copies_where_only_one_leg_is_left(void **state)
{
	(void)state;
	start(types[0]);
	fail_leg(0, 1);
	assert_int_equal(harness_sync_count(lab.harness, 1, lab.machines[1].luid), REGIONS - 1);
	harness_mark_flush(lab.harness, 3, lab.machines[3].luid, 9);
	harness_node_down(lab.harness, 3);
	wait_ms(2000);
	assert_int_equal(harness_get_work(lab.harness, 1, lab.machines[1].luid), REGION_NONE);
	finish();
}

/* Such a region stays out of sync for as long as the leg is missing, which may be days. */
static void a_mark_is_retained_where_no_leg_can_be_resynced(void **state)
{
	struct engine_log_status status;
	unsigned int seconds = 0;

	(void)state;
	start(DISK);
	fail_leg(1, 1);
	harness_mark_flush(lab.harness, 3, lab.machines[3].luid, MISSED);
	harness_node_down(lab.harness, 3);
	wait_ms(2000);
	write_region(1, MISSED);
	wait_ms(1000);
	assert_true(harness_status(lab.harness, 1, &status));
	assert_int_equal(status.in_sync, REGIONS - 1);
	assert_int_equal(status.retained, 1);

	/* It is written until the leg is back, and then copied, as is region 7. */
	mend_legs();
	while (lab.machines[1].layout.count == 1) {
		assert_true(++seconds < 100);
		write_region(1, MISSED);
		wait_ms(1000);
	}
	wait_ms(1000);
	assert_false(harness_in_sync(lab.harness, 1, lab.machines[1].luid, MISSED));
	assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), 2);
	finish();
}

static int construct(uint32_t node, uint64_t luid, const char *text)
{
	uint32_t request = harness_send_ctr(lab.harness, node, luid, text, false);

	harness_run(lab.harness);
	return harness_answer(lab.harness, node, request)->error;
}

/* A kernel reads from the leg that its table names first, whatever the log says. */
static void a_table_is_loaded_only_with_a_complete_leg_first(void **state)
{
	char text[128];

	(void)state;
	start(types[0]);
	fail_leg(0, 1);
	(void)constructor(CONFIGURED, false, text);
	assert_int_equal(construct(2, 1001, text), -EBUSY);
	assert_int_equal(legs_first(harness_node(lab.harness, 2)->engine, HARNESS_UUID, CONFIGURED),
			 1);
	strcat(text, " first:2");
	assert_int_equal(construct(2, 1002, text), 0);
	harness_ask(lab.harness, 2, ULOG_DTR, 1002);
	finish();
}

static void start_daemon(uint32_t node)
{
	const struct machine *machine = &lab.machines[node];

	harness_start(lab.harness, node);
	if (machine->kept_size)
		harness_recall_bytes(harness_node(lab.harness, node)->engine, SAVED_LEGS,
				     HARNESS_UUID, machine->kept, machine->kept_size);
}

/* The kernel goes on, and turns to the next daemon with its next request. */
static void return_kernel(uint32_t node)
{
	const struct machine *machine = &lab.machines[node];
	char text[128];

	harness_run(lab.harness);
	if (machine->suspended) {
		harness_send_ctr(
			lab.harness, node, machine->loaded_luid,
			constructor(machine->loaded_id, machine->loaded.log_in_memory, text), true);
		harness_run(lab.harness);
	}
	harness_send_ctr(lab.harness, node, machine->luid,
			 constructor(machine->table_id, machine->layout.log_in_memory, text), true);
	harness_run(lab.harness);
	if (!machine->suspended)
		harness_resume(lab.harness, node, machine->luid);
	if (!harness_node(lab.harness, node)->is_changing)
		settle();
	harness_cycle(lab.harness, node, machine->luid);
	/* The reconnect has given the daemon another reason, after that one had begun. */
	if (harness_node(lab.harness, node)->is_changing && !machine->suspended)
		harness_cycle(lab.harness, node, machine->luid);
	settle();
}

/* As return_kernel(), but it is not suspended and resumed. */
static void reconnect(uint32_t node)
{
	const struct machine *machine = &lab.machines[node];
	char text[128];

	harness_run(lab.harness);
	harness_reconnect(lab.harness, node, machine->luid,
			  constructor(machine->table_id, false, text));
}

static void restart_daemon(uint32_t node)
{
	harness_kill(lab.harness, node);
	settle();
	start_daemon(node);
	return_kernel(node);
}

/* As when a node starts: its mirrors are made a moment after the daemon. */
static void a_table_that_is_loaded_early_waits(void **state)
{
	char text[128];
	uint32_t request;

	(void)state;
	start(types[0]);
	harness_suspend(lab.harness, 2, lab.machines[2].luid);
	harness_kill(lab.harness, 2);
	settle();
	harness_start(lab.harness, 2);
	request =
		harness_send_ctr(lab.harness, 2, 1001, constructor(CONFIGURED, false, text), false);
	assert_false(harness_is_answered(lab.harness, 2, request));
	settle();
	assert_int_equal(harness_answer(lab.harness, 2, request)->error, 0);
	harness_ask(lab.harness, 2, ULOG_DTR, 1001);
	finish();
}

/* Without quorum a node cannot know what the others have done to the legs. */
static void a_table_waits_for_ten_seconds_at_most(void **state)
{
	char text[128];
	uint32_t request;

	(void)state;
	start(types[0]);
	harness_quorum(lab.harness, 2, QUORUM_NO);
	request =
		harness_send_ctr(lab.harness, 2, 1001, constructor(CONFIGURED, false, text), false);
	wait_ms(9000);
	assert_false(harness_is_answered(lab.harness, 2, request));
	wait_ms(2000);
	assert_int_equal(harness_answer(lab.harness, 2, request)->error, -EBUSY);
	finish();
}

static void a_daemon_that_was_not_there_is_told_what_a_leg_missed(void **state)
{
	(void)state;
	start(types[0]);
	fail_leg(0, 2);
	write_region(3, 9);
	/* It decides for all, and heard nothing of that write. */
	restart_daemon(1);
	write_region(3, 90);
	mend_legs();
	wait_ms(45000);
	assert_all_have(2, 1, false);
	assert_int_equal(harness_recover(lab.harness, 2, lab.machines[2].luid), 3);
	wait_ms(2000);
	assert_all_have(2, 0, true);
	finish();
}

static void kill_all_daemons(void)
{
	for (uint32_t node = 1; node <= NODES; node++)
		harness_kill(lab.harness, node);
	settle();
}

/* The kernels of suspended devices say nothing to it: it looks for what an earlier one has left. */
static void start_among_suspended(uint32_t nodes)
{
	for (uint32_t node = 1; node <= nodes; node++)
		start_daemon(node);
	settle();
	for (uint32_t node = 1; node <= nodes; node++) {
		engine_leg_failed(harness_node(lab.harness, node)->engine, lab.harness->now_ms,
				  HARNESS_UUID);
		settle();
	}
}

static void new_daemons_end_the_change_that_others_began(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		lab.forgets_uses = true;
		fail_leg(1, 2);
		lab.forgets_uses = false;
		for (uint32_t node = 1; node <= NODES; node++)
			assert_true(lab.machines[node].suspended);
		kill_all_daemons();
		start_among_suspended(NODES);
		wait_ms(5000);
		assert_all_have(1, 0, false);
		finish();
	}
}

/* Of a suspended table only its status is asked: for that its kernel turns to the new daemon as that of a live one does. */
static void also_when_somebody_looks_at_suspended_tables(void **state)
{
	char text[128];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		lab.unchanged = 3;
		fail_leg(1, 1);
		lab.harness->add_ports = add_all_ports;
		for (uint32_t node = 1; node < NODES; node++) {
			const struct machine *machine = &lab.machines[node];

			assert_true(machine->suspended);
			harness_kill(lab.harness, node);
			harness_run(lab.harness);
			start_daemon(node);
			harness_run(lab.harness);
			harness_send_ctr(lab.harness, node, machine->luid,
					 constructor(CONFIGURED, false, text), true);
			harness_run(lab.harness);
			harness_resume(lab.harness, node, machine->luid);
		}
		lab.unchanged = 0;
		restart_daemon(3);
		wait_ms(15000);
		assert_all_have(1, 0, false);
		finish();
	}
}

/* Somebody resumes it just when it was found suspended. Its writes must not lose their marks. */
static void but_not_when_it_is_resumed_meanwhile(void **state)
{
	struct machine *machine = &lab.machines[1];
	struct engine *engine;
	char text[128];

	(void)state;
	start(types[1]);
	lab.unchanged = 3;
	fail_leg(1, 1);
	lab.harness->add_ports = add_all_ports;
	harness_kill(lab.harness, 1);
	harness_run(lab.harness);
	start_daemon(1);
	settle();
	harness_send_ctr(lab.harness, 1, machine->luid, constructor(CONFIGURED, false, text), true);
	harness_run(lab.harness);
	harness_resume(lab.harness, 1, machine->luid);
	engine = harness_node(lab.harness, 1)->engine;
	assert_true(lab.first != NULL);
	harness_resume(lab.harness, 1, machine->luid);
	harness_mark_flush(lab.harness, 1, machine->luid, 50);
	engine_live_found(engine, lab.harness->now_ms, HARNESS_UUID, 0);
	harness_run(lab.harness);
	assert_string_equal(harness_log(lab.harness, 1).state, "active");
	assert_true(harness_log(lab.harness, 2).dirty > 0);
	discard_jobs();
	harness_free(lab.harness);
}

/* With which legs it goes on, nobody knows until it speaks. */
static void a_kernel_that_no_daemon_has_heard_is_waited_for(void **state)
{
	uint32_t resume;

	(void)state;
	start(types[0]);
	lab.unchanged = 3;
	fail_leg(1, 2);
	wait_ms(2000);
	assert_true(lab.machines[1].suspended && lab.machines[2].suspended);
	kill_all_daemons();
	start_among_suspended(2);
	wait_ms(5000);
	assert_true(lab.machines[1].suspended && lab.machines[2].suspended);
	/* An administrator has no patience. */
	resume = harness_send(lab.harness, 1, ULOG_RESUME, lab.machines[1].loaded_luid);
	wait_ms(1000);
	assert_false(harness_is_answered(lab.harness, 1, resume));
	lab.unchanged = 0;
	start_daemon(3);
	return_kernel(3);
	wait_ms(5000);
	assert_true(harness_is_answered(lab.harness, 1, resume));
	assert_all_have(1, 0, false);
	finish();
}

/*
 * A new daemon has had the device suspended and resumed, and its kernel has not asked anything since. So the cluster knows
 * of no table there, but it has the legs that the others are about to give up.
 */
static void check_legs_of_unheard(bool all_are_new, bool another_is_suspended)
{
	struct machine *last = &lab.machines[3];
	char text[128];

	start(types[1]);
	for (uint32_t node = all_are_new ? 1 : 3; node <= NODES; node++)
		harness_kill(lab.harness, node);
	settle();
	for (uint32_t node = all_are_new ? 1 : 3; node <= NODES; node++)
		start_daemon(node);
	settle();
	/* By mistake a second mirror has the same UUID. */
	lab.harness->hold_bus = another_is_suspended;
	harness_ask(lab.harness, 3, ULOG_POSTSUSPEND, last->luid);
	harness_ask(lab.harness, 3, ULOG_RESUME, last->luid);
	if (another_is_suspended)
		harness_ask(lab.harness, 3, ULOG_POSTSUSPEND, last->luid + 2000);
	lab.harness->hold_bus = false;
	/* The table before it, which the kernel has kept until now. */
	harness_ask(lab.harness, 3, ULOG_DTR, last->luid + 1000);
	for (uint32_t node = 1; all_are_new && node < NODES; node++)
		return_kernel(node);
	settle();
	harness_end_wakeup(lab.harness, 3, -EBUSY);
	lab.unchanged = 3;
	fail_leg(1, 1);
	/* It is given the other legs, but its suspend takes long. */
	last->loaded_luid = ++lab.last_luid;
	harness_construct(lab.harness, 3, last->loaded_luid,
			  constructor(lab.machines[1].loaded_id, false, text));
	wait_ms(2000);
	assert_true(lab.machines[1].suspended && lab.machines[2].suspended);
	harness_ask(lab.harness, 3, ULOG_POSTSUSPEND, last->luid);
	wait_ms(2000);
	assert_false(lab.machines[1].suspended || lab.machines[2].suspended);
	finish();
}

/* An administrator's table takes the place of the one that clogd has loaded, and is resumed. */
static void reload_by_hand(uint32_t node)
{
	struct machine *machine = &lab.machines[node];

	harness_ask(lab.harness, node, ULOG_DTR, machine->loaded_luid);
	change_table(machine, &(struct job){.node = node});
	use_table(machine, node);
}

/* Each of the two would wait until the other one has given up its legs. */
static void mirrors_that_were_resumed_by_hand_are_changed_again(void **state)
{
	struct job late = {.call = CHANGE, .node = 3, .has_layout = true};

	(void)state;
	start_with_ports(DISK, CONFIGURED, add_all_ports);
	end_copy();
	lab.unchanged = 3;
	fail_leg(1, 1);
	assert_true(lab.machines[1].suspended && lab.machines[2].suspended);
	late.layout = lab.machines[1].loaded;
	reload_by_hand(1);
	/* Until its resume has ended, device-mapper calls it suspended. */
	answer_searches(1);
	lab.unchanged = 1;
	/* Here the administrator is faster than the word of clogd's helper. */
	change_table(&lab.machines[3], &late);
	reload_by_hand(3);
	engine_legs_changed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms, HARNESS_UUID,
			    0, late.layout.devices_id);
	settle();
	assert_true(lab.machines[3].suspended);
	assert_int_equal(harness_log(lab.harness, 1).attached_count, 1);
	lab.unchanged = 0;
	late.node = 1;
	run_job(&late);
	wait_ms(1000);
	assert_all_have(1, 0, false);
	finish();
}

/* The helper has found the right table, but in a device that an administrator's reload has just left behind. */
static void a_table_that_stays_outdated_is_changed_again(void **state)
{
	(void)state;
	start(DISK);
	lab.unchanged = 3;
	fail_leg(1, 1);
	lab.unchanged = 0;
	engine_legs_changed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms, HARNESS_UUID,
			    0, 0);
	wait_ms(6000);
	assert_all_have(1, 0, false);
	assert_int_equal(lab.machines[3].changes, 1);
	finish();
}

/* Node 3 is reloading its table when a leg is taken out of use, so that table is refused. */
static void a_failure_with_former_legs_does_not_delay_the_next_table(void **state)
{
	struct engine *engine;

	(void)state;
	start(DISK);
	engine = harness_node(lab.harness, 3)->engine;
	lab.unchanged = 3;
	lab.machines[3].errors = 1;
	engine_leg_failed(engine, lab.harness->now_ms, HARNESS_UUID);
	settle();
	fail_leg(0, 1);
	lab.unchanged = 0;
	engine_legs_changed(engine, lab.harness->now_ms, HARNESS_UUID, -EINVAL, 0);
	settle();
	assert_int_equal(lab.machines[3].changes, 1);
	assert_null(strstr(harness_node(lab.harness, 3)->reports, "cannot be changed"));
	assert_all_have(1, 1, false);
	finish();
}

/* Say by a table that somebody has loaded, and forgotten. */
static void a_device_that_stays_busy_is_reported_once(void **state)
{
	const char *told;

	(void)state;
	start(DISK);
	lab.busy = true;
	fail_leg(1, 1);
	wait_ms(2000);
	assert_null(strstr(harness_node(lab.harness, 2)->reports, "dmsetup clear"));
	wait_ms(20000);
	told = strstr(harness_node(lab.harness, 2)->reports, "dmsetup clear");
	assert_non_null(told);
	assert_null(strstr(told + 1, "dmsetup clear"));
	lab.busy = false;
	wait_ms(2000);
	assert_all_have(1, 0, false);
	finish();
}

static void copy_change_wait(void *text, const struct engine_log_status *log)
{
	(void)snprintf(text, ENGINE_REASON_SIZE, "%s",
		       log->change_waits_for ? log->change_waits_for : "");
}

static bool change_waits_for(uint32_t node, const char *words)
{
	char text[ENGINE_REASON_SIZE] = "";

	engine_status_logs(harness_node(lab.harness, node)->engine, text, copy_change_wait);
	return strstr(text, words);
}

static void nobody_else_is_blamed_for_a_step_that_fails(void **state)
{
	(void)state;
	start(DISK);
	lab.busy = true;
	lab.cause = "cannot load a table for m: Device or resource busy";
	fail_leg(1, 1);
	wait_ms(20000);
	assert_true(change_waits_for(2, lab.cause));
	assert_non_null(strstr(harness_node(lab.harness, 2)->reports, lab.cause));
	assert_null(strstr(harness_node(lab.harness, 2)->reports, "dmsetup clear"));
	lab.cause = NULL;
	wait_ms(2000);
	assert_true(change_waits_for(2, "somebody else"));
	lab.busy = false;
	wait_ms(2000);
	assert_all_have(1, 0, false);
	finish();
}

static void a_step_that_hangs_is_named_after_an_attempt_has_failed(void **state)
{
	(void)state;
	start(DISK);
	lab.busy = true;
	lab.cause = "another process holds the lock";
	fail_leg(1, 1);
	wait_ms(3000);
	lab.step = "clogd's helper to suspend m";
	wait_ms(3000);
	assert_true(change_waits_for(2, lab.cause));
	assert_true(change_waits_for(2, lab.step));
	finish();
}

static void a_look_that_fails_is_named_and_repeated(void **state)
{
	(void)state;
	start(DISK);
	lab.look_error = -ENOMEM;
	fail_leg(1, 1);
	wait_ms(3000);
	assert_non_null(strstr(harness_node(lab.harness, 1)->reports, strerror(ENOMEM)));
	lab.look_error = 0;
	wait_ms(2000);
	assert_all_have(1, 0, false);
	finish();
}

static void the_status_names_only_the_node_that_all_wait_for(void **state)
{
	(void)state;
	start(DISK);
	lab.unchanged = 3;
	fail_leg(1, 1);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(harness_log(lab.harness, node).changing_count, 1);
	finish();
}

/*
 * Node 3 loses its path to the array that has a leg and the log device. The log's writer has no error, but that node can load
 * no table that has the device.
 */
static void a_node_that_cannot_read_the_log_device_follows_without_it(void **state)
{
	(void)state;
	for (int fails_later = 0; fails_later < 2; fails_later++) {
		start(DISK);
		lab.machines[3].failing = fails_later ? 0 : LOG_FAILS;
		lab.busy = fails_later;
		fail_leg(1, 3);
		lab.machines[3].failing |= LOG_FAILS;
		lab.busy = false;
		wait_ms(fails_later ? 1500 : 0);
		assert_all_have(1, 0, false);
		assert_true(lab.machines[1].layout.log_in_memory);
		assert_int_equal(lab.machines[3].changes, 1);
		finish();
	}
}

static void a_log_in_memory_is_not_called_a_device_that_works(void **state)
{
	(void)state;
	start(DISK);
	wait_ms(10000);
	harness_device(lab.harness, HARNESS_DEVICE)->fails = true;
	assert_int_equal(
		harness_ask_region(lab.harness, 2, ULOG_FLUSH, lab.machines[2].luid, 8)->error,
		-EIO);
	wait_ms(3000);
	assert_true(lab.machines[1].layout.log_in_memory);
	assert_null(strstr(harness_node(lab.harness, 1)->reports, "works again"));
	finish();
}

static void no_reload_is_advised_for_a_log_device_that_clogd_gives_up(void **state)
{
	(void)state;
	start(DISK);
	wait_ms(10000);
	harness_device(lab.harness, HARNESS_DEVICE)->fails = true;
	(void)harness_ask_region(lab.harness, 2, ULOG_FLUSH, lab.machines[2].luid, 8);
	assert_non_null(strstr(harness_log(lab.harness, 1).reason, "to memory"));
	assert_non_null(strstr(harness_node(lab.harness, 1)->reports, "log device failed: clogd"));
	finish();
}

/* While no table has to be loaded, the others write it for that node. */
static void the_log_stays_on_a_device_that_one_node_cannot_read(void **state)
{
	(void)state;
	start(DISK);
	lab.machines[3].failing = LOG_FAILS;
	engine_leg_failed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms, HARNESS_UUID);
	wait_ms(10000);
	assert_int_equal(lab.machines[1].changes, 0);
	lab.machines[3].failing = 0;
	wait_ms(10000);
	fail_leg(1, 1);
	assert_all_have(1, 0, false);
	assert_false(lab.machines[1].layout.log_in_memory);
	finish();
}

static void legs_are_kept_while_an_unheard_kernel_has_them(void **state)
{
	(void)state;
	check_legs_of_unheard(false, false);
	check_legs_of_unheard(true, false);
	check_legs_of_unheard(false, true);
}

/* Node 3 has suspended its mirror in passing when its daemon dies, and resumes it unheard. Then the first leg fails. */
static void fail_leg_beside_unattended(void)
{
	start(DISK);
	harness_suspend(lab.harness, 3, lab.machines[3].luid);
	harness_kill(lab.harness, 3);
	settle();
	fail_leg(0, 1);
	wait_ms(10000);
	assert_true(lab.machines[1].suspended && lab.machines[2].suspended);
	assert_int_equal(harness_log(lab.harness, 1).changing_count, 1);
}

static void a_suspended_node_whose_daemon_dies_is_waited_for(void **state)
{
	(void)state;
	fail_leg_beside_unattended();
	lab.busy = true;
	start_daemon(3);
	wait_ms(2000);
	assert_true(lab.machines[1].suspended);
	reconnect(3);
	lab.busy = false;
	wait_ms(3000);
	assert_all_have(1, 1, false);
	finish();
}

static void it_is_not_waited_for_when_it_leaves_the_cluster(void **state)
{
	(void)state;
	fail_leg_beside_unattended();
	harness_node_down(lab.harness, 3);
	wait_ms(500);
	assert_false(lab.machines[1].suspended || lab.machines[2].suspended);
	assert_int_equal(lab.machines[1].layout.count, 1);
	finish();
}

static void a_leg_that_returns_stops_no_writes_while_a_daemon_is_down(void **state)
{
	(void)state;
	start(types[0]);
	fail_leg(1, 1);
	write_region(2, MISSED);
	harness_kill(lab.harness, 3);
	mend_legs();
	wait_ms(60000);
	assert_false(lab.machines[1].suspended || lab.machines[2].suspended);
	start_daemon(3);
	return_kernel(3);
	wait_ms(40000);
	assert_all_have(2, 0, false);
	finish();
}

static unsigned int count_wakes(uint32_t node, uint64_t ms)
{
	const struct engine *engine = harness_node(lab.harness, node)->engine;
	uint64_t end = lab.harness->now_ms + ms;
	unsigned int count = 0;

	for (; lab.harness->now_ms < end; count++) {
		uint64_t deadline = engine_deadline_ms(engine);

		harness_advance(lab.harness, deadline > lab.harness->now_ms
						     ? deadline - lab.harness->now_ms
						     : 1);
		settle();
	}
	return count;
}

/* A kernel may say nothing for hours. All know that it goes on, and only an operation can change that. */
static void an_unheard_kernel_costs_its_daemon_nothing(void **state)
{
	const struct machine *last = &lab.machines[3];
	unsigned int before;

	(void)state;
	start(types[1]);
	harness_kill(lab.harness, 3);
	settle();
	start_daemon(3);
	settle();
	wait_ms(5000);
	before = count_wakes(3, 10000);
	harness_ask(lab.harness, 3, ULOG_POSTSUSPEND, last->luid);
	harness_ask(lab.harness, 3, ULOG_RESUME, last->luid);
	wait_ms(1000);
	assert_true(count_wakes(3, 10000) <= before + 5);
	finish();
}

/* Its first question was lost while no daemon ran: when it asks again, it reconnects as a live one does. */
static void a_table_that_was_only_loaded_is_not_taken_for_the_live_one(void **state)
{
	const struct machine *first = &lab.machines[1];
	char text[128];
	uint32_t resume;

	(void)state;
	start(types[0]);
	lab.unchanged = 3;
	fail_leg(1, 2);
	wait_ms(2000);
	assert_true(first->suspended && first->loaded_id != CONFIGURED);
	kill_all_daemons();
	start_daemon(1);
	start_daemon(2);
	harness_send_ctr(lab.harness, 1, first->loaded_luid,
			 constructor(first->loaded_id, false, text), true);
	harness_run(lab.harness);
	resume = harness_send(lab.harness, 1, ULOG_RESUME, first->loaded_luid);
	harness_advance(lab.harness, 1000);
	assert_false(harness_is_answered(lab.harness, 1, resume));
	lab.unchanged = 0;
	start_daemon(3);
	return_kernel(3);
	wait_ms(1000);
	assert_true(harness_is_answered(lab.harness, 1, resume));
	finish();
}

/* By what its daemon has kept, with the other legs; no daemon hears that, nor that the device is suspended, and resumed. */
static void load_unheard(uint32_t node, bool used)
{
	struct machine *machine = &lab.machines[node];
	struct bytes_reader reader;
	struct legs_entry entry;

	bytes_reader_init(&reader, machine->kept, machine->kept_size);
	legs_entry_decode(&reader, &entry);
	machine->loaded = entry.layout;
	machine->loaded_id = entry.layout.devices_id;
	machine->loaded_luid = ++lab.last_luid;
	machine->suspended = true;
	if (!used)
		return;
	machine->luid = machine->loaded_luid;
	machine->table_id = machine->loaded_id;
	machine->layout = machine->loaded;
	machine->suspended = false;
}

/* Whoever loads them holds the devices until they are answered. */
static void check_unheard_tables(bool used)
{
	char text[128];
	uint32_t resumes[NODES + 1];

	start(types[0]);
	lab.busy = true;
	fail_leg(1, 2);
	wait_ms(2000);
	kill_all_daemons();
	lab.harness->add_ports = add_all_ports;
	for (uint32_t node = 1; node <= NODES; node++) {
		load_unheard(node, used);
		start_daemon(node);
	}
	harness_run(lab.harness);
	for (uint32_t node = 1; node <= NODES; node++) {
		const struct machine *machine = &lab.machines[node];

		harness_send_ctr(lab.harness, node, machine->loaded_luid,
				 constructor(machine->loaded_id, false, text), true);
		harness_run(lab.harness);
		resumes[node] = harness_send(lab.harness, node, ULOG_RESUME, machine->loaded_luid);
	}
	wait_ms(15000);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_true(harness_is_answered(lab.harness, node, resumes[node]));
	finish();
}

static void tables_that_were_only_loaded_do_not_wait_for_each_other(void **state)
{
	(void)state;
	check_unheard_tables(false);
}

static void tables_that_were_used_unheard_do_not_wait_for_each_other(void **state)
{
	(void)state;
	check_unheard_tables(true);
}

static bool is_to_use(uint32_t node)
{
	for (const struct job *job = lab.first; job; job = job->next)
		if (job->call == USE && job->node == node)
			return true;
	return false;
}

/* Node 3 holds up the change, until node 2 has been asked to stop. */
static void a_daemon_that_stops_leaves_the_resume_to_the_next(void **state)
{
	(void)state;
	start("clustered-core");
	lab.unchanged = NODES;
	fail_leg(1, 1);
	assert_true(lab.machines[2].suspended);
	(void)engine_quiesce(harness_node(lab.harness, 2)->engine, lab.harness->now_ms);
	harness_node_down(lab.harness, NODES);
	harness_advance(lab.harness, 1000);
	assert_true(is_to_use(1));
	assert_false(is_to_use(2));
	finish();
}

/* What it hears first is from the time that it slept: all may have changed to yet other legs since. */
static void a_daemon_that_slept_uses_no_table_before_it_has_heard_everything(void **state)
{
	struct machine *last = &lab.machines[NODES];
	char text[128];

	(void)state;
	start("clustered-core");
	lab.unchanged = NODES;
	fail_leg(1, 1);
	assert_true(lab.machines[1].suspended);
	last->loaded = lab.machines[1].loaded;
	last->loaded_id = lab.machines[1].loaded_id;
	last->loaded_luid = ++lab.last_luid;
	harness_construct(lab.harness, NODES, last->loaded_luid,
			  constructor(last->loaded_id, false, text));
	lab.harness->now_ms += 5000;
	harness_node(lab.harness, 2)->refuses_sends = true;
	harness_suspend(lab.harness, NODES, last->luid);
	harness_advance(lab.harness, 100);
	assert_true(is_to_use(1));
	assert_false(is_to_use(2));
	harness_node(lab.harness, 2)->refuses_sends = false;
	last->suspended = true;
	engine_legs_changed(harness_node(lab.harness, NODES)->engine, lab.harness->now_ms,
			    HARNESS_UUID, 0, last->loaded_id);
	wait_ms(2000);
	assert_all_have(1, 0, false);
	finish();
}

static struct legs_entry read_kept(const struct machine *machine)
{
	struct bytes_reader reader;
	struct legs_entry entry;

	bytes_reader_init(&reader, machine->kept, machine->kept_size);
	legs_entry_decode(&reader, &entry);
	return entry;
}

static void write_kept(struct machine *machine, const struct legs_entry *entry)
{
	struct bytes_buffer buffer = {0};

	legs_entry_encode(entry, &buffer);
	assert_true(buffer.size <= sizeof(machine->kept));
	memcpy(machine->kept, buffer.data, buffer.size);
	machine->kept_size = buffer.size;
	bytes_free(&buffer);
}

/* It is the lowest node, and decides as soon as it has the state. What is known of the legs it is told a moment later. */
static void a_daemon_that_knows_nothing_of_the_legs_changes_nothing(void **state)
{
	struct harness_node *newcomer, *teller;

	(void)state;
	start("clustered-core");
	newcomer = harness_node(lab.harness, 1);
	teller = harness_node(lab.harness, 2);
	harness_node_down(lab.harness, 1);
	lab.machines[1] = (struct machine){0};
	lab.unchanged = 1;
	settle();
	for (uint32_t node = 2; node <= NODES; node++)
		lab.machines[node].failing = lab.machines[node].errors = 1;
	engine_leg_failed(teller->engine, lab.harness->now_ms, HARNESS_UUID);
	wait_ms(500);
	write_region(3, MISSED);
	assert_int_equal(lab.machines[2].layout.count, 1);
	mend_legs();
	harness_start(lab.harness, 1);
	while (!strstr(newcomer->last_report, "joined") && harness_step_bus(lab.harness))
		;
	teller->refuses_sends = true;
	settle();
	wait_ms(3000);
	teller->refuses_sends = false;
	wait_ms(3000);
	for (uint32_t node = 1; node <= NODES; node++) {
		assert_int_equal(read_kept(&lab.machines[node]).configured_id, CONFIGURED);
		assert_int_equal(read_kept(&lab.machines[node]).layout.count, 1);
	}
	finish();
}

/* The same while the leg that the others still use fails: it knows only of a time when both were complete. */
static void nor_does_one_that_knows_former_legs(void **state)
{
	struct harness_node *newcomer, *teller;

	(void)state;
	start("clustered-core");
	newcomer = harness_node(lab.harness, 1);
	teller = harness_node(lab.harness, 2);
	harness_node_down(lab.harness, 1);
	lab.unchanged = 1;
	settle();
	for (uint32_t node = 2; node <= NODES; node++)
		lab.machines[node].failing = lab.machines[node].errors = 1;
	engine_leg_failed(teller->engine, lab.harness->now_ms, HARNESS_UUID);
	wait_ms(500);
	write_region(3, MISSED);
	assert_int_equal(lab.machines[2].layout.places[0], 1);
	start_daemon(1);
	while (!strstr(newcomer->last_report, "joined") && harness_step_bus(lab.harness))
		;
	teller->refuses_sends = true;
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].failing = 2;
	engine_leg_failed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms, HARNESS_UUID);
	wait_ms(3000);
	teller->refuses_sends = false;
	wait_ms(3000);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(read_kept(&lab.machines[node]).layout.places[0], 1);
	finish();
}

/* As if it had decided for the other leg while it was parted from the others. */
static void the_legs_of_the_state_hold_after_a_parting(void **state)
{
	struct machine *machine = &lab.machines[3];
	struct legs_entry entry;

	(void)state;
	start(types[0]);
	fail_leg(1, 2);
	assert_all_have(1, 0, false);
	entry = read_kept(machine);
	entry.layout.devices_id += 2;
	entry.previous_id = entry.layout.devices_id;
	entry.layout.places[0] = 1;
	write_kept(machine, &entry);
	restart_daemon(3);
	wait_ms(10000);
	assert_all_have(1, 0, false);
	finish();
}

/* As if it had counted a change that left its legs as they were, while it was parted from the others. */
static void a_change_that_is_under_way_holds_after_a_parting(void **state)
{
	struct machine *machine = &lab.machines[3];
	struct legs_entry entry;

	(void)state;
	start(types[0]);
	harness_node_down(lab.harness, 3);
	settle();
	lab.forgets_uses = true;
	fail_leg(1, 2);
	entry = read_kept(machine);
	entry.epoch = read_kept(&lab.machines[1]).epoch;
	write_kept(machine, &entry);
	start_daemon(3);
	harness_run(lab.harness);
	discard_jobs();
	assert_int_equal(read_kept(machine).layout.devices_id, lab.machines[1].loaded_id);
	finish();
}

/* Nodes that were cut off at that moment went on without it. */
static void what_a_leg_missed_is_known_to_those_that_did_not_take_it_back(void **state)
{
	struct machine *machine = &lab.machines[3];
	struct legs_entry entry;

	(void)state;
	start(types[0]);
	fail_leg(1, 2);
	write_region(1, 9);
	mend_legs();
	wait_ms(10000);
	entry = read_kept(machine);
	entry.epoch++;
	entry.previous_id = entry.layout.devices_id;
	entry.layout.devices_id += 2;
	entry.layout.places[entry.layout.count++] = 1;
	write_kept(machine, &entry);
	restart_daemon(3);
	wait_ms(3000);
	assert_all_have(2, 0, false);
	assert_true(harness_recover(lab.harness, 1, lab.machines[1].luid) >= 2);
	finish();
}

/* What the first look found may be from before. */
static void an_error_during_a_look_has_the_legs_looked_at_again(void **state)
{
	struct engine *engine;
	unsigned int looks;

	(void)state;
	start(types[0]);
	engine = harness_node(lab.harness, 2)->engine;
	looks = lab.machines[2].looks;
	engine_leg_failed(engine, lab.harness->now_ms, HARNESS_UUID);
	harness_advance(lab.harness, 1);
	engine_leg_failed(engine, lab.harness->now_ms, HARNESS_UUID);
	harness_advance(lab.harness, 1);
	settle();
	assert_int_equal(lab.machines[2].looks, looks + 2);
	finish();
}

/* It holds a flush that failed while it was told that all is in sync, and forgot that the leg has failed. */
static void an_idle_kernel_gets_a_reason_to_ask_again(void **state)
{
	const struct harness_node *node;
	unsigned int wakes;

	(void)state;
	start(types[0]);
	node = harness_node(lab.harness, 2);
	wakes = node->wakes;
	assert_int_equal(harness_sync_count(lab.harness, 2, lab.machines[2].luid), REGIONS);
	wait_ms(3000);
	assert_int_equal(node->wakes, wakes + 1);
	assert_int_equal(node->renewals, 0);
	assert_int_equal(harness_sync_count(lab.harness, 2, lab.machines[2].luid), REGIONS);
	wait_ms(3000);
	assert_int_equal(node->renewals, 1);
	finish();
}

/* The helper loads the former table again, which is refused. That is nothing for an administrator to mend. */
static void a_renewal_that_other_legs_overtake_is_no_error(void **state)
{
	struct harness_node *node;
	unsigned int errors;
	char text[128];

	(void)state;
	start(types[0]);
	node = harness_node(lab.harness, 3);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(harness_sync_count(lab.harness, 3, lab.machines[3].luid), REGIONS);
		wait_ms(3000);
	}
	assert_int_equal(node->renewals, 1);
	lab.unchanged = 3;
	fail_leg(0, 1);
	*node->reports = '\0';
	errors = node->errors_reported;
	assert_int_equal(harness_answer(lab.harness, 3,
					harness_send_ctr(lab.harness, 3, ++lab.last_luid,
							 constructor(CONFIGURED, false, text),
							 false))
				 ->error,
			 -EBUSY);
	harness_end_change(lab.harness, node->id, -EINVAL);
	assert_ptr_equal(strstr(node->reports, node->last_report), node->reports);
	assert_non_null(strstr(node->reports, "table refused while the legs change"));
	assert_int_equal(node->errors_reported, errors);
	discard_jobs();
	harness_free(lab.harness);
}

/* --- an administrator's word --- */

static enum engine_offline hold(uint32_t node, unsigned int place, bool offline)
{
	return engine_set_leg_offline(harness_node(lab.harness, node)->engine, lab.harness->now_ms,
				      HARNESS_UUID, place, offline);
}

static void forget_touches(void)
{
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].touched = 0;
}

static void assert_untouched(unsigned int place)
{
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(lab.machines[node].touched & (1U << place), 0);
}

static void a_leg_can_be_taken_out_by_hand(void **state)
{
	(void)state;
	start(types[1]);
	assert_int_equal(hold(3, 2, true), ENGINE_OFFLINE_NO_LEG);
	assert_int_equal(hold(3, 1, true), ENGINE_OFFLINE_ORDERED);
	settle();
	assert_all_have(1, 0, false);
	assert_non_null(strstr(harness_node(lab.harness, 1)->reports, "taken out by hand"));
	assert_int_equal(harness_log(lab.harness, 2).changing_count, 0);
	assert_int_equal(hold(3, 0, true), ENGINE_OFFLINE_LAST);
	write_region(1, 9);
	forget_touches();
	wait_ms(60000);
	assert_all_have(1, 0, false);
	assert_untouched(1);
	assert_int_equal(hold(3, 1, false), ENGINE_OFFLINE_ORDERED);
	settle();
	assert_all_have(2, 0, false);
	wait_ms(1000);
	assert_true(harness_recover(lab.harness, 1, lab.machines[1].luid) <= 1);
	wait_ms(2000);
	assert_all_have(2, 0, true);
	finish();
}

/* Runs all jobs until that node begins a look that skips these disks. The caller runs and frees that one. */
static struct job *await_look(uint32_t node, uint16_t skipped)
{
	for (int ticks = 0; ticks < 100; ticks++) {
		struct job *job;

		harness_advance(lab.harness, 250);
		while ((job = next_job())) {
			if (job->call == LOOK && job->node == node && job->offline == skipped)
				return job;
			run_job(job);
			free(job);
			harness_run(lab.harness);
		}
	}
	fail();
	return NULL;
}

static void a_leg_that_is_returned_during_a_look_does_not_fail(void **state)
{
	struct job *look;

	(void)state;
	start(types[1]);
	assert_int_equal(hold(1, 1, true), ENGINE_OFFLINE_ORDERED);
	look = await_look(3, 1U << 1);
	settle();
	assert_all_have(1, 0, false);
	write_region(1, MISSED);
	assert_int_equal(hold(1, 1, false), ENGINE_OFFLINE_ORDERED);
	settle();
	assert_int_equal(lab.machines[1].layout.count, 2);
	run_job(look);
	free(look);
	wait_ms(3000);
	assert_null(strstr(harness_node(lab.harness, 1)->reports, "a leg failed"));
	assert_int_equal(lab.machines[3].layout.count, 2);
	finish();
}

static void a_look_from_before_a_return_does_not_drop_the_leg_again(void **state)
{
	struct job *look;

	(void)state;
	start(types[1]);
	fail_leg(1, 1);
	write_region(1, MISSED);
	mend_legs();
	wait_ms(10000);
	look = await_look(3, 0);
	wait_ms(25000);
	assert_int_equal(lab.machines[1].layout.count, 2);
	lab.machines[3].failing = 1U << 1;
	harness_count_from_here(lab.harness);
	run_job(look);
	free(look);
	assert_int_equal(harness_node(lab.harness, 3)->messages, 0);
	mend_legs();
	wait_ms(3000);
	assert_int_equal(lab.machines[1].layout.count, 2);
	finish();
}

static void an_order_that_cannot_be_followed_is_refused(void **state)
{
	(void)state;
	/* LVM's tables have no number. */
	start_copy(types[0], 0);
	assert_int_equal(hold(1, 1, true), ENGINE_OFFLINE_OTHERS_MIRROR);
	finish();
	start_copy(types[0], CONFIGURED);
	assert_int_equal(hold(1, 1, true), ENGINE_OFFLINE_FIRST_COPY);
	harness_recover(lab.harness, 1, lab.machines[1].luid);
	wait_ms(2000);
	harness_quorum(lab.harness, 1, QUORUM_NO);
	assert_int_equal(hold(1, 1, true), ENGINE_OFFLINE_NO_QUORUM);
	harness_quorum(lab.harness, 1, QUORUM_YES);
	/* One that leaves legs alone joins. */
	harness_kill(lab.harness, 3);
	settle();
	lab.harness->settings.leaves_legs_alone = true;
	harness_start(lab.harness, 3);
	return_kernel(3);
	assert_int_equal(hold(1, 1, true), ENGINE_OFFLINE_OFF_ELSEWHERE);
	assert_int_equal(hold(3, 1, true), ENGINE_OFFLINE_OFF);
	assert_true(harness_log(lab.harness, 1).left_alone);
	wait_ms(10000);
	assert_all_have(0, 0, true);
	finish();
}

static void switch_off_everywhere(void)
{
	lab.harness->settings.leaves_legs_alone = true;
	for (uint32_t node = 1; node <= NODES; node++) {
		restart_daemon(node);
		wait_ms(1000);
	}
}

static void remove_mirror(uint32_t node)
{
	harness_suspend(lab.harness, node, lab.machines[node].luid);
	harness_ask(lab.harness, node, ULOG_DTR, lab.machines[node].luid);
	discard_jobs();
}

/* As an administrator makes it: `words` follow those of a table with that number. */
static void make_mirror(uint32_t node, uint32_t table_id, const char *words)
{
	struct machine *machine = &lab.machines[node];
	char text[128];

	machine->luid = ++lab.last_luid;
	machine->table_id = table_id;
	machine->layout = (struct legs_layout){0};
	(void)constructor(table_id, false, text);
	assert_int_equal(construct(node, machine->luid, strcat(text, words)), 0);
	harness_send(lab.harness, node, ULOG_RESUME, machine->luid);
	harness_run(lab.harness);
}

static void switched_off_it_leaves_a_leg_that_fails_alone(void **state)
{
	unsigned int looks;

	(void)state;
	start(types[0]);
	switch_off_everywhere();
	looks = lab.machines[1].looks;
	fail_leg(1, 1);
	wait_ms(4000);
	assert_int_equal(lab.machines[1].looks, looks);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(lab.machines[node].table_id, CONFIGURED);
	assert_int_equal(hold(1, 1, true), ENGINE_OFFLINE_OFF);
	finish();
}

/* Kept, they would count again when it is switched on. */
static void switched_off_it_forgets_legs_that_an_administrator_replaces(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		switch_off_everywhere();
		for (uint32_t node = 1; node <= NODES; node++)
			remove_mirror(node);
		for (uint32_t node = 1; node <= NODES; node++)
			make_mirror(node, CONFIGURED + 1, " sync");
		wait_ms(2000);
		for (uint32_t node = 1; node <= NODES; node++) {
			assert_string_equal(harness_log(lab.harness, node).state, "active");
			assert_int_equal(lab.machines[node].kept_size, 0);
		}
		finish();
	}
}

static void assert_says_it_is_off(void *context, const struct engine_log_status *log)
{
	(void)context;
	assert_non_null(strstr(log->reason, "and stays so while a node has 'replace-legs = off'"));
}

/* With the administrator's table the mirror would read old data, and copy it to the other leg. */
static void switched_off_it_keeps_a_leg_out_of_use_that_lacks_data(void **state)
{
	char text[128];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		fail_leg(0, 1);
		assert_false(harness_log(lab.harness, 1).left_alone);
		switch_off_everywhere();
		mend_legs();
		for (uint32_t node = 1; node <= NODES; node++)
			remove_mirror(node);
		assert_int_equal(construct(1, 1001, constructor(CONFIGURED, false, text)), -EBUSY);
		for (uint32_t node = 1; node <= NODES; node++)
			make_mirror(node, CONFIGURED, " first:2");
		wait_ms(60000);
		assert_all_have(1, 1, false);
		engine_status_logs(harness_node(lab.harness, 1)->engine, NULL,
				   assert_says_it_is_off);
		finish();
	}
}

/* Node 3 may have had quorum with node 4 before this one noticed that it was gone. */
static void a_leg_lacks_everything_if_nodes_go_and_come_in_one_step(void **state)
{
	static const uint32_t steps[][4] = {{1, 2, 3, 4}, {1, 2, 3}, {1, 2, 4}};

	(void)state;
	start(types[0]);
	fail_leg(1, 1);
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		assert_in_range(harness_log(lab.harness, 1).missed, 1, REGIONS / 2);
		engine_quorum(harness_node(lab.harness, 1)->engine, lab.harness->now_ms, QUORUM_YES,
			      0, steps[i], steps[i][3] ? 4 : 3);
	}
	assert_int_equal(harness_log(lab.harness, 1).missed, REGIONS);
	finish();
}

/* Node 3 alone has saved the last change. Untold, it would suspend the mirror for that, and wait for ever. */
static void a_daemon_that_joins_during_an_exchange_tells_of_its_legs_afterwards(void **state)
{
	struct engine *engine;

	(void)state;
	start(types[0]);
	fail_leg(1, 1);
	for (uint32_t node = 1; node <= NODES; node++)
		remove_mirror(node);
	kill_all_daemons();
	lab.machines[1].kept_size = lab.machines[2].kept_size = 0;
	start_daemon(1);
	settle();
	start_daemon(3);
	engine = harness_node(lab.harness, 3)->engine;
	while (!membership_is_in_exchange(engine->membership))
		assert_true(harness_step_bus(lab.harness));
	while (membership_is_in_exchange(engine->membership))
		assert_true(harness_step_bus(lab.harness));
	start_daemon(2);
	settle();
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(read_kept(&lab.machines[node]).layout.count, 1);
	finish();
}

/* As after a change from a log device that had failed, beside a table that still counted as attached. */
static void a_log_in_memory_does_not_stay_failed(void **state)
{
	(void)state;
	start(types[0]);
	harness_order(lab.harness, 1,
		      &(struct wire_op){.kind = OP_HEALTH, .uuid = HARNESS_UUID, .failed = true});
	harness_run(lab.harness);
	assert_string_equal(harness_log(lab.harness, 3).state, "failed");
	harness_suspend(lab.harness, 2, lab.machines[2].luid);
	harness_resume(lab.harness, 2, lab.machines[2].luid);
	assert_string_equal(harness_log(lab.harness, 3).state, "active");
	write_region(2, MISSED);
	finish();
}

/* All drop the rest of a message from an operation on that one member cannot read. */
static void word_of_legs_that_a_member_cannot_read_takes_nothing_along(void **state)
{
	(void)state;
	for (int in_exchange = 0; in_exchange <= 1; in_exchange++) {
		struct wire_op legs = {.kind = OP_LEGS, .uuid = HARNESS_UUID};
		struct wire_op limit = {.kind = OP_LIMIT, .uuid = HARNESS_UUID, .rate = 4096};
		struct bytes_buffer buffer = {0};
		struct engine *engine;

		start(types[0]);
		engine = harness_node(lab.harness, 1)->engine;
		harness_kill(lab.harness, 3);
		settle();
		lab.harness->settings.leaves_legs_alone = true;
		harness_start(lab.harness, 3);
		while (!membership_is_in_exchange(engine->membership))
			assert_true(harness_step_bus(lab.harness));
		/* Until this node has answered it. */
		assert_true(harness_step_bus(lab.harness));
		if (!in_exchange)
			settle();
		assert_int_equal(membership_is_in_exchange(engine->membership), in_exchange);
		legs_message_encode(&(struct legs_message){.kind = LEGS_MESSAGE_KNOWN,
							   .entry = read_kept(&lab.machines[1])},
				    &buffer);
		legs.bytes = buffer.data;
		legs.byte_count = (uint32_t)buffer.size;
		node_send(engine, NULL, &legs);
		node_send(engine, NULL, &limit);
		engine_tick(engine, lab.harness->now_ms);
		settle();
		assert_int_equal(harness_log(lab.harness, 2).resync_limit, 4096);
		finish();
	}
}

/* Nobody has looked at it while it was out. */
static void a_leg_that_does_not_work_is_given_back_later(void **state)
{
	(void)state;
	start(types[0]);
	assert_int_equal(hold(2, 1, true), ENGINE_OFFLINE_ORDERED);
	settle();
	lab.machines[3].failing = 2;
	assert_int_equal(hold(1, 1, false), ENGINE_OFFLINE_ORDERED);
	settle();
	wait_ms(20000);
	assert_all_have(1, 0, false);
	mend_legs();
	wait_ms(6000);
	assert_all_have(2, 0, true);
	finish();
}

/* The word is for a leg that is out, not for the next time that it fails. */
static void a_leg_in_use_that_is_called_back_waits_after_its_next_failure(void **state)
{
	(void)state;
	start(types[0]);
	assert_int_equal(hold(1, 1, false), ENGINE_OFFLINE_ORDERED);
	settle();
	fail_leg(1, 2);
	assert_all_have(1, 0, false);
	mend_legs();
	wait_ms(20000);
	assert_all_have(1, 0, false);
	wait_ms(20000);
	assert_all_have(2, 0, false);
	finish();
}

/* Nodes have decided to do without it, and have not heard so yet. */
static void a_leg_that_is_called_back_while_it_is_taken_out_does_not_wait(void **state)
{
	(void)state;
	start(types[0]);
	assert_int_equal(hold(1, 1, true), ENGINE_OFFLINE_ORDERED);
	assert_int_equal(hold(2, 1, false), ENGINE_OFFLINE_ORDERED);
	settle();
	assert_true(lab.machines[1].changes > 0);
	wait_ms(6000);
	assert_all_have(2, 0, true);
	finish();
}

static void two_administrators_cannot_take_all_legs(void **state)
{
	(void)state;
	start(types[0]);
	assert_int_equal(hold(1, 0, true), ENGINE_OFFLINE_ORDERED);
	assert_int_equal(hold(2, 1, true), ENGINE_OFFLINE_ORDERED);
	settle();
	wait_ms(10000);
	assert_all_have(1, 1, false);
	assert_int_equal(hold(2, 1, true), ENGINE_OFFLINE_LAST);
	assert_int_equal(hold(2, 0, false), ENGINE_OFFLINE_ORDERED);
	settle();
	wait_ms(2000);
	assert_all_have(2, 0, true);
	finish();
}

/* As after the removal of a spare that had taken the place of the second leg. */
static void a_missing_leg_that_needs_a_full_copy_is_no_spare(void **state)
{
	const struct legs_entry entry = {
		.configured_id = CONFIGURED,
		.configured = 3,
		.spares = 1,
		.epoch = 4,
		.layout = {.devices_id = 7, .count = 1, .complete = 1},
		.previous_id = 7,
		.region_count = REGIONS,
		.stale = PLACE_BIT(1) | PLACE_BIT(2),
	};
	struct harness *harness = harness_new_with(1, NULL, harness_add_silent_legs);
	struct engine_leg_status legs[LEGS_MAX];
	uint64_t missed;

	(void)state;
	harness_recall_legs(harness_node(harness, 1)->engine, &entry);
	assert_int_equal(legs_status(harness_node(harness, 1)->engine, HARNESS_UUID, legs, &missed),
			 3);
	assert_string_equal(legs[1].state, "not in use");
	assert_string_equal(legs[2].state, "spare");
	harness_end(harness);
}

/* None of the daemons was there when the leg failed, and nothing but the log says so. */
static void the_log_device_tells_new_daemons_which_legs_are_in_use(void **state)
{
	char text[128];

	(void)state;
	start(types[1]);
	fail_leg(0, 1);
	assert_all_have(1, 1, false);
	for (uint32_t node = 1; node <= NODES; node++)
		harness_node_down(lab.harness, node);
	settle();
	for (uint32_t node = 1; node <= NODES; node++) {
		lab.machines[node].kept_size = 0;
		start_daemon(node);
	}
	settle();
	(void)constructor(CONFIGURED, false, text);
	assert_int_equal(construct(2, 1001, text), -EBUSY);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(legs_first(harness_node(lab.harness, node)->engine, HARNESS_UUID,
					    CONFIGURED),
				 1);
	strcat(text, " first:2");
	assert_int_equal(construct(2, 1002, text), 0);
	finish();
}

/*
 * A node that is cut off wants its table loaded anew. Then only that node has quorum, and the log device tells it that the
 * others have given up the first leg meanwhile.
 */
static void a_table_that_is_outdated_by_the_log_device_is_not_loaded_anew(void **state)
{
	(void)state;
	start(types[1]);
	harness_cut_off(lab.harness, 3);
	fail_leg(0, 1);
	assert_int_equal(lab.machines[1].layout.places[0], 1);
	lab.busy = true;
	lab.machines[3].failing = 0;
	lab.machines[3].errors = 1;
	engine_leg_failed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms, HARNESS_UUID);
	settle();
	assert_non_null(strstr(harness_node(lab.harness, 3)->reports, "repeating its writes"));
	for (uint32_t node = 1; node <= 2; node++)
		harness_node_down(lab.harness, node);
	settle();
	harness_quorum(lab.harness, 3, QUORUM_YES);
	settle();
	lab.busy = false;
	wait_ms(3000);
	assert_int_equal(lab.machines[3].layout.count, 1);
	assert_int_equal(lab.machines[3].layout.places[0], 1);
	finish();
}

/* The first node decides for all, and was not there when the administrator spoke. */
static void a_leg_that_was_taken_out_while_it_failed_stays_out(void **state)
{
	(void)state;
	start(types[0]);
	fail_leg(1, 2);
	harness_kill(lab.harness, 1);
	settle();
	assert_int_equal(hold(3, 1, true), ENGINE_OFFLINE_ORDERED);
	settle();
	mend_legs();
	start_daemon(1);
	return_kernel(1);
	settle();
	forget_touches();
	wait_ms(120000);
	assert_all_have(1, 0, false);
	assert_untouched(1);
	finish();
}

/* All machines were down; then the administrator's units make the mirror, with that number for its devices. */
static void start_all_again(uint32_t table_id)
{
	char text[128];

	for (uint32_t node = 1; node <= NODES; node++)
		harness_node_down(lab.harness, node);
	settle();
	for (uint32_t node = 1; node <= NODES; node++)
		start_daemon(node);
	settle();
	forget_touches();
	for (uint32_t node = 1; node <= NODES; node++) {
		struct machine *machine = &lab.machines[node];

		machine->luid = ++lab.last_luid;
		machine->table_id = table_id;
		machine->layout = (struct legs_layout){0};
		machine->suspended = false;
		harness_construct(lab.harness, node, machine->luid,
				  constructor(table_id, false, text));
		harness_ask(lab.harness, node, ULOG_RESUME, machine->luid);
	}
	settle();
}

static void a_leg_that_was_taken_out_stays_out_when_all_nodes_were_down(void **state)
{
	(void)state;
	start(types[1]);
	assert_int_equal(hold(2, 1, true), ENGINE_OFFLINE_ORDERED);
	settle();
	/* Refused, for it has the leg: clogd gives it another table. */
	start_all_again(CONFIGURED);
	wait_ms(120000);
	assert_all_have(1, 0, false);
	assert_untouched(1);
	finish();
}

/* Somebody suspends and resumes the device, and a table that clogd loaded long before comes into use. */
static void check_outdated_table(bool daemon_is_new)
{
	struct job job = {.call = CHANGE, .has_layout = true};

	start(types[1]);
	fail_leg(1, 1);
	job.layout = lab.machines[1].layout;
	write_region(3, MISSED);
	mend_legs();
	wait_ms(40000);
	harness_recover(lab.harness, 1, lab.machines[1].luid);
	wait_ms(2000);
	assert_all_have(2, 0, true);
	if (daemon_is_new)
		restart_daemon(1);
	for (job.node = 1; job.node <= NODES; job.node++)
		change_table(&lab.machines[job.node], &job);
	/* Whoever resumes the device holds it. */
	lab.busy = true;
	engine_leg_failed(harness_node(lab.harness, 1)->engine, lab.harness->now_ms, HARNESS_UUID);
	settle();
	/* Refused, its kernel goes on all the same. */
	assert_int_equal(
		harness_ask(lab.harness, 1, ULOG_RESUME, lab.machines[1].loaded_luid)->error,
		-EINVAL);
	drop_former_table(&lab.machines[1], 1);
	lab.busy = false;
	wait_ms(10000);
	assert_false(lab.machines[1].suspended);
	assert_int_equal(lab.machines[1].table_id, CONFIGURED);
	assert_int_equal(harness_sync_count(lab.harness, 1, lab.machines[1].luid), REGIONS);
	finish();
}

static void an_outdated_table_is_not_an_administrators(void **state)
{
	(void)state;
	check_outdated_table(false);
}

/* A helper outlives its daemon: the next one hears of the table, and not for which legs it was. */
static void nor_is_one_that_an_earlier_daemon_had_loaded(void **state)
{
	(void)state;
	check_outdated_table(true);
}

/* A disk was replaced, and its mirror's devices got another number, while no node had it: what was known was of others. */
static void devices_with_a_new_number_are_those_of_the_table(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		fail_leg(1, 1);
		assert_all_have(1, 0, false);
		mend_legs();
		start_all_again(CONFIGURED + 1);
		for (uint32_t node = 1; node <= NODES; node++) {
			assert_int_equal(lab.machines[node].table_id, CONFIGURED + 1);
			assert_string_equal(harness_log(lab.harness, node).state, "active");
			assert_int_equal(harness_log(lab.harness, node).devices_id, CONFIGURED + 1);
			assert_int_equal(harness_log(lab.harness, node).in_sync, 0);
		}
		harness_recover(lab.harness, 2, lab.machines[2].luid);
		wait_ms(2000);
		assert_int_equal(harness_log(lab.harness, 1).in_sync, REGIONS);
		finish();
	}
}

static void a_log_goes_on_in_memory_while_its_device_fails(void **state)
{
	struct harness_device *device;

	(void)state;
	start(types[1]);
	device = harness_device(lab.harness, HARNESS_DEVICE);
	wait_ms(10000);
	device->fails = true;
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].failing = 1U << LEGS_LOG_PLACE;
	assert_int_equal(
		harness_ask_region(lab.harness, 2, ULOG_FLUSH, lab.machines[2].luid, 8)->error,
		-EIO);
	settle();
	wait_ms(3000);
	assert_all_have(2, 0, false);
	assert_int_equal(harness_log(lab.harness, 1).type, LOG_TYPE_CORE);
	write_region(3, 9);
	/* Of the write whose mark failed nobody knows how far it came. */
	assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), 1);
	assert_int_equal(harness_sync_count(lab.harness, 1, lab.machines[1].luid), REGIONS);
	/* What it says is old: it must not be believed when it is back. */
	harness_device_set_bits(device, 0, 5, false);
	device->fails = false;
	mend_legs();
	wait_ms(45000);
	assert_all_have(2, 0, true);
	assert_int_equal(harness_log(lab.harness, 1).type, LOG_TYPE_DISK);
	assert_int_equal(harness_sync_count(lab.harness, 2, lab.machines[2].luid), REGIONS);
	wait_ms(10000);
	assert_int_equal(harness_device_count_clean(device, REGIONS), REGIONS);
	finish();
}

static void regions_that_are_added_as_the_log_device_returns_are_resynced(void **state)
{
	(void)state;
	start(types[1]);
	wait_ms(10000);
	harness_device(lab.harness, HARNESS_DEVICE)->fails = true;
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].failing = 1U << LEGS_LOG_PLACE;
	(void)harness_ask_region(lab.harness, 2, ULOG_FLUSH, lab.machines[2].luid, 8);
	settle();
	wait_ms(3000);
	(void)harness_recover(lab.harness, 1, lab.machines[1].luid);
	assert_int_equal(harness_log(lab.harness, 1).type, LOG_TYPE_CORE);
	assert_int_equal(harness_sync_count(lab.harness, 1, lab.machines[1].luid), REGIONS);
	lab.growth = 8;
	harness_device(lab.harness, HARNESS_DEVICE)->fails = false;
	mend_legs();
	wait_ms(45000);
	assert_int_equal(harness_log(lab.harness, 1).type, LOG_TYPE_DISK);
	assert_in_range(harness_sync_count(lab.harness, 2, lab.machines[2].luid), 0, REGIONS);
	finish();
}

/* Its header has the number of legs that were in use two changes ago. */
static void a_log_device_that_returns_announces_no_full_resync(void **state)
{
	(void)state;
	start(types[1]);
	wait_ms(10000);
	fail_leg(1, 1);
	wait_ms(3000);
	harness_device(lab.harness, HARNESS_DEVICE)->fails = true;
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].failing |= 1U << LEGS_LOG_PLACE;
	(void)harness_ask_region(lab.harness, 2, ULOG_FLUSH, lab.machines[2].luid, MISSED);
	settle();
	wait_ms(3000);
	assert_int_equal(harness_log(lab.harness, 1).type, LOG_TYPE_CORE);
	harness_device(lab.harness, HARNESS_DEVICE)->fails = false;
	mend_legs();
	harness_count_from_here(lab.harness);
	for (int i = 0; i < 10; i++) {
		wait_ms(15000);
		(void)harness_recover(lab.harness, 1, lab.machines[1].luid);
	}
	assert_int_equal(harness_log(lab.harness, 1).type, LOG_TYPE_DISK);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_null(strstr(harness_node(lab.harness, node)->reports, "full resync"));
	finish();
}

/* All load its table, suspend the mirror, and resume it: then everything is copied. */
static void a_log_in_memory_gets_another_device(void **state)
{
	struct harness *harness;

	(void)state;
	start(types[1]);
	harness = lab.harness;
	harness_device(harness, HARNESS_DEVICE)->fails = true;
	for (uint32_t node = 1; node <= NODES; node++)
		lab.machines[node].failing = 1U << LEGS_LOG_PLACE;
	harness_ask_region(harness, 2, ULOG_FLUSH, lab.machines[2].luid, 8);
	settle();
	wait_ms(3000);
	assert_all_have(2, 0, false);
	for (uint32_t node = 1; node <= NODES; node++)
		harness_construct(harness, node, 1000 + node,
				  "131072 clustered-disk 254:9 1024 sync devices:77");
	for (uint32_t node = 1; node <= NODES; node++)
		harness_suspend(harness, node, lab.machines[node].luid);
	for (uint32_t node = 1; node <= NODES; node++)
		harness_resume(harness, node, 1000 + node);
	assert_int_equal(harness_log(harness, 1).type, LOG_TYPE_DISK);
	assert_int_equal(harness_log(harness, 1).attached_count, NODES);
	assert_int_equal(harness_sync_count(harness, 3, 1003), 0);
	discard_jobs();
	harness_free(harness);
}

/* After an earlier daemon has failed a mark, with either log, a kernel marks regions, and holds their writes. */
static void writes_that_are_held_after_a_restart_get_another_table(void **state)
{
	(void)state;
	for (unsigned int i = 0; i < 3 * ARRAY_SIZE(types); i++) {
		bool is_held = i % 3 > 0;
		bool is_on_one_leg = i % 3 == 2;

		start(types[i / 3]);
		harness_kill(lab.harness, 3);
		settle();
		start_daemon(3);
		if (is_on_one_leg)
			harness_recall(harness_node(lab.harness, 3)->engine,
				       (struct saved){SAVED_ONE_LEG, HARNESS_UUID,
						      .value = lab.machines[3].luid,
						      .numbers = (const uint32_t[]){MISSED},
						      .count = 1});
		reconnect(3);
		write_region(3, MISSED);
		harness_suspend(lab.harness, 3, lab.machines[3].luid);
		harness_resume(lab.harness, 3, lab.machines[3].luid);
		harness_end_change(lab.harness, 3, 0);
		harness_mark_flush(lab.harness, 3, lab.machines[3].luid, MISSED);
		if (!is_held)
			harness_clear(lab.harness, 3, lab.machines[3].luid, MISSED);
		wait_ms(8000);
		assert_int_equal(harness_node(lab.harness, 3)->renewals, is_held);
		assert_int_equal(strstr(harness_node(lab.harness, 3)->reports,
					"may be holding writes") != NULL,
				 is_held);
		finish();
	}
}

/* Writes that it holds since then go on with the same table, loaded anew. */
static void an_error_that_has_passed_costs_no_leg(void **state)
{
	(void)state;
	start(types[0]);
	lab.machines[2].errors = 2;
	engine_leg_failed(harness_node(lab.harness, 2)->engine, lab.harness->now_ms, HARNESS_UUID);
	settle();
	wait_ms(1000);
	assert_int_equal(lab.machines[2].changes, 1);
	assert_int_equal(lab.machines[1].changes, 0);
	assert_int_equal(lab.machines[2].table_id, CONFIGURED);
	/* It comes back at once: the leg cannot be written. */
	lab.machines[2].errors = 2;
	engine_leg_failed(harness_node(lab.harness, 2)->engine, lab.harness->now_ms, HARNESS_UUID);
	settle();
	wait_ms(2000);
	assert_all_have(1, 0, false);
	finish();
}

/* Each try pauses the mirror twice. At the longest return-after there would be one every hour. */
static void a_leg_that_cannot_be_written_is_tried_ever_more_rarely(void **state)
{
	struct machine *machine = &lab.machines[2];
	unsigned int tries = 0;
	bool was_used = true;

	(void)state;
	start(types[0]);
	for (unsigned int second = 0; second < 6 * 3600; second++) {
		bool is_used = machine->table_id == CONFIGURED || machine->layout.count == 2;

		tries += is_used && !was_used;
		was_used = is_used;
		if (is_used) {
			machine->errors = 2;
			engine_leg_failed(harness_node(lab.harness, 2)->engine, lab.harness->now_ms,
					  HARNESS_UUID);
		}
		harness_advance(lab.harness, 1000);
		settle();
	}
	assert_int_equal(tries, 5);
	assert_non_null(strstr(harness_node(lab.harness, 2)->reports, "writes to it failed"));
	/* An administrator need not wait. */
	engine_set_leg_offline(harness_node(lab.harness, 1)->engine, lab.harness->now_ms,
			       HARNESS_UUID, 1, false);
	wait_ms(2000);
	assert_all_have(2, 0, true);
	finish();
}

/* The change was ordered before the save failed: the others have suspended the mirror, and wait. */
static void a_node_that_cannot_save_a_change_is_named(void **state)
{
	struct engine_log_status status;
	const char *reason;

	(void)state;
	start(types[0]);
	lab.unchanged = 2;
	fail_leg(0, 1);
	lab.machines[2].failing |= LEGS_CANNOT_KEEP;
	wait_ms(6000);
	assert_true(harness_status(lab.harness, 1, &status) && status.writes_wait);
	reason = harness_wait_reason(harness_node(lab.harness, 1)->engine, HARNESS_UUID);
	assert_non_null(strstr(reason, "node 2 cannot save"));
	discard_jobs();
	harness_free(lab.harness);
}

/* Its adapter is at fault, so the legs stay in use. */
static void a_node_on_which_the_legs_fail_copies_nothing(void **state)
{
	struct machine *machine = &lab.machines[2];

	(void)state;
	start_copy(types[0], CONFIGURED);
	machine->failing = 3;
	engine_leg_failed(harness_node(lab.harness, 2)->engine, lab.harness->now_ms, HARNESS_UUID);
	wait_ms(500);
	assert_int_equal(harness_get_work(lab.harness, 2, machine->luid), REGION_NONE);
	mend_legs();
	wait_ms(6000);
	assert_int_not_equal(harness_get_work(lab.harness, 2, machine->luid), REGION_NONE);
	finish();
}

/* That node cannot load its table again, and its kernel holds writes until it has another one. */
static void an_error_that_has_passed_holds_no_writes_without_the_log_device(void **state)
{
	(void)state;
	for (int leg_is_missing = 0; leg_is_missing < 2; leg_is_missing++) {
		start(DISK);
		if (leg_is_missing)
			fail_leg(1, 1);
		lab.machines[3].failing |= LOG_FAILS;
		lab.machines[3].errors = leg_is_missing ? 1 : 2;
		engine_leg_failed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms,
				  HARNESS_UUID);
		wait_ms(2000);
		assert_int_equal(lab.machines[3].errors, 0);
		assert_all_have(LEGS - leg_is_missing, 0, false);
		assert_true(lab.machines[3].layout.log_in_memory);
		finish();
	}
}

/* An error that has passed makes node 3 reload its table. */
static void start_reload_with_old_log_number(void)
{
	start(DISK);
	lab.machines[3].has_old_log_number = true;
	lab.machines[3].errors = 2;
	engine_leg_failed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms, HARNESS_UUID);
}

static void a_reload_finds_a_log_device_under_its_new_number(void **state)
{
	(void)state;
	start_reload_with_old_log_number();
	wait_ms(3000);
	assert_int_equal(lab.machines[3].errors, 0);
	assert_int_equal(lab.machines[1].changes, 0);
	finish();
}

/* The device has the same number again, so a table from the record would be no different. */
static void a_reload_is_repeated_when_the_log_device_is_back(void **state)
{
	(void)state;
	start_reload_with_old_log_number();
	settle();
	lab.machines[3].has_old_log_number = false;
	lab.machines[3].errors = 0;
	wait_ms(4000);
	assert_int_equal(lab.machines[3].changes, 1);
	finish();
}

/* No leg has an error, so only the failed load shows that this node needs another table. */
static void a_table_that_cannot_be_renewed_is_made_from_the_record(void **state)
{
	(void)state;
	for (int is_absent = 0; is_absent < 2; is_absent++) {
		start(DISK);
		lab.machines[3].has_old_log_number = true;
		lab.machines[3].failing = is_absent ? LOG_FAILS : 0;
		engine_device_changed(harness_node(lab.harness, 3)->engine, lab.harness->now_ms,
				      HARNESS_UUID, DEVICE_RELOAD, -EINVAL);
		wait_ms(4000);
		assert_false(lab.machines[3].has_old_log_number);
		assert_int_equal(lab.machines[3].layout.log_in_memory, is_absent);
		finish();
	}
}

/* The look finds nothing, as with a read that failed. Its kernel may copy from another leg now, so it copies nothing. */
static void an_error_that_no_look_finds_costs_a_table(void **state)
{
	struct harness_node *node;
	uint64_t luid;

	(void)state;
	start(types[0]);
	node = harness_node(lab.harness, 2);
	luid = lab.machines[2].luid;
	assert_int_equal(harness_log(lab.harness, 2).in_sync, REGIONS);
	harness_advance(lab.harness, 10);
	assert_int_equal(harness_sync_count(lab.harness, 2, luid), REGIONS);
	harness_set_sync(lab.harness, 2, luid, 7, false);
	wait_ms(3000);
	assert_int_equal(harness_get_work(lab.harness, 2, luid), REGION_NONE);
	assert_int_equal(node->renewals, 0);
	wait_ms(3000);
	assert_int_equal(node->renewals, 1);
	finish();
}

/* The only leg that has all data cannot be read there. Returns how often that was tried. */
static unsigned int copy_all_but(uint64_t unreadable)
{
	unsigned int failed = 0;

	for (uint32_t node = 1; node <= NODES; node++) {
		uint64_t luid = lab.machines[node].luid;
		uint64_t region;

		while ((region = harness_get_work(lab.harness, node, luid)) != REGION_NONE) {
			failed += region == unreadable;
			harness_set_sync(lab.harness, node, luid, region, region != unreadable);
			settle();
		}
	}
	return failed;
}

static void start_with_unreadable(const char *type, uint64_t region)
{
	start_copy(type, CONFIGURED);
	wait_ms(7000);
	assert_int_equal(copy_all_but(region), 1);
	wait_ms(500);
	assert_int_equal(harness_log(lab.harness, 1).in_sync, REGIONS - 1);
}

static void a_place_that_cannot_be_read_costs_its_region_only(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++)
		for (uint64_t region = 0; region < REGIONS; region += REGIONS - 1) {
			unsigned int failed = 0;

			start_with_unreadable(types[i], region);
			for (unsigned int minute = 0; minute < 60; minute++) {
				for (uint32_t node = 1; node <= NODES; node++)
					assert_false(has_to_wait(node, region));
				wait_ms(60000);
				failed += copy_all_but(region);
			}
			/* A path may fail for a moment only, so there are some more tries. */
			assert_in_range(failed, 2, 12);
			assert_all_have(2, 0, false);
			for (uint32_t node = 1; node <= NODES; node++)
				assert_int_equal(lab.machines[node].changes, 1);
			finish();
		}
}

/*
 * After an error of its first leg, a kernel reads regions that it writes from another one. At first reads go through the
 * mirror, and that leg lacks data.
 */
static void a_kernel_that_met_such_a_place_writes_only_what_is_copied(void **state)
{
	uint64_t luid, region, next;

	(void)state;
	start_copy(types[0], CONFIGURED);
	luid = lab.machines[2].luid;
	region = harness_get_work(lab.harness, 2, luid);
	next = region + 2;
	assert_true(has_to_wait(2, next));
	harness_set_sync(lab.harness, 2, luid, region, false);
	settle();
	assert_true(has_to_wait(2, region));
	assert_true(has_to_wait(2, next));
	assert_false(harness_in_sync(lab.harness, 2, luid, next));
	assert_int_equal(harness_get_work(lab.harness, 2, luid), next);
	harness_set_sync(lab.harness, 2, luid, next, true);
	wait_ms(500);
	assert_false(has_to_wait(2, next));
	wait_ms(7000);
	assert_false(has_to_wait(2, region));
	finish();
}

/* The suspend waits for the write, so that cannot wait for its region. A read of the same region may be under way. */
static void a_write_during_a_suspend_lets_no_leg_be_read_that_lacks_data(void **state)
{
	(void)state;
	for (unsigned int is_split = 0; is_split < 2; is_split++) {
		uint64_t luid;

		start_copy(types[0], CONFIGURED);
		wait_ms(is_split ? 7000 : 0);
		luid = lab.machines[2].luid;
		harness_ask(lab.harness, 2, ULOG_PRESUSPEND, luid);
		assert_false(has_to_wait(2, REGIONS - 1));
		/* The kernel asks twice. Where reads bypass the mirror, the write goes to all legs. */
		for (unsigned int times = 0; times < 2; times++)
			assert_int_equal(harness_in_sync(lab.harness, 2, luid, REGIONS - 1),
					 is_split);
		if (!is_split)
			assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid),
					 REGIONS - 1);
		finish();
	}
}

/* It goes by what an earlier daemon has told it, which nobody knows, until it has another table. */
static void a_kernel_that_reconnects_reads_no_leg_that_lacks_data(void **state)
{
	uint64_t luid;

	(void)state;
	start_copy(types[0], CONFIGURED);
	luid = lab.machines[2].luid;
	harness_kill(lab.harness, 2);
	settle();
	start_daemon(2);
	reconnect(2);
	assert_false(harness_in_sync(lab.harness, 2, luid, 90));
	/* If it was about to write, nobody else may copy that. */
	assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), REGIONS - 1);
	finish();
}

/* Its table is changed late. */
static void nor_when_all_have_agreed_to_read_the_complete_leg(void **state)
{
	uint64_t luid;

	(void)state;
	start_copy(types[0], CONFIGURED);
	luid = lab.machines[2].luid;
	lab.unchanged = 2;
	harness_kill(lab.harness, 2);
	settle();
	start_daemon(2);
	reconnect(2);
	wait_ms(10000);
	assert_non_null(strstr(harness_node(lab.harness, 1)->reports, "reads use a complete leg"));
	assert_false(harness_in_sync(lab.harness, 2, luid, 90));
	harness_free(lab.harness);
}

/* Its reads bypass the mirror target, and another node may still fall back on the second leg. */
static void one_of_a_labelled_mirror_writes_all_legs(void **state)
{
	(void)state;
	start_copy(types[0], CONFIGURED);
	harness_kill(lab.harness, 2);
	settle();
	lab.is_labelled = true;
	start_daemon(2);
	reconnect(2);
	assert_true(harness_in_sync(lab.harness, 2, lab.machines[2].luid, 90));
	finish();
}

/* After the first copy any of them may take the place of the first, and then it must have all writes. */
static void one_that_reconnects_writes_all_legs_that_have_had_all_data(void **state)
{
	(void)state;
	start(types[0]);
	wait_ms(1000);
	write_region(1, 90);
	harness_node_down(lab.harness, 1);
	harness_kill(lab.harness, 2);
	settle();
	start_daemon(2);
	reconnect(2);
	assert_true(harness_log(lab.harness, 2).in_sync < REGIONS);
	assert_true(harness_in_sync(lab.harness, 2, lab.machines[2].luid, 90));
	finish();
}

/* Reads go past the mirror: where nobody writes its kernel would not ask for work. */
static void a_kernel_that_reconnects_beside_such_a_place_gets_another_table(void **state)
{
	(void)state;
	for (uint32_t restarted = 1; restarted <= 2; restarted++) {
		uint64_t region;

		start_copy(types[0], CONFIGURED);
		wait_ms(7000);
		region = harness_get_work(lab.harness, 1, lab.machines[1].luid);
		harness_set_sync(lab.harness, 1, lab.machines[1].luid, region, false);
		settle();
		harness_kill(lab.harness, restarted);
		settle();
		start_daemon(restarted);
		reconnect(restarted);
		harness_end_wakeup(lab.harness, restarted, 0);
		wait_ms(2000);
		assert_int_equal(harness_node(lab.harness, restarted)->renewals, 1);
		finish();
	}
}

/* The disk has another sector for it then. */
static void a_place_that_cannot_be_read_is_copied_after_a_write(void **state)
{
	(void)state;
	for (uint32_t writer = 1; writer <= NODES; writer++) {
		start_with_unreadable(types[0], 7);
		for (unsigned int minute = 0; minute < 60; minute++) {
			wait_ms(60000);
			copy_all_but(7);
		}
		assert_true(is_written_at_once(writer, 7));
		assert_true(harness_in_sync(lab.harness, writer, lab.machines[writer].luid, 7));
		write_region(writer, 7);
		wait_ms(2000);
		for (unsigned int times = 0; times < 2; times++)
			copy_all_but(REGION_NONE);
		wait_ms(2000);
		assert_all_have(2, 0, true);
		finish();
	}
}

/* The others have taken the log device back. Nobody can tell whether that node wrote without it afterwards. */
static void a_log_device_is_not_trusted_if_a_node_last_had_its_log_in_memory(void **state)
{
	(void)state;
	for (uint32_t node = 1; node <= NODES; node++) {
		struct legs_entry entry;

		start(DISK);
		wait_ms(10000);
		entry = read_kept(&lab.machines[node]);
		entry.epoch += 2;
		for (uint32_t other = 1; other <= NODES; other++)
			write_kept(&lab.machines[other], &entry);
		entry.epoch--;
		entry.layout.log_in_memory = true;
		entry.previous_id = ++entry.layout.devices_id;
		write_kept(&lab.machines[node], &entry);
		start_all_again(CONFIGURED);
		assert_int_equal(harness_log(lab.harness, 1).in_sync, 0);
		finish();
	}
}

/* Neither may copy it while the other one writes it to one leg only. */
static void of_two_kernels_that_keep_a_region_out_of_sync_one_gets_another_table(void **state)
{
	(void)state;
	start_with_unreadable(types[0], 40);
	harness_set_sync(lab.harness, 3, lab.machines[3].luid, 40, false);
	wait_ms(7000);
	assert_int_equal(harness_node(lab.harness, 1)->renewals, 0);
	assert_int_equal(harness_node(lab.harness, 3)->renewals, 1);
	finish();
}

/* Node 3 dies while it writes regions 10 to 69. */
static void start_after_death(const char *type)
{
	start(type);
	for (uint64_t region = 10; region < 70; region++)
		harness_mark_flush(lab.harness, 3, lab.machines[3].luid, region);
	harness_node_down(lab.harness, 3);
	wait_ms(1000);
}

static uint64_t get_work(uint32_t node)
{
	return harness_get_work(lab.harness, node, lab.machines[node].luid);
}

static uint32_t send_mark(uint32_t node, uint64_t region)
{
	uint32_t seq = harness_send_regions(lab.harness, node, ULOG_MARK_REGION,
					    lab.machines[node].luid, &region, 1);

	settle();
	return seq;
}

/* Node 3 was cut off when the first leg failed. No other node is attached when it is back, so no state refuses it. */
static void expect_no_write_to_former_legs(void)
{
	uint32_t mark;

	lab.machines[3].failing = 0;
	lab.busy = true;
	settle();
	mark = send_mark(3, MISSED);
	assert_int_not_equal(harness_answer(lab.harness, 3, mark)->error, 0);
	lab.busy = false;
	wait_ms(3000);
	for (uint32_t node = 1; node <= NODES; node++) {
		assert_int_equal(read_kept(&lab.machines[node]).layout.complete, 1);
		assert_int_equal(read_kept(&lab.machines[node]).layout.places[0], 1);
	}
	assert_int_equal(lab.machines[3].loaded.complete, 1);
	assert_int_equal(lab.machines[3].loaded.places[0], 1);
	finish();
}

static void a_node_that_returns_after_the_others_have_stopped_gets_their_legs(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		start(types[i]);
		harness_cut_off(lab.harness, 3);
		fail_leg(0, 1);
		write_region(1, MISSED);
		remove_mirror(1);
		remove_mirror(2);
		harness_heal(lab.harness);
		expect_no_write_to_former_legs();
	}
}

/* With the log in memory the state takes a REJOIN although no other node is attached. */
static void a_node_that_returns_during_a_change_gets_the_legs_of_the_others(void **state)
{
	(void)state;
	start(types[0]);
	harness_cut_off(lab.harness, 3);
	fail_leg(0, 1);
	write_region(1, MISSED);
	mend_legs();
	lab.forgets_uses = true;
	wait_ms(40000);
	assert_true(lab.machines[1].suspended && lab.machines[2].suspended);
	harness_heal(lab.harness);
	expect_no_write_to_former_legs();
}

static void order_record(uint32_t node, struct legs_entry entry)
{
	struct bytes_buffer buffer = {0};

	legs_message_encode(&(struct legs_message){.kind = LEGS_MESSAGE_KNOWN, .entry = entry},
			    &buffer);
	harness_order(lab.harness, node,
		      &(struct wire_op){.kind = OP_LEGS,
					.bytes = buffer.data,
					.byte_count = (uint32_t)buffer.size});
}

/* Node 3 has missed the end of a leg's return, and its record is ordered only after the next change. */
static void a_return_that_one_node_remembers_ends_after_a_change(void **state)
{
	struct legs_entry entry;

	(void)state;
	start(types[0]);
	entry = read_kept(&lab.machines[3]);
	entry.returning = true;
	harness_recall_legs(harness_node(lab.harness, 3)->engine, &entry);
	fail_leg(1, 1);
	assert_true(read_kept(&lab.machines[3]).returning);
	order_record(3, entry);
	wait_ms(10000);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_false(read_kept(&lab.machines[node]).returning);
	finish();
}

/* The others' word reaches it before the state exchange has found that its own state does not count. */
static void a_node_that_was_cut_off_does_not_insist_on_its_legs(void **state)
{
	(void)state;
	start(types[0]);
	harness_cut_off(lab.harness, 3);
	fail_leg(0, 1);
	remove_mirror(1);
	remove_mirror(2);
	harness_heal(lab.harness);
	order_record(1, read_kept(&lab.machines[1]));
	expect_no_write_to_former_legs();
}

/* Node 1 gives quorum to node 3 while it has no daemon, so node 3 founds a state with the legs that it had. */
static void expect_late_word_of_a_change(void)
{
	fail_leg(0, 1);
	lab.machines[3].failing = 0;
	lab.busy = true;
	harness_kill(lab.harness, 1);
	harness_node_down(lab.harness, 2);
	settle();
	harness_heal(lab.harness);
	wait_ms(1000);
	assert_string_equal(harness_log(lab.harness, 3).state, "active");
	start_daemon(1);
	expect_no_write_to_former_legs();
}

static void a_daemon_that_starts_late_tells_of_a_change_that_all_others_missed(void **state)
{
	(void)state;
	start(types[0]);
	harness_cut_off(lab.harness, 3);
	expect_late_word_of_a_change();
}

/* The table of node 3 is neither the administrator's nor the one before the latest: only its own record shows its age. */
static void a_daemon_that_starts_late_tells_of_several_changes(void **state)
{
	(void)state;
	start(types[0]);
	fail_leg(0, 1);
	harness_cut_off(lab.harness, 3);
	mend_legs();
	wait_ms(40000);
	end_copy();
	assert_int_equal(lab.machines[1].table_id, CONFIGURED);
	expect_late_word_of_a_change();
}

/* All nodes have used the second leg alone, and have stopped. One comes back with another record, as late as theirs. */
static void expect_all_keep_the_second_leg(struct legs_layout layout, bool was_used)
{
	for (uint32_t other = 1; other <= NODES; other++) {
		struct legs_entry entry;
		uint32_t id;

		start(DISK);
		fail_leg(0, 1);
		for (uint32_t node = 1; node <= NODES; node++)
			remove_mirror(node);
		for (uint32_t node = 1; node <= NODES; node++)
			harness_kill(lab.harness, node);
		entry = read_kept(&lab.machines[other]);
		id = entry.layout.devices_id;
		entry.layout = layout;
		entry.layout.devices_id = id - 2;
		entry.previous_id = was_used ? id - 2 : CONFIGURED;
		write_kept(&lab.machines[other], &entry);
		for (uint32_t node = 1; node <= NODES; node++)
			start_daemon(node);
		harness_run(lab.harness);
		for (uint32_t node = 1; node <= NODES; node++)
			assert_int_equal(read_kept(&lab.machines[node]).layout.devices_id, id);
		discard_jobs();
		finish();
	}
}

static void of_two_equally_late_records_all_take_the_one_with_all_writes(void **state)
{
	(void)state;
	/* It was being cut off when it decided for the first leg. */
	expect_all_keep_the_second_leg((struct legs_layout){.count = 1, .complete = 1}, false);
	/* A quorum device let it write on, without the log device. */
	expect_all_keep_the_second_leg(
		(struct legs_layout){
			.count = 2, .complete = 2, .places = {0, 1}, .log_in_memory = true},
		true);
}

static void port_never_hold(void *context, const char *uuid, struct device_change change)
{
	harness_change_device(context, uuid, change);
	if (!device_change_is_lasting(change.kind))
		return;
	fail_msg("the table with the number %u is suspended", change.devices_id);
}

static void add_hold_port(struct engine_ports *ports)
{
	add_ports(ports);
	ports->change_device = port_never_hold;
}

/* Held as outdated, it would wait for a node that attaches with these legs, and all nodes might be waiting like that. */
static void a_table_with_the_next_legs_is_not_taken_for_a_replaced_one(void **state)
{
	char text[128];

	(void)state;
	start(types[0]);
	harness_node_down(lab.harness, 3);
	settle();
	fail_leg(1, 1);
	mend_legs();
	wait_ms(40000);
	lab.unchanged = 2;
	harness_recover(lab.harness, 1, lab.machines[1].luid);
	wait_ms(2000);
	assert_int_equal(lab.machines[1].loaded_id, CONFIGURED);
	lab.busy = true;
	lab.harness->add_ports = add_hold_port;
	start_daemon(3);
	harness_recall_devices(harness_node(lab.harness, 3)->engine, HARNESS_UUID, CONFIGURED, 0);
	settle();
	harness_construct(lab.harness, 3, 1001, constructor(CONFIGURED, false, text));
	assert_int_equal(harness_ask(lab.harness, 3, ULOG_RESUME, 1001)->error, -EINVAL);
	wait_ms(5000);
	finish();
}

/* A kernel that was told of the failure holds its writes until it has another table. */
static void a_log_device_that_works_after_a_suspend_of_all_costs_a_table(void **state)
{
	struct harness_device *device;
	unsigned int changes;

	(void)state;
	start(types[1]);
	wait_ms(10000);
	device = harness_device(lab.harness, HARNESS_DEVICE);
	device->fails = true;
	assert_int_equal(
		harness_ask_region(lab.harness, 2, ULOG_FLUSH, lab.machines[2].luid, 8)->error,
		-EIO);
	for (uint32_t node = 1; node <= NODES; node++)
		harness_suspend(lab.harness, node, lab.machines[node].luid);
	device->fails = false;
	changes = lab.machines[2].changes;
	for (uint32_t node = 1; node <= NODES; node++)
		harness_resume(lab.harness, node, lab.machines[node].luid);
	wait_ms(3000);
	assert_int_equal(lab.machines[2].changes, changes + 1);
	finish();
}

static void so_it_does_on_a_node_that_has_joined_after_the_failure(void **state)
{
	struct machine *late = &lab.machines[3];
	struct harness_device *device;
	unsigned int changes;
	char text[128];

	(void)state;
	start(types[1]);
	remove_mirror(3);
	harness_node_down(lab.harness, 3);
	wait_ms(10000);
	/* That keeps the log from moving to memory. */
	lab.machines[1].failing = LEGS_CANNOT_KEEP;
	device = harness_device(lab.harness, HARNESS_DEVICE);
	device->fails = true;
	assert_int_equal(
		harness_ask_region(lab.harness, 2, ULOG_FLUSH, lab.machines[2].luid, 8)->error,
		-EIO);
	device->fails = false;
	late->luid = ++lab.last_luid;
	late->table_id = CONFIGURED;
	/* Its table is there before the state. */
	start_daemon(3);
	harness_send_ctr(lab.harness, 3, late->luid, constructor(CONFIGURED, false, text), false);
	/* The first operation that it applies is not about legs. */
	for (unsigned int i = 0; i < 50; i++) {
		harness_order(lab.harness, 2, &(struct wire_op){.kind = OP_WRITTEN});
		harness_step_bus(lab.harness);
	}
	harness_run(lab.harness);
	device->fails = true;
	harness_resume(lab.harness, 3, late->luid);
	assert_int_equal(harness_ask_region(lab.harness, 3, ULOG_FLUSH, late->luid, 9)->error,
			 -EIO);
	device->fails = false;
	changes = late->changes;
	wait_ms(5000);
	assert_false(late->layout.log_in_memory);
	assert_int_equal(late->changes, changes + 1);
	finish();
}

/* The others are still copying to the new devices, so they have no record yet that could be the later one. */
static void a_record_of_devices_that_were_replaced_changes_nothing(void **state)
{
	char text[128];

	(void)state;
	start(types[0]);
	harness_node_down(lab.harness, 3);
	settle();
	remove_mirror(1);
	remove_mirror(2);
	for (uint32_t node = 1; node <= 2; node++) {
		struct machine *machine = &lab.machines[node];

		machine->luid = ++lab.last_luid;
		machine->table_id = CONFIGURED + 1;
		machine->changes = 0;
		harness_activate(lab.harness, node, machine->luid,
				 constructor(CONFIGURED + 1, false, text));
	}
	settle();
	start_daemon(3);
	harness_run(lab.harness);
	wait_ms(500);
	for (uint32_t node = 1; node <= 2; node++) {
		assert_int_equal(lab.machines[node].changes, 0);
		assert_string_equal(harness_log(lab.harness, node).state, "active");
	}
	lab.busy = true;
	harness_activate(lab.harness, 3, 1001, text);
	wait_ms(500);
	assert_string_equal(harness_log(lab.harness, 3).state, "active");
	harness_recover(lab.harness, 1, lab.machines[1].luid);
	wait_ms(2000);
	for (uint32_t node = 1; node <= NODES; node++)
		assert_int_equal(read_kept(&lab.machines[node]).configured_id, CONFIGURED + 1);
	finish();
}

static void a_table_that_is_refused_during_its_suspend_leaves_no_deadline(void **state)
{
	uint32_t suspend;

	(void)state;
	start(types[0]);
	harness_mark_flush(lab.harness, 3, lab.machines[3].luid, MISSED);
	harness_cut_off(lab.harness, 3);
	fail_leg(0, 1);
	lab.busy = true;
	lab.harness->keeps_marks = true;
	harness_ask(lab.harness, 3, ULOG_PRESUSPEND, lab.machines[3].luid);
	suspend = harness_send(lab.harness, 3, ULOG_POSTSUSPEND, lab.machines[3].luid);
	assert_false(harness_is_answered(lab.harness, 3, suspend));
	harness_heal(lab.harness);
	settle();
	wait_ms(250);
	assert_true(harness_is_answered(lab.harness, 3, suspend));
	lab.harness->now_ms += 6000;
	engine_tick(harness_node(lab.harness, 3)->engine, lab.harness->now_ms);
	assert_true(engine_deadline_ms(harness_node(lab.harness, 3)->engine) > lab.harness->now_ms);
	finish();
}

/* The new daemon cannot change the table before the helper of the former one has its answer. */
static void a_table_that_an_earlier_daemon_is_loading_does_not_wait(void **state)
{
	char text[128];
	uint32_t request;

	(void)state;
	start(types[0]);
	fail_leg(1, 1);
	kill_all_daemons();
	lab.busy = true;
	lab.machines[1].suspended = true;
	for (uint32_t node = 1; node <= NODES; node++)
		start_daemon(node);
	wait_ms(2000);
	request = harness_send_ctr(lab.harness, 1, 1001,
				   constructor(lab.machines[1].table_id, false, text), false);
	settle();
	assert_int_equal(harness_answer(lab.harness, 1, request)->error, 0);
	finish();
}

/* The legs have changed once more since that helper began. */
static void nor_does_an_outdated_one(void **state)
{
	char text[128];
	uint32_t request;

	(void)state;
	start(types[0]);
	lab.busy = true;
	fail_leg(1, 1);
	harness_kill(lab.harness, 1);
	start_daemon(1);
	wait_ms(8000);
	request =
		harness_send_ctr(lab.harness, 1, 1001, constructor(CONFIGURED, false, text), false);
	settle();
	assert_int_equal(harness_answer(lab.harness, 1, request)->error, -EBUSY);
	finish();
}

/* Its table waits in the kernel until the daemon has joined, and must not get ahead of what the others know. */
static void a_node_that_boots_knows_the_legs_of_a_stopped_mirror(void **state)
{
	char text[128];
	uint32_t request;

	(void)state;
	start(types[0]);
	harness_node_down(lab.harness, 3);
	settle();
	fail_leg(0, 1);
	remove_mirror(1);
	remove_mirror(2);
	start_daemon(3);
	request =
		harness_send_ctr(lab.harness, 3, 1001, constructor(CONFIGURED, false, text), false);
	harness_run(lab.harness);
	discard_jobs();
	assert_int_equal(harness_answer(lab.harness, 3, request)->error, -EBUSY);
	assert_non_null(strstr(harness_node(lab.harness, 3)->reports, "its first leg failed"));
	finish();
}

static void after_a_death_a_write_waits_only_for_the_copy_of_its_region(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
		uint64_t copied;
		uint32_t mark;

		start_after_death(types[i]);
		assert_true(is_written_at_once(2, 60));
		copied = get_work(1);
		assert_true(harness_is_answered(lab.harness, 2, send_mark(2, copied + 1)));
		mark = send_mark(2, copied);
		wait_ms(12000);
		assert_false(harness_is_answered(lab.harness, 2, mark));
		harness_set_sync(lab.harness, 1, lab.machines[1].luid, copied, true);
		assert_true(harness_is_answered(lab.harness, 2, mark));
		assert_int_equal(get_work(1), copied + 2);
		finish();
	}
}

static void a_write_waits_for_the_copy_of_a_node_without_a_daemon(void **state)
{
	uint64_t copied;
	uint32_t mark;

	(void)state;
	start_after_death(types[0]);
	assert_true(is_written_at_once(2, 60));
	copied = get_work(1);
	harness_kill(lab.harness, 1);
	mark = send_mark(2, copied);
	wait_ms(60000);
	assert_false(harness_is_answered(lab.harness, 2, mark));
	harness_node_down(lab.harness, 1);
	wait_ms(2000);
	assert_int_equal(harness_answer(lab.harness, 2, mark)->error, 0);
	finish();
}

/* The error frees the kernel's thread, which can then report its own copy. */
static void a_mark_is_refused_where_two_copies_may_wait_for_each_other(void **state)
{
	uint64_t copied;
	uint32_t mark;

	(void)state;
	start_after_death(types[0]);
	copied = get_work(1);
	assert_int_not_equal(get_work(2), REGION_NONE);
	mark = send_mark(2, copied);
	wait_ms(9000);
	assert_false(harness_is_answered(lab.harness, 2, mark));
	wait_ms(2000);
	assert_int_equal(harness_answer(lab.harness, 2, mark)->error, -EIO);
	finish();
}

/* Each could wait for the other's copy, in the thread that reports its own. */
static void two_nodes_that_write_do_not_resync_complete_legs_at_once(void **state)
{
	uint64_t copied;

	(void)state;
	start_after_death(types[0]);
	assert_true(is_written_at_once(1, 60));
	assert_int_not_equal(get_work(1), REGION_NONE);
	copied = get_work(2);
	assert_int_not_equal(copied, REGION_NONE);
	assert_true(has_to_wait(2, 60));
	harness_set_sync(lab.harness, 2, lab.machines[2].luid, copied, true);
	assert_int_equal(get_work(2), REGION_NONE);
	assert_true(is_written_at_once(2, 60));
	finish();
}

/* The hint that a node gets when it keeps writing the last region. */
static uint64_t write_the_end(uint32_t node)
{
	uint64_t hint = 0;

	for (int i = 0; i < 20 && hint < REGIONS; i++) {
		hint = harness_value(ask_to_write(node, REGIONS - 1), 1);
		wait_ms(250);
	}
	return hint;
}

static void a_node_that_keeps_writing_the_last_region_leaves_the_resync_to_others(void **state)
{
	(void)state;
	start_copy(types[0], CONFIGURED);
	wait_ms(7000);
	assert_true(has_to_wait(2, REGIONS - 1));
	copy_one(1);
	assert_int_equal(write_the_end(2), REGIONS);
	assert_int_equal(write_the_end(1), REGIONS - 1);
	assert_int_equal(harness_node(lab.harness, 2)->cycles, 0);
	harness_suspend(lab.harness, 1, lab.machines[1].luid);
	wait_ms(4000);
	assert_int_equal(harness_node(lab.harness, 2)->cycles, 1);
	finish();
}

static uint64_t ask_about_the_end(uint32_t node)
{
	return harness_value(ask_to_write(node, REGIONS - 1), 0);
}

/* Without the module that answer delays a write. */
static void only_who_keeps_writing_the_last_region_is_told_to_ask_no_more_and_once(void **state)
{
	(void)state;
	start_after_death(types[0]);
	for (int i = 0; i < 3; i++) {
		assert_int_equal(ask_about_the_end(1), 0);
		wait_ms(1500);
	}
	for (int suspends = 0; suspends < 2; suspends++) {
		assert_int_equal(ask_about_the_end(1), 0);
		assert_int_equal(ask_about_the_end(1), ULOG_ASK_NO_MORE);
		for (int i = 0; i < 10; i++)
			assert_int_equal(ask_about_the_end(1), 0);
		harness_suspend(lab.harness, 1, lab.machines[1].luid);
		harness_resume(lab.harness, 1, lab.machines[1].luid);
		wait_ms(1500);
	}
	finish();
}

/* Told otherwise, it would write the region to one leg, unmarked. */
static void who_asks_no_more_finds_the_last_region_in_sync_and_resyncs_on(void **state)
{
	uint64_t in_sync;

	(void)state;
	start_after_death(types[0]);
	in_sync = harness_sync_count(lab.harness, 1, lab.machines[1].luid);
	assert_int_equal(ask_about_the_end(1), 0);
	assert_int_equal(ask_about_the_end(1), ULOG_ASK_NO_MORE);
	write_region(1, REGIONS - 1);
	harness_mark_flush(lab.harness, 2, lab.machines[2].luid, REGIONS - 1);
	harness_node_down(lab.harness, 2);
	wait_ms(1000);
	assert_int_equal(harness_sync_count(lab.harness, 1, lab.machines[1].luid), in_sync - 1);
	assert_true(harness_in_sync(lab.harness, 1, lab.machines[1].luid, REGIONS - 1));
	assert_int_not_equal(get_work(1), REGION_NONE);
	finish();
}

static void marks_are_retained_until_the_resync_comes_near(void **state)
{
	(void)state;
	start_copy(types[0], CONFIGURED);
	lab.harness->settings.window_regions = 64;
	lab.harness->settings.mark_ahead_regions = 0;
	restart_daemon(2);
	wait_ms(7000);
	assert_true(is_written_at_once(2, 90));
	write_region(2, 5);
	write_region(2, 90);
	wait_ms(500);
	assert_int_equal(harness_log(lab.harness, 2).retained, 1);
	assert_int_equal(harness_recover(lab.harness, 1, lab.machines[1].luid), REGIONS - 1);
	wait_ms(500);
	assert_int_equal(get_work(1), 90);
	finish();
}

/* As clogctl leaves it while it waits for the other nodes, and asks for its status. */
static void a_suspended_table_that_reconnects_does_not_stay_attached(void **state)
{
	(void)state;
	for (unsigned int suspended = 0; suspended <= 1; suspended++) {
		start(DISK);
		lab.harness->add_ports = add_all_ports;
		if (suspended)
			harness_suspend(lab.harness, 3, lab.machines[3].luid);
		lab.machines[3].suspended_by_hand = suspended;
		harness_kill(lab.harness, 3);
		settle();
		start_daemon(3);
		reconnect(3);
		wait_ms(5000);
		assert_int_equal(harness_log(lab.harness, 1).attached_count, NODES - suspended);
		finish();
	}
}

static void a_faster_resync_ends_retained_marks_further_ahead(void **state)
{
	(void)state;
	start_copy(types[0], CONFIGURED);
	lab.harness->settings.mark_ahead_regions = 0;
	lab.harness->settings.recovery_batch = 4;
	restart_daemon(1);
	restart_daemon(2);
	wait_ms(7000);
	assert_true(is_written_at_once(2, 80));
	write_region(2, 80);
	write_region(2, 120);
	wait_ms(500);
	assert_int_equal(harness_log(lab.harness, 2).retained, 2);
	while (harness_log(lab.harness, 1).in_sync < 34)
		harness_set_sync(lab.harness, 1, lab.machines[1].luid, get_work(1), true);
	assert_in_range(harness_log(lab.harness, 1).in_sync, 34, 50);
	wait_ms(500);
	assert_int_equal(harness_log(lab.harness, 2).retained, 1);
	finish();
}

/* The others may have continued without the log device. Only they could tell, and they are dead. */
static void a_log_device_is_not_trusted_after_a_quorum_of_other_nodes(void **state)
{
	(void)state;
	start(DISK);
	harness_cut_off(lab.harness, 3);
	wait_ms(1000);
	harness_heal(lab.harness);
	wait_ms(3000);
	assert_int_equal(harness_log(lab.harness, 3).in_sync, REGIONS);
	harness_cut_off(lab.harness, 3);
	wait_ms(1000);
	harness_node_down(lab.harness, 1);
	harness_node_down(lab.harness, 2);
	harness_quorum(lab.harness, 3, QUORUM_YES);
	wait_ms(3000);
	assert_string_equal(harness_log(lab.harness, 3).state, "active");
	assert_int_equal(harness_log(lab.harness, 3).in_sync, 0);
	finish();
}

static void a_change_of_legs_waits_for_the_daemons_own_suspend(void **state)
{
	unsigned int changes;

	(void)state;
	start(types[0]);
	changes = lab.machines[1].changes;
	reconciler_want(harness_node(lab.harness, 1)->engine, HARNESS_UUID,
			(struct device_change){.kind = DEVICE_SUSPEND_RESUME});
	wait_ms(500);
	fail_leg(1, 2);
	wait_ms(8000);
	assert_int_equal(lab.machines[1].changes, changes);
	harness_end_change(lab.harness, 1, 0);
	wait_ms(500);
	assert_all_have(1, 0, false);
	finish();
}

/* The disks of an adopted mirror have no labels. Its reads bypass the mirror target all the same, and outlive a suspend of that. */
static void a_labelled_table_keeps_its_legs_while_its_mirror_target_is_suspended(void **state)
{
	struct machine *last = &lab.machines[3];

	(void)state;
	for (int is_labelled = 0; is_labelled < 2; is_labelled++) {
		const struct regionlog_node *part;

		start_with_ports(types[0], CONFIGURED, add_all_ports);
		end_copy();
		lab.is_labelled = is_labelled;
		change_table(last, &(struct job){.node = 3});
		use_table(last, 3);
		kill_all_daemons();
		last->suspended_by_hand = true;
		for (uint32_t node = 1; node <= NODES; node++)
			start_daemon(node);
		wait_ms(12000);
		part = node_own_part(harness_node(lab.harness, 3)->engine, HARNESS_UUID);
		assert_int_equal(part && regionlog_has_its_devices(part), is_labelled);
		finish();
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_nodes_go_on_without_a_leg_that_fails),
		cmocka_unit_test(marks_may_be_kept_beside_the_only_leg),
		cmocka_unit_test(the_only_leg_gets_its_hint_with_the_first_count),
		cmocka_unit_test(a_reload_above_the_devices_of_clogd_is_not_called_a_mistake),
		cmocka_unit_test(a_spare_is_used_when_all_nodes_have_it),
		cmocka_unit_test(only_what_it_missed_is_copied_to_a_leg_that_returns),
		cmocka_unit_test(
			a_leg_that_is_back_is_not_compared_before_it_is_known_what_it_lacks),
		cmocka_unit_test(all_is_copied_to_another_disk),
		cmocka_unit_test(a_disk_with_other_data_is_not_used),
		cmocka_unit_test(writes_do_not_wait_for_a_long_first_copy),
		cmocka_unit_test(growth_is_not_complete_while_the_longer_table_is_suspended),
		cmocka_unit_test(a_suspend_during_a_long_copy_causes_no_other),
		cmocka_unit_test(the_speed_of_a_copy_says_whether_it_is_long),
		cmocka_unit_test(no_kernel_copies_where_only_one_leg_is_left),
		cmocka_unit_test(a_mark_is_retained_where_no_leg_can_be_resynced),
		cmocka_unit_test(a_table_is_loaded_only_with_a_complete_leg_first),
		cmocka_unit_test(a_table_that_is_loaded_early_waits),
		cmocka_unit_test(a_table_waits_for_ten_seconds_at_most),
		cmocka_unit_test(a_daemon_that_was_not_there_is_told_what_a_leg_missed),
		cmocka_unit_test(new_daemons_end_the_change_that_others_began),
		cmocka_unit_test(also_when_somebody_looks_at_suspended_tables),
		cmocka_unit_test(but_not_when_it_is_resumed_meanwhile),
		cmocka_unit_test(a_kernel_that_no_daemon_has_heard_is_waited_for),
		cmocka_unit_test(mirrors_that_were_resumed_by_hand_are_changed_again),
		cmocka_unit_test(a_table_that_stays_outdated_is_changed_again),
		cmocka_unit_test(a_failure_with_former_legs_does_not_delay_the_next_table),
		cmocka_unit_test(a_device_that_stays_busy_is_reported_once),
		cmocka_unit_test(nobody_else_is_blamed_for_a_step_that_fails),
		cmocka_unit_test(a_step_that_hangs_is_named_after_an_attempt_has_failed),
		cmocka_unit_test(a_look_that_fails_is_named_and_repeated),
		cmocka_unit_test(the_status_names_only_the_node_that_all_wait_for),
		cmocka_unit_test(a_node_that_cannot_read_the_log_device_follows_without_it),
		cmocka_unit_test(a_log_in_memory_is_not_called_a_device_that_works),
		cmocka_unit_test(no_reload_is_advised_for_a_log_device_that_clogd_gives_up),
		cmocka_unit_test(the_log_stays_on_a_device_that_one_node_cannot_read),
		cmocka_unit_test(legs_are_kept_while_an_unheard_kernel_has_them),
		cmocka_unit_test(a_suspended_node_whose_daemon_dies_is_waited_for),
		cmocka_unit_test(it_is_not_waited_for_when_it_leaves_the_cluster),
		cmocka_unit_test(a_leg_that_returns_stops_no_writes_while_a_daemon_is_down),
		cmocka_unit_test(an_unheard_kernel_costs_its_daemon_nothing),
		cmocka_unit_test(a_table_that_was_only_loaded_is_not_taken_for_the_live_one),
		cmocka_unit_test(tables_that_were_only_loaded_do_not_wait_for_each_other),
		cmocka_unit_test(tables_that_were_used_unheard_do_not_wait_for_each_other),
		cmocka_unit_test(a_daemon_that_stops_leaves_the_resume_to_the_next),
		cmocka_unit_test(a_daemon_that_slept_uses_no_table_before_it_has_heard_everything),
		cmocka_unit_test(the_legs_of_the_state_hold_after_a_parting),
		cmocka_unit_test(a_daemon_that_knows_nothing_of_the_legs_changes_nothing),
		cmocka_unit_test(nor_does_one_that_knows_former_legs),
		cmocka_unit_test(a_change_that_is_under_way_holds_after_a_parting),
		cmocka_unit_test(what_a_leg_missed_is_known_to_those_that_did_not_take_it_back),
		cmocka_unit_test(an_error_during_a_look_has_the_legs_looked_at_again),
		cmocka_unit_test(an_idle_kernel_gets_a_reason_to_ask_again),
		cmocka_unit_test(a_renewal_that_other_legs_overtake_is_no_error),
		cmocka_unit_test(a_leg_can_be_taken_out_by_hand),
		cmocka_unit_test(a_leg_that_is_returned_during_a_look_does_not_fail),
		cmocka_unit_test(a_look_from_before_a_return_does_not_drop_the_leg_again),
		cmocka_unit_test(an_order_that_cannot_be_followed_is_refused),
		cmocka_unit_test(switched_off_it_leaves_a_leg_that_fails_alone),
		cmocka_unit_test(switched_off_it_forgets_legs_that_an_administrator_replaces),
		cmocka_unit_test(switched_off_it_keeps_a_leg_out_of_use_that_lacks_data),
		cmocka_unit_test(a_leg_lacks_everything_if_nodes_go_and_come_in_one_step),
		cmocka_unit_test(
			a_daemon_that_joins_during_an_exchange_tells_of_its_legs_afterwards),
		cmocka_unit_test(a_log_in_memory_does_not_stay_failed),
		cmocka_unit_test(word_of_legs_that_a_member_cannot_read_takes_nothing_along),
		cmocka_unit_test(a_leg_that_does_not_work_is_given_back_later),
		cmocka_unit_test(a_leg_in_use_that_is_called_back_waits_after_its_next_failure),
		cmocka_unit_test(a_leg_that_is_called_back_while_it_is_taken_out_does_not_wait),
		cmocka_unit_test(two_administrators_cannot_take_all_legs),
		cmocka_unit_test(a_leg_that_was_taken_out_while_it_failed_stays_out),
		cmocka_unit_test(a_missing_leg_that_needs_a_full_copy_is_no_spare),
		cmocka_unit_test(the_log_device_tells_new_daemons_which_legs_are_in_use),
		cmocka_unit_test(a_table_that_is_outdated_by_the_log_device_is_not_loaded_anew),
		cmocka_unit_test(a_leg_that_was_taken_out_stays_out_when_all_nodes_were_down),
		cmocka_unit_test(an_outdated_table_is_not_an_administrators),
		cmocka_unit_test(nor_is_one_that_an_earlier_daemon_had_loaded),
		cmocka_unit_test(devices_with_a_new_number_are_those_of_the_table),
		cmocka_unit_test(a_log_goes_on_in_memory_while_its_device_fails),
		cmocka_unit_test(regions_that_are_added_as_the_log_device_returns_are_resynced),
		cmocka_unit_test(a_log_device_that_returns_announces_no_full_resync),
		cmocka_unit_test(a_log_in_memory_gets_another_device),
		cmocka_unit_test(writes_that_are_held_after_a_restart_get_another_table),
		cmocka_unit_test(an_error_that_has_passed_costs_no_leg),
		cmocka_unit_test(a_reload_finds_a_log_device_under_its_new_number),
		cmocka_unit_test(a_reload_is_repeated_when_the_log_device_is_back),
		cmocka_unit_test(a_split_mirror_is_looked_at_during_its_resync),
		cmocka_unit_test(a_table_that_cannot_be_renewed_is_made_from_the_record),
		cmocka_unit_test(a_leg_that_cannot_be_written_is_tried_ever_more_rarely),
		cmocka_unit_test(a_node_that_cannot_save_a_change_is_named),
		cmocka_unit_test(a_node_on_which_the_legs_fail_copies_nothing),
		cmocka_unit_test(an_error_that_has_passed_holds_no_writes_without_the_log_device),
		cmocka_unit_test(an_error_that_no_look_finds_costs_a_table),
		cmocka_unit_test(a_place_that_cannot_be_read_costs_its_region_only),
		cmocka_unit_test(a_kernel_that_met_such_a_place_writes_only_what_is_copied),
		cmocka_unit_test(a_write_during_a_suspend_lets_no_leg_be_read_that_lacks_data),
		cmocka_unit_test(a_kernel_that_reconnects_reads_no_leg_that_lacks_data),
		cmocka_unit_test(nor_when_all_have_agreed_to_read_the_complete_leg),
		cmocka_unit_test(one_of_a_labelled_mirror_writes_all_legs),
		cmocka_unit_test(one_that_reconnects_writes_all_legs_that_have_had_all_data),
		cmocka_unit_test(a_kernel_that_reconnects_beside_such_a_place_gets_another_table),
		cmocka_unit_test(a_place_that_cannot_be_read_is_copied_after_a_write),
		cmocka_unit_test(a_log_device_is_not_trusted_if_a_node_last_had_its_log_in_memory),
		cmocka_unit_test(
			of_two_kernels_that_keep_a_region_out_of_sync_one_gets_another_table),
		cmocka_unit_test(a_node_that_returns_after_the_others_have_stopped_gets_their_legs),
		cmocka_unit_test(a_node_that_returns_during_a_change_gets_the_legs_of_the_others),
		cmocka_unit_test(a_node_that_was_cut_off_does_not_insist_on_its_legs),
		cmocka_unit_test(
			a_daemon_that_starts_late_tells_of_a_change_that_all_others_missed),
		cmocka_unit_test(a_daemon_that_starts_late_tells_of_several_changes),
		cmocka_unit_test(of_two_equally_late_records_all_take_the_one_with_all_writes),
		cmocka_unit_test(a_table_with_the_next_legs_is_not_taken_for_a_replaced_one),
		cmocka_unit_test(a_log_device_that_works_after_a_suspend_of_all_costs_a_table),
		cmocka_unit_test(so_it_does_on_a_node_that_has_joined_after_the_failure),
		cmocka_unit_test(a_record_of_devices_that_were_replaced_changes_nothing),
		cmocka_unit_test(a_table_that_is_refused_during_its_suspend_leaves_no_deadline),
		cmocka_unit_test(a_table_that_an_earlier_daemon_is_loading_does_not_wait),
		cmocka_unit_test(nor_does_an_outdated_one),
		cmocka_unit_test(
			a_labelled_table_keeps_its_legs_while_its_mirror_target_is_suspended),
		cmocka_unit_test(a_change_of_legs_waits_for_the_daemons_own_suspend),
		cmocka_unit_test(a_node_that_boots_knows_the_legs_of_a_stopped_mirror),
		cmocka_unit_test(after_a_death_a_write_waits_only_for_the_copy_of_its_region),
		cmocka_unit_test(a_write_waits_for_the_copy_of_a_node_without_a_daemon),
		cmocka_unit_test(a_mark_is_refused_where_two_copies_may_wait_for_each_other),
		cmocka_unit_test(two_nodes_that_write_do_not_resync_complete_legs_at_once),
		cmocka_unit_test(
			a_node_that_keeps_writing_the_last_region_leaves_the_resync_to_others),
		cmocka_unit_test(
			only_who_keeps_writing_the_last_region_is_told_to_ask_no_more_and_once),
		cmocka_unit_test(who_asks_no_more_finds_the_last_region_in_sync_and_resyncs_on),
		cmocka_unit_test(a_return_that_one_node_remembers_ends_after_a_change),
		cmocka_unit_test(marks_are_retained_until_the_resync_comes_near),
		cmocka_unit_test(a_suspended_table_that_reconnects_does_not_stay_attached),
		cmocka_unit_test(a_faster_resync_ends_retained_marks_further_ahead),
		cmocka_unit_test(a_log_device_is_not_trusted_after_a_quorum_of_other_nodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
