/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/control/status_json.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/kernel_release.h"
#include "daemons/clogd/control/json_add.h"
#include "daemons/clogd/devices/hazards.h"
#include "daemons/shared/client/status_aliases.h"
#include "daemons/shared/dm/mirror_line.h"
#include "daemons/shared/start/labelled_expected.h"

/* As a string: a JSON number would lose bits in most readers. */
static void add_digest(struct json_object *object, uint64_t digest)
{
	char text[17];

	(void)snprintf(text, sizeof(text), "%016" PRIx64, digest);
	json_add_string(object, "digest", text);
}

static struct json_object *make_counters(const struct engine_counter *counters, size_t count)
{
	struct json_object *object = json_object_new_object();

	for (size_t i = 0; i < count; i++)
		json_add_number(object, counters[i].name, counters[i].value);
	return object;
}

static void add_netlink(struct json_object *counters, const struct netlink_counters *netlink)
{
	json_add_number(counters, "kernel_requests", netlink->requests);
	json_add_number(counters, "kernel_constructors", netlink->constructors);
	json_add_number(counters, "kernel_replies", netlink->replies);
	json_add_number(counters, "kernel_malformed", netlink->malformed);
	json_add_number(counters, "kernel_foreign", netlink->foreign);
	json_add_number(counters, "kernel_overruns", netlink->overruns);
	json_add_number(counters, "kernel_replies_lost", netlink->replies_lost);
}

static void add_devices(struct json_object *counters, const struct devices_counters *devices)
{
	json_add_number(counters, "devices_cycled", devices->cycled);
	json_add_number(counters, "device_cycles_busy", devices->cycles_busy);
	json_add_number(counters, "device_cycles_failed", devices->cycles_failed);
	json_add_number(counters, "devices_woken", devices->woken);
}

static struct json_object *make_settings(const struct engine_status *status)
{
	const struct engine_settings *settings = status->settings;
	struct json_object *object = json_object_new_object();

	json_add_number(object, "window", settings->window_regions);
	json_add_number(object, "hold_ms", settings->hold_ms);
	json_add_number(object, "crash_resync_ms", settings->crash_resync_ms);
	json_add_number(object, "mark_ahead", settings->mark_ahead_regions);
	json_add_number(object, "recovery_batch", settings->recovery_batch);
	json_add_number(object, "resync_limit", settings->resync_limit);
	json_add_bool(object, "fencing", settings->fencing || status->fencing_on.count > 0);
	json_add_number(object, "fence_timeout_ms", settings->fence_timeout_ms);
	json_add_number(object, "return_after_ms", settings->return_after_ms);
	json_add_number(object, "spare_after_ms", settings->spare_after_ms);
	return object;
}

static struct json_object *make_fenced(const struct fencings *fenced)
{
	struct json_object *array = json_object_new_array();

	for (uint32_t i = 0; i < fenced->count; i++) {
		struct json_object *entry = json_object_new_object();

		json_add_number(entry, "node", fenced->entries[i].node);
		json_add_number(entry, "ring", fenced->entries[i].ring);
		json_object_array_add(array, entry);
	}
	return array;
}

static struct json_object *make_fencings(const struct engine_status *status)
{
	static const char *const states[] = {[COMMAND_BEGUN] = "running",
					     [COMMAND_SUCCEEDED] = "succeeded",
					     [COMMAND_FAILED] = "failed",
					     [COMMAND_STOPPED] = "stopped"};
	struct json_object *array = json_object_new_array();

	for (size_t i = 0; i < status->fencing_count; i++) {
		const struct engine_fencing *fencing = &status->fencings[i];
		struct json_object *entry = json_object_new_object();
		uint64_t ended_ms =
			fencing->state == COMMAND_BEGUN ? status->now_ms : fencing->ended_ms;

		json_add_number(entry, "node", fencing->node);
		json_add_number(entry, "run_by", fencing->runner);
		json_add_string(entry, "state", states[fencing->state]);
		json_add_number(entry, "age_s", (status->now_ms - fencing->begun_ms) / 1000);
		json_add_number(entry, "took_s", (ended_ms - fencing->begun_ms + 500) / 1000);
		json_add_string(entry, "output", fencing->words);
		json_object_array_add(array, entry);
	}
	return array;
}

