/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper that changes legs, against a model of device-mapper. test_stack.c tests its decisions. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/labelled/from_record.h"
#include "daemons/clogd/helper/labelled/leg_labels.h"
#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/clogd/helper/legs/identify.h"
#include "daemons/clogd/helper/legs/legs_actions.h"
#include "daemons/clogd/helper/legs/look.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/clogd/helper/stack/observe.h"
#include "daemons/clogd/helper/tables/choose_disks.h"
#include "daemons/clogd/helper/vote/prepare.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/dm/dm_top.h"
#include "daemons/shared/dm/legs_plan.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/device_find.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/tables/next_table.h"
#include "daemons/shared/tables/table_cache.h"

#define UUID "LVM-log"
#define WAYS "253:1 0 0 253:2 0 0"

/* The two legs under this device-set number. The administrator's table has number 1. */
#define BOTH_LEGS(id, complete_legs) \
	((struct legs_layout){       \
		.devices_id = (id), .count = 2, .complete = (complete_legs), .places = {0, 1}})
#define WANTED    BOTH_LEGS(7, 2)
#define SAME_LEGS ((struct legs_layout){0})

/* Devices as device-mapper has them; "" where there is no such table. */
static struct device {
	const char *name;
	struct dm_table live, loaded;
	bool suspended;
	bool is_empty; /* it exists without a table */
} devices[] = {{.name = "m"}, {.name = "m-clogd-read"}, {.name = "m-clogd-write"}};

static bool is_changing;
static uint64_t changing_sectors;
static bool holds_writes;         /* the mirror below, until it has another table */
static bool is_removed_meanwhile; /* by an administrator, right before its next table is loaded */
static int label_error;
static struct dm_table kept;
static uint16_t displaced, unusable;
static uint64_t grown_sectors; /* by a redefinition */

/* Counts down at each call of device-mapper or for a lock; the one that reaches 0 fails. */
static unsigned int calls_left;
static struct helper_legs last_answer;

#define FAILURE ENOMEM

static bool fails(void)
{
	return calls_left && --calls_left == 0;
}

static struct device *find(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
		if (strcmp(devices[i].name, name) == 0)
			return &devices[i];
	return NULL;
}

static void forget_tables(bool suspended)
{
	for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
		devices[i] = (struct device){.name = devices[i].name, .suspended = suspended};
	changing_sectors = 0;
}

/* --- what the helper calls --- */

int leg_labels_secure(const struct legs_request *request)
{
	(void)request;
	return label_error;
}

void leg_labels_refresh(const struct legs_request *request)
{
	(void)request;
}

int leg_labels_advance(const struct legs_request *request)
{
	(void)request;
	return label_error;
}

static int find_state(const char *name, struct dm_state *state)
{
	const struct device *device = find(name);

	*state = (struct dm_state){0};
	if (!device || (!device->live.type[0] && !device->loaded.type[0] && !device->is_empty))
		return 0;
	state->exists = true;
	state->suspended = device->suspended;
	state->has_live = device->live.type[0];
	state->has_loaded = device->loaded.type[0];
	/* A table keeps its devices open, whether it is live or loaded. */
	if (device != find("m"))
		state->open_count = (strcmp(find("m")->live.type, "delay") == 0) +
				    (strcmp(find("m")->loaded.type, "delay") == 0);
	return 0;
}

int dm_table_state(const char *name, struct dm_state *state)
{
	*state = (struct dm_state){0};
	return fails() ? -FAILURE : find_state(name, state);
}

int dm_table_read(const char *name, bool loaded, struct dm_table *table)
{
	const struct device *device = find(name);

	if (fails())
		return -FAILURE;
	*table = loaded ? device->loaded : device->live;
	return table->type[0] ? 0 : -ENODATA;
}

int dm_table_load(const char *name, const struct dm_table *table)
{
	struct dm_state state;

	if (fails())
		return -FAILURE;
	if (is_removed_meanwhile && strcmp(name, "m") == 0)
		(void)dm_table_remove(name);
	(void)find_state(name, &state);
	if (!state.exists)
		return -ENXIO;
	find(name)->loaded = *table;
	return 0;
}

int dm_table_create_internal(const char *name)
{
	if (fails())
		return -FAILURE;
	*find(name) = (struct device){.name = find(name)->name, .is_empty = true};
	return 0;
}

/* A change of legs does none of these. */
int dm_table_load_again(const char *name)
{
	fail_msg("%s keeps its table", name);
	return -EIO;
}

int dm_top_create(const char *name)
{
	return dm_table_load_again(name);
}

