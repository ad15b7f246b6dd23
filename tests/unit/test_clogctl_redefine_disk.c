/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which disk may take the place of a leg or of the log device. Files stand for disks. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/label/claim.h"
#include "common/disklog.h"
#include "daemons/clogctl/disks/disk_token.h"
#include "daemons/clogctl/redefine/redefine_disk.h"
#include "daemons/clogctl/tables/block_device.h"
#include "daemons/shared/device_node.h"
#include "tests/unit/clogctl_samples.h"

#define TABLE                                                                                \
	"userspace 7 uuid-m clustered-disk 253:9 1024 block_on_error devices:5 spare:253:3 " \
	"2 253:1 0 253:2 0 1 handle_errors"
#define SECTORS 131072 /* of the mirror */

static struct table_device disk; /* what is said of the next one */
static enum redefine_overwrite overwrite;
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

int device_node_open(const char *directory, unsigned major_number, unsigned minor_number, int flags)
{
	(void)directory;
	(void)major_number;
	(void)minor_number;
	return open("/dev/null", flags);
}

bool device_node_parse(const char *text, unsigned *major_number, unsigned *minor_number)
{
	return sscanf(text, "%u:%u", major_number, minor_number) == 2;
}

static struct defined_mirror mirror = {
	.uuid = "uuid-m",
	.shape = {.devices_id = 5,
		  .count = 3,
		  .spares = 1,
		  .has_log = true,
		  .size_sectors = SECTORS},
	.disks.numbers = {"253:1", "253:2", "253:3", [LEGS_LOG_PLACE] = "253:9"},
};

static bool is_accepted(uint8_t place, const char *path, char reason[REDEFINE_REASON_SIZE])
{
	struct guard guard = {0};
	struct redefine_plan plan;
	bool is_well;

	assert_int_equal(mirror_line_parse(TABLE, &mirror.line), 0);
	mirror.shape.sector_bytes = sector_bytes;
	redefine_plan_keep(&plan, &mirror.shape, (struct mirror_switches){0});
	plan.redefinition.sources[place] = DISK_IS_NEW;
	plan.paths[place] = path;
	is_well = redefine_disk_check(&mirror, &plan, place, overwrite, &guard);
	memcpy(reason, is_well ? guard.losses : plan.reason, REDEFINE_REASON_SIZE);
	return is_well && !*guard.losses;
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
	static const uint8_t places[] = {0, 1, LEGS_LOG_PLACE};
	char path[32];
	char reason[REDEFINE_REASON_SIZE];
	int descriptor = make_file(path);

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		write_log(descriptor, "uuid-other");
		assert_false(is_accepted(places[i], path, reason));
		assert_says(reason, "has the log of another mirror");
		/* This one's, from before. */
		write_log(descriptor, "uuid-m");
		assert_true(is_accepted(places[i], path, reason));
		assert_int_equal(pwrite(descriptor, "SWAPSPACE2", 10, 4086), 10);
		assert_int_equal(pwrite(descriptor, "\1\0\0\0\377\0\0\0", 8, 1024), 8);
		assert_false(is_accepted(places[i], path, reason));
		assert_says(reason, "is not empty");
		assert_int_equal(pwrite(descriptor, "----------", 10, 4086), 10);
	}
	close(descriptor);
	(void)unlink(path);
}

static void data_without_a_signature_is_refused(void **state)
{
	uint8_t block[DISK_CLAIM_BYTES];
	char path[32];
	char reason[REDEFINE_REASON_SIZE];
	int descriptor = make_file(path);

	(void)state;
	/* The command of an earlier release has waited there for the other nodes. */
	assert_int_equal(pwrite(descriptor, "\x67\x6c\x2d\x64\x67\x6f\x6c\x63\3", 9, 8192), 9);
	assert_true(is_accepted(1, path, reason));
	assert_int_equal(pwrite(descriptor, "x", 1, 20000), 1);
	assert_false(is_accepted(1, path, reason));
	assert_says(reason, "data without a signature");
	/* A claim that a killed command has left is no data. */
	disk_claim_encode(&(struct disk_claim){.id = 1}, block);
	assert_int_equal(pwrite(descriptor, block, sizeof(block), 16384), sizeof(block));
	assert_true(is_accepted(1, path, reason));
	assert_int_equal(pwrite(descriptor, "x", 1, 20000), 1);
	assert_false(is_accepted(1, path, reason));
	overwrite = OVERWRITE_UNKNOWN_DATA;
	assert_true(is_accepted(1, path, reason));
	write_log(descriptor, "uuid-other");
	assert_false(is_accepted(1, path, reason));
	overwrite = OVERWRITE_NOTHING;
	close(descriptor);
	(void)unlink(path);
}

