/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A start mostly waits: for disks, the daemon and udev. libdevmapper is not thread safe, so each share of the mirrors gets a process. */
#include "daemons/shared/start/labelled_many.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/ctlproto.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/dm/device_dm.h"

#define SHARES_PER_PROCESSOR 4
#define SHARES_MAX           16 /* each reads all disks again while one is late */

/* A pipe keeps a write of this size whole. */
struct report {
	enum reporter_kind kind;
	char text[PIPE_BUF / 2];
};

static void send_report(void *output, enum reporter_kind kind, const char *text)
{
	struct report report = {.kind = kind};

	(void)snprintf(report.text, sizeof(report.text), "%s", text);
	(void)!write(*(const int *)output, &report, sizeof(report));
}

/* Returns the process, or -1. */
static pid_t fork_share(struct labelled_up up, struct labelled_list *list, const char *const *words,
			size_t count, int output)
{
	pid_t process = fork();
	int status;

	if (process)
		return process;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	up.reporter = (struct reporter){send_report, &output};
	status = labelled_up(&up, list, words, count);
	device_dm_finish();
	disk_work_finish();
	_exit(status);
}

static int await_share(const struct labelled_up *up, pid_t process)
{
	int status;

	if (TEMP_FAILURE_RETRY(waitpid(process, &status, 0)) < 0 || !WIFEXITED(status))
		return reporter_fail(up->reporter, "a process that was starting mirrors has died");
	return WEXITSTATUS(status);
}

static size_t count_shares(size_t mirrors)
{
	size_t shares = SHARES_PER_PROCESSOR * (size_t)sysconf(_SC_NPROCESSORS_ONLN);

	shares = shares < SHARES_MAX ? shares : SHARES_MAX;
	return shares < mirrors ? shares : mirrors;
}

int labelled_many_up(const struct labelled_up *up, struct labelled_list *list,
		     const char *const *words, size_t count)
{
	size_t shares = count_shares(count);
	pid_t processes[SHARES_MAX];
	struct report report;
	size_t started = 0;
	size_t given = 0;
	int status = CTL_FINE;
	int ends[2];

	if (shares < 2 || up->is_dry_run || pipe2(ends, O_CLOEXEC))
		return labelled_up(up, list, words, count);
	disk_work_finish();
	for (; started < shares; started++) {
		size_t share = (count - given) / (shares - started);

		processes[started] = fork_share(*up, list, words + given, share, ends[1]);
		if (processes[started] < 0)
			break;
		given += share;
	}
	close(ends[1]);
	while (TEMP_FAILURE_RETRY(read(ends[0], &report, sizeof(report))) == sizeof(report))
		up->reporter.say(up->reporter.context, report.kind, report.text);
	close(ends[0]);
	while (started)
		if (await_share(up, processes[--started]))
			status = CTL_ATTENTION;
	return labelled_up(up, list, words + given, count - given) ? CTL_ATTENTION : status;
}
