/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The devices of a split mirror are found whatever they are called. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/dm_table.h"

enum { TOP, READ, WRITE, OTHER, DEVICES };

/* Device N has the number 253:N. */
static struct device {
	const char *name; /* NULL: there is no such device */
	bool is_internal;
	const char *delay; /* the parameters of its live table, if that has this target */
} devices[DEVICES];

static int start(void **state)
{
	(void)state;
	devices[TOP] = (struct device){"m", false, "253:1 0 0 253:2 0 0"};
	devices[READ] = (struct device){"m-clogd-read", .is_internal = true};
	devices[WRITE] = (struct device){"m-clogd-write", .is_internal = true};
	devices[OTHER] = (struct device){0};
	return 0;
}

static const struct device *find(const char *name)
{
	for (size_t i = 0; i < DEVICES; i++)
		if (devices[i].name && strcmp(devices[i].name, name) == 0)
			return &devices[i];
	return NULL;
}

int dm_table_state(const char *name, struct dm_state *state)
{
	*state = (struct dm_state){.exists = find(name)};
	if (!state->exists)
		return 0;
	state->is_internal = find(name)->is_internal;
	(void)snprintf(state->number, sizeof(state->number), "253:%d", (int)(find(name) - devices));
	return 0;
}

int dm_table_read(const char *name, bool loaded, struct dm_table *table)
{
	assert_false(loaded);
	if (!find(name))
		return -ENXIO;
	*table = (struct dm_table){.type = "delay"};
	(void)snprintf(table->parameters, sizeof(table->parameters), "%s",
		       find(name)->delay ? find(name)->delay : "");
	return find(name)->delay ? 0 : -ENODATA;
}

bool block_tree_read(const char *device, const char *attribute, char *line, size_t size)
{
	const struct device *found = &devices[device[strlen("253:")] - '0'];

	assert_string_equal(attribute, "dm/name");
	if (found->name)
		(void)snprintf(line, size, "%s", found->name);
	return found->name;
}

void block_tree_holders(const char *device, void *context, block_visit_fn *visit)
{
	for (int i = 0; i < DEVICES; i++)
		if (devices[i].name && devices[i].delay && strstr(devices[i].delay, device))
			(void)visit(context, (char[]){'2', '5', '3', ':', (char)('0' + i), '\0'});
}

static void assert_present(const struct legs_names *names)
{
	assert_string_equal(names->user, devices[TOP].name);
	assert_string_equal(names->read, devices[READ].name);
	assert_string_equal(names->write, devices[WRITE].name);
}

static void any_of_them_may_be_renamed(void **state)
{
	static const char *const other_names[] = {"top", "reads", "writes"};

	for (unsigned int renamed = 0; renamed < 1U << ARRAY_SIZE(other_names); renamed++) {
		struct legs_names names;
		bool is_split;

		start(state);
		for (size_t i = 0; i < ARRAY_SIZE(other_names); i++)
			if (renamed & 1U << i)
				devices[i].name = other_names[i];
		assert_int_equal(split_names_find(devices[WRITE].name, &names, &is_split), 0);
		assert_true(is_split);
		assert_present(&names);
		if (renamed & 1U << TOP && renamed & 1U << WRITE)
			continue;
		assert_int_equal(split_names_recall("m", &names), 0);
		assert_present(&names);
	}
}

static void a_device_that_takes_over_the_name_is_not_the_mirror(void **state)
{
	struct legs_names names;
	bool is_split;

	(void)state;
	devices[TOP].name = "top";
	devices[OTHER] = (struct device){"m", .is_internal = false};
	assert_int_equal(split_names_find("m-clogd-write", &names, &is_split), 0);
	assert_present(&names);
	assert_int_equal(split_names_recall("m", &names), 0);
	assert_present(&names);
}

static void a_delay_target_of_somebody_else_does_not_split_a_mirror(void **state)
{
	struct legs_names names;
	bool is_split;

	(void)state;
	devices[WRITE] = (struct device){"plain", .is_internal = false};
	assert_int_equal(split_names_find("plain", &names, &is_split), 0);
	assert_false(is_split);
	assert_string_equal(names.user, "plain");
	assert_int_equal(split_names_recall("m", &names), 0);
	assert_string_equal(names.write, "m-clogd-write");
}

static void a_top_device_that_was_removed_has_its_usual_name(void **state)
{
	struct legs_names names;
	bool is_split;

	(void)state;
	devices[TOP].name = NULL;
	assert_int_equal(split_names_find("m-clogd-write", &names, &is_split), 0);
	assert_true(is_split);
	assert_string_equal(names.user, "m");
}

static void a_renamed_write_device_is_not_taken_for_its_top_device(void **state)
{
	struct legs_names names;
	bool is_split;

	(void)state;
	devices[TOP].name = NULL;
	devices[WRITE].name = "writes";
	assert_int_equal(split_names_find("writes", &names, &is_split), 0);
	assert_true(is_split);
	assert_string_equal(names.write, "writes");
	assert_null(find(names.user));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_of_them_may_be_renamed),
		cmocka_unit_test_setup(a_device_that_takes_over_the_name_is_not_the_mirror, start),
		cmocka_unit_test_setup(a_delay_target_of_somebody_else_does_not_split_a_mirror,
				       start),
		cmocka_unit_test_setup(a_top_device_that_was_removed_has_its_usual_name, start),
		cmocka_unit_test_setup(a_renamed_write_device_is_not_taken_for_its_top_device,
				       start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
