/* SPDX-License-Identifier: GPL-2.0-or-later */
/* From the record that the engine saves to the request that the helper process gets. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/devices/helper_packet.h"

#define UUID "0a1b2c3d-data"

static const struct legs_entry entry = {
	.configured_id = 5,
	.configured = 2,
	.epoch = 3,
	.layout = {.devices_id = 7, .count = 1, .complete = 1, .places = {1}},
};

static void save_disks(struct own_records *records, uint32_t devices_id)
{
	struct disk_set_id ids[] = {{0, 1, "naa.1"}, {1, 2, "naa.2"}};
	const struct disk_set set = {.shape = {devices_id, .count = 2, .size_sectors = 2048},
				     .generation = 1,
				     .ids = ids,
				     .id_count = ARRAY_SIZE(ids)};
	struct bytes_buffer buffer = {0};

	disk_set_save(&set, 2, &buffer);
	assert_true(own_records_take(records,
				     &(struct saved){SAVED_DISK_SET, UUID, .bytes = buffer.data,
						     .size = buffer.size}));
	bytes_free(&buffer);
}

static void save_record(struct own_records *records)
{
	struct bytes_buffer buffer = {0};

	save_disks(records, 5);
	legs_entry_encode(&entry, &buffer);
	assert_true(
		own_records_take(records, &(struct saved){SAVED_LEGS, UUID, .bytes = buffer.data,
							  .size = buffer.size}));
	bytes_free(&buffer);
}

static void a_request_arrives_with_all_that_it_points_to(void **state)
{
	const char *const names[] = {"253:1", "", "a b", NULL};
	struct proposal *proposal = memory_new(1, sizeof(*proposal));
	struct helper_request request = {HELPER_VOTE, UUID, .proposal = proposal, .names = names};
	struct own_records records = {0};
	struct bytes_buffer packet = {0};

	(void)state;
	memcpy(proposal->text, "{}", sizeof("{}"));
	save_record(&records);
	own_records_prefer(&records, UUID, 1);
	request.record = own_records_copy(&records, UUID);
	own_records_free(&records);
	helper_packet_make(&request, &packet);
	disk_set_free(&request.record.disks);
	free(proposal);

	request = helper_packet_open(packet.data, packet.size);
	assert_string_equal(request.uuid, UUID);
	assert_string_equal(request.proposal->text, "{}");
	assert_int_equal(request.record.entry.layout.devices_id, 7);
	assert_int_equal(request.record.node, 2);
	assert_true(request.record.has_preferred && request.record.preferred == 1);
	assert_int_equal(disk_set_place_of(&request.record.disks, "naa.2"), 1);
	for (size_t i = 0; names[i]; i++)
		assert_string_equal(request.names[i], names[i]);
	assert_null(request.names[ARRAY_SIZE(names) - 1]);
	free((void *)(uintptr_t)request.names);
	bytes_free(&packet);
}

static void a_request_without_names_has_an_empty_list(void **state)
{
	struct helper_request request = {.action = HELPER_LIST};
	struct bytes_buffer packet = {0};

	(void)state;
	helper_packet_make(&request, &packet);
	request = helper_packet_open(packet.data, packet.size);
	assert_null(request.proposal);
	assert_null(request.names[0]);
	free((void *)(uintptr_t)request.names);
	bytes_free(&packet);
}

static void what_is_removed_or_damaged_is_not_known(void **state)
{
	struct own_records records = {0};

	(void)state;
	save_record(&records);
	assert_int_equal(own_records_find(&records, "another")->entry.epoch, 0);
	assert_false(own_records_take(&records, &(struct saved){SAVED_LEGS, UUID, .bytes = "xyz",
								.size = 3}));
	assert_int_equal(own_records_find(&records, UUID)->entry.epoch, 0);
	assert_int_equal(own_records_find(&records, UUID)->disks.shape.devices_id, 5);
	assert_false(own_records_take(&records, &(struct saved){SAVED_DISK_SET, .uuid = UUID}));
	assert_int_equal(records.map.count, 0);
}

static void the_former_disks_are_those_before_the_last_new_number(void **state)
{
	struct own_records records = {0};
	const struct disk_list *former;

	(void)state;
	save_disks(&records, 5);
	former = &own_records_find(&records, UUID)->former_disks;
	assert_int_equal(former->shape.devices_id, 0);
	save_disks(&records, 6);
	save_disks(&records, 6);
	assert_int_equal(former->shape.devices_id, 5);
	assert_string_equal(former->ids[1], "naa.2");
	own_records_free(&records);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_arrives_with_all_that_it_points_to),
		cmocka_unit_test(a_request_without_names_has_an_empty_list),
		cmocka_unit_test(the_former_disks_are_those_before_the_last_new_number),
		cmocka_unit_test(what_is_removed_or_damaged_is_not_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
