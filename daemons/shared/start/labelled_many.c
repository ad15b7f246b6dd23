/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A start mostly waits: for disks, the daemon and udev. libdevmapper is not thread safe, so several processes make the first attempts.
 * Later attempts are left to one, because each round reads all disks again. Several such rounds at once can make disks seem silent.
 */
#include "daemons/shared/start/labelled_many.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/ctlproto.h"
#include "common/memory.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/dm/device_dm.h"

#define STARTERS_PER_PROCESSOR 4
#define STARTERS_MAX           16

/* In memory that the processes share. */
struct progress {
	atomic_size_t next;
	int results[]; /* of labelled_up_once(), for each word */
};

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

struct starts {
	const struct labelled_up *up;
	const struct labelled_list *list;
	const char *const *words;
	size_t count;
	struct progress *progress;
};

static _Noreturn void be_starter(const struct starts *starts, int output)
{
	struct labelled_up up = *starts->up;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	up.reporter = (struct reporter){send_report, &output};
	for (size_t i; (i = starts->progress->next++) < starts->count;)
		starts->progress->results[i] =
			labelled_up_once(&up, starts->list, starts->words[i]);
	device_dm_finish();
	disk_work_finish();
	_exit(EXIT_SUCCESS);
}

/* A word keeps its result if no process can be started, or if its process dies. */
static void try_each_once(const struct starts *starts)
{
	size_t wanted = STARTERS_PER_PROCESSOR * (size_t)sysconf(_SC_NPROCESSORS_ONLN);
	pid_t starters[STARTERS_MAX] = {0};
	struct report report;
	size_t started = 0;
	int ends[2];

	if (pipe2(ends, O_CLOEXEC))
		return;
	disk_work_finish();
	for (; started < wanted && started < STARTERS_MAX && started < starts->count; started++) {
		starters[started] = fork();
		if (starters[started] == 0)
			be_starter(starts, ends[1]);
		if (starters[started] < 0)
			break;
	}
	close(ends[1]);
	while (TEMP_FAILURE_RETRY(read(ends[0], &report, sizeof(report))) == sizeof(report))
		starts->up->reporter.say(starts->up->reporter.context, report.kind, report.text);
	close(ends[0]);
	for (size_t i = 0; i < started; i++)
		(void)TEMP_FAILURE_RETRY(waitpid(starters[i], NULL, 0));
}

int labelled_many_up(const struct labelled_up *up, struct labelled_list *list,
		     const char *const *words, size_t count)
{
	const size_t size = sizeof(struct progress) + count * sizeof(int);
	struct starts starts = {up, list, words, count, NULL};
	const char **left;
	size_t left_count = 0;
	int status = CTL_FINE;

	if (count < 2 || up->is_dry_run || up->force)
		return labelled_up(up, list, words, count);
	starts.progress =
		mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (starts.progress == MAP_FAILED)
		memory_exhausted();
	for (size_t i = 0; i < count; i++)
		starts.progress->results[i] = -EAGAIN;
	try_each_once(&starts);
	left = memory_new(count, sizeof(*left));
	for (size_t i = 0; i < count; i++) {
		if (starts.progress->results[i] == -EAGAIN)
			left[left_count++] = words[i];
		else if (starts.progress->results[i])
			status = CTL_ATTENTION;
	}
	if (labelled_up(up, list, left, left_count))
		status = CTL_ATTENTION;
	(void)munmap(starts.progress, size);
	free((void *)left);
	return status;
}
