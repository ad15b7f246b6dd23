/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The slots on a log device, and the header that makes them count. */
#include "tests/unit/unit.h"

#include <string.h>

#include "common/disklog.h"
#include "common/diskslots.h"
#include "common/regionset.h"

#define EPOCH UINT64_C(0x0807060504030201)

static const struct diskslots slots = {.epoch = EPOCH, .offset_bytes = 0x3c0000};
static uint8_t area[DISKSLOTS_BYTES];

static uint8_t *block_of(uint32_t node, unsigned int turn)
{
	return area + (diskslots_block_offset(&slots, node, turn) - slots.offset_bytes);
}

static void put(uint32_t node, unsigned int turn, uint64_t epoch, uint64_t first, uint64_t end)
{
	struct regionset *regions = regionset_new();

	regionset_add_range(regions, first, end);
	diskslots_block_encode(epoch, regions, block_of(node, turn));
	regionset_free(regions);
}

static uint64_t count_of(uint32_t node)
{
	struct regionset *regions = regionset_new();
	uint64_t count;

	diskslots_collect(area, EPOCH, node, regions);
	count = regionset_count(regions);
	regionset_free(regions);
	return count;
}

static void make_header(uint8_t *bytes)
{
	struct disklog_header header = {
		.magic = DISKLOG_MAGIC, .version = DISKLOG_VERSION, .region_count = 0x1234};

	memset(bytes, 0, 512);
	disklog_header_encode(&header, bytes);
}

/* Log devices that were written with these bytes have to be read for ever. */
static void the_bytes_are_these(void **state)
{
	static const char header[] = "rRiM\2\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
				     "cslt\0\0\x3c\0\0\0\0\0\1\2\3\4\5\6\7\10\x34\x12\0\0\0\0\0";
	static const char block[] = "\xd0\xf9\x4a\x58\xfe\x86\x4b\xf3"
				    "\1\2\3\4\5\6\7\10\2\0\0\0\7\0\0\0\10\0\0";
	uint8_t bytes[512];

	(void)state;
	make_header(bytes);
	diskslots_header_encode(&slots, bytes);
	assert_memory_equal(bytes, header, sizeof(header));
	put(3, 1, EPOCH, 7, 9);
	assert_memory_equal(area + 5 * 4096, block, sizeof(block));
}

static void other_readers_trust_no_region(void **state)
{
	struct disklog_header header;
	struct diskslots found;
	uint64_t count = 0;
	uint8_t bytes[512];

	(void)state;
	make_header(bytes);
	assert_false(diskslots_header_decode(bytes, &found, &count));
	diskslots_header_encode(&slots, bytes);
	disklog_header_decode(bytes, &header);
	assert_int_equal(disklog_header_kind(&header), DISKLOG_VALID);
	assert_int_equal(header.region_count, 0);
	assert_true(diskslots_header_decode(bytes, &found, &count));
	assert_int_equal(count, 0x1234);
	assert_memory_equal(&found, &slots, sizeof(slots));

	/* As the kernel's own log does when it has used the device. */
	header.region_count = 0x1234;
	disklog_header_encode(&header, bytes);
	assert_false(diskslots_header_decode(bytes, &found, &count));
}

static void a_slot_names_what_its_valid_blocks_do(void **state)
{
	(void)state;
	memset(area, 0xa5, sizeof(area));
	assert_int_equal(count_of(1), 0);
	put(DISKSLOTS_NODES, 0, EPOCH, 0, DISKSLOTS_REGIONS_MAX);
	put(DISKSLOTS_NODES, 1, EPOCH, 5000, 5003);
	assert_int_equal(count_of(DISKSLOTS_NODES), DISKSLOTS_REGIONS_MAX + 3);
	assert_int_equal(count_of(DISKSLOTS_NODES - 1), 0);
	/* The last sector of a write has not landed. */
	memset(block_of(DISKSLOTS_NODES, 0) + 7 * 512, 0, 512);
	assert_int_equal(count_of(DISKSLOTS_NODES), 3);
	put(DISKSLOTS_NODES, 1, EPOCH + 1, 5000, 5003);
	assert_int_equal(count_of(DISKSLOTS_NODES), 0);
}

static void slots_are_on_devices_with_room_for_them_but_not_for_a_leg(void **state)
{
	(void)state;
	assert_int_equal(diskslots_offset(4096, 1000, 1024), 0);
	assert_int_equal(diskslots_offset(4 << 20, 0, 0), 0);
	assert_int_equal(diskslots_offset(DISKSLOTS_BYTES + 4095, 1000, 1024), 0);
	assert_int_equal(diskslots_offset(DISKSLOTS_BYTES + 4096 + 512, 1000, 1024), 4096);
	assert_int_equal(diskslots_offset(4 << 20, 1000, 1024), (1 << 20) - DISKSLOTS_BYTES);
	assert_int_equal(diskslots_offset(4 << 20, 8000000, 1024), (2 << 20) - DISKSLOTS_BYTES);
	/* A leg may begin right behind the log. */
	assert_int_equal(diskslots_offset(500 << 20, 1000, 1024), 0);
	assert_true(diskslots_are_within(&slots, 4 << 20));
	assert_false(diskslots_are_within(&slots, (4 << 20) - 512));
	assert_false(diskslots_are_within(&(struct diskslots){EPOCH, 0}, 4 << 20));
	assert_false(diskslots_are_within(&(struct diskslots){EPOCH, 4608}, 4 << 20));
	assert_int_equal(disklog_size_bytes(diskslots_regions_before(&slots), 512),
			 slots.offset_bytes);
	assert_int_equal(diskslots_bit(0) | diskslots_bit(DISKSLOTS_NODES + 1), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_bytes_are_these),
		cmocka_unit_test(other_readers_trust_no_region),
		cmocka_unit_test(a_slot_names_what_its_valid_blocks_do),
		cmocka_unit_test(slots_are_on_devices_with_room_for_them_but_not_for_a_leg),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