static struct json_object *make_missing(const struct uuidmap *missing)
{
	struct json_object *array = json_object_new_array();

	for (size_t i = 0; missing && i < missing->count; i++) {
		const struct expected_mirror *mirror = uuidmap_at(missing, i);
		struct json_object *entry = json_object_new_object();

		json_add_string(entry, "uuid", mirror->uuid);
		json_add_string(entry, "name", mirror->name);
		json_add_string(entry, "reason", mirror->reason);
		json_object_array_add(array, entry);
	}
	return array;
}

static void add_surroundings(struct json_object *node, const struct status_sources *sources)
{
	const struct group_votes *votes = sources->votes;

	json_add_string(node, "kernel", sources->kernel ? sources->kernel : "");
	json_add_bool(node, "kernel_may_crash",
		      sources->kernel && kernel_release_crashes_in_mirror(sources->kernel));
	json_add_bool(node, "corosync_lacks_key", votes && votes->lacks_key);
	json_add_number(node, "configured_nodes", votes ? votes->nodes : 0);
}

static struct json_object *make_node(const struct status_sources *sources)
{
	struct json_object *node = json_object_new_object();
	struct engine_status status = {0};
	struct json_object *counters;
	uint64_t position = 0;

	if (sources->engine) {
		engine_status(sources->engine, &status);
		position = engine_position(sources->engine);
	}
	json_add_number(node, "id", status.node);
	json_add_string(node, "version", sources->version);
	json_add_number(node, "protocol", status.protocol);
	json_add_bool(node, "quorate", status.quorate);
	/* Without it, the clogctl of version 1.0 creates mirrors with their log on one leg. */
	json_add_bool(node, "logs_on_legs", true);
	json_add_bool(node, "joined", status.joined);
	json_add_ids(node, "members", status.members, status.member_count);
	json_add_ids(node, "rivals", status.other_half.nodes, status.other_half.count);
	json_add_ids(node, "unfenced", status.unfenced.nodes, status.unfenced.count);
	if (status.dropped_out.count > 0)
		json_add_ids(node, "dropped_out", status.dropped_out.nodes,
			     status.dropped_out.count);
	json_add_number(node, "ring", status.ring);
	json_add(node, "fenced", make_fenced(&status.fenced));
	json_add(node, "fence_attempts", make_fencings(&status));
	if (sources->fence_command)
		json_add_string(node, "fence_command", sources->fence_command);
	json_add(node, "missing", make_missing(sources->missing));
	add_surroundings(node, sources);
	json_add_number(node, "uptime_s", sources->uptime_seconds);
	json_add_number(node, "position", position);
	if (sources->engine && sources->detail == STATUS_DIGESTS)
		add_digest(node, engine_digest(sources->engine, &position));
	json_add_string(node, "log_level", sources->log_level);
	if (sources->log_io)
		json_add_string(node, "log_io", sources->log_io);
	if (status.settings)
		json_add(node, "settings", make_settings(&status));
	if (status.settings && !status.settings->fencing && status.fencing_on.count > 0)
		json_add_ids(node, "fencing_kept_on_by", status.fencing_on.nodes,
			     status.fencing_on.count);
	if (status.too_old.count > 0)
		json_add_ids(node, "too_old", status.too_old.nodes, status.too_old.count);
	counters = make_counters(status.counters, status.counter_count);
	if (sources->netlink)
		add_netlink(counters, sources->netlink);
	add_devices(counters, devices_counters(sources->devices));
	json_add(node, "counters", counters);
	return node;
}

static struct json_object *make_recovering(const struct engine_log_status *log)
{
	struct json_object *array = json_object_new_array_ext((int)log->recovering_count);

	for (size_t i = 0; i < log->recovering_count; i++) {
		struct json_object *entry = json_object_new_object();

		json_add_number(entry, "node", log->recovering[i].node);
		json_add_number(entry, "region", log->recovering[i].region);
		json_object_array_add(array, entry);
	}
	return array;
}

static struct json_object *make_marked(const struct engine_log_status *log)
{
	struct json_object *array = json_object_new_array_ext((int)log->marked_count);

