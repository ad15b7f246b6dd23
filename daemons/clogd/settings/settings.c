/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/settings/settings.h"

#include <ctype.h>
#include <grp.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <syslog.h>
#include <unistd.h>

#include "common/level_text.h"
#include "common/printable.h"
#include "common/rate_text.h"
#include "common/size_text.h"
#include "common/time_text.h"
#include "daemons/clogd/kernel/netlink.h"
#include "daemons/clogd/process/process.h"
#include "daemons/clogd/settings/options.h"

#define ALLOWED_SIZE 176

#define MEMBER(member) .offset = offsetof(struct options, member)
#define SIZE(member)   .most = sizeof(((struct options *)NULL)->member)

const struct setting settings[SETTINGS_COUNT] = {
	{"standalone", "on|off", "run a single node, without Corosync", MEMBER(standalone),
	 .kind = SETTING_SWITCH, .bare = true},
	{"node-id", "N", "node ID, with --standalone only", MEMBER(node), .kind = SETTING_NUMBER,
	 .least = 1, .most = UINT32_MAX},
	{"window", "N|auto",
	 "most regions per log kept dirty after their last\nwrite (retained regions); 0: none",
	 MEMBER(engine.window_regions), .kind = SETTING_WINDOW, .most = ENGINE_WINDOW_MAX},
	{"hold", "TIME", "how long they are retained", MEMBER(engine.hold_ms), .kind = SETTING_MS,
	 .most = 3600 * 1000},
	{"crash-resync", "TIME", "retain as many regions as are resynced in\nthis time",
	 MEMBER(engine.crash_resync_ms), .kind = SETTING_MS, .most = 3600 * 1000},
	{"mark-ahead", "N", "regions marked ahead of a sequential writer;\n0: none",
	 MEMBER(engine.mark_ahead_regions), .kind = SETTING_NUMBER, .most = 1024},
	{"slots", "on|off",
	 "use this node's slot on the log device, so that\nfirst writes wait for no message",
	 MEMBER(slots), .kind = SETTING_SWITCH},
	{"recovery-batch", "N", "regions a node resyncs at a time", MEMBER(engine.recovery_batch),
	 .kind = SETTING_NUMBER, .least = 1, .most = 1024},
	{"resync-limit", "RATE",
	 "how fast all nodes together resync a mirror: bytes\nper second, such as 100M, or none",
	 MEMBER(engine.resync_limit), .kind = SETTING_RATE},
	{"fencing", "on|off",
	 "resync the regions of a dead node only after it is\nconfirmed as fenced; off counts only "
	 "if all nodes\nhave it",
	 MEMBER(engine.fencing), .kind = SETTING_SWITCH},
	{"fence-command", "PATH|none",
	 "program that fences the node whose name and ID\nit gets; not under Pacemaker",
	 MEMBER(fence_command), SIZE(fence_command), .kind = SETTING_COMMAND},
	{"fence-timeout", "TIME", "how long one run of it may take",
	 MEMBER(engine.fence_timeout_ms), .kind = SETTING_MS, .least = 5000, .most = 3600 * 1000},
	{"event-command", "PATH|none", "program that is told of failures, once for the\ncluster\n",
	 MEMBER(event_command), SIZE(event_command), .kind = SETTING_COMMAND},
	{"log-level", "LEVEL", "least severe level logged: error, warning, notice,\ninfo or debug",
	 MEMBER(log_priority), .kind = SETTING_LEVEL},
	{"group", "NAME", "group whose members may use clogctl\nlike root", MEMBER(group),
	 SIZE(group), .kind = SETTING_GROUP},
	{"read-group", "NAME", "group whose members may read the\nstatus", MEMBER(read_group),
	 SIZE(read_group), .kind = SETTING_GROUP},
	{"pid-file", "PATH", "PID file", MEMBER(pid_file), SIZE(pid_file), .kind = SETTING_PATH},
	{"socket-buffer", "SIZE", "buffer for kernel requests", MEMBER(socket_buffer_bytes),
	 .kind = SETTING_BYTES, .least = 64 * 1024, .most = NETLINK_BUFFER_MAX},
	{"replace-legs", "on|off",
	 "stop using failed disks of mirrors, and use them\nagain when they work",
	 MEMBER(replace_legs), .kind = SETTING_SWITCH},
	{"return-after", "TIME", "how long a disk that failed must work before it is\nused again",
	 MEMBER(engine.return_after_ms), .kind = SETTING_MS, .least = ENGINE_LOOK_AT_LEGS_MS,
	 .most = 3600 * 1000},
	{"spare-after", "TIME", "how long a leg must be missing before a spare\ntakes its place",
	 MEMBER(engine.spare_after_ms), .kind = SETTING_MS, .least = ENGINE_LOOK_AT_LEGS_MS,
	 .most = 24 * 3600 * 1000},
	{"disk-timeout", "TIME|off",
	 "how long a disk may hang before it is given up,\nif another leg answers",
	 MEMBER(engine.disk_timeout_ms), .kind = SETTING_MS, .least = 5000, .most = 3600 * 1000,
	 .may_be_off = true},
	{"realtime", "on|off", "run with real-time priority", MEMBER(realtime),
	 .kind = SETTING_SWITCH},
	{"io-uring", "on|off", "use io_uring for log devices", MEMBER(io_uring),
	 .kind = SETTING_SWITCH},
};

