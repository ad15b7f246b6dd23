/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/users/admin.h"

#include <errno.h>

#include "cluster/state/record/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/labels/commands.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/admin_internal.h"
#include "tests/sim/users/agent.h"
#include "tests/sim/users/redefine.h"
#include "tests/sim/users/segment.h"
#include "tests/sim/users/start.h"
#include "tests/sim/world.h"

void admin_start(struct node *node, uint32_t index, bool flag, void (*run)(void *context))
{
	struct world *world = node->world;
	struct command *command;

	if (!node->is_on)
		return;
	command = arena_new(&world->arena, sizeof(*command));
	*command = (struct command){
		.node = node,
		.kernel = node->kernel,
		.mirror = world->mirrors[index],
		.index = index,
		.flag = flag,
		.daemon = node->daemon,
	};
	fiber_spawn(node->kernel->fibers, run, command);
}

static void sleep_ms(struct command *command, uint64_t low, uint64_t high)
{
	fiber_sleep_us(random_between(&command->kernel->world->random_io, low, high) * US_PER_MS);
}

/* --- make --- */

/* `is_raw`: without clogctl. False: there is no table for now. */
static bool make_first_table(const struct command *command, bool is_raw, struct table *table)
{
	uint32_t other_size = command->node->other_size[command->index];

	*table = agent_first_table(command);
	/* A new mirror's table with `sync` or `nosync` is loaded at once. */
	if (!command->node->world->settings.replaces_legs || table->sync != LOG_SYNC_DEFAULT)
		return true;
	command->node->other_size[command->index] = 0;
	if (other_size) {
		COUNT(command->node->world, OTHER_SIZES);
		table->region_count =
			other_size < table->region_count ? other_size : table->region_count;
	}
	return is_raw ? start_raw_table(command, table)
		      : start_correct_table(command, other_size || command->mirror->has_shrunk,
					    table);
}

/* A table that only lacks the legs in use is refused as well, but the daemons take its size and give it those legs. */
static bool is_size_accepted(const struct mapped_device *device)
{
	const struct disk_set *set = device->kernel->disk_sets[device->mirror->index];
	uint64_t sectors =
		(uint64_t)device->live->region_count * device->mirror->settings.region_size_sectors;

	return device->live->resumed == 0 || (set && set->shape.size_sectors == sectors);
}

/* The manual's way to shrink a mirror is to stop it everywhere, and to start it with a smaller size. */
static void follow_shrink(const struct mapped_device *device, uint32_t other_size)
{
	struct mirror *mirror = device->mirror;
	const struct world *world = mirror->world;

	if (!is_size_accepted(device) || device->live->region_count != other_size ||
	    other_size >= mirror->region_count)
		return;
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;
		const struct mapped_device *other = kernel ? kernel->devices[mirror->index] : NULL;

		if (other && other->live && other->live->region_count > other_size)
			return;
	}
	mirror_resize(mirror, other_size);
}

static void run_create(void *context)
{
	struct command *command = context;
	struct mapped_device *device;
	struct world *world = command->node->world;
	bool is_raw = world->settings.raw_table_per_mille && !world->is_healing &&
		      random_chance(&world->random_fault, world->settings.raw_table_per_mille);
	uint32_t other_size = command->node->other_size[command->index];
	struct table table;

	command->node->has_device[command->index] = true;
	if (command->mirror->labels) {
		process_enter(command->node, command->mirror);
		commands_up();
		return;
	}
	if (command->kernel->devices[command->index])
		return;
	device = mapped_device_new(command->kernel, command->mirror);
	command->kernel->devices[command->index] = device;
	fiber_lock(&device->administration);
	while (segment_is_moving(command->node->world, command->index))
		sleep_ms(command, 10, 100);
	while (!make_first_table(command, is_raw, &table) ||
	       mapped_device_load(device, &table) != 0) {
		sleep_ms(command, 500, 3000);
		is_raw = false;
		/* The refusal may have asked for that. */
		if (world->is_healing)
			redefine_update_units(command->mirror);
	}
	sleep_ms(command, 0, 50);
	mapped_device_resume(device, false);
	agent_record(command->node, device);
	redefine_follow_table(device);
	follow_shrink(device, other_size);
	fiber_unlock(&device->administration);
}

void admin_create(struct node *node, uint32_t mirror)
{
	admin_start(node, mirror, false, run_create);
}

/* --- remove --- */

/* Who keeps it open, or cannot let it go because a write is held, wins in the end. */
static bool wait_until_closed(struct mapped_device *device)
{
	while (device->open_count)
		if (!waitlist_wait(&device->closing_waiting, 5 * US_PER_S))
			return false;
	return true;
}

