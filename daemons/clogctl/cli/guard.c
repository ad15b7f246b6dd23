/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/cli/guard.h"

#include <stdarg.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/printable.h"
#include "common/text_append.h"

#define LOSS_SIZE 1024

void guard_add_loss(struct guard *guard, const char *format, ...)
{
	char loss[LOSS_SIZE];
	char line[LOSS_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(loss, sizeof(loss), format, values);
	va_end(values);
	printable_copy(line, sizeof(line), loss);
	text_append(guard->losses, sizeof(guard->losses), "%s\n", line);
}

void guard_add_risk(struct guard *guard, const char *format, ...)
{
	char risk[LOSS_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(risk, sizeof(risk), format, values);
	va_end(values);
	if (guard->is_forced)
		(void)command_fail_to(guard->command, "warning: %s", risk);
	else
		guard_add_loss(guard, "%s", risk);
}

static void report_losses(struct guard *guard, const char *ending)
{
	char *rest;

	for (char *loss = strtok_r(guard->losses, "\n", &rest); loss;
	     loss = strtok_r(NULL, "\n", &rest))
		(void)command_fail_to(guard->command, "%s%s", loss, ending);
}

static bool ask(struct guard *guard)
{
	char answer[16] = "";

	if (guard->is_dry_run || !isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
		report_losses(guard, "; to confirm that, use --force");
		return false;
	}
	report_losses(guard, "");
	fputs("Continue? [y/N] ", stderr);
	if (fgets(answer, sizeof(answer), stdin))
		answer[strcspn(answer, "\n")] = '\0';
	if (strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0)
		return true;
	(void)command_fail_to(guard->command, "nothing was overwritten");
	return false;
}

bool guard_must_ask(const struct guard *guard)
{
	return *guard->losses && !guard->is_forced;
}

bool guard_allows(struct guard *guard)
{
	bool is_allowed = !guard_must_ask(guard) || ask(guard);

	if (guard->is_forced && guard->is_dry_run)
		fputs(guard->losses, stdout);
	*guard->losses = '\0';
	return is_allowed;
}
