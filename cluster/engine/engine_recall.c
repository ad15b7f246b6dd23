/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hands what an earlier daemon has saved to the code that owns it. */
#include <string.h>

#include "cluster/engine/engine.h"
#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs_input.h"
#include "cluster/engine/node/comparisons.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/node/oneleg.h"
#include "cluster/engine/peers/fenced.h"
#include "cluster/engine/peers/fencing_setting.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/peers/split_brain.h"
#include "cluster/engine/stack/preference.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/tables/outdated.h"
#include "cluster/engine/tables/restart/interrupted.h"

static bool recall_comparison(struct engine *engine, const struct saved *saved)
{
	struct comparison comparison;
	struct bytes_reader reader;

	bytes_reader_init(&reader, saved->bytes, saved->size);
	comparison_decode(&reader, &comparison);
	if (bytes_reader_done(&reader))
		comparisons_recall(engine, saved->uuid, &comparison);
	return bytes_reader_done(&reader);
}

static bool recall_devices(struct engine *engine, const struct saved *saved)
{
	struct saved_devices used;

	if (!saved_devices_decode(saved, &used))
		return false;
	outdated_recall_devices(engine, saved->uuid, used.devices_id, used.changeovers);
	identity_note_user(engine, saved->uuid, engine->settings.node);
	return true;
}

static bool recall_disk_set(struct engine *engine, const struct saved *saved)
{
	struct disk_set set;
	uint32_t node;

	if (!disk_set_load(saved->bytes, saved->size, &set, &node))
		return false;
	identity_recall_set(engine, saved->uuid, &set);
	disk_set_free(&set);
	return true;
}

static bool recall_preference(struct engine *engine, const struct saved *saved)
{
	char id[DISK_ID_SIZE] = "";

	if (saved->size >= sizeof(id))
		return false;
	memcpy(id, saved->bytes, saved->size);
	preference_set(engine, saved->uuid, id);
	return true;
}

static void recall_known_nodes(struct engine *engine, const struct saved *saved)
{
	size_t count = saved->count < VIEW_NODES_MAX ? saved->count : VIEW_NODES_MAX;

	peers_recall_known(engine, saved->numbers, count);
	membership_recall_nodes(engine->membership, saved->numbers, count);
}

bool engine_recall(struct engine *engine, const struct saved *saved)
{
	const char *uuid = saved->uuid;

	if (saved_is_empty(saved))
		return true;
	switch (saved->kind) {
	case SAVED_ATTACHED:
		peers_recall(engine, uuid, saved->numbers, saved->count);
		break;
	case SAVED_UNATTENDED:
		reconciler_recall_unattended(engine, uuid, saved->numbers, saved->count);
		break;
	case SAVED_ONE_LEG:
		if (saved->count)
			oneleg_recall(engine, uuid, saved->value, saved->numbers, saved->count);
		break;
	case SAVED_LIVE:
		livetable_recall(engine, uuid, saved->value);
		break;
	case SAVED_LABELLED_TABLE:
		livetable_recall_labelled(engine, uuid);
		break;
	case SAVED_DROPPED:
		return livetable_recall_dropped(engine, saved);
	case SAVED_ERROR:
		livetable_recall_error(engine, uuid);
		break;
	case SAVED_SUSPENDED:
		outdated_recall_suspended(engine, uuid, saved->numbers[0], saved->count > 1);
		break;
	case SAVED_INTERRUPTED:
		interrupted_recall(engine, uuid);
		break;
	case SAVED_KNOWN_NODES:
		recall_known_nodes(engine, saved);
		break;
	case SAVED_LEGS:
		return legs_recall(engine, uuid, saved->bytes, saved->size);
	case SAVED_COMPARISON:
		return recall_comparison(engine, saved);
	case SAVED_DEVICES:
		return recall_devices(engine, saved);
	case SAVED_DISK_SET:
		return recall_disk_set(engine, saved);
	/* These two note by themselves that they cannot be decoded. */
	case SAVED_GENERATIONS:
		identity_recall_generations(engine, uuid, saved->bytes, saved->size);
		break;
	case SAVED_WITNESS:
		identity_recall_witness(engine, saved->bytes, saved->size);
		break;
	case SAVED_PREFERENCE:
		return recall_preference(engine, saved);
	case SAVED_FENCINGS:
		fenced_recall(engine, saved);
		break;
	case SAVED_FENCING_NODES:
		fencing_setting_recall(engine, saved);
		break;
	case SAVED_HEARD:
		split_brain_recall(engine, saved);
		break;
	case SAVED_SERVING_RING:
		engine->serving_ring = saved->value;
		break;
	case SAVED_UP_TO_DATE_RING:
		identity_recall_up_to_date_ring(engine, saved->value);
		break;
	/* These are not the engine's. */
	case SAVED_RECONNECTING:
	case SAVED_LABEL:
	case SAVED_SEEN_DISKS:
	case SAVED_OUTAGES:
	case SAVED_KINDS:
		break;
	}
	return true;
}
