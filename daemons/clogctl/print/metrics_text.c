/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/print/metrics_text.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/clogctl/print/legs_text.h"
#include "daemons/clogctl/print/trouble.h"

#define PREFIX "clogd_"

/* --- the format --- */

struct family {
	const char *name; /* without the prefix, and for counters without "_total" */
	const char *type;
	const char *unit; /* the end of the name; "" for none */
	const char *help;
};

static void print_family(const struct family *family, FILE *out)
{
	fprintf(out, "# TYPE " PREFIX "%s %s\n", family->name, family->type);
	if (*family->unit)
		fprintf(out, "# UNIT " PREFIX "%s %s\n", family->name, family->unit);
	fprintf(out, "# HELP " PREFIX "%s %s\n", family->name, family->help);
}

static void print_escaped(const char *text, FILE *out)
{
	for (; *text; text++)
		switch (*text) {
		case '\\':
			fputs("\\\\", out);
			break;
		case '"':
			fputs("\\\"", out);
			break;
		case '\n':
			fputs("\\n", out);
			break;
		default:
			fputc(*text, out);
		}
}

static void print_label(const char *name, const char *value, bool first, FILE *out)
{
	fprintf(out, "%s%s=\"", first ? "" : ",", name);
	print_escaped(value, out);
	fputc('"', out);
}

/* The beginning of a sample of a log, up to where more labels may follow. */
static void begin_log_sample(const char *name, const char *suffix, const struct log_status *log,
			     FILE *out)
{
	fprintf(out, PREFIX "%s%s{", name, suffix);
	print_label("log", *log->name ? log->name : log->uuid, true, out);
	print_label("uuid", log->uuid, false, out);
}

/* --- the node --- */

static void print_node_gauge(const char *name, const char *unit, const char *help, uint64_t value,
			     FILE *out)
{
	struct family family = {name, "gauge", unit, help};

	print_family(&family, out);
	fprintf(out, PREFIX "%s %" PRIu64 "\n", name, value);
}

static void print_build(const struct node_status *node, FILE *out)
{
	static const struct family family = {"build_info", "gauge", "",
					     "Version of the daemon; always 1."};
	char number[24];

	print_family(&family, out);
	fputs(PREFIX "build_info{", out);
	print_label("version", node->version, true, out);
	(void)snprintf(number, sizeof(number), "%" PRIu64, node->protocol);
	print_label("protocol", number, false, out);
	(void)snprintf(number, sizeof(number), "%" PRIu64, node->id);
	print_label("node", number, false, out);
	fputs("} 1\n", out);
}

/* The settings `window` and `hold`. */
static void print_retained(const struct node_status *node, FILE *out)
{
	struct family family = {"retention_seconds", "gauge", "seconds",
				"How long a region stays dirty after its last write."};

	print_node_gauge("retained_max_regions", "regions",
			 "Regions per log that stay dirty after their last write, at most.",
			 node->window_regions, out);
	print_family(&family, out);
	fprintf(out, PREFIX "%s %" PRIu64 ".%03" PRIu64 "\n", family.name, node->hold_ms / 1000,
		node->hold_ms % 1000);
}

static const struct {
	const char *name;
	const char *help;
} counter_helps[] = {
	/* of the node */
	{"malformed_messages", "Messages from other nodes that were rejected."},
	{"kernel_requests", "Requests of the kernel."},
	{"kernel_constructors",
	 "Tables that the kernel has loaded, or reconnected after a restart."},
	{"kernel_replies", "Answers to the kernel."},
	{"kernel_malformed", "Requests of the kernel that were rejected."},
	{"kernel_foreign", "Datagrams of other programs, which are ignored."},
	{"kernel_overruns",
	 "Times that the kernel dropped requests; clogd restarts in place then."},
	{"kernel_replies_lost", "Answers that did not reach the kernel."},
	{"devices_cycled", "Mirrors suspended and resumed to refresh what the kernel knows."},
	{"device_cycles_busy", "Of these, skipped because the mirror was suspended already."},
	{"device_cycles_failed", "Of these, failed."},
	{"devices_woken", "Reads that made the kernel ask for regions to resync."},
	/* of a log */
	{"requests", "Requests of this node's kernel."},
	{"marks", "Regions that the kernel marked dirty before a write."},
	{"marks_retained", "Of these, those that were dirty already and needed no message."},
	{"clears", "Regions whose writes have ended."},
	{"flushes", "Requests to make marks durable before a write."},
	{"flushes_at_once", "Of these, those answered at once."},
	{"operations_sent", "Operations sent to the cluster."},
	{"log_device_writes", "Writes to the log device."},
	{"log_device_errors", "Writes to the log device that failed."},
	{"regions_recovered", "Regions resynced by this node."},
	{"requests_held", "Requests that waited for quorum or for the cluster's state."},
	{"leg_flushes", "Flushes of the write caches of the legs."},
	{"slot_writes", "Writes to this node's slot on the log device."},
};

