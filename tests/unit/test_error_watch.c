/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which devices the helper is told to check after an event, with a kernel that only lists devices. */
#include <errno.h>
#include <linux/dm-ioctl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>

#include "common/text_append.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/error_watch.h"
#include "tests/unit/unit.h"

#define DEVICES 7000

static struct world {
	struct {
		char name[32]; /* empty: there is none with this number */
		uint32_t events;
	} devices[DEVICES];
	int list_error;
	unsigned int helper_failures;
	unsigned int pauses;
	struct work *submitted;
	char asked[256]; /* the names of each run of the helper, in brackets */
	char failed[32];
	struct error_watch *watch;
} world;

int __wrap_ioctl(int descriptor, unsigned long request, struct dm_ioctl *answer);

int __wrap_nanosleep(const struct timespec *time, struct timespec *left);

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)time, (void)left;
	world.pauses++;
	return 0;
}

/* As list_devices() in drivers/md/dm-ioctl.c. */
int __wrap_ioctl(int descriptor, unsigned long request, struct dm_ioctl *answer)
{
	struct dm_name_list *last = NULL;
	size_t at = sizeof(*answer);

	(void)descriptor;
	assert_true(request == DM_LIST_DEVICES);
	errno = world.list_error;
	if (world.list_error)
		return -1;
	answer->data_start = (uint32_t)at;
	for (size_t i = DEVICES; i-- > 0;) {
		struct dm_name_list *entry = (void *)((char *)answer + at);
		const char *name = world.devices[i].name;
		size_t size = (offsetof(struct dm_name_list, name) + strlen(name) + 8) / 8 * 8;

		if (!*name)
			continue;
		if (at + size + 8 > answer->data_size) {
			answer->flags = DM_BUFFER_FULL_FLAG;
			return 0;
		}
		entry->next = 0;
		if (last)
			last->next = (uint32_t)((char *)entry - (char *)last);
		entry->dev = 0xfd00 + i;
		memcpy(entry->name, name, strlen(name) + 1);
		memcpy((char *)entry + size, &world.devices[i].events, sizeof(uint32_t));
		last = entry;
		at += size + 8;
	}
	answer->data_size = (uint32_t)at;
	return 0;
}

int device_helper_ask(const struct helper_request *request, struct bytes_buffer *answer)
{
	text_append(world.asked, sizeof(world.asked), "[");
	for (size_t i = 0; request->names[i]; i++)
		text_append(world.asked, sizeof(world.asked), "%s%s", i ? " " : "",
			    request->names[i]);
	text_append(world.asked, sizeof(world.asked), "]");
	bytes_put_raw(answer, &(struct device_entry){.uuid = "uuid"}, sizeof(struct device_entry));
	return world.helper_failures && world.helper_failures-- ? -ENOMEM : 0;
}

void workers_submit(struct workers *workers, struct lane *lane, struct work *work)
{
	(void)workers, (void)lane;
	assert_null(world.submitted);
	world.submitted = work;
}

static void failed(void *context, const char *uuid)
{
	(void)context;
	(void)snprintf(world.failed, sizeof(world.failed), "%s", uuid);
}

static const char *run_all(void)
{
	*world.asked = '\0';
	while (world.submitted) {
		struct work *work = world.submitted;

		world.submitted = NULL;
		work->run(work);
		work->done(work);
	}
	return world.asked;
}

static const char *event(void)
{
	error_watch_event(world.watch);
	return run_all();
}

static void create(size_t number, const char *name, uint32_t events)
{
	(void)snprintf(world.devices[number].name, sizeof(world.devices[number].name), "%s", name);
	world.devices[number].events = events;
}

static int set_up(void **state)
{
	(void)state;
	memset(&world, 0, sizeof(world));
	world.watch = error_watch_new(&(struct error_watch_settings){.failed = failed});
	for (size_t i = 10; i < DEVICES; i++) {
		char name[32];

		(void)snprintf(name, sizeof(name), "m%zu", i);
		create(i, name, i % 2);
	}
	assert_string_equal(event(), "[]");
	*world.failed = '\0';
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	error_watch_free(world.watch);
	return 0;
}

static void only_devices_with_events_are_checked(void **state)
{
	(void)state;
	create(1, "new", 0);
	assert_string_equal(event(), "");
	world.devices[1].events++;
	world.devices[6999].events++;
	assert_string_equal(event(), "[new m6999]");
	assert_string_equal(world.failed, "uuid");
	assert_string_equal(event(), "");
}

static void removed_and_renamed_devices_are_checked(void **state)
{
	(void)state;
	create(10, "", 0);
	create(11, "other", 1);
	assert_string_equal(event(), "[other m10 m11]");
}

static void a_failed_check_is_repeated_without_another_event(void **state)
{
	(void)state;
	world.devices[10].events++;
	world.helper_failures = 2;
	assert_string_equal(event(), "[m10][m10][m10]");
	assert_string_equal(event(), "");
	world.helper_failures = 1;
	error_watch_check_all(world.watch);
	assert_string_equal(run_all(), "[][]");
}

static void all_are_checked_without_a_list_or_on_request(void **state)
{
	(void)state;
	error_watch_event(world.watch);
	error_watch_check_all(world.watch);
	assert_string_equal(run_all(), "[]");
	world.list_error = EBADF;
	assert_string_equal(event(), "[]");
}

static void only_a_node_with_many_devices_pauses_between_checks(void **state)
{
	(void)state;
	assert_int_equal(world.pauses, 0);
	memset(world.devices + 15, 0, (DEVICES - 15) * sizeof(world.devices[0]));
	assert_string_equal(event(), "[]");
	assert_int_equal(world.pauses, 1);
	assert_string_equal(event(), "");
	assert_int_equal(world.pauses, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(only_devices_with_events_are_checked),
		TEST(only_a_node_with_many_devices_pauses_between_checks),
		TEST(removed_and_renamed_devices_are_checked),
		TEST(a_failed_check_is_repeated_without_another_event),
		TEST(all_are_checked_without_a_list_or_on_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