int dm_top_start(const char *name, uint32_t *cookie)
{
	*cookie = 0;
	return dm_table_load_again(name);
}

int dm_top_remove(const char *name)
{
	return dm_table_load_again(name);
}

bool label_mirror_is_labelled(const char *uuid)
{
	(void)uuid;
	return false;
}

/* The rest is for labelled mirrors only. */
int dm_table_status(const char *name, struct dm_table *table)
{
	(void)table;
	fail_msg("the status of %s is read", name);
	return -EIO;
}

int dm_table_suspend(const char *name)
{
	if (fails())
		return -FAILURE;
	find(name)->suspended = true;
	return 0;
}

int dm_table_suspend_above(const char *name, unsigned int seconds)
{
	(void)seconds;
	return holds_writes ? -ETIMEDOUT : dm_table_suspend(name);
}

int dm_table_clear(const char *name)
{
	if (fails())
		return -FAILURE;
	find(name)->loaded = (struct dm_table){0};
	return 0;
}

int dm_table_resume(const char *name, bool is_internal)
{
	struct device *device = find(name);

	(void)is_internal;
	if (fails())
		return -FAILURE;
	if (device->loaded.type[0])
		device->live = device->loaded;
	device->loaded = (struct dm_table){0};
	device->suspended = false;
	return 0;
}

int device_lock_name(const char *name)
{
	(void)name;
	return fails() ? -FAILURE : 0;
}

void change_note_begin(const char *uuid, uint64_t sectors)
{
	(void)uuid;
	is_changing = true;
	changing_sectors = sectors;
}

void change_note_end(const char *uuid)
{
	(void)uuid;
	is_changing = false;
}

uint64_t change_note_sectors(const char *uuid)
{
	(void)uuid;
	return is_changing ? changing_sectors : 0;
}

bool change_note_exists(const char *uuid)
{
	(void)uuid;
	return is_changing;
}

void table_cache_store(const char *uuid, const struct dm_table *table)
{
	(void)uuid;
	kept = *table;
}

int next_table_find_configured(const char *uuid, uint32_t devices_id, struct dm_table *table)
{
	(void)uuid;
	(void)devices_id;
	*table = kept;
	return 0;
}

int next_table_derive(const char *uuid, const struct disk_set *set, const struct dm_table *live)
{
	(void)uuid;
	(void)set;
	(void)live;
	return -ENODATA;
}

bool next_table_load(const char *uuid, uint32_t devices_id, struct next_table *next)
{
	(void)uuid;
	*next = (struct next_table){.base_id = devices_id, .devices_id = devices_id};
	return grown_sectors;
}

uint64_t next_table_wanted_sectors(const char *uuid, const struct disk_set *set,
				   const struct next_table *next, uint64_t live_sectors)
{
	(void)uuid;
	(void)next;
	(void)set;
	(void)live_sectors;
	return grown_sectors;
}

void next_table_move_disks(const char *uuid, const struct next_table *next)
{
	(void)uuid;
	(void)next;
}

bool members_attach(const char *uuid, const struct disk_set *set, const struct disk_list *disks)
{
	(void)uuid;
	(void)set;
	(void)disks;
	return false;
}

int from_record_describe(const struct legs_request *request, struct legs_mirror *mirror)
{
	(void)request, (void)mirror;
	return -EMEDIUMTYPE;
}

int members_plan_repair(const char *uuid, const struct own_record *own, struct auto_repair *repair)
{
	(void)uuid, (void)own, (void)repair;
	return -ENOSYS;
}

int dm_table_remove(const char *name)
{
	if (fails())
		return -FAILURE;
	*find(name) = (struct device){.name = find(name)->name};
	return 0;
}

void device_actions_protect(void)
{
}

int split_names_find(const char *mirror, struct legs_names *names, bool *is_split)
{
	return legs_names_of(mirror, names, is_split);
}

/* By its live table, as always. */
int device_dm_find(const char *uuid, struct device_entry *entry)
{
	*entry = (struct device_entry){.uuid = UUID};
	(void)snprintf(entry->name, sizeof(entry->name), "%s",
		       find("m-clogd-write")->live.type[0] ? "m-clogd-write" : "m");
	return strcmp(uuid, UUID) == 0 ? 0 : DEVICE_GONE;
}

/* Only the part that says whether a change is needed: -ESTALE then. */
int look_at_disks(const struct legs_request *request, struct helper_legs *answer)
{
	static struct legs_mirror mirror;

	(void)answer;
	assert_int_equal(find_mirror(request, &mirror), 0);
	return observe_has_wrong_form(request, &mirror) ? -ESTALE : 0;
}