static const char *counter_help(const char *name)
{
	for (size_t i = 0; i < sizeof(counter_helps) / sizeof(counter_helps[0]); i++)
		if (strcmp(counter_helps[i].name, name) == 0)
			return counter_helps[i].help;
	return "A counter of this daemon.";
}

static void print_node_counters(const struct node_status *node, FILE *out)
{
	for (size_t i = 0; i < node->counters.count; i++) {
		const struct counter *counter = &node->counters.entries[i];
		struct family family = {counter->name, "counter", "", counter_help(counter->name)};

		print_family(&family, out);
		fprintf(out, PREFIX "%s_total %" PRIu64 "\n", counter->name, counter->value);
	}
}

static size_t count_unfenced(const struct node_status *node)
{
	size_t count = node->unfenced.count;

	for (size_t i = 0; i < node->other_half.count; i++)
		count += !id_list_has(&node->unfenced, node->other_half.ids[i]);
	return count;
}

static void print_node(const struct status *status, FILE *out)
{
	const struct node_status *node = &status->node;

	print_build(node, out);
	print_node_gauge("uptime_seconds", "seconds", "Time since the daemon started.",
			 node->uptime_seconds, out);
	print_node_gauge("quorate", "", "1 when the node has quorum.", node->quorate, out);
	print_node_gauge("joined", "", "1 when the node has the state of the cluster.",
			 node->joined, out);
	print_node_gauge("members", "", "Nodes that run clogd.", node->members.count, out);
	print_node_gauge("unfenced_nodes", "", "Failed nodes that are not fenced yet.",
			 count_unfenced(node), out);
	print_node_gauge("node_severity", "",
			 "Of the node itself: 0 fine, 1 warning, 2 critical, as for clogctl check.",
			 node_severity(status), out);
	print_node_gauge("missing_mirrors", "", "Mirrors that should run on this node, and do not.",
			 node->missing_count, out);
	print_node_gauge("logs", "", "Logs that any node uses.", status->log_count, out);
	print_retained(node, out);
	print_node_counters(node, out);
}

static void print_missing(const struct node_status *node, FILE *out)
{
	static const struct family family = {
		"missing_mirror_info", "gauge", "",
		"A mirror that should run on this node, and why it does not; always 1."};

	print_family(&family, out);
	for (size_t i = 0; i < node->missing_count; i++) {
		fprintf(out, PREFIX "%s{", family.name);
		print_label("log", node->missing[i].name, true, out);
		print_label("uuid", node->missing[i].uuid, false, out);
		print_label("reason", node->missing[i].reason, false, out);
		fputs("} 1\n", out);
	}
}

/* --- logs: a gauge each --- */

static uint64_t region_bytes(const struct log_status *log)
{
	return log->region_bytes;
}

static uint64_t regions(const struct log_status *log)
{
	return log->regions;
}

static uint64_t in_sync(const struct log_status *log)
{
	return log->in_sync;
}

static uint64_t missed_bytes(const struct log_status *log)
{
	return log->missed * log->region_bytes;
}

static uint64_t dirty(const struct log_status *log)
{
	return log->dirty;
}

static uint64_t retained(const struct log_status *log)
{
	return log->retained;
}

static uint64_t attached(const struct log_status *log)
{
	return log->attached.count;
}

static uint64_t recovering(const struct log_status *log)
{
	return log->recovering.count;
}

static uint64_t lost(const struct log_status *log)
{
	return log->lost.count;
}

static uint64_t health(const struct log_status *log)
{
	return !log->device_is_dead && !log->log_in_memory;
}

static uint64_t degraded(const struct log_status *log)
{
	return log_is_degraded(log);
}

static uint64_t hanging(const struct log_status *log)
{
	return log->hanging_count;
}

static uint64_t severity(const struct log_status *log)
{
	return log_severity(log);
}

static uint64_t resync_rate(const struct log_status *log)
{
	return log->resync_rate;
}

static uint64_t resync_limit(const struct log_status *log)
{
	return log->resync_limit;
}

