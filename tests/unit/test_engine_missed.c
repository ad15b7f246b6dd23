/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a missing leg has missed is known after a power failure, if the mirror has labels. */
#include "tests/unit/unit.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/state/wire/wire.h"
#include "common/disklog.h"
#include "tests/unit/mirror_cluster.h"

static void set_failing(struct harness *harness, uint16_t failing)
{
	for (uint32_t node = 1; node <= NODES; node++)
		machines[node].failing = failing;
	engine_leg_failed(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID);
	cluster_wait_ms(harness, failing ? 3000 : 40000);
}

/* Its mark is given up in time. */
static void write_region(struct harness *harness, uint32_t node, uint64_t region)
{
	harness_mark_flush(harness, node, machines[node].luid, region);
	harness_clear(harness, node, machines[node].luid, region);
	cluster_wait_ms(harness, 10000);
}

static struct harness *start_and_miss_two_regions(bool is_labelled)
{
	struct harness *harness;

	for (uint32_t node = 1; node <= NODES; node++)
		machines[node].is_labelled = is_labelled;
	harness = cluster_start(NODES, false);
	write_region(harness, 2, 14);
	set_failing(harness, 1);
	cluster_assert_legs(5, "1");
	write_region(harness, 2, 3);
	write_region(harness, 3, 9);
	return harness;
}

static void assert_copied_on_return(struct harness *harness, uint64_t regions)
{
	set_failing(harness, 0);
	cluster_assert_legs(5, "1+0");
	assert_false(harness_in_sync(harness, 1, machines[1].luid, 3));
	assert_false(harness_in_sync(harness, 1, machines[1].luid, 9));
	assert_int_equal(cluster_resync(harness), regions);
	cluster_assert_legs(5, "01");
	assert_int_equal(harness_device_count_clean(harness_device(harness, HARNESS_DEVICE),
						    REGIONS),
			 REGIONS);
	cluster_end(harness);
}

static void missed_regions_survive_power_failures(void **state)
{
	struct harness *harness = start_and_miss_two_regions(true);

	(void)state;
	cluster_power_cycle(harness);
	write_region(harness, 1, 6);
	cluster_power_cycle(harness);
	assert_int_equal(harness_log(harness, 3).missed, 3);
	assert_copied_on_return(harness, 3);
}

/* Another quorum may have died in the middle of writes that this one has never heard of. */
static void a_leg_that_is_dropped_while_the_log_is_in_doubt_lacks_everything(void **state)
{
	struct harness *harness = cluster_start(NODES, false);

	(void)state;
	legs_doubt_logs(harness_node(harness, 2)->engine);
	set_failing(harness, 1);
	cluster_assert_legs(5, "1");
	assert_copied_on_return(harness, REGIONS);
}

/* It would take the device that stands in for the missing leg for a good one. */
static void a_table_with_one_leg_never_hears_that_all_is_in_sync(void **state)
{
	struct harness *harness = cluster_start(1, false);

	(void)state;
	set_failing(harness, 1);
	assert_int_equal(harness_sync_count(harness, 1, machines[1].luid), REGIONS - 1);
	machines[1].failing = 0;
	for (int i = 0; i < 400 && !machines[1].changes; i++)
		cluster_wait_ms(harness, 100);
	assert_int_not_equal(machines[1].entry.layout.devices_id, machines[1].table_id);
	assert_int_equal(harness_sync_count(harness, 1, machines[1].luid), REGIONS - 1);
	cluster_end(harness);
}

/* Node 1 resumes a layout that the next change has overtaken, and has a reason of its own to copy everything. */
static void a_full_copy_of_an_overtaken_layout_does_not_end_the_record(void **state)
{
	struct harness *harness = cluster_start(1, false);
	const struct regionlog_attach table = {.type = LOG_TYPE_CORE,
					       .region_count = REGIONS,
					       .region_size_sectors = SECTORS / REGIONS,
					       .devices_id = 77,
					       .sync = LOG_SYNC_FORCE};

	(void)state;
	set_failing(harness, 1);
	harness_suspend(harness, 1, machines[1].luid);
	harness_order(harness, 1, &(struct wire_op){.kind = OP_DEVICES, .attach = table});
	harness_order(harness, 1, &(struct wire_op){.kind = OP_ATTACH, .attach = table});
	harness_run(harness);
	assert_int_equal(harness_log(harness, 1).attached_count, 1);
	assert_true(legs_are_missing_writes(harness_node(harness, 2)->engine, HARNESS_UUID));
	cluster_end(harness);
}

