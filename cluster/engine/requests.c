/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel's seventeen requests, each to the part that answers it. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/marks/activity.h"
#include "cluster/engine/marks/extents.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/retained.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery.h"
#include "cluster/engine/requests.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/errors/logfailure.h"
#include "cluster/engine/tables/errors/silentfailure.h"
#include "cluster/engine/tables/errors/synccount.h"
#include "cluster/engine/tables/in_place.h"
#include "cluster/engine/tables/log/unmarked.h"
#include "cluster/engine/tables/orders.h"
#include "cluster/engine/tables/rejoin.h"
#include "cluster/engine/tables/restart/reconnect.h"
#include "cluster/engine/tables/resume.h"
#include "cluster/engine/tables/suspend.h"
#include "cluster/engine/tables/tables.h"

static void is_clean(struct engine *engine, struct locallog *log, struct instance *instance,
		     const struct ulog_request *request)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint64_t region = request->regions[0];
	bool clean;

	if (orders_answer(engine, log, instance, request)) {
		in_place_follow(engine, log);
		orders_follow(engine, log);
		return;
	}
	if (ulog_is_range(region)) {
		reply_u64(engine, request, extents_lend(engine, log, instance, region));
		return;
	}
	if (region >= instance->args.region_count) {
		reply_error(engine, request, -EINVAL);
		return;
	}
	/* A frozen node may have missed the marks of others. */
	clean = state && !node_is_frozen(engine) &&
		instance_knows_its_legs(engine, log, instance) && region < state->region_count &&
		!state->slots.epoch && regionlog_in_sync(state, (uint32_t)region) &&
		!regionlog_is_marked(state, (uint32_t)region) &&
		!marks_is_held(log, (uint32_t)region);
	reply_u64(engine, request, clean);
}

static void in_sync(struct engine *engine, struct locallog *log, struct instance *instance,
		    const struct ulog_request *request)
{
	uint64_t region = request->regions[0];

	if (region >= instance->args.region_count)
		reply_error(engine, request, -EINVAL);
	else if (!recovery_leave_to_first_leg(engine, log, instance, request))
		reply_u64(engine, request,
			  instance->state != INSTANCE_INACTIVE &&
				  recovery_in_sync(engine, log, instance, (uint32_t)region));
}

static void status_info(struct engine *engine, struct locallog *log, struct instance *instance,
			const struct ulog_request *request)
{
	const struct regionlog *state = locallog_state(engine, log);
	struct ulog_reply reply;
	char line[ULOG_STATUS_SIZE];

	/* This is how a helper learns that it must not resume the reads (cluster/state/stack/stack.h). */
	if (instance->args.kind == MIRROR_LABELLED &&
	    !instance_knows_its_legs(engine, log, instance)) {
		reply_error(engine, request, -EINVAL);
		return;
	}
	if (instance->args.type == LOG_TYPE_CORE)
		snprintf(line, sizeof(line), "1 clustered-core");
	else
		snprintf(line, sizeof(line), "3 clustered-disk %" PRIu32 ":%" PRIu32 " %c",
			 instance->major, instance->minor, state && state->failed ? 'D' : 'A');
	ulog_reply_init(&reply, request);
	ulog_reply_set_string(&reply, line, false);
	engine->ports.reply(engine->ports.context, &reply);
}

static void status_table(struct engine *engine, const struct instance *instance,
			 const struct ulog_request *request)
{
	const char *words = strchr(instance->constructor, ' ');
	struct ulog_reply reply;

	ulog_reply_init(&reply, request);
	if (words && ulog_reply_set_string(&reply, words + 1, false) < 0)
		reply.error = -ENOSPC;
	engine->ports.reply(engine->ports.context, &reply);
}

static bool holds_any(const struct locallog *log, const struct ulog_request *request)
{
	for (uint32_t i = 0; i < request->region_count; i++)
		if (request->regions[i] <= UINT32_MAX &&
		    marks_is_held(log, (uint32_t)request->regions[i]))
			return true;
	return false;
}

