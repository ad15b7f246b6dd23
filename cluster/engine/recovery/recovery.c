/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recovery as this node's kernel sees it.
 *
 * What the kernel was told decides what may be answered next: it never asks
 * about regions below its hint, and asks IN_SYNC up to twice for one write. So
 * the hint never falls before a RESUME, and a region that was said not to be
 * under recovery stays IN_SYNC until that write is marked; else a write could go
 * to one leg, unmarked, while another node copies the region.
 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/resync_barrier.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "cluster/engine/recovery/recovery_internal.h"
#include "common/memory.h"
#include "common/planted.h"

/* By then reads go past a mirror that is still being copied, if they ever do. */
#define SPLIT_MS 10000

/* A copy of a small region ends within this, unless its node waits for something itself. */
#define COPY_MS 3000

struct recovery *recovery_new(void)
{
	struct recovery *recovery = memory_new(1, sizeof(*recovery));

	recovery->started = REGION_NONE;
	recovery->copied = regionset_new();
	recovery->reported = regionset_new();
	recovery->failed = regionset_new();
	recovery->lost = regionset_new();
	recovery->inherited = regionset_new();
	recovery->want_sent = regionset_new();
	recovery->source.checking = regionset_new();
	recovery->source.unchecked = regionset_new();
	recovery->source.to_repeat = regionset_new();
	return recovery;
}

void recovery_free(struct recovery *recovery)
{
	regionset_free(recovery->copied);
	regionset_free(recovery->reported);
	regionset_free(recovery->failed);
	regionset_free(recovery->lost);
	regionset_free(recovery->inherited);
	regionset_free(recovery->want_sent);
	regionset_free(recovery->source.checking);
	regionset_free(recovery->source.unchecked);
	regionset_free(recovery->source.to_repeat);
	free(recovery);
}

void recovery_adopt(struct locallog *log)
{
	log->recovery->started = REGION_NONE;
	log->recovery->blocked_ms = 0;
	log->recovery->is_hint_guessed = false;
	log->recovery->work_asked = false;
	regionset_clear(log->recovery->want_sent);
	regionset_clear(log->recovery->copied);
	regionset_clear(log->recovery->reported);
	/* Each try at a lost sector ends with a new table, which must not be the reason for the next try. */
	regionset_intersect(log->recovery->failed, log->recovery->lost);
	regionset_clear(log->recovery->inherited);
}

void recovery_inherit(struct locallog *log, const struct regionset *regions)
{
	regionset_add_all(log->recovery->inherited, regions);
	log->recovery->is_hint_guessed = true;
}

void recovery_rejoin(struct engine *engine, struct locallog *log)
{
	struct regionset *copying = regionset_new();

	/* The kernel goes on with its copy. Until that has ended, only this mark keeps the region from counting as in sync. */
	recovery_collect_copying(log, copying);
	marks_inherit(log, copying);
	regionset_free(copying);
	log->recovery->work_asked = false;
	regionset_clear(log->recovery->want_sent);
	/* A report that was sent before the cut may be ordered yet. All that is left goes back, so none of it is copied twice. */
	regionset_clear(log->recovery->reported);
	recovery_stop(engine, log);
}

void recovery_hint_may_fall(struct locallog *log)
{
	log->recovery->cycle_wanted = true;
}

void recovery_constructed(struct instance *instance, bool reconnects)
{
	instance->was_in_sync = reconnects && instance_quirks(instance).stops_asking;
	instance->hint = instance->was_in_sync ? instance->args.region_count : 0;
}

/* Long before the end is ordered its kernel may send the next RESUME, and be told "all" again. */
void recovery_suspended(struct instance *instance)
{
	instance->hint = 0;
	regionset_clear(instance->told_clear);
	instance->writes_beside_resync = instance->leaves_resync = instance->may_not_ask = false;
	instance->lacks_hint = false;
}

void recovery_resumed(struct instance *instance, bool reconnects)
{
	/* Its kernel forgot its hint before it sent this RESUME, perhaps for the second time: told "all" since then? */
	if (!reconnects)
		instance->hint_in_doubt = instance->hint > 0;
	instance->gave_up = false;
	instance->wants_work = false;
	regionset_clear(instance->told_clear);
}

