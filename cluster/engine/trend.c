/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/trend.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/stack/reconciler.h"

#define PERIOD_MS   5000 /* a speed is that of one to two periods */
#define MEASURE_MS  1000 /* before there is one */
#define SECTOR_SIZE 512
/* Requests per second. Each takes about 25 us, which at this rate is a tenth of a writer's time. */
#define OFTEN 4000

static uint64_t count_in_sync(const struct regionlog *state)
{
	return regionlog_sync_count(state, state->region_count);
}

static void follow_sync(const struct engine *engine, struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct moment *moments = log->trend.moments;
	struct moment now = {engine->now_ms, state ? count_in_sync(state) : 0};

	if (!state || now.in_sync == state->region_count) {
		moments[0].ms = 0;
		return;
	}
	/* More was found out of sync: nothing can be said across that. */
	if (moments[0].ms == 0 || now.in_sync < moments[1].in_sync)
		moments[0] = moments[1] = now;
	if (now.ms < moments[1].ms + PERIOD_MS)
		return;
	if (now.in_sync > moments[1].in_sync)
		log->trend.last_rate = trend_bytes_per_second(engine, log);
	moments[0] = moments[1];
	moments[1] = now;
}

static void follow_log_device(const struct engine *engine, struct locallog *log)
{
	if (!legs_log_is_in_memory(engine, log->uuid)) {
		log->trend.had_log_device = log->active && log->active->state == INSTANCE_ACTIVE;
		log->trend.in_memory_since_ms = 0;
	} else if (log->trend.had_log_device && log->trend.in_memory_since_ms == 0) {
		log->trend.in_memory_since_ms = engine->now_ms;
	}
}

static void follow_requests(const struct engine *engine, struct locallog *log)
{
	uint64_t ms = engine->now_ms - log->trend.counted_ms;
	uint64_t requests = log->counters[COUNTER_REQUESTS];

	if (ms < PERIOD_MS)
		return;
	log->trend.was_asked_often |= (requests - log->trend.counted_requests) * 1000 / ms >= OFTEN;
	log->trend.counted_ms = engine->now_ms;
	log->trend.counted_requests = requests;
}

/* LVM writes its own tables. */
bool trend_would_gain_by_module(const struct locallog *log)
{
	return log->trend.was_asked_often && log->active && log->active->args.devices_id;
}

bool trend_follow(const struct engine *engine, struct locallog *log)
{
	uint32_t nodes[VIEW_NODES_MAX];

	follow_sync(engine, log);
	follow_log_device(engine, log);
	follow_requests(engine, log);
	if (reconciler_changing_nodes(engine, log->uuid, nodes) == 0)
		log->trend.changing_since_ms = 0;
	else if (log->trend.changing_since_ms == 0)
		log->trend.changing_since_ms = engine->now_ms;
	return log->trend.moments[0].ms || log->trend.changing_since_ms;
}

uint64_t trend_bytes_per_second(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct moment *first = &log->trend.moments[0];
	uint64_t ms = engine->now_ms - first->ms;
	uint64_t in_sync = state ? count_in_sync(state) : 0;

	if (!state || first->ms == 0 || ms < MEASURE_MS || in_sync < first->in_sync ||
	    in_sync == state->region_count)
		return 0;
	return (in_sync - first->in_sync) * state->region_size_sectors * SECTOR_SIZE * 1000 / ms;
}

static uint64_t age(const struct engine *engine, uint64_t since_ms)
{
	return since_ms ? engine->now_ms - since_ms : 0;
}

uint64_t trend_changing_ms(const struct engine *engine, const struct locallog *log)
{
	return age(engine, log->trend.changing_since_ms);
}

uint64_t trend_in_memory_ms(const struct engine *engine, const struct locallog *log)
{
	return age(engine, log->trend.in_memory_since_ms);
}