static void clear_region(struct engine *engine, struct locallog *log, struct instance *instance,
			 const struct ulog_request *request)
{
	int result = 0;

	/*
	 * The worker runs on for a moment after a suspend; what it clears then is not marked any more. Or the next table
	 * has marked it: a request that was lost comes again after 15 s, and a former table that reconnects for it counts as
	 * active beside the live one.
	 */
	if (log->active && instance->state == INSTANCE_ACTIVE &&
	    livetable_may_be_live(log, instance->luid)) {
		if (holds_any(log, request))
			silentfailure_cleared(instance);
		result = retained_clear(engine, log, request->regions, request->region_count);
	}
	reply_error(engine, request, result);
	/* A suspend may have waited for it. */
	suspend_advance(engine, log);
}

/*
 * No mark succeeds, so no write ends, or it is copied later (unmarked.c). What it says else is about legs that are not those
 * of the state, or of a time when they were.
 */
static bool is_refused(struct engine *engine, struct instance *instance,
		       const struct ulog_request *request)
{
	bool marks = ulog_has_marks(request);
	/* A flush of no marks has nothing to wait for: what was sent before the refusal is settled for nobody here. */
	bool says = request->type == ULOG_CLEAR_REGION || request->type == ULOG_SET_REGION_SYNC ||
		    request->type == ULOG_FLUSH;

	if (instance->refused == ATTACH_OK || (!marks && !says))
		return false;
	if (marks) {
		instance->needs_table = true;
		livetable_set_error(engine, request->uuid, true);
		recovery_marks_refused(instance, request);
	}
	reply_error(engine, request, marks ? -EINVAL : 0);
	return true;
}

static void on_regions(struct engine *engine, struct locallog *log, struct instance *instance,
		       const struct ulog_request *request)
{
	unmarked_hear(engine, log, instance, request);
	if (is_refused(engine, instance, request))
		return;
	switch (request->type) {
	case ULOG_IS_CLEAN:
		is_clean(engine, log, instance, request);
		break;
	case ULOG_IN_SYNC:
		in_sync(engine, log, instance, request);
		break;
	case ULOG_FLUSH:
	case ULOG_MARK_REGION:
		activity_mark(engine, log, request);
		logfailure_answer_unheld(engine, log);
		break;
	case ULOG_CLEAR_REGION:
		clear_region(engine, log, instance, request);
		break;
	case ULOG_GET_RESYNC_WORK:
		suspend_work_asked(instance);
		recovery_get_work(engine, log, instance, request);
		break;
	case ULOG_SET_REGION_SYNC:
		if (!request->in_sync)
			silentfailure_told(instance);
		recovery_set_sync(engine, log, instance, request);
		logfailure_answer_unheld(engine, log);
		break;
	case ULOG_IS_REMOTE_RECOVERING:
		recovery_answer_remote(engine, log, instance, request);
		break;
	default:
		break;
	}
}

static void on_instance(struct engine *engine, struct locallog *log, struct instance *instance,
			const struct ulog_request *request)
{
	switch (request->type) {
	case ULOG_PRESUSPEND:
		suspend_announced(engine, log, instance, request);
		break;
	case ULOG_RESUME:
		resume_table(engine, log, instance, request);
		break;
	case ULOG_GET_REGION_SIZE:
		reply_u64(engine, request, instance->args.region_size_sectors);
		break;
	case ULOG_GET_SYNC_COUNT:
		synccount_get(engine, log, instance, request);
		break;
	case ULOG_STATUS_INFO:
		silentfailure_status(instance);
		status_info(engine, log, instance, request);
		break;
	case ULOG_STATUS_TABLE:
		status_table(engine, instance, request);
		break;
	default:
		on_regions(engine, log, instance, request);
		break;
	}
}

/* A table asks these only while it is resumed, and is not suspended before it has the answer (drivers/md/dm-raid1.c). */
static bool only_a_live_table_asks(const struct ulog_request *request)
{
	switch (request->type) {
	case ULOG_IS_REMOTE_RECOVERING:
	case ULOG_GET_RESYNC_WORK:
	case ULOG_SET_REGION_SYNC:
		return true;
	default:
		return ulog_has_marks(request) || orders_are_asked(request);
	}
}

/* Two tables met this daemon and the other one attached: it may be smaller, and what it knows of legs is its own. */
static void follow_live_table(struct engine *engine, struct locallog *log,
			      struct instance *instance, const struct ulog_request *request)
{
	if (!log->active || log->active == instance || log->active->state != INSTANCE_ACTIVE ||
	    instance->state != INSTANCE_ACTIVE || node_is_frozen(engine) ||
	    !only_a_live_table_asks(request))
		return;
	rejoin_as(engine, log, instance);
}

