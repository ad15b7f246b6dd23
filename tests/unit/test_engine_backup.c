/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The backup of the bitmap that a log writer keeps while a former one may still write. */
#include "tests/unit/unit.h"

#include <errno.h>

#include "cluster/state/wire/wire.h"
#include "common/diskbackup.h"
#include "common/disklog.h"
#include "tests/lib/engine_harness.h"

#define REGIONS 128
#define DISK    "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID    0xffff888012340000ULL
#define MARKED  9

static struct harness_device *device(struct harness *harness)
{
	return harness_device(harness, HARNESS_DEVICE);
}

static struct diskbackup backup(struct harness *harness)
{
	uint64_t offset = diskbackup_offset(device(harness)->size_bytes, REGIONS, 1024);

	return diskbackup_newest(device(harness)->bytes + offset, disklog_owner(HARNESS_UUID));
}

/* Node 1 is the log writer. */
static struct harness *start(void)
{
	struct engine_settings settings;
	struct harness *harness;

	engine_settings_init(&settings);
	settings.fencing = true;
	settings.mark_ahead_regions = 0;
	harness = harness_new(3, &settings);
	for (uint32_t node = 1; node <= 3; node++)
		harness_activate(harness, node, LUID, DISK " nosync");
	return harness;
}

static struct harness *lose_writer(void)
{
	struct harness *harness = start();

	harness_node_down(harness, 1);
	harness_advance(harness, 30000);
	return harness;
}

static void fence(struct harness *harness, uint32_t node)
{
	assert_int_equal(engine_fenced(harness_node(harness, 3)->engine, harness->now_ms, node), 0);
	harness_advance(harness, 100);
}

static void land_old_bitmap(struct harness *harness)
{
	harness_device_set_bits(device(harness), 0, REGIONS, true);
}

static void assert_dirty_after_power_failure(struct harness *harness, uint64_t count)
{
	for (uint32_t node = 1; node <= 3; node++)
		if (harness_node(harness, node)->up)
			harness_node_down(harness, node);
	harness_run(harness);
	harness_start_active(harness, LUID, DISK);
	assert_int_equal(harness_log(harness, 1).in_sync, REGIONS - count);
}

static void none_is_written_while_writers_leave_in_order(void **state)
{
	struct harness *harness = start();

	(void)state;
	harness_suspend(harness, 1, LUID);
	harness_mark_flush(harness, 3, LUID, MARKED);
	assert_int_equal(backup(harness).serial, 0);
	assert_false(harness_log(harness, 3).log_lacks_backup);
	harness_end(harness);
}

static void an_old_bitmap_hides_no_mark(void **state)
{
	struct harness *harness = lose_writer();

	(void)state;
	harness_mark_flush(harness, 3, LUID, MARKED);
	land_old_bitmap(harness);
	assert_dirty_after_power_failure(harness, 1);
	assert_false(harness_in_sync(harness, 1, LUID, MARKED));
	harness_advance(harness, 100);
	assert_int_equal(backup(harness).region_count, 0);
	assert_false(harness_device_is_clean(device(harness), MARKED));
	harness_end(harness);
}

static void an_orderly_stop_leaves_nothing_to_resync(void **state)
{
	struct harness *harness = lose_writer();

	(void)state;
	harness_mark_flush(harness, 3, LUID, MARKED);
	harness_suspend(harness, 3, LUID);
	harness_suspend(harness, 2, LUID);
	assert_int_equal(backup(harness).region_count, REGIONS);
	assert_dirty_after_power_failure(harness, 0);
	harness_end(harness);
}

static void fencing_ends_it_after_the_bitmap_is_written_anew(void **state)
{
	struct harness *harness = lose_writer();

	(void)state;
	harness_mark_flush(harness, 3, LUID, MARKED);
	land_old_bitmap(harness);
	harness->hold_disk = true;
	fence(harness, 1);
	while (backup(harness).region_count) {
		assert_true(harness_step_disk(harness));
		harness_run(harness);
	}
	assert_false(harness_device_is_clean(device(harness), MARKED));
	harness->hold_disk = false;
	harness_end(harness);
}