bool admin_remove_device(struct mapped_device *device)
{
	uint32_t index = device->mirror->index;

	device->closing = true;
	if (!wait_until_closed(device)) {
		device->closing = false;
		return false;
	}
	fiber_lock(&device->administration);
	mapped_device_remove(device);
	device->kernel->devices[index] = NULL;
	device->kernel->next_tables[index] = (struct next_table){0};
	fiber_unlock(&device->administration);
	return true;
}

static void run_remove(void *context)
{
	struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];

	if (!device || device->closing)
		return;
	process_enter(command->node, command->mirror);
	if (command->mirror->labels ? !commands_down() : !admin_remove_device(device))
		return;
	command->node->has_device[command->index] = command->flag;
	if (!command->flag)
		return;
	sleep_ms(command, 0, 8000);
	run_create(command);
}

void admin_remove(struct node *node, uint32_t mirror, bool again)
{
	admin_start(node, mirror, again, run_remove);
}

/* --- suspend and resume, reload --- */

/* Whether clogd has loaded a table with other legs on another node. */
static bool is_changing_elsewhere(const struct node *node, const struct mapped_device *device)
{
	const struct world *world = node->world;

	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		const struct kernel *kernel = world->nodes[id]->kernel;
		const struct mapped_device *other =
			kernel ? kernel->devices[device->mirror->index] : NULL;

		if (other && other != device && other->loaded && other->has_new_legs &&
		    other->loaded->devices_id != device->live->devices_id)
			return true;
	}
	return false;
}

/*
 * Not promised (docs/exceptions.md): somebody resumes a device by hand while clogd has all nodes change to other legs. Its
 * table is the former one, which the others need not wait for any more; or the next one, and no daemon has heard of that.
 */
void admin_resume(struct mapped_device *device)
{
	const struct node *node = device->kernel->node;
	const struct daemon *daemon = node->daemon;
	bool is_next = device->loaded && device->has_new_legs;
	struct mirror_set *old = mapped_device_begin_resume(device, false);

	if (is_next ? device->live->resumed != 0 || !daemon || !daemon->engine
		    : is_changing_elsewhere(node, device))
		device->live->excuses |= EXCUSE_BIT(RESUMED_DURING_CHANGE);
	mapped_device_end_resume(device, old);
}

static void stay_suspended(struct command *command)
{
	sleep_ms(command, 0, random_chance(&command->kernel->world->random_io, 200) ? 5000 : 50);
}

/* dmsetup knows nothing of clogd's lock. */
static void cycle_top(struct command *command, struct mapped_device *device)
{
	if (!device->live || device->top.blocks_io)
		return;
	mapped_device_suspend_top(device);
	stay_suspended(command);
	mapped_device_resume_top(device);
}

/*
 * Commands can queue up for minutes, each waiting for copies that fail: those left when faults end
 * are dropped.
 */
static void run_cycle(void *context)
{
	struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];

	if (!device)
		return;
	if (mapped_device_has_read_device(device)) {
		cycle_top(command, device);
		return;
	}
	fiber_lock(&device->administration);
	if (device->live && !command->node->world->is_healing) {
		TRACE(command->node->world, command->node->id, "somebody suspends and resumes %s",
		      command->mirror->uuid);
		/* In a suspend with a flush, writes fail that the own target holds (docs/target.md). */
		mapped_device_suspend(device, command->flag || device->live->own);
		stay_suspended(command);
		admin_resume(device);
		/* That also resumes a table that clogd has loaded and left suspended. */
		redefine_follow_table(device);
	}
	fiber_unlock(&device->administration);
}

void admin_cycle(struct node *node, uint32_t mirror, bool noflush)
{
	admin_start(node, mirror, noflush, run_cycle);
}

/* Loading may come long before the suspend; some tools drop the old table before the new one resumes. */
static void run_reload(void *context)
{
	struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];
	struct random *random = &command->kernel->world->random_io;

	if (!device)
		return;
	fiber_lock(&device->administration);
	while (device->live) {
		struct table table = agent_next_table(command->node, device);

		if (mapped_device_load(device, &table) != 0) {
			sleep_ms(command, 500, 3000);
			continue;
		}
		sleep_ms(command, 0, random_chance(random, 300) ? 3000 : 20);
		mapped_device_suspend(device, true);
		sleep_ms(command, 0, random_chance(random, 300) ? 3000 : 20);
		mapped_device_resume(device, random_chance(random, 200));
		break;
	}
	fiber_unlock(&device->administration);
}