void recovery_told_count(struct instance *instance, uint64_t count)
{
	/* Told "all", the kernel never asks for work again until its next RESUME. */
	if (count != instance->args.region_count)
		return;
	instance->hint = count;
	instance->hint_in_doubt = false;
	instance->leaves_resync = false;
	instance->was_in_sync = true;
}

enum copy_source recovery_copy_source(const struct engine *engine, const struct locallog *log,
				      const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);
	bool needs_copy = state && !regionset_is_empty(state->unsynced);

	if (!instance->was_in_sync || (!needs_copy && regionset_is_empty(instance->one_leg)) ||
	    legs_of_table(engine, log->uuid, &instance->args).is_split)
		return SOURCE_IS_GOOD;
	if (needs_copy && legs_may_be_blank(engine, log->uuid, &instance->args))
		return SOURCE_MAY_BE_BLANK;
	return regionset_is_empty(instance->one_leg) ? SOURCE_IS_GOOD : SOURCE_MAY_BE_STALE;
}

bool recovery_may_write_unmarked(const struct engine *engine, const struct locallog *log,
				 const struct instance *instance)
{
	return !regionset_is_empty(instance->one_leg) &&
	       log->recovery->missed_ms < log->adopted_ms &&
	       legs_are_watched(engine, log->uuid, &instance->args);
}

bool recovery_may_copy(const struct engine *engine, const struct locallog *log,
		       const struct instance *instance)
{
	return recovery_copy_source(engine, log, instance) == SOURCE_IS_GOOD &&
	       recovery_source_is_confirmed(log) &&
	       !recovery_may_write_unmarked(engine, log, instance) &&
	       legs_may_copy(engine, log->uuid, &instance->args);
}

void recovery_collect_copying(const struct locallog *log, struct regionset *into)
{
	if (log->recovery->started != REGION_NONE)
		regionset_add(into, (uint32_t)log->recovery->started);
	regionset_add_all(into, log->recovery->inherited);
}

void recovery_collect_copied(const struct locallog *log, struct regionset *into)
{
	regionset_add_all(into, log->recovery->copied);
}

bool recovery_may_rest(const struct locallog *log)
{
	const struct recovery *recovery = log->recovery;

	return !recovery_is_copying(log) && regionset_is_empty(recovery->copied) &&
	       !*recovery->source.id && !recovery->work_asked && recovery->cycle == CYCLE_NONE &&
	       !recovery->cycle_wanted;
}

static bool give_work(struct engine *engine, struct locallog *log, struct instance *instance,
		      const struct ulog_request *request)
{
	uint64_t region;

	recovery_yield(engine, log);
	region = recovery_next(engine, log);
	if (region == REGION_NONE || region >= instance->args.region_count ||
	    !recovery_source_is_confirmed(log) ||
	    (recovery_is_over_limit(engine, log) &&
	     !regionlog_is_wanted(locallog_state(engine, log), (uint32_t)region)))
		return false;
	assert(!recovery_is_copied(log, (uint32_t)region));
	recovery_count_given(engine, log);
	log->recovery->started = log->recovery->given = region;
	log->recovery->repair.verdict = REPAIR_PENDING;
	log->recovery->blocked_ms = 0;
	instance->wants_work = false;
	reply_pair(engine, request, 1, region);
	recovery_note_copy(engine, log, (uint32_t)region);
	recovery_ask_in_time(engine, log);
	return true;
}

static void no_work(struct engine *engine, struct instance *instance,
		    const struct ulog_request *request)
{
	instance->wants_work = true;
	reply_pair(engine, request, 0, 0);
}

/* A kernel that was told "all" asks for nothing any more. This one asks: so it has forgotten. */
static void hint_is_forgotten(struct instance *instance)
{
	if (!instance->hint_in_doubt)
		return;
	instance->hint_in_doubt = false;
	instance->hint = 0;
}

