/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Local logs, their instances, the requests that wait, and the three shapes of an answer. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/planted.h"

/* --- the index --- */

struct locallog *locallog_find(const struct engine *engine, const char *uuid)
{
	return mirror_find(engine, uuid)->log;
}

/* --- logs --- */

struct regionlog *locallog_state(const struct engine *engine, const struct locallog *log)
{
	return replica_find(engine->replica, log->uuid);
}

struct regionlog_node *locallog_own_node(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);

	return state ? regionlog_find_node(state, engine->settings.node) : NULL;
}

void instance_free(struct instance *instance)
{
	regionset_free(instance->told_clear);
	regionset_free(instance->one_leg);
	free(instance->areas);
	free(instance);
}

struct locallog *locallog_new(struct engine *engine, const char *uuid)
{
	struct locallog **at = &engine->logs;
	struct locallog *log = memory_new(1, sizeof(*log));

	while (*at && strcmp((*at)->uuid, uuid) < 0)
		at = &(*at)->next;
	assert(!*at || strcmp((*at)->uuid, uuid) != 0);
	ulog_uuid_copy(log->uuid, uuid);
	mirror_need(engine, uuid)->log = log;
	log->next = *at;
	*at = log;
	return log;
}

void locallog_free(struct engine *engine, struct locallog *log)
{
	struct locallog **at = &engine->logs;

	while (*at != log)
		at = &(*at)->next;
	*at = log->next;
	mirror_release(engine, log->uuid)->log = NULL;
	node_log_is_gone(engine, log);
	while (log->instances) {
		struct instance *instance = log->instances;

		log->instances = instance->next;
		instance_free(instance);
	}
	while (log->pending) {
		struct pending *pending = log->pending;

		log->pending = pending->next;
		free(pending);
	}
	free(log);
}

uint64_t instance_first_asked(const struct instance *instance)
{
	return instance->may_not_ask ? instance->args.region_count : instance->hint;
}

/* A hard disk that serves others too: 16 MiB per second. */
#define SLOW_SECTORS_PER_S 32768
/* With the limits themselves, less than the 15 s after which a kernel repeats a request, and its wait would start over. */
#define LONG_COPY_MAX_S 10

uint64_t instance_long_copy_ms(const struct instance *instance)
{
	uint64_t seconds = instance ? instance->args.region_size_sectors / SLOW_SECTORS_PER_S : 0;

	return 1000 * (seconds < LONG_COPY_MAX_S ? seconds : LONG_COPY_MAX_S);
}

bool locallog_has_regions(const struct locallog *log, const uint64_t *regions, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (!log->active || regions[i] >= log->active->args.region_count)
			return false;
	return true;
}

bool instance_shows_dropped(const struct instance *instance)
{
	return instance && instance->target.legs && instance->target.shown & ~instance->target.legs;
}

struct instance *instance_find(const struct locallog *log, uint64_t luid)
{
	struct instance *instance = log->instances;

	while (instance && instance->luid != luid)
		instance = instance->next;
	return instance;
}

bool locallog_has_new_table(const struct locallog *log)
{
	for (const struct instance *instance = log->instances; instance; instance = instance->next)
		if (instance->state == INSTANCE_INACTIVE && !instance->reconnect)
			return true;
	return false;
}

const struct instance *locallog_refused_table(const struct locallog *log)
{
	const struct instance *instance = log->instances;

	while (instance && instance->refused == ATTACH_OK)
		instance = instance->next;
	return instance;
}

bool locallog_has_given_up_devices(const struct engine *engine, const struct locallog *log,
				   const struct instance *refused)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct regionlog_node *own = locallog_own_node(engine, log);

	return own && own->holds && !own->replaces && !log->active &&
	       !livetable_is_another(engine, log->uuid, refused->luid) &&
	       logargs_devices_differ(refused->args.devices_id, state->devices_id);
}

struct instance *instance_new(struct locallog *log, uint64_t luid)
{
	struct instance *instance = memory_new(1, sizeof(*instance));

	assert(!instance_find(log, luid));
	instance->luid = luid;
	instance->handle = -1;
	instance->told_clear = regionset_new();
	instance->one_leg = regionset_new();
	instance->next = log->instances;
	log->instances = instance;
	return instance;
}

bool instance_knows_its_legs(const struct engine *engine, const struct locallog *log,
			     const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);

	/* After a partition, the state comes before the refusal of the table. */
	if (state && logargs_devices_differ(instance->args.devices_id, state->devices_id))
		return false;
	/* Two tables that met a new daemon share one attachment, whatever their devices are. */
	if (log->active &&
	    logargs_devices_differ(instance->args.devices_id, log->active->args.devices_id))
		return false;
	return instance->state != INSTANCE_INACTIVE && instance->refused == ATTACH_OK;
}

struct kernel_quirks instance_quirks(const struct instance *instance)
{
	static const struct kernel_quirks of_mirror = {true, true, true, true, true, true};

	return instance && instance->args.is_own_target ? (struct kernel_quirks){0} : of_mirror;
}

bool instance_is_attaching(const struct instance *instance)
{
	return instance->state == INSTANCE_RESUMING || instance->state == INSTANCE_REATTACHING;
}

