/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The resync of a region with bad sectors, on legs in memory. A sector holds one byte: the name of the leg it came from. */
#include "tests/unit/unit.h"

#include <string.h>

#include "cluster/state/log/repair.h"

#define LEGS    3
#define SECTORS (2 * REPAIR_PIECE_SECTORS + 4)

enum defect { SOUND, BAD_UNTIL_WRITTEN, BAD_FOR_GOOD, FAILS_ONCE_MORE };

static struct {
	char data[LEGS][SECTORS];
	enum defect defects[LEGS][SECTORS];
	bool is_dead[LEGS];
	char buffer[REPAIR_PIECE_SECTORS];
	unsigned int failed_reads;
	unsigned int writes;
} disks;

static bool read_leg(void *context, uint8_t leg, struct sector_range range)
{
	bool is_read = !disks.is_dead[leg];

	(void)context;
	for (uint64_t at = range.first; at < range.first + range.count; at++) {
		is_read = is_read && disks.defects[leg][at] == SOUND;
		if (disks.defects[leg][at] == FAILS_ONCE_MORE && range.count == 1)
			disks.defects[leg][at] = SOUND;
	}
	disks.failed_reads += !is_read;
	if (is_read)
		memcpy(disks.buffer, &disks.data[leg][range.first], range.count);
	else
		memset(disks.buffer, '?', range.count);
	return is_read;
}

static bool write_leg(void *context, uint8_t leg, struct sector_range range)
{
	(void)context;
	disks.writes++;
	for (uint64_t at = range.first; at < range.first + range.count; at++) {
		if (disks.is_dead[leg] || disks.defects[leg][at] == BAD_FOR_GOOD)
			return false;
		disks.defects[leg][at] = SOUND;
		disks.data[leg][at] = disks.buffer[at - range.first];
	}
	return true;
}

static bool leg_answers(void *context, uint8_t leg)
{
	(void)context;
	return !disks.is_dead[leg];
}

static int begin(void **state)
{
	(void)state;
	memset(&disks, 0, sizeof(disks));
	for (int leg = 0; leg < LEGS; leg++)
		memset(disks.data[leg], 'a' + leg, SECTORS);
	return 0;
}

static struct repair_result run(uint8_t complete, uint32_t unit_sectors, bool may_write)
{
	return repair_region(&(struct repair_task){.region = {0, SECTORS},
						   .complete = complete,
						   .may_write = may_write},
			     &(struct repair_legs){.count = LEGS,
						   .unit_sectors = unit_sectors,
						   .read = read_leg,
						   .write = write_leg,
						   .answers = leg_answers});
}

static void each_sector_comes_from_the_first_leg_that_reads_it(void **state)
{
	struct repair_result result;

	(void)state;
	disks.defects[0][9] = disks.defects[1][10] = BAD_UNTIL_WRITTEN;
	disks.defects[0][SECTORS - 1] = BAD_UNTIL_WRITTEN;
	result = run(2, 1, true);
	assert_true(result.is_in_sync);
	assert_int_equal(result.rescued_sectors, 2);
	for (int leg = 0; leg < LEGS; leg++)
		for (int at = 0; at < SECTORS; at++) {
			assert_int_equal(disks.defects[leg][at], SOUND);
			assert_int_equal(disks.data[leg][at],
					 at == 9 || at == SECTORS - 1 ? 'b' : 'a');
		}
}

static void a_large_bad_sector_costs_three_failed_reads(void **state)
{
	(void)state;
	disks.defects[0][17] = BAD_UNTIL_WRITTEN;
	assert_int_equal(run(2, 8, true).rescued_sectors, 8);
	assert_int_equal(disks.failed_reads, 3);
}

static void an_incomplete_leg_is_no_source(void **state)
{
	struct repair_result result;

	(void)state;
	for (int leg = 0; leg < 2; leg++)
		disks.defects[leg][7] = disks.defects[leg][8] = disks.defects[leg][600] =
			BAD_UNTIL_WRITTEN;
	result = run(2, 1, true);
	assert_false(result.is_in_sync);
	assert_int_equal(result.lost.first, 7);
	assert_int_equal(result.lost.count, 2);
	assert_int_equal(disks.defects[0][7], BAD_UNTIL_WRITTEN);
	assert_int_equal(disks.data[2][SECTORS - 1], 'a');
}

static void legs_may_differ_in_a_sector_that_none_can_read(void **state)
{
	(void)state;
	for (int leg = 0; leg < LEGS; leg++)
		disks.defects[leg][7] = BAD_UNTIL_WRITTEN;
	assert_false(run(LEGS, 1, true).is_in_sync);
	assert_int_equal(disks.defects[0][7], BAD_UNTIL_WRITTEN);
}

static void only_a_complete_leg_may_keep_a_sector_that_cannot_be_written(void **state)
{
	(void)state;
	disks.defects[0][7] = disks.defects[1][30] = BAD_FOR_GOOD;
	assert_true(run(2, 1, true).is_in_sync);
	assert_int_equal(disks.data[2][7], 'b');
	assert_int_equal(disks.data[1][31], 'a');
	disks.defects[2][50] = BAD_FOR_GOOD;
	assert_false(run(2, 1, true).is_in_sync);
}

static void a_leg_that_fails_as_a_whole_or_for_a_moment_is_not_overwritten(void **state)
{
	(void)state;
	disks.defects[0][0] = FAILS_ONCE_MORE;
	assert_false(run(2, 1, true).is_in_sync);
	disks.is_dead[0] = true;
	assert_false(run(2, 1, true).is_in_sync);
	assert_int_equal(disks.writes, 0);
	disks.is_dead[0] = false;
	disks.is_dead[1] = true;
	assert_false(run(2, 1, true).is_in_sync);
}

static void a_search_writes_nothing(void **state)
{
	struct repair_result result;

	(void)state;
	disks.defects[0][3] = disks.defects[0][700] = disks.defects[1][700] = BAD_UNTIL_WRITTEN;
	result = run(2, 1, false);
	assert_false(result.is_in_sync);
	assert_int_equal(result.lost.first, 700);
	assert_int_equal(disks.writes, 0);
}

#define TEST(name) cmocka_unit_test_setup(name, begin)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_sector_comes_from_the_first_leg_that_reads_it),
		TEST(a_large_bad_sector_costs_three_failed_reads),
		TEST(an_incomplete_leg_is_no_source),
		TEST(legs_may_differ_in_a_sector_that_none_can_read),
		TEST(only_a_complete_leg_may_keep_a_sector_that_cannot_be_written),
		TEST(a_leg_that_fails_as_a_whole_or_for_a_moment_is_not_overwritten),
		TEST(a_search_writes_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