/* A kernel whose other thread is just reconnecting: its log will be there in a moment. */
static bool comes_too_early(const struct engine *engine, const struct instance *instance,
			    const struct ulog_request *request)
{
	if (request->type == ULOG_RESUME || request->type == ULOG_GET_REGION_SIZE)
		return false;
	if (instance->state == INSTANCE_OPENING || instance_is_attaching(instance))
		return true;
	/* Without the cluster's state nothing is known that could be said. */
	return instance_is_reconnecting(instance) && request->type != ULOG_PRESUSPEND &&
	       (instance->state != INSTANCE_ACTIVE || !membership_is_live(engine->membership));
}

/* To these a refusal is final: unanswered, they are asked of the next daemon, 15 s later. */
static void hand_back(struct engine *engine, const struct ulog_request *request)
{
	/* The answer makes its table live. */
	if (request->type == ULOG_RESUME)
		livetable_resumed_unknown(engine, request->uuid, request->luid);
	if (request->type != ULOG_CTR && request->type != ULOG_DTR &&
	    request->type != ULOG_POSTSUSPEND)
		reply_unknown(engine, request);
}

void requests_hand_back(struct engine *engine)
{
	engine->hands_back = true;
	for (struct locallog *log = engine->logs; log; log = log->next) {
		struct pending *pending;

		while ((pending = log->pending)) {
			log->pending = pending->next;
			hand_back(engine, &pending->request);
			free(pending);
		}
	}
}

/*
 * False: its RESUME was lost, or it was mistaken for a former table. The kernel repeats a RESUME only when it has to reconnect.
 * One that is refused is live as well: its suspend has to count as the node's, or the others wait for the table before it.
 */
static bool take_live_table(struct engine *engine, struct locallog *log, struct instance *instance)
{
	if (instance->state == INSTANCE_INACTIVE && !instance->reconnect)
		return false;
	if (livetable_may_be_live(log, instance->luid)) {
		livetable_set(engine, log, instance);
		return !instance->is_displaced;
	}
	if (instance->refused == ATTACH_OK)
		resume_refuse_second(engine, log, instance);
	return true;
}

void requests_receive(struct engine *engine, const struct ulog_request *request)
{
	if (engine->reconnect_count && !engine->hands_back)
		reconnect_hear(engine, request);
	requests_dispatch(engine, request);
}

void requests_dispatch(struct engine *engine, const struct ulog_request *request)
{
	struct locallog *log;
	struct instance *instance;

	if (engine->hands_back) {
		hand_back(engine, request);
		return;
	}
	if (request->type == ULOG_CTR || request->type == ULOG_DTR ||
	    request->type == ULOG_POSTSUSPEND)
		node_touch_all(engine);
	switch (request->type) {
	case ULOG_CTR:
		tables_construct(engine, request);
		return;
	case ULOG_DTR:
		tables_destroy(engine, request);
		return;
	case ULOG_POSTSUSPEND:
		suspend_table(engine, request);
		return;
	default:
		break;
	}
	log = locallog_find(engine, request->uuid);
	instance = log ? instance_find(log, request->luid) : NULL;
	if (!instance) {
		if (only_a_live_table_asks(request))
			livetable_asked(engine, request->uuid, request->luid);
		if (request->type == ULOG_RESUME) {
			livetable_resumed_unknown(engine, request->uuid, request->luid);
			reconciler_live_but_detached(engine, request->uuid, request->luid);
		}
		reply_unknown(engine, request);
		return;
	}
	node_touch_log(engine, log);
	log->counters[COUNTER_REQUESTS]++;
	/* One whose log device is being opened is looked at when that is over: the request is held until then. */
	if (only_a_live_table_asks(request) && instance->state != INSTANCE_OPENING &&
	    instance->refused != ATTACH_OTHER_MIRROR && !take_live_table(engine, log, instance)) {
		reply_unknown(engine, request);
		return;
	}
	follow_live_table(engine, log, instance, request);
	if (comes_too_early(engine, instance, request))
		pending_add(engine, log, request, WAIT_STATE, 0);
	else
		on_instance(engine, log, instance, request);
}
