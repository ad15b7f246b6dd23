/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The identities of devices, the scan for them, and the files that tell of them. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/files/disk_set_file.h"
#include "tests/unit/fake_sysfs.h"

#define WWN    "6001405a3d1f0e2b7c9d4e5f60718293"
#define EUI    "0025385b71b07e2f"
#define NS     "8d1c7a52-3f0e-4c1b-9a77-0b5e6d2f4a10"
#define LVM_ID "Vq3dJmW0xkT5bZr8HcYp1LsGf7NaE2uKo9iDt4XeRj6MwBn0CyUh5PzSg8AvF3lQ"

static const char *id_of(enum disk_id_source source, const char *value, unsigned partition)
{
	static char id[DISK_ID_SIZE];

	disk_id_make(source, value, partition, id);
	return id;
}

static void a_lun_has_one_identity_however_it_is_attached(void **state)
{
	static const struct {
		const char *wwid, *multipath, *id;
	} luns[] = {
		{"naa." WWN, "3" WWN, "naa." WWN},
		{"naa.6001405A3D1F0E2B7C9D4E5F60718293", "3" WWN, "naa." WWN},
		{"eui." EUI, "2" EUI, "eui." EUI},
		{"eui." EUI, "eui." EUI, "eui." EUI},
		{"uuid." NS, "uuid." NS, "uuid." NS},
		{"nvme.8086-5331-4d31-00000001", "nvme.8086-5331-4d31-00000001",
		 "serial.nvme.8086-5331-4d31-00000001"},
		{"t10.IET     00010001 \\0\\0", "1IET_00010001", "t10.IET_00010001"},
	};
	char uuid[DISK_ID_SIZE];
	char part[DISK_ID_SIZE];

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(luns); i++) {
		assert_string_equal(id_of(DISK_ID_WWID, luns[i].wwid, 0), luns[i].id);
		(void)snprintf(uuid, sizeof(uuid), "mpath-%s", luns[i].multipath);
		assert_string_equal(id_of(DISK_ID_DM_UUID, uuid, 0), luns[i].id);
		(void)snprintf(part, sizeof(part), "%s/12", luns[i].id);
		assert_string_equal(id_of(DISK_ID_WWID, luns[i].wwid, 12), part);
		(void)snprintf(uuid, sizeof(uuid), "part12-mpath-%s", luns[i].multipath);
		assert_string_equal(id_of(DISK_ID_DM_UUID, uuid, 0), part);
	}
}

static void other_devices_have_kinds_of_their_own(void **state)
{
	(void)state;
	assert_string_equal(id_of(DISK_ID_DM_UUID, "LVM-" LVM_ID, 0), "lvm." LVM_ID);
	assert_string_equal(id_of(DISK_ID_DM_UUID, "LVM-" LVM_ID "-real", 0),
			    "dm.LVM-" LVM_ID "-real");
	assert_string_equal(id_of(DISK_ID_MD_UUID, NS, 1), "md." NS "/1");
	assert_string_equal(id_of(DISK_ID_SERIAL, "data/1 b", 0), "serial.data_1_b");
	assert_string_equal(id_of(DISK_ID_DM_UUID, "mpath-3par", 0), "dm.mpath-3par");
	assert_string_equal(id_of(DISK_ID_DM_UUID, "party-1", 0), "dm.party-1");
	/* The name under which it was opened is not part of it. */
	assert_string_equal(id_of(DISK_ID_DM_UUID,
				  "CRYPT-LUKS2-8d1c7a523f0e4c1b9a770b5e6d2f4a10-leg", 0),
			    "dm.CRYPT-LUKS2-8d1c7a523f0e4c1b9a770b5e6d2f4a10");
}