static const struct {
	struct family family;
	uint64_t (*value)(const struct log_status *log);
	bool disk_only; /* of logs with a device */
} gauges[] = {
	{{"log_regions", "gauge", "regions", "Regions of the mirror."}, regions, false},
	{{"log_region_size_bytes", "gauge", "bytes", "Bytes of a region."}, region_bytes, false},
	{{"log_in_sync_regions", "gauge", "regions", "Regions that are in sync."}, in_sync, false},
	{{"log_unsynced_bytes", "gauge", "bytes", "Bytes left to resync."},
	 log_unsynced_bytes,
	 false},
	{{"log_missed_bytes", "gauge", "bytes", "Bytes that legs lack which are not in use."},
	 missed_bytes,
	 false},
	{{"log_dirty_regions", "gauge", "regions",
	  "Regions that are dirty on any node: to resync if all nodes crashed now."},
	 dirty,
	 false},
	{{"log_retained_regions", "gauge", "regions",
	  "Regions that this node keeps dirty after their last write."},
	 retained,
	 false},
	{{"log_active_nodes", "gauge", "nodes", "Nodes on which the mirror is active."},
	 attached,
	 false},
	{{"log_resyncing_nodes", "gauge", "nodes", "Nodes that resync regions now."},
	 recovering,
	 false},
	{{"log_resync_bytes_per_second", "gauge", "bytes_per_second",
	  "Bytes per second that all nodes together resync."},
	 resync_rate,
	 false},
	{{"log_resync_limit_bytes_per_second", "gauge", "bytes_per_second",
	  "Bytes per second that all nodes together may resync; 0: no limit."},
	 resync_limit,
	 false},
	{{"log_unfenced_nodes", "gauge", "nodes", "Dead nodes that are not confirmed as fenced."},
	 lost,
	 false},
	{{"log_device_healthy", "gauge", "", "1 while the log device can be written."},
	 health,
	 true},
	{{"log_degraded", "gauge", "", "1 while a disk fails or is not in use."}, degraded, false},
	{{"log_hanging_disks", "gauge", "disks", "Disks whose I/O hangs on any node."},
	 hanging,
	 false},
	{{"log_severity", "gauge", "", "0 fine, 1 warning, 2 critical, as for clogctl check."},
	 severity,
	 false},
};

static void print_gauges(const struct status *status, FILE *out)
{
	for (size_t i = 0; i < sizeof(gauges) / sizeof(gauges[0]); i++) {
		print_family(&gauges[i].family, out);
		for (size_t j = 0; j < status->log_count; j++) {
			const struct log_status *log = &status->logs[j];

			if (gauges[i].disk_only && !*log->device && !log->log_in_memory)
				continue;
			begin_log_sample(gauges[i].family.name, "", log, out);
			fprintf(out, "} %" PRIu64 "\n", gauges[i].value(log));
		}
	}
}

static void print_ratio(const struct status *status, FILE *out)
{
	static const struct family family = {"log_in_sync_ratio", "gauge", "ratio",
					     "Share of the regions that is in sync, 0 to 1."};

	print_family(&family, out);
	for (size_t i = 0; i < status->log_count; i++) {
		const struct log_status *log = &status->logs[i];

		if (!log->regions)
			continue;
		begin_log_sample(family.name, "", log, out);
		fprintf(out, "} %.9g\n", (double)log->in_sync / (double)log->regions);
	}
}

static void print_states(const struct status *status, FILE *out)
{
	static const char *const states[] = {"active", "joining", "suspended",
					     "frozen", "refused", "failed"};
	static const struct family family = {"log_state", "gauge", "",
					     "1 for the state that the log is in on this node."};

	print_family(&family, out);
	for (size_t i = 0; i < status->log_count; i++)
		for (size_t j = 0; j < sizeof(states) / sizeof(states[0]); j++) {
			begin_log_sample(family.name, "", &status->logs[i], out);
			print_label("state", states[j], false, out);
			fprintf(out, "} %d\n", strcmp(status->logs[i].state, states[j]) == 0);
		}
}

static void print_marked(const struct status *status, FILE *out)
{
	static const struct family family = {
		"log_marked_regions", "gauge", "regions",
		"Regions that are dirty on a node: to resync if it crashed now."};

	print_family(&family, out);
	for (size_t i = 0; i < status->log_count; i++) {
		const struct log_status *log = &status->logs[i];

		for (size_t j = 0; j < log->marked.count; j++) {
			char node[24];

			(void)snprintf(node, sizeof(node), "%" PRIu64, log->marked.entries[j].node);
			begin_log_sample(family.name, "", log, out);
			print_label("node", node, false, out);
			fprintf(out, "} %" PRIu64 "\n", log->marked.entries[j].regions);
		}
	}
}

