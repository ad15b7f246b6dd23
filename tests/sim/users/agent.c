/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/agent.h"

#include <string.h>

#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/world.h"

#define HALF_TIMEOUT_S 30
#define BEGIN_MS       5000 /* Pacemaker does not begin everywhere at once */

/* clogctl status --json */
struct known {
	bool is_known, is_refused, is_in_use;
	bool is_answered; /* the kernel's RESUME, by this daemon */
	uint64_t changeovers;
};

static struct known ask(const struct node *node, const struct mirror *mirror)
{
	const struct daemon *daemon = node->daemon;
	bool answers = daemon && daemon->paused_until_us <= node->world->clock.now_us;
	struct engine_log_status log = daemon_log_status(answers ? daemon : NULL, mirror->uuid);

	if (!*log.state)
		return (struct known){0};
	return (struct known){
		.is_known = true,
		.is_refused = strcmp(log.state, "refused") == 0,
		.is_in_use = log.attached_count > 0,
		.is_answered =
			strcmp(log.state, "suspended") != 0 && strcmp(log.state, "joining") != 0,
		.changeovers = log.changeovers,
	};
}

/* When a change has failed the administrator sets the parameter back. */
static void set_back(struct mirror *mirror)
{
	const struct world *world = mirror->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;

		if (kernel && kernel->devices[mirror->index] &&
		    kernel->devices[mirror->index]->is_changing)
			return;
	}
	mirror->devices_id = mirror->recorded_id;
}

struct table agent_first_table(const struct command *command)
{
	struct mirror *mirror = command->mirror;
	struct table table;

	while (mirror->devices_id != mirror->recorded_id && ask(command->node, mirror).is_in_use) {
		fiber_sleep_us(US_PER_S);
		set_back(mirror);
	}
	table = mirror_table(mirror);
	if (mirror->devices_id != mirror->recorded_id)
		table.sync = LOG_SYNC_FORCE;
	return table;
}

struct table agent_next_table(const struct node *node, const struct mapped_device *device)
{
	struct table table = mirror_table(device->mirror);

	if (!ask(node, device->mirror).is_refused)
		table.devices_id = device->live->devices_id;
	return table;
}

void agent_record(const struct node *node, const struct mapped_device *device)
{
	if (!node->world->settings.replaces_legs && !ask(node, device->mirror).is_refused)
		device->mirror->recorded_id = device->live->devices_id;
}

bool agent_is_needed(const struct node *node, const struct mapped_device *device)
{
	return !device->is_changing &&
	       (device->live->devices_id != device->mirror->devices_id ||
		device->live->devices_id != device->mirror->recorded_id ||
		(device->live->devices_id && ask(node, device->mirror).is_refused));
}

static void load_and_resume(struct mapped_device *device, const struct table *table)
{
	if (mapped_device_load(device, table) != 0)
		return;
	mapped_device_suspend(device, true);
	mapped_device_resume(device, false);
}

static void go_back(const struct command *command, struct mapped_device *device,
		    const struct table *new_table, uint64_t changeovers)
{
	struct table table = *new_table;
	struct known known;

	COUNT(command->node->world, LEGS_KEPT);
	mapped_device_clear(device);
	mapped_device_resume(device, false);
	for (int i = 0; i < HALF_TIMEOUT_S; i++) {
		known = ask(command->node, command->mirror);
		if (known.is_answered)
			break;
		fiber_sleep_us(US_PER_S);
	}
	table.sync = known.changeovers > changeovers ? LOG_SYNC_FORCE : LOG_SYNC_DEFAULT;
	if (known.changeovers <= changeovers && !known.is_refused)
		return;
	COUNT(command->node->world, LEGS_FOLLOWED);
	load_and_resume(device, &table);
}

static void change(const struct command *command, struct mapped_device *device)
{
	struct table table = mirror_table(command->mirror);
	struct known before;

	table.sync = LOG_SYNC_FORCE;
	if (mapped_device_load(device, &table) != 0)
		return;
	before = ask(command->node, command->mirror);
	if (!before.is_known) {
		mapped_device_clear(device);
		return;
	}
	mapped_device_suspend(device, true);
	for (int i = 0; i < HALF_TIMEOUT_S; i++) {
		if (ask(command->node, command->mirror).changeovers > before.changeovers) {
			COUNT(command->node->world, LEGS_CHANGED);
			mapped_device_resume(device, false);
			return;
		}
		fiber_sleep_us(US_PER_S);
	}
	go_back(command, device, &table, before.changeovers);
}

static void run_change(void *context)
{
	const struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];

	fiber_sleep_us(random_between(&command->kernel->world->random_io, 0, BEGIN_MS) * US_PER_MS);
	fiber_lock(&device->administration);
	if (device->live && device->live->devices_id != command->mirror->devices_id)
		change(command, device);
	else if (device->live && ask(command->node, command->mirror).is_refused)
		load_and_resume(device,
				&(struct table){.region_count = command->mirror->region_count,
						.devices_id = command->mirror->devices_id});
	if (device->live)
		agent_record(command->node, device);
	device->is_changing = false;
	set_back(command->mirror);
	fiber_unlock(&device->administration);
}

void agent_change_legs(struct node *node, uint32_t mirror)
{
	struct mapped_device *device = node->kernel ? node->kernel->devices[mirror] : NULL;

	if (!device || device->is_changing)
		return;
	device->is_changing = true;
	admin_start(node, mirror, false, run_change);
}