static void it_lasts_until_all_former_writers_are_fenced(void **state)
{
	struct harness *harness = start();

	(void)state;
	harness_kill(harness, 1);
	harness_advance(harness, 100);
	harness_node_down(harness, 2);
	harness_advance(harness, 100);
	assert_int_equal(backup(harness).writer_count, 2);
	fence(harness, 2);
	harness_mark_flush(harness, 3, LUID, MARKED);
	assert_int_equal(backup(harness).writer_count, 1);
	assert_int_equal(backup(harness).writers[0], 1);
	harness_end(harness);
}

static void without_fencing_it_lasts_until_the_node_is_back(void **state)
{
	struct harness *harness = harness_new_active(3, LUID, DISK " nosync");

	(void)state;
	harness_mark_flush(harness, 1, LUID, MARKED);
	harness_node_down(harness, 1);
	harness_advance(harness, 600000);
	assert_int_equal(backup(harness).region_count, REGIONS);
	harness_start(harness, 1);
	harness_activate(harness, 1, LUID + 1, DISK);
	harness_advance(harness, 100);
	assert_int_equal(backup(harness).region_count, 0);
	harness_end(harness);
}

/* Node 3 is the log writer. */
static struct harness *start_with_hanging_write(void)
{
	struct harness *harness = harness_new(3, NULL);

	for (uint32_t node = 3; node >= 1; node--)
		harness_activate(harness, node, LUID, DISK " nosync");
	harness_node(harness, 3)->disk_hangs = true;
	harness_send_regions(harness, 1, ULOG_FLUSH, LUID, &(uint64_t){MARKED}, 1);
	harness_run(harness);
	return harness;
}

static void assert_backup_ends_with_that_write(struct harness *harness)
{
	harness_advance(harness, 30000);
	assert_int_equal(backup(harness).region_count, REGIONS);
	assert_int_equal(backup(harness).writer_count, 1);
	assert_int_equal(backup(harness).writers[0], 3);
	harness_node(harness, 3)->disk_hangs = false;
	harness_advance(harness, 100);
	assert_int_equal(backup(harness).region_count, 0);
	harness_end(harness);
}

static void a_node_that_returns_ends_it_when_its_write_is_over(void **state)
{
	struct harness *harness = start_with_hanging_write();

	(void)state;
	harness_cut_off(harness, 3);
	harness_advance(harness, 1000);
	harness_heal(harness);
	assert_backup_ends_with_that_write(harness);
}

/* Node 3 is lost and has rejoined before this node has quorum again. */
static void lose_writer_unnoticed_by(struct harness *harness, uint32_t node)
{
	harness_node(harness, node)->quorum_is_late = true;
	harness_quorum(harness, node, QUORUM_UNSURE);
	harness_cut_off(harness, 3);
	harness_run(harness);
	harness_heal(harness);
	harness_run(harness);
	harness_quorum(harness, node, QUORUM_YES);
	harness_advance(harness, 100);
}

static void the_former_writer_may_be_back_before_the_next_takes_over(void **state)
{
	struct harness *harness = start_with_hanging_write();

	(void)state;
	lose_writer_unnoticed_by(harness, 1);
	assert_backup_ends_with_that_write(harness);
}

static void a_writer_whose_device_failed_has_named_no_former_one(void **state)
{
	struct harness *harness = start_with_hanging_write();

	(void)state;
	device(harness)->fails = true;
	lose_writer_unnoticed_by(harness, 2);
	harness_suspend(harness, 1, LUID);
	device(harness)->fails = false;
	assert_backup_ends_with_that_write(harness);
}

static void a_former_writer_detaches_when_its_write_is_over(void **state)
{
	struct harness *harness = start_with_hanging_write();
	uint32_t seq;

	(void)state;
	lose_writer_unnoticed_by(harness, 1);
	harness_ask(harness, 3, ULOG_PRESUSPEND, LUID);
	seq = harness_send(harness, 3, ULOG_POSTSUSPEND, LUID);
	harness_advance(harness, 3000);
	assert_false(harness_is_answered(harness, 3, seq));
	assert_backup_ends_with_that_write(harness);
}

static void reconnect(struct harness *harness, uint32_t node)
{
	harness_start(harness, node);
	harness_run(harness);
	harness_send_ctr(harness, node, LUID, DISK " nosync", true);
	harness_send(harness, node, ULOG_RESUME, LUID);
	harness_advance(harness, 30000);
}

/* No daemon is left that knows which node was the writer. */
static struct harness *kill_all_and_restart_two(void)
{
	struct harness *harness = start();

