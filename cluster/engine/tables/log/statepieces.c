/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What was read from a log device goes out with the ATTACH when it is small. What
 * is too much for that goes before it, in pieces of the state (staged_bitmaps.h): the next
 * when the last one has come back in the order, so that never more than one of
 * them is in the way of other logs' messages.
 */
#include "cluster/engine/tables/log/statepieces.h"

#include <assert.h>
#include <stdlib.h>

#include "cluster/engine/disk/logdisk.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/tables/log/tables_log.h"
#include "common/memory.h"

struct statepieces {
	struct logdisk_content content; /* what is not ordered yet of what was read */
	uint64_t ticket;                /* of the piece that is on its way */
	uint64_t ordered_end;           /* regions below it are ordered */
};

#define STRETCH_REGIONS 65536U /* what region sets are packed by */

static size_t encoded_bytes(const struct regionset *set, uint64_t first, uint64_t end)
{
	struct bytes_buffer buffer = {0};
	struct regionset *part = regionset_part(set, first, end);
	size_t size;

	regionset_encode(part, &buffer);
	size = buffer.size;
	bytes_free(&buffer);
	regionset_free(part);
	return size;
}

static uint64_t stretch_end(uint64_t at, uint64_t step, uint64_t region_count)
{
	uint64_t end = at - at % step + step;

	return end < region_count ? end : region_count;
}

/* Where a piece ends that begins at `first` and is of `bytes_max` at most, or of one region. */
static uint64_t piece_end(const struct regionset *set, uint64_t first, uint64_t region_count,
			  size_t bytes_max)
{
	uint64_t step = STRETCH_REGIONS;
	uint64_t end = first;
	size_t bytes = 0;

	while (end < region_count) {
		uint64_t next = stretch_end(end, step, region_count);
		size_t more = encoded_bytes(set, end, next);

		if (bytes + more > bytes_max && end > first)
			break;
		if (bytes + more > bytes_max && step > 1) {
			step /= 2;
			continue;
		}
		bytes += more;
		next = regionset_next(set, next);
		end = next < region_count ? next : region_count;
	}
	return end;
}

static void send_piece(struct engine *engine, struct locallog *log, uint64_t end)
{
	struct wire_op op = {
		.kind = OP_STATE,
		.ticket = ++log->ticket,
		.first = log->tables->pieces->ordered_end,
		.end = end,
		.attach = {.generation = log->tables->pieces->content.generation,
			   .region_count = log->active->args.region_count},
	};

	/* An empty piece is refused by all nodes, and the next one would never be sent. */
	assert(end > op.first);
	op.attach.unsynced = regionset_part(log->tables->pieces->content.unsynced, op.first, end);
	log->tables->pieces->ticket = op.ticket;
	node_send(engine, log, &op);
}

static uint64_t next_end(const struct engine *engine, const struct locallog *log)
{
	return piece_end(log->tables->pieces->content.unsynced, log->tables->pieces->ordered_end,
			 log->active->args.region_count, engine->settings.state_piece_bytes);
}

struct statepieces *statepieces_new(void)
{
	return memory_new(1, sizeof(struct statepieces));
}

void statepieces_free(struct statepieces *pieces)
{
	logdisk_content_free(&pieces->content);
	free(pieces);
}

void statepieces_reset(struct locallog *log)
{
	logdisk_content_free(&log->tables->pieces->content);
	*log->tables->pieces = (struct statepieces){0};
}

bool statepieces_begin(struct engine *engine, struct locallog *log, struct logdisk_content content)
{
	uint64_t end;

	statepieces_reset(log);
	log->tables->pieces->content = content;
	end = next_end(engine, log);
	if (end == log->active->args.region_count)
		return false;
	send_piece(engine, log, end);
	return true;
}

bool statepieces_record_dirty(const struct locallog *log)
{
	const struct logdisk_content *content = &log->tables->pieces->content;

	return content->header == HEADER_CURRENT && content->unsynced &&
	       !regionset_is_empty(content->unsynced);
}

enum logdisk_header statepieces_header(const struct locallog *log)
{
	return log->tables->pieces->content.header;
}

bool statepieces_have_map(const struct locallog *log)
{
	return log->tables->pieces->content.unwritten;
}

void statepieces_finish(struct locallog *log, struct regionlog_attach *attach)
{
	struct statepieces *pieces = log->tables->pieces;

	if (pieces->content.unsynced) {
		attach->generation = pieces->content.generation;
		attach->valid_count = pieces->content.valid_count;
		attach->unsynced = pieces->content.unsynced;
		attach->unwritten = pieces->content.unwritten;
		attach->staged = pieces->ordered_end > 0;
	}
	*pieces = (struct statepieces){0};
}

static bool is_staging(const struct locallog *log)
{
	return log && log->active && instance_is_attaching(log->active);
}

/* Nobody here waits for it any more, and others may wait for its end. */
static void give_up(struct engine *engine, const char *uuid)
{
	node_send_of(engine, uuid, OP_STATE);
}

void statepieces_abandon(struct engine *engine, struct locallog *log)
{
	statepieces_reset(log);
	if (replica_staging_node(engine->replica, log->uuid) == engine->settings.node)
		give_up(engine, log->uuid);
}

bool statepieces_come_from_another(const struct engine *engine, const char *uuid)
{
	uint32_t node = replica_staging_node(engine->replica, uuid);

	return node != 0 && node != engine->settings.node;
}

enum pieces statepieces_ordered(struct engine *engine, struct locallog *log,
				const struct wire_op *op, bool refused)
{
	if (op->end == 0)
		return PIECES_UNDER_WAY;
	if (!is_staging(log)) {
		if (replica_staging_node(engine->replica, op->uuid) == engine->settings.node)
			give_up(engine, op->uuid);
		return PIECES_UNDER_WAY;
	}
	if (op->ticket != log->tables->pieces->ticket)
		return PIECES_UNDER_WAY;
	/* The RESUME goes back to the kernel, which asks the next daemon. */
	if (engine->quiescing) {
		statepieces_reset(log);
		give_up(engine, log->uuid);
		return PIECES_UNDER_WAY;
	}
	if (refused) {
		statepieces_reset(log);
		return PIECES_IN_VAIN;
	}
	/* It is in the state now; twice is once too often for a large one. */
	regionset_remove_range(log->tables->pieces->content.unsynced, op->first, op->end);
	log->tables->pieces->ordered_end = op->end;
	if (op->end >= op->attach.region_count)
		return PIECES_ORDERED;
	send_piece(engine, log, next_end(engine, log));
	return PIECES_UNDER_WAY;
}
