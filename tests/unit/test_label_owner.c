/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whose mirror a label describes, which mirror a word means, and which of two commands gets a name. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "daemons/shared/disks/disk_medium.h"
#include "daemons/shared/files/name_claim.h"
#include "daemons/shared/start/labelled_list.h"
#include "tests/unit/fake_sysfs.h"

#define FIRST  "label.00000000000000000000000000000001"
#define SECOND "label.00000000000000000000000000000002"

static const struct label_cluster ours = {.name = "alpha", .nodes = "1234"};

/* As an older version writes it: without the nodes. */
static struct label_record make_record(void)
{
	return (struct label_record){.cluster = "alpha",
				     .shape.count = 2,
				     .members = {{.id = FIRST}, {.id = SECOND}},
				     .options = "size=reserve"};
}

static void a_name_is_not_enough(void **state)
{
	struct label_record record = make_record();

	(void)state;
	assert_int_equal(label_find_owner(&record, &ours, false, true), LABEL_OWN);
	assert_int_equal(label_find_owner(&record, &ours, false, false), LABEL_OTHER_DEVICE);
	label_set_owner(&record, &(struct label_cluster){.name = "alpha", .nodes = "12345"});
	assert_int_equal(label_find_owner(&record, &ours, false, true), LABEL_OTHER_NODES);
	assert_int_equal(label_find_owner(&record, &ours, true, false), LABEL_OWN);
	label_set_owner(&record, &ours);
	assert_string_equal(record.options, "size=reserve nodes=1234");
	assert_int_equal(label_find_owner(&record, &ours, false, true), LABEL_OWN);
	strcpy(record.members[0].id, "naa.1");
	assert_int_equal(label_find_owner(&record, &ours, false, true), LABEL_UNLABELLED_DISK);
	label_set_owner(&record, &(struct label_cluster){.name = "beta"});
	assert_int_equal(label_find_owner(&record, &ours, true, true), LABEL_OTHER_CLUSTER);
}

static void the_same_owner_needs_no_new_record(void **state)
{
	struct label_record record = make_record();

	(void)state;
	label_set_owner(&record, &ours);
	label_set_owner(&record, &ours);
	assert_int_equal(record.options_serial, 1);
}

static void a_label_must_be_written_for_its_device(void **state)
{
	const struct label_header plain = {.id = FIRST};
	const struct label_header on_lun = {.id = FIRST, .hardware_id = "naa.1"};
	const struct label_header on_volume = {.id = FIRST, .hardware_id = "lvm.a"};

	(void)state;
	assert_true(label_fits_device(&plain, "", LABEL_ON_DISK));
	assert_true(label_fits_device(&on_lun, "naa.1", LABEL_ON_DISK));
	assert_true(label_fits_device(&on_volume, "lvm.a", LABEL_ON_VOLUME));
	assert_false(label_fits_device(&plain, "", LABEL_ON_VOLUME));
	assert_false(label_fits_device(&plain, "lvm.a", LABEL_ON_VOLUME));
	assert_false(label_fits_device(&plain, "naa.1", LABEL_ON_DISK));
	assert_false(label_fits_device(&on_lun, "naa.1", LABEL_ON_REMOVABLE));
}

static void a_device_is_like_what_it_is_built_on(void **state)
{
	(void)state;
	fake_sysfs_disk("8:0", "naa.1");
	fake_sysfs_map("254:0", "mpatha", "mpath-31");
	fake_sysfs_write("sys/254:0/slaves/sda/removable", "0");
	fake_sysfs_map("254:1", "vg-guest", "LVM-abc");
	fake_sysfs_map("254:2", "secret", "CRYPT-LUKS2-1");
	fake_sysfs_write("sys/254:2/slaves/loop0/size", "1");
	fake_sysfs_map("254:3", "vg-stick", "LVM-def");
	fake_sysfs_write("sys/254:3/slaves/sdb/removable", "1");
	fake_sysfs_write("loop1/loop1p1/partition", "1");
	assert_int_equal(symlink("../loop1/loop1p1", "sys/259:0"), 0);

	assert_int_equal(disk_medium_of("sys", "8:0"), LABEL_ON_DISK);
	assert_int_equal(disk_medium_of("sys", "254:0"), LABEL_ON_DISK);
	assert_int_equal(disk_medium_of("sys", "254:1"), LABEL_ON_VOLUME);
	assert_int_equal(disk_medium_of("sys", "254:2"), LABEL_ON_VOLUME);
	assert_int_equal(disk_medium_of("sys", "254:3"), LABEL_ON_REMOVABLE);
	assert_int_equal(disk_medium_of("sys", "259:0"), LABEL_ON_VOLUME);
}

static void a_mirror_of_this_cluster_wins(void **state)
{
	struct labelled_mirror mirrors[] = {
		{.name = "data", .uuid = "1-data", .is_on_disks = true, .owner = LABEL_OTHER_NODES},
		{.name = "data", .uuid = "2-data", .is_remembered = true},
		{.name = "trap", .uuid = "data", .is_on_disks = true, .owner = LABEL_OTHER_CLUSTER},
	};
	const struct labelled_list list = {.mirrors = mirrors, .count = ARRAY_SIZE(mirrors)};
	char reason[LABELLED_REASON_SIZE];

	(void)state;
	assert_ptr_equal(labelled_list_find(&list, "data", reason), &mirrors[1]);
	assert_ptr_equal(labelled_list_find(&list, "1-data", reason), &mirrors[0]);
	assert_true(labelled_list_has(&list, "data"));
	assert_false(labelled_list_has(&list, "trap"));
	mirrors[0] = mirrors[1];
	assert_null(labelled_list_find(&list, "/dev/mapper/data", reason));
	assert_non_null(strstr(reason, "several mirrors"));
}

/* Each directory stands for a node. */
static bool check_on_both(const char *uuid)
{
	bool first = name_claim_check("sys", "data", uuid);

	return name_claim_check("udev", "data", uuid) && first;
}

static void the_first_check_gets_the_name(void **state)
{
	int first, second;

	(void)state;
	fake_sysfs_write("udev/any", "");
	fake_sysfs_write("sys/any", "");
	first = name_claim_announce("sys", "data", "1-data");
	second = name_claim_announce("udev", "data", "2-data");
	assert_true(first >= 0 && second >= 0);
	assert_int_equal(name_claim_announce("sys", "data", "3-data"), -EBUSY);
	assert_true(check_on_both("2-data"));
	assert_true(check_on_both("2-data"));
	assert_false(check_on_both("1-data"));
	close(second);
	assert_true(check_on_both("1-data"));
	close(first);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_name_is_not_enough),
		cmocka_unit_test(the_same_owner_needs_no_new_record),
		cmocka_unit_test(a_label_must_be_written_for_its_device),
		cmocka_unit_test_setup_teardown(a_device_is_like_what_it_is_built_on,
						fake_sysfs_make, fake_sysfs_remove),
		cmocka_unit_test(a_mirror_of_this_cluster_wins),
		cmocka_unit_test_setup_teardown(the_first_check_gets_the_name, fake_sysfs_make,
						fake_sysfs_remove),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
