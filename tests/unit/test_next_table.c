/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a redefinition gets from the command to the helpers, and what they save of it. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/files/proposal_line.h"
#include "daemons/shared/tables/next_table.h"
#include "daemons/shared/tables/table_cache.h"
#include "daemons/shared/tasks/redefine_text.h"
#include "tests/unit/fake_sysfs.h"

#define UUID "uuid-m"
#define OLD  "userspace 5 uuid-m clustered-disk 253:9 1024 devices:5 2 8:0 0 8:16 0 1 handle_errors"
#define NEW  "userspace 5 uuid-m clustered-disk 253:9 1024 devices:6 2 8:16 0 8:32 0 1 handle_errors"

/* The first leg is replaced. */
static const struct next_table replacement = {
	.base_id = 5,
	.devices_id = 6,
	.sources = {1, DISK_IS_NEW, [LEGS_LOG_PLACE] = LEGS_LOG_PLACE},
	.table = {.length_sectors = 2048, .parameters = NEW},
	.paths.paths = {"/dev/b", "/dev/c"},
};

/* The cluster's disk set. */
static const struct disk_set *agreed(uint32_t devices_id, uint64_t size_sectors, size_t id_count)
{
	static struct disk_set_id ids[] = {{0, 1, "naa.1"}, {1, 1, "naa.2"}, {2, 1, "naa.3"}};
	static struct disk_set set = {.generation = 1, .ids = ids};

	set.shape = (struct mirror_shape){devices_id, .count = 3, .spares = 1,
					  .size_sectors = size_sectors};
	set.id_count = id_count;
	return &set;
}

static void a_table_counts_only_when_it_is_adopted_and_agreed(void **state)
{
	struct next_table late = replacement;
	struct next_table next;
	struct disk_paths paths;
	struct dm_table table = {.parameters = OLD};

	(void)state;
	table_cache_store(UUID, &table);
	assert_int_equal(next_table_stage(UUID, 2, &replacement), 0);
	assert_int_equal(next_table_find_configured(UUID, 6, &table), -ENODATA);
	assert_int_equal(next_table_adopt(UUID, 2), 0);
	/* The helper of a proposal that was cancelled before. */
	late.table.parameters[0] = 'x';
	assert_int_equal(next_table_stage(UUID, 1, &late), 0);
	assert_int_equal(next_table_find_configured(UUID, 5, &table), 0);
	assert_string_equal(table.parameters, OLD);
	assert_int_equal(next_table_find_configured(UUID, 7, &table), -ENODATA);
	assert_int_equal(next_table_find_configured(UUID, 6, &table), 0);
	assert_string_equal(table.parameters, NEW);
	disk_set_file_load_paths(UUID, 6, &paths);
	assert_string_equal(paths.paths[1], "/dev/c");

	assert_true(next_table_load(UUID, 6, &next));
	assert_int_equal(next_table_agreed_sectors(agreed(6, 1024, 0), &next), 0);
	assert_int_equal(next_table_agreed_sectors(agreed(6, 2048, 0), &next), 2048);
}

static void a_size_is_owed_only_until_the_table_has_had_it(void **state)
{
	(void)state;
	assert_int_equal(next_table_stage(UUID, 1, &replacement), 0);
	assert_int_equal(next_table_adopt(UUID, 1), 0);
	assert_int_equal(next_table_wanted_sectors(UUID, agreed(5, 1024, 0), &replacement, 1024),
			 0);
	assert_int_equal(next_table_wanted_sectors(UUID, agreed(6, 2048, 0), &replacement, 1024),
			 2048);
	assert_int_equal(next_table_wanted_sectors(UUID, agreed(6, 2048, 0), &replacement, 1024),
			 2048);
	assert_int_equal(next_table_wanted_sectors(UUID, agreed(6, 2048, 0), &replacement, 2048),
			 2048);
	assert_int_equal(next_table_wanted_sectors(UUID, agreed(6, 2048, 0), &replacement, 1024),
			 1024);
	/* It grows again. */
	assert_int_equal(next_table_adopt(UUID, 1), 0);
	assert_int_equal(next_table_wanted_sectors(UUID, agreed(6, 2048, 0), &replacement, 1024),
			 2048);
}

static void what_is_known_of_a_disk_moves_with_it_once(void **state)
{
	struct leg_disk disks[2] = {{.device = "8:0", .mirror = 9ULL << 32 | 5},
				    {.device = "8:16", .mirror = 9ULL << 32 | 5, .replaced = true}};

	(void)state;
	table_cache_store_disks(UUID, disks, 2);
	for (int i = 0; i < 2; i++) {
		next_table_move_disks(UUID, &replacement);
		memset(disks, 0, sizeof(disks));
		table_cache_load_disks(UUID, disks, 2);
		assert_string_equal(disks[0].device, "8:16");
		assert_true(disks[0].replaced && disks[0].mirror == (9ULL << 32 | 6));
		assert_string_equal(disks[1].device, "");
	}
}

