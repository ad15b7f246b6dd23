/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's log: libqb's. To syslog when in the background, to standard
 * error in the foreground (to the journal where that is it) and while starting,
 * and all of it into a blackbox in memory. Once log_start() has run a line is handed to a thread, so that a full
 * pipe or a slow syslog stops nobody. Only the loop's thread logs.
 */
#ifndef CLOGD_DAEMONS_LOG_H
#define CLOGD_DAEMONS_LOG_H

#include <qb/qblog.h>
#include <stdbool.h>
#include <stdint.h>

#define log_error(...)   log_line(LOG_ERR, __VA_ARGS__)
#define log_warning(...) log_line(LOG_WARNING, __VA_ARGS__)
#define log_notice(...)  log_line(LOG_NOTICE, __VA_ARGS__)
#define log_info(...)    log_line(LOG_INFO, __VA_ARGS__)
#define log_debug(...)   log_line(LOG_DEBUG, __VA_ARGS__)

/* Names and UUIDs are others' texts: a terminal that shows the line gets them as printable.h has them. */
#define log_line(priority, ...)                    \
	do {                                       \
		char log_text[QB_LOG_MAX_LEN];     \
                                                   \
		log_format(log_text, __VA_ARGS__); \
		qb_log(priority, "%s", log_text);  \
	} while (0)
void log_format(char text[QB_LOG_MAX_LEN], const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* From now on a line that begins with "UUID:" begins with the mirror's name instead. NULL ends that. */
void log_set_name(const char *uuid, const char *name);
/* That name, or else `uuid`. */
const char *log_name(const char *uuid);

/* `priority` is syslog's. Lines go to standard error, at once, until log_start(). */
void log_open(const char *name, int priority);
/* From here on through a thread, and to syslog too when in the background. */
void log_start(bool foreground);
/*
 * The thread gets this priority, a real-time one: it shares a spin lock with whoever says a line, and on a single processor
 * one with a higher priority would keep it from ever giving that up.
 */
void log_hurry(int policy, int priority);
/* In the background, once whoever started us has been told: to syslog only. */
void log_detach(void);
/* Writes what waits. */
void log_close(void);
/* Writes the blackbox to `path`. 0 or a negative errno. */
int log_dump(const char *path);

/* Of what is logged, not of what the blackbox keeps. */
void log_set_priority(int priority);
const char *log_level(void); /* the word for it */

/* For lines that an outsider can cause at will: one in ten seconds. All zero to begin with. */
struct log_limit {
	uint64_t next_ms;
	unsigned skipped;
};
/* True when a line may be written; *skipped says how many were not since the last. */
bool log_limit_pass(struct log_limit *limit, unsigned *skipped);

#endif
