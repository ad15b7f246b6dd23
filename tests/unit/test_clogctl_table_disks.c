/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `clogctl table` finds out about a disk: where it lies, who uses it, and what is on it. Files stand for disks and for sysfs. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/clogctl/disks/disk_extent.h"
#include "daemons/clogctl/disks/disk_users.h"
#include "daemons/shared/disks/disk_probe.h"

#define MIB        (1024L * 1024L)
#define PATIENT_MS 600000

static char directory[] = "/tmp/clogd-test-XXXXXX";

/* Two paths to one disk, with partitions and a multipath map; another disk; three loop devices on one file. */
static const char SYSFS[] =
	"put() { mkdir -p $(dirname $1) && echo \"$2\" >$1; }\n"
	"device() { put $1/dev $2; put $1/size $3; ln -s $1 $2; }\n"
	"part() { device $1 $2 100; put $1/partition 1; put $1/start $3; }\n"
	"loop() { device $1 $2 8; put $1/loop/backing_file $PWD/file; put $1/loop/offset $3; }\n"
	"device sda 8:0 1000; put sda/device/wwid naa.1; part sda/sda1 8:1 0; part sda/sda2 8:2 "
	"100\n"
	"device sdb 8:16 1000; put sdb/device/wwid naa.1; part sdb/sdb2 8:18 100\n"
	"device sdc 8:32 1000; put sdc/device/wwid naa.2\n"
	"device sdd 8:48 2000; put sdd/device/wwid naa.2\n"
	"device sde 8:64 1000; device sdf 8:80 1000\n"
	"device ubda 98:0 1000; device ubdb 98:16 1000\n"
	"put ubda/serial '(null)'; put ubdb/serial '(null)'\n"
	"device dm-0 253:0 1000; put dm-0/dm/uuid mpath-31; put dm-0/dm/name mpatha\n"
	"mkdir dm-0/slaves sda/holders sdc/holders sdc/holders/md0\n"
	"ln -s ../../sda dm-0/slaves; ln -s ../../dm-0 sda/holders\n"
	"touch file; loop loop0 7:0 0; loop loop1 7:1 2048; loop loop2 7:2 4096\n"
	"put mounts '22 1 8:1 / / rw - ext4 /dev/sda1 rw\n23 22 8:2 / /srv rw - xfs /dev/sda2 "
	"rw'\n";

static int begin(void **state)
{
	(void)state;
	return !mkdtemp(directory) || chdir(directory) || system(SYSFS);
}

static int end(void **state)
{
	char command[64];

	(void)state;
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	return system(command);
}

static bool overlap(dev_t one, dev_t other)
{
	struct disk_extent extents[2];

	disk_extent_find(directory, one, &extents[0]);
	disk_extent_find(directory, other, &extents[1]);
	return disk_extents_overlap(&extents[0], &extents[1]);
}

static void two_paths_to_the_same_sectors_overlap(void **state)
{
	(void)state;
	assert_true(overlap(makedev(8, 0), makedev(8, 16)));
	assert_true(overlap(makedev(8, 2), makedev(8, 18)));
	assert_true(overlap(makedev(8, 0), makedev(8, 18)));
	assert_true(overlap(makedev(253, 0), makedev(8, 16)));
	assert_true(overlap(makedev(7, 0), makedev(7, 1)));
}

static void other_sectors_and_other_disks_do_not(void **state)
{
	(void)state;
	assert_false(overlap(makedev(8, 1), makedev(8, 2)));
	assert_false(overlap(makedev(8, 1), makedev(8, 18)));
	assert_false(overlap(makedev(8, 0), makedev(8, 32)));
	assert_false(overlap(makedev(8, 32), makedev(8, 48)));
	assert_false(overlap(makedev(8, 64), makedev(8, 80)));
	assert_false(overlap(makedev(98, 0), makedev(98, 16)));
	assert_false(overlap(makedev(7, 0), makedev(7, 2)));
}

static void mounts_and_holders_are_named(void **state)
{
	struct disk_users users;

	(void)state;
	disk_users_find(directory, "mounts", makedev(8, 2), &users);
	assert_string_equal(users.mount_point, "/srv");
	assert_int_equal(users.holder_count, 0);
	disk_users_find(directory, "mounts", makedev(8, 0), &users);
	assert_string_equal(users.mount_point, "");
	assert_true(disk_users_include(&users, "mpatha"));
	disk_users_find(directory, "mounts", makedev(8, 32), &users);
	assert_true(disk_users_include(&users, "md0"));
}

static void write_disk(const char *path, off_t at, const char *bytes, size_t size)
{
	int descriptor = open(path, O_WRONLY | O_CREAT, 0600);

	assert_int_equal(ftruncate(descriptor, 8 * MIB), 0);
	assert_int_equal(pwrite(descriptor, bytes, size, at), size);
	close(descriptor);
}

static void contents_are_found(void **state)
{
	static const char *const paths[] = {"blank", "raw", "ext", "absent"};
	struct disk_probe probes[ARRAY_SIZE(paths)];

	(void)state;
	write_disk("blank", 0, "", 1);
	write_disk("raw", MIB - 1, "x", 1);
	/* ext2's number of blocks, their size of 4 KiB, and its magic number */
	write_disk("ext", 1024 + 4, "\x00\x04", 2);
	write_disk("ext", 1024 + 24, "\x02", 1);
	write_disk("ext", 1024 + 56, "\x53\xef", 2);
	disk_probe_all(paths, ARRAY_SIZE(paths), PATIENT_MS, probes);
	assert_true(probes[0].is_blank);
	assert_false(probes[1].is_blank || probes[1].error);
	assert_string_equal(probes[1].signature.type, "");
	assert_string_equal(probes[2].signature.type, "ext2");
	assert_int_equal(probes[2].file_system_bytes, 4 * MIB);
	assert_int_equal(probes[3].error, -ENOENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_paths_to_the_same_sectors_overlap),
		cmocka_unit_test(other_sectors_and_other_disks_do_not),
		cmocka_unit_test(mounts_and_holders_are_named),
		cmocka_unit_test(contents_are_found),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
