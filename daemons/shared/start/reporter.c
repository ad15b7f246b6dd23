/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/reporter.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/client/client.h"

#define TEXT_SIZE 2048

static void __attribute__((format(printf, 3, 0)))
say(struct reporter reporter, enum reporter_kind kind, const char *format, va_list values)
{
	char text[TEXT_SIZE];

	(void)vsnprintf(text, sizeof(text), format, values);
	reporter.say(reporter.context, kind, text);
}

void reporter_say(struct reporter reporter, enum reporter_kind kind, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	say(reporter, kind, format, values);
	va_end(values);
}

int reporter_fail(struct reporter reporter, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	say(reporter, REPORTER_FAILURE, format, values);
	va_end(values);
	return CTL_ATTENTION;
}

int reporter_no_daemon(struct reporter reporter, int error)
{
	const char *why = client_error_text(error);

	/* What the system says does not name who is meant. */
	reporter_say(reporter, REPORTER_NO_DAEMON, "%s%s",
		     strstr(why, "clogd") ? "" : "cannot reach clogd: ", why);
	return CTL_USAGE;
}