void settings_set_defaults(struct options *options)
{
	options->standalone = false;
	options->node = 1;
	options->socket_buffer_bytes = NETLINK_BUFFER_DEFAULT;
	options->realtime = true;
	options->replace_legs = true;
	options->slots = true;
	options->io_uring = true;
	options->log_priority = LOG_INFO;
	(void)snprintf(options->group, sizeof(options->group), "root");
	(void)snprintf(options->read_group, sizeof(options->read_group), "root");
	(void)snprintf(options->pid_file, sizeof(options->pid_file), PROCESS_PID_FILE);
	(void)snprintf(options->event_command, sizeof(options->event_command), OPTIONS_MAIL_EVENT);
	engine_settings_init(&options->engine);
	options->engine.fencing = true;
}

static bool is_called(const struct setting *setting, const char *name)
{
	const char *at = setting->name;

	while (*at && (tolower((unsigned char)*name) == *at || (*name == '_' && *at == '-'))) {
		name++;
		at++;
	}
	return !*at && !*name;
}

const struct setting *settings_find(const char *name)
{
	for (size_t i = 0; i < SETTINGS_COUNT; i++)
		if (is_called(&settings[i], name))
			return &settings[i];
	return NULL;
}

void settings_list(char *text, size_t size)
{
	size_t length = 0;

	for (size_t i = 0; i < SETTINGS_COUNT && length < size; i++) {
		const char *between = i == 0 ? "" : i + 1 < SETTINGS_COUNT ? ", " : " and ";

		length += (size_t)snprintf(text + length, size - length, "%s%s", between,
					   settings[i].name);
	}
}

/* --- values --- */

static void *member_of(const struct setting *setting, struct options *options)
{
	return (char *)options + setting->offset;
}

static const void *value_of(const struct setting *setting, const struct options *options)
{
	return (const char *)options + setting->offset;
}

/* The value is an outsider's: only its beginning, and that printable. */
static bool wrong(const char *text, const char *allowed, char *why)
{
	char shown[64];

	printable_copy(shown, sizeof(shown), text);
	(void)snprintf(why, SETTING_WHY_SIZE, "'%s' is not %s", shown, allowed);
	return false;
}

static bool parse_number(const struct setting *setting, const char *text, uint64_t *value)
{
	enum size_kind kind;

	/* Refused later where 0 is out of range. */
	*value = 0;
	if (quantity_is_word(text, "off none"))
		return true;
	if (setting->kind == SETTING_MS)
		return time_parse(text, 1, value) != TIME_WRONG;
	kind = size_parse(text, value);
	return kind == SIZE_PLAIN || (kind == SIZE_BYTES && setting->kind == SETTING_BYTES);
}

static bool wrong_number(const struct setting *setting, const char *text, char *why)
{
	char least[QUANTITY_TEXT_SIZE];
	char most[QUANTITY_TEXT_SIZE];
	char allowed[ALLOWED_SIZE];

	if (setting->kind == SETTING_MS) {
		time_show(least, setting->least, TIME_HOUR);
		time_show(most, setting->most, TIME_HOUR);
		(void)snprintf(allowed, sizeof(allowed),
			       "a time from %s to %s, with " TIME_UNITS
			       "%s; a number alone means milliseconds",
			       least, most, setting->may_be_off ? ", or 'off'" : "");
	} else if (setting->kind == SETTING_BYTES) {
		size_show(least, setting->least);
		size_show(most, setting->most);
		(void)snprintf(allowed, sizeof(allowed),
			       "a size from %s to %s; a number alone means bytes", least, most);
	} else {
		(void)snprintf(allowed, sizeof(allowed), "a number from %" PRIu32 " to %" PRIu32,
			       setting->least, setting->most);
	}
	return wrong(text, allowed, why);
}

static bool set_number(const struct setting *setting, const char *text, uint32_t *number, char *why)
{
	uint64_t value;

	if (!parse_number(setting, text, &value) || value > setting->most ||
	    (value < setting->least && !(value == 0 && setting->may_be_off)))
		return wrong_number(setting, text, why);
	*number = (uint32_t)value;
	return true;
}

static bool set_window(const struct setting *setting, const char *text,
		       struct engine_settings *engine, char *why)
{
	bool adapts = quantity_is_word(text, "auto");
	struct engine_settings defaults;

	engine_settings_init(&defaults);
	if (adapts)
		engine->window_regions = defaults.window_regions;
	else if (!set_number(setting, text, &engine->window_regions, why))
		return false;
	engine->window_adapts = adapts;
	return true;
}

static bool set_switch(const char *text, bool *on, char *why)
{
	static const char *const words[] = {"off",  "on", "no", "yes",      "false",
					    "true", "0",  "1",  "disabled", "enabled"};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcasecmp(text, words[i]) == 0) {
			*on = i % 2 == 1;
			return true;
		}
	return wrong(text, "'on' or 'off'", why);
}