	harness->hold_bus = true;
	for (uint32_t node = 1; node <= 3; node++)
		harness_kill(harness, node);
	harness->hold_bus = false;
	harness_run(harness);
	assert_int_equal(backup(harness).serial, 0);
	reconnect(harness, 2);
	reconnect(harness, 3);
	harness_mark_flush(harness, 3, LUID, MARKED);
	assert_int_equal(backup(harness).region_count, REGIONS);
	assert_int_equal(backup(harness).writer_count, 1);
	assert_int_equal(backup(harness).writers[0], 1);
	return harness;
}

static void a_node_that_has_yet_to_attach_again_may_have_been_the_writer(void **state)
{
	struct harness *harness = kill_all_and_restart_two();

	(void)state;
	reconnect(harness, 1);
	assert_int_equal(backup(harness).region_count, 0);
	harness_end(harness);
}

static void it_ends_when_that_node_has_no_table(void **state)
{
	struct harness *harness = kill_all_and_restart_two();

	(void)state;
	harness_start(harness, 1);
	harness_advance(harness, 1000);
	assert_int_equal(backup(harness).region_count, REGIONS);
	harness_end_change(harness, 1, DEVICE_GONE);
	harness_advance(harness, 30000);
	assert_int_equal(backup(harness).region_count, 0);
	harness_end(harness);
}

/* It may have been paused, and have read the backup of its successor. */
static void a_writer_begins_none_before_a_message_has_come_back(void **state)
{
	struct harness *harness = start();

	(void)state;
	harness->hold_disk = true;
	harness_kill(harness, 1);
	harness_run(harness);
	harness->hold_bus = true;
	harness->hold_disk = false;
	harness_run(harness);
	assert_int_equal(backup(harness).serial, 0);
	harness->hold_bus = false;
	harness_run(harness);
	assert_int_equal(backup(harness).serial, 1);
	harness_end(harness);
}

static void backups_that_cannot_be_read_fail_the_device(void **state)
{
	struct harness *harness = start();

	(void)state;
	device(harness)->fails = true;
	harness_kill(harness, 1);
	harness_advance(harness, 100);
	assert_string_equal(harness_log(harness, 3).state, "failed");
	device(harness)->fails = false;
	harness_advance(harness, 5000);
	assert_string_equal(harness_log(harness, 3).state, "active");
	assert_int_equal(backup(harness).region_count, REGIONS);
	harness_end(harness);
}

static void none_is_written_where_other_data_may_follow_the_log(void **state)
{
	struct engine_settings settings;
	struct harness *harness;

	(void)state;
	engine_settings_init(&settings);
	settings.log_devices_are_shared = true;
	harness = harness_new_stopped(3, &settings);
	harness_start_active(harness, LUID, DISK " nosync");
	harness_kill(harness, 1);
	harness_run(harness);
	harness_mark_flush(harness, 3, LUID, MARKED);
	assert_int_equal(backup(harness).serial, 0);
	assert_true(harness_log(harness, 3).log_lacks_backup);
	harness_end(harness);
}

/* The new daemons know that the log is in use, but not its size, when a node with a table returns. */
static void the_status_claims_nothing_of_a_log_without_a_size(void **state)
{
	struct harness *harness = start();

	(void)state;
	harness_cut_off(harness, 3);
	for (uint32_t node = 1; node <= 2; node++)
		harness_kill(harness, node);
	for (uint32_t node = 1; node <= 2; node++)
		harness_start(harness, node);
	harness_advance(harness, 1000);
	harness->hold_bus = true;
	harness_heal(harness);
	while (harness_step_bus(harness))
		assert_false(harness_log(harness, 3).log_lacks_backup);
	harness_end(harness);
}

/* Only opening the device waits for the writes of the daemon that was killed. */
static void a_new_daemon_without_the_device_does_not_end_it(void **state)
{
	struct harness *harness = start();

	(void)state;
	harness_kill(harness, 1);
	harness_advance(harness, 100);
	device(harness)->is_gone = true;
	reconnect(harness, 1);
	assert_int_equal(harness_log(harness, 2).attached_count, 3);
	assert_int_equal(backup(harness).region_count, REGIONS);
	harness_end(harness);
}

static bool has_old_writes; /* node 1 */

