/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Table lines, and what is refused before a kernel or a daemon would refuse it. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/clogctl/tables/block_device.h"
#include "daemons/clogctl/tables/table_line.h"
#include "tests/unit/clogctl_samples.h"

#define MIB (1ULL << 20)
#define DEVICE(name, mib, id)                                      \
	{                                                          \
		.path = (name), .bytes = (mib)*MIB, .number = (id) \
	}

static struct table_request good_request(void)
{
	return (struct table_request){
		.uuid = "mirror-1",
		.legs = {DEVICE("/dev/a", 64, 1), DEVICE("/dev/b", 65, 2)},
		.leg_count = 2,
		.log = DEVICE("/dev/log", 4, 3),
		.region_size_sectors = 1024,
	};
}

static void assert_line(const struct table_request *request, const char *expected)
{
	char line[TABLE_LINE_SIZE];
	char reason[512] = "";

	if (table_line(request, line, sizeof(line), reason, sizeof(reason)))
		fail_msg("refused: %s", reason);
	assert_string_equal(line, expected);
}

static void assert_refused(const struct table_request *request, const char *why)
{
	char line[TABLE_LINE_SIZE];
	char reason[512] = "";

	assert_int_equal(table_line(request, line, sizeof(line), reason, sizeof(reason)), -EINVAL);
	assert_says(reason, why);
}

static void words_are_counted_and_the_smallest_leg_decides(void **state)
{
	struct table_request request = good_request();

	(void)state;
	assert_line(&request, "0 131072 mirror userspace 4 mirror-1 clustered-disk /dev/log 1024 2 "
			      "/dev/a 0 /dev/b 0 1 handle_errors");
	request.log.path = NULL;
	assert_line(&request, "0 131072 mirror userspace 3 mirror-1 clustered-core 1024 2 "
			      "/dev/a 0 /dev/b 0 1 handle_errors");
	request.sync = LOG_SYNC_NONE;
	request.integrated_flush = true;
	request.size_sectors = 65537;
	assert_line(&request, "0 65537 mirror userspace 5 mirror-1 integrated_flush clustered-core "
			      "1024 nosync 2 /dev/a 0 /dev/b 0 1 handle_errors");
	request = good_request();
	request.sync = LOG_SYNC_FORCE;
	request.block_on_error = true;
	request.devices_id = 77;
	request.legs[2] = (struct table_device)DEVICE("/dev/c", 70, 4);
	request.leg_count = 3;
	assert_line(&request,
		    "0 131072 mirror userspace 7 mirror-1 clustered-disk /dev/log 1024 "
		    "sync block_on_error devices:77 3 /dev/a 0 /dev/b 0 /dev/c 0 1 handle_errors");
	request.sync = LOG_SYNC_DEFAULT;
	request.block_on_error = false;
	request.first_leg = 1;
	assert_line(&request, "0 131072 mirror userspace 6 mirror-1 clustered-disk /dev/log 1024 "
			      "devices:77 first:2 3 /dev/a 0 /dev/b 0 /dev/c 0 1 handle_errors");
	request = good_request();
	request.keeps_marks = true;
	assert_line(&request, "0 131072 mirror clogd 4 mirror-1 clustered-disk /dev/log 1024 2 "
			      "/dev/a 0 /dev/b 0 1 handle_errors");
}

static void spares_are_named_by_number(void **state)
{
	struct table_request request = good_request();

	(void)state;
	request.devices_id = 5;
	request.spares[0] = (struct table_device)DEVICE("/dev/c", 70, makedev(254, 9));
	request.spare_count = 1;
	assert_line(&request, "0 131072 mirror userspace 6 mirror-1 clustered-disk /dev/log 1024 "
			      "devices:5 spare:254:9 2 /dev/a 0 /dev/b 0 1 handle_errors");
	request.devices_id = 0;
	assert_refused(&request, "where the legs have a number");
	request.devices_id = 5;
	request.spares[0].bytes = 63 * MIB;
	assert_refused(&request, "spare /dev/c has 129024 sectors, and the mirror 131072");
	request.spares[0] = request.legs[1];
	assert_refused(&request, "are the same device");
}

