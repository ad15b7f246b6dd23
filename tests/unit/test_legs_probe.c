/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the helper finds out about disks, without writing to them. Files stand for disks. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "daemons/clogd/helper/probe/legs_probe.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/disks/leg_disk.h"

#define SECTORS 16384

enum { LEG, DISK, FILES };

static FILE *files[FILES];
static bool is_busy;

bool device_node_parse(const char *text, unsigned *major_number, unsigned *minor_number)
{
	return sscanf(text, "%u:%u", major_number, minor_number) == 2;
}

/* A probe that wants to write finds no disk. */
int device_node_open(const char *directory, unsigned major_number, unsigned minor_number, int flags)
{
	char path[64];

	(void)directory;
	(void)major_number;
	if ((flags & O_ACCMODE) != O_RDONLY)
		return -EACCES;
	(void)snprintf(path, sizeof(path), "/proc/%d/fd/%d", getppid(),
		       fileno(files[minor_number]));
	return flags & O_EXCL && is_busy ? -EBUSY : open(path, O_RDONLY);
}

static int make_disks(void **state)
{
	(void)state;
	is_busy = false;
	for (size_t i = 0; i < FILES; i++)
		if (!(files[i] = tmpfile()) || ftruncate(fileno(files[i]), SECTORS * 512L) < 0)
			return -1;
	return 0;
}

static int remove_disks(void **state)
{
	(void)state;
	for (size_t i = 0; i < FILES; i++)
		(void)fclose(files[i]);
	return 0;
}

static void write_at(size_t file, off_t at, const char *bytes, size_t size)
{
	assert_int_equal(pwrite(fileno(files[file]), bytes, size, at), size);
}

/* The superblock of ext2: a size in blocks, the magic number, and a UUID. */
static void format(size_t file, const char uuid[16])
{
	write_at(file, 1024 + 4, "\x00\x08", 2);
	write_at(file, 1024 + 56, "\x53\xef", 2);
	write_at(file, 1024 + 104, uuid, 16);
}

static struct legs_finding find(struct legs_probe probe)
{
	struct legs_finding finding;

	strcpy(probe.device, "8:1");
	strcpy(probe.leg_in_use, "8:0");
	probe.length_sectors = SECTORS;
	probe.is_unused = true;
	legs_probe_all(&probe, 1, &finding);
	disk_work_finish(); /* the worker would not see what changes here */
	assert_true(finding.works);
	return finding;
}

static void a_spare_must_be_empty_and_unused(void **state)
{
	const struct legs_probe spare = {.is_spare = true};

	(void)state;
	assert_int_equal(find(spare).obstacle, OBSTACLE_NONE);
	assert_false(find(spare).has_data);
	is_busy = true;
	assert_int_equal(find(spare).obstacle, OBSTACLE_BUSY);
	is_busy = false;
	write_at(DISK, 8192, "x", 1);
	assert_int_equal(find(spare).obstacle, OBSTACLE_DATA);
	assert_true(find(spare).has_data);
}

static void only_a_leg_is_known_by_the_mirrors_uuid(void **state)
{
	(void)state;
	format(LEG, "0123456789abcdef");
	format(DISK, "0123456789abcdeF");
	assert_int_equal(find((struct legs_probe){0}).obstacle, OBSTACLE_DATA);
	assert_int_equal(find((struct legs_probe){.digest = LEG_DISK_NOT_READ}).obstacle,
			 OBSTACLE_DATA);
	format(DISK, "0123456789abcdef");
	assert_int_equal(find((struct legs_probe){0}).obstacle, OBSTACLE_NONE);
	assert_int_equal(find((struct legs_probe){.is_spare = true}).obstacle, OBSTACLE_DATA);
}

static void a_former_leg_is_free_until_somebody_writes_to_it(void **state)
{
	struct legs_finding first;

	(void)state;
	write_at(DISK, 8192, "x", 1);
	first = find((struct legs_probe){.digest = LEG_DISK_NOT_READ});
	assert_int_equal(first.obstacle, OBSTACLE_NONE);
	assert_int_equal(find((struct legs_probe){.digest = first.digest}).obstacle, OBSTACLE_NONE);
	write_at(DISK, 8192, "y", 1);
	assert_int_equal(find((struct legs_probe){.digest = first.digest}).obstacle, OBSTACLE_DATA);
}

static void a_log_device_without_the_log_must_be_empty(void **state)
{
	const struct legs_probe log = {.log_of = "mirror-1"};

	(void)state;
	assert_int_equal(find(log).obstacle, OBSTACLE_NONE);
	write_at(DISK, 500000, "x", 1);
	assert_int_equal(find(log).obstacle, OBSTACLE_DATA);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_spare_must_be_empty_and_unused, make_disks,
						remove_disks),
		cmocka_unit_test_setup_teardown(only_a_leg_is_known_by_the_mirrors_uuid, make_disks,
						remove_disks),
		cmocka_unit_test_setup_teardown(a_former_leg_is_free_until_somebody_writes_to_it,
						make_disks, remove_disks),
		cmocka_unit_test_setup_teardown(a_log_device_without_the_log_must_be_empty,
						make_disks, remove_disks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
