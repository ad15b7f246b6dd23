/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which disk may take the place of a leg or of the log device. Files stand for disks. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/disklog.h"
#include "daemons/clogctl/commands/block_device.h"
#include "daemons/clogctl/commands/replace_disk.h"
#include "daemons/clogctl/commands/replace_offers.h"
#include "tests/unit/clogctl_samples.h"

#define TABLE                                                                                \
	"userspace 7 uuid-m clustered-disk 253:9 1024 block_on_error devices:5 spare:253:3 " \
	"2 253:1 0 253:2 0 1 handle_errors"
#define SECTORS      131072 /* of the mirror */
#define REGION_BYTES 524288

static struct table_device disk;    /* what is said of the next one */
static uint32_t sector_bytes = 512; /* of the mirror */

int block_device_look_up(const char *path, struct table_device *device)
{
	*device = disk;
	device->path = path;
	return 0;
}

void block_device_find_below(const char *sys, uint64_t number, struct table_device *device)
{
	(void)sys;
	(void)number;
	(void)device;
}

static int open_disk(size_t place, const char *path, char reason[512])
{
	struct mirror_line line;
	struct replace_disk opened = {.descriptor = -1};
	int error;

	*reason = '\0';
	assert_int_equal(mirror_line_parse(TABLE, &line), 0);
	error = replace_disk_open(path, &line, place, SECTORS, REGION_BYTES, sector_bytes, &opened,
				  reason, 512);
	if (!error)
		close(opened.descriptor);
	return error;
}

/* In the working directory: O_DIRECT is not known everywhere. */
static int make_file(char path[32])
{
	int descriptor;

	(void)snprintf(path, 32, "clogd-disk.XXXXXX");
	descriptor = mkstemp(path);
	assert_true(descriptor >= 0);
	assert_int_equal(ftruncate(descriptor, (off_t)SECTORS * 512), 0);
	disk = (struct table_device){.bytes = (uint64_t)SECTORS * 512, .block_bytes = 512};
	return descriptor;
}

static void write_log(int descriptor, const char *uuid)
{
	struct disklog_header header = {.magic = DISKLOG_MAGIC,
					.version = DISKLOG_VERSION,
					.region_count = 128,
					.devices_id = 1,
					.owner = disklog_owner(uuid)};
	uint8_t bytes[512] = {0};

	disklog_header_encode(&header, bytes);
	assert_int_equal(pwrite(descriptor, bytes, sizeof(bytes), 0), sizeof(bytes));
}

static void a_disk_with_data_is_refused(void **state)
{
	static const size_t places[] = {0, 1, REPLACE_LOG_PLACE};
	char path[32];
	char reason[512];
	int descriptor = make_file(path);

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		write_log(descriptor, "uuid-other");
		assert_int_equal(open_disk(places[i], path, reason), -EEXIST);
		assert_says(reason, "has the log of another mirror");
		/* This one's, from before. */
		write_log(descriptor, "uuid-m");
		assert_int_equal(open_disk(places[i], path, reason), 0);
		assert_int_equal(pwrite(descriptor, "SWAPSPACE2", 10, 4086), 10);
		assert_int_equal(pwrite(descriptor, "\1\0\0\0\377\0\0\0", 8, 1024), 8);
		assert_int_equal(open_disk(places[i], path, reason), -EEXIST);
		assert_says(reason, "is not empty");
		assert_int_equal(pwrite(descriptor, "----------", 10, 4086), 10);
	}
	close(descriptor);
	(void)unlink(path);
}

static void data_without_a_signature_is_refused(void **state)
{
	char path[32];
	char reason[512];
	int descriptor = make_file(path);
	struct replace_offers other = {.descriptor = descriptor, .own = {.node = 3}};

	(void)state;
	/* Another node has the command running already. */
	assert_int_equal(replace_offers_meet(&other, 2), 0);
	assert_int_equal(open_disk(1, path, reason), 0);
	assert_int_equal(pwrite(descriptor, "x", 1, 20000), 1);
	assert_int_equal(open_disk(1, path, reason), -EEXIST);
	assert_says(reason, "data without a signature. If nobody needs that: 'blkdiscard -zf");
	close(descriptor);
	(void)unlink(path);
}

static void a_leg_with_larger_sectors_is_refused(void **state)
{
	char path[32];
	char reason[512];
	int descriptor = make_file(path);

	(void)state;
	disk.block_bytes = 4096;
	assert_int_equal(open_disk(1, path, reason), -EINVAL);
	assert_says(reason, "has sectors of 4096 bytes, and the mirror of 512");
	assert_int_equal(open_disk(REPLACE_LOG_PLACE, path, reason), 0);
	sector_bytes = 4096;
	assert_int_equal(open_disk(1, path, reason), 0);
	disk.block_bytes = 512;
	assert_int_equal(open_disk(1, path, reason), 0);
	sector_bytes = 512;
	close(descriptor);
	(void)unlink(path);
}

static void it_must_be_large_enough(void **state)
{
	char path[32];
	char reason[512];
	int descriptor = make_file(path);

	(void)state;
	disk.bytes = (uint64_t)SECTORS * 512 - 512;
	assert_int_equal(open_disk(1, path, reason), -ENOSPC);
	assert_says(reason, "has 131071 sectors, and the mirror 131072");
	assert_int_equal(open_disk(REPLACE_LOG_PLACE, path, reason), 0);
	disk.bytes = 262144;
	assert_int_equal(open_disk(REPLACE_LOG_PLACE, path, reason), 0);
	disk.bytes = 262143;
	assert_int_equal(open_disk(REPLACE_LOG_PLACE, path, reason), -ENOSPC);
	assert_says(reason, "has 262143 bytes, and the log needs 262144");
	close(descriptor);
	(void)unlink(path);
}

static void the_mirrors_own_disks_are_refused(void **state)
{
	char path[32];
	char reason[512];
	int descriptor = make_file(path);

	(void)state;
	disk.number = 253 << 8 | 2;
	assert_int_equal(open_disk(REPLACE_LOG_PLACE, path, reason), -EBUSY);
	assert_says(reason, "is leg 2 of this mirror");
	assert_int_equal(open_disk(1, path, reason), 0);
	disk.number = 253 << 8 | 3;
	assert_int_equal(open_disk(REPLACE_LOG_PLACE, path, reason), -EBUSY);
	assert_says(reason, "is a spare of this mirror");
	disk.number = 253 << 8 | 9;
	assert_int_equal(open_disk(1, path, reason), -EBUSY);
	assert_int_equal(open_disk(REPLACE_LOG_PLACE, path, reason), -EBUSY);
	assert_says(reason, "has the log of this mirror");
	close(descriptor);
	(void)unlink(path);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_disk_with_data_is_refused),
		cmocka_unit_test(data_without_a_signature_is_refused),
		cmocka_unit_test(a_leg_with_larger_sectors_is_refused),
		cmocka_unit_test(it_must_be_large_enough),
		cmocka_unit_test(the_mirrors_own_disks_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
