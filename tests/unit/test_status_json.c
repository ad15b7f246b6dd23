/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the daemon writes, read by what clogctl reads it with. */
#include "tests/unit/unit.h"

#include <json-c/json.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/wire/wire.h"
#include "cluster/state/wire/wire_command.h"
#include "common/printable.h"
#include "daemons/clogctl/answers/region_map.h"
#include "daemons/clogctl/answers/status.h"
#include "daemons/clogd/control/map_json.h"
#include "daemons/clogd/control/status_json.h"
#include "daemons/clogd/control/verified.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/client/status_aliases.h"
#include "tests/lib/engine_harness.h"

#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024 nosync"
#define CORE "131072 clustered-core 1024"
#define LUID 0xffff888012340000ULL

/* The names that device-mapper would have. */
const char *device_name(const struct devices *devices, const char *uuid)
{
	(void)devices;
	return strcmp(uuid, HARNESS_UUID) == 0 ? "mirror-1" : "";
}

const char *device_kernel_log(const struct devices *devices, const char *uuid)
{
	(void)devices;
	return strcmp(uuid, HARNESS_UUID) == 0 ? "clogd" : "";
}

const struct devices_counters *devices_counters(const struct devices *devices)
{
	static const struct devices_counters counters = {.cycled = 3};

	(void)devices;
	return &counters;
}

static char *write_status(const struct engine *engine, enum status_detail detail)
{
	struct status_sources sources = {
		.engine = engine,
		.version = "1.2.3",
		.log_level = "notice",
		.fence_command = "/bin/fence",
		.uptime_seconds = 77,
		.detail = detail,
	};

	return status_json(&sources);
}

static struct status read_status(const struct engine *engine)
{
	char *text = write_status(engine, STATUS_WHOLE);
	struct status status;

	assert_int_equal(status_parse(text, &status), 0);
	free(text);
	return status;
}

/* Where device-mapper has the mirror it is not said to be out of use. */
static void a_restarted_daemon_waits_for_its_kernel(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	struct status status;

	(void)state;
	harness_kill(harness, 1);
	harness_start(harness, 1);
	harness_run(harness);
	status = read_status(harness_node(harness, 1)->engine);
	assert_int_equal(status.log_count, 1);
	assert_string_equal(status.logs[0].state, "joining");
	assert_non_null(strstr(status.logs[0].reason, "waiting for this node's kernel"));
	status_free(&status);
	harness_activate(harness, 1, LUID, DISK);
	status = read_status(harness_node(harness, 1)->engine);
	assert_string_equal(status.logs[0].state, "active");
	status_free(&status);
	harness_end(harness);
}

/* It was suspended by the former daemon, so its kernel has nothing to ask. */
static void a_restarted_daemon_says_why_the_mirror_is_suspended(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	struct status status;

	(void)state;
	harness_kill(harness, 1);
	harness_start(harness, 1);
	harness_recall(harness_node(harness, 1)->engine,
		       (struct saved){SAVED_SUSPENDED, HARNESS_UUID, .numbers = &(uint32_t){7},
				      .count = 1});
	harness_run(harness);
	status = read_status(harness_node(harness, 1)->engine);
	assert_string_equal(status.logs[0].state, "refused");
	assert_non_null(strstr(status.logs[0].reason, "suspended until it has their table"));
	status_free(&status);
	harness_free(harness);
}

static void only_the_socket_has_the_names_that_1_0_reads(void **state)
{
	static const char *const names[][2] = {
		{"attached", "active_on"},    {"writer", "log_writer"},
		{"devices_id", "device_set"}, {"recovering", "resyncing"},
		{"lost", "unfenced"},         {"unheard", "unknown_writes"},
	};
	struct harness *harness = harness_new_active(2, LUID, DISK);
	char *text = write_status(harness_node(harness, 1)->engine, STATUS_BRIEF);
	struct json_object *status = json_tokener_parse(text);
	struct json_object *log = json_at(json_member(status, "logs"), 0);

	(void)state;
	assert_int_equal(json_length(json_member(log, "attached")), 2);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		assert_true(json_object_equal(json_member(log, names[i][0]),
					      json_member(log, names[i][1])));
	status_aliases_remove(status);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		assert_null(json_member(log, names[i][0]));
		assert_non_null(json_member(log, names[i][1]));
	}
	json_object_put(status);
	free(text);
	harness_end(harness);
}

