/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A system call that hangs cannot be interrupted, so another thread has to speak. */
#include "daemons/clogctl/cli/waiting.h"

#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "common/printable.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/clock.h"

#define CHECK_MS       500
#define ON_TERMINAL_MS 2000
#define ELSEWHERE_MS   15000 /* a journal or a script need not hear of every slow disk */

static struct {
	pid_t process; /* that has the thread */
	pthread_mutex_t lock;
	char activity[ACTIVITY_SIZE]; /* "": there is none, or it has been told */
	uint64_t since_ms;
} waiting;

static void *watch(void *unused)
{
	uint64_t patience_ms = isatty(STDERR_FILENO) ? ON_TERMINAL_MS : ELSEWHERE_MS;

	for (;;) {
		clock_pause_ms(CHECK_MS);
		(void)pthread_mutex_lock(&waiting.lock);
		if (*waiting.activity && clock_now_ms() >= waiting.since_ms + patience_ms) {
			(void)dprintf(STDERR_FILENO, "Still waiting to %s\n", waiting.activity);
			*waiting.activity = '\0';
		}
		(void)pthread_mutex_unlock(&waiting.lock);
	}
	return unused;
}

/* Signals are for the thread that works. */
static void start_thread(void)
{
	pthread_t thread;
	sigset_t all;
	sigset_t before;

	(void)pthread_mutex_init(&waiting.lock, NULL);
	*waiting.activity = '\0';
	sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	if (pthread_create(&thread, NULL, watch, NULL) == 0)
		(void)pthread_detach(thread);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static void note(const char *activity)
{
	pid_t process = getpid();

	if (waiting.process != process)
		start_thread();
	waiting.process = process;
	(void)pthread_mutex_lock(&waiting.lock);
	printable_copy(waiting.activity, sizeof(waiting.activity), activity);
	waiting.since_ms = clock_now_ms();
	(void)pthread_mutex_unlock(&waiting.lock);
}

void waiting_begin(void)
{
	activity_show_with(note);
}
