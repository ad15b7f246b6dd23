/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/group/group_thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/memory.h"

struct job {
	void (*run)(void *argument, int report);
	void *argument;
	int report;
};

static void *run_job(void *argument)
{
	struct job *job = argument;

	job->run(job->argument, job->report);
	close(job->report);
	free(job);
	return NULL;
}

int group_thread_start(void (*run)(void *argument, int report), void *argument, size_t stack_bytes)
{
	pthread_attr_t attributes;
	pthread_t thread;
	struct job *job;
	int pair[2];
	int error;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		return -errno;
	job = memory_new(1, sizeof(*job));
	*job = (struct job){run, argument, pair[1]};
	pthread_attr_init(&attributes);
	pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
	error = stack_bytes ? pthread_attr_setstacksize(&attributes, stack_bytes) : 0;
	if (!error)
		error = pthread_create(&thread, &attributes, run_job, job);
	pthread_attr_destroy(&attributes);
	if (!error)
		return pair[0];
	close(pair[0]);
	close(pair[1]);
	free(job);
	return -error;
}