static bool set_level(const char *text, int *priority, char *why)
{
	int value = level_parse(text);

	if (value < 0)
		return wrong(text, LEVEL_WORDS, why);
	*priority = value;
	return true;
}

static bool set_text(const struct setting *setting, const char *text, char *to, char *why)
{
	char allowed[64];

	if (strlen(text) >= setting->most) {
		(void)snprintf(allowed, sizeof(allowed), "shorter than %" PRIu32 " bytes",
			       setting->most);
		return wrong(text, allowed, why);
	}
	(void)snprintf(to, setting->most, "%s", text);
	return true;
}

/* A program that is missing is only doubtful: mirrors need the daemon more than that. */
static bool set_command(const struct setting *setting, const char *text, char *to, char *why)
{
	if (!*text || quantity_is_word(text, "none off"))
		return set_text(setting, "", to, why);
	if (*text != '/')
		return wrong(text, "the absolute path of a program, or 'none'", why);
	if (strpbrk(text, " \t") && access(text, F_OK) != 0)
		return wrong(text,
			     "a path; the program gets no arguments from here, so name a script "
			     "that adds them",
			     why);
	return set_text(setting, text, to, why);
}

bool setting_set(const struct setting *setting, const char *text, struct options *options,
		 char *why)
{
	void *member = member_of(setting, options);

	switch (setting->kind) {
	case SETTING_NUMBER:
	case SETTING_BYTES:
	case SETTING_MS:
		return set_number(setting, text, member, why);
	case SETTING_WINDOW:
		return set_window(setting, text, &options->engine, why);
	case SETTING_RATE:
		return rate_parse_limit(text, member) || wrong(text, RATE_LIMIT_WORDS, why);
	case SETTING_SWITCH:
		return set_switch(text, member, why);
	case SETTING_LEVEL:
		return set_level(text, member, why);
	case SETTING_GROUP:
		if (!getgrnam(text))
			return wrong(text, "a group of this system", why);
		return set_text(setting, text, member, why);
	case SETTING_PATH:
		if (*text != '/')
			return wrong(text, "an absolute path", why);
		return set_text(setting, text, member, why);
	case SETTING_COMMAND:
		return set_command(setting, text, member, why);
	}
	return wrong(text, "known", why);
}

bool setting_is_doubtful(const struct setting *setting, const char *text, char *why)
{
	char as_seconds[QUANTITY_TEXT_SIZE];
	uint64_t number;

	if (setting->kind == SETTING_COMMAND && *text == '/' && access(text, X_OK) != 0 &&
	    strcmp(text, OPTIONS_MAIL_EVENT) != 0)
		return !wrong(text, "a program that can be run", why);
	if (setting->kind != SETTING_MS || time_parse(text, 1, &number) != TIME_PLAIN || !number ||
	    number > setting->most / TIME_SECOND)
		return false;
	/* Who means milliseconds mostly writes whole seconds, such as 30000; but 36000 is more likely ten hours. */
	if (number % TIME_SECOND == 0 && number * TIME_SECOND % TIME_HOUR != 0)
		return false;
	time_show(as_seconds, number * TIME_SECOND, TIME_HOUR);
	(void)snprintf(why, SETTING_WHY_SIZE,
		       "%" PRIu64 " without a unit means %" PRIu64 " milliseconds; write %" PRIu64
		       "ms if you mean that, or %s if you mean seconds",
		       number, number, number, as_seconds);
	return true;
}

void setting_show(const struct setting *setting, const struct options *options, char *text)
{
	const void *value = value_of(setting, options);

	switch (setting->kind) {
	case SETTING_NUMBER:
		(void)snprintf(text, SETTING_TEXT_SIZE, "%" PRIu32, *(const uint32_t *)value);
		break;
	case SETTING_WINDOW:
		if (options->engine.window_adapts)
			(void)snprintf(text, SETTING_TEXT_SIZE, "auto");
		else
			(void)snprintf(text, SETTING_TEXT_SIZE, "%" PRIu32,
				       *(const uint32_t *)value);
		break;
	case SETTING_BYTES:
		size_show(text, *(const uint32_t *)value);
		break;
	case SETTING_MS:
		time_show(text, *(const uint32_t *)value, TIME_SECOND);
		if (setting->may_be_off && *(const uint32_t *)value == 0)
			(void)snprintf(text, SETTING_TEXT_SIZE, "off");
		break;
	case SETTING_RATE:
		rate_show_limit(text, *(const uint64_t *)value);
		break;
	case SETTING_SWITCH:
		(void)snprintf(text, SETTING_TEXT_SIZE, "%s", *(const bool *)value ? "on" : "off");
		break;
	case SETTING_LEVEL:
		(void)snprintf(text, SETTING_TEXT_SIZE, "%s", level_word(*(const int *)value));
		break;
	case SETTING_GROUP:
	case SETTING_PATH:
	case SETTING_COMMAND:
		(void)snprintf(text, SETTING_TEXT_SIZE, "%s",
			       *(const char *)value ? (const char *)value : "none");
		break;
	}
}