/* From one leg there is nothing to copy. The module asks for no IN_SYNC from now on, as if its hint covered all. */
static void tell_only_leg(struct engine *engine, struct instance *instance,
			  const struct ulog_request *request)
{
	instance->hint = instance->args.region_count;
	instance->hint_in_doubt = false;
	instance->lacks_hint = true;
	reply_pair(engine, request, 0, ULOG_ONLY_LEG);
}

bool recovery_give_hint(struct engine *engine, struct instance *instance,
			const struct ulog_request *request)
{
	if (!instance->lacks_hint)
		return false;
	instance->lacks_hint = false;
	reply_u64(engine, request, instance->args.region_count + 1);
	return true;
}

void recovery_get_work(struct engine *engine, struct locallog *log, struct instance *instance,
		       const struct ulog_request *request)
{
	const struct regionlog *state = locallog_state(engine, log);

	/* A kernel copies one region at a time (MAX_RECOVERY in dm-raid1.c): as it asks for another, it copies none now. */
	if (instance == log->active)
		recovery_end_copy(log);
	/* The kernel asks in the thread that does all its work: reads would wait for this answer too, so it comes at once. */
	if (instance != log->active || instance->state != INSTANCE_ACTIVE || instance->suspending ||
	    instance->gave_up || instance->needs_table || !state || node_is_frozen(engine)) {
		no_work(engine, instance, request);
		return;
	}
	if (legs_of_table(engine, log->uuid, &instance->args).is_only_one) {
		tell_only_leg(engine, instance, request);
		return;
	}
	if (!recovery_may_copy(engine, log, instance) || recovery_must_yield(engine, log)) {
		no_work(engine, instance, request);
		return;
	}
	if (give_work(engine, log, instance, request))
		return;
	if (recovery_is_over_limit(engine, log) &&
	    !regionlog_has_wanted_work(state, engine->settings.node)) {
		no_work(engine, instance, request);
		return;
	}
	if (!log->recovery->work_asked && regionset_is_empty(log->recovery->copied) &&
	    !regionlog_has_work(state, engine->settings.node)) {
		no_work(engine, instance, request);
		return;
	}
	if (!log->recovery->work_asked)
		recovery_ask(engine, log);
	pending_add(engine, log, request, WAIT_WORK, 0);
}

void recovery_ordered(struct engine *engine, struct locallog *log, const struct wire_op *op)
{
	struct pending *pending;

	for (uint32_t i = 0; i < op->region_count; i++)
		regionset_remove(log->recovery->reported, op->regions[i]);
	for (uint32_t i = 0; i < op->other_count; i++)
		regionset_remove(log->recovery->reported, op->others[i]);
	/* This one only reported. The one that asks for work is still on its way. */
	if (op->want == 0 && log->recovery->work_asked)
		return;
	log->recovery->work_asked = false;
	while ((pending = pending_take(log, WAIT_WORK, 0))) {
		/* Without quorum it may have been ordered among a few only, and others copy and write the same by now. */
		if (!log->active || node_is_frozen(engine) ||
		    !give_work(engine, log, log->active, &pending->request)) {
			if (log->active)
				log->active->wants_work = true;
			reply_pair(engine, &pending->request, 0, 0);
		}
		free(pending);
	}
}

static void copied(struct engine *engine, struct locallog *log, struct instance *instance,
		   uint32_t region)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (log->recovery->started == region)
		log->recovery->started = REGION_NONE;
	regionset_clear(log->recovery->inherited);
	recovery_note_copy(engine, log, region);
	if (regionset_remove(instance->one_leg, region))
		oneleg_keep(engine, log->uuid);
	/* It went back with a suspend or a rejoin. If it is handed to this node once more, that copy is still to be made. */
	if (!own || !regionset_contains(own->working, region) ||
	    regionset_contains(log->recovery->reported, region))
		return;
	log->counters[COUNTER_RECOVERED]++;
	regionset_add(log->recovery->copied, region);
	if (state && regionlog_is_wanted(state, region))
		recovery_report(engine, log);
	recovery_yield(engine, log);
}

