/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The clogctl of an earlier release was killed at some step of a replacement, and has left its note: the mirror runs again. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/files/replace_note.h"
#include "tests/unit/fake_sysfs.h"

#define OLD    "userspace 5 uuid-m clustered-disk 253:9 1024 devices:5 2 253:1 0 253:2 0"
#define NEW    "userspace 6 uuid-m clustered-disk 253:9 1024 sync devices:6 2 253:1 0 8:16 0"
#define CLOGDS "userspace 5 uuid-m clustered-disk 253:9 1024 devices:77 2 253:1 0 253:2 0"
#define WAYS   "253:7 0 0 253:8 0 0"

#define NEVER "18446744073709551615"

enum { USER, READ, WRITE, DEVICES };

static struct device {
	const char *live; /* NULL: there is no such device */
	const char *loaded;
	bool suspended;
} devices[DEVICES];

static int steps_left; /* until the helper is killed, which looks like an error here */

static struct device *find(const char *name)
{
	return &devices[strstr(name, "write") ? WRITE : strstr(name, "read") ? READ : USER];
}

int device_lock_open(const char *name)
{
	assert_string_equal(name, "m");
	return dup(STDOUT_FILENO);
}

int dm_table_state(const char *name, struct dm_state *state)
{
	const struct device *device = find(name);

	*state = (struct dm_state){.exists = device->live,
				   .suspended = device->suspended,
				   .has_loaded = device->loaded};
	return 0;
}

int dm_table_read(const char *name, bool loaded, struct dm_table *table)
{
	const char *parameters = loaded ? find(name)->loaded : find(name)->live;

	(void)snprintf(table->parameters, sizeof(table->parameters), "%s",
		       parameters ? parameters : "");
	return parameters ? 0 : -ENODATA;
}

int dm_table_clear(const char *name)
{
	if (steps_left-- == 0)
		return -EINTR;
	find(name)->loaded = NULL;
	return 0;
}

int dm_table_resume(const char *name, bool is_internal)
{
	struct device *device = find(name);

	(void)is_internal;
	if (steps_left-- == 0)
		return -EINTR;
	*device = (struct device){.live = device->loaded ? device->loaded : device->live};
	return 0;
}

int dm_table_remove(const char *name)
{
	*find(name) = (struct device){0};
	return 0;
}

/* The command has taken so many of its steps: load, suspend, suspend the lower mirror, resume. */
static void kill_command(int steps, bool is_split, const char *until_ms)
{
	char note[256];

	devices[USER] = (struct device){.live = is_split ? WAYS : OLD,
					.loaded = steps > 0 ? NEW : NULL,
					.suspended = steps > 1};
	devices[READ] = (struct device){.live = is_split ? "253:1 0" : NULL};
	devices[WRITE] =
		(struct device){.live = is_split ? OLD : NULL, .suspended = is_split && steps > 2};
	if (steps > 3)
		devices[USER] = (struct device){.live = NEW};
	(void)snprintf(note, sizeof(note), "3 %s %d " NEW "\n", until_ms, is_split);
	fake_sysfs_write("run/m.replace", note);
	steps_left = -1;
}

static int end(uint64_t changeovers, uint32_t devices_id)
{
	uint32_t used;

	return replace_note_end("run", "m", (struct replace_cluster){changeovers, devices_id},
				&used);
}

static void assert_runs(const char *table)
{
	assert_string_equal(devices[USER].live, table);
	assert_false(devices[USER].suspended || devices[USER].loaded || devices[WRITE].suspended);
	assert_int_equal(end(3, 5), -ENOENT);
}

static void it_goes_back_unless_all_have_suspended(void **state)
{
	(void)state;
	for (int variant = 0; variant < 2 * 4 * 4; variant++) {
		bool is_split = variant & 1;

		kill_command(variant / 2 % 4, is_split, "1");
		steps_left = variant / 8;
		if (end(3, 5))
			assert_int_equal(end(3, 5), 0);
		assert_runs(is_split ? WAYS : OLD);
	}
}

static void it_goes_on_if_the_others_have(void **state)
{
	(void)state;
	for (int variant = 0; variant < 2 * 2 * 2; variant++) {
		kill_command(variant & 2 ? 3 : 4, variant & 1, NEVER);
		steps_left = variant / 4;
		if (end(4, 6))
			assert_int_equal(end(4, 6), 0);
		assert_runs(NEW);
		assert_null(devices[WRITE].live);
	}
}

/* New daemons count changeovers from 0 again. */
static void it_waits_while_the_others_may_follow(void **state)
{
	(void)state;
	kill_command(3, false, NEVER);
	assert_int_equal(end(0, 5), -EAGAIN);
	assert_true(devices[USER].suspended);
	assert_int_equal(end(0, 6), 0);
	assert_runs(NEW);
}

static void what_others_are_doing_is_left_alone(void **state)
{
	int note;

	(void)state;
	kill_command(3, false, "1");
	note = open("run/m.replace", O_RDONLY | O_CLOEXEC);
	assert_int_equal(flock(note, LOCK_EX), 0);
	assert_int_equal(end(3, 5), -EAGAIN);
	close(note);
	devices[USER].loaded = CLOGDS;
	assert_int_equal(end(3, 5), 0);
	assert_true(devices[USER].suspended);
	assert_string_equal(devices[USER].loaded, CLOGDS);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_goes_back_unless_all_have_suspended),
		cmocka_unit_test(it_goes_on_if_the_others_have),
		cmocka_unit_test(it_waits_while_the_others_may_follow),
		cmocka_unit_test(what_others_are_doing_is_left_alone),
	};

	return cmocka_run_group_tests(tests, fake_sysfs_make, fake_sysfs_remove);
}