/* In every fourth block of the bitmap, and in more blocks than one round of the log writer takes. */
#define SCATTERED 48

static uint64_t scattered_region(uint64_t index)
{
	return (index + 1) * 4 * BLOCK_REGIONS;
}

static uint64_t count_scattered_clean(const struct harness_device *leg)
{
	uint64_t count = 0;

	for (uint64_t i = 0; i < SCATTERED; i++)
		count += harness_device_is_clean(leg, scattered_region(i));
	return count;
}

static uint64_t epoch_before_drop;

static bool vouches_for_drop(const struct harness_device *leg)
{
	return disklog_shows_missed(leg->bytes) &&
	       legs_header_epoch(HARNESS_UUID, leg->bytes) > epoch_before_drop;
}

static void check_header_is_last(struct harness *harness, const struct harness_device *leg)
{
	(void)harness;
	if (vouches_for_drop(leg))
		assert_int_equal(count_scattered_clean(leg), 0);
}

/* The remaining leg's copy may lack marks, as after a round that has failed. */
static void a_drop_writes_the_dirty_blocks_only_and_then_the_header(void **state)
{
	const uint64_t unwritten = scattered_region(SCATTERED / 2) + 2 * BLOCK_REGIONS;
	struct harness_device *leg;
	struct harness *harness;

	(void)state;
	for (uint32_t node = 1; node <= NODES; node++)
		machines[node].is_labelled = machines[node].has_log_on_legs = true;
	harness = cluster_start(NODES, false);
	leg = harness_device(harness, SECOND_LEG_ID);
	for (uint64_t i = 0; i < SCATTERED; i++)
		harness_mark_flush(harness, 2, machines[2].luid, scattered_region(i));
	cluster_wait_ms(harness, 10000);
	assert_int_equal(count_scattered_clean(leg), 0);
	for (uint64_t i = 0; i < SCATTERED; i++)
		harness_device_set_bits(leg, scattered_region(i), scattered_region(i) + 1, true);
	epoch_before_drop = machines[1].entry.epoch;
	/* A write of its block would make this bit clean again. */
	harness_device_set_bits(leg, unwritten, unwritten + 1, false);
	harness->is_disk_reversed = true;
	harness->after_write = check_header_is_last;
	set_failing(harness, 1);
	cluster_assert_legs(5, "1");
	assert_true(vouches_for_drop(leg));
	assert_false(harness_device_is_clean(leg, unwritten));
	cluster_end(harness);
}

static void without_labels_everything_is_copied(void **state)
{
	struct harness *harness = start_and_miss_two_regions(false);

	(void)state;
	cluster_power_cycle(harness);
	assert_copied_on_return(harness, REGIONS);
}

static void a_leg_that_was_found_to_lack_everything_still_does(void **state)
{
	struct harness *harness = start_and_miss_two_regions(true);

	(void)state;
	machines[2].failing = 0;
	machines[2].replaced = 1;
	cluster_wait_ms(harness, 6000);
	machines[2].replaced = 0;
	cluster_power_cycle(harness);
	assert_copied_on_return(harness, REGIONS);
}

static void a_bitmap_of_an_earlier_epoch_is_not_trusted(void **state)
{
	struct harness *harness = start_and_miss_two_regions(true);

	(void)state;
	for (uint32_t node = 1; node <= NODES; node++)
		machines[node].entry.epoch++;
	cluster_power_cycle(harness);
	assert_copied_on_return(harness, REGIONS);
}

static void a_leg_is_complete_only_after_a_flush(void **state)
{
	struct harness *harness;

	(void)state;
	machines[1].has_cache = true;
	harness = cluster_start(NODES, false);
	cluster_wait_ms(harness, 5000);
	assert_int_equal(harness_node(harness, 1)->flushes, 1);
	assert_int_equal(machines[2].entry.epoch, 0);
	harness_end_flush(harness_node(harness, 1), harness_node(harness, 1)->last_flush, 0);
	cluster_wait_ms(harness, 1000);
	cluster_assert_legs(5, "01");
	cluster_end(harness);
}

