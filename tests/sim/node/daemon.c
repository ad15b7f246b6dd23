/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/node/daemon.h"

#include <string.h>

#include "common/planted.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/checks/exposure.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/kernel/mapped_device.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/standby.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/legs_helper.h"
#include "tests/sim/world.h"

#define INPUTS_AT_ONCE 16
#define STOP_WAIT_US   (10 * US_PER_S)

static bool is_over(const struct daemon *daemon)
{
	return daemon->engine == NULL;
}

uint64_t daemon_now_ms(const struct daemon *daemon)
{
	return daemon->clock_offset_ms + node_now_us(daemon->node) / US_PER_MS;
}

static void tick(void *context, uint64_t at_ms)
{
	struct daemon *daemon = context;
	uint64_t now_ms;

	if (is_over(daemon) || daemon->tick_at_ms != at_ms)
		return;
	now_ms = daemon_now_ms(daemon);
	if (daemon->world->clock.now_us < daemon->paused_until_us) {
		clock_after(&daemon->world->clock,
			    daemon->paused_until_us - daemon->world->clock.now_us, tick, daemon,
			    at_ms);
		return;
	}
	daemon->tick_at_ms = UINT64_MAX;
	engine_tick(daemon->engine, now_ms);
	check_ticked(daemon);
	daemon_settle(daemon);
}

static void end(struct daemon *daemon)
{
	daemon->ended_us = daemon->world->clock.now_us;
	engine_free(daemon->engine);
	daemon->engine = NULL;
	daemon->node->daemon = NULL;
	standby_daemon_ended(daemon->node->kernel);
	exposure_daemon_ended(daemon->node);
}

/* What was asked and not answered is asked again, of the next one. */
static void leave(struct daemon *daemon)
{
	struct node *node = daemon->node;
	struct input *input;

	engine_hand_back(daemon->engine, daemon_now_ms(daemon));
	while ((input = daemon_next_of(daemon, SOURCE_NETLINK)))
		daemon_handle(daemon, input);
	TRACE(daemon->world, node->id, "clogd stopped");
	bus_leave(&daemon->world->bus, node->id, VIEW_LEFT);
	end(daemon);
	if (daemon->again)
		node_start_daemon(node);
}

static void stop_late(void *context, uint64_t argument)
{
	struct daemon *daemon = context;

	(void)argument;
	if (!is_over(daemon))
		leave(daemon);
}

void daemon_settle(struct daemon *daemon)
{
	uint64_t deadline_ms, now_ms = daemon_now_ms(daemon);

	if (daemon->stopping && engine_quiesce(daemon->engine, now_ms)) {
		leave(daemon);
		return;
	}
	deadline_ms = engine_deadline_ms(daemon->engine);
	if (deadline_ms == UINT64_MAX || deadline_ms == daemon->tick_at_ms)
		return;
	daemon->tick_at_ms = deadline_ms;
	clock_after(&daemon->world->clock,
		    (deadline_ms > now_ms ? deadline_ms - now_ms : 1) * US_PER_MS, tick, daemon,
		    deadline_ms);
}

/* It cannot know which requests were lost, and some are never repeated (daemons/clogd/runtime/loop/lifecycle.h). */
static void begin_again(struct daemon *daemon)
{
	daemon->overrun = false;
	if (daemon->stopping || PLANTED(MISS_OVERRUN))
		return;
	COUNT(daemon->world, OVERRUNS);
	daemon->again = true;
	daemon_stop(daemon);
}

static void drain(void *context, uint64_t argument)
{
	struct daemon *daemon = context;
	struct input *input = NULL;

	(void)argument;
	daemon->draining = false;
	if (is_over(daemon))
		return;
	for (int i = 0; i < INPUTS_AT_ONCE && (input = daemon_next_input(daemon)); i++) {
		daemon_handle(daemon, input);
		daemon_drop_input(daemon, input);
		daemon_settle(daemon);
		if (is_over(daemon))
			return;
	}
	if (daemon->overrun && daemon->queues[SOURCE_NETLINK].count == 0)
		begin_again(daemon);
	if (input)
		daemon_wake(daemon);
}

void daemon_wake(struct daemon *daemon)
{
	uint64_t now_us = daemon->world->clock.now_us;
	uint64_t delay = 1 + random_delay(&daemon->world->random_io, 40);

	if (daemon->draining || is_over(daemon))
		return;
	daemon->draining = true;
	if (now_us < daemon->paused_until_us)
		delay += daemon->paused_until_us - now_us;
	clock_after(&daemon->world->clock, delay, drain, daemon, 0);
}

static void fill_settings(const struct daemon *daemon, struct engine_settings *settings)
{
	const struct settings *from = &daemon->world->settings;

	engine_settings_init(settings);
	settings->node = daemon->node->id;
	settings->configured_nodes = from->node_count;
	for (uint32_t id = 1; id <= from->node_count; id++)
		nodelist_add(&settings->configured, id);
	settings->half_may_be_quorate = from->two_node;
	settings->minority_may_be_quorate = settings->breaks_ties = from->quorum_device;
	settings->join_seed = random_u64(&daemon->world->random_io);
	settings->window_regions = from->window_regions;
	settings->hold_ms = from->hold_ms;
	settings->mark_ahead_regions = from->mark_ahead_regions;
	settings->window_adapts = from->window_adapts;
	if (from->extent_regions) {
		settings->extent_sectors =
			from->extent_regions * from->mirrors[0].region_size_sectors;
		settings->widen_after_writes = from->widen_after_writes;
	}
	settings->slot_after_writes = from->slot_after_writes;
	settings->recovery_batch = from->recovery_batch;
	settings->resync_limit = from->resync_limit;
	settings->state_piece_bytes = from->state_piece_bytes;
	settings->snapshot_piece_bytes = from->snapshot_piece_bytes;
	settings->fencing = from->fencing && !daemon->node->has_fencing_off;
	settings->has_fence_command = settings->has_event_command = from->has_commands;
}