static void print_verified(const struct status *status, FILE *out)
{
	static const struct family families[] = {
		{"verify_differing_regions", "gauge", "regions",
		 "Regions whose legs differ, as the last clogctl verify found."},
		{"verify_end_timestamp_seconds", "gauge", "seconds",
		 "When clogctl verify last compared all regions."},
	};

	for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++) {
		print_family(&families[i], out);
		for (size_t j = 0; j < status->log_count; j++) {
			const struct log_status *log = &status->logs[j];
			uint64_t value = i ? log->verified.ended_s : log->verified.differing;

			if (!log->verified.regions || (i && !value))
				continue;
			begin_log_sample(families[i].name, "", log, out);
			fprintf(out, "} %" PRIu64 "\n", value);
		}
	}
}

/* Or would be, if it was needed. */
static bool is_in_use(const struct leg_status *leg)
{
	return strcmp(leg->state, "not in use") != 0 &&
	       (strcmp(leg->state, "spare") != 0 || !leg->failing_on.count);
}

/* Of mirrors whose legs clogd replaces. */
static void print_legs(const struct status *status, FILE *out)
{
	static const struct family families[] = {
		{"leg_in_use", "gauge", "", "0 while the mirror continues without this leg."},
		{"leg_unused_since_timestamp_seconds", "gauge", "seconds",
		 "When a leg that is not in use failed or was taken out."},
	};

	for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++) {
		print_family(&families[i], out);
		for (size_t j = 0; j < status->log_count; j++)
			for (size_t k = 0; k < status->logs[j].leg_count; k++) {
				const struct leg_status *leg = &status->logs[j].legs[k];
				char number[24];

				if (i && (is_in_use(leg) || !leg->since_s))
					continue;
				(void)snprintf(number, sizeof(number), "%zu", k + 1);
				begin_log_sample(families[i].name, "", &status->logs[j], out);
				print_label("leg", number, false, out);
				fprintf(out, "} %" PRIu64 "\n",
					i ? leg->since_s : (uint64_t)is_in_use(leg));
			}
	}
}

/* A leg, or the log device. */
struct disk_sample {
	char name[24];
	const struct disk_status *disk;
	const char *state;
	uint64_t lacking_regions;
	size_t failing_nodes;
	size_t hanging_nodes;
};

/* The log device comes behind the legs. False: there is no such disk. */
static bool find_disk(const struct log_status *log, size_t index, struct disk_sample *sample)
{
	const struct leg_status *leg = &log->legs[index];

	if (index == log->leg_count) {
		*sample = (struct disk_sample){"log",
					       &log->log_disk,
					       legs_text_log_state(log),
					       0,
					       log->log_failing_on.count,
					       log_hanging_on(log, 0).count};
		return log_lists_log_device(log);
	}
	*sample = (struct disk_sample){"",
				       &leg->disk,
				       leg->state,
				       leg->lacking_regions,
				       leg->failing_on.count,
				       log_hanging_on(log, index + 1).count};
	(void)snprintf(sample->name, sizeof(sample->name), "%zu", index + 1);
	return true;
}

static void end_disk_info(const struct log_status *log, const struct disk_sample *sample, FILE *out)
{
	(void)log;
	print_label("path", sample->disk->path, false, out);
	print_label("id", sample->disk->id, false, out);
	print_label("state", sample->state, false, out);
	fputs("} 1\n", out);
}

static void end_disk_name(const struct log_status *log, const struct disk_sample *sample, FILE *out)
{
	(void)log;
	print_label("wwid", sample->disk->wwid, false, out);
	print_label("last_path", sample->disk->last_path, false, out);
	fputs("} 1\n", out);
}

static void end_disk_lacking(const struct log_status *log, const struct disk_sample *sample,
			     FILE *out)
{
	fprintf(out, "} %" PRIu64 "\n", sample->lacking_regions * log->region_bytes);
}

static void end_disk_failing(const struct log_status *log, const struct disk_sample *sample,
			     FILE *out)
{
	(void)log;
	fprintf(out, "} %zu\n", sample->failing_nodes);
}

static void end_disk_hanging(const struct log_status *log, const struct disk_sample *sample,
			     FILE *out)
{
	(void)log;
	fprintf(out, "} %zu\n", sample->hanging_nodes);
}

