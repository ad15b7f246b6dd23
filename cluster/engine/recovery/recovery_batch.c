/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The regions that this node is to copy: how many it asks for at once, what it reports, and what it gives back. */
#include "cluster/engine/marks/marks.h"
#include "cluster/engine/marks/retained.h"
#include "cluster/engine/marks/updates.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/recovery/recovery_internal.h"
#include "common/planted.h"

/* For so long a message keeps the cluster busy: the token goes round some thirty times more after it (corosync.conf(5)). */
#define MESSAGE_MS 30
/*
 * A write of another node to a region that this one has makes its copy count for nothing, even if it had not begun. So a
 * node has few at a time.
 */
#define BATCH_MS 100
/* At first nobody knows how fast this node is, and others may be about to attach. */
#define FIRST_BATCH 16

static struct wire_op work_op(struct engine *engine, struct locallog *log)
{
	struct wire_op op = {.kind = OP_WORK};

	op.regions = wire_op_regions(log->recovery->copied, 0, &op.region_count);
	retained_copied(engine, log, op.regions, op.region_count);
	for (uint32_t i = 0; i < op.region_count; i++) {
		regionset_remove(log->recovery->copied, op.regions[i]);
		regionset_add(log->recovery->reported, op.regions[i]);
	}
	return op;
}

void recovery_report(struct engine *engine, struct locallog *log)
{
	struct wire_op op = work_op(engine, log);

	updates_send(engine, log, &op);
}

/* The regions go back in `op`, but for those that it reports as copied. */
static void hand_back(struct locallog *log, const struct regionset *regions, struct wire_op *op)
{
	struct regionset *left = regionset_copy(regions);

	for (uint32_t i = 0; i < op->region_count; i++)
		regionset_remove(left, op->regions[i]);
	op->others = wire_op_regions(left, 0, &op->other_count);
	if (op->other_count > 0)
		regionset_add_many(log->recovery->reported, op->others, op->other_count);
	regionset_free(left);
}

void recovery_give_back(struct engine *engine, struct locallog *log,
			const struct regionset *regions)
{
	struct wire_op op = work_op(engine, log);

	hand_back(log, regions, &op);
	updates_send(engine, log, &op);
}

void recovery_end_copy(struct locallog *log)
{
	log->recovery->started = REGION_NONE;
	regionset_clear(log->recovery->inherited);
}

void recovery_stop(struct engine *engine, struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);
	struct wire_op op = work_op(engine, log);

	recovery_end_copy(log);
	if (own)
		hand_back(log, own->working, &op);
	if (op.region_count + op.other_count > 0)
		updates_send(engine, log, &op);
	else
		wire_op_free(&op);
}

bool recovery_is_copying(const struct locallog *log)
{
	return log->recovery->started != REGION_NONE ||
	       !regionset_is_empty(log->recovery->inherited);
}

bool recovery_was_copying(const struct locallog *log, uint32_t region)
{
	return log->recovery->started == region ||
	       regionset_contains(log->recovery->inherited, region);
}

bool recovery_is_copied(const struct locallog *log, uint32_t region)
{
	return regionset_contains(log->recovery->copied, region) ||
	       regionset_contains(log->recovery->reported, region);
}

/*
 * The kernel starts to copy a region that it is writing when the last of these writes ends. If a cache flush has failed by
 * then, it forgets the copy (dm_rh_dec() in dm-region-hash.c), and its next suspend never ends. Only the thread that asks for
 * work starts writes, so none can begin before the answer.
 */
static bool may_begin(const struct engine *engine, const struct locallog *log, uint32_t region)
{
	return !recovery_is_copied(log, region) &&
	       !regionset_contains(log->recovery->failed, region) &&
	       (!marks_may_be_held(engine, log, region) ||
		!instance_quirks(log->active).forgets_copies || PLANTED(COPY_BESIDE_WRITE));
}

static uint64_t next_from(const struct engine *engine, const struct regionlog_node *own,
			  const struct locallog *log, uint64_t from)
{
	uint64_t region = regionset_next(own->working, from);

	while (region != REGION_NONE && !may_begin(engine, log, (uint32_t)region))
		region = regionset_next(own->working, region + 1);
	return region;
}

uint64_t recovery_next(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct regionlog_node *own = locallog_own_node(engine, log);
	uint64_t region;

	if (!state || !own)
		return REGION_NONE;
	for (size_t i = 0; i < state->wanted_count; i++)
		if (regionset_contains(own->working, state->wanted[i]) &&
		    may_begin(engine, log, state->wanted[i]))
			return state->wanted[i];
	/* Behind the last one: what lies before it is copied, but for a batch that came since. */
	region = next_from(engine, own, log, log->recovery->given);
	return region != REGION_NONE ? region : next_from(engine, own, log, 0);
}

uint64_t recovery_count_left(const struct engine *engine, const struct locallog *log)
{
	const struct regionlog_node *own = locallog_own_node(engine, log);
	uint64_t copied =
		regionset_count(log->recovery->copied) + regionset_count(log->recovery->reported);
	uint64_t working = own ? regionset_count(own->working) : 0;

	for (uint64_t region = regionset_next(log->recovery->failed, 0);
	     own && region != REGION_NONE;
	     region = regionset_next(log->recovery->failed, region + 1))
		copied += regionset_contains(own->working, (uint32_t)region);

	return working > copied ? working - copied : 0;
}

/*
 * What is left is shared: near the end one node must not keep what the others could copy. But no less than it copies
 * while a message keeps all nodes from copying.
 */
static uint64_t fair_share(const struct engine *engine, const struct locallog *log, uint64_t copied)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint64_t ms = engine->now_ms - log->recovery->work_asked_ms + 1;
	uint64_t least = copied * MESSAGE_MS / ms;
	uint64_t most = copied * BATCH_MS / ms;
	uint64_t share = regionlog_unassigned_count(state) / (2 * state->node_count);

	if (copied > 0 && share > most)
		share = most;
	return (share > least ? share : least) + 1;
}

static uint32_t next_batch(const struct engine *engine, const struct locallog *log)
{
	uint64_t copied = regionset_count(log->recovery->copied);
	uint64_t share = fair_share(engine, log, copied);
	uint32_t most = engine->settings.recovery_batch;

	if (copied == 0 && most > FIRST_BATCH)
		most = FIRST_BATCH;
	most = recovery_limit_batch(engine, log, most);
	return share < most ? (uint32_t)share : most;
}

void recovery_ask(struct engine *engine, struct locallog *log)
{
	uint32_t want = next_batch(engine, log);
	struct wire_op op = work_op(engine, log);

	op.want = want;
	log->recovery->work_asked = true;
	log->recovery->work_asked_ms = engine->now_ms;
	updates_send(engine, log, &op);
}

void recovery_ask_in_time(struct engine *engine, struct locallog *log)
{
	uint64_t left = recovery_count_left(engine, log);

	if (!log->recovery->work_asked &&
	    4 * left <= left + regionset_count(log->recovery->copied) &&
	    regionlog_has_work(locallog_state(engine, log), engine->settings.node))
		recovery_ask(engine, log);
}
