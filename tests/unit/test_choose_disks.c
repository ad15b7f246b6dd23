/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper chooses the devices of a mirror by identity, and by the administrator's names. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "daemons/clogd/helper/tables/choose_disks.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/tables/table_cache.h"
#include "tests/unit/fake_sysfs.h"

#define A   "naa.5000c500000000aa"
#define B   "naa.5000c500000000bb"
#define LOG "naa.5000c500000000cc"
#define NEW "naa.5000c500000000dd"

#define LEG_2   0x2
#define THE_LOG (1U << LEGS_LOG_PLACE)

#define WHOLE    "userspace 5 m clustered-disk 8:32 1024 devices:5 2 8:0 0 8:16 0"
#define DEGRADED "userspace 4 m clustered-core 1024 devices:77 2 8:0 0 254:9 0"

static struct legs_request request;
static struct legs_mirror mirror;
static const char *name_leads_to; /* the administrator's name of the second leg; NULL: nowhere */
static unsigned scans;

int __wrap_stat(const char *path, struct stat *status);
int __wrap_stat(const char *path, struct stat *status)
{
	unsigned major_number;
	unsigned minor_number;

	(void)path;
	errno = ENOENT;
	if (!name_leads_to || sscanf(name_leads_to, "%u:%u", &major_number, &minor_number) != 2)
		return -1;
	*status = (struct stat){.st_mode = S_IFBLK, .st_rdev = makedev(major_number, minor_number)};
	return 0;
}

int __real_scandir(const char *path, void *entries, void *filter, void *compare);
int __wrap_scandir(const char *path, void *entries, void *filter, void *compare);
int __wrap_scandir(const char *path, void *entries, void *filter, void *compare)
{
	scans++;
	return __real_scandir(path, entries, filter, compare);
}

static void name_second_leg(const char *path, const char *number)
{
	const char *paths[DISK_PLACES] = {[1] = path};

	name_leads_to = number;
	assert_int_equal(disk_set_file_store_paths("m", 5, paths), 0);
}

static int start_without_identities(void **state)
{
	if (fake_sysfs_make(state))
		return -1;
	name_leads_to = NULL;
	scans = 0;
	request = (struct legs_request){.uuid = "m", .configured_id = 5};
	fake_sysfs_disk("8:0", "");
	fake_sysfs_disk("8:16", "");
	fake_sysfs_disk("8:32", "");
	table_cache_store("m", &(struct dm_table){.length_sectors = 8, .parameters = WHOLE});
	return 0;
}

/* This node is node 1. */
static void know_disks(struct disk_set_id ids[3])
{
	static struct disk_set_id kept[3];

	memcpy(kept, ids, sizeof(kept));
	request.record.node = 1;
	request.record.disks = (struct disk_set){
		.shape = {.devices_id = 5, .count = 2, .has_log = true, .size_sectors = 8},
		.generation = 1,
		.ids = kept,
		.id_count = 3,
	};
}

static int start(void **state)
{
	struct disk_set_id ids[] = {{0, 1, A}, {1, 1, B}, {LEGS_LOG_PLACE, 1, LOG}};
	int error = start_without_identities(state);

	if (error)
		return error;
	fake_sysfs_disk("8:0", A);
	fake_sysfs_disk("8:16", B);
	fake_sysfs_disk("8:32", LOG);
	know_disks(ids);
	return 0;
}

/* As find_mirror() does with this live table. */
static void choose(const char *live)
{
	assert_int_equal(mirror_line_parse(live, &mirror.live), 0);
	assert_int_equal(table_cache_load("m", &mirror.configured_table), 0);
	assert_int_equal(mirror_line_parse(mirror.configured_table.parameters, &mirror.configured),
			 0);
	choose_disks(&FAKE_ROOTS, &request, &mirror);
}

static void assert_chosen(const char *second_leg, const char *log, uint16_t unusable)
{
	assert_string_equal(mirror.configured.legs[0].device, "8:0");
	assert_string_equal(mirror.configured.legs[1].device, second_leg);
	assert_string_equal(mirror_line_log_device(&mirror.configured), log);
	assert_int_equal(mirror.unusable, unusable);
}

