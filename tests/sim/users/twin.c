/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Only its log matters, so it has no legs: it is constructed, resumed, and removed some time later. */
#include "tests/sim/users/twin.h"

#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/kernel_log.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/world.h"

/*
 * The first one is live, and the node's daemon uses it, or has not met it. Not promised (docs/exceptions.md): none has met
 * it, and it waits for an answer that a daemon took along when it ended.
 */
static bool is_in_use(const struct command *command)
{
	const struct daemon *daemon = command->node->daemon;
	struct engine_log_status log = daemon_log_status(daemon, command->mirror->uuid);

	return daemon_log_is_active(daemon, command->mirror->uuid) ||
	       (*log.state && log.instance_count == 0);
}

/* `daemon`: it has constructed the log. */
static void live(const struct command *command, const struct daemon *daemon, struct kernel_log *log)
{
	int result = kernel_log_request_once(log, ULOG_RESUME);

	COUNT(command->node->world, TWINS);
	if (result == 0 && daemon == command->node->daemon)
		check_fail(command->node->world,
			   "node %u: a second mirror with the UUID %s is taken", command->node->id,
			   command->mirror->uuid);
	/* Not promised (docs/exceptions.md): to the next daemon this table may have been live for long. */
	else if (result == 0)
		exposure_table_is_displaced(command->kernel->devices[command->index]->live);
	fiber_sleep_us(random_below(&command->node->world->random_io, 2000) * US_PER_MS);
	(void)kernel_log_request_once(log, ULOG_PRESUSPEND);
	(void)kernel_log_request_once(log, ULOG_POSTSUSPEND);
}

static void run_twin(void *context)
{
	const struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];
	struct table table = mirror_table(command->mirror);
	const struct daemon *daemon;
	struct kernel_log *log;
	int error;

	if (!device)
		return;
	/* What is done to the first one meanwhile is another story: a reload looks the same. */
	fiber_lock(&device->administration);
	daemon = command->node->daemon;
	log = device->live && device->live->log->was_resumed && !device->suspended &&
			      is_in_use(command)
		      ? kernel_log_new(command->kernel, command->mirror, &table, &error)
		      : NULL;
	if (log) {
		live(command, daemon, log);
		kernel_log_destroy(log);
	}
	fiber_unlock(&device->administration);
}

void twin_make(struct node *node, uint32_t mirror)
{
	admin_start(node, mirror, false, run_twin);
}