static void run_reload_corrected(void *context)
{
	struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];
	struct table table = mirror_table(command->mirror);

	if (!device || device->is_changing)
		return;
	device->is_changing = true;
	COUNT(command->node->world, RELOADS_BY_HAND);
	if (start_correct_table(command, true, &table)) {
		fiber_lock(&device->administration);
		TRACE(command->node->world, command->node->id, "somebody reloads %s",
		      command->mirror->uuid);
		if (device->live && mapped_device_load(device, &table) == 0) {
			mapped_device_suspend(device, true);
			sleep_ms(command, 0, 20);
			mapped_device_resume(device, false);
			redefine_follow_table(device);
		}
		fiber_unlock(&device->administration);
	}
	sleep_ms(command, 500, 3000);
	device->is_changing = false;
}

void admin_reload(struct node *node, uint32_t mirror)
{
	const struct settings *settings = &node->world->settings;

	if (settings->replaces_legs && settings->has_mild_faults)
		admin_cycle(node, mirror, true);
	else
		admin_start(node, mirror, false,
			    settings->replaces_legs ? run_reload_corrected : run_reload);
}

static void run_status(void *context)
{
	struct command *command = context;
	struct mapped_device *device = command->kernel->devices[command->index];

	/* Whoever looks asks nobody: it comes into the middle of suspends and reloads. */
	if (device && device->live && !device->closing)
		mirror_set_status(device->live);
}

void admin_status(struct node *node, uint32_t mirror)
{
	admin_start(node, mirror, false, run_status);
}

/* --- for the daemon --- */

static bool find_mirror(const struct node *node, const char *uuid, uint32_t *index)
{
	const struct mirror *mirror = world_mirror(node->world, uuid);

	if (mirror)
		*index = mirror->index;
	return mirror != NULL;
}

/* The helper process: it leaves a device alone that somebody else is changing (daemons/clogd/helper/stack/device_actions.c). */
static int cycle_if_idle(const struct command *command)
{
	struct mapped_device *device = command->kernel->devices[command->index];
	struct table same;
	int error = 0;

	if (!device || !device->live)
		return DEVICE_GONE;
	if (device->administration.held || device->suspended || device->loaded)
		return -EBUSY;
	fiber_lock(&device->administration);
	same = (struct table){
		.region_count = device->live->region_count,
		.devices_id = device->live->devices_id,
		.definition = device->live->definition,
		.layout = device->live->layout,
		.first_leg = device->live->first_leg,
		.devices = &device->live->devices,
	};
	if (command->daemon->owes_renewal[command->index]) {
		COUNT(command->node->world, RENEWALS);
		error = mapped_device_load(device, &same);
	}
	if (!error) {
		bool was_refused = device->live->resumed == -EINVAL;

		mapped_device_suspend(device, true);
		mapped_device_resume(device, false);
		if (was_refused)
			redefine_follow_table(device);
	}
	fiber_unlock(&device->administration);
	return error;
}

/* The helper of a dead daemon goes on to its end. */
static void run_cycle_for_daemon(void *context)
{
	struct command *command = context;
	struct daemon *daemon = command->daemon;
	int result = cycle_if_idle(command);

	if (daemon->engine)
		daemon_push_device_changed(daemon, command->mirror->uuid,
					   daemon->owes_renewal[command->index]
						   ? DEVICE_RELOAD
						   : DEVICE_SUSPEND_RESUME,
					   result);
	daemon->cycling[command->index] = daemon->owes_renewal[command->index] = false;
}

void admin_cycle_for_daemon(struct daemon *daemon, const char *uuid, bool renew)
{
	uint32_t index;

	COUNT(daemon->world, CYCLES);
	if (renew)
		daemon->world->renewed_us = daemon->world->clock.now_us;
	TRACE(daemon->world, daemon->node->id, "clogd wants %s suspended and resumed%s", uuid,
	      renew ? " with its table loaded anew" : "");
	if (!find_mirror(daemon->node, uuid, &index)) {
		check_fail(daemon->world, "change_device of an unknown device %s", uuid);
		return;
	}
	if (daemon->cycling[index]) {
		check_fail(daemon->world, "change_device of %s while another is under way", uuid);
		return;
	}
	daemon->owes_renewal[index] = renew;
	daemon->cycling[index] = true;
	admin_start(daemon->node, index, false, run_cycle_for_daemon);
}

/* Also a helper process: it has the lock for as long as it takes. */
static int hold_if_idle(const struct command *command)
{
	struct mapped_device *device = command->kernel->devices[command->index];
	bool held = command->flag;

	if (!device || !device->live ||
	    device->live->devices_id != command->daemon->held_devices[command->index])
		return DEVICE_GONE;
	if (device->administration.held || (device->loaded && device->suspended != held))
		return -EBUSY;
	if (held && !device->suspended && device->live->reads_pass_by)
		return -EOPNOTSUPP;
	fiber_lock(&device->administration);
	if (held)
		mapped_device_suspend(device, true);
	else
		mapped_device_resume(device, false);
	fiber_unlock(&device->administration);
	return 0;
}

