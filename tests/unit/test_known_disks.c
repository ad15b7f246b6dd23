/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper notices another disk behind the device number of a leg. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#include "daemons/clogd/helper/tables/known_disks.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/sysfs.h"
#include "daemons/shared/tables/table_cache.h"

static const char *wwid;            /* of the leg, whose sequence number never changes */
static const char *mirror_sequence; /* of the mirror's device */
static const char *number;          /* of the leg */
static struct leg_disk kept;

bool sysfs_read_line(const char *folder, const char *name, char *line, size_t size)
{
	bool is_leg = strstr(folder, "8:");

	if (strcmp(name, "diskseq") == 0)
		return snprintf(line, size, "%s", is_leg ? "7" : mirror_sequence) > 0;
	return is_leg && strcmp(name, "device/wwid") == 0 && snprintf(line, size, "%s", wwid) > 0;
}

int dm_table_state(const char *name, struct dm_state *state)
{
	(void)name;
	*state = (struct dm_state){.exists = true, .number = "253:0"};
	return 0;
}

void table_cache_store_disks(const char *uuid, const struct leg_disk *disks, size_t count)
{
	(void)uuid;
	(void)count;
	kept = *disks;
}

void table_cache_load_disks(const char *uuid, struct leg_disk *disks, size_t count)
{
	(void)uuid;
	(void)count;
	*disks = kept;
}

/* Returns whether the disk is reported as replaced. */
static bool look_at(struct legs_places places)
{
	const struct mirror_line table = {
		.legs = {{.device = number}}, .leg_count = 1, .devices_id = 5};
	struct legs_finding finding = {
		.works = true, .obstacle = places.live ? OBSTACLE_UNEXAMINED : OBSTACLE_NONE};
	struct known_disks disks;

	known_disks_find("mirror-1", "mirror-1", &table, &places, &disks);
	return known_disks_take("mirror-1", &disks, &finding);
}

static bool look(bool in_use)
{
	return look_at((struct legs_places){.live = in_use, .agreed = in_use});
}

static int use_first_disk(void **state)
{
	(void)state;
	kept = (struct leg_disk){0};
	number = "8:16";
	wwid = "naa.1";
	mirror_sequence = "20";
	return look(true);
}

static void a_rescan_before_the_leg_is_dropped_is_noticed(void **state)
{
	(void)state;
	wwid = "naa.2";
	assert_true(look(true));
	assert_true(look(false));
	assert_true(look(false));
	/* It has been taken into use. */
	assert_false(look(true));
}

static void a_mirror_that_is_made_anew_may_have_other_disks(void **state)
{
	(void)state;
	wwid = "naa.2";
	mirror_sequence = "21";
	assert_false(look(true));
	assert_false(look(false));
}

static void under_another_number_only_the_same_wwid_is_the_same_disk(void **state)
{
	(void)state;
	number = "8:32";
	assert_false(look(false));
	number = "8:48";
	wwid = "";
	assert_true(look(false));
}

static void a_multipath_device_and_its_path_are_the_same_disk(void **state)
{
	(void)state;
	kept = (struct leg_disk){
		.device = "254:1", .id = "mpath-35000c500000000bb", .mirror = kept.mirror};
	wwid = "naa.5000c500000000bb";
	for (int again = 0; again < 2; again++)
		assert_false(look(false));
	number = "8:32";
	wwid = "naa.5000c500000000cc";
	assert_true(look(false));
}

static void a_foreign_disk_does_not_make_the_right_one_forgotten(void **state)
{
	(void)state;
	wwid = "naa.2";
	assert_true(look_at((struct legs_places){.foreign = 1}));
	wwid = "naa.1";
	assert_false(look(false));
}

static void the_right_disk_gets_everything_after_writes_went_to_another(void **state)
{
	(void)state;
	number = "8:32";
	assert_true(look_at((struct legs_places){.agreed = 1, .misdirected = 1}));
	assert_true(look(false));
	assert_false(look(true));
}

/* The mirror has started without the leg, and some disk becomes /dev/sdb. */
static void a_disk_that_only_has_the_kernels_name_is_another_one(void **state)
{
	(void)state;
	kept = (struct leg_disk){0};
	assert_true(look_at((struct legs_places){.doubtful = 1}));
	assert_true(look_at((struct legs_places){.doubtful = 1}));
	assert_false(look(true));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_rescan_before_the_leg_is_dropped_is_noticed,
				       use_first_disk),
		cmocka_unit_test_setup(a_mirror_that_is_made_anew_may_have_other_disks,
				       use_first_disk),
		cmocka_unit_test_setup(under_another_number_only_the_same_wwid_is_the_same_disk,
				       use_first_disk),
		cmocka_unit_test_setup(a_foreign_disk_does_not_make_the_right_one_forgotten,
				       use_first_disk),
		cmocka_unit_test_setup(a_multipath_device_and_its_path_are_the_same_disk,
				       use_first_disk),
		cmocka_unit_test_setup(a_disk_that_only_has_the_kernels_name_is_another_one,
				       use_first_disk),
		cmocka_unit_test_setup(the_right_disk_gets_everything_after_writes_went_to_another,
				       use_first_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
