/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/loop/summary.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/printable.h"
#include "common/text_append.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"

/* What the mirrors that are in use on this node add up to. */
struct count {
	const struct devices *devices;
	size_t live;
	size_t failed;
	size_t fencing;  /* wait for a node to be fenced */
	size_t waiting;  /* their writes wait, for no reason that the line tells already */
	size_t degraded; /* not all their legs and their log device are in use with all data */
	size_t unsynced;
	uint64_t regions; /* of those that are out of sync */
	uint64_t in_sync;
	char name[64]; /* of one that is out of sync */
	bool nameless; /* it has the uuid there */
};

static void count_log(void *context, const struct engine_log_status *log)
{
	struct count *count = context;
	const char *name = device_name(count->devices, log->uuid);

	if (log->instance_count == 0)
		return;
	count->live++;
	count->failed += strcmp(log->state, "failed") == 0;
	count->fencing += log->waits_for_fencing;
	count->waiting += log->writes_wait && strcmp(log->state, "failed") != 0 &&
			  strcmp(log->state, "frozen") != 0 && strcmp(log->state, "joining") != 0;
	count->degraded += log->degraded;
	if (log->in_sync == log->regions)
		return;
	count->unsynced++;
	count->regions += log->regions;
	count->in_sync += log->in_sync;
	count->nameless = !*name;
	/* systemd takes each line of a message for a setting, and only UTF-8. */
	printable_copy(count->name, sizeof(count->name), *name ? name : log->uuid);
}

static void add_sync(char *line, const struct count *count)
{
	/* Rounded down: 100 % is all of it. */
	unsigned percent = (unsigned)(count->in_sync * 100 / count->regions);

	if (count->unsynced == 1)
		text_append(line, SUMMARY_SIZE, ", %s %u%% in sync", count->name, percent);
	else
		text_append(line, SUMMARY_SIZE, ", %zu out of sync (%u%%)", count->unsynced,
			    percent);
}

static void add_mirrors(char *line, const struct count *count, bool fencing)
{
	if (count->live == 0) {
		text_append(line, SUMMARY_SIZE, "; no mirrors");
		return;
	}
	text_append(line, SUMMARY_SIZE, "; %zu mirror%s", count->live, count->live == 1 ? "" : "s");
	if (count->failed)
		text_append(line, SUMMARY_SIZE, ", log device of %zu failed", count->failed);
	if (fencing && count->fencing)
		text_append(line, SUMMARY_SIZE, ", %zu wait for fencing", count->fencing);
	if (count->waiting)
		text_append(line, SUMMARY_SIZE, ", writes to %zu wait", count->waiting);
	if (count->degraded)
		text_append(line, SUMMARY_SIZE, ", %zu degraded", count->degraded);
	if (count->unsynced)
		add_sync(line, count);
	else if (!count->degraded && !count->waiting)
		text_append(line, SUMMARY_SIZE, ", all in sync");
}

bool summary_of(const struct engine *engine, const struct devices *devices, char *line)
{
	struct count count = {.devices = devices};
	struct engine_status status;

	*line = '\0';
	if (!engine) {
		text_append(line, SUMMARY_SIZE, "waiting for Corosync");
		return true;
	}
	engine_status(engine, &status);
	engine_status_logs(engine, &count, count_log);
	text_append(line, SUMMARY_SIZE, "node %" PRIu32 ": ", status.node);
	if (!status.member_count)
		text_append(line, SUMMARY_SIZE, "waiting for Corosync");
	else if (status.other_half.count)
		text_append(line, SUMMARY_SIZE, "half of the cluster, writes wait for fencing");
	else if (!status.quorate)
		text_append(line, SUMMARY_SIZE, "no quorum, writes wait");
	else if (!status.joined)
		text_append(line, SUMMARY_SIZE, "joining the cluster");
	else
		text_append(line, SUMMARY_SIZE, "quorate, %zu node%s", status.member_count,
			    status.member_count == 1 ? "" : "s");
	add_mirrors(line, &count, status.quorate && status.settings->fencing);
	return !count.nameless;
}

bool summary_write(const struct runtime *runtime, char *line)
{
	return summary_of(runtime->engine, runtime->devices, line);
}