static void a_position_or_a_default_is_no_identity(void **state)
{
	static const struct {
		enum disk_id_source source;
		const char *value;
	} values[] = {
		{DISK_ID_WWID, "t10.ATA     QEMU HARDDISK      QM00003   "},
		{DISK_ID_WWID, "t10.Google  PersistentDisk  persistent-disk-1"},
		{DISK_ID_WWID, "naa.0000000000000000"},
		{DISK_ID_WWID, "eui.ffffffffffffffff"},
		{DISK_ID_WWID, "uuid.00000000-0000-0000-0000-000000000000"},
		{DISK_ID_SERIAL, "drive-virtio-disk1"},
		{DISK_ID_DM_UUID, "mpath-0QEMU_QEMU_HARDDISK_drive-scsi0-0-0-1"},
		{DISK_ID_DM_UUID, "part1-devnode_7:0_Wh5pYvM"},
		{DISK_ID_DM_UUID, "CRYPT-PLAIN-leg"},
		{DISK_ID_DM_UUID, "LVM-clogd0000000000000000000000000001234-clogd"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(values); i++)
		assert_string_equal(id_of(values[i].source, values[i].value, 1), "");
}

static void long_values_stay_distinct(void **state)
{
	char value[400] = "";
	char first[DISK_ID_SIZE];

	(void)state;
	memset(value, 'x', sizeof(value) - 1);
	disk_id_make(DISK_ID_SERIAL, value, 65535, first);
	assert_string_equal(strchr(first, '/'), "/65535");
	value[sizeof(value) - 2] = 'y';
	assert_string_not_equal(id_of(DISK_ID_SERIAL, value, 65535), first);
}

/* The only device of the scan with that identity; "": there is none. */
static const char *scanned(const char *id)
{
	static char number[DISK_NUMBER_SIZE];
	struct disk_scan scan;

	*number = '\0';
	disk_scan_all(&FAKE_ROOTS, &scan);
	for (size_t i = 0; i < scan.count; i++)
		if (strcmp(scan.ids[i], id) == 0) {
			assert_string_equal(number, "");
			memcpy(number, scan.numbers[i], sizeof(number));
		}
	disk_scan_free(&scan);
	return number;
}

static void a_multipath_device_is_listed_instead_of_its_paths(void **state)
{
	(void)state;
	fake_sysfs_disk("8:16", "naa." WWN);
	fake_sysfs_write("sys/8:16/sdb1/partition", "1");
	assert_int_equal(symlink("8:16/sdb1", "sys/8:17"), 0);
	fake_sysfs_write("udev/b8:16", "E:DM_MULTIPATH_DEVICE_PATH=0");
	assert_string_equal(scanned("naa." WWN), "8:16");
	assert_string_equal(scanned("naa." WWN "/1"), "8:17");

	fake_sysfs_write("udev/b8:16", "E:ID_BUS=scsi\nE:DM_MULTIPATH_DEVICE_PATH=1");
	assert_string_equal(scanned("naa." WWN), "");
	assert_string_equal(scanned("naa." WWN "/1"), "");

	fake_sysfs_disk("8:32", "naa." WWN);
	fake_sysfs_write("sys/8:32/holders/dm-3/dm/uuid", "mpath-3" WWN);
	fake_sysfs_map("254:3", "mpatha", "mpath-3" WWN);
	assert_string_equal(scanned("naa." WWN), "254:3");
	fake_sysfs_write("sys/254:3/size", "0");
	assert_string_equal(scanned("naa." WWN), "");
}

static void a_mirror_is_not_listed(void **state)
{
	(void)state;
	fake_sysfs_map("254:4", "m", "data");
	fake_sysfs_write("sys/254:4/slaves/sdb/dev", "8:16");
	assert_string_equal(scanned("dm.data"), "254:4");
	fake_sysfs_write("sys/254:4/slaves/sdc/dev", "8:32");
	assert_string_equal(scanned("dm.data"), "");
}

static void a_placeholder_is_absent_and_a_disk_without_identity_is_not(void **state)
{
	struct disk_devices disks = {0};

	(void)state;
	fake_sysfs_map("254:0", "clogd-absent-1", "LVM-clogd01-clogd");
	fake_sysfs_disk("8:0", "(null)");
	disk_scan_put(&FAKE_ROOTS, &disks, 0, "254:0");
	disk_scan_put(&FAKE_ROOTS, &disks, 1, "8:0");
	disk_scan_put(&FAKE_ROOTS, &disks, 2, "8:16");
	assert_int_equal(disks.list.absent, 0x5);
	assert_string_equal(disks.numbers[0], "");
	assert_string_equal(disks.numbers[1], "8:0");
	assert_string_equal(disks.list.ids[1], "");
}

static const char *name_of(const char *number)
{
	static char name[DISK_NAME_SIZE];

	disk_name(&FAKE_ROOTS, number, name);
	return name;
}

static void a_labelled_disk_is_named_instead_of_the_device_on_it(void **state)
{
	char uuid[DISK_ID_DM_UUID_SIZE];

	(void)state;
	disk_id_to_dm_uuid("label.0123456789abcdef0123456789abcdef/log", uuid);
	fake_sysfs_map("254:1", "m-log-01234567", uuid);
	assert_string_equal(name_of("254:1"), "");
	fake_sysfs_write("sys/254:1/slaves/cciss!c0d0/dev", "104:0");
	assert_string_equal(name_of("254:1"), "/dev/cciss/c0d0");
	fake_sysfs_map("254:2", "mpatha", "mpath-3" WWN);
	fake_sysfs_write("sys/254:2/slaves/sdb/dev", "8:16");
	assert_string_equal(name_of("254:2"), "/dev/mapper/mpatha");
	assert_string_equal(name_of("254:3"), "");
}

static void a_wwid_is_known_in_all_its_spellings(void **state)
{
	static const char *const spellings[] = {
		"naa." WWN,
		WWN,
		"3" WWN,
		"0x" WWN,
		"/dev/mapper/3" WWN,
		"/dev/disk/by-id/wwn-0x" WWN,
		"/dev/disk/by-id/scsi-3" WWN,
		"/dev/disk/by-id/dm-uuid-mpath-3" WWN,
	};
	static const char *const others[] = {"",
					     "naa.",
					     "0x",
					     "eui." WWN,
					     "2" WWN,
					     WWN "0",
					     "/dev/disk/by-id/wwn-0x" WWN "-part1"};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(spellings); i++)
		assert_true(disk_id_is_named("naa." WWN, spellings[i]));
	for (size_t i = 0; i < ARRAY_SIZE(others); i++)
		assert_false(disk_id_is_named("naa." WWN, others[i]));
	assert_false(disk_id_is_named("", ""));
}