static void a_node_comes_back_as_written(void **state)
{
	struct harness *harness = harness_new(3, NULL);
	struct status status = read_status(harness_node(harness, 2)->engine);

	(void)state;
	assert_int_equal(status.node.id, 2);
	assert_string_equal(status.node.version, "1.2.3");
	assert_string_equal(status.node.log_level, "notice");
	assert_int_equal(status.node.uptime_seconds, 77);
	assert_true(status.node.quorate && status.node.joined);
	assert_int_equal(status.node.members.count, 3);
	assert_int_equal(status.node.members.ids[2], 3);
	assert_int_equal(status.node.window_regions, harness->settings.window_regions);
	assert_int_equal(status.node.hold_ms, harness->settings.hold_ms);
	assert_int_equal(status.log_count, 0);
	status_free(&status);
	/* Before Corosync answers there is no engine. */
	status = read_status(NULL);
	assert_int_equal(status.node.id, 0);
	assert_false(status.node.quorate);
	status_free(&status);
	harness_end(harness);
}

static void a_log_comes_back_as_written(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	struct status status;
	const struct log_status *log;

	(void)state;
	harness_mark_flush(harness, 1, LUID, 3);
	harness_clear(harness, 1, LUID, 3);
	harness_mark_flush(harness, 2, LUID, 9);
	assert_int_equal(engine_limit_resync(harness_node(harness, 1)->engine, harness->now_ms,
					     HARNESS_UUID, 1 << 20),
			 ENGINE_LIMIT_EVERYWHERE);
	harness_run(harness);
	status = read_status(harness_node(harness, 1)->engine);
	assert_int_equal(status.log_count, 1);
	log = &status.logs[0];
	assert_int_equal(log->resync_limit, 1 << 20);
	assert_string_equal(log->uuid, HARNESS_UUID);
	assert_string_equal(log->name, "mirror-1");
	assert_string_equal(log->type, "clustered-disk");
	assert_string_equal(log->state, "active");
	assert_false(log->writes_wait);
	assert_false(log->log_in_memory);
	assert_string_equal(log->device, HARNESS_DEVICE);
	assert_false(log->device_is_dead);
	assert_int_equal(log->region_bytes, 1024 * 512);
	assert_int_equal(log->regions, 128);
	assert_int_equal(log->in_sync, 128);
	assert_int_equal(log->dirty, 2);
	assert_int_equal(log->retained, 1);
	assert_int_equal(log->attached.count, 2);
	assert_int_equal(log->marked.count, 2);
	assert_int_equal(log->marked.entries[1].node, 2);
	assert_int_equal(log->marked.entries[1].regions, 1);
	assert_int_equal(log->instances, 1);
	assert_true(log->counters.count > 5);
	status_free(&status);
	harness_end(harness);
}

static void the_last_comparison_is_in_the_status(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	struct comparison comparison;
	char uuid[ULOG_UUID_SIZE];
	struct status status;

	(void)state;
	assert_int_not_equal(verified_parse("1 2 3 4 5 6 ", uuid, &comparison), 0);
	assert_int_not_equal(verified_parse("1 2 3 x 5 6 u", uuid, &comparison), 0);
	assert_int_not_equal(verified_parse("0 2 3 4 5 6 u", uuid, &comparison), 0);
	assert_int_equal(verified_parse("9 9 9 9 9 9 another uuid", uuid, &comparison), 0);
	assert_string_equal(uuid, "another uuid");
	assert_int_equal(verified_parse("1700000000 128 3 4 5 6 " HARNESS_UUID, uuid, &comparison),
			 0);
	assert_int_equal(engine_compared(harness_node(harness, 2)->engine, harness->now_ms, uuid,
					 &comparison),
			 0);
	harness_run(harness);
	status = read_status(harness_node(harness, 1)->engine);
	assert_int_equal(status.logs[0].verified.node, 2);
	assert_int_equal(status.logs[0].verified.ended_s, 1700000000);
	assert_int_equal(status.logs[0].verified.regions, 128);
	assert_int_equal(status.logs[0].verified.differing, 3);
	assert_int_equal(status.logs[0].verified.unproven, 4);
	assert_int_equal(status.logs[0].verified.unreadable, 5);
	status_free(&status);
	harness_end(harness);
}

