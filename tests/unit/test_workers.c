/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The end of the threads for what may block. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <unistd.h>

#include "daemons/clogd/process/workers.h"

#define DELAY_MS 600 /* longer than a run is waited for */

static pthread_t worker;
static sem_t is_delayed;

static void note_thread(struct work *work)
{
	(void)work;
	worker = pthread_self();
}

static void do_nothing(struct work *work)
{
	(void)work;
}

static void delay(int number)
{
	(void)number;
	sem_post(&is_delayed);
	poll(NULL, 0, DELAY_MS);
}

/* On a busy machine, a thread may get no processor for a long time. */
static void an_idle_thread_is_waited_for_however_late_it_is(void **state)
{
	struct workers *workers = workers_new();
	struct pollfd polled = {.fd = workers_descriptor(workers), .events = POLLIN};
	struct work work = {.run = note_thread, .done = do_nothing};
	struct sigaction action = {.sa_handler = delay};
	struct lane lane = {0};

	(void)state;
	assert_int_equal(sem_init(&is_delayed, 0, 0), 0);
	assert_int_equal(sigaction(SIGUSR1, &action, NULL), 0);
	workers_submit(workers, &lane, &work);
	assert_int_equal(poll(&polled, 1, -1), 1);
	workers_dispatch(workers);
	assert_int_equal(pthread_kill(worker, SIGUSR1), 0);
	assert_int_equal(sem_wait(&is_delayed), 0);

	workers_free(workers);
	/* It is closed last, and only if no thread is left. */
	assert_int_equal(fcntl(polled.fd, F_GETFD), -1);
}

#define LANES 20

static pthread_barrier_t all_run;
static int ended_runs;

static void await_other_runs(struct work *work)
{
	(void)work;
	(void)pthread_barrier_wait(&all_run);
}

static void count_run(struct work *work)
{
	(void)work;
	ended_runs++;
}

/* The second round finds idle threads, and needs more. */
static void no_lane_waits_for_runs_that_block(void **state)
{
	struct workers *workers = workers_new();
	struct pollfd done = {.fd = workers_descriptor(workers), .events = POLLIN};
	struct lane lanes[LANES] = {0};
	struct work works[LANES];

	(void)state;
	for (int count = LANES / 2; count <= LANES; count *= 2) {
		assert_int_equal(pthread_barrier_init(&all_run, NULL, (unsigned int)count), 0);
		for (int i = 0; i < count; i++) {
			works[i] = (struct work){.run = await_other_runs, .done = count_run};
			workers_submit(workers, &lanes[i], &works[i]);
		}
		for (ended_runs = 0; ended_runs < count; workers_dispatch(workers))
			assert_int_equal(poll(&done, 1, 60000), 1);
		assert_int_equal(pthread_barrier_destroy(&all_run), 0);
	}
	workers_free(workers);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_lane_waits_for_runs_that_block),
		cmocka_unit_test(an_idle_thread_is_waited_for_however_late_it_is),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