	for (size_t i = 0; i < log->marked_count; i++) {
		struct json_object *entry = json_object_new_object();

		json_add_number(entry, "node", log->marked[i].node);
		json_add_number(entry, "regions", log->marked[i].regions);
		json_object_array_add(array, entry);
	}
	return array;
}

static struct json_object *make_instances(const struct engine_log_status *log)
{
	struct json_object *array = json_object_new_array_ext((int)log->instance_count);

	for (size_t i = 0; i < log->instance_count; i++) {
		struct json_object *entry = json_object_new_object();

		json_add_number(entry, "luid", log->instances[i].luid);
		json_add_string(entry, "state", log->instances[i].state);
		json_object_array_add(array, entry);
	}
	return array;
}

/* Of a leg that is not in use. */
static void add_outage(struct json_object *object, const struct engine_leg_status *leg,
		       const struct outage *outage)
{
	json_add_number(object, "returns_after_s", leg->patience_ms / 1000);
	if (!outage)
		return;
	json_add_number(object, "since", outage->since_s);
	json_add_ids(object, "failed_on", outage->nodes, outage->node_count);
}

/* A spare is not expected to have any data, so it lacks none. */
static uint64_t lacking_regions(const struct engine_log_status *log,
				const struct engine_leg_status *leg)
{
	if (strcmp(leg->state, "copying") == 0)
		return log->regions - log->in_sync;
	return strcmp(leg->state, "not in use") == 0 ? log->missed : 0;
}

/* NULL: this node has not looked at the disks of the mirror. */
static const struct leg_devices *find_devices(const struct engine_log_status *log,
					      const struct status_sources *sources)
{
	return sources->leg_devices ? uuidmap_find(sources->leg_devices, log->uuid) : NULL;
}

static void add_names(struct json_object *disk, const struct leg_devices *devices, size_t place)
{
	json_add_string(disk, "path", devices->names[place]);
	json_add_string(disk, "last_path",
			*devices->names[place] ? devices->names[place] : devices->seen[place].path);
	json_add_string(disk, "wwid", devices->seen[place].wwid);
}

static struct json_object *make_legs(const struct engine_log_status *log,
				     const struct status_sources *sources)
{
	const struct leg_devices *devices = find_devices(log, sources);
	struct json_object *array = json_object_new_array_ext((int)log->leg_count);

	for (size_t i = 0; i < log->leg_count; i++) {
		struct json_object *entry = json_object_new_object();

		json_add_string(entry, "state", log->legs[i].state);
		json_add_ids(entry, "failing_on", log->legs[i].failing_on,
			     log->legs[i].failing_count);
		json_add_bool(entry, "taken_out", log->legs[i].offline);
		if (log->legs[i].is_replaced)
			json_add_bool(entry, "replaced", true);
		if (log->legs[i].is_formatted)
			json_add_bool(entry, "formatted", true);
		if (log->legs[i].is_preferred)
			json_add_string(entry, "preferred",
					log->legs[i].is_read ? "read" : "waiting");
		if (*log->legs[i].id)
			json_add_string(entry, "id", log->legs[i].id);
		json_add_bool(entry, "verified", log->legs[i].verified);
		if (devices) {
			json_add_string(entry, "device", devices->numbers[i]);
			add_names(entry, devices, i);
		}
		json_add_number(entry, "lacks", lacking_regions(log, &log->legs[i]));
		if (*log->legs[i].obstacle)
			json_add_string(entry, "obstacle", log->legs[i].obstacle);
		if (strcmp(log->legs[i].state, "not in use") == 0 ||
		    (strcmp(log->legs[i].state, "spare") == 0 && log->legs[i].failing_count))
			add_outage(entry, &log->legs[i],
				   outages_find(sources->outages, log->uuid, i));
		json_object_array_add(array, entry);
	}
	return array;
}