static void names_are_checked(void **state)
{
	struct table_request request = good_request();
	char uuid[TABLE_UUID_MAX + 2];

	(void)state;
	request.uuid = NULL;
	assert_refused(&request, "1 to 128 characters");
	request.uuid = "";
	assert_refused(&request, "1 to 128 characters");
	request.uuid = "two words";
	assert_refused(&request, "'two words' contains blanks");
	request.uuid = "esc\033[31m";
	assert_refused(&request, "control character");
	memset(uuid, 'u', sizeof(uuid));
	uuid[TABLE_UUID_MAX + 1] = '\0';
	request.uuid = uuid;
	assert_refused(&request, "1 to 128 characters");
	uuid[TABLE_UUID_MAX] = '\0';
	assert_true(request.uuid == uuid);
	request.legs[1].path = "/dev/my disk";
	assert_refused(&request, "'/dev/my disk' contains blanks");
	request = good_request();
	request.log.path = "/dev/my log";
	assert_refused(&request, "'/dev/my log' contains blanks");
	request = good_request();
	request.leg_count = 1;
	assert_refused(&request, "a mirror has 2 to 9 legs, not 1");
}

/* Its own rules: a backslash goes, and what it quotes stays; a blank is what one is in Latin-1. */
static void a_line_is_read_by_the_kernel_as_it_was_meant(void **state)
{
	static const char *const cut[] = {"voil\303\240", "\305\240koda", "a\240b"};
	struct table_request request = good_request();

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(cut); i++) {
		request = good_request();
		request.uuid = cut[i];
		assert_refused(&request, "which the kernel takes for a blank");
		request = good_request();
		request.legs[0].path = cut[i];
		assert_refused(&request, "use another name of the device");
	}
	request = good_request();
	request.uuid = "back\\slash";
	assert_refused(&request, "contains a backslash, which the kernel removes");
	request.uuid = "gr\303\266\303\237e";
	request.legs[0].path = "/dev/disk/by-label/leg\\x20a";
	request.log.path = "/dev/disk/by-label/the\\x20log";
	assert_line(&request, "0 131072 mirror userspace 4 gr\303\266\303\237e clustered-disk "
			      "/dev/disk/by-label/the\\\\x20log 1024 2 "
			      "/dev/disk/by-label/leg\\\\x20a 0 /dev/b 0 1 handle_errors");
}

static void one_device_is_used_once(void **state)
{
	struct table_request request = good_request();

	(void)state;
	request.legs[1].number = 1;
	assert_refused(&request, "/dev/a and /dev/b are the same device");
	request = good_request();
	request.log.number = 2;
	assert_refused(&request, "/dev/b is a leg and cannot hold the log as well");
}

static void a_disk_and_a_part_of_it_are_not_two_devices(void **state)
{
	struct table_request request = good_request();

	(void)state;
	request.legs[1].below[0] = 9;
	request.legs[1].below[1] = 1;
	request.legs[1].below_count = 2;
	assert_refused(&request, "/dev/b is on /dev/a");
	request = good_request();
	request.legs[0].below[0] = 2;
	request.legs[0].below_count = 1;
	assert_refused(&request, "/dev/a is on /dev/b");
	request = good_request();
	request.log.below[0] = 2;
	request.log.below_count = 1;
	assert_refused(&request, "/dev/log is on /dev/b");
	/* Two parts of one disk are. */
	request = good_request();
	request.legs[0].below[0] = request.legs[1].below[0] = request.log.below[0] = 9;
	request.legs[0].below_count = request.legs[1].below_count = request.log.below_count = 1;
	assert_line(&request, "0 131072 mirror userspace 4 mirror-1 clustered-disk /dev/log 1024 2 "
			      "/dev/a 0 /dev/b 0 1 handle_errors");
}

static void make_link(const char *root, const char *from, const char *to)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s", root, from);
	assert_int_equal(symlink(to, path), 0);
}

static void make_file(const char *root, const char *name, const char *text)
{
	char path[PATH_MAX];
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s/%s", root, name);
	file = fopen(path, "w");
	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

static void make_directories(const char *root, const char *const *names, size_t count)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < count; i++) {
		(void)snprintf(path, sizeof(path), "%s/%s", root, names[i]);
		assert_int_equal(mkdir(path, 0700), 0);
	}
}

