/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/answers/status.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/label/label.h"
#include "common/memory.h"
#include "common/printable.h"
#include "daemons/shared/client/json_read.h"

#define NAME_SIZE 512

static struct id_list parse_ids(struct json_object *array)
{
	struct id_list list = {NULL, json_length(array)};

	list.ids = memory_new(list.count + 1, sizeof(*list.ids));
	for (size_t i = 0; i < list.count; i++)
		list.ids[i] = json_object_get_uint64(json_at(array, i));
	return list;
}

static struct node_regions_list parse_regions(struct json_object *array, const char *key)
{
	struct node_regions_list list = {NULL, json_length(array)};

	list.entries = memory_new(list.count + 1, sizeof(*list.entries));
	for (size_t i = 0; i < list.count; i++) {
		struct json_object *entry = json_at(array, i);

		list.entries[i] =
			(struct node_regions){json_number(entry, "node"), json_number(entry, key)};
	}
	return list;
}

static struct counter_list parse_counters(struct json_object *object)
{
	struct counter_list list = {NULL, 0};

	if (!json_object_is_type(object, json_type_object))
		return list;
	list.entries =
		memory_new((size_t)json_object_object_length(object) + 1, sizeof(*list.entries));
	json_object_object_foreach(object, name, value)
	{
		list.entries[list.count++] = (struct counter){name, json_object_get_uint64(value)};
	}
	return list;
}

static struct fence_attempt *parse_attempts(struct json_object *array)
{
	struct fence_attempt *attempts = memory_new(json_length(array) + 1, sizeof(*attempts));

	for (size_t i = 0; i < json_length(array); i++) {
		struct json_object *entry = json_at(array, i);

		attempts[i] = (struct fence_attempt){.node = json_number(entry, "node"),
						     .run_by = json_number(entry, "run_by"),
						     .state = json_string(entry, "state"),
						     .age_s = json_number(entry, "age_s"),
						     .took_s = json_number(entry, "took_s"),
						     .output = json_string(entry, "output")};
	}
	return attempts;
}

static struct missing_mirror *parse_missing(struct json_object *array)
{
	struct missing_mirror *missing = memory_new(json_length(array) + 1, sizeof(*missing));

	for (size_t i = 0; i < json_length(array); i++) {
		struct json_object *entry = json_at(array, i);

		missing[i] = (struct missing_mirror){.uuid = json_string(entry, "uuid"),
						     .name = json_string(entry, "name"),
						     .reason = json_string(entry, "reason")};
	}
	return missing;
}

static void parse_node(struct json_object *object, struct node_status *node)
{
	struct json_object *settings = json_member(object, "settings");

	*node = (struct node_status){
		.id = json_number(object, "id"),
		.version = json_string(object, "version"),
		.protocol = json_number(object, "protocol"),
		.quorate = json_flag(object, "quorate"),
		.joined = json_flag(object, "joined"),
		.members = parse_ids(json_member(object, "members")),
		.other_half = parse_ids(json_member(object, "rivals")),
		.unfenced = parse_ids(json_member(object, "unfenced")),
		.attempts = parse_attempts(json_member(object, "fence_attempts")),
		.attempt_count = json_length(json_member(object, "fence_attempts")),
		.missing = parse_missing(json_member(object, "missing")),
		.missing_count = json_length(json_member(object, "missing")),
		.kernel = json_string(object, "kernel"),
		.kernel_may_crash = json_flag(object, "kernel_may_crash"),
		.corosync_lacks_key = json_flag(object, "corosync_lacks_key"),
		.configured_nodes = json_number(object, "configured_nodes"),
		.fence_command = json_string(object, "fence_command"),
		.uptime_seconds = json_number(object, "uptime_s"),
		.lacks_io_uring = strcmp(json_string(object, "log_io"), "threads") == 0,
		.log_level = json_string(object, "log_level"),
		.window_regions = json_number(settings, "window"),
		.hold_ms = json_number(settings, "hold_ms"),
		.fencing = json_flag(settings, "fencing"),
		.fencing_kept_on_by = parse_ids(json_member(object, "fencing_kept_on_by")),
		.too_old = parse_ids(json_member(object, "too_old")),
		.counters = parse_counters(json_member(object, "counters")),
	};
}

static int hex_value(char digit)
{
	static const char digits[] = "0123456789abcdef";
	const char *at = digit ? strchr(digits, digit) : NULL;

	return at ? (int)(at - digits) : -1;
}