static void a_leg_with_larger_sectors_is_refused(void **state)
{
	char path[32];
	char reason[REDEFINE_REASON_SIZE];
	int descriptor = make_file(path);

	(void)state;
	disk.block_bytes = 4096;
	assert_false(is_accepted(1, path, reason));
	assert_says(reason, "has sectors of 4096 bytes, and the mirror of 512");
	assert_true(is_accepted(LEGS_LOG_PLACE, path, reason));
	sector_bytes = 4096;
	assert_true(is_accepted(1, path, reason));
	disk.block_bytes = 512;
	assert_true(is_accepted(1, path, reason));
	sector_bytes = 512;
	close(descriptor);
	(void)unlink(path);
}

static void it_must_be_large_enough(void **state)
{
	char path[32];
	char reason[REDEFINE_REASON_SIZE];
	int descriptor = make_file(path);

	(void)state;
	disk.bytes = (uint64_t)SECTORS * 512 - 512;
	assert_false(is_accepted(1, path, reason));
	assert_says(reason, "has 131071 sectors, and the mirror 131072");
	assert_true(is_accepted(LEGS_LOG_PLACE, path, reason));
	disk.bytes = 4096;
	assert_true(is_accepted(LEGS_LOG_PLACE, path, reason));
	disk.bytes = 3584;
	assert_false(is_accepted(LEGS_LOG_PLACE, path, reason));
	assert_says(reason, "has 3584 bytes, and the log needs 4096");
	close(descriptor);
	(void)unlink(path);
}

static void the_mirrors_own_disks_are_refused(void **state)
{
	char path[32];
	char reason[REDEFINE_REASON_SIZE];
	int descriptor = make_file(path);

	(void)state;
	disk.number = 253 << 8 | 2;
	assert_false(is_accepted(LEGS_LOG_PLACE, path, reason));
	assert_says(reason, "is leg 2 of this mirror");
	assert_true(is_accepted(1, path, reason));
	disk.number = 253 << 8 | 3;
	assert_false(is_accepted(LEGS_LOG_PLACE, path, reason));
	assert_says(reason, "is a spare of this mirror");
	disk.number = 253 << 8 | 9;
	assert_false(is_accepted(1, path, reason));
	assert_false(is_accepted(LEGS_LOG_PLACE, path, reason));
	assert_says(reason, "has the log of this mirror");
	close(descriptor);
	(void)unlink(path);
}

static void a_token_is_shared_and_withdrawn(void **state)
{
	struct new_disk first = {0};
	struct new_disk second;
	struct disk_token tokens[2];
	char reason[REDEFINE_REASON_SIZE];
	char start[5] = "";
	int descriptor = make_file(first.path);

	(void)state;
	second = first;
	assert_int_equal(pwrite(descriptor, "left", 4, 0), 4);
	assert_int_equal(disk_token_write(&tokens[0], &first, redefine_disk_purpose(&mirror)), 0);
	assert_true(is_accepted(1, first.path, reason));
	assert_int_equal(disk_token_write(&tokens[1], &second, redefine_disk_purpose(&mirror)), 0);
	assert_true(first.token && first.token == second.token);
	disk_token_withdraw(&tokens[1]);
	assert_false(disk_token_is_lost(&tokens[0]));
	disk_token_withdraw(&tokens[0]);
	assert_true(disk_token_is_lost(&tokens[1]));
	assert_int_equal(pread(descriptor, start, 4, 0), 4);
	assert_string_equal(start, "left");

	/* Two mirrors must not take one disk at the same time, except as a spare. */
	assert_int_equal(disk_token_write(&tokens[0], &first, 77), 0);
	assert_false(is_accepted(1, first.path, reason));
	assert_says(reason, "was just named for another mirror");
	assert_true(is_accepted(2, first.path, reason));
	/* What was written since is not overwritten. */
	assert_int_equal(pwrite(descriptor, "data", 4, 0), 4);
	disk_token_withdraw(&tokens[0]);
	assert_int_equal(pread(descriptor, start, 4, 0), 4);
	assert_string_equal(start, "data");
	close(descriptor);
	(void)unlink(first.path);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_disk_with_data_is_refused),
		cmocka_unit_test(data_without_a_signature_is_refused),
		cmocka_unit_test(a_leg_with_larger_sectors_is_refused),
		cmocka_unit_test(it_must_be_large_enough),
		cmocka_unit_test(the_mirrors_own_disks_are_refused),
		cmocka_unit_test(a_token_is_shared_and_withdrawn),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