static bool is_switched_off(const struct world *world)
{
	return world->settings.switched_off_s && !world->is_healing &&
	       world->clock.now_us >= world->settings.switched_off_s * US_PER_S;
}

struct daemon *daemon_start(struct node *node)
{
	struct daemon *daemon = arena_new(&node->world->arena, sizeof(*daemon));
	struct engine_settings settings;
	struct engine_ports ports = daemon_ports;

	daemon->world = node->world;
	daemon->node = node;
	daemon->epoch = ++node->daemon_epochs;
	daemon->started_us = node->world->clock.now_us;
	daemon->unsure_since_us = node_now_us(node);
	daemon->clock_offset_ms = node->clock_offset_ms;
	daemon->paused_until_us = node->frozen_until_us;
	daemon->tick_at_ms = UINT64_MAX;
	for (int i = 0; i < SOURCES; i++)
		daemon->queues[i].last = &daemon->queues[i].first;
	fill_settings(daemon, &settings);
	daemon->is_switched_off = is_switched_off(node->world);
	settings.leaves_legs_alone =
		daemon->is_switched_off || !node->world->settings.replaces_legs;
	legs_helper_add_ports(&ports);
	ports.context = daemon;
	daemon->engine = engine_new(&settings, &ports, daemon_now_ms(daemon));
	TRACE(node->world, node->id, "clogd starts");
	store_recall(daemon);
	node->daemon = daemon;
	legs_helper_find_errors(daemon);
	bus_join(&node->world->bus, node->id);
	daemon_settle(daemon);
	return daemon;
}

void daemon_kill(struct daemon *daemon)
{
	TRACE(daemon->world, daemon->node->id, "clogd is killed");
	end(daemon);
	bus_leave(&daemon->world->bus, daemon->node->id, VIEW_PROCDOWN);
}

bool daemon_is_quorate(const struct daemon *daemon)
{
	struct engine_status status = {0};

	if (daemon)
		engine_status(daemon->engine, &status);
	return status.joined && status.quorate;
}

void daemon_stop(struct daemon *daemon)
{
	TRACE(daemon->world, daemon->node->id, "clogd is asked to stop");
	daemon->stopping = true;
	clock_after(&daemon->world->clock, STOP_WAIT_US, stop_late, daemon, 0);
	daemon_wake(daemon);
	daemon_settle(daemon);
}

void daemon_pause(struct daemon *daemon, uint64_t duration_us)
{
	TRACE(daemon->world, daemon->node->id, "clogd pauses for %llu ms",
	      (unsigned long long)(duration_us / US_PER_MS));
	daemon->paused_until_us = daemon->world->clock.now_us + duration_us;
	if (daemon->paused_until_us < daemon->node->frozen_until_us)
		daemon->paused_until_us = daemon->node->frozen_until_us;
}

static void wake_for_group(void *context, uint64_t argument)
{
	(void)argument;
	daemon_wake(context);
}

void daemon_delay_group(struct daemon *daemon, uint64_t duration_us)
{
	daemon->group_from_us = daemon->world->clock.now_us + duration_us;
	clock_after(&daemon->world->clock, duration_us, wake_for_group, daemon, 0);
}

void daemon_overrun(struct daemon *daemon, uint64_t duration_us)
{
	daemon_pause(daemon, duration_us);
	daemon->overrun = true;
	daemon_wake(daemon);
}

static void take_log_status(void *context, const struct engine_log_status *log)
{
	struct engine_log_status *found = context;
	const char *uuid = found->uuid;

	if (strcmp(log->uuid, uuid) != 0)
		return;
	*found = *log;
	found->uuid = uuid;
}

struct engine_log_status daemon_log_status(const struct daemon *daemon, const char *uuid)
{
	struct engine_log_status found = {.uuid = uuid, .state = ""};

	if (daemon && daemon->engine)
		engine_status_logs(daemon->engine, &found, take_log_status);
	return found;
}

bool daemon_log_is_active(const struct daemon *daemon, const char *uuid)
{
	return strcmp(daemon_log_status(daemon, uuid).state, "active") == 0;
}

int daemon_probe_clean(struct daemon *daemon, const char *uuid, uint64_t luid, uint32_t region)
{
	struct ulog_request request = {
		.luid = luid,
		.version = 3,
		.seq = PROBE_SEQ,
		.type = ULOG_IS_CLEAN,
		.region_count = 1,
		.regions = {region},
	};

	strcpy(request.uuid, uuid);
	daemon->probe_answered = false;
	engine_request(daemon->engine, daemon_now_ms(daemon), &request);
	return daemon->probe_answered ? (int)daemon->probe_answer : -1;
}