static void disks_that_are_where_they_were_need_no_scan(void **state)
{
	(void)state;
	name_second_leg("/dev/disk/by-id/b", "8:16");
	choose(WHOLE);
	assert_chosen("8:16", "8:32", 0);
	choose(DEGRADED);
	assert_chosen("8:16", "8:32", 0);
	assert_int_equal(scans, 0);
}

static void disks_that_return_under_exchanged_numbers_are_found_once(void **state)
{
	(void)state;
	fake_sysfs_disk("8:16", LOG);
	fake_sysfs_disk("8:32", B);
	for (int look = 0; look < 2; look++) {
		choose(DEGRADED);
		assert_chosen("8:32", "8:16", 0);
		assert_int_equal(mirror.displaced, 0);
	}
	assert_int_equal(scans, 1);
}

static void the_disk_of_another_place_is_never_chosen(void **state)
{
	(void)state;
	fake_sysfs_disk("8:16", LOG);
	fake_sysfs_unplug("8:32");
	choose(DEGRADED);
	assert_chosen("0:0", "8:16", LEG_2);
}

static void a_new_disk_is_offered_only_if_the_name_leads_to_it(void **state)
{
	(void)state;
	fake_sysfs_disk("8:16", NEW);
	name_second_leg("/dev/disk/by-path/b", NULL);
	choose(DEGRADED);
	assert_chosen("0:0", "8:32", LEG_2);
	assert_int_equal(mirror.foreign, 0);

	name_leads_to = "8:16";
	choose(DEGRADED);
	assert_chosen("8:16", "8:32", LEG_2);
	assert_int_equal(mirror.foreign, LEG_2);

	fake_sysfs_disk("8:48", B);
	choose(DEGRADED);
	assert_chosen("8:48", "8:32", 0);
}

static void the_right_disk_is_preferred_to_one_without_identity(void **state)
{
	(void)state;
	fake_sysfs_disk("8:16", "");
	choose(DEGRADED);
	assert_chosen("8:16", "8:32", 0);
	fake_sysfs_disk("8:48", B);
	choose(DEGRADED);
	assert_chosen("8:48", "8:32", 0);
}

static void a_single_path_is_not_used_before_its_multipath_device_appears(void **state)
{
	(void)state;
	fake_sysfs_unplug("8:16");
	fake_sysfs_disk("8:48", B);
	fake_sysfs_write("udev/b8:48", "E:DM_MULTIPATH_DEVICE_PATH=1");
	name_second_leg("/dev/disk/by-id/b", "8:48");
	choose(DEGRADED);
	assert_int_equal(mirror.unusable, LEG_2);
	fake_sysfs_map("254:3", "mpathb", "mpath-35000c500000000bb");
	choose(DEGRADED);
	assert_chosen("254:3", "8:32", 0);
}

static void a_disk_is_not_used_before_udev_has_seen_it(void **state)
{
	(void)state;
	fake_sysfs_write("control", "");
	fake_sysfs_write("udev/b8:0", "");
	fake_sysfs_unplug("8:16");
	fake_sysfs_disk("8:48", B);
	choose(DEGRADED);
	assert_int_equal(mirror.unusable, LEG_2);
	fake_sysfs_write("udev/b8:48", "");
	choose(DEGRADED);
	assert_chosen("8:48", "8:32", 0);
}

static void a_disk_that_has_become_a_path_gives_way_to_its_multipath_device(void **state)
{
	(void)state;
	fake_sysfs_write("udev/b8:16", "E:DM_MULTIPATH_DEVICE_PATH=1");
	choose(DEGRADED);
	assert_chosen("8:16", "8:32", 0);
	fake_sysfs_map("254:3", "mpathb", "mpath-35000c500000000bb");
	choose(DEGRADED);
	assert_chosen("254:3", "8:32", 0);
}

/* It must be dropped and copied in full: loading the table with the right disks would hide what they have missed. */
static void a_live_table_whose_devices_became_other_disks_is_noticed(void **state)
{
	(void)state;
	fake_sysfs_disk("8:16", LOG);
	fake_sysfs_disk("8:32", B);
	for (int look = 0; look < 2; look++) {
		choose(WHOLE);
		assert_chosen("8:32", "8:16", LEG_2 | THE_LOG);
		assert_int_equal(mirror.misdirected, LEG_2 | THE_LOG);
	}
}

