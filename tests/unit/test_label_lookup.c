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

struct device {
	const char *id, *id_in_label;
	uint64_t generation;
	const char *cluster;
};

static void add_device(struct label_scan *scan, const struct device *device)
{
	struct label_disk *disk = add(scan, 9, 1);

	(void)snprintf(disk->hardware_id, DISK_ID_SIZE, "%s", device->id);
	(void)snprintf(disk->label.header.hardware_id, DISK_ID_SIZE, "%s", device->id_in_label);
	(void)snprintf(disk->label.record.cluster, LABEL_CLUSTER_SIZE, "%s", device->cluster);
	disk->label.record.generation = device->generation;
}

static void the_original_is_told_from_its_clone(void **state)
{
	static const struct {
		struct device original, other;
		bool is_told;
	} pairs[] = {
		{{"naa.1", "naa.1", 5, "a"}, {"naa.2", "naa.1", 5, "a"}, true},
		{{"naa.1", "naa.1", 5, "a"}, {"naa.2", "naa.1", 9, "b"}, true},
		{{"naa.1", "naa.1", 5, "a"}, {"eui.2", "naa.1", 5, "a"}, true},
		{{"naa.1", "naa.1", 5, "a"}, {"", "naa.1", 5, "a"}, true},
		{{"serial.1", "serial.1", 5, "a"}, {"serial.2", "serial.1", 5, "a"}, true},
		{{"", "", 5, "a"}, {"", "", 3, "a"}, true},
		/* The first has taken the place of the second after an array migration. */
		{{"naa.2", "naa.2", 9, "a"}, {"naa.1", "naa.1", 5, "a"}, true},
		{{"", "", 5, "a"}, {"", "", 5, "a"}, false},
		{{"", "", 5, "a"}, {"", "", 9, "b"}, false},
		{{"", "", 0, ""}, {"", "", 5, ""}, false},
		/* Two paths, and two clones. */
		{{"naa.1", "naa.1", 5, "a"}, {"naa.1", "naa.1", 3, "a"}, false},
		{{"naa.2", "naa.1", 5, "a"}, {"naa.3", "naa.1", 3, "a"}, false},
	};

	(void)state;
	for (size_t i = 0; i < 2 * sizeof(pairs) / sizeof(pairs[0]); i++) {
		struct label_scan scan = {.disks = memory_new(2, sizeof(*scan.disks))};
		const struct label_disk *original = &scan.disks[i % 2];
		const struct label_disk *other = &scan.disks[1 - i % 2];
		const struct label_disk *found;
		const struct label_disk *twin;

		add_device(&scan, i % 2 ? &pairs[i / 2].other : &pairs[i / 2].original);
		add_device(&scan, i % 2 ? &pairs[i / 2].original : &pairs[i / 2].other);
		found = label_scan_find(&scan, "u9", "label.1", &twin);
		assert_int_equal(found == original && !twin, pairs[i / 2].is_told);
		assert_int_equal(!twin, pairs[i / 2].is_told);
		assert_null(label_scan_find_original(&scan, original));
		assert_ptr_equal(label_scan_find_original(&scan, other), twin ? NULL : original);
		free(scan.disks);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_mirror_has_its_own_disks),
		cmocka_unit_test(the_original_is_told_from_its_clone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