static struct json_object *make_log_device(const struct engine_log_status *log,
					   const struct status_sources *sources)
{
	const struct leg_devices *devices = find_devices(log, sources);
	const char health[] = {log->health, '\0'};
	struct json_object *device = json_object_new_object();

	json_add_string(device, "device", log->device);
	json_add_string(device, "health", health);
	json_add_bool(device, "in_memory", log->log_in_memory);
	json_add_number(device, "in_memory_s", log->log_in_memory_ms / 1000);
	if (log->log_on_legs)
		json_add_bool(device, "on_legs", true);
	if (log->log_lacks_backup)
		json_add_bool(device, "lacks_backup", true);
	json_add_ids(device, "failing_on", log->log_failing_on, log->log_failing_count);
	if (!log->leg_count || (log->type != LOG_TYPE_DISK && !log->log_in_memory))
		return device;
	if (*log->log_id)
		json_add_string(device, "id", log->log_id);
	json_add_bool(device, "verified", log->log_verified);
	if (devices)
		add_names(device, devices, LEGS_LOG_PLACE);
	return device;
}

static struct json_object *make_hanging(const struct engine *engine, const char *uuid)
{
	struct json_object *array = json_object_new_array();

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		uint32_t nodes[VIEW_NODES_MAX];
		size_t count = engine_hanging_nodes(engine, uuid, place, nodes);
		struct json_object *entry;

		if (count == 0)
			continue;
		entry = json_object_new_object();
		json_add_string(entry, "disk", place == LEGS_LOG_PLACE ? "log" : "leg");
		if (place != LEGS_LOG_PLACE)
			json_add_number(entry, "leg", place + 1U);
		json_add_ids(entry, "nodes", nodes, count);
		json_object_array_add(array, entry);
	}
	return array;
}

static struct json_object *make_sectors(struct sector_range range)
{
	struct json_object *object = json_object_new_object();

	json_add_number(object, "first", range.first);
	json_add_number(object, "count", range.count);
	return object;
}

static struct json_object *make_hazards(const struct uuidmap *all, const char *device)
{
	static const char *const names[HAZARDS] = {
		[HAZARD_SWAP] = "swap",
		[HAZARD_STATE_DIRECTORY] = "state_directory",
		[HAZARD_NO_FLUSH_ABOVE] = "no_flush_above",
		[HAZARD_NO_FLUSH_BELOW] = "no_flush_below",
		[HAZARD_NO_CACHE_CLAIMED] = "no_cache_claimed",
		[HAZARD_BYPASS] = "bypass",
	};
	const struct device_hazards *hazards = all ? uuidmap_find(all, device) : NULL;
	struct json_object *object = json_object_new_object();

	for (size_t i = 0; hazards && i < HAZARDS; i++)
		if (*hazards->paths[i])
			json_add_string(object, names[i], hazards->paths[i]);
	return object;
}

static struct json_object *make_verified(const struct comparison *last)
{
	struct json_object *object = json_object_new_object();

	json_add_number(object, "node", last->node);
	json_add_number(object, "ended", last->ended_s);
	json_add_number(object, "regions", last->regions);
	json_add_number(object, "differing", last->differing);
	json_add_number(object, "unproven", last->unproven);
	json_add_number(object, "unreadable", last->unreadable);
	json_add_number(object, "discarded", last->discarded);
	return object;
}

struct visit {
	struct bytes_buffer text;
	const struct status_sources *sources;
	bool any;
};

/*
 * Its kernel asks a restarted daemon only when it has something to ask; device-mapper knows of the mirror before. One that
 * is suspended because its table is refused asks nothing.
 */
static void add_state(struct json_object *object, const struct engine_log_status *log,
		      const char *device)
{
	bool awaited = *device && log->instance_count == 0 && strcmp(log->state, "refused") != 0;

	json_add_string(object, "state", awaited ? "joining" : log->state);
	json_add_string(object, "reason",
			awaited ? "clogd was restarted; waiting for this node's kernel to reconnect"
				: log->reason);
}

static uint64_t suspended_s(const struct engine_log_status *log, const struct uuidmap *troubles)
{
	const struct mirror_trouble *trouble = troubles ? uuidmap_find(troubles, log->uuid) : NULL;

	return trouble && trouble->is_suspended && log->instance_count &&
			       strcmp(log->state, "suspended") == 0
		       ? trouble->lasted_ms / 1000
		       : 0;
}

