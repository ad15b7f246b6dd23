/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/limits_link.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "daemons/clogd/devices/limits_watch.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"

#define PERIOD_NS (1000ULL * 1000 * 1000)
/* Events come in bursts while the legs change, and writes wait for that. */
#define AFTER_EVENT_NS (100ULL * 1000 * 1000)

static void call_after(struct runtime *runtime, uint64_t delay_ns, void (*function)(void *data))
{
	qb_loop_timer_handle ignored;

	if (qb_loop_timer_add(runtime->loop, QB_LOOP_LOW, delay_ns, runtime, function, &ignored))
		log_error("no timer, so the queue limits of mirrors are not kept up to date");
}

/* A mirror cannot be reloaded unless the daemon answers the kernel. */
static void check(struct runtime *runtime)
{
	turn_take();
	if (runtime->engine && !runtime->stopping && !engine_is_hurried(runtime->engine))
		limits_watch_check(runtime->limits.watch);
	turn_give();
}

static void on_period(void *data)
{
	check(data);
	call_after(data, PERIOD_NS, on_period);
}

static void after_event(void *data)
{
	((struct runtime *)data)->limits.had_event = false;
	check(data);
}

static int32_t on_swaps(int32_t descriptor, int32_t events, void *data)
{
	(void)descriptor, (void)events;
	check(data);
	return 0;
}

void limits_link_event(struct runtime *runtime)
{
	if (!runtime->limits.had_event)
		call_after(runtime, AFTER_EVENT_NS, after_event);
	runtime->limits.had_event = true;
}

void limits_link_init(struct runtime *runtime)
{
	struct limits_link *link = &runtime->limits;

	link->watch = limits_watch_new(runtime->workers);
	link->swaps = open("/proc/swaps", O_RDONLY | O_CLOEXEC);
	/* Without that, the next period finds new swap space. */
	if (link->swaps >= 0)
		(void)qb_loop_poll_add(runtime->loop, QB_LOOP_LOW, link->swaps, POLLPRI, runtime,
				       on_swaps);
	call_after(runtime, AFTER_EVENT_NS, on_period);
}

void limits_link_free(struct limits_link *link)
{
	if (link->watch && link->swaps >= 0)
		close(link->swaps);
	limits_watch_free(link->watch);
}