static bool port_has_old_writes(void *context)
{
	return has_old_writes && ((struct harness_node *)context)->id == 1;
}

static void add_old_writes(struct engine_ports *ports)
{
	ports->has_old_writes = port_has_old_writes;
}

/* Node 1 alone is attached. Its next daemon detaches it without having opened the device. */
static void kill_and_suspend_writer(struct harness *harness)
{
	harness_kill(harness, 1);
	harness_advance(harness, 100);
	has_old_writes = true;
	harness->add_ports = add_old_writes;
	harness_start(harness, 1);
	harness_run(harness);
	harness_ask(harness, 1, ULOG_POSTSUSPEND, LUID);
}

static void a_killed_writer_may_be_suspended_before_the_next_starts(void **state)
{
	struct harness *harness = harness_new(3, NULL);

	(void)state;
	harness_activate(harness, 1, LUID, DISK " nosync devices:1");
	kill_and_suspend_writer(harness);
	harness_activate(harness, 2, LUID, DISK " devices:1");
	harness_mark_flush(harness, 2, LUID, MARKED);
	assert_int_equal(backup(harness).writer_count, 1);
	harness_end(harness);
}

static void a_writer_may_be_killed_while_all_change_their_tables(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK " nosync devices:1");

	(void)state;
	for (uint32_t node = 1; node <= 2; node++)
		harness_construct(harness, node, LUID + 1, DISK " devices:2");
	harness_suspend(harness, 2, LUID);
	kill_and_suspend_writer(harness);
	/* As its daemon does when it finds the next table loaded. */
	harness_order(harness, 1, &(struct wire_op){.kind = OP_REPLACE});
	harness_run(harness);
	harness_resume(harness, 2, LUID + 1);
	harness_mark_flush(harness, 2, LUID + 1, MARKED);
	assert_int_equal(backup(harness).writer_count, 1);
	harness_end(harness);
}

/* The next writer's daemon starts only after that. */
static void it_lasts_as_long_as_the_writes_of_a_node_without_a_table(void **state)
{
	struct harness *harness = harness_new(3, NULL);

	(void)state;
	harness_leave(harness, 2);
	harness_activate(harness, 1, LUID, DISK " nosync");
	kill_and_suspend_writer(harness);
	harness_ask(harness, 1, ULOG_DTR, LUID);
	harness_start(harness, 2);
	harness_activate(harness, 2, LUID, DISK);
	harness_advance(harness, 30000);
	assert_int_equal(backup(harness).region_count, REGIONS);
	has_old_writes = false;
	harness_advance(harness, 1000);
	assert_int_equal(backup(harness).region_count, 0);
	harness_end(harness);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(none_is_written_while_writers_leave_in_order),
		cmocka_unit_test(none_is_written_where_other_data_may_follow_the_log),
		cmocka_unit_test(an_old_bitmap_hides_no_mark),
		cmocka_unit_test(an_orderly_stop_leaves_nothing_to_resync),
		cmocka_unit_test(fencing_ends_it_after_the_bitmap_is_written_anew),
		cmocka_unit_test(it_lasts_until_all_former_writers_are_fenced),
		cmocka_unit_test(without_fencing_it_lasts_until_the_node_is_back),
		cmocka_unit_test(a_node_that_returns_ends_it_when_its_write_is_over),
		cmocka_unit_test(the_former_writer_may_be_back_before_the_next_takes_over),
		cmocka_unit_test(a_writer_whose_device_failed_has_named_no_former_one),
		cmocka_unit_test(a_former_writer_detaches_when_its_write_is_over),
		cmocka_unit_test(a_node_that_has_yet_to_attach_again_may_have_been_the_writer),
		cmocka_unit_test(it_ends_when_that_node_has_no_table),
		cmocka_unit_test(a_writer_begins_none_before_a_message_has_come_back),
		cmocka_unit_test(backups_that_cannot_be_read_fail_the_device),
		cmocka_unit_test(the_status_claims_nothing_of_a_log_without_a_size),
		cmocka_unit_test(a_new_daemon_without_the_device_does_not_end_it),
		cmocka_unit_test(a_killed_writer_may_be_suspended_before_the_next_starts),
		cmocka_unit_test(a_writer_may_be_killed_while_all_change_their_tables),
		cmocka_unit_test(it_lasts_as_long_as_the_writes_of_a_node_without_a_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