/* A volume 253:0 on the partition 8:1 of the disk 8:0, as sysfs shows them. */
static void what_a_device_lies_on_is_found(void **state)
{
	static const char *const directories[] = {
		"dev", "dev/block", "sda", "sda/slaves", "sda/sda1", "dm-0", "dm-0/slaves"};
	char root[] = "/tmp/clogd-sysfs-XXXXXX";
	struct table_device device = {.path = "/dev/vg/leg"};
	char command[64];

	(void)state;
	assert_non_null(mkdtemp(root));
	make_directories(root, directories, ARRAY_SIZE(directories));
	make_file(root, "sda/dev", "8:0\n");
	make_file(root, "sda/sda1/dev", "8:1\n");
	make_file(root, "sda/sda1/partition", "1\n");
	make_file(root, "dm-0/dev", "253:0\n");
	make_link(root, "dev/block/8:0", "../../sda");
	make_link(root, "dev/block/8:1", "../../sda/sda1");
	make_link(root, "dev/block/253:0", "../../dm-0");
	make_link(root, "dm-0/slaves/sda1", "../../sda/sda1");
	block_device_find_below(root, makedev(253, 0), &device);
	assert_int_equal(device.below_count, 2);
	assert_int_equal(device.below[0], makedev(8, 1));
	assert_int_equal(device.below[1], makedev(8, 0));
	(void)snprintf(command, sizeof(command), "rm -r %s", root);
	assert_int_equal(system(command), 0);
}

static void sizes_are_checked(void **state)
{
	struct table_request request = good_request();

	(void)state;
	request.legs[1].bytes = 511;
	assert_refused(&request, "/dev/b has no sectors");
	request = good_request();
	request.size_sectors = 131073;
	assert_refused(&request, "a size of 131073 sectors is more than /dev/a has: 131072");
	request = good_request();
	request.region_size_sectors = 1000;
	assert_refused(&request, "1000 is not a power of two of at least 2 sectors");
	request.region_size_sectors = 1;
	assert_refused(&request, "at least 2 sectors");
	request.region_size_sectors = 4;
	request.legs[1].block_bytes = 4096;
	assert_refused(&request, "region size 4 is below a block of /dev/b: 8 sectors");
	request.legs[1].block_bytes = 512;
	request.region_size_sectors = 262144;
	assert_refused(&request, "above the length of the mirror");
	request.region_size_sectors = 1ULL << 33;
	assert_refused(&request, "below 2^32");
	request = good_request();
	request.legs[0].bytes = request.legs[1].bytes = 1ULL << 60;
	assert_refused(&request, "choose a larger region size");
}

static void the_log_must_fit_its_device(void **state)
{
	struct table_request request = good_request();

	(void)state;
	/* The header and 24,576 bits fill a block of 4 KiB; 131,072 sectors are 16,384 regions of 8. */
	request.region_size_sectors = 8;
	request.log.bytes = 4096;
	assert_line(&request, "0 131072 mirror userspace 4 mirror-1 clustered-disk /dev/log 8 2 "
			      "/dev/a 0 /dev/b 0 1 handle_errors");
	request.log.bytes = 4095;
	assert_refused(&request, "/dev/log has 4095 bytes; 16384 regions need 4096");
	request.log.path = NULL;
	request.log.bytes = 0;
	assert_line(&request, "0 131072 mirror userspace 3 mirror-1 clustered-core 8 2 "
			      "/dev/a 0 /dev/b 0 1 handle_errors");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(words_are_counted_and_the_smallest_leg_decides),
		cmocka_unit_test(spares_are_named_by_number),
		cmocka_unit_test(names_are_checked),
		cmocka_unit_test(a_line_is_read_by_the_kernel_as_it_was_meant),
		cmocka_unit_test(one_device_is_used_once),
		cmocka_unit_test(a_disk_and_a_part_of_it_are_not_two_devices),
		cmocka_unit_test(what_a_device_lies_on_is_found),
		cmocka_unit_test(sizes_are_checked),
		cmocka_unit_test(the_log_must_fit_its_device),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