static void a_disk_that_is_gone_is_named_as_it_was_seen(void **state)
{
	struct seen_disk disk = {"label.1", "naa." WWN, "/dev/sdb"};
	struct seen_disks seen = {0};

	(void)state;
	assert_true(disk_set_file_note_seen(&seen, &disk));
	assert_false(disk_set_file_note_seen(&seen, &disk));
	/* Disks that come and go do not push out one that is seen again and again. */
	for (int i = 0; i < 2 * DISK_PLACES; i++) {
		struct seen_disk other = {0};

		(void)snprintf(other.id, sizeof(other.id), "naa.%d", i);
		assert_true(disk_set_file_note_seen(&seen, &other));
		assert_false(disk_set_file_note_seen(&seen, &disk));
	}
	/* A device that has failed may not tell its WWID any more. */
	assert_true(disk_set_file_note_seen(&seen, &(struct seen_disk){"label.1", "", "/dev/sdc"}));
	disk = seen.disks[0];
	assert_string_equal(disk_name_text("", disk.wwid, disk.path).text,
			    "WWID naa." WWN ", last seen as /dev/sdc");
	assert_string_equal(disk_name_text("/dev/vdb", "serial.x", disk.path).text,
			    "/dev/vdb, serial.x");
}

static void publish(uint32_t devices_id)
{
	const struct disk_set set = {.shape = {devices_id, .count = 2, .size_sectors = 8},
				     .generation = 1};
	struct bytes_buffer buffer = {0};

	disk_set_save(&set, 3, &buffer);
	assert_int_equal(disk_set_file_publish("m", buffer.data, buffer.size), 0);
	bytes_free(&buffer);
}