bool log_plain_name(char *text, size_t size, const char *name)
{
	const char *from = name;
	size_t used = 0;

	while (*from && used + 1 < size) {
		int high = from[0] == '\\' && from[1] == 'x' ? hex_value(from[2]) : -1;
		int low = high >= 0 ? hex_value(from[3]) : -1;

		text[used++] = (char)(low >= 0 ? high * 16 + low : *from);
		from += low >= 0 ? 4 : 1;
	}
	text[used] = '\0';
	if (*text && strlen(text) == used && printable_is(text))
		return true;
	(void)snprintf(text, size, "%s", name);
	return false;
}

/* Kept in the JSON, whose strings live as long as the status. */
static const char *make_title(struct json_object *object)
{
	const char *name = json_string(object, "name");
	char plain[NAME_SIZE];

	if (!*name)
		return json_string(object, "uuid");
	(void)log_plain_name(plain, sizeof(plain), name);
	(void)json_object_object_add(object, "title", json_object_new_string(plain));
	return json_string(object, "title");
}

static struct disk_status parse_disk(struct json_object *object)
{
	const char *path = json_string(object, "path");

	return (struct disk_status){
		.path = path,
		.device = json_string(object, "device"),
		.is_absent = json_member(object, "path") && !*path,
		.last_path = json_string(object, "last_path"),
		.wwid = json_string(object, "wwid"),
		.id = json_string(object, "id"),
		.is_unverified = json_member(object, "verified") && !json_flag(object, "verified"),
	};
}

static void parse_legs(struct json_object *array, struct log_status *log)
{
	log->leg_count = json_length(array);
	log->legs = memory_new(log->leg_count + 1, sizeof(*log->legs));
	for (size_t i = 0; i < log->leg_count; i++) {
		struct json_object *leg = json_at(array, i);

		log->legs[i] = (struct leg_status){
			.state = json_string(leg, "state"),
			.preferred = json_string(leg, "preferred"),
			.taken_out = json_flag(leg, "taken_out"),
			.is_replaced = json_flag(leg, "replaced"),
			.obstacle = json_string(leg, "obstacle"),
			.is_formatted = json_flag(leg, "formatted"),
			.disk = parse_disk(leg),
			.lacking_regions = json_number(leg, "lacks"),
			.failing_on = parse_ids(json_member(leg, "failing_on")),
			.since_s = json_number(leg, "since"),
			.failed_on = parse_ids(json_member(leg, "failed_on")),
			.returns_after_s = json_number(leg, "returns_after_s"),
		};
	}
}

static void parse_hanging(struct json_object *array, struct log_status *log)
{
	log->hanging_count = json_length(array);
	log->hanging = memory_new(log->hanging_count + 1, sizeof(*log->hanging));
	for (size_t i = 0; i < log->hanging_count; i++)
		log->hanging[i] =
			(struct hanging_disk){json_number(json_at(array, i), "leg"),
					      parse_ids(json_member(json_at(array, i), "nodes"))};
}

static void free_legs(struct log_status *log)
{
	for (size_t i = 0; i < log->leg_count; i++) {
		free(log->legs[i].failing_on.ids);
		free(log->legs[i].failed_on.ids);
	}
	free(log->legs);
	for (size_t i = 0; i < log->hanging_count; i++)
		free(log->hanging[i].nodes.ids);
	free(log->hanging);
}

static struct hazard_status parse_hazards(struct json_object *object)
{
	return (struct hazard_status){
		.swap = json_string(object, "swap"),
		.state_directory = json_string(object, "state_directory"),
		.no_flush_above = json_string(object, "no_flush_above"),
		.no_flush_below = json_string(object, "no_flush_below"),
		.no_cache_claimed = json_string(object, "no_cache_claimed"),
		.bypass = json_string(object, "bypass"),
	};
}

