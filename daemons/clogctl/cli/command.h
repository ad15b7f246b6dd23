/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A subcommand, and what they share: options, asking the daemon, saying what went wrong. */
#ifndef CLOGD_CLOGCTL_COMMAND_H
#define CLOGD_CLOGCTL_COMMAND_H

#include <getopt.h>
#include <stdbool.h>
#include <stdio.h>

#include "daemons/clogctl/answers/status.h"
#include "daemons/shared/client/client.h"
#include "daemons/shared/start/reporter.h"

/* Exit statuses beside those of enum ctl_status. */
#define EXIT_CHECK_UNKNOWN 3 /* of `check` only, as monitoring plugins do */

struct command {
	const char *name;
	const char *arguments;
	const char *summary; /* a line of `clogctl --help` */
	const char *help;    /* the rest of `clogctl NAME --help` */
	int (*run)(const struct command *command, int argc,
		   char **argv); /* argv[0] is its name; returns the exit status */
};

extern const struct command adjust_command;
extern const struct command adopt_command;
extern const struct command check_command;
extern const struct command check_fencing_command;
extern const struct command create_command;
extern const struct command destroy_command;
extern const struct command down_command;
extern const struct command dump_command;
extern const struct command examine_command;
extern const struct command fenced_command;
extern const struct command grow_command;
extern const struct command leg_command;
extern const struct command log_level_command;
extern const struct command map_command;
extern const struct command metrics_command;
extern const struct command resync_limit_command;
extern const struct command status_command;
extern const struct command stop_command;
extern const struct command table_command;
extern const struct command tune_command;
extern const struct command up_command;
extern const struct command verify_command;
extern const struct command watch_command;
extern const struct command wipe_command;
extern const struct command repair_command;

void command_print_help(const struct command *command);

/*
 * The next option, as getopt_long(3) gives it; -1 after the last, '?' for one
 * that is not known, which has been said. `options` ends with an empty entry.
 */
int command_option(const struct command *command, int argc, char **argv,
		   const struct option *options);

/* On standard error, with a pointer to the help. Returns CTL_USAGE. */
int command_fail(const struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* The same of what was asked for rightly and could not be done, without the pointer. Returns CTL_ATTENTION. */
int command_fail_to(const struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Why the daemon gave no answer. Returns CTL_USAGE. */
int command_fail_ask(int error);
/* Prints as these do. */
struct reporter command_reporter(const struct command *command);

/* Brief: without the counters of logs, for those who do not show them: of a thousand logs in half the time. */
enum command_detail { COMMAND_BRIEF, COMMAND_WHOLE };

/* 0 or the exit status of a failure that has been said. On success the caller frees. */
int command_ask_status(enum command_detail detail, struct status *status);
/* The same; then only the logs of these words are kept. */
int command_ask_logs(const struct command *command, enum command_detail detail, char *const *words,
		     int count, struct status *status);
/* The same in brief, and again while `waits` is true of any of these logs. After `limit_ms` it returns them as they are. */
int command_await_logs(const struct command *command, char *const *words, int count,
		       bool (*waits)(const struct log_status *log), uint64_t limit_ms,
		       struct status *status);
/* Text of the daemon or of a file, for a terminal. */
void command_print_lines(const char *text, FILE *out);
/* Asks, and prints the answer. Returns the exit status. */
int command_run_plain(const char *line);

#endif
