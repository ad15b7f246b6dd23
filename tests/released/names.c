/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * For tests/released/interface: what scripts of users read, a name a line. The members of `clogctl status --json`, the
 * metrics, the exit statuses of `status` and `check`, and what is understood of a table.
 */
#include <json-c/json.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/clogctl/print/check_line.h"
#include "daemons/clogctl/print/metrics_text.h"
#include "daemons/clogctl/print/trouble.h"
#include "daemons/clogd/control/status_json.h"
#include "daemons/shared/client/status_aliases.h"
#include "tests/lib/engine_harness.h"
#include "tests/unit/clogctl_samples.h"

#define DISK "131072 clustered-disk " HARNESS_DEVICE " 1024"
#define LUID 0xffff888012340000ULL

/* device-mapper's part of a status. */
const char *device_name(const struct devices *devices, const char *uuid)
{
	(void)devices;
	(void)uuid;
	return "mirror-1";
}

const char *device_kernel_log(const struct devices *devices, const char *uuid)
{
	(void)devices;
	(void)uuid;
	return "userspace";
}

const struct devices_counters *devices_counters(const struct devices *devices)
{
	static const struct devices_counters counters;

	(void)devices;
	return &counters;
}

/* --- members of the status --- */

static void print_members(const char *path, struct json_object *value)
{
	char inner[256];

	printf("json %s %s\n", path, json_type_to_name(json_object_get_type(value)));
	if (json_object_is_type(value, json_type_array))
		for (size_t i = 0; i < json_object_array_length(value); i++) {
			(void)snprintf(inner, sizeof(inner), "%s[]", path);
			print_members(inner, json_object_array_get_idx(value, i));
		}
	if (json_object_is_type(value, json_type_object)) {
		json_object_object_foreach(value, name, member)
		{
			(void)snprintf(inner, sizeof(inner), "%s.%s", path, name);
			print_members(inner, member);
		}
	}
}

static void print_status(const struct engine *engine)
{
	static const struct netlink_counters netlink;
	struct status_sources sources = {
		.engine = engine,
		.netlink = &netlink,
		.version = "1",
		.log_level = "info",
		.detail = STATUS_DIGESTS,
	};
	struct json_object *json;
	char *text;

	text = status_json(&sources);
	json = json_tokener_parse(text);
	status_aliases_remove(json);

	print_members("", json);
	json_object_put(json);
	free(text);
}

static void print_statuses(void)
{
	struct harness *harness = harness_new_active(3, LUID, DISK);

	(void)harness_get_work(harness, 1, LUID);
	harness_mark_flush(harness, 2, LUID, 100);
	(void)engine_compared(harness_node(harness, 1)->engine, harness->now_ms, HARNESS_UUID,
			      &(struct comparison){.said_s = 1, .regions = 1});
	print_status(harness_node(harness, 1)->engine);
	harness_free(harness);
}

/* --- what clogctl makes of a status --- */

/* The name, and the names of the labels: their values are the cluster's. */
static void print_metric(const char *line)
{
	bool in_value = false;

	if (*line == '#')
		return;
	printf("metric ");
	for (; *line && *line != '\n' && (in_value || *line != ' '); line++) {
		if (*line == '"')
			in_value = !in_value;
		else if (!in_value)
			putchar(*line);
	}
	putchar('\n');
}

static void print_judgement(const char *name, const char *text)
{
	struct status status = sample_status(text);
	struct printed check, metrics;
	enum check_state state;

	printed_begin(&check);
	state = check_print(&status, check.out);
	printed_end(&check);
	printf("exit status, %s: %d\nexit check, %s: %d\n", name,
	       status_severity(&status) != SEVERITY_FINE, name, (int)state);
	printed_begin(&metrics);
	metrics_print(&status, metrics.out);
	printed_end(&metrics);
	for (char *line = strtok(metrics.text, "\n"); line; line = strtok(NULL, "\n"))
		print_metric(line);
	free(check.text);
	free(metrics.text);
	status_free(&status);
}

static void print_judgements(void)
{
	print_judgement("no log", SAMPLE_STATUS(""));
	print_judgement("all in sync", SAMPLE_STATUS(SAMPLE_FINE "," SAMPLE_MARKED));
	print_judgement("legs differ", SAMPLE_STATUS(SAMPLE_DIFFERS));
	print_judgement("a leg is out", SAMPLE_STATUS(SAMPLE_DEGRADED));
	print_judgement("being copied", SAMPLE_STATUS(SAMPLE_COPYING));
	print_judgement("a disk hangs", SAMPLE_STATUS(SAMPLE_HANGING));
	print_judgement("frozen", SAMPLE_STATUS(SAMPLE_FROZEN));
	print_judgement("waits for fencing", SAMPLE_STATUS(SAMPLE_LOST));
	print_judgement("not in use here", SAMPLE_STATUS(SAMPLE_NAMELESS));
	print_judgement("parted, both halves quorate", SAMPLE_HALF);
	print_judgement("a mirror is missing", SAMPLE_MISSING);
}

/* --- tables --- */

static void print_table(const char *constructor)
{
	struct logargs args;
	char reason[256];

	if (logargs_parse(constructor, &args, reason, sizeof(reason)) != 0)
		return;
	printf("table %s: %s on '%s', %llu regions of %u, sync %d, block %d, devices %u\n",
	       constructor, log_type_name(args.type), args.device,
	       (unsigned long long)args.region_count, args.region_size_sectors, (int)args.sync,
	       (int)args.block_on_error, args.devices_id);
}

static void print_tables(void)
{
	print_table("131072 clustered-disk 253:7 1024");
	print_table("131072 clustered-disk /dev/disk/by-id/log 1024 sync");
	print_table("131073 clustered-disk 253:7 8 nosync block_on_error devices:12345");
	print_table("131072 clustered-disk 253:7 131072 devices:7 block_on_error");
	print_table("131072 clustered-core 1024");
	print_table("131072 clustered-core 1024 nosync");
	print_table("131072 clustered-core 2048 block_on_error sync devices:4294967295");
	print_table("  131072  clustered-core  1024 ");
}

int main(void)
{
	print_statuses();
	print_judgements();
	print_tables();
	return 0;
}
