/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>

#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/verify/verify_internal.h"

static sigset_t end_signals(void)
{
	sigset_t set;

	(void)sigemptyset(&set);
	(void)sigaddset(&set, SIGINT);
	(void)sigaddset(&set, SIGTERM);
	(void)sigaddset(&set, SIGHUP);
	return set;
}

/* Held back, and taken where the place is known. */
void verify_log_catch_signals(bool are_caught)
{
	sigset_t set = end_signals();

	(void)sigprocmask(are_caught ? SIG_BLOCK : SIG_UNBLOCK, &set, NULL);
}

bool verify_rest(uint64_t ms)
{
	struct timespec time = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};
	sigset_t set = end_signals();
	int number;

	while ((number = sigtimedwait(&set, NULL, &time)) < 0 && errno == EINTR)
		;
	if (number > 0)
		(void)raise(number);
	return number > 0;
}

void verify_clear_progress(struct session *session)
{
	if (session->has_progress)
		fputs(TEXT_CLEAR_LINE, stderr);
	session->has_progress = false;
}

void verify_say(struct session *session, const char *format, ...)
{
	char text[1024];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	verify_clear_progress(session);
	if (session->object)
		json_object_object_add(session->object, "reason", json_object_new_string(text));
	else
		printf("%s: %s\n", session->log->title, text);
}
