/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes sure that a leg of a labelled mirror shows it when it was restored from a snapshot. The labels get a new generation
 * soon after every write to the mirror, and all daemons save which one each disk has reached.
 */
#include "cluster/engine/identity/identity_internal.h"

#include <string.h>

#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "common/planted.h"

/*
 * From a write until the labels get their next generation. A snapshot from within that time cannot be told from the disk. Each
 * time costs a helper, and a saved file on every node, so it grows with the number of mirrors.
 */
#define ADVANCE_MIN_MS        5000
#define ADVANCE_PER_MIRROR_MS 1000
#define ADVANCE_MAX_MS        60000
/* Precedes saved generations that may be outdated. Their encoding begins with a count, which is never that high. */
#define OUTDATED_PREFIX 0xff

/* --- the generations --- */

void rollback_tell(struct engine *engine, const struct identity_mirror *mirror)
{
	struct bytes_buffer buffer = {0};

	if (!mirror->generations.count || PLANTED(KEEP_GENERATIONS))
		return;
	label_generations_encode(&mirror->generations, &buffer);
	node_send_bytes(engine, mirror->uuid, OP_GENERATIONS, &buffer);
}

static void save(const struct engine *engine, const struct identity_mirror *mirror)
{
	struct bytes_buffer buffer = {0};

	if (mirror->may_lack_generations)
		bytes_put_u8(&buffer, OUTDATED_PREFIX);
	label_generations_encode(&mirror->generations, &buffer);
	node_save_bytes(engine, SAVED_GENERATIONS, mirror->uuid, &buffer);
}

/* Returns whether any of them is news. */
static bool merge(const struct engine *engine, struct identity_mirror *mirror,
		  const struct label_generations *generations)
{
	if (!label_generations_merge(&mirror->generations, generations))
		return false;
	if (mirror->is_idle)
		mirror->advance_ms = 0;
	save(engine, mirror);
	return true;
}

void identity_recall_generations(struct engine *engine, const char *uuid, const void *bytes,
				 size_t size)
{
	const uint8_t *saved = bytes;
	size_t prefix = size && saved[0] == OUTDATED_PREFIX ? 1 : 0;
	struct label_generations generations;
	struct identity_mirror *mirror;
	bool is_valid;

	if (!*uuid || strlen(uuid) >= ULOG_UUID_SIZE)
		return;
	mirror = identity_need_mirror(engine, uuid);
	is_valid = label_generations_decode(saved + prefix, size - prefix, &generations);
	if (is_valid)
		mirror->generations = generations;
	mirror->may_lack_generations = prefix || !is_valid;
}

void rollback_distrust_saved(struct engine *engine)
{
	struct identity_mirror *mirror;

	FOR_EACH_PART(engine, identity, mirror) {
		/* If its disk set is lost too, it may have labels. */
		if (mirror->may_lack_generations ||
		    (mirror->set->generation && !label_is_on_disks(mirror->set)))
			continue;
		mirror->may_lack_generations = true;
		save(engine, mirror);
	}
}

void identity_trust_generations(struct engine *engine, const char *uuid)
{
	struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	if (!mirror || !mirror->may_lack_generations)
		return;
	mirror->may_lack_generations = false;
	save(engine, mirror);
}

void identity_learn_generations(struct engine *engine, const char *uuid,
				const struct label_generations *generations)
{
	struct identity_mirror *mirror = identity_need_mirror(engine, uuid);

	if (merge(engine, mirror, generations))
		rollback_tell(engine, mirror);
}

uint64_t identity_generation(const struct engine *engine, const char *uuid, const char *id)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	return mirror ? label_generations_find(&mirror->generations, id) : 0;
}

void identity_raise_generation(struct engine *engine, const char *uuid, const char *id,
			       uint64_t generation)
{
	const struct label_generations raised = label_generations_of_disk(id, generation);

	identity_learn_generations(engine, uuid, &raised);
}

void rollback_hear_generations(struct engine *engine, uint32_t node, const struct wire_op *op)
{
	struct label_generations generations;

	if (label_generations_decode(op->bytes, op->byte_count, &generations))
		(void)merge(engine, identity_need_mirror(engine, op->uuid), &generations);
	else
		node_report(engine, REPORT_ERROR,
			    "malformed message about labels from node %u dropped", node);
}

/* --- the next generation --- */

static uint64_t next_advance_ms(const struct engine *engine)
{
	uint64_t delay_ms = ADVANCE_MIN_MS + (engine->mirrors.count - 1) * ADVANCE_PER_MIRROR_MS;

	return engine->now_ms + (delay_ms < ADVANCE_MAX_MS ? delay_ms : ADVANCE_MAX_MS);
}

void rollback_hear_marks(struct engine *engine, const char *uuid)
{
	struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	if (!mirror || !mirror->generations.count)
		return;
	mirror->is_idle = false;
	if (!mirror->advance_ms)
		mirror->advance_ms = next_advance_ms(engine);
}

/* The lowest node that uses the mirror and has a daemon. */
static bool is_turn_of_this_node(const struct engine *engine, const struct regionlog *state)
{
	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].attached &&
		    membership_is_member(engine->membership, state->nodes[i].node))
			return state->nodes[i].node == engine->settings.node;
	return false;
}

void identity_advance_labels(struct engine *engine)
{
	struct identity_mirror *mirror;

	if (!engine->identity || node_is_frozen(engine))
		return;
	FOR_EACH_PART(engine, identity, mirror) {
		const struct regionlog *state;

		if (!mirror->advance_ms || engine->now_ms < mirror->advance_ms)
			continue;
		state = replica_find(engine->replica, mirror->uuid);
		/* All nodes are changing their tables. */
		if (state && !regionlog_any_attached(state))
			continue;
		/* They stay due until a new generation is known: the helper may fail, or its node. */
		mirror->advance_ms = state ? next_advance_ms(engine) : 0;
		/* Regions that stay marked are written without any message. */
		mirror->is_idle = !state || !regionlog_dirty_count(state);
		if (state && is_turn_of_this_node(engine, state) && !PLANTED(IDLE_LABELS))
			engine->ports.advance_labels(engine->ports.context, mirror->uuid);
	}
}
