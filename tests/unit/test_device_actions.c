/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper suspends no mirror whose table somebody else is changing, however that one spells its name. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogd/devices/helper_actions.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/labels/device_find.h"
#include "daemons/shared/stack/executor.h"

/* As /dev/mapper has it, and as dmsetup and the Pacemaker agent were given it. */
#define MANGLED "gr\\xc3\\xb6\\xc3\\x9fe"
#define TYPED   "gr\303\266\303\237e"

static struct device_state device;
static int state_error;
static const char *locked_by_others; /* a name, or NULL */
static char done[256];

/* --- what the helper calls --- */

int device_lock_name(const char *name)
{
	if (locked_by_others && strcmp(name, locked_by_others) == 0)
		return -EBUSY;
	text_append(done, sizeof(done), "lock %s, ", name);
	return 0;
}

void device_dm_init(void)
{
}

bool device_dm_read_log(struct device_entry *entry)
{
	(void)entry;
	return true;
}

int device_dm_state(const struct device_entry *entry, struct device_state *state)
{
	(void)entry;
	*state = device;
	return state_error;
}

int executor_renew(const char *name, enum stack_goal goal, const struct dm_table *table)
{
	assert_string_equal(name, device.name);
	assert_int_equal(goal, STACK_GOAL_SUSPEND_RESUME);
	assert_null(table);
	text_append(done, sizeof(done), "suspend, resume");
	return 0;
}

int device_dm_scan(struct device_list *list)
{
	(void)list;
	return -ENOSYS;
}

int device_dm_scan_log(const char *uuid, struct device_list *list)
{
	static struct device_entry entry;

	ulog_uuid_copy(entry.uuid, uuid);
	*list = (struct device_list){.entries = &entry, .count = 1};
	return 0;
}

void device_list_free(struct device_list *list)
{
	(void)list;
}

int device_dm_find(const char *uuid, struct device_entry *entry)
{
	(void)uuid, (void)entry;
	return -ENOSYS;
}

int device_dm_legs(const struct device_entry *entry, struct device_legs *legs)
{
	(void)entry, (void)legs;
	return -ENOSYS;
}

int device_dm_check_devices(const struct device_entry *entry, uint32_t devices_id)
{
	(void)entry, (void)devices_id;
	return 0;
}

int device_dm_errors(const struct device_entry *entry)
{
	(void)entry;
	return -ENOSYS;
}

/* --- tests --- */

static int cycle(const char *name, const char *typed, const char *busy)
{
	const struct helper_request request = {HELPER_SUSPEND_RESUME, "LVM-log",
					       .device.known.mirror = {253, 1}};

	device = (struct device_state){0};
	text_append(device.name, sizeof(device.name), "%s", name);
	text_append(device.typed, sizeof(device.typed), "%s", typed);
	locked_by_others = busy;
	done[0] = '\0';
	return -device_actions_run(&request);
}

static void both_spellings_of_a_name_are_locked_first(void **state)
{
	(void)state;
	assert_int_equal(cycle(MANGLED, TYPED, NULL), 0);
	assert_string_equal(done, "lock " MANGLED ", lock " TYPED ", suspend, resume");
	assert_int_equal(cycle("mirror-1", "mirror-1", NULL), 0);
	assert_string_equal(done, "lock mirror-1, suspend, resume");
}

static void a_mirror_that_is_locked_by_either_is_left_alone(void **state)
{
	(void)state;
	assert_int_equal(cycle(MANGLED, TYPED, MANGLED), EBUSY);
	assert_string_equal(done, "");
	assert_int_equal(cycle(MANGLED, TYPED, TYPED), EBUSY);
	assert_string_equal(done, "lock " MANGLED ", ");
}

static void a_device_that_cannot_be_asked_may_be_live(void **state)
{
	const struct helper_request request = {HELPER_LIVE, "LVM-log",
					       .device.known.mirror = {253, 1}};

	(void)state;
	state_error = -ENOMEM;
	assert_int_equal(-device_actions_run(&request), ENOMEM);
	state_error = -ENXIO;
	assert_int_equal(-device_actions_run(&request), 0);
	state_error = 0;
	assert_int_equal(-device_actions_run(&request), EEXIST);
}

static void a_write_device_does_not_stay_suspended_whatever_its_name(void **state)
{
	const struct helper_request request = {HELPER_SUSPEND, "LVM-log",
					       .device.known.mirror = {253, 1}};

	(void)state;
	device = (struct device_state){.name = "writes", .typed = "writes", .is_internal = true};
	locked_by_others = NULL;
	done[0] = '\0';
	assert_int_equal(-device_actions_run(&request), EOPNOTSUPP);
	assert_string_equal(done, "lock writes, ");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_spellings_of_a_name_are_locked_first),
		cmocka_unit_test(a_mirror_that_is_locked_by_either_is_left_alone),
		cmocka_unit_test(a_device_that_cannot_be_asked_may_be_live),
		cmocka_unit_test(a_write_device_does_not_stay_suspended_whatever_its_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
