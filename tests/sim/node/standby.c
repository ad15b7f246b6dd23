/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/node/standby.h"

#include "common/planted.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define WAKE_US     10
#define LINGER_US   (100 * US_PER_MS)
#define SHORTAGE_US (3 * US_PER_S) /* after which a daemon gets its anchor */

static uint32_t bit_of(const struct world *world, const char *uuid)
{
	const struct mirror *mirror = world_mirror(world, uuid);

	return mirror ? 1U << mirror->index : 0;
}

bool standby_guard(void *context, const char *uuid, bool is_open)
{
	const struct daemon *daemon = context;
	struct kernel *kernel = daemon->node->kernel;

	if (is_open && daemon->world->settings.lacks_anchor &&
	    daemon->world->clock.now_us < daemon->started_us + SHORTAGE_US)
		return false;
	if (!is_open)
		kernel->guarded &= ~bit_of(daemon->world, uuid);
	else if (!PLANTED(NO_STANDBY))
		kernel->guarded |= bit_of(daemon->world, uuid);
	return true;
}

void standby_forget(void *context, const char *uuid)
{
	const struct daemon *daemon = context;

	daemon->node->kernel->interrupted &= ~bit_of(daemon->world, uuid);
}

static void recall(struct daemon *daemon, const char *uuid)
{
	const struct saved saved = saved_flag(SAVED_INTERRUPTED, uuid, true);

	(void)engine_recall(daemon->engine, &saved);
}

void standby_recall(struct daemon *daemon)
{
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++)
		if (daemon->node->kernel->interrupted & 1U << i && !PLANTED(FORGET_INTERRUPTED))
			recall(daemon, daemon->world->mirrors[i]->uuid);
}

bool standby_listens(const struct kernel *kernel, enum ulog_type type)
{
	bool has_anchor = kernel->interrupted && !kernel->world->settings.anchor_is_deaf &&
			  !PLANTED(NO_ANCHOR);

	return kernel->guarded || (has_anchor && type == ULOG_RESUME);
}

uint64_t standby_answers_for_us(const struct kernel *kernel)
{
	uint64_t now_us = kernel->world->clock.now_us;

	return kernel->standby_until_us > now_us ? kernel->standby_until_us - now_us : 0;
}

static void answer_resumes(void *context, uint64_t guarded)
{
	struct kernel *kernel = context;

	if (kernel->fibers->killed)
		return;
	for (struct list *at = kernel->receiving.next; at != &kernel->receiving; at = at->next) {
		struct receiving_package *package = list_entry(at, struct receiving_package, list);

		if (package->type == ULOG_RESUME && !package->complete &&
		    guarded & bit_of(kernel->world, package->uuid))
			kernel_standby_answers(package);
	}
}

void standby_daemon_ended(struct kernel *kernel)
{
	uint64_t now_us = kernel->world->clock.now_us;
	/* It stands still with its machine. */
	uint64_t frozen_us =
		node_stands_still(kernel->node) ? kernel->node->frozen_until_us - now_us : 0;

	if (!kernel->guarded)
		return;
	clock_after(&kernel->world->clock, frozen_us + WAKE_US, answer_resumes, kernel,
		    kernel->guarded);
	kernel->standby_until_us = now_us + frozen_us + LINGER_US;
	kernel->guarded = 0;
}

void standby_kill(struct kernel *kernel)
{
	if (kernel->guarded)
		TRACE(kernel->world, kernel->node->id, "clogd's standby is killed");
	kernel->interrupted |= kernel->guarded;
	kernel->guarded = 0;
}
