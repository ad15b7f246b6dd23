/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which devices have outdated queue limits, and which hazards a mirror has, as sysfs and /proc show them. */
#include "tests/unit/unit.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/clogd/devices/hazards.h"
#include "daemons/shared/disks/queue_limits.h"
#include "tests/unit/fake_sysfs.h"

#define DISK    "8:0"
#define LUN     "253:0"
#define LOG     "253:1"
#define ZERO    "253:2"
#define READ    "253:3"
#define WRITE   "253:4"
#define TOP     "253:5"
#define VOLUME  "253:6"
#define NOTHING "253:7"
#define LOOP    "7:0"

/* The made-up /sys is in the working directory. */
bool __real_sysfs_read_line(const char *folder, const char *name, char *line, size_t size);
bool __wrap_sysfs_read_line(const char *folder, const char *name, char *line, size_t size);
bool __wrap_sysfs_read_line(const char *folder, const char *name, char *line, size_t size)
{
	return __real_sysfs_read_line(folder + 1, name, line, size);
}

DIR *__real_opendir(const char *path);
DIR *__wrap_opendir(const char *path);
DIR *__wrap_opendir(const char *path)
{
	return __real_opendir(path + 1);
}

void __wrap_disk_name(const struct disk_roots *roots, const char *number,
		      char name[DISK_NAME_SIZE]);
void __wrap_disk_name(const struct disk_roots *roots, const char *number, char name[DISK_NAME_SIZE])
{
	(void)roots;
	(void)snprintf(name, DISK_NAME_SIZE, "%s", number);
}

static struct uuidmap found;

static void set(const char *device, const char *attribute, const char *value)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "sys/dev/block/%s/%s", device, attribute);
	fake_sysfs_write(path, value);
}

static void stack(const char *upper, const char *lower)
{
	char attribute[64];

	(void)snprintf(attribute, sizeof(attribute), "slaves/%s/dev", lower);
	set(upper, attribute, lower);
	(void)snprintf(attribute, sizeof(attribute), "holders/%s/dev", upper);
	set(lower, attribute, upper);
}

static void give_cache(const char *device)
{
	set(device, "queue/write_cache", "write back");
}

/* A volume on a split mirror. Only the read device and the top one take flushes, and only the devices below these take discards. */
static int begin(void **state)
{
	static const char *const devices[][2] = {
		{DISK, NULL},
		{LUN, "mpatha"},
		{LOG, "log"},
		{ZERO, "m-clogd-read-zero"},
		{READ, "m-clogd-read"},
		{WRITE, "m-clogd-write"},
		{TOP, "m"},
		{VOLUME, "vg-lv"},
		{NOTHING, "clogd-nothing"},
	};
	static const char *const links[][2] = {
		{LUN, DISK},  {READ, LUN}, {READ, ZERO}, {WRITE, LUN},
		{WRITE, LOG}, {TOP, READ}, {TOP, WRITE}, {VOLUME, TOP},
	};

	if (fake_sysfs_make(state))
		return -1;
	for (size_t i = 0; i < ARRAY_SIZE(devices); i++) {
		if (devices[i][1])
			set(devices[i][0], "dm/name", devices[i][1]);
		set(devices[i][0], "queue/write_cache", "write through");
		set(devices[i][0], "queue/discard_max_bytes", "65536");
		set(devices[i][0], "queue/logical_block_size", "4096");
	}
	for (size_t i = 0; i < ARRAY_SIZE(links); i++)
		stack(links[i][0], links[i][1]);
	set(READ, "queue/discard_max_bytes", "0");
	set(TOP, "queue/discard_max_bytes", "0");
	give_cache(READ);
	give_cache(TOP);
	return 0;
}

static int end(void **state)
{
	uuidmap_clear(&found, free);
	return fake_sysfs_remove(state);
}

static bool is_outdated(const char *device)
{
	return queue_limits_judge(device).is_outdated;
}

static const char *hazard(enum hazard kind)
{
	const struct device_hazards *hazards = uuidmap_find(&found, "m");

	return hazards ? hazards->paths[kind] : "";
}

static void a_device_gains_flushes(void **state)
{
	(void)state;
	assert_false(is_outdated(LUN) || is_outdated(READ) || is_outdated(WRITE) ||
		     is_outdated(TOP));
	give_cache(LUN);
	assert_true(queue_limits_judge(WRITE).lacks_flush);
}

/* The top device loses discards by a reload only after the read device has. */
static void a_split_mirror_loses_discards_from_the_bottom_up(void **state)
{
	(void)state;
	assert_false(queue_limits_judge(TOP).may_discard_on_legs);
	set(READ, "queue/discard_max_bytes", "65536");
	set(TOP, "queue/discard_max_bytes", "65536");
	assert_true(is_outdated(READ));
	assert_false(is_outdated(TOP));
	assert_true(queue_limits_judge(TOP).may_discard_on_legs);
	set(READ, "queue/discard_max_bytes", "0");
	assert_false(is_outdated(READ));
	assert_true(is_outdated(TOP));
	assert_false(queue_limits_judge(VOLUME).may_discard_on_legs);
}