/* The other things that this program can do. */
int identify_disks(const struct legs_request *request, struct disk_devices *told)
{
	(void)request, (void)told;
	return -ENOSYS;
}

void choose_disks(const struct disk_roots *roots, const struct legs_request *request,
		  struct legs_mirror *mirror)
{
	(void)roots;
	(void)request;
	mirror->displaced = displaced;
	mirror->unusable = unusable;
}

const struct disk_roots DISK_ROOTS;

void helper_answer(const void *bytes, size_t size)
{
	assert_int_equal(size, sizeof(last_answer));
	memcpy(&last_answer, bytes, size);
}

/* --- tests --- */

static struct dm_table mirror_of(unsigned int devices_id)
{
	struct dm_table table = {.type = "mirror", .length_sectors = 1024};

	(void)snprintf(table.parameters, sizeof(table.parameters),
		       "userspace 4 " UUID " clustered-core 1024 devices:%u 2 8:0 0 8:16 0 1 "
		       "handle_errors",
		       devices_id);
	return table;
}

/* 0, or a positive errno. */
static int call(enum helper_action action, struct legs_layout layout)
{
	const struct helper_request request = {action, UUID,
					       .legs = {.configured_id = 1, .layout = layout}};

	return -legs_actions_run(&request);
}

static int use(struct legs_layout layout)
{
	return call(HELPER_USE, layout);
}

/* All are suspended, and the users' device has that table loaded. */
static void suspend_with(const struct dm_table *live, const struct dm_table *loaded)
{
	forget_tables(true);
	find("m")->live = *live;
	find("m")->loaded = *loaded;
	is_changing = true;
}

static void the_table_that_was_asked_for_is_used(void **state)
{
	struct dm_table old = mirror_of(1);
	struct dm_table new = mirror_of(7);

	(void)state;
	suspend_with(&old, &new);
	assert_int_equal(use(WANTED), 0);
	assert_false(find("m")->suspended || is_changing);
	assert_string_equal(find("m")->live.parameters, new.parameters);
	/* Asked once more, because the answer was lost. */
	assert_int_equal(use(WANTED), 0);
}

static void the_same_table_is_used_anew(void **state)
{
	struct dm_table table = mirror_of(1);

	(void)state;
	suspend_with(&table, &table);
	assert_int_equal(use(SAME_LEGS), 0);
	assert_false(find("m")->suspended);
}

static void nothing_is_resumed_before_the_labels_are_written(void **state)
{
	struct dm_table old = mirror_of(1);
	struct dm_table wanted = mirror_of(7);

	(void)state;
	suspend_with(&old, &wanted);
	label_error = -EIO;
	assert_int_equal(use(WANTED), EIO);
	assert_true(find("m")->suspended);
	label_error = 0;
	assert_int_equal(use(WANTED), 0);
	assert_false(find("m")->suspended);
}

static void a_table_of_somebody_else_is_not_used(void **state)
{
	struct dm_table old = mirror_of(1);
	struct dm_table other = mirror_of(5);
	struct dm_table linear = {.type = "linear", .length_sectors = 1024, .parameters = "8:0 0"};

	(void)state;
	suspend_with(&old, &other);
	assert_int_equal(use(WANTED), EBUSY);
	assert_true(find("m")->suspended && is_changing);
	suspend_with(&old, &linear);
	assert_int_equal(use(WANTED), EBUSY);
	assert_true(find("m")->suspended && is_changing);
}

static void below_a_device_with_two_ways_the_mirror_counts(void **state)
{
	struct dm_table old = mirror_of(1);
	struct dm_table new = mirror_of(7);
	struct dm_table ways = {.type = "delay", .length_sectors = 1024, .parameters = WAYS};

	(void)state;
	suspend_with(&old, &ways);
	find("m-clogd-write")->loaded = mirror_of(5);
	assert_int_equal(use(WANTED), EBUSY);
	assert_true(find("m")->suspended && find("m-clogd-write")->suspended);
	find("m-clogd-write")->loaded = new;
	assert_int_equal(use(WANTED), 0);
	assert_false(find("m")->suspended || find("m-clogd-write")->suspended);
}