/* The second of two legs is out of use, as an earlier daemon has kept it. */
static void recall_a_missing_leg(struct engine *engine, uint16_t held)
{
	struct legs_entry entry = {.configured_id = 5,
				   .configured = 2,
				   .epoch = 3,
				   .offline = held,
				   .layout = {.devices_id = 7, .count = 1, .complete = 1}};

	harness_recall_legs(engine, &entry);
}

static void a_leg_that_is_out_is_in_the_status(void **state)
{
	struct harness *harness =
		harness_new_active_with(2, LUID, DISK " devices:7", harness_add_silent_legs);
	struct outages outages = {0};
	struct outages kept = {0};
	struct bytes_buffer buffer = {0};
	struct outage outage = {
		.uuid = HARNESS_UUID, .place = 1, .since_s = 9, .nodes = {4, 6}, .node_count = 2};
	struct status_sources sources = {
		.engine = harness_node(harness, 1)->engine,
		.outages = &kept,
		.version = "1",
		.log_level = "info",
	};
	struct status status;
	char *text;

	(void)state;
	outages_add(&outages, &outage);
	outage.since_s = 1700000000;
	outages_add(&outages, &outage);
	outages_encode(&outages, HARNESS_UUID, &buffer);
	/* Cut off anywhere, it is left out. */
	for (size_t size = 0; size < buffer.size; size++)
		outages_decode(&kept, HARNESS_UUID, buffer.data, size);
	assert_null(kept.first);
	outages_decode(&kept, HARNESS_UUID, buffer.data, buffer.size);
	recall_a_missing_leg(harness_node(harness, 1)->engine, 2);
	text = status_json(&sources);
	assert_int_equal(status_parse(text, &status), 0);
	free(text);
	assert_true(status.logs[0].degraded);
	assert_non_null(strstr(status.logs[0].reason, "leg 2 of 2 was taken out of use"));
	assert_int_equal(status.logs[0].leg_count, 2);
	assert_string_equal(status.logs[0].legs[0].state, "in use");
	assert_string_equal(status.logs[0].legs[1].state, "not in use");
	assert_true(status.logs[0].legs[1].taken_out);
	assert_int_equal(status.logs[0].legs[1].since_s, 1700000000);
	assert_int_equal(status.logs[0].legs[1].failed_on.count, 2);
	assert_int_equal(status.logs[0].legs[1].failed_on.ids[1], 6);
	assert_int_equal(status.logs[0].changing.count, 0);
	status_free(&status);
	outages_drop(&outages, HARNESS_UUID, 1);
	assert_null(outages.first);
	outages_free(&kept);
	bytes_free(&buffer);
	harness_end(harness);
}

static void what_writes_wait_for_is_in_the_status(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	struct status status;

	(void)state;
	harness_quorum(harness, 1, QUORUM_NO);
	status = read_status(harness_node(harness, 1)->engine);
	assert_string_equal(status.logs[0].state, "frozen");
	assert_true(status.logs[0].writes_wait);
	status_free(&status);
	harness_free(harness);
}

static void a_resync_is_in_the_status_with_its_speed(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, CORE);
	struct status status;

	(void)state;
	harness_advance(harness, 1000);
	harness_set_sync(harness, 1, LUID, harness_get_work(harness, 1, LUID), true);
	harness_advance(harness, 1000);
	status = read_status(harness_node(harness, 1)->engine);
	assert_in_range(status.logs[0].resync_rate, 200000, 600000);
	assert_int_equal(status.logs[0].changing_s, 0);
	status_free(&status);
	harness_free(harness);
}

