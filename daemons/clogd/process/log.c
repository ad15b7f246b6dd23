/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/process/log.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/level_text.h"
#include "common/memory.h"
#include "common/printable.h"
#include "common/ulog.h"
#include "common/uuidmap.h"
#include "daemons/shared/clock.h"

#define BLACKBOX_BYTES (256 * 1024)
#define LIMIT_MS       10000

static int current_priority;

struct name {
	char uuid[ULOG_UUID_SIZE];
	char text[];
};
static struct uuidmap names;

void log_set_name(const char *uuid, const char *name)
{
	struct name *entry;

	free(uuidmap_remove(&names, uuid));
	if (!name)
		return;
	entry = memory_new(1, sizeof(*entry) + strlen(name) + 1);
	ulog_uuid_copy(entry->uuid, uuid);
	memcpy(entry->text, name, strlen(name) + 1);
	uuidmap_add(&names, entry->uuid, entry);
}

const char *log_name(const char *uuid)
{
	const struct name *entry = uuidmap_find(&names, uuid);

	return entry ? entry->text : uuid;
}

void log_format(char text[QB_LOG_MAX_LEN], const char *format, ...)
{
	char raw[QB_LOG_MAX_LEN];
	char *colon;
	size_t length = 0;
	va_list values;

	va_start(values, format);
	(void)vsnprintf(raw, sizeof(raw), format, values);
	va_end(values);
	colon = strstr(raw, ": ");
	if (colon) {
		*colon = '\0';
		printable_copy(text, QB_LOG_MAX_LEN, log_name(raw));
		*colon = ':';
		length = strlen(text);
	}
	printable_copy(text + length, QB_LOG_MAX_LEN - length, colon ? colon : raw);
}

const char *log_level(void)
{
	return level_word(current_priority);
}

static void add_filter(int32_t target, enum qb_log_filter_type type, const char *files,
		       int priority)
{
	(void)qb_log_filter_ctl(target, QB_LOG_FILTER_ADD, type, files, (uint8_t)priority);
}

/* Of the libraries, which log through libqb too, only what is wrong. */
static void set_filters(int32_t target, int priority)
{
	(void)qb_log_filter_ctl(target, QB_LOG_FILTER_CLEAR_ALL, QB_LOG_FILTER_FILE, "*",
				LOG_TRACE);
	add_filter(target, QB_LOG_FILTER_FILE_REGEX, "daemons/", priority);
	add_filter(target, QB_LOG_FILTER_FILE_REGEX, "cluster/", priority);
	add_filter(target, QB_LOG_FILTER_FILE, "*",
		   priority < LOG_WARNING ? priority : LOG_WARNING);
}

void log_set_priority(int priority)
{
	current_priority = priority;
	set_filters(QB_LOG_SYSLOG, priority);
	set_filters(QB_LOG_STDERR, priority);
}

void log_open(const char *name, int priority)
{
	qb_log_init(name, LOG_DAEMON, LOG_EMERG);
	(void)qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
	qb_log_format_set(QB_LOG_SYSLOG, "%b"); /* it has the rest */
	qb_log_format_set(QB_LOG_STDERR, "%t %7p %b");
	log_set_priority(priority);
	(void)qb_log_ctl(QB_LOG_STDERR, QB_LOG_CONF_ENABLED, QB_TRUE);
	set_filters(QB_LOG_BLACKBOX, LOG_DEBUG);
	(void)qb_log_ctl(QB_LOG_BLACKBOX, QB_LOG_CONF_SIZE, BLACKBOX_BYTES);
	(void)qb_log_ctl(QB_LOG_BLACKBOX, QB_LOG_CONF_THREADED, QB_FALSE);
	(void)qb_log_ctl(QB_LOG_BLACKBOX, QB_LOG_CONF_ENABLED, QB_TRUE);
}

/*
 * systemd names the file that it has given us for standard error. Through the
 * journal's own socket a line keeps its level.
 */
static bool is_journal(int descriptor)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char actual[64];
	struct stat status;

	if (!stream || fstat(descriptor, &status))
		return false;
	(void)snprintf(actual, sizeof(actual), "%" PRIu64 ":%" PRIu64, (uint64_t)status.st_dev,
		       (uint64_t)status.st_ino);
	return strcmp(stream, actual) == 0;
}

static bool use_journal(void)
{
	return is_journal(STDERR_FILENO) &&
	       qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_USE_JOURNAL, QB_TRUE) == 0;
}

/* libqb crashes on a line between a target's change and the thread's start: so in this order. */
void log_start(bool foreground)
{
	(void)qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_THREADED, QB_TRUE);
	(void)qb_log_ctl(QB_LOG_STDERR, QB_LOG_CONF_THREADED, QB_TRUE);
	(void)qb_log_thread_start();
	if (!foreground)
		(void)qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_TRUE);
	else if (use_journal()) {
		(void)qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_TRUE);
		log_detach();
	}
}

void log_hurry(int policy, int priority)
{
	(void)qb_log_thread_priority_set(policy, priority);
}

void log_detach(void)
{
	(void)qb_log_ctl(QB_LOG_STDERR, QB_LOG_CONF_ENABLED, QB_FALSE);
}

void log_close(void)
{
	qb_log_fini();
	uuidmap_clear(&names, free);
}

int log_dump(const char *path)
{
	ssize_t written = qb_log_blackbox_write_to_file(path);

	return written < 0 ? (int)written : 0;
}

bool log_limit_pass(struct log_limit *limit, unsigned *skipped)
{
	uint64_t now_ms = clock_now_ms();

	if (now_ms < limit->next_ms) {
		limit->skipped++;
		return false;
	}
	*skipped = limit->skipped;
	limit->skipped = 0;
	limit->next_ms = now_ms + LIMIT_MS;
	return true;
}
