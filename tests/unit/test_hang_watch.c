/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How often the watch for hanging disks samples and surveys the devices of a node with multipath. */
#include <string.h>
#include <time.h>

#include "daemons/clogd/devices/device_helper.h"
#include "daemons/clogd/devices/hang_watch.h"
#include "daemons/clogd/devices/io_stalls.h"
#include "tests/unit/unit.h"

static struct world {
	time_t now_s;
	size_t device_count, stalled_count;
	unsigned int samples, surveys;
	struct hang_watch *watch;
} world;

int __wrap_access(const char *path, int mode);
int __wrap_clock_gettime(clockid_t clock, struct timespec *time);

int __wrap_access(const char *path, int mode)
{
	(void)path, (void)mode;
	return 0;
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *time)
{
	(void)clock;
	*time = (struct timespec){.tv_sec = world.now_s};
	return 0;
}

void io_stalls_sample(struct io_stalls *stalls, const char *diskstats, const char *sysfs)
{
	static dev_t device;

	(void)diskstats, (void)sysfs;
	*stalls = (struct io_stalls){.stalled = &device,
				     .count = world.stalled_count,
				     .device_count = world.device_count};
	world.samples++;
}

void io_stalls_free(struct io_stalls *stalls)
{
	(void)stalls;
}

int device_helper_ask(const struct helper_request *request, struct bytes_buffer *answer)
{
	(void)request, (void)answer;
	return 0;
}

void workers_submit(struct workers *workers, struct lane *lane, struct work *work)
{
	(void)workers, (void)lane;
	work->run(work);
	work->done(work);
}

static void surveyed(void *context, struct hang_survey *survey)
{
	(void)context, (void)survey;
	world.surveys++;
}

static void run(unsigned int seconds, bool has_events)
{
	world.samples = world.surveys = 0;
	while (seconds--) {
		world.now_s++;
		if (has_events)
			hang_watch_event(world.watch);
		hang_watch_tick(world.watch);
	}
}

static void start(size_t device_count)
{
	world = (struct world){.device_count = device_count};
	world.watch = hang_watch_new(&(struct hang_watch_settings){.surveyed = surveyed});
	run(1, false);
	assert_int_equal(world.surveys, 1);
}

static int tear_down(void **state)
{
	(void)state;
	hang_watch_free(world.watch);
	return 0;
}

static void a_small_node_surveys_after_each_event(void **state)
{
	(void)state;
	start(100);
	run(120, true);
	assert_int_equal(world.surveys, 120);
	run(120, false);
	assert_int_equal(world.surveys, 0);
	assert_int_equal(world.samples, 120);
}

static void a_large_node_works_less_often(void **state)
{
	(void)state;
	start(6000);
	run(120, true);
	assert_int_equal(world.surveys, 2);
	assert_int_equal(world.samples, 40);
}

static void no_event_is_forgotten(void **state)
{
	(void)state;
	start(6000);
	run(1, true);
	assert_int_equal(world.surveys, 0);
	run(200, false);
	assert_int_equal(world.surveys, 1);
	run(1, true);
	assert_int_equal(world.surveys, 1);
}

static void any_survey_serves_the_events_before_it(void **state)
{
	(void)state;
	start(6000);
	run(1, true);
	hang_watch_suspect(world.watch);
	run(200, false);
	assert_int_equal(world.surveys, 1);
}

static void suspected_and_stalled_disks_are_surveyed_at_each_tick(void **state)
{
	(void)state;
	start(6000);
	world.stalled_count = 1;
	hang_watch_suspect(world.watch);
	run(10, false);
	assert_int_equal(world.surveys, 10);
}

#define TEST(name) cmocka_unit_test_teardown(name, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_small_node_surveys_after_each_event),
		TEST(a_large_node_works_less_often),
		TEST(no_event_is_forgotten),
		TEST(any_survey_serves_the_events_before_it),
		TEST(suspected_and_stalled_disks_are_surveyed_at_each_tick),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
