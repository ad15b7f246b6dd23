/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/cli/confirm.h"

#include <stdarg.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

bool confirm(const struct command *command, const char *format, ...)
{
	char loss[1024];
	char answer[16] = "";
	va_list values;

	va_start(values, format);
	(void)vsnprintf(loss, sizeof(loss), format, values);
	va_end(values);
	if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
		(void)command_fail_to(command, "%s: use --force to confirm that", loss);
		return false;
	}
	(void)command_fail_to(command, "%s", loss);
	fputs("Continue? [y/N] ", stderr);
	if (fgets(answer, sizeof(answer), stdin))
		answer[strcspn(answer, "\n")] = '\0';
	if (strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0)
		return true;
	(void)command_fail_to(command, "nothing was changed");
	return false;
}
