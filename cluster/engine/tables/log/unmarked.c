/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/log/unmarked.h"

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "cluster/engine/tables/log/written.h"

/* What was lost by then, or came too early, is told again. */
#define AGAIN_MS 2000

/* All regions of size `to` that this one of size `from` has a part in, as far as they have numbers. */
static void add(uint64_t region, uint64_t from, uint64_t to, struct regionset *into)
{
	uint64_t end = ((region + 1) * from + to - 1) / to;

	regionset_add_range(into, region * from / to,
			    end < LOGARGS_REGIONS_MAX ? end : LOGARGS_REGIONS_MAX);
}

/* The log may get regions of another size before they are told. 0: it has none, as no table was used yet. */
static void number_as(struct tables *tables, uint32_t region_size)
{
	struct regionset *regions = tables->unmarked;

	if (region_size == 0 || tables->unmarked_region_size == region_size)
		return;
	tables->unmarked = regionset_new();
	for (uint64_t region = regionset_next(regions, 0); region != REGION_NONE;
	     region = regionset_next(regions, region + 1))
		add(region, tables->unmarked_region_size, region_size, tables->unmarked);
	regionset_free(regions);
	tables->unmarked_region_size = region_size;
	tables->unmarked_ticket = 0;
}

/* As regions of the state: the table may have been refused because its own have another size. */
static void number_as_others(const struct engine *engine, struct locallog *log,
			     const struct instance *instance)
{
	const struct regionlog *state = locallog_state(engine, log);

	number_as(log->tables, state && state->region_size_sectors
				       ? state->region_size_sectors
				       : instance->args.region_size_sectors);
}

static void add_own(const struct locallog *log, const struct instance *instance, uint64_t region,
		    struct regionset *into)
{
	if (region < instance->args.region_count)
		add(region, instance->args.region_size_sectors, log->tables->unmarked_region_size,
		    into);
}

void unmarked_from_here(struct engine *engine, struct locallog *log,
			const struct instance *instance)
{
	struct regionset *written = written_ever(log);

	number_as_others(engine, log, instance);
	for (uint64_t region = regionset_next(written, 0); region != REGION_NONE;
	     region = regionset_next(written, region + 1))
		add_own(log, instance, region, log->tables->unmarked);
	regionset_free(written);
	log->tables->unmarked_ticket = log->tables->unmarked_told_ms = 0;
}

void unmarked_everywhere(struct locallog *log, uint64_t region_count, uint32_t region_size)
{
	struct tables *tables = log->tables;

	regionset_clear(tables->unmarked);
	regionset_add_range(tables->unmarked, 0, region_count);
	tables->unmarked_region_size = region_size;
	tables->unmarked_ticket = tables->unmarked_told_ms = 0;
}

static void mark(struct engine *engine, struct locallog *log, const struct regionset *regions)
{
	for (uint64_t from = 0;;) {
		struct wire_op op = {.kind = OP_UPDATE};

		op.regions = wire_op_regions(regions, from, &op.region_count);
		if (op.region_count == 0)
			return;
		from = op.regions[op.region_count - 1] + UINT64_C(1);
		node_send(engine, log, &op);
	}
}

/*
 * The others read these legs. Where this node has a part in the log that its suspend ends, nobody copies the regions before
 * that, and they are known when it dies.
 */
static void warn(struct engine *engine, struct locallog *log, const struct regionset *regions)
{
	const struct regionlog *state = locallog_state(engine, log);
	const struct regionlog_node *own = locallog_own_node(engine, log);

	if (regionset_is_empty(regions) || !state || node_is_frozen(engine))
		return;
	if (own && regionlog_may_write(own))
		mark(engine, log, regions);
	else
		(void)logdisk_order_found(engine, log,
					  regionset_part(regions, 0, state->region_count),
					  state->region_count);
}

/*
 * After a mark that fails the kernel sends none of the others that it had collected (flush_by_group() in
 * drivers/md/dm-log-userspace-base.c). But it clears all that it has written, the last ones perhaps behind its suspend.
 */
