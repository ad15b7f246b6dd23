/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The write map of a disk: what it calls unwritten, and when it says nothing. */
#include "tests/unit/unit.h"

#include <string.h>

#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/logargs.h"
#include "common/regionset.h"

#define OWNER   77
#define SECTORS 1024U /* of a region */
#define BITS    32256U

static uint8_t map[DISKMAP_BYTES];

static struct diskmap_zeroed regions(uint64_t first, uint64_t end)
{
	return (struct diskmap_zeroed){first * SECTORS, end * SECTORS};
}

static struct regionset *decode_sectors(uint64_t sectors)
{
	const struct logargs table = {.length_sectors = sectors,
				      .region_size_sectors = SECTORS,
				      .region_count = (sectors + SECTORS - 1) / SECTORS};

	return diskmap_decode(map, OWNER, &table);
}

static struct regionset *decode(uint64_t region_count)
{
	return decode_sectors(region_count * SECTORS);
}

static void put_written(uint32_t node, uint64_t region_count, uint32_t region)
{
	struct regionset *unwritten = regionset_new();

	regionset_add_range(unwritten, 0, region_count);
	regionset_remove(unwritten, region);
	diskmap_node_encode(OWNER, unwritten, region_count,
			    map + diskmap_node_offset(node, NULL, 0));
	regionset_free(unwritten);
}

/* All regions but [first, end). Frees the set. */
static void assert_written(struct regionset *unwritten, uint64_t region_count, uint64_t first,
			   uint64_t end)
{
	assert_non_null(unwritten);
	assert_int_equal(regionset_count_range(unwritten, first, end), 0);
	assert_int_equal(regionset_count(unwritten), region_count - (end - first));
	regionset_free(unwritten);
}

static void the_format_is_fixed(void **state)
{
	static const uint8_t zeroed[] = {OWNER, 0, 0, 0,    0, 4, 0, 0, 0, 0,
					 0,     0, 0, 0x90, 1, 0, 0, 0, 0, 0};
	static const uint8_t node[] = {OWNER, 0, 0, 0, 100, 0, 0, 0, 0, 0, 0, 0};
	uint8_t log[DISKLOG_BITMAP_OFFSET] = {0};

	(void)state;
	diskmap_format(OWNER, regions(1, 100), map);
	put_written(2, 100, 10);
	assert_memory_equal(map, "clogdZER", 8);
	assert_memory_equal(map + 16, zeroed, sizeof(zeroed));
	assert_memory_equal(map + 8192, "clogdMAP", 8);
	assert_memory_equal(map + 8192 + 16, node, sizeof(node));
	assert_int_equal(map[8192 + 64 + 1], 1 << 2);
	assert_false(diskmap_has_stamp(log));
	diskmap_stamp(log);
	assert_true(diskmap_has_stamp(log));
	assert_memory_equal(log + 512, "clogdMAP", 8);
}

static void what_any_node_has_written_counts(void **state)
{
	(void)state;
	diskmap_format(OWNER, regions(0, 100), map);
	assert_written(decode(100), 100, 0, 0);
	put_written(1, 100, 98);
	put_written(DISKMAP_NODES, 100, 99);
	assert_written(decode(100), 100, 98, 100);
}

static void a_bit_of_a_large_mirror_stands_for_a_chunk(void **state)
{
	(void)state;
	assert_int_equal(diskmap_chunk_regions(BITS), 1);
	assert_int_equal(diskmap_chunk_regions(BITS + 1), 2);
	diskmap_format(OWNER, regions(0, LOGARGS_REGIONS_MAX), map);
	put_written(1, 4 * BITS - 1, 4 * BITS - 2);
	assert_written(decode(4 * BITS - 1), 4 * BITS - 1, 4 * BITS - 4, 4 * BITS - 1);
	put_written(1, LOGARGS_REGIONS_MAX, 5);
	assert_written(decode(LOGARGS_REGIONS_MAX), LOGARGS_REGIONS_MAX, 0, 1 << 18);
}

static void a_region_must_be_zeroed_to_its_end(void **state)
{
	(void)state;
	diskmap_format(OWNER, (struct diskmap_zeroed){0, 10 * SECTORS + 8}, map);
	assert_written(decode_sectors(10 * SECTORS + 8), 11, 0, 0);
	assert_written(decode_sectors(10 * SECTORS + 16), 11, 10, 11);
	diskmap_format(OWNER, (struct diskmap_zeroed){SECTORS + 8, 10 * SECTORS}, map);
	assert_written(decode(10), 10, 0, 2);
}

static void growth_is_unwritten_only_where_it_was_zeroed(void **state)
{
	(void)state;
	diskmap_format(OWNER, regions(0, 100), map);
	put_written(1, 100, 99);
	assert_written(decode(200), 200, 99, 200);
	assert_true(diskmap_add_zeroed(OWNER, regions(100, 200), map));
	assert_written(decode(200), 200, 99, 100);
	/* As before it is zeroed once more. */
	assert_true(diskmap_add_zeroed(OWNER, regions(100, 100), map));
	assert_written(decode(200), 200, 99, 200);
	/* The disk has missed a growth. */
	assert_true(diskmap_add_zeroed(OWNER, regions(200, 300), map));
	assert_written(decode(300), 300, 0, 200);
	assert_false(diskmap_add_zeroed(OWNER + 2, regions(300, 400), map));
}

static void damage_to_any_block_makes_it_void(void **state)
{
	(void)state;
	for (size_t at = 0; at < DISKMAP_BYTES; at += 509) {
		diskmap_format(OWNER, regions(0, 100), map);
		map[at] ^= 1;
		assert_null(decode(100));
	}
	diskmap_format(OWNER, regions(0, 100), map);
	memset(map + diskmap_node_offset(3, NULL, 0), 0, DISKMAP_BLOCK_BYTES);
	assert_null(decode(100));
	diskmap_format(OWNER + 2, regions(0, 100), map);
	assert_null(decode(100));
}

static void so_does_one_node_or_a_smaller_table(void **state)
{
	(void)state;
	diskmap_format(OWNER, regions(0, 100), map);
	put_written(1, 100, 99);
	assert_null(decode(99));
	diskmap_node_encode(OWNER, NULL, 100, map + diskmap_node_offset(2, NULL, 0));
	assert_null(decode(100));
}

static void every_node_writes_within_the_map(void **state)
{
	(void)state;
	for (uint32_t node = 1; node < 200; node++)
		assert_in_range(diskmap_node_offset(node, NULL, 0), DISKMAP_BLOCK_BYTES,
				DISKMAP_BYTES - DISKMAP_BLOCK_BYTES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_format_is_fixed),
		cmocka_unit_test(what_any_node_has_written_counts),
		cmocka_unit_test(a_bit_of_a_large_mirror_stands_for_a_chunk),
		cmocka_unit_test(a_region_must_be_zeroed_to_its_end),
		cmocka_unit_test(growth_is_unwritten_only_where_it_was_zeroed),
		cmocka_unit_test(damage_to_any_block_makes_it_void),
		cmocka_unit_test(so_does_one_node_or_a_smaller_table),
		cmocka_unit_test(every_node_writes_within_the_map),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