static void a_node_that_did_not_vote_needs_all_identities(void **state)
{
	struct dm_table live = {.length_sectors = 2048, .parameters = OLD};
	struct dm_table table;

	(void)state;
	assert_int_equal(next_table_derive(UUID, agreed(6, 2048, 2), &live), -ENODATA);
	assert_int_equal(next_table_derive(UUID, agreed(6, 2048, 3), &live), 0);
	assert_int_equal(next_table_find_configured(UUID, 7, &table), -ENODATA);
	assert_int_equal(next_table_find_configured(UUID, 6, &table), 0);
	assert_string_equal(table.parameters, "userspace 5 uuid-m clustered-core 1024 devices:6 "
					      "spare:0:0 2 0:0 0 0:0 0 1 handle_errors");
	strstr(live.parameters, "8:16 0")[5] = '8';
	assert_int_equal(next_table_derive(UUID, agreed(6, 2048, 3), &live), -ENODATA);
}

static void the_words_of_the_log_are_switched(void **state)
{
	char text[MIRROR_LINE_SIZE];
	struct mirror_line line;

	(void)state;
	assert_int_equal(mirror_line_parse("clogd 5 u integrated_flush clustered-core 64 "
					   "block_on_error 2 8:0 0 8:16 0 0",
					   &line),
			 0);
	assert_int_equal(mirror_line_region_size(&line), 64);
	mirror_line_set_log(&line, "/dev/log", (struct mirror_switches){0});
	assert_int_equal(mirror_line_render(&line, 6, false, line.legs, 2, text), 0);
	assert_string_equal(text, "clogd 5 u clustered-disk /dev/log 64 devices:6 2 8:0 0 8:16 0");
	mirror_line_set_log(&line, "8:32", (struct mirror_switches){true, true});
	assert_int_equal(mirror_line_render(&line, 6, false, line.legs, 2, text), 0);
	assert_string_equal(text, "clogd 7 u integrated_flush clustered-disk 8:32 64 "
				  "block_on_error devices:6 2 8:0 0 8:16 0");
}

static bool decodes(const char *text)
{
	struct json_object *json = json_tokener_parse(text);
	struct redefine_text decoded;
	bool is_valid = redefine_text_decode(json, &decoded);

	json_object_put(json);
	return is_valid;
}

static void a_proposal_arrives_as_it_was_made(void **state)
{
	static struct redefine_text text = {
		.redefinition = {.base_id = 5,
				 .shape = {6, 3, 1, true, 1ULL << 40},
				 .has_labels = true},
		.disks[1] = {"/dev/a \"b\"", "naa.1", 2048, UINT64_MAX},
		.switches.integrated_flush = true,
	};
	static struct redefine_text decoded;
	struct proposal proposal = {.kind = PROPOSAL_REDEFINE, .timeout_ms = 30000};
	struct proposal loaded;
	struct json_object *json;

	(void)state;
	memset(text.redefinition.sources, DISK_IS_NEW, DISK_PLACES);
	text.redefinition.sources[0] = 1;
	text.redefinition.sources[2] = 2;
	text.redefinition.sources[LEGS_LOG_PLACE] = LEGS_LOG_PLACE;
	proposal.redefinition = text.redefinition;
	json = redefine_text_encode(&text, NULL);
	(void)snprintf(proposal.text, sizeof(proposal.text), "%s",
		       json_object_to_json_string(json));
	json_object_put(json);
	assert_int_equal(proposal_line_store(UUID, 9, &proposal), 0);
	assert_false(proposal_line_load(UUID, 8, &loaded));
	assert_true(proposal_line_load(UUID, 9, &loaded));
	assert_true(loaded.redefinition.has_labels &&
		    loaded.redefinition.shape.size_sectors == 1ULL << 40);
	assert_memory_equal(loaded.redefinition.sources, text.redefinition.sources, DISK_PLACES);
	json = json_tokener_parse(loaded.text);
	assert_true(redefine_text_decode(json, &decoded));
	json_object_put(json);
	assert_memory_equal(decoded.disks, text.disks, sizeof(text.disks));
	assert_memory_equal(decoded.redefinition.sources, text.redefinition.sources, DISK_PLACES);
	assert_true(decoded.switches.integrated_flush && decoded.redefinition.shape.spares == 1);

	assert_true(decodes("{\"base_id\":5,\"devices_id\":6,\"disks\":[1,0]}"));
	assert_false(decodes("{\"base_id\":5,\"devices_id\":6,\"disks\":[1,1]}"));
	assert_false(decodes("{\"base_id\":5,\"devices_id\":6,\"disks\":[1,256]}"));
	assert_false(decodes("{\"base_id\":5,\"devices_id\":6,\"disks\":[1,\"x\"]}"));
	assert_false(decodes("{\"base_id\":5,\"devices_id\":6,\"disks\":7}"));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_table_counts_only_when_it_is_adopted_and_agreed,
						fake_sysfs_make, fake_sysfs_remove),
		cmocka_unit_test_setup_teardown(a_size_is_owed_only_until_the_table_has_had_it,
						fake_sysfs_make, fake_sysfs_remove),
		cmocka_unit_test_setup_teardown(what_is_known_of_a_disk_moves_with_it_once,
						fake_sysfs_make, fake_sysfs_remove),
		cmocka_unit_test_setup_teardown(a_node_that_did_not_vote_needs_all_identities,
						fake_sysfs_make, fake_sysfs_remove),
		cmocka_unit_test(the_words_of_the_log_are_switched),
		cmocka_unit_test_setup_teardown(a_proposal_arrives_as_it_was_made, fake_sysfs_make,
						fake_sysfs_remove),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