static void logs_are_told_apart(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, DISK);
	struct status status;

	(void)state;
	harness->uuid = "another \"log\"";
	harness_activate(harness, 1, LUID + 1, CORE);
	status = read_status(harness_node(harness, 1)->engine);
	assert_int_equal(status.log_count, 2);
	assert_string_equal(status.logs[0].uuid, HARNESS_UUID);
	assert_string_equal(status.logs[1].uuid, "another \"log\"");
	assert_string_equal(status.logs[1].name, "");
	assert_string_equal(status.logs[1].device, "");
	status_free(&status);
	harness_end(harness);
}

/* Readers want UTF-8, and terminals are shown it. */
static void a_uuid_of_any_bytes_is_told_in_printable_ones(void **state)
{
	struct harness *harness = harness_new(1, NULL);
	char *text;

	(void)state;
	harness->uuid = "gr\303\266n\033[2J\302\233m\377";
	harness_activate(harness, 1, LUID, CORE);
	text = write_status(harness_node(harness, 1)->engine, STATUS_WHOLE);
	assert_true(printable_is(text));
	assert_non_null(strstr(text, "\"uuid\":\"gr\303\266n\\\\x1b[2J\\\\xc2\\\\x9bm\\\\xff\""));
	free(text);
	harness_end(harness);
}

static void digests_are_given_when_they_are_wanted(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	char *texts[2];

	(void)state;
	for (uint32_t node = 1; node <= 2; node++) {
		char *plain = write_status(harness_node(harness, node)->engine, STATUS_WHOLE);
		struct json_object *json;
		struct json_object *digest;

		assert_null(strstr(plain, "digest"));
		free(plain);
		plain = write_status(harness_node(harness, node)->engine, STATUS_DIGESTS);
		json = json_tokener_parse(plain);
		free(plain);
		assert_true(json_object_object_get_ex(json, "node", &digest));
		assert_true(json_object_object_get_ex(digest, "digest", &digest));
		texts[node - 1] = strdup(json_object_get_string(digest));
		json_object_put(json);
	}
	assert_int_equal(strlen(texts[0]), 16);
	assert_string_equal(texts[0], texts[1]);
	free(texts[0]);
	free(texts[1]);
	harness_end(harness);
}

static void a_brief_status_lacks_only_the_counters_of_logs(void **state)
{
	struct harness *harness = harness_new_active(2, LUID, DISK);
	char *text = write_status(harness_node(harness, 1)->engine, STATUS_BRIEF);
	struct status whole = read_status(harness_node(harness, 1)->engine);
	struct status brief;

	(void)state;
	assert_int_equal(status_parse(text, &brief), 0);
	free(text);
	assert_true(whole.logs[0].counters.count > 0);
	assert_int_equal(brief.logs[0].counters.count, 0);
	assert_true(brief.node.counters.count > 0);
	assert_int_equal(brief.log_count, whole.log_count);
	assert_string_equal(brief.logs[0].uuid, whole.logs[0].uuid);
	assert_int_equal(brief.logs[0].in_sync, whole.logs[0].in_sync);
	status_free(&brief);
	status_free(&whole);
	harness_end(harness);
}

static void a_map_comes_back_as_written(void **state)
{
	struct harness *harness = harness_new_active(1, LUID, CORE);
	uint64_t region = harness_get_work(harness, 1, LUID);
	const struct engine *engine = harness_node(harness, 1)->engine;
	char *text = map_json(engine, HARNESS_UUID, 4096);
	struct region_map map;

	(void)state;
	assert_null(map_json(engine, "another", 10));
	assert_int_equal(region_map_parse(text, &map), 0);
	free(text);
	assert_int_equal(map.cell_count, 128);
	assert_int_equal(map_cell_kind(&map.cells[region]), CELL_RECOVERING);
	assert_int_equal(map_cell_kind(&map.cells[127]), CELL_UNSYNCED);
	region_map_free(&map);
	text = map_json(engine, HARNESS_UUID, 3);
	assert_int_equal(region_map_parse(text, &map), 0);
	free(text);
	assert_int_equal(map.cell_count, 3);
	assert_int_equal(map.cells[2].regions, 128 - 2 * 43);
	region_map_free(&map);
	harness_free(harness);
}