static void the_read_device_always_needs_a_cache(void **state)
{
	(void)state;
	set(READ, "queue/write_cache", "write through");
	assert_true(queue_limits_judge(READ).lacks_flush);
	hazards_add_lack_of_flush(&found, READ);
	assert_string_equal(hazard(HAZARD_NO_CACHE_CLAIMED), READ);
}

static void a_log_device_with_a_cache_does_not_hide_a_leg_with_one(void **state)
{
	char legs[][DISK_NUMBER_SIZE] = {LUN};
	uint64_t before;

	(void)state;
	give_cache(LOG);
	before = queue_limits_judge(WRITE).wanted;
	assert_false(queue_limits_lag_behind(WRITE, legs, 1));
	give_cache(LUN);
	assert_true(queue_limits_judge(WRITE).wanted != before);
	assert_true(queue_limits_lag_behind(WRITE, legs, 1));
}

static void the_top_device_follows_each_limit(void **state)
{
	static const char *const limits[] = {
		"queue/physical_block_size", "queue/optimal_io_size", "queue/max_sectors_kb",
		"queue/stable_writes",       "queue/rotational",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(limits); i++) {
		set(WRITE, limits[i], "1");
		assert_true(is_outdated(TOP));
		set(TOP, limits[i], "1");
		assert_false(is_outdated(TOP));
	}
}

static void the_top_device_keeps_its_limits_while_a_leg_is_missing(void **state)
{
	(void)state;
	stack(WRITE, NOTHING);
	set(WRITE, "queue/rotational", "1");
	assert_false(is_outdated(TOP) || is_outdated(WRITE));
	set(TOP, "queue/write_cache", "write through");
	assert_true(is_outdated(TOP));
}

static void the_top_device_keeps_its_sector_size(void **state)
{
	(void)state;
	set(WRITE, "queue/logical_block_size", "512");
	set(WRITE, "queue/rotational", "1");
	assert_false(is_outdated(TOP));
}

static void a_volume_without_flushes_is_a_hazard_if_a_leg_has_a_cache(void **state)
{
	(void)state;
	assert_true(queue_limits_judge(VOLUME).lacks_flush);
	hazards_add_lack_of_flush(&found, VOLUME);
	assert_string_equal(hazard(HAZARD_NO_FLUSH_ABOVE), "");
	give_cache(WRITE);
	hazards_add_lack_of_flush(&found, VOLUME);
	assert_string_equal(hazard(HAZARD_NO_FLUSH_ABOVE), VOLUME);
	assert_string_equal(hazard(HAZARD_NO_FLUSH_BELOW), "");

	uuidmap_clear(&found, free);
	set(VOLUME, "ro", "1");
	hazards_add_lack_of_flush(&found, VOLUME);
	assert_string_equal(hazard(HAZARD_NO_FLUSH_ABOVE), "");
}

static void a_multipath_device_without_flushes_is_a_hazard(void **state)
{
	(void)state;
	give_cache(DISK);
	hazards_add_lack_of_flush(&found, LUN);
	assert_string_equal(hazard(HAZARD_NO_FLUSH_BELOW), LUN);
	assert_string_equal(hazard(HAZARD_NO_FLUSH_ABOVE), "");
}

static const char *swap_hazard(const char *line)
{
	uuidmap_clear(&found, free);
	fake_sysfs_write("swaps", line);
	hazards_add_swap(&found, "swaps", "mountinfo");
	return hazard(HAZARD_SWAP);
}

static void swap_files_are_found_through_mounts_and_loop_devices(void **state)
{
	(void)state;
	fake_sysfs_write("mountinfo", "1 1 8:16 / / rw - ext4 /dev/sdb rw\n"
				      "2 1 " VOLUME " / /srv rw - ext4 /dev/mapper/vg-lv rw\n"
				      "3 2 8:32 / /srv/local rw - ext4 /dev/sdc rw\n"
				      "4 1 " LOOP " / /mnt rw - ext4 /dev/loop0 rw");
	assert_string_equal(swap_hazard("Filename Type\n/srv/swap file 1 0 -2"), "/srv/swap");
	assert_string_equal(swap_hazard("/srv2/swap file 1 0 -2"), "");
	assert_string_equal(swap_hazard("/srv/local/swap file 1 0 -2"), "");
	set(LOOP, "loop/backing_file", "/srv/image");
	assert_string_equal(swap_hazard("/mnt/swap file 1 0 -2"), "/mnt/swap");
	set(LOOP, "loop/backing_file", "/mnt/image");
	assert_string_equal(swap_hazard("/mnt/swap file 1 0 -2"), "");

	hazards_add_state_directory(&found, "/srv", "mountinfo");
	assert_string_equal(hazard(HAZARD_STATE_DIRECTORY), "/srv");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_device_gains_flushes),
		TEST(a_split_mirror_loses_discards_from_the_bottom_up),
		TEST(the_read_device_always_needs_a_cache),
		TEST(a_log_device_with_a_cache_does_not_hide_a_leg_with_one),
		TEST(the_top_device_follows_each_limit),
		TEST(the_top_device_keeps_its_limits_while_a_leg_is_missing),
		TEST(the_top_device_keeps_its_sector_size),
		TEST(a_volume_without_flushes_is_a_hazard_if_a_leg_has_a_cache),
		TEST(a_multipath_device_without_flushes_is_a_hazard),
		TEST(swap_files_are_found_through_mounts_and_loop_devices),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