static void parse_log(struct json_object *object, struct log_status *log)
{
	struct json_object *device = json_member(object, "log_device");
	struct json_object *verified = json_member(object, "verified");

	*log = (struct log_status){
		.uuid = json_string(object, "uuid"),
		.name = json_string(object, "name"),
		.title = make_title(object),
		.type = json_string(object, "type"),
		.kernel_log = json_string(object, "kernel_log"),
		.is_module_advised = json_flag(object, "module_advised"),
		.spreads_reads = strcmp(json_string(object, "reads"), "spread") == 0,
		.state = json_string(object, "state"),
		.reason = json_string(object, "reason"),
		.writes_wait = json_flag(object, "writes_wait"),
		.suspended_s = json_number(object, "suspended_s"),
		.devices_id = json_number(object, "device_set"),
		.reserved_regions = json_number(object, "reserved_regions"),
		.region_bytes = json_number(object, "region_size") * SECTOR_BYTES,
		.regions = json_number(object, "regions"),
		.in_sync = json_number(object, "in_sync"),
		.has_write_map = json_flag(object, "write_map"),
		.unwritten = json_number(object, "unwritten"),
		.dirty = json_number(object, "dirty"),
		.retained = json_number(object, "retained"),
		.window_regions = json_number(object, "window"),
		.writer = json_number(object, "log_writer"),
		.attached = parse_ids(json_member(object, "active_on")),
		.lost = parse_ids(json_member(object, "unfenced")),
		.unheard = parse_ids(json_member(object, "unknown_writes")),
		.recovering = parse_regions(json_member(object, "resyncing"), "region"),
		.resync_limit = json_number(object, "resync_limit"),
		.resync_rate = json_number(object, "resync_rate"),
		.marked = parse_regions(json_member(object, "marked"), "regions"),
		.device = json_string(device, "device"),
		.log_disk = parse_disk(device),
		.device_is_dead = strcmp(json_string(device, "health"), "D") == 0,
		.lacks_backup = json_flag(device, "lacks_backup"),
		.log_on_legs = json_flag(device, "on_legs"),
		.log_in_memory = json_flag(device, "in_memory"),
		.log_in_memory_s = json_number(device, "in_memory_s"),
		.log_failing_on = parse_ids(json_member(device, "failing_on")),
		.degraded = json_flag(object, "degraded"),
		.resync_finishing = json_flag(object, "resync_finishing"),
		.missed = json_number(object, "missed"),
		.left_alone = json_flag(object, "disks_left_alone"),
		.changing = parse_ids(json_member(object, "changing_legs")),
		.changing_s = json_number(object, "changing_legs_s"),
		.change_waits_for = json_string(object, "change_waits_for"),
		.sizes_differ = json_flag(object, "sizes_differ"),
		.waits_for_fencing = json_flag(object, "waits_for_fencing"),
		.instances = json_length(json_member(object, "instances")),
		.lost_sector = json_number(json_member(object, "lost_sectors"), "first"),
		.lost_sector_count = json_number(json_member(object, "lost_sectors"), "count"),
		.repairs_sectors = json_flag(object, "repairs_sectors"),
		.hazards = parse_hazards(json_member(object, "hazards")),
		.verified = {.node = json_number(verified, "node"),
			     .ended_s = json_number(verified, "ended"),
			     .regions = json_number(verified, "regions"),
			     .differing = json_number(verified, "differing"),
			     .unproven = json_number(verified, "unproven"),
			     .unreadable = json_number(verified, "unreadable")},
		.counters = parse_counters(json_member(object, "counters")),
	};
	parse_legs(json_member(object, "legs"), log);
	parse_hanging(json_member(object, "hanging"), log);
}

int status_parse(const char *text, struct status *status)
{
	struct json_object *logs;

	*status = (struct status){.json = json_tokener_parse(text)};
	logs = json_member(status->json, "logs");
	if (!json_member(status->json, "node") || !json_object_is_type(logs, json_type_array)) {
		json_object_put(status->json);
		return -EBADMSG;
	}
	parse_node(json_member(status->json, "node"), &status->node);
	status->log_count = json_length(logs);
	status->logs = memory_new(status->log_count + 1, sizeof(*status->logs));
	for (size_t i = 0; i < status->log_count; i++)
		parse_log(json_at(logs, i), &status->logs[i]);
	return 0;
}

void status_free(struct status *status)
{
	for (size_t i = 0; i < status->log_count; i++) {
		struct log_status *log = &status->logs[i];

		free(log->attached.ids);
		free(log->lost.ids);
		free(log->unheard.ids);
		free(log->recovering.entries);
		free(log->marked.entries);
		free(log->changing.ids);
		free(log->log_failing_on.ids);
		free_legs(log);
		free(log->counters.entries);
	}
	free(status->logs);
	free(status->node.members.ids);
	free(status->node.other_half.ids);
	free(status->node.unfenced.ids);
	free(status->node.fencing_kept_on_by.ids);
	free(status->node.too_old.ids);
	free(status->node.attempts);
	free(status->node.missing);
	free(status->node.counters.entries);
	json_object_put(status->json);
	*status = (struct status){NULL};
}