static void run_hold_for_daemon(void *context)
{
	const struct command *command = context;
	int result = hold_if_idle(command);

	if (command->daemon->engine)
		daemon_push_device_changed(command->daemon, command->mirror->uuid,
					   command->flag ? DEVICE_SUSPEND : DEVICE_RESUME, result);
}

void admin_hold_for_daemon(struct daemon *daemon, const char *uuid, uint32_t devices_id, bool held)
{
	uint32_t index;

	COUNT(daemon->world, HOLDS);
	TRACE(daemon->world, daemon->node->id, "clogd wants %s %s", uuid,
	      held ? "suspended until it has another table" : "resumed");
	if (!find_mirror(daemon->node, uuid, &index)) {
		check_fail(daemon->world, "change_device of an unknown device %s", uuid);
		return;
	}
	daemon->held_devices[index] = devices_id;
	admin_start(daemon->node, index, held, run_hold_for_daemon);
}

#define SEARCH_MS 20

static void run_find_live(void *context)
{
	const struct command *command = context;
	const struct mapped_device *device;

	fiber_sleep_us(SEARCH_MS * US_PER_MS);
	device = command->kernel->devices[command->index];
	if (command->daemon->engine)
		daemon_push_live_found(command->daemon, command->mirror->uuid,
				       device && device->live && !device->suspended);
}

void admin_find_live_for_daemon(struct daemon *daemon, const char *uuid)
{
	uint32_t index;

	COUNT(daemon->world, SEARCHES);
	if (find_mirror(daemon->node, uuid, &index))
		admin_start(daemon->node, index, false, run_find_live);
	else
		check_fail(daemon->world, "find_live of an unknown device %s", uuid);
}

struct flush {
	struct daemon *daemon;
	uint64_t serial;
	struct mirror *mirror;
	uint32_t left;
	int result;
};

static void end_flush(void *context, uint64_t argument)
{
	const struct flush *flush = context;

	(void)argument;
	if (flush->daemon->engine)
		daemon_push_flushed(flush->daemon, flush->mirror->uuid, flush->serial,
				    flush->result);
}

static void leg_flushed(void *context, uint32_t leg, int error, uint32_t value)
{
	struct flush *flush = context;

	(void)leg;
	(void)value;
	if (error)
		flush->result = error;
	if (--flush->left == 0)
		end_flush(flush, 0);
}

/* The helper process: it finds the legs by the device's table, or, while that is being removed, by what it found before. */
void admin_flush_legs_for_daemon(struct daemon *daemon, const char *uuid, uint64_t serial)
{
	struct world *world = daemon->world;
	struct flush *flush = arena_new(&world->arena, sizeof(*flush));
	const struct mapped_device *device;
	uint32_t index;

	COUNT(world, LEG_FLUSHES);
	if (!find_mirror(daemon->node, uuid, &index)) {
		check_fail(world, "flush_legs of an unknown device %s", uuid);
		return;
	}
	device = daemon->node->kernel->devices[index];
	*flush =
		(struct flush){.daemon = daemon, .serial = serial, .mirror = world->mirrors[index]};
	if (!flush->mirror->legs.is_volatile || !device || !device->live) {
		flush->result = flush->mirror->legs.is_volatile ? DEVICE_GONE : LEGS_WITHOUT_CACHE;
		clock_after(&world->clock, random_delay(&world->random_io, 5 * US_PER_MS),
			    end_flush, flush, 0);
		return;
	}
	flush->left = device->live->leg_count;
	for (uint32_t i = 0; i < device->live->leg_count; i++)
		legs_flush(&flush->mirror->legs, daemon->node, mirror_set_leg(device->live, i),
			   leg_flushed, flush);
}

static void woken(struct bio *bio)
{
	(void)bio;
}

static void wake(void *context, uint64_t index)
{
	struct kernel *kernel = context;
	struct mapped_device *device = kernel->devices[index];
	struct bio *bio;

	if (kernel->fibers->killed || !device || !device->live)
		return;
	COUNT(kernel->world, WAKES);
	TRACE(kernel->world, kernel->node->id, "clogd has %s read", device->mirror->uuid);
	bio = arena_new(&kernel->world->arena, sizeof(*bio));
	bio->done = woken;
	bio->is_wake = true;
	mapped_device_submit(device, bio);
}

void admin_wake(struct node *node, const char *uuid)
{
	uint32_t index;

	if (!find_mirror(node, uuid, &index))
		check_fail(node->world, "wake_device of an unknown device %s", uuid);
	else
		clock_after(&node->world->clock, 100, wake, node->kernel, index);
}
