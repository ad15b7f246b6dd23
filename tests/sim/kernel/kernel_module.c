/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The log of the module dm-log-clogd: what module/main.c does around module/mark_cache.c, which is the module's own. The faults
 * that can be built in here are those of a module that forgets its lock, its lease or a suspend.
 */
#include <errno.h>

#include "common/planted.h"
#include "module/mark_cache.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel_log.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define TIDY_US (US_PER_S / 2)

static uint64_t now_ms(const struct kernel_log *log)
{
	return node_now_us(log->kernel->node) / US_PER_MS;
}

/* --- what the daemon is told without waiting for it --- */

struct message {
	struct kernel *kernel;
	size_t size;
	uint8_t bytes[ULOG_REQUEST_BYTES + ULOG_PAYLOAD_MAX];
};

static int send_now(const struct message *message)
{
	struct daemon *daemon = message->kernel->node->daemon;

	return daemon ? daemon_push_request(daemon, message->bytes, message->size) : -ESRCH;
}

static void send_late(void *context, uint64_t argument)
{
	const struct message *message = context;

	(void)argument;
	if (!message->kernel->fibers->killed)
		(void)send_now(message);
}

static void take_back_promises(struct kernel_log *log, uint64_t cleared)
{
	uint64_t first = (uint32_t)cleared, count = cleared >> 32;

	if (count == 0)
		log->promised[first] = false;
	for (uint64_t region = first; region < first + count && region < REGIONS_MAX; region++)
		if (log->by_extent[region])
			log->promised[region] = false;
}

bool kernel_module_send_clears(void *context, const uint64_t *regions, unsigned int count)
{
	struct kernel_log *log = context;
	struct world *world = log->kernel->world;
	struct message *message = arena_new(&world->arena, sizeof(*message));
	struct ulog_request request = {.luid = log->luid,
				       .version = 3,
				       .seq = UINT32_MAX,
				       .type = ULOG_CLEAR_REGION,
				       .unanswered = true,
				       .region_count = count};

	ulog_uuid_copy(request.uuid, log->mirror->uuid);
	for (unsigned int i = 0; i < count; i++)
		request.regions[i] = regions[i];
	message->kernel = log->kernel;
	message->size =
		(size_t)ulog_request_encode(&request, message->bytes, sizeof(message->bytes));
	if (PLANTED(LATE_CLEAR))
		clock_after(&world->clock, 20 * US_PER_MS, send_late, message, 0);
	else if (send_now(message) == -EAGAIN)
		return false;
	TRACE(world, log->kernel->node->id, "%u kept marks of %s end, the first in region %llu",
	      count, log->mirror->uuid, (unsigned long long)regions[0]);
	for (unsigned int i = 0; i < count; i++)
		take_back_promises(log, regions[i]);
	return true;
}

/* --- the log --- */

void kernel_module_init(struct kernel_log *log)
{
	struct world *world = log->kernel->world;

	log->cache = arena_new(&world->arena, sizeof(*log->cache));
	if (world->settings.extent_regions) {
		/* Too few for all extents of the largest mirrors. */
		log->cache->extent_sets = 4;
		log->cache->extents =
			arena_new(&world->arena, sizeof(struct cached_extent) * MARK_CACHE_WAYS *
							 log->cache->extent_sets);
		log->cache->extent_order =
			(unsigned int)__builtin_ctz(world->settings.extent_regions);
	}
	log->cache->clear = kernel_module_send_clears;
	log->cache->context = log;
}

bool kernel_module_knows_in_sync(const struct kernel_log *log)
{
	return log->cache && log->cache->is_on;
}

bool kernel_module_may_read(const struct kernel_log *log)
{
	return log->cache && mark_cache_may_read(log->cache, now_ms(log));
}

bool kernel_module_lets_writes_pass(const struct kernel_log *log)
{
	if (!log->cache || !log->cache->writes_pass)
		return false;
	COUNT(log->kernel->world, UNASKED);
	return true;
}

