/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/verbs/verbs.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/level_text.h"
#include "common/memory.h"
#include "common/printable.h"
#include "common/rate_text.h"
#include "daemons/clogd/control/map_json.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/process.h"
#include "daemons/clogd/runtime/links/labels.h"
#include "daemons/clogd/runtime/links/preferences.h"
#include "daemons/clogd/runtime/links/proposals.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"

__attribute__((format(printf, 4, 5))) static void answer(struct runtime *runtime, uint64_t call,
							 enum ctl_status status, const char *format,
							 ...)
{
	char text[2 * CTL_LINE_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	ctl_server_answer(runtime->ctl, call, status, memory_string(text));
}

static bool parse_number(const char *text, unsigned long long most, unsigned long long *number)
{
	char *end;

	errno = 0;
	*number = strtoull(text, &end, 10);
	return *text >= '0' && *text <= '9' && !*end && !errno && *number && *number <= most;
}

static void run_status(struct runtime *runtime, uint64_t call, const char *words)
{
	struct verbs_waiting waiting = {.call = call, .wanted = VERBS_STATUS};

	if (!*words)
		waiting.detail = STATUS_WHOLE;
	else if (strcmp(words, "brief") == 0)
		waiting.detail = STATUS_BRIEF;
	else if (strcmp(words, "digests") == 0)
		waiting.detail = STATUS_DIGESTS;
	else {
		answer(runtime, call, CTL_USAGE, "status: '%s' is not 'brief' or 'digests'\n",
		       words);
		return;
	}
	verbs_wait(runtime, &waiting);
}

/* A log is asked for as the status calls it: printable. */
struct wanted {
	const char *name;
	char *uuid; /* of CTL_LINE_SIZE; stays "" where there is none */
};

static void compare_name(void *context, const struct engine_log_status *log)
{
	const struct wanted *wanted = context;
	char name[ULOG_UUID_SIZE * PRINTABLE_GROWTH];

	printable_copy(name, sizeof(name), log->uuid);
	if (strcmp(name, wanted->name) == 0)
		(void)snprintf(wanted->uuid, CTL_LINE_SIZE, "%s", log->uuid);
}

static char *make_map(const struct engine *engine, const char *name, size_t cells_max)
{
	char *map = map_json(engine, name, cells_max);
	char uuid[CTL_LINE_SIZE] = "";
	struct wanted wanted = {name, uuid};

	if (map)
		return map;
	engine_status_logs(engine, &wanted, compare_name);
	return map_json(engine, uuid, cells_max);
}

static void run_map(struct runtime *runtime, uint64_t call, const char *words)
{
	const char *blank = strrchr(words, ' ');
	size_t length = blank ? (size_t)(blank - words) : strlen(words);
	const char *cells = blank ? blank + 1 : "";
	unsigned long long cells_max;
	char uuid[CTL_LINE_SIZE];
	char *map;

	(void)snprintf(uuid, sizeof(uuid), "%.*s", (int)length, words);
	if (!*uuid || !parse_number(cells, ENGINE_MAP_CELLS_MAX, &cells_max)) {
		answer(runtime, call, CTL_USAGE,
		       "map: a uuid and a number of cells from 1 to %d are required\n",
		       ENGINE_MAP_CELLS_MAX);
		return;
	}
	map = runtime->engine ? make_map(runtime->engine, uuid, (size_t)cells_max) : NULL;
	if (map)
		ctl_server_answer(runtime->ctl, call, CTL_FINE, map);
	else
		answer(runtime, call, CTL_ATTENTION, "no node uses a log '%s'\n", uuid);
}

static void run_fenced(struct runtime *runtime, uint64_t call, const char *words)
{
	unsigned long long node;
	int error;

	if (!parse_number(words, UINT32_MAX, &node)) {
		answer(runtime, call, CTL_USAGE,
		       "fenced: '%s' is not a node ID, a number from 1 on\n", words);
		return;
	}
	error = runtime->engine
			? engine_fenced(runtime->engine, runtime_now_ms(runtime), (uint32_t)node)
			: -ENOENT;
	if (error == -EAGAIN) {
		answer(runtime, call, CTL_ATTENTION,
		       "clogd has not joined the cluster yet: try again, or on another node\n");
		return;
	}
	if (error) {
		answer(runtime, call, CTL_ATTENTION, "no log waits for node %llu to be fenced\n",
		       node);
		return;
	}
	log_notice("node %llu was confirmed as fenced (clogctl fenced)", node);
	answer(runtime, call, CTL_FINE, "node %llu counts as fenced\n", node);
	runtime_after_input(runtime);
}

static void run_dump(struct runtime *runtime, uint64_t call, const char *words)
{
	int error = *words ? 0 : log_dump(PROCESS_BLACKBOX);

	if (*words)
		answer(runtime, call, CTL_USAGE, "dump takes no arguments\n");
	else if (error)
		answer(runtime, call, CTL_ATTENTION, "%s: %s\n", PROCESS_BLACKBOX,
		       strerror(-error));
	else
		answer(runtime, call, CTL_FINE, "%s\n", PROCESS_BLACKBOX);
}

static void run_log_level(struct runtime *runtime, uint64_t call, const char *words)
{
	int priority = level_parse(words);

	if (*words && priority < 0) {
		answer(runtime, call, CTL_USAGE, "log-level: '%s' is not " LEVEL_WORDS "\n", words);
		return;
	}
	if (*words) {
		log_set_priority(priority);
		log_notice("the log level is now '%s'", log_level());
	}
	answer(runtime, call, CTL_FINE, "%s\n", log_level());
}

static const char *const limits_hold[] = {
	[ENGINE_LIMIT_EVERYWHERE] = "on all nodes, until clogd is restarted there",
	[ENGINE_LIMIT_HERE] = "on this node only, because the cluster has no quorum, or a node is "
			      "just joining: run the command on the others as well",
};

/* "100M UUID" */
static void set_resync_limit(struct runtime *runtime, uint64_t call, const char *words)
{
	size_t length = strcspn(words, " ");
	const char *uuid = words[length] ? words + length + 1 : "";
	char text[RATE_TEXT_SIZE];
	enum engine_limit result;
	uint64_t rate;

	(void)snprintf(text, sizeof(text), "%.*s", (int)length, words);
	if (length >= sizeof(text) || !rate_parse_limit(text, &rate)) {
		answer(runtime, call, CTL_USAGE, "resync-limit: '%s' is not " RATE_LIMIT_WORDS "\n",
		       text);
		return;
	}
	result = engine_limit_resync(runtime->engine, runtime_now_ms(runtime), uuid, rate);
	if (result == ENGINE_LIMIT_NO_LOG) {
		answer(runtime, call, CTL_ATTENTION, "no node uses a log '%s'\n", uuid);
		return;
	}
	log_notice("%s: an administrator sets the resync limit to %s", *uuid ? uuid : "all mirrors",
		   text);
	answer(runtime, call, CTL_FINE, "%s for %s, %s\n", text,
	       *uuid ? "this mirror" : "all mirrors", limits_hold[result]);
	runtime_after_input(runtime);
}

static void run_resync_limit(struct runtime *runtime, uint64_t call, const char *words)
{
	struct engine_status status;
	char text[RATE_TEXT_SIZE];

	if (!runtime->engine) {
		answer(runtime, call, CTL_ATTENTION, "not now: clogd waits for Corosync\n");
		return;
	}
	if (*words) {
		set_resync_limit(runtime, call, words);
		return;
	}
	engine_status(runtime->engine, &status);
	rate_show_limit(text, status.settings->resync_limit);
	answer(runtime, call, CTL_FINE, "%s\n", text);
}

static void run_stop(struct runtime *runtime, uint64_t call, const char *words)
{
	bool forced = strcmp(words, "force") == 0;

	if (*words && !forced)
		answer(runtime, call, CTL_USAGE, "stop: '%s' is not 'force'\n", words);
	else if (forced)
		verbs_stop(runtime, call, true);
	else
		verbs_wait(runtime, &(struct verbs_waiting){.call = call, .wanted = VERBS_STOP});
}

static const struct {
	const char *name;
	void (*run)(struct runtime *runtime, uint64_t call, const char *words);
} verbs[] = {
	{"status", run_status},
	{"map", run_map},
	{"fenced", run_fenced},
	{"dump", run_dump},
	{"log-level", run_log_level},
	{"stop", run_stop},
	{"leg", verbs_leg},
	{"prefer", preferences_verb},
	{"resync-limit", run_resync_limit},
	{"verify", verbs_verify},
	{"start", verbs_start},
	{"label", labels_verb},
	{"propose", proposals_verb_propose},
	{"proposal", proposals_verb_status},
};

void verbs_run(void *context, uint64_t call, const char *line)
{
	struct runtime *runtime = context;
	size_t length = strcspn(line, " ");

	for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (strlen(verbs[i].name) == length && strncmp(line, verbs[i].name, length) == 0) {
			verbs[i].run(runtime, call, line + length + (line[length] ? 1 : 0));
			return;
		}
	answer(runtime, call, CTL_USAGE,
	       "unknown request '%.*s': this clogd may be older than clogctl\n", (int)length, line);
}
