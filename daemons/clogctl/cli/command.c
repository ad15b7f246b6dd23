/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/cli/command.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/printable.h"
#include "common/text_append.h"
#include "daemons/clogctl/answers/find_log.h"
#include "daemons/shared/clock.h"

#define REASON_SIZE 2048
#define LINE_SIZE   4096
#define POLL_MS     100

void command_print_help(const struct command *command)
{
	printf("Usage: clogctl %s%s%s\n\n%s", command->name, *command->arguments ? " " : "",
	       command->arguments, command->help);
}

static int fail_option(const struct command *command, const char *word,
		       const struct option *options)
{
	char allowed[256] = "";

	for (; options->name; options++)
		text_append(allowed, sizeof(allowed), "%s --%s",
			    *allowed ? "," : "; known:", options->name);
	return command_fail(command, "'%s' is not an option%s", word,
			    *allowed ? allowed : "; the only one is --help");
}

int command_option(const struct command *command, int argc, char **argv,
		   const struct option *options)
{
	int option;

	opterr = 0;
	option = getopt_long(argc, argv, ":", options, NULL);
	if (option == ':')
		(void)command_fail(command, "'%s' needs a value", argv[optind - 1]);
	else if (option == '?')
		(void)fail_option(command, argv[optind - 1], options);
	return option == ':' ? '?' : option;
}

/* What was typed may be in it. */
static void say(const char *name, const char *format, va_list values)
{
	char raw[REASON_SIZE];
	char text[REASON_SIZE];

	(void)vsnprintf(raw, sizeof(raw), format, values);
	raw[strcspn(raw, "\n")] = '\0';
	printable_copy(text, sizeof(text), raw);
	fprintf(stderr, "clogctl %s: %s\n", name, text);
}

int command_fail(const struct command *command, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	say(command->name, format, values);
	va_end(values);
	fprintf(stderr, "Try 'clogctl %s --help'.\n", command->name);
	return CTL_USAGE;
}

int command_fail_to(const struct command *command, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	say(command->name, format, values);
	va_end(values);
	return CTL_ATTENTION;
}

static void print_report(void *context, enum reporter_kind kind, const char *text)
{
	if (kind == REPORTER_NO_DAEMON)
		fprintf(stderr, "clogctl: %s\n", text);
	else if (kind != REPORTER_PROGRESS)
		(void)command_fail_to(context, "%s%s", kind == REPORTER_WARNING ? "warning: " : "",
				      text);
	else if (isatty(STDERR_FILENO))
		fprintf(stderr, "%s\n", text);
}

struct reporter command_reporter(const struct command *command)
{
	return (struct reporter){print_report, (void *)(uintptr_t)command};
}

int command_fail_ask(int error)
{
	return reporter_no_daemon(command_reporter(NULL), error);
}

int command_ask_status(enum command_detail detail, struct status *status)
{
	struct answer answer;
	int error = client_ask(detail == COMMAND_BRIEF ? "status brief" : "status", &answer);

	if (error)
		return command_fail_ask(error);
	error = status_parse(answer.text, status);
	free(answer.text);
	return error ? command_fail_ask(error) : 0;
}

int command_ask_logs(const struct command *command, enum command_detail detail, char *const *words,
		     int count, struct status *status)
{
	char reason[REASON_SIZE];
	int failed = command_ask_status(detail, status);

	if (failed || !find_logs(status, words, (size_t)count, reason, sizeof(reason)))
		return failed;
	status_free(status);
	return command_fail(command, "%s", reason);
}

int command_await_logs(const struct command *command, char *const *words, int count,
		       bool (*waits)(const struct log_status *log), uint64_t limit_ms,
		       struct status *status)
{
	const uint64_t until_ms = clock_now_ms() + limit_ms;

	for (;;) {
		int failed = command_ask_logs(command, COMMAND_BRIEF, words, count, status);
		bool any_waits = false;

		for (size_t i = 0; !failed && i < status->log_count; i++)
			any_waits |= waits(&status->logs[i]);
		if (!any_waits || clock_now_ms() >= until_ms)
			return failed;
		status_free(status);
		clock_pause_ms(POLL_MS);
	}
}

void command_print_lines(const char *text, FILE *out)
{
	char line[LINE_SIZE];
	char printable[LINE_SIZE * PRINTABLE_GROWTH];

	while (*text) {
		size_t length = strcspn(text, "\n");

		(void)snprintf(line, sizeof(line), "%.*s", (int)length, text);
		printable_copy(printable, sizeof(printable), line);
		fprintf(out, "%s%s", printable, text[length] ? "\n" : "");
		text += length + (text[length] ? 1 : 0);
	}
}

int command_run_plain(const char *line)
{
	struct answer answer;
	int error = client_ask(line, &answer);
	int exit_status;

	if (error)
		return command_fail_ask(error);
	if (answer.status != CTL_FINE)
		fputs("clogctl: ", stderr);
	command_print_lines(answer.text, answer.status == CTL_FINE ? stdout : stderr);
	exit_status = (int)answer.status;
	free(answer.text);
	return exit_status;
}