/* The request is answered when all know it. */
static void say_one_leg(struct engine *engine, struct locallog *log,
			const struct ulog_request *request)
{
	struct wire_op op = {.kind = OP_UNSYNC, .region_count = 1};

	op.regions = memory_new(1, sizeof(uint32_t));
	op.regions[0] = (uint32_t)request->regions[0];
	op.ticket = ++log->ticket;
	updates_await(log, op.ticket, 0, NULL, 0);
	node_send(engine, log, &op);
	pending_add(engine, log, request, WAIT_SETTLED, log->ticket);
}

static void one_leg_only(struct engine *engine, struct locallog *log, struct instance *instance,
			 const struct ulog_request *request)
{
	uint32_t region = (uint32_t)request->regions[0];

	/* The copy itself failed, and another one would fail in the same way. With a bad disk all would. */
	if (recovery_was_copying(log, region)) {
		recovery_end_copy(log);
		recovery_count_failed(engine, log, region);
	}
	if (regionset_is_empty(instance->one_leg))
		log->recovery->missed_ms = engine->now_ms;
	if (regionset_add(instance->one_leg, region)) {
		oneleg_keep(engine, log->uuid);
		node_report(
			engine, REPORT_WARNING,
			"%s: region %u is out of sync: a write or a resync reached one leg only",
			node_log_name(log->uuid), region);
	}
	say_one_leg(engine, log, request);
	legs_had_error(engine, log->uuid);
}

static void copy_or_write_failed(struct engine *engine, struct locallog *log,
				 struct instance *instance, const struct ulog_request *request)
{
	uint32_t region = (uint32_t)request->regions[0];

	/* A repair would use a leg that is being dropped. The region stays out of sync, and is copied again. */
	if (instance->in_place.step && log->recovery->started == region &&
	    !recovery_may_be_repairing(log)) {
		recovery_end_copy(log);
		recovery_count_failed(engine, log, region);
		reply_error(engine, request, 0);
		return;
	}
	switch (recovery_repair(engine, log, region)) {
	case REPAIR_PENDING:
		pending_add(engine, log, request, WAIT_STATE, 0);
		break;
	case REPAIR_COPIED:
		/* Such a kernel would make its next copy from another leg. */
		instance->needs_table = instance->needs_table || instance->was_in_sync;
		copied(engine, log, instance, region);
		reply_error(engine, request, 0);
		legs_had_error(engine, log->uuid);
		break;
	case REPAIR_FAILED:
		one_leg_only(engine, log, instance, request);
		break;
	}
}

void recovery_set_sync(struct engine *engine, struct locallog *log, struct instance *instance,
		       const struct ulog_request *request)
{
	if (request->regions[0] >= instance->args.region_count) {
		reply_error(engine, request, -EINVAL);
		return;
	}
	if (request->in_sync) {
		copied(engine, log, instance, (uint32_t)request->regions[0]);
		reply_error(engine, request, 0);
	} else if (instance != log->active) {
		reply_error(engine, request, 0);
	} else if (node_is_frozen(engine)) {
		pending_add(engine, log, request, WAIT_STATE, 0);
	} else {
		copy_or_write_failed(engine, log, instance, request);
	}
}

static void want(struct engine *engine, struct locallog *log, uint32_t region)
{
	struct wire_op op = {.kind = OP_WANT, .region_count = 1};

	if (!regionset_add(log->recovery->want_sent, region))
		return;
	op.regions = memory_new(1, sizeof(uint32_t));
	op.regions[0] = region;
	node_send(engine, log, &op);
}

/* Its copy has failed on the only node that may make one, and may fail for ever: writes to it pass as those to all others. */
static bool waits_in_vain(const struct engine *engine, const struct locallog *log,
			  const struct instance *instance, const struct regionlog *state,
			  uint32_t region)
{
	struct table_legs legs = legs_of_table(engine, log->uuid, &instance->args);

	if (!legs.writes_may_pass && !(legs.is_split && legs.has_second_leg))
		return false;
	for (size_t i = 0; i < state->node_count; i++)
		if (regionset_contains(state->nodes[i].primary_only, region))
			return true;
	return false;
}

/*
 * After an error of its first leg a kernel reads the regions that it writes from another leg, which may lack data. So it
 * writes only what is copied, also of what it is to copy itself. Where the copy fails, the write waits until reads go past
 * the mirror. If clogd does not manage the legs they never do, and it waits for the suspend that reloads the table.
 */
