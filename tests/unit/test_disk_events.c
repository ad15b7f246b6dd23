/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kernel's uevents say about a disk. */
#include "tests/unit/unit.h"

#include "daemons/clogd/devices/disk_events.h"

#define CLASSIFY(message) disk_events_classify(message, sizeof(message))
#define SCSI              "change@/devices/host0/0:0:0:0\0SUBSYSTEM=scsi\0"
#define MULTIPATH         "change@/devices/virtual/block/dm-0\0SUBSYSTEM=block\0"
#define NVME              "change@/devices/virtual/nvme-fabrics/ctl/nvme0\0SUBSYSTEM=nvme\0"

static void a_reset_or_the_loss_of_all_paths_may_be_a_restart(void **state)
{
	(void)state;
	assert_int_equal(CLASSIFY(SCSI "SDEV_UA=POWER_ON_RESET_OCCURRED"), DISK_EVENT_RESTART);
	assert_int_equal(CLASSIFY(MULTIPATH "DM_ACTION=PATH_FAILED\0DM_NR_VALID_PATHS=0\0SEQNUM=7"),
			 DISK_EVENT_RESTART);
	assert_int_equal(CLASSIFY(NVME "NVME_EVENT=connected"), DISK_EVENT_RESTART);
}

static void other_events_of_disks_and_paths_are_changes(void **state)
{
	(void)state;
	assert_int_equal(CLASSIFY(SCSI "SDEV_UA=REPORTED_LUNS_DATA_HAS_CHANGED"),
			 DISK_EVENT_CHANGE);
	assert_int_equal(CLASSIFY(MULTIPATH "DM_ACTION=PATH_FAILED\0DM_NR_VALID_PATHS=1"),
			 DISK_EVENT_CHANGE);
	assert_int_equal(CLASSIFY(NVME "NVME_AEN=0x040002"), DISK_EVENT_CHANGE);
}

static void all_else_is_ignored(void **state)
{
	(void)state;
	assert_int_equal(CLASSIFY("add@/devices/virtual/block/dm-0\0SUBSYSTEM=block"),
			 DISK_EVENT_NONE);
	assert_int_equal(CLASSIFY("change@/devices/virtual/net/eth0\0SUBSYSTEM=net"),
			 DISK_EVENT_NONE);
	assert_int_equal(disk_events_classify(MULTIPATH, sizeof(MULTIPATH) - 2), DISK_EVENT_NONE);
	assert_int_equal(disk_events_classify("", 0), DISK_EVENT_NONE);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_reset_or_the_loss_of_all_paths_may_be_a_restart),
		cmocka_unit_test(other_events_of_disks_and_paths_are_changes),
		cmocka_unit_test(all_else_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