bool instance_is_releasing(const struct instance *instance)
{
	return instance->state == INSTANCE_RELEASING || instance->state == INSTANCE_RELEASED ||
	       instance->state == INSTANCE_DETACHING;
}

bool instance_is_ending(const struct instance *instance)
{
	return instance->ends_early || instance_is_releasing(instance);
}

bool instance_is_reconnecting(const struct instance *instance)
{
	return instance->reconnect && !instance->was_resumed;
}

static bool same_request(const struct ulog_request *one, const struct ulog_request *other)
{
	return one->luid == other->luid && one->type == other->type &&
	       one->region_count == other->region_count &&
	       memcmp(one->regions, other->regions, one->region_count * sizeof(one->regions[0])) ==
		       0;
}

const char *instance_device_name(const struct instance *instance)
{
	return instance->is_on_legs ? "on the legs" : instance->args.device;
}

struct regionlog_attach instance_shape(const struct instance *instance)
{
	return (struct regionlog_attach){
		.type = instance->args.type,
		.region_size_sectors = instance->args.region_size_sectors,
		.region_count = instance->args.region_count,
		.devices_id = instance->args.devices_id,
	};
}

/* An equal request that comes earlier than the kernel would repeat it is another thread's. */
#define RESENT_AFTER_MS (ULOG_REPEAT_MS - 1000)

static bool is_repeated(const struct engine *engine, const struct pending *pending,
			const struct ulog_request *request)
{
	/* Another thread's, held as long, is newer than one that starts over. */
	return engine->asked_ms >= pending->since_ms + RESENT_AFTER_MS &&
	       same_request(&pending->request, request) &&
	       (int32_t)(request->seq - pending->request.seq) > 0;
}

void pending_drop_repeated(const struct engine *engine, struct locallog *log,
			   const struct ulog_request *request)
{
	for (struct pending **at = &log->pending; *at;) {
		struct pending *pending = *at;

		if (!is_repeated(engine, pending, request)) {
			at = &pending->next;
			continue;
		}
		*at = pending->next;
		free(pending);
	}
}

struct pending *pending_add(struct engine *engine, struct locallog *log,
			    const struct ulog_request *request, enum wait_for wait, uint64_t ticket)
{
	struct pending **at = &log->pending;
	struct pending *pending;

	for (; *at; at = &(*at)->next) {
		pending = *at;
		if (!is_repeated(engine, pending, request))
			continue;
		pending->request.seq = request->seq;
		pending->since_ms = engine->asked_ms;
		return pending;
	}
	pending = memory_new(1, sizeof(*pending));
	pending->wait = wait;
	pending->ticket = ticket;
	pending->since_ms = engine->asked_ms;
	pending->request = *request;
	*at = pending;
	log->counters[COUNTER_QUEUED]++;
	if (wait == WAIT_STATE)
		engine->any_queued = true;
	return pending;
}

bool pending_has_resume(const struct locallog *log)
{
	for (const struct pending *pending = log ? log->pending : NULL; pending;
	     pending = pending->next)
		if (pending->request.type == ULOG_RESUME)
			return true;
	return false;
}

bool pending_has(const struct locallog *log, enum wait_for wait)
{
	for (const struct pending *pending = log->pending; pending; pending = pending->next)
		if (pending->wait == wait)
			return true;
	return false;
}

struct pending *pending_take(struct locallog *log, enum wait_for wait, uint64_t luid)
{
	for (struct pending **at = &log->pending; *at; at = &(*at)->next) {
		struct pending *pending = *at;

		if (pending->wait != wait || (luid != 0 && pending->request.luid != luid))
			continue;
		*at = pending->next;
		pending->next = NULL;
		return pending;
	}
	return NULL;
}

void reply_error(struct engine *engine, const struct ulog_request *request, int error)
{
	struct ulog_reply reply;

	ulog_reply_init(&reply, request);
	reply.error = error;
	engine->ports.reply(engine->ports.context, &reply);
}

void reply_u64(struct engine *engine, const struct ulog_request *request, uint64_t value)
{
	struct ulog_reply reply;

	ulog_reply_init(&reply, request);
	ulog_reply_set_u64(&reply, value);
	engine->ports.reply(engine->ports.context, &reply);
}

void reply_settled(struct engine *engine, const struct ulog_request *request)
{
	if (request->type == ULOG_IN_SYNC)
		reply_u64(engine, request, 0);
	else
		reply_error(engine, request, 0);
}

void reply_pair(struct engine *engine, const struct ulog_request *request, uint64_t first,
		uint64_t second)
{
	struct ulog_reply reply;

	ulog_reply_init(&reply, request);
	ulog_reply_set_pair(&reply, first, second);
	engine->ports.reply(engine->ports.context, &reply);
}

void reply_unknown(struct engine *engine, const struct ulog_request *request)
{
	bool let_go = request->type == ULOG_PRESUSPEND || request->type == ULOG_RESUME;
	struct ulog_reply reply;

	ulog_reply_init(&reply, request);
	if (!let_go)
		ulog_reply_set_no_server(&reply);
	if (PLANTED(NO_ROOM))
		reply.data_size = 0;
	engine->ports.reply(engine->ports.context, &reply);
}