static bool may_stay_uncopied(const struct engine *engine, const struct locallog *log,
			      const struct instance *instance, uint32_t region)
{
	return (instance->gave_up || regionset_contains(log->recovery->failed, region)) &&
	       legs_are_watched(engine, log->uuid, &instance->args) &&
	       engine->now_ms >= log->recovery->missed_ms + SPLIT_MS;
}

/*
 * That copy may put old data over a write, on all legs but the first. The wait is limited, because that node may wait for
 * something itself: the log device, say, which is to be replaced behind this suspend. Where another leg can take the place
 * of the first, the write's MARK goes on waiting (marks/copywait.h).
 */
static bool is_copied_elsewhere(const struct engine *engine, const struct instance *instance,
				const struct regionlog *state, uint32_t region)
{
	if (state->failed ||
	    engine->now_ms >= instance->suspending_ms + COPY_MS + instance_long_copy_ms(instance))
		return false;
	for (size_t i = 0; i < state->node_count; i++) {
		const struct regionlog_node *node = &state->nodes[i];

		if (node->node != engine->settings.node &&
		    regionset_contains(node->working, region))
			return true;
	}
	return false;
}

static bool must_wait(const struct engine *engine, const struct locallog *log,
		      const struct instance *instance, const struct regionlog *state,
		      uint32_t region)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (!regionset_contains(state->unsynced, region))
		return false;
	/*
	 * The suspend waits for this write. When all nodes suspend, none begins to copy any more, and the write would wait
	 * for ever. So it goes to all legs as soon as no other node is copying the region.
	 */
	if (instance->suspending)
		return is_copied_elsewhere(engine, instance, state, region);
	if (waits_in_vain(engine, log, instance, state, region))
		return false;
	return !own || !regionset_contains(own->working, region) ||
	       recovery_is_copied(log, region) || !may_stay_uncopied(engine, log, instance, region);
}

/*
 * Told to wait, the kernel asks again, and reads only the first leg, which has all data. A suspend waits for the write: then
 * it goes on, and is held behind its mark, which fails. So it is below the hint, where the kernel does not ask.
 */
void recovery_hold_write(struct engine *engine, struct instance *instance,
			 const struct ulog_request *request)
{
	uint32_t region = (uint32_t)request->regions[0];
	bool waits = region >= instance->hint && !instance->suspending;

	if (waits)
		regionset_remove(instance->told_clear, region);
	else
		regionset_add(instance->told_clear, region);
	reply_pair(engine, request, waits, instance->hint);
}

void recovery_marks_refused(struct instance *instance, const struct ulog_request *request)
{
	for (uint32_t i = 0; i < request->region_count; i++)
		regionset_remove(instance->told_clear, (uint32_t)request->regions[i]);
}

/* Raises the hint of a kernel that asks about `region`. True: the answer is to be ULOG_ASK_NO_MORE. */
static bool spare_questions(const struct engine *engine, struct locallog *log,
			    struct instance *instance, uint32_t region)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint64_t count = instance->args.region_count;
	uint64_t first = regionlog_first_unsynced(state, count);
	enum last_relief relief = LAST_ASKS_ON;

	if (legs_of_table(engine, log->uuid, &instance->args).is_only_one) {
		/* From one leg there is nothing to copy. */
		first = count;
	} else if (!resync_barrier_makes_way(engine, log) &&
		   (legs_of_table(engine, log->uuid, &instance->args).writes_may_pass ||
		    (first < count && recovery_let_writes_pass(engine, log, instance)))) {
		if (region == count - 1 && instance == log->active &&
		    regionlog_in_sync(state, region))
			relief = recovery_relieve_last(engine, log);
		/* Else it goes on to ask about the last region, or it would copy nothing more. */
		first = relief == LAST_LEAVES_RESYNC ? count : count - 1;
	}
	if (first > instance->hint)
		instance->hint = first;
	return relief == LAST_ASKS_NO_MORE;
}

