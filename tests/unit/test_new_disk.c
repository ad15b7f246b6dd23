/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a node finds the disk that was named on another one. The contents of a device are in the file data/MAJOR:MINOR. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/disks/new_disk.h"
#include "tests/unit/fake_sysfs.h"

#define WWID  "naa.60014050000000000000000000000001"
#define TOKEN 77

int device_node_open(const char *directory, unsigned major_number, unsigned minor_number, int flags)
{
	char path[64];

	(void)directory;
	(void)snprintf(path, sizeof(path), "data/%u:%u", major_number, minor_number);
	return open(path, flags & ~O_DIRECT);
}

bool device_node_parse(const char *text, unsigned *major_number, unsigned *minor_number)
{
	return sscanf(text, "%u:%u", major_number, minor_number) == 2;
}

static void put(const char *number, const char *name, const char *text)
{
	char path[128];

	(void)snprintf(path, sizeof(path), "sys/%s/%s", number, name);
	fake_sysfs_write(path, text);
}

static void fill(const char *number, const char *sectors, uint64_t token)
{
	uint8_t block[NEW_DISK_BLOCK_BYTES];
	char path[64];
	int descriptor;

	put(number, "size", sectors);
	(void)snprintf(path, sizeof(path), "data/%s", number);
	fake_sysfs_write(path, "");
	new_disk_token_encode(&(struct new_disk_token){.value = token}, block);
	descriptor = open(path, O_WRONLY | O_CLOEXEC);
	assert_int_equal(write(descriptor, block, sizeof(block)), sizeof(block));
	close(descriptor);
}

static void stack(const char *upper, const char *lower)
{
	char name[64];

	(void)snprintf(name, sizeof(name), "holders/%s/dev", upper);
	put(lower, name, upper);
	(void)snprintf(name, sizeof(name), "slaves/%s/dev", lower);
	put(upper, name, lower);
}

static const char *find(const char *id, uint64_t token)
{
	static char number[DISK_NUMBER_SIZE];
	struct new_disk disk = {.sectors = 2048, .token = token};

	(void)snprintf(disk.id, sizeof(disk.id), "%s", id);
	disk_work_finish(); /* each test has another working directory */
	return new_disk_find(&FAKE_ROOTS, &disk, number) ? number : "";
}

static void only_the_token_proves_it(void **state)
{
	(void)state;
	fake_sysfs_disk("8:0", WWID);
	fill("8:0", "2048", TOKEN + 1);
	assert_string_equal(find(WWID, 0), "8:0");
	assert_string_equal(find(WWID, TOKEN), "");
	fake_sysfs_disk("8:16", "");
	fill("8:16", "2048", TOKEN);
	assert_string_equal(find(WWID, TOKEN), "8:16");
	assert_string_equal(find("", TOKEN), "8:16");
	assert_string_equal(find("", 0), "");
}

static void an_identity_that_each_node_assigns_counts_only_with_the_token(void **state)
{
	(void)state;
	fake_sysfs_map("253:0", "disk", "disk-1");
	fill("253:0", "4096", TOKEN);
	assert_string_equal(find("dm.disk-1", 0), "");
	assert_string_equal(find("dm.disk-1", TOKEN), "253:0");
}

static void the_topmost_device_is_taken(void **state)
{
	(void)state;
	fake_sysfs_disk("8:0", "");
	fake_sysfs_map("253:0", "alias", "");
	fill("8:0", "2048", TOKEN);
	fill("253:0", "2048", TOKEN);
	stack("253:0", "8:0");
	assert_string_equal(find("", TOKEN), "253:0");
	/* A map of a part of it is a user. */
	fill("253:0", "1024", TOKEN);
	assert_string_equal(find("", TOKEN), "8:0");
}

static void a_mirror_is_not_taken_for_its_leg(void **state)
{
	(void)state;
	for (int i = 0; i < 100; i++) {
		char number[DISK_NUMBER_SIZE];

		(void)snprintf(number, sizeof(number), "253:%d", i);
		fake_sysfs_map(number, "mirror", "");
		fill(number, "2048", TOKEN);
	}
	fake_sysfs_disk("8:0", "");
	fill("8:0", "2048", TOKEN);
	stack("253:7", "8:0");
	stack("253:7", "8:16");
	assert_string_equal(find("", TOKEN), "8:0");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(only_the_token_proves_it, fake_sysfs_make,
						fake_sysfs_remove),
		cmocka_unit_test_setup_teardown(
			an_identity_that_each_node_assigns_counts_only_with_the_token,
			fake_sysfs_make, fake_sysfs_remove),
		cmocka_unit_test_setup_teardown(the_topmost_device_is_taken, fake_sysfs_make,
						fake_sysfs_remove),
		cmocka_unit_test_setup_teardown(a_mirror_is_not_taken_for_its_leg, fake_sysfs_make,
						fake_sysfs_remove),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