static void add_log(void *context, const struct engine_log_status *log)
{
	struct visit *visit = context;
	struct json_object *object = json_object_new_object();
	const char *device = device_name(visit->sources->devices, log->uuid);
	const char *kernel_log = device_kernel_log(visit->sources->devices, log->uuid);

	json_add_string(object, "uuid", log->uuid);
	json_add_string(object, "name", device);
	/* Of a log that only an earlier daemon has met nothing but its users is known. */
	json_add_string(object, "type", log->regions ? log_type_name(log->type) : "");
	json_add_string(object, "kernel_log", kernel_log);
	json_add_bool(object, "module_advised",
		      log->would_gain_by_module && strcmp(kernel_log, MIRROR_LOG_OF_KERNEL) == 0);
	json_add_string(object, "reads", log->spreads_reads ? "spread" : "first");
	add_state(object, log, device);
	json_add_bool(object, "writes_wait", log->writes_wait);
	json_add_number(object, "suspended_s", suspended_s(log, visit->sources->troubles));
	json_add_number(object, "region_size", log->region_size_sectors);
	json_add_number(object, "reserved_regions", log->reserved_regions);
	json_add_number(object, "regions", log->regions);
	json_add_number(object, "in_sync", log->in_sync);
	json_add_bool(object, "write_map", log->has_write_map);
	json_add_number(object, "unwritten", log->unwritten);
	json_add_number(object, "dirty", log->dirty);
	json_add_number(object, "retained", log->retained);
	json_add_number(object, "window", log->window_regions);
	json_add_ids(object, "active_on", log->attached, log->attached_count);
	json_add_number(object, "log_writer", log->writer);
	json_add_number(object, "device_set", log->devices_id);
	json_add_number(object, "device_set_changes", log->changeovers);
	json_add(object, "resyncing", make_recovering(log));
	json_add_number(object, "resync_limit", log->resync_limit);
	json_add_number(object, "resync_rate", log->resync_rate);
	json_add(object, "log_device", make_log_device(log, visit->sources));
	json_add(object, "instances", make_instances(log));
	json_add(object, "marked", make_marked(log));
	json_add(object, "legs", make_legs(log, visit->sources));
	json_add_bool(object, "degraded", log->degraded);
	json_add_bool(object, "resync_finishing", log->resync_finishing);
	json_add_bool(object, "sizes_differ", log->sizes_differ);
	json_add_number(object, "missed", log->missed);
	json_add_bool(object, "disks_left_alone", log->left_alone);
	json_add(object, "hanging", make_hanging(visit->sources->engine, log->uuid));
	json_add(object, "hazards", make_hazards(visit->sources->hazards, device));
	json_add_ids(object, "changing_legs", log->changing, log->changing_count);
	json_add_string(object, "change_waits_for",
			log->change_waits_for ? log->change_waits_for : "");
	json_add_number(object, "changing_legs_s", log->changing_ms / 1000);
	json_add_bool(object, "waits_for_fencing", log->waits_for_fencing);
	json_add_ids(object, "unfenced", log->lost, log->lost_count);
	json_add_ids(object, "unknown_writes", log->unheard, log->unheard_count);
	json_add_bool(object, "repairs_sectors", log->repairs_sectors);
	if (log->lost_sectors.count)
		json_add(object, "lost_sectors", make_sectors(log->lost_sectors));
	if (log->comparison)
		json_add(object, "verified", make_verified(log->comparison));
	status_aliases_add(object);
	if (visit->sources->detail == STATUS_DIGESTS)
		add_digest(object, engine_log_digest(visit->sources->engine, log->uuid));
	if (visit->sources->detail != STATUS_BRIEF)
		json_add(object, "counters", make_counters(log->counters, log->counter_count));
	if (visit->any)
		bytes_put_u8(&visit->text, ',');
	visit->any = true;
	json_append(&visit->text, object);
}

static void put_text(struct visit *visit, const char *text)
{
	bytes_put_raw(&visit->text, text, strlen(text));
}

/* Log by log: the objects of a thousand logs at once would cost more than what they say. */
char *status_json(const struct status_sources *sources)
{
	struct visit visit = {.sources = sources};

	put_text(&visit, "{\"node\":");
	json_append(&visit.text, make_node(sources));
	put_text(&visit, ",\"logs\":[");
	if (sources->engine)
		engine_status_logs(sources->engine, &visit, add_log);
	put_text(&visit, "]}");
	bytes_put_u8(&visit.text, 0);
	return (char *)visit.text.data;
}
