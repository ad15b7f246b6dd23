/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The backups of the bitmap on a log device: where they are, and which of them count. */
#include "tests/unit/unit.h"

#include <string.h>

#include "common/diskbackup.h"
#include "common/logargs.h"
#include "common/regionset.h"

#define OWNER   77
#define REGIONS 1000
#define KIB     UINT64_C(1024)

static uint8_t area[DISKBACKUP_BYTES];

static int erase(void **state)
{
	(void)state;
	memset(area, 0xa5, sizeof(area));
	return 0;
}

static uint8_t *block_of(uint32_t node)
{
	return area + (size_t)(node - 1) * DISKBACKUP_BLOCK_BYTES;
}

static void put(uint32_t node, struct diskbackup backup, uint32_t region)
{
	struct regionset *dirty = regionset_new();
	const struct regionset *sets[] = {dirty};

	regionset_add(dirty, region);
	diskbackup_encode(&backup, OWNER, sets, 1, UINT64_MAX, block_of(node));
	regionset_free(dirty);
}

static struct diskbackup with_serial(uint64_t serial)
{
	return (struct diskbackup){.serial = serial, .region_count = REGIONS};
}

static void assert_dirty(uint64_t region_count, uint64_t slots_epoch, uint64_t first,
			 uint64_t count)
{
	struct regionset *dirty = regionset_new();

	diskbackup_collect(area, OWNER, slots_epoch, region_count, dirty);
	assert_int_equal(regionset_count(dirty), count);
	assert_int_equal(regionset_next(dirty, 0), first);
	regionset_free(dirty);
}

static void they_are_next_to_the_slots(void **state)
{
	(void)state;
	assert_int_equal(diskbackup_offset(1024 * KIB, 100000, 1024), 640 * KIB);
	assert_int_equal(diskbackup_offset(388 * KIB, 1000, 1024), 4 * KIB);
	assert_int_equal(diskbackup_offset(384 * KIB, 1000, 1024), 0);
	/* The bitmap reaches into the place before the slots. */
	assert_int_equal(diskbackup_offset(4096 * KIB, 700 * KIB * 8, 1024), 1024 * KIB);
	assert_int_equal(diskbackup_offset(1024 * KIB, 700 * KIB * 8, 1024), 0);
	/* A leg may follow on that disk. */
	assert_int_equal(diskbackup_offset(KIB * KIB * KIB, 1000, 1024), 0);
}

static void the_format_is_fixed(void **state)
{
	static const uint8_t head[] = {OWNER, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0xe8, 3, 0, 0, 0, 0,
				       0,     0, 9, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0,    0, 5, 0, 0, 0};

	(void)state;
	put(1, (struct diskbackup){2, REGIONS, 9, 1, {5}}, 10);
	assert_memory_equal(area, "clogdBAK", 8);
	assert_memory_equal(area + 16, head, sizeof(head));
	assert_int_equal(area[512 + 1], 1 << 2);
}

static void other_contents_are_no_backup(void **state)
{
	(void)state;
	assert_int_equal(diskbackup_newest(area, OWNER).serial, 0);
	assert_dirty(REGIONS, 0, REGION_NONE, 0);
	put(1, with_serial(1), 7);
	assert_int_equal(diskbackup_newest(area, OWNER + 1).serial, 0);
}

static void only_the_newest_counts(void **state)
{
	(void)state;
	put(1, with_serial(4), 7);
	put(32, with_serial(5), 8);
	put(2, with_serial(3), 9);
	assert_dirty(REGIONS, 0, 8, 1);
	put(2, (struct diskbackup){.serial = 6}, 9);
	assert_dirty(REGIONS, 0, REGION_NONE, 0);
	assert_int_equal(diskbackup_newest(area, OWNER).serial, 6);
	assert_int_equal(diskbackup_newest(area, OWNER).region_count, 0);
}

static void those_with_the_same_serial_are_merged(void **state)
{
	(void)state;
	put(1, (struct diskbackup){4, REGIONS, 0, 1, {5}}, 7);
	put(2, (struct diskbackup){4, REGIONS, 0, 2, {5, 1}}, 8);
	put(3, (struct diskbackup){.serial = 4}, 9);
	assert_dirty(REGIONS, 0, 7, 2);
	assert_int_equal(diskbackup_newest(area, OWNER).writer_count, 2);
}