static void borrow(struct kernel_log *log, uint32_t region)
{
	int64_t answer = 0;
	size_t size = sizeof(answer);
	uint64_t range;

	for (unsigned int i = 0;
	     PLANTED(UNBROKEN_EXTENT) && i < log->cache->extent_sets * MARK_CACHE_WAYS; i++)
		if (log->cache->extents[i].state == EXTENT_BROKEN)
			log->cache->extents[i].state = EXTENT_WHOLE;
	if (!mark_cache_wants_extent(log->cache, region, &range))
		return;
	if (kernel_log_request(log, ULOG_IS_CLEAN, &range, 1, false, &answer, &size))
		answer = 0;
	mark_cache_borrowed(log->cache, region, (int)answer, now_ms(log));
	if (answer > 0)
		COUNT(log->kernel->world, EXTENTS);
	kernel_module_tidy_later(log);
}

bool kernel_module_may_write(struct kernel_log *log, uint32_t region, int answer)
{
	if (!log->cache)
		return answer == 0;
	if (!mark_cache_may_write(log->cache, region, answer))
		return false;
	borrow(log, region);
	return true;
}

bool kernel_module_mark(struct kernel_log *log, uint32_t region)
{
	if (!log->cache || !mark_cache_mark(log->cache, region)) {
		/* No write is under way there, and the next one waits for a promise of its own. */
		if (log->by_extent[region])
			log->promised[region] = log->by_extent[region] = false;
		return false;
	}
	COUNT(log->kernel->world, KEPT_MARKS);
	if (!log->promised[region])
		log->by_extent[region] = true;
	log->promised[region] = true;
	return true;
}

static void tidy(void *context, uint64_t argument)
{
	struct kernel_log *log = context;

	(void)argument;
	log->tidies = false;
	if (log->kernel->fibers->killed || log->destroyed)
		return;
	mark_cache_tidy(log->cache, now_ms(log));
	if (mark_cache_has_idle(log->cache))
		kernel_module_tidy_later(log);
}

void kernel_module_tidy_later(struct kernel_log *log)
{
	if (log->tidies)
		return;
	log->tidies = true;
	clock_after(&log->kernel->world->clock, TIDY_US, tidy, log, 0);
}

bool kernel_module_clear(struct kernel_log *log, uint32_t region)
{
	if (!log->cache || !mark_cache_clear(log->cache, region, now_ms(log)))
		return false;
	kernel_module_tidy_later(log);
	return true;
}

bool kernel_module_must_ask(struct kernel_log *log, uint32_t *region)
{
	uint64_t written;

	if (!log->cache || !mark_cache_must_ask(log->cache, now_ms(log), &written) ||
	    PLANTED(NO_LEASE))
		return false;
	*region = (uint32_t)written;
	log->by_extent[written] = false;
	return true;
}

void kernel_module_flushed(struct kernel_log *log, uint64_t begun_us, int result)
{
	if (!log->cache)
		return;
	log->is_unasked = log->cache->is_on && !log->cache->asks;
	mark_cache_flushed(log->cache, begun_us / US_PER_MS, result == 0);
	if (log->is_unasked)
		check_flushed(log);
}

void kernel_module_end(struct kernel_log *log)
{
	if (log->cache && !PLANTED(STALE_MARK))
		mark_cache_end(log->cache);
}

void kernel_module_fail(struct kernel_log *log)
{
	if (log->cache)
		mark_cache_fail(log->cache);
}

uint32_t kernel_module_ends(const struct kernel_log *log)
{
	return log->cache ? log->cache->ends : 0;
}

void kernel_module_counted(struct kernel_log *log, uint32_t ends, bool all, bool by_mirror)
{
	if (log->cache)
		mark_cache_counted(log->cache, ends, all, by_mirror);
}

void kernel_module_no_work(struct kernel_log *log, uint32_t ends, uint64_t region)
{
	if (log->cache)
		mark_cache_no_work(log->cache, ends, region);
}

bool kernel_module_has_one_leg(const struct kernel_log *log)
{
	return log->cache && log->cache->has_one_leg;
}

void kernel_module_round(struct kernel_log *log)
{
	if (!log->cache)
		return;
	mark_cache_round(log->cache, now_ms(log));
	if (!mark_cache_wants_count(log->cache, now_ms(log)))
		return;
	kernel_log_get_sync_count(log, false);
	(void)kernel_log_status(log);
}