void unmarked_hear(struct engine *engine, struct locallog *log, struct instance *instance,
		   const struct ulog_request *request)
{
	struct tables *tables = log->tables;
	bool marks = ulog_has_marks(request) && instance->refused != ATTACH_OK;
	bool clears = request->type == ULOG_CLEAR_REGION && instance->state == INSTANCE_SUSPENDED &&
		      instance->writes_unmarked;
	struct regionset *regions;

	if (!marks && !clears)
		return;
	instance->writes_unmarked = true;
	regions = regionset_new();
	number_as_others(engine, log, instance);
	for (uint32_t i = 0; i < request->region_count; i++)
		add_own(log, instance, request->regions[i], regions);
	/* What is being told may be copied before this is written. */
	tables->unmarked_ticket = tables->unmarked_told_ms = 0;
	regionset_remove_all(regions, tables->unmarked);
	regionset_add_all(tables->unmarked, regions);
	/* A second mirror writes to legs of its own, as a rule. */
	if (marks && instance->refused != ATTACH_OTHER_MIRROR)
		warn(engine, log, regions);
	regionset_free(regions);
}

/*
 * A table that is refused may be writing still. And what was written beside an attached one is another mirror's, as far as is
 * known, and not copied; unless the ATTACH has named it, for it was written before.
 */
static bool must_not_be_told(const struct locallog *log)
{
	for (const struct instance *instance = log->instances; instance; instance = instance->next)
		if (instance->refused != ATTACH_OK || instance->other_mirror == OTHER_REFUSED)
			return true;
	return log->active && !log->tables->unmarked_told_ms;
}

void unmarked_tell_now(struct engine *engine, struct locallog *log, uint64_t region_count,
		       uint32_t region_size)
{
	struct regionset *regions;

	number_as(log->tables, region_size);
	regions = regionset_part(log->tables->unmarked, 0, region_count);
	if (regionset_is_empty(regions)) {
		regionset_free(regions);
		return;
	}
	log->tables->unmarked_ticket = logdisk_order_found(engine, log, regions, region_count);
	log->tables->unmarked_told_ms = engine->now_ms;
}

/* Told already, they are told again when that has ended: the copy may lack them. */
static bool are_all_being_copied(const struct tables *tables, const struct regionlog *state)
{
	struct regionset *others = regionset_copy(tables->unmarked);
	bool are_all;

	for (size_t i = 0; i < state->node_count; i++)
		regionset_remove_all(others, state->nodes[i].working);
	are_all = regionset_is_empty(others);
	regionset_free(others);
	return are_all;
}

void unmarked_tell(struct engine *engine, struct locallog *log)
{
	const struct tables *tables = log->tables;
	const struct regionlog *state;

	if (regionset_is_empty(tables->unmarked) || must_not_be_told(log) ||
	    node_is_frozen(engine) ||
	    (tables->unmarked_told_ms && engine->now_ms < tables->unmarked_told_ms + AGAIN_MS))
		return;
	state = locallog_state(engine, log);
	if (!state || !regionlog_any_attached(state))
		return;
	number_as(log->tables, state->region_size_sectors);
	if (!tables->unmarked_told_ms || !are_all_being_copied(tables, state))
		unmarked_tell_now(engine, log, state->region_count, state->region_size_sectors);
}

void unmarked_follow(struct engine *engine)
{
	for (struct locallog *log = engine->logs; log; log = log->next)
		if (!log->resting)
			unmarked_tell(engine, log);
}

bool unmarked_may_rest(const struct locallog *log)
{
	return regionset_is_empty(log->tables->unmarked);
}

void unmarked_told(struct locallog *log, const struct wire_op *op, const struct regionlog *state)
{
	struct regionset *told;

	if (op->ticket == 0 || op->ticket != log->tables->unmarked_ticket)
		return;
	/* The next node that attaches takes what the log device says, and nobody has written it. */
	if (!state || !regionlog_any_attached(state))
		return;
	told = regionset_copy(op->marked);
	/* A copy that began before the write ended may lack it, and would make the region count as in sync. */
	for (size_t i = 0; i < state->node_count; i++)
		regionset_remove_all(told, state->nodes[i].working);
	regionset_remove_all(log->tables->unmarked, told);
	regionset_free(told);
	log->tables->unmarked_ticket = 0;
}