/* Node 2 says that of its fencing of node 7, and then time passes. The value keeps its engine from taking it for a new claim. */
static void tell_of_fencing(struct harness *harness, enum command_step step, const char *words,
			    uint64_t ms)
{
	struct command_message message = {TOPIC_FENCE, step, .node = 7, .value = 1};
	struct bytes_buffer body = {0};

	(void)snprintf(message.text, sizeof(message.text), "%s", words);
	command_message_encode(&message, &body);
	harness->uuid = "";
	harness_order(harness, 2,
		      &(struct wire_op){.kind = OP_COMMAND,
					.bytes = body.data,
					.byte_count = (uint32_t)body.size});
	harness_run(harness);
	harness_advance(harness, ms);
	engine_tick(harness_node(harness, 1)->engine, harness->now_ms);
}

static void attempts_to_fence_are_in_the_status(void **state)
{
	static const struct fence_attempt expected[] = {
		{7, 2, "failed", 20, 3, "no \"route\""},
		{7, 2, "stopped", 15, 1, "quorum was lost"},
		{7, 2, "succeeded", 12, 6, "off"},
		{7, 2, "running", 4, 4, ""},
	};
	static const enum command_step ends[] = {COMMAND_FAILED, COMMAND_STOPPED,
						 COMMAND_SUCCEEDED};
	struct harness *harness = harness_new(2, NULL);
	struct status status;

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
		tell_of_fencing(harness, COMMAND_BEGUN, "", expected[i].took_s * 1000);
		if (i < ARRAY_SIZE(ends))
			tell_of_fencing(harness, ends[i], expected[i].output, 2000);
	}
	status = read_status(harness_node(harness, 1)->engine);
	assert_string_equal(status.node.fence_command, "/bin/fence");
	assert_int_equal(status.node.attempt_count, ARRAY_SIZE(expected));
	for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
		const struct fence_attempt *attempt = &status.node.attempts[i];

		assert_int_equal(attempt->node, expected[i].node);
		assert_int_equal(attempt->run_by, expected[i].run_by);
		assert_string_equal(attempt->state, expected[i].state);
		assert_int_equal(attempt->age_s, expected[i].age_s);
		assert_int_equal(attempt->took_s, expected[i].took_s);
		assert_string_equal(attempt->output, expected[i].output);
	}
	status_free(&status);
	harness_free(harness);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_restarted_daemon_says_why_the_mirror_is_suspended),
		cmocka_unit_test(only_the_socket_has_the_names_that_1_0_reads),
		cmocka_unit_test(a_node_comes_back_as_written),
		cmocka_unit_test(a_restarted_daemon_waits_for_its_kernel),
		cmocka_unit_test(a_log_comes_back_as_written),
		cmocka_unit_test(the_last_comparison_is_in_the_status),
		cmocka_unit_test(a_leg_that_is_out_is_in_the_status),
		cmocka_unit_test(what_writes_wait_for_is_in_the_status),
		cmocka_unit_test(a_resync_is_in_the_status_with_its_speed),
		cmocka_unit_test(logs_are_told_apart),
		cmocka_unit_test(a_uuid_of_any_bytes_is_told_in_printable_ones),
		cmocka_unit_test(digests_are_given_when_they_are_wanted),
		cmocka_unit_test(a_brief_status_lacks_only_the_counters_of_logs),
		cmocka_unit_test(a_map_comes_back_as_written),
		cmocka_unit_test(attempts_to_fence_are_in_the_status),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
