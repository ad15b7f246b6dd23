/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finding the disks of a mirror in a scan. */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/memory.h"
#include "daemons/shared/labels/label_scan.h"

#define MIRRORS 7

static struct label_disk *add(struct label_scan *scan, int mirror, int leg)
{
	struct label_disk *disk = &scan->disks[scan->count++];

	disk->label.kind = LABEL_VALID;
	(void)snprintf(disk->number, sizeof(disk->number), "8:%zu", scan->count);
	(void)snprintf(disk->label.header.uuid, ULOG_UUID_SIZE, "u%d", mirror);
	(void)snprintf(disk->label.header.id, DISK_ID_SIZE, "label.%d", leg);
	return disk;
}

/* The mirrors u1 to u7, of which the nth has n disks. They are added in no useful order. */
static struct label_scan make_scan(void)
{
	struct label_scan scan = {.disks = memory_new(64, sizeof(*scan.disks))};

	for (int leg = MIRRORS; leg >= 1; leg--)
		for (int mirror = MIRRORS; mirror >= leg; mirror--)
			add(&scan, mirror, leg);
	return scan;
}

static void each_mirror_has_its_own_disks(void **state)
{
	struct label_scan scan = make_scan();
	const struct label_disk *twin;

	(void)state;
	label_scan_sort(&scan);
	for (size_t mirror = 0; mirror <= MIRRORS + 1; mirror++) {
		char uuid[] = {'u', (char)('0' + mirror), '\0'};
		size_t count;
		const struct label_disk *disks = label_scan_of_mirror(&scan, uuid, &count);

		assert_int_equal(count, mirror <= MIRRORS ? mirror : 0);
		for (size_t i = 0; i < count; i++)
			assert_string_equal(disks[i].label.header.uuid, uuid);
		assert_ptr_equal(label_scan_find(&scan, uuid, "label.2", &twin),
				 count >= 2 ? &disks[1] : NULL);
		assert_null(twin);
	}
	free(scan.disks);
}

static void the_original_is_found_before_its_clone(void **state)
{
	struct label_scan scan = make_scan();
	struct label_disk *clone = add(&scan, 9, 1);
	struct label_disk *original = add(&scan, 9, 1);
	const struct label_disk *twin;

	(void)state;
	(void)snprintf(original->hardware_id, DISK_ID_SIZE, "naa.6001405000000001");
	(void)snprintf(original->label.header.hardware_id, DISK_ID_SIZE, "naa.6001405000000001");
	(void)snprintf(clone->hardware_id, DISK_ID_SIZE, "naa.6001405000000002");
	clone->label = original->label;
	label_scan_sort(&scan);
	assert_false(label_disk_is_clone(label_scan_find(&scan, "u9", "label.1", &twin)));
	assert_true(twin && label_disk_is_clone(twin));
	free(scan.disks);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_mirror_has_its_own_disks),
		cmocka_unit_test(the_original_is_found_before_its_clone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
