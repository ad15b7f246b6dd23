/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the daemon reads to find hanging disks: the kernel's counters, multipath's lines, and its helper's. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/clogd/devices/hang_findings.h"
#include "daemons/clogd/devices/io_stalls.h"
#include "daemons/clogd/helper/probe/multipath.h"

static char directory[] = "/tmp/clogd-hang-XXXXXX";

static int enter_directory(void **state)
{
	(void)state;
	return mkdtemp(directory) && chdir(directory) == 0 ? mkdir("254:3", 0700) : -1;
}

static int remove_directory(void **state)
{
	(void)state;
	return unlink("diskstats") || unlink("254:3/inflight") || rmdir("254:3") ||
	       rmdir(directory);
}

struct counters {
	unsigned int reads, writes; /* in flight */
	unsigned int read_ms, write_ms;
};

/* The numbers of requests grow all the time, as they do where a request is counted when it starts. */
static bool is_stalled(struct io_stalls *stalls, struct counters now)
{
	static unsigned int started;
	FILE *file = fopen("diskstats", "we");

	started++;
	fprintf(file, "   8       0 sda 1 0 8 1 1 0 8 1 0 2 2\n");
	fprintf(file, " 254       3 dm-3 %u 0 8 %u %u 0 8 %u %u %u 9 0 0 0 0 0 0\n", started,
		now.read_ms, started, now.write_ms, now.reads + now.writes, started);
	assert_int_equal(fclose(file), 0);
	file = fopen("254:3/inflight", "we");
	fprintf(file, "%8u %8u\n", now.reads, now.writes);
	assert_int_equal(fclose(file), 0);
	io_stalls_sample(stalls, "diskstats", ".");
	assert_true(stalls->count == 0 ||
		    (stalls->count == 1 && stalls->stalled[0] == makedev(254, 3)));
	return stalls->count == 1;
}

static void writes_that_wait_are_a_stall_although_reads_go_on(void **state)
{
	struct io_stalls stalls = {0};

	(void)state;
	assert_false(is_stalled(&stalls, (struct counters){1, 1, 100, 50}));
	assert_false(is_stalled(&stalls, (struct counters){1, 2, 200, 50}));
	assert_true(is_stalled(&stalls, (struct counters){1, 3, 300, 50}));
	assert_false(is_stalled(&stalls, (struct counters){1, 3, 400, 51}));
	io_stalls_free(&stalls);
}

static void a_device_that_only_reads_or_is_idle_in_between_is_not_stalled(void **state)
{
	struct io_stalls stalls = {0};

	(void)state;
	for (unsigned int i = 0; i < 6; i++)
		assert_false(is_stalled(&stalls, (struct counters){4, 0, 100 * i, 50}));
	for (unsigned int i = 0; i < 6; i++)
		assert_false(is_stalled(&stalls, (struct counters){0, i % 3, 500, 50}));
	io_stalls_free(&stalls);
}

static void multipath_holds_io_if_it_queues_and_has_no_path(void **state)
{
	const char *queues = "1 queue_if_no_path 1 alua 1 1 service-time 0 2 2 8:0 1 1 8:16 1 1 ";
	const char *fails = "0 1 alua 1 1 service-time 0 2 2 8:0 1 1 8:16 1 1 ";
	const char *no_path = "2 0 0 0 1 1 A 0 2 2 8:0 F 1 0 1 8:16 F 1 0 1 ";

	(void)state;
	assert_true(multipath_lines_hold_io(queues, no_path));
	assert_true(multipath_lines_hold_io("1 queue_if_no_path 0 0 0 ", "2 0 0 0 0 0 "));
	assert_false(multipath_lines_hold_io(fails, no_path));
	assert_false(
		multipath_lines_hold_io(queues, "2 0 0 0 1 1 E 0 2 2 8:0 F 1 0 1 8:16 A 1 0 1 "));
}

static uint8_t place_of(void *context, const char *uuid, const char *device)
{
	(void)context, (void)uuid;
	return strcmp(device, "254:2") == 0 ? 3 : HANG_PLACE_UNKNOWN;
}

static void mirrors_share_a_queue_and_only_strangers_are_its_other_users(void **state)
{
	const struct helper_hang hangs[] = {
		{HELPER_HANG_DISK, .device = "254:9"},
		{HELPER_HANG_MIRROR, .mirror = {.uuid = "a", .is_stalled = true}},
		{HELPER_HANG_DISK, .device = "254:2"},
		{HELPER_HANG_QUEUE, .device = "254:0"},
		{HELPER_HANG_USER, .device = "254:2"},
		{HELPER_HANG_DISK, .device = "254:4", .disk.had_errors = true},
		{HELPER_HANG_DISK, .device = "254:5", .disk.place = LEGS_LOG_PLACE},
		{HELPER_HANG_QUEUE, .device = "254:1"},
		{HELPER_HANG_USER, .device = "254:7"},
		{HELPER_HANG_MIRROR, .mirror = {.uuid = "b", .reads_one_leg = true}},
		{HELPER_HANG_DISK, .device = "254:6"},
		{HELPER_HANG_QUEUE, .device = "254:0"},
		{.kind = HELPER_HANG_AGAIN},
	};
	struct bytes_buffer answer = {0};
	struct hang_findings found;
	const struct hang_survey *survey = &found.survey;

	(void)state;
	bytes_put_raw(&answer, hangs, sizeof(hangs));
	hang_findings_read(&answer, NULL, place_of, &found);
	bytes_free(&answer);
	assert_true(survey->mirror_count == 2 && survey->queue_count == 2 &&
		    survey->use_count == 3);
	assert_true(survey->mirrors[0].is_stalled && survey->mirrors[1].reads_one_leg);
	assert_true(survey->mirrors[0].disk_count == 3 && survey->mirrors[1].disk_count == 1);
	assert_int_equal(survey->mirrors[0].disks[0].place, 3);
	assert_true(survey->mirrors[0].disks[1].had_errors);
	assert_int_equal(survey->mirrors[0].disks[2].place, LEGS_LOG_PLACE);
	assert_true(survey->uses[2].mirror == 1 && survey->uses[2].queue == 0);
	assert_true(!survey->queues[0].has_other_user && survey->queues[1].has_other_user);
	assert_string_equal(found.queue_devices[1], "254:1");
	assert_true(found.wants_another);
	hang_findings_free(&found);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(writes_that_wait_are_a_stall_although_reads_go_on),
		cmocka_unit_test(a_device_that_only_reads_or_is_idle_in_between_is_not_stalled),
		cmocka_unit_test(multipath_holds_io_if_it_queues_and_has_no_path),
		cmocka_unit_test(mirrors_share_a_queue_and_only_strangers_are_its_other_users),
	};

	return cmocka_run_group_tests(tests, enter_directory, remove_directory);
}