/* No view shows such a failure. */
static void a_log_device_that_refuses_writes_is_not_tried_again_at_once(void **state)
{
	struct harness *harness = cluster_start(NODES, false);
	uint64_t epoch;

	(void)state;
	cluster_wait_ms(harness, 60000);
	epoch = machines[1].entry.epoch;
	harness_device(harness, HARNESS_DEVICE)->fails = true;
	harness_send_regions(harness, 1, ULOG_MARK_REGION, machines[1].luid, (const uint64_t[]){7},
			     1);
	for (int i = 0; i < 100 && !machines[1].entry.layout.log_in_memory; i++)
		cluster_wait_ms(harness, 100);
	harness_device(harness, HARNESS_DEVICE)->fails = false;
	cluster_wait_ms(harness, 2000);
	(void)cluster_resync(harness);
	cluster_wait_ms(harness, 10000);
	assert_int_equal(machines[1].entry.epoch, epoch + 1);
	assert_true(machines[1].entry.layout.log_in_memory);
	cluster_end(harness);
}

static void the_same_if_the_server_does_not_use_the_mirror(void **state)
{
	struct harness *harness;

	(void)state;
	machines[2].has_cache = true;
	harness = cluster_start(0, false);
	cluster_start_mirror(harness, 2);
	cluster_start_mirror(harness, 3);
	cluster_wait_ms(harness, 5000);
	assert_int_equal(machines[3].entry.epoch, 0);
	assert_int_equal(harness_node(harness, 2)->flushes, 1);
	harness_end_flush(harness_node(harness, 2), harness_node(harness, 2)->last_flush, 0);
	cluster_wait_ms(harness, 1000);
	assert_int_equal(machines[1].entry.layout.complete, 2);
	assert_int_equal(machines[3].entry.layout.complete, 2);
	cluster_end(harness);
}

static void a_leg_that_was_too_small_lacks_everything(void **state)
{
	struct harness *harness = start_and_miss_two_regions(true);

	(void)state;
	machines[2].small = 1;
	set_failing(harness, 0);
	cluster_assert_legs(5, "1");
	machines[2].small = 0;
	assert_copied_on_return(harness, REGIONS);
}

static void a_leg_that_one_kernel_refuses_is_dropped_again(void **state)
{
	struct harness *harness = start_and_miss_two_regions(true);
	uint64_t epoch = machines[1].entry.epoch;

	(void)state;
	machines[2].refused = 1;
	set_failing(harness, 0);
	cluster_wait_ms(harness, 60000);
	cluster_assert_legs(5, "1");
	assert_int_equal(machines[1].entry.epoch, epoch + 2);
	write_region(harness, 3, 9);
	machines[2].refused = 0;
	cluster_wait_ms(harness, 182000);
	cluster_assert_legs(5, "1+0");
	assert_int_equal(cluster_resync(harness), 2);
	cluster_assert_legs(5, "01");
	cluster_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leg_is_complete_only_after_a_flush),
		cmocka_unit_test(the_same_if_the_server_does_not_use_the_mirror),
		cmocka_unit_test(missed_regions_survive_power_failures),
		cmocka_unit_test(a_log_device_that_refuses_writes_is_not_tried_again_at_once),
		cmocka_unit_test(without_labels_everything_is_copied),
		cmocka_unit_test(a_leg_that_was_too_small_lacks_everything),
		cmocka_unit_test(a_leg_that_one_kernel_refuses_is_dropped_again),
		cmocka_unit_test(a_full_copy_of_an_overtaken_layout_does_not_end_the_record),
		cmocka_unit_test(a_table_with_one_leg_never_hears_that_all_is_in_sync),
		cmocka_unit_test(a_leg_that_is_dropped_while_the_log_is_in_doubt_lacks_everything),
		cmocka_unit_test(a_leg_that_was_found_to_lack_everything_still_does),
		cmocka_unit_test(a_bitmap_of_an_earlier_epoch_is_not_trusted),
		cmocka_unit_test(a_drop_writes_the_dirty_blocks_only_and_then_the_header),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
