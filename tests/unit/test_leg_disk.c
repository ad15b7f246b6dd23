/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A device number stands for the disk that was there, or for another one. */
#include "tests/unit/unit.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "daemons/shared/disks/leg_disk.h"

static char sysfs[32];

static int make_sysfs(void **state)
{
	(void)state;
	(void)snprintf(sysfs, sizeof(sysfs), "/tmp/clogd-sysfs.XXXXXX");
	return mkdtemp(sysfs) ? 0 : -1;
}

static int remove_sysfs(void **state)
{
	char command[64];

	(void)state;
	(void)snprintf(command, sizeof(command), "rm -r %s", sysfs);
	return system(command);
}

/* Directories above the file are made. */
static void write_file(const char *name, const char *text)
{
	char path[PATH_MAX];
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/%s", sysfs, name);
	for (char *at = path + strlen(sysfs) + 1; (at = strchr(at, '/')); at++) {
		*at = '\0';
		(void)mkdir(path, 0700);
		*at = '/';
	}
	file = fopen(path, "we");
	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

static struct leg_disk identify(const char *device)
{
	struct leg_disk disk;

	leg_disk_identify(sysfs, device, &disk);
	assert_string_equal(disk.device, device);
	return disk;
}

static void assert_same(const struct leg_disk *one, const struct leg_disk *other, bool same)
{
	assert_int_equal(leg_disk_is_same(one, other), same);
	assert_int_equal(leg_disk_is_same(other, one), same);
}

static void a_disk_that_comes_again_is_known_by_its_own_name(void **state)
{
	struct leg_disk before, after;

	(void)state;
	write_file("8:16/diskseq", "7\n");
	write_file("8:16/device/wwid", "t10.ATA  Disk one  \n");
	before = identify("8:16");
	assert_string_equal(before.id, "t10.ATA__Disk_one");
	write_file("8:16/diskseq", "9\n");
	after = identify("8:16");
	assert_same(&before, &after, true);
	write_file("8:16/device/wwid", "t10.ATA  Disk two  \n");
	after = identify("8:16");
	assert_same(&before, &after, false);
}

/* A rescan finds another LUN behind the same number. */
static void another_wwid_wins_over_the_same_sequence_number(void **state)
{
	struct leg_disk before, after;

	(void)state;
	write_file("8:16/diskseq", "7\n");
	write_file("8:16/device/wwid", "naa.1\n");
	before = identify("8:16");
	write_file("8:16/device/wwid", "naa.2\n");
	after = identify("8:16");
	assert_same(&before, &after, false);
}

static void a_mirror_has_the_largest_sectors_of_its_legs(void **state)
{
	struct mirror_line mirror = {.legs = {{.device = "8:0"}, {.device = "sdb/sdb1"}},
				     .leg_count = 1};

	(void)state;
	write_file("8:0/queue/logical_block_size", "512\n");
	write_file("sdb/queue/logical_block_size", "4096\n");
	write_file("sdb/sdb1/partition", "1\n");
	assert_int_equal(leg_disk_mirror_sector_bytes(sysfs, &mirror), 512);
	mirror.leg_count = 2;
	assert_int_equal(leg_disk_mirror_sector_bytes(sysfs, &mirror), 4096);
}

static void one_without_a_name_is_another_when_it_comes_again(void **state)
{
	struct leg_disk before, after;

	(void)state;
	write_file("252:0/diskseq", "7\n");
	before = identify("252:0");
	after = identify("252:0");
	assert_same(&before, &after, true);
	write_file("252:0/diskseq", "9\n");
	after = identify("252:0");
	assert_same(&before, &after, false);
}

/* Kernels before 5.15 do not count disks. */
static void where_nothing_is_known_it_counts_as_the_same(void **state)
{
	struct leg_disk before, after;

	(void)state;
	write_file("252:0/size", "2048\n");
	before = identify("252:0");
	after = identify("252:0");
	assert_same(&before, &after, true);
}

static void a_partition_has_the_name_of_its_disk_and_a_number(void **state)
{
	struct leg_disk first, second;

	(void)state;
	write_file("sda/diskseq", "7\n");
	write_file("sda/device/wwid", "naa.1\n");
	write_file("sda/sda1/partition", "1\n");
	write_file("sda/sda2/partition", "2\n");
	first = identify("sda/sda1");
	second = identify("sda/sda2");
	assert_int_equal(first.sequence, 7);
	assert_string_equal(first.id, "naa.1/1");
	assert_string_equal(second.id, "naa.1/2");
}

static void it_is_read_as_it_was_written(void **state)
{
	char line[LEG_DISK_LINE_SIZE];
	struct leg_disk disk = {
		.device = "8:16", .sequence = 7, .replaced = true, .digest = 0xabc1};
	struct leg_disk read;

	(void)state;
	for (int named = 0; named < 2; named++) {
		(void)snprintf(disk.id, sizeof(disk.id), "%s", named ? "naa.1/1" : "");
		leg_disk_write(&disk, line);
		assert_true(leg_disk_read(line, &read));
		assert_string_equal(read.device, disk.device);
		assert_string_equal(read.id, disk.id);
		assert_int_equal(read.sequence, 7);
		assert_true(read.replaced);
		assert_int_equal(read.digest, 0xabc1);
	}
	assert_false(leg_disk_read("8:16 7 0 naa.1\n", &read));
	assert_false(leg_disk_read("", &read));
	assert_false(leg_disk_read("8:16 x", &read));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_disk_that_comes_again_is_known_by_its_own_name,
						make_sysfs, remove_sysfs),
		cmocka_unit_test_setup_teardown(another_wwid_wins_over_the_same_sequence_number,
						make_sysfs, remove_sysfs),
		cmocka_unit_test_setup_teardown(a_mirror_has_the_largest_sectors_of_its_legs,
						make_sysfs, remove_sysfs),
		cmocka_unit_test_setup_teardown(one_without_a_name_is_another_when_it_comes_again,
						make_sysfs, remove_sysfs),
		cmocka_unit_test_setup_teardown(where_nothing_is_known_it_counts_as_the_same,
						make_sysfs, remove_sysfs),
		cmocka_unit_test_setup_teardown(a_partition_has_the_name_of_its_disk_and_a_number,
						make_sysfs, remove_sysfs),
		cmocka_unit_test(it_is_read_as_it_was_written),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