static uint32_t former_id(void)
{
	struct disk_set set;
	uint32_t node;
	uint32_t devices_id =
		disk_set_file_load_former("m", &set, &node) ? set.shape.devices_id : 0;

	disk_set_free(&set);
	return devices_id;
}

static void the_former_set_outlasts_the_daemon(void **state)
{
	(void)state;
	publish(5);
	assert_int_equal(former_id(), 0);
	publish(6);
	publish(6);
	assert_int_equal(former_id(), 5);
	disk_set_file_withdraw_all();
	publish(6);
	assert_int_equal(former_id(), 5);
	publish(7);
	assert_int_equal(former_id(), 6);
	disk_set_file_forget_former("m");
	assert_int_equal(former_id(), 0);
}

static void a_set_is_read_only_as_it_was_written(void **state)
{
	struct disk_set_id id = {.node = 2, .id = "naa." WWN};
	struct disk_set set = {.shape = {.devices_id = 5, .count = 2, .size_sectors = 8},
			       .generation = 1,
			       .ids = &id,
			       .id_count = 1};
	struct bytes_buffer buffer = {0};
	struct disk_set read;
	uint32_t node;

	(void)state;
	disk_set_save(&set, 3, &buffer);
	assert_int_equal(disk_set_file_publish("m", buffer.data, buffer.size), 0);
	assert_true(disk_set_file_load("m", &read, &node));
	assert_int_equal(node, 3);
	assert_int_equal(disk_set_place_of(&read, id.id), 0);
	disk_set_free(&read);
	disk_set_file_withdraw_all();
	assert_false(disk_set_file_load("m", &read, &node));
	for (size_t size = 0; size < buffer.size; size++)
		assert_false(disk_set_load(buffer.data, size, &read, &node));
	buffer.data[0]++;
	assert_false(disk_set_load(buffer.data, buffer.size, &read, &node));
	bytes_free(&buffer);
}

static void paths_belong_to_one_device_set_number(void **state)
{
	const char *given[DISK_PLACES] = {"/dev/a b", "8:16", [LEGS_LOG_PLACE] = "/dev/log"};
	struct disk_paths paths;

	(void)state;
	assert_int_equal(disk_set_file_store_paths("m", 5, given), 0);
	disk_set_file_load_paths("m", 5, &paths);
	assert_string_equal(paths.paths[0], "/dev/a b");
	assert_string_equal(paths.paths[1], "");
	assert_string_equal(paths.paths[LEGS_LOG_PLACE], "/dev/log");
	disk_set_file_load_paths("m", 6, &paths);
	assert_string_equal(paths.paths[0], "");
}

#define WITH_FILES(test) cmocka_unit_test_setup_teardown(test, fake_sysfs_make, fake_sysfs_remove)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lun_has_one_identity_however_it_is_attached),
		cmocka_unit_test(other_devices_have_kinds_of_their_own),
		cmocka_unit_test(a_position_or_a_default_is_no_identity),
		cmocka_unit_test(long_values_stay_distinct),
		WITH_FILES(a_multipath_device_is_listed_instead_of_its_paths),
		WITH_FILES(a_mirror_is_not_listed),
		WITH_FILES(a_placeholder_is_absent_and_a_disk_without_identity_is_not),
		WITH_FILES(a_labelled_disk_is_named_instead_of_the_device_on_it),
		WITH_FILES(a_wwid_is_known_in_all_its_spellings),
		WITH_FILES(a_disk_that_is_gone_is_named_as_it_was_seen),
		WITH_FILES(a_set_is_read_only_as_it_was_written),
		WITH_FILES(the_former_set_outlasts_the_daemon),
		WITH_FILES(paths_belong_to_one_device_set_number),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