static void print_disks(const struct status *status, FILE *out)
{
	static const struct {
		struct family family;
		void (*end)(const struct log_status *log, const struct disk_sample *sample,
			    FILE *out);
	} kinds[] = {
		{{"disk_info", "gauge", "",
		  "Name on this node, identity and state of a leg or log device; always 1."},
		 end_disk_info},
		{{"disk_name_info", "gauge", "",
		  "WWID of a disk and its last name on this node, also while it is absent; always "
		  "1."},
		 end_disk_name},
		{{"disk_lacking_bytes", "gauge", "bytes",
		  "Bytes that have to be copied to a disk."},
		 end_disk_lacking},
		{{"disk_failing_nodes", "gauge", "nodes", "Nodes on which a disk fails."},
		 end_disk_failing},
		{{"disk_hanging_nodes", "gauge", "nodes", "Nodes on which I/O to a disk hangs."},
		 end_disk_hanging},
	};
	struct disk_sample sample;

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		print_family(&kinds[i].family, out);
		for (size_t j = 0; j < status->log_count; j++) {
			const struct log_status *log = &status->logs[j];

			for (size_t k = 0; k <= log->leg_count && find_disk(log, k, &sample); k++) {
				begin_log_sample(kinds[i].family.name, "", log, out);
				print_label("disk", sample.name, false, out);
				kinds[i].end(log, &sample, out);
			}
		}
	}
}

static void print_hanging_disk(const char *name, const struct log_status *log, size_t index,
			       FILE *out)
{
	const struct id_list *nodes = &log->hanging[index].nodes;
	char disk[24] = "log";

	if (log->hanging[index].leg)
		(void)snprintf(disk, sizeof(disk), "%" PRIu64, log->hanging[index].leg);
	for (size_t i = 0; i < nodes->count; i++) {
		begin_log_sample(name, "", log, out);
		print_label("disk", disk, false, out);
		fprintf(out, ",node=\"%" PRIu64 "\"} 1\n", nodes->ids[i]);
	}
}

static void print_hangs(const struct status *status, FILE *out)
{
	static const struct family family = {"disk_hanging_info", "gauge", "",
					     "A node on which I/O to a disk hangs; always 1."};

	print_family(&family, out);
	for (size_t i = 0; i < status->log_count; i++)
		for (size_t j = 0; j < status->logs[i].hanging_count; j++)
			print_hanging_disk(family.name, &status->logs[i], j, out);
}

/* --- logs: counters, which only logs of this node have --- */

static const struct counter *find_counter(const struct log_status *log, const char *name)
{
	for (size_t i = 0; i < log->counters.count; i++)
		if (strcmp(log->counters.entries[i].name, name) == 0)
			return &log->counters.entries[i];
	return NULL;
}

/* All samples of a family stand together, so the counters are gone through name by name. */
static void print_counter(const struct status *status, const char *name, FILE *out)
{
	char family_name[128];
	struct family family = {family_name, "counter", "", counter_help(name)};

	(void)snprintf(family_name, sizeof(family_name), "%s%s",
		       strncmp(name, "log_", 4) == 0 ? "" : "log_", name);
	print_family(&family, out);
	for (size_t i = 0; i < status->log_count; i++) {
		const struct counter *counter = find_counter(&status->logs[i], name);

		if (!counter)
			continue;
		begin_log_sample(family_name, "_total", &status->logs[i], out);
		fprintf(out, "} %" PRIu64 "\n", counter->value);
	}
}

static bool seen_before(const struct status *status, size_t end, const char *name)
{
	for (size_t i = 0; i < end; i++)
		if (find_counter(&status->logs[i], name))
			return true;
	return false;
}

static bool has_same_counters(const struct log_status *log, const struct log_status *other)
{
	if (log->counters.count != other->counters.count)
		return false;
	for (size_t i = 0; i < log->counters.count; i++)
		if (strcmp(log->counters.entries[i].name, other->counters.entries[i].name) != 0)
			return false;
	return true;
}

static void print_counters(const struct status *status, FILE *out)
{
	for (size_t i = 0; i < status->log_count; i++) {
		const struct log_status *log = &status->logs[i];

		if (i && has_same_counters(log, &status->logs[i - 1]))
			continue;
		for (size_t j = 0; j < log->counters.count; j++)
			if (!seen_before(status, i, log->counters.entries[j].name))
				print_counter(status, log->counters.entries[j].name, out);
	}
}

void metrics_print(const struct status *status, FILE *out)
{
	print_node(status, out);
	print_missing(&status->node, out);
	print_gauges(status, out);
	print_ratio(status, out);
	print_states(status, out);
	print_marked(status, out);
	print_verified(status, out);
	print_legs(status, out);
	print_disks(status, out);
	print_hangs(status, out);
	print_counters(status, out);
	fputs("# EOF\n", out);
}