static void a_live_leg_that_vanished_is_found_and_keeps_its_errors(void **state)
{
	(void)state;
	fake_sysfs_unplug("8:16");
	fake_sysfs_disk("8:48", B);
	for (int look = 0; look < 2; look++) {
		choose(WHOLE);
		assert_chosen("8:48", "8:32", 0);
		assert_int_equal(mirror.displaced, LEG_2);
		assert_int_equal(mirror.place_of_leg[1], 1);
	}
}

/* With the other disks gone, nothing shows that this node sees the same identities as node 2. */
static void an_unknown_disk_does_not_replace_a_live_leg(void **state)
{
	struct disk_set_id ids[] = {{0, 2, "t10.a"}, {1, 2, "t10.b"}, {LEGS_LOG_PLACE, 2, "t10.l"}};

	(void)state;
	know_disks(ids);
	fake_sysfs_unplug("8:0");
	fake_sysfs_unplug("8:16");
	fake_sysfs_unplug("8:32");
	fake_sysfs_disk("8:48", "t10.x");
	name_second_leg("/dev/disk/by-path/b", "8:48");
	choose(WHOLE);
	assert_true(mirror.unusable & LEG_2);
}

static void a_live_leg_may_have_the_former_number_of_an_unused_one(void **state)
{
	(void)state;
	request.has_layout = true;
	request.layout =
		(struct legs_layout){.devices_id = 77, .count = 1, .complete = 1, .places = {1}};
	fake_sysfs_disk("8:0", B);
	fake_sysfs_disk("8:16", A);
	choose(DEGRADED);
	assert_int_equal(mirror.place_of_leg[0], 1);
	assert_int_equal(mirror.displaced | mirror.unusable, 0);
	assert_string_equal(mirror.configured.legs[0].device, "8:16");
}

static void a_disk_without_identity_is_found_by_its_name(void **state)
{
	(void)state;
	fake_sysfs_disk("8:48", "");
	name_second_leg("/dev/disk/by-path/b", "8:48");
	choose(WHOLE);
	assert_chosen("8:16", "8:32", 0);
	choose(DEGRADED);
	assert_chosen("8:48", "8:32", 0);
	assert_int_equal(mirror.doubtful, 0);

	name_second_leg("/dev/sdb", "8:48");
	choose(DEGRADED);
	assert_int_equal(mirror.doubtful, LEG_2);

	name_leads_to = "8:0";
	choose(DEGRADED);
	assert_int_equal(mirror.unusable, LEG_2);
	assert_int_equal(scans, 0);
}

static void a_disk_that_has_only_lost_its_name_stays(void **state)
{
	struct leg_disk seen[2] = {0};

	(void)state;
	leg_disk_identify(FAKE_ROOTS.sysfs, "8:16", &seen[1]);
	table_cache_store_disks("m", seen, ARRAY_SIZE(seen));
	name_second_leg("/dev/mapper/b", NULL);
	choose(DEGRADED);
	assert_chosen("8:16", "8:32", 0);
	fake_sysfs_disk("8:16", "");
	choose(DEGRADED);
	assert_chosen("0:0", "8:32", LEG_2);
}

#define FROM(setup, test) cmocka_unit_test_setup_teardown(test, setup, fake_sysfs_remove)

int main(void)
{
	const struct CMUnitTest tests[] = {
		FROM(start, disks_that_are_where_they_were_need_no_scan),
		FROM(start, disks_that_return_under_exchanged_numbers_are_found_once),
		FROM(start, the_disk_of_another_place_is_never_chosen),
		FROM(start, a_new_disk_is_offered_only_if_the_name_leads_to_it),
		FROM(start, the_right_disk_is_preferred_to_one_without_identity),
		FROM(start, a_disk_is_not_used_before_udev_has_seen_it),
		FROM(start, a_disk_that_has_become_a_path_gives_way_to_its_multipath_device),
		FROM(start, a_single_path_is_not_used_before_its_multipath_device_appears),
		FROM(start, a_live_table_whose_devices_became_other_disks_is_noticed),
		FROM(start, a_live_leg_that_vanished_is_found_and_keeps_its_errors),
		FROM(start, an_unknown_disk_does_not_replace_a_live_leg),
		FROM(start, a_live_leg_may_have_the_former_number_of_an_unused_one),
		FROM(start_without_identities, a_disk_without_identity_is_found_by_its_name),
		FROM(start_without_identities, a_disk_that_has_only_lost_its_name_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