void recovery_answer_remote(struct engine *engine, struct locallog *log, struct instance *instance,
			    const struct ulog_request *request)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint64_t region = request->regions[0];

	if (region >= instance->args.region_count) {
		reply_error(engine, request, -EINVAL);
		return;
	}
	hint_is_forgotten(instance);
	if (instance->refused != ATTACH_OK) {
		recovery_hold_write(engine, instance, request);
		return;
	}
	/* Told to wait, the kernel puts the write back and goes on with reads. */
	if (!state || node_is_frozen(engine)) {
		reply_pair(engine, request, 1, instance->hint);
		return;
	}
	if (spare_questions(engine, log, instance, (uint32_t)region)) {
		reply_pair(engine, request, ULOG_ASK_NO_MORE, instance->hint);
		return;
	}
	if (region < instance->hint) {
		reply_pair(engine, request, 0, instance->hint);
		return;
	}
	if (must_wait(engine, log, instance, state, (uint32_t)region)) {
		regionset_remove(instance->told_clear, (uint32_t)region);
		want(engine, log, (uint32_t)region);
		if (recovery_lets_others_ask(engine, log))
			pending_add(engine, log, request, WAIT_TURN, 0);
		else
			reply_pair(engine, request, 1, instance->hint);
		return;
	}
	regionset_add(instance->told_clear, (uint32_t)region);
	reply_pair(engine, request, 0, instance->hint);
}

/*
 * The kernel may write the region without another question. Nobody knows what an earlier daemon has told it, and this one lets a
 * write pass that a suspend waits for. The latter does no harm with a table whose reads bypass the mirror target.
 */
static bool may_be_written(const struct engine *engine, const struct locallog *log,
			   const struct instance *instance, uint32_t region)
{
	return log->recovery->is_hint_guessed ||
	       (regionset_contains(instance->told_clear, region) &&
		!legs_of_table(engine, log->uuid, &instance->args).is_split);
}

/*
 * IN_SYNC is asked to read and to write alike. Told that all legs are good, a kernel may read one that never had the data;
 * told that they are not, it writes to the first one, unmarked. So the others are told before to leave the region to this
 * node, and the kernel gets a new table, which knows nothing of either.
 *
 * Only where no other leg can take the place of the first: that one would lack the write. A labelled mirror has no need of
 * this, because its reads bypass the mirror target.
 */
static bool is_left_to_first_leg(const struct engine *engine, const struct locallog *log,
				 const struct instance *instance, uint32_t region)
{
	const struct regionlog *state = locallog_state(engine, log);

	return instance == log->active && instance->state == INSTANCE_ACTIVE && state &&
	       region < state->region_count && !state->failed &&
	       !regionlog_in_sync(state, region) && !node_is_frozen(engine) &&
	       instance->args.kind != MIRROR_LABELLED &&
	       may_be_written(engine, log, instance, region) &&
	       legs_may_be_blank(engine, log->uuid, &instance->args);
}

bool recovery_leave_to_first_leg(struct engine *engine, struct locallog *log,
				 struct instance *instance, const struct ulog_request *request)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);
	uint32_t region = (uint32_t)request->regions[0];

	if (!is_left_to_first_leg(engine, log, instance, region))
		return false;
	instance->needs_table = true;
	if (regionset_add(instance->one_leg, region))
		oneleg_keep(engine, log->uuid);
	if (own && regionset_contains(own->primary_only, region))
		reply_u64(engine, request, 0);
	else
		say_one_leg(engine, log, request);
	return true;
}

bool recovery_in_sync(struct engine *engine, struct locallog *log, struct instance *instance,
		      uint32_t region)
{
	const struct regionlog *state = locallog_state(engine, log);
	bool is_refused = instance->refused != ATTACH_OK;

	/* It is about to be written, or read. */
	if (regionset_contains(log->recovery->failed, region))
		log->recovery->failed_used = true;
	if ((instance->state == INSTANCE_ACTIVE || is_refused) && !PLANTED(HINT_FALLS) &&
	    (region < instance_first_asked(instance) ||
	     regionset_contains(instance->told_clear, region)))
		return true;
	if (is_refused)
		return false;
	if (!state || region >= state->region_count)
		return false;
	return regionlog_in_sync(state, region);
}
