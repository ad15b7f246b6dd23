/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where the code that starts and stops mirrors says what goes wrong: clogctl prints it, and clogd's helper votes with it. */
#ifndef CLOGD_DAEMONS_REPORTER_H
#define CLOGD_DAEMONS_REPORTER_H

enum reporter_kind {
	REPORTER_PROGRESS, /* only for somebody who is watching */
	REPORTER_WARNING,
	REPORTER_FAILURE,
	REPORTER_NO_DAEMON,
};

struct reporter {
	void (*say)(void *context, enum reporter_kind kind, const char *text);
	void *context;
};

void reporter_say(struct reporter reporter, enum reporter_kind kind, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* These two return the exit status, of enum ctl_status. */
int reporter_fail(struct reporter reporter, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* `error`: of client_ask(). */
int reporter_no_daemon(struct reporter reporter, int error);

#endif