static void a_bit_of_a_large_log_stands_for_several_regions(void **state)
{
	(void)state;
	put(1, (struct diskbackup){.serial = 1, .region_count = 100000}, 99999);
	assert_dirty(100000, 0, 99996, 4);
	put(1, (struct diskbackup){.serial = 1, .region_count = LOGARGS_REGIONS_MAX},
	    LOGARGS_REGIONS_MAX - 1);
	assert_dirty(LOGARGS_REGIONS_MAX, 0, UINT64_C(28671) * 149797,
		     LOGARGS_REGIONS_MAX - UINT64_C(28671) * 149797);
}

static void regions_from_a_given_one_on_are_dirty(void **state)
{
	struct diskbackup backup = with_serial(1);

	(void)state;
	diskbackup_encode(&backup, OWNER, NULL, 0, REGIONS - 10, area);
	assert_dirty(REGIONS, 0, REGIONS - 10, 10);
	assert_dirty(REGIONS + 5, 0, REGIONS - 10, 15);
}

static void a_torn_one_makes_all_regions_dirty(void **state)
{
	(void)state;
	put(1, with_serial(1), 7);
	block_of(1)[512] = 0;
	assert_dirty(REGIONS, 0, 0, REGIONS);
	put(2, with_serial(2), 8);
	assert_dirty(REGIONS, 0, 8, 1);
}

static void so_does_a_header_that_hides_the_slots(void **state)
{
	(void)state;
	put(1, (struct diskbackup){.serial = 1, .region_count = REGIONS, .slots_epoch = 9}, 7);
	assert_dirty(REGIONS, 9, 7, 1);
	assert_dirty(REGIONS, 8, 0, REGIONS);
	assert_dirty(REGIONS, 0, 0, REGIONS);
}

static void high_node_ids_take_free_blocks(void **state)
{
	const uint32_t nodes[] = {101, 64, 33, 1, 32, UINT32_MAX};
	const int blocks[] = {4, 2, 1, 0, 31, 30};

	(void)state;
	for (size_t i = 0; i < 6; i++)
		assert_int_equal(diskbackup_block_of(nodes[i], nodes, 6), blocks[i]);
	assert_int_equal(diskbackup_block_of(101, nodes, 1), 4);
	assert_int_equal(diskbackup_block_of(102, nodes, 6), -1);
	assert_int_equal(diskbackup_block_of(7, nodes, 0), 6);
}

static void no_block_is_given_twice(void **state)
{
	uint32_t nodes[DISKBACKUP_NODES + 1];

	(void)state;
	for (uint32_t i = 0; i <= DISKBACKUP_NODES; i++)
		nodes[i] = 1 + 256 * i;
	for (uint32_t i = 0; i <= DISKBACKUP_NODES; i++)
		assert_int_equal(diskbackup_block_of(nodes[i], nodes, DISKBACKUP_NODES + 1),
				 i < DISKBACKUP_NODES ? (int)i : -1);
}

static void that_of_an_older_daemon_shows(void **state)
{
	(void)state;
	put(1, with_serial(1), 10);
	assert_false(diskbackup_is_of_older_daemon(area, OWNER));
	block_of(1)[511] = 0;
	assert_true(diskbackup_is_of_older_daemon(area, OWNER));
	put(2, with_serial(2), 10);
	assert_false(diskbackup_is_of_older_daemon(area, OWNER));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(they_are_next_to_the_slots),
		cmocka_unit_test(high_node_ids_take_free_blocks),
		cmocka_unit_test(no_block_is_given_twice),
		cmocka_unit_test_setup(the_format_is_fixed, erase),
		cmocka_unit_test_setup(other_contents_are_no_backup, erase),
		cmocka_unit_test_setup(only_the_newest_counts, erase),
		cmocka_unit_test_setup(those_with_the_same_serial_are_merged, erase),
		cmocka_unit_test_setup(a_bit_of_a_large_log_stands_for_several_regions, erase),
		cmocka_unit_test_setup(regions_from_a_given_one_on_are_dirty, erase),
		cmocka_unit_test_setup(a_torn_one_makes_all_regions_dirty, erase),
		cmocka_unit_test_setup(so_does_a_header_that_hides_the_slots, erase),
		cmocka_unit_test_setup(that_of_an_older_daemon_shows, erase),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