bool leg_is_in_use(const struct leg_status *leg)
{
	return strcmp(leg->state, "in use") == 0 || strcmp(leg->state, "copying") == 0;
}

size_t log_legs_in_use(const struct log_status *log)
{
	size_t count = 0;

	for (size_t i = 0; i < log->leg_count; i++)
		count += leg_is_in_use(&log->legs[i]);
	return count;
}

bool log_lacks_leg(const struct log_status *log)
{
	for (size_t i = 0; i < log->leg_count; i++)
		if (strcmp(log->legs[i].state, "not in use") == 0 && log->in_sync == log->regions)
			return true;
	return log_legs_in_use(log) == 1;
}

struct id_list log_hanging_on(const struct log_status *log, uint64_t leg)
{
	for (size_t i = 0; i < log->hanging_count; i++)
		if (log->hanging[i].leg == leg)
			return log->hanging[i].nodes;
	return (struct id_list){NULL, 0};
}

bool id_list_has(const struct id_list *list, uint64_t id)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->ids[i] == id)
			return true;
	return false;
}

bool log_hangs_on_any(const struct log_status *log, const struct id_list *nodes)
{
	for (size_t i = 0; i < log->hanging_count; i++)
		for (size_t j = 0; j < nodes->count; j++)
			if (id_list_has(&log->hanging[i].nodes, nodes->ids[j]))
				return true;
	return false;
}

bool disk_has_label(const struct disk_status *disk)
{
	return strncmp(disk->id, LABEL_ID_PREFIX, strlen(LABEL_ID_PREFIX)) == 0;
}

const char *log_device_name(const struct log_status *log)
{
	const struct disk_status *disk = &log->log_disk;

	if (log->log_on_legs)
		return "legs";
	return disk_has_label(disk) && *disk->path ? disk->path : log->device;
}

bool log_lists_log_device(const struct log_status *log)
{
	return log->leg_count && (log->log_in_memory || strcmp(log->type, "clustered-disk") == 0);
}

static bool is_missing(const struct leg_status *leg)
{
	return strcmp(leg->state, "not in use") == 0 ||
	       (leg_is_in_use(leg) && leg->failing_on.count);
}

bool log_is_degraded(const struct log_status *log)
{
	for (size_t i = 0; i < log->leg_count; i++)
		if (is_missing(&log->legs[i]) || log->legs[i].failing_on.count)
			return true;
	return log_lacks_leg(log) || log->log_in_memory || log->device_is_dead;
}

/*
 * No node has a region between two batches. Without a device-set number that cannot be told from a leg that has failed, for
 * which a resync is only tried now and then.
 */
bool log_is_resyncing(const struct log_status *log)
{
	if (log->in_sync >= log->regions || log_lacks_leg(log))
		return false;
	if (log->recovering.count || log->resync_rate)
		return true;
	return log->devices_id && log->attached.count && !log->left_alone && !log->writes_wait &&
	       !log->waits_for_fencing && !log->unheard.count;
}

bool log_is_changing(const struct log_status *log)
{
	return log->changing.count > 0 || strcmp(log->state, "suspended") == 0 ||
	       strcmp(log->state, "joining") == 0;
}

/*
 * A daemon that was restarted knows no regions until a kernel has reconnected. A leg can stand in for another one only when
 * all nodes count it as complete and have updated their tables and the labels, a moment after its last region was copied.
 */
bool log_is_in_sync(const struct log_status *log)
{
	for (size_t i = 0; i < log->leg_count; i++)
		if (is_missing(&log->legs[i]) ||
		    (!log->left_alone && strcmp(log->legs[i].state, "copying") == 0))
			return false;
	return log->regions && log->in_sync >= log->regions && !log_lacks_leg(log) &&
	       !log->resync_finishing && !log->changing.count;
}

uint64_t log_unsynced_bytes(const struct log_status *log)
{
	return log->in_sync < log->regions ? (log->regions - log->in_sync) * log->region_bytes : 0;
}

uint64_t log_seconds_left(const struct log_status *log, uint64_t bytes_per_second)
{
	uint64_t bytes = log_unsynced_bytes(log);

	return bytes_per_second ? (bytes + bytes_per_second - 1) / bytes_per_second : 0;
}

struct node_regions log_most_marked(const struct log_status *log)
{
	struct node_regions most = {0, 0};

	for (size_t i = 0; i < log->marked.count; i++)
		if (log->marked.entries[i].regions > most.regions)
			most = log->marked.entries[i];
	return most;
}