static void writes_that_are_held_below_get_the_new_table_before_the_ways_are_joined(void **state)
{
	struct dm_table ways = {.type = "delay", .length_sectors = 1024, .parameters = WAYS};
	struct dm_table usual = mirror_of(1);

	(void)state;
	forget_tables(false);
	find("m")->live = ways;
	find("m-clogd-write")->live = mirror_of(7);
	kept = usual;
	holds_writes = true;
	assert_int_equal(call(HELPER_CHANGE, BOTH_LEGS(1, 2)), 0);
	assert_true(find("m-clogd-write")->suspended && !find("m")->suspended);
	assert_int_equal(use(BOTH_LEGS(1, 2)), 0);
	assert_string_equal(find("m")->live.type, "delay");
	assert_string_equal(find("m-clogd-write")->live.parameters, usual.parameters);
	holds_writes = false;
	assert_int_equal(call(HELPER_CHANGE, BOTH_LEGS(1, 2)), 0);
	assert_int_equal(use(BOTH_LEGS(1, 2)), 0);
	assert_string_equal(find("m")->live.parameters, usual.parameters);
	assert_string_equal(find("m-clogd-write")->live.type, "");
}

/* An administrator has reloaded the mirror. What was below it has the legs that are asked for, but no user. */
static void a_mirror_that_was_left_behind_does_not_count(void **state)
{
	(void)state;
	forget_tables(false);
	is_changing = false;
	kept = find("m")->live = mirror_of(1);
	find("m-clogd-write")->live = mirror_of(7);
	assert_int_equal(call(HELPER_CHANGE, BOTH_LEGS(7, 1)), 0);
	assert_true(find("m")->suspended);
	assert_int_equal(use(BOTH_LEGS(7, 1)), 0);
	assert_string_equal(find("m")->live.type, "delay");
}

/* The mirror below was suspended for a change when an administrator put a longer table into use above it. */
static void a_reload_in_the_middle_of_a_change_keeps_its_length(void **state)
{
	(void)state;
	forget_tables(false);
	is_changing = true;
	kept = find("m")->live = mirror_of(1);
	find("m")->live.length_sectors = 2048;
	find("m-clogd-write")->live = mirror_of(5);
	find("m-clogd-write")->loaded = mirror_of(7);
	find("m-clogd-write")->suspended = true;
	assert_int_equal(call(HELPER_CHANGE, BOTH_LEGS(7, 1)), 0);
	assert_int_equal(use(BOTH_LEGS(7, 1)), 0);
	assert_string_equal(find("m")->live.type, "delay");
	assert_int_equal(kept.length_sectors, 2048);
	for (size_t i = 0; i < ARRAY_SIZE(devices); i++) {
		assert_int_equal(devices[i].live.length_sectors, 2048);
		assert_false(devices[i].suspended);
	}
}

static void a_longer_table_of_our_own_is_replaced_after_the_mirror_has_shrunk(void **state)
{
	(void)state;
	forget_tables(false);
	is_changing = false;
	kept = find("m")->live = mirror_of(1);
	grown_sectors = 2048;
	assert_int_equal(call(HELPER_CHANGE, WANTED), 0);
	assert_int_equal(find("m")->loaded.length_sectors, 2048);
	grown_sectors = 0;
	assert_int_equal(call(HELPER_CHANGE, WANTED), 0);
	assert_int_equal(use(WANTED), 0);
	assert_int_equal(find("m")->live.length_sectors, 1024);
}

/* As when an administrator's reload has overtaken a growth. */
static void a_table_with_the_wanted_number_is_noticed_if_it_has_yet_to_grow(void **state)
{
	(void)state;
	forget_tables(false);
	is_changing = false;
	kept = find("m")->live = mirror_of(1);
	assert_int_equal(call(HELPER_LOOK, BOTH_LEGS(1, 2)), 0);
	grown_sectors = 2048;
	assert_int_equal(call(HELPER_LOOK, BOTH_LEGS(1, 2)), ESTALE);
	assert_int_equal(call(HELPER_CHANGE, BOTH_LEGS(1, 2)), 0);
	assert_int_equal(use(BOTH_LEGS(1, 2)), 0);
	assert_int_equal(call(HELPER_LOOK, BOTH_LEGS(1, 2)), 0);
	grown_sectors = 0;
}

/* The table has the wanted number, but the second leg has another device number by now. */
static void a_table_with_other_disks_is_replaced(void **state)
{
	(void)state;
	forget_tables(false);
	is_changing = false;
	kept = mirror_of(1);
	find("m")->live = mirror_of(7);
	assert_int_equal(call(HELPER_CHANGE, WANTED), 0);
	assert_false(find("m")->suspended);
	memcpy(strstr(kept.parameters, "8:16"), "8:32", 4);
	displaced = unusable = 1U << 1;
	assert_int_equal(call(HELPER_CHANGE, WANTED), ENXIO);
	assert_false(find("m")->suspended || is_changing);
	unusable = 0;
	assert_int_equal(call(HELPER_CHANGE, WANTED), 0);
	assert_int_equal(use(WANTED), 0);
	assert_non_null(strstr(find("m")->live.parameters, "devices:7 2 8:0 0 8:32 0"));
	displaced = 0;
}

