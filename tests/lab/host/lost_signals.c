/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loaded into User-Mode Linux (LD_PRELOAD): repeats its interrupts, because it sometimes loses one.
 *
 * Its interrupts are signals. One that comes while they are disabled is noted in signals_pending, and unblock_signals()
 * in arch/um/os-Linux/signal.c clears that word before it disables them again. Nothing keeps the compiler from swapping
 * the two stores, and Debian's build of 6.1 has them swapped: a signal between the two is forgotten. After a lost SIGALRM
 * no timer of the node ever expires again. After a lost SIGIO a disk's answer stays unread until the next one, and a
 * node that is alone and waits for that answer gets no other.
 *
 * A signal too many does no harm: the kernel looks what is due, and finds nothing.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <signal.h>
#include <time.h>

#define REPEAT_NS (250 * 1000 * 1000)

typedef int create_fn(clockid_t clock, struct sigevent *event, timer_t *timer);

static int repeat(create_fn *create, int number)
{
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = number};
	struct itimerspec often = {.it_value.tv_nsec = REPEAT_NS, .it_interval.tv_nsec = REPEAT_NS};
	timer_t timer;

	return create(CLOCK_MONOTONIC, &event, &timer) || timer_settime(timer, 0, &often, NULL);
}

/* The kernel creates one timer, when it has its handlers for both signals (um_timer_setup()). */
int timer_create(clockid_t clock, struct sigevent *event, timer_t *timer)
{
	create_fn *create = (create_fn *)dlsym(RTLD_NEXT, "timer_create");

	if (repeat(create, SIGALRM) || repeat(create, SIGIO))
		return -1;
	return create(clock, event, timer);
}