static bool is_anything_left(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
		if (devices[i].live.type[0] || devices[i].loaded.type[0] || devices[i].is_empty)
			return true;
	return false;
}

static void a_mirror_that_is_removed_meanwhile_is_not_made_anew(void **state)
{
	struct dm_table usual = mirror_of(1);
	struct dm_table other = mirror_of(7);
	struct dm_table ways = {.type = "delay", .length_sectors = 1024, .parameters = WAYS};
	/* From one mirror to two ways, as both legs are in use and one lacks data; back; to another mirror. */
	const struct {
		const struct dm_table *user, *write;
		struct legs_layout layout;
	} changes[] = {
		{&usual, NULL, BOTH_LEGS(7, 1)},
		{&ways, &other, BOTH_LEGS(1, 2)},
		{&usual, NULL, WANTED},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
		forget_tables(false);
		find("m")->live = *changes[i].user;
		if (changes[i].write)
			find("m-clogd-write")->live = *changes[i].write;
		kept = usual;
		is_removed_meanwhile = true;
		assert_int_equal(call(HELPER_CHANGE, changes[i].layout), -DEVICE_GONE);
		is_removed_meanwhile = false;
		assert_false(is_anything_left() || is_changing);
	}
}

/* As the reconciler does it: after any failure the change begins again. Returns the number of failures. */
static int change_until_done(struct legs_layout layout)
{
	for (int failures = 0;; failures++) {
		int error = call(HELPER_CHANGE, layout);

		if (!error && last_answer.ready_id)
			error = use(layout);
		if (!error)
			return failures;
		assert_int_equal(error, FAILURE);
		assert_non_null(strstr(last_answer.cause, strerror(FAILURE)));
	}
}

/* False: the change has fewer calls. */
static bool change_with_failure(const struct dm_table *user, const struct dm_table *write,
				struct legs_layout layout, unsigned int failing_call)
{
	const struct device *mirror = find(legs_is_split(&layout) ? "m-clogd-write" : "m");
	bool has_failed;

	forget_tables(false);
	is_changing = false;
	kept = mirror_of(1);
	find("m")->live = *user;
	if (write) {
		find("m-clogd-read")->live = (struct dm_table){.type = "linear"};
		find("m-clogd-write")->live = *write;
	}
	calls_left = failing_call;
	assert_in_range(change_until_done(layout), 0, 1);
	has_failed = !calls_left;
	calls_left = 0;
	assert_string_equal(mirror->live.parameters, mirror_of(layout.devices_id).parameters);
	assert_false(is_changing);
	for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
		assert_false(devices[i].suspended || devices[i].loaded.type[0]);
	return has_failed;
}

static void each_call_may_fail_once_and_is_named_then(void **state)
{
	const struct dm_table ways = {.type = "delay", .length_sectors = 1024, .parameters = WAYS};
	const struct dm_table usual = mirror_of(1);
	const struct dm_table other = mirror_of(5);

	(void)state;
	for (int is_split = 0; is_split < 2; is_split++) {
		for (uint8_t complete = 1; complete <= 2; complete++) {
			unsigned int failing_call = 1;

			while (change_with_failure(is_split ? &ways : &usual,
						   is_split ? &other : NULL, BOTH_LEGS(7, complete),
						   failing_call))
				failing_call++;
			assert_true(failing_call > 10);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_table_that_was_asked_for_is_used),
		cmocka_unit_test(the_same_table_is_used_anew),
		cmocka_unit_test(a_table_of_somebody_else_is_not_used),
		cmocka_unit_test(nothing_is_resumed_before_the_labels_are_written),
		cmocka_unit_test(below_a_device_with_two_ways_the_mirror_counts),
		cmocka_unit_test(
			writes_that_are_held_below_get_the_new_table_before_the_ways_are_joined),
		cmocka_unit_test(a_mirror_that_was_left_behind_does_not_count),
		cmocka_unit_test(a_reload_in_the_middle_of_a_change_keeps_its_length),
		cmocka_unit_test(a_longer_table_of_our_own_is_replaced_after_the_mirror_has_shrunk),
		cmocka_unit_test(a_table_with_the_wanted_number_is_noticed_if_it_has_yet_to_grow),
		cmocka_unit_test(a_table_with_other_disks_is_replaced),
		cmocka_unit_test(a_mirror_that_is_removed_meanwhile_is_not_made_anew),
		cmocka_unit_test(each_call_may_fail_once_and_is_named_then),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
