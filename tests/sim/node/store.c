/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/node/store.h"

#include <string.h>

#include "cluster/state/label/label_generations.h"
#include "cluster/state/record/mirror_record.h"
#include "tests/sim/checks/check.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/node/standby.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

bool store_retry(struct daemon *daemon)
{
	if (!daemon->node->is_store_full && daemon->engine) {
		daemon->node->store = daemon->to_store;
		daemon->node->has_unsaved = false;
	}
	return !daemon->node->is_store_full;
}

static struct store_file copy_file(struct daemon *daemon, const void *bytes, size_t size)
{
	return (struct store_file){size ? arena_copy(&daemon->world->arena, bytes, size) : NULL,
				   size};
}

/* As store/leg_saves.h says. */
static void save_record(struct daemon *daemon)
{
	daemon->node->has_unsaved = !store_retry(daemon);
	if (daemon->node->has_unsaved)
		daemon->node->store.witness = copy_file(daemon, "", 1);
}

static void save_legs(struct daemon *daemon, uint32_t index, const struct saved *saved)
{
	daemon->node->heard_legs[index] = daemon->to_store.legs[index] =
		copy_file(daemon, saved->bytes, saved->size);
	daemon->node->kernel->legs_entries[index] = daemon->to_store.legs[index];
	save_record(daemon);
}

static void save_disk_set(struct daemon *daemon, uint32_t index, const struct saved *saved)
{
	struct arena *arena = &daemon->world->arena;
	struct disk_set *copy;
	struct disk_set set;
	uint32_t node;

	if (!disk_set_load(saved->bytes, saved->size, &set, &node))
		check_fail(daemon->world, "a disk set is saved that cannot be loaded");
	TRACE(daemon->world, daemon->node->id, "clogd keeps disk set %llu of %s: %zu identities",
	      (unsigned long long)set.generation, saved->uuid, set.id_count);
	copy = arena_copy(arena, &set, sizeof(set));
	copy->ids =
		set.id_count ? arena_copy(arena, set.ids, set.id_count * sizeof(*set.ids)) : NULL;
	disk_set_free(&set);
	daemon->node->kernel->disk_sets[index] = daemon->to_store.disk_sets[index] = copy;
	save_record(daemon);
}

static struct saved *find_item(struct node *node, enum saved_kind kind, uint32_t index)
{
	bool lasts =
		(kind >= SAVED_KNOWN_NODES && kind < SAVED_HEARD) || kind == SAVED_FENCING_NODES;

	return &(lasts ? &node->saved : &node->kernel->saved)->of[kind][index];
}

static void save_item(struct daemon *daemon, uint32_t index, const struct saved *saved)
{
	struct saved *item = find_item(daemon->node, saved->kind, index);

	if (saved->kind == SAVED_ONE_LEG)
		TRACE(daemon->world, daemon->node->id,
		      "clogd keeps %zu regions on one leg, luid %llx", saved->count,
		      (unsigned long long)saved->value);
	*item = *saved;
	item->uuid = saved->uuid ? daemon->world->mirrors[index]->uuid : NULL;
	item->numbers = copy_file(daemon, saved->numbers, saved->count * sizeof(uint32_t)).bytes;
	item->bytes = copy_file(daemon, saved->bytes, saved->size).bytes;
}

void store_save(void *context, const struct saved *saved)
{
	struct daemon *daemon = context;
	uint32_t index = saved->uuid ? world_mirror(daemon->world, saved->uuid)->index : 0;

	switch (saved->kind) {
	case SAVED_LEGS:
		save_legs(daemon, index, saved);
		break;
	case SAVED_DISK_SET:
		save_disk_set(daemon, index, saved);
		break;
	case SAVED_GENERATIONS:
		daemon->node->kernel->generations[index] = daemon->to_store.generations[index] =
			copy_file(daemon, saved->bytes, saved->size);
		save_record(daemon);
		break;
	case SAVED_WITNESS:
		daemon->to_store.witness = copy_file(daemon, saved->bytes, saved->size);
		(void)store_retry(daemon);
		break;
	case SAVED_INTERRUPTED:
		standby_forget(daemon, saved->uuid);
		break;
	default:
		save_item(daemon, index, saved);
	}
}

struct fencings store_fencings(const struct node *node)
{
	const struct saved *saved = &node->saved.of[SAVED_FENCINGS][0];

	return fencings_decode(saved->numbers, saved->count);
}

void store_forget_fencings(struct node *node)
{
	node->saved.of[SAVED_FENCINGS][0].count = 0;
}

static void recall_file(struct daemon *daemon, enum saved_kind kind, const char *uuid,
			struct store_file file)
{
	if (file.size)
		(void)engine_recall(daemon->engine, &(struct saved){kind, uuid, .bytes = file.bytes,
								    .size = file.size});
}

static void recall_disk_set(struct daemon *daemon, const char *uuid, const struct disk_set *set)
{
	struct bytes_buffer buffer = {0};

	disk_set_save(set, daemon->node->id, &buffer);
	recall_file(daemon, SAVED_DISK_SET, uuid, (struct store_file){buffer.data, buffer.size});
	bytes_free(&buffer);
}

static void recall_items(struct daemon *daemon, enum saved_kind first, enum saved_kind end)
{
	for (enum saved_kind kind = first; kind < end; kind++)
		for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
			const struct saved item = *find_item(daemon->node, kind, i);

			if (!saved_is_empty(&item))
				(void)engine_recall(daemon->engine, &item);
		}
}

/* As leg_saves_recall(): what the last daemon could not save is in /run, unless the node has been rebooted. */
static void recall_mirror(struct daemon *daemon, uint32_t index)
{
	const struct store *store = &daemon->node->store;
	struct kernel *kernel = daemon->node->kernel;
	const char *uuid = daemon->world->mirrors[index]->uuid;
	struct store_file *legs = &daemon->to_store.legs[index];
	struct store_file *generations = &daemon->to_store.generations[index];

	if (!kernel->label_records[index])
		kernel->label_records[index] = store->labels[index];
	recall_file(daemon, SAVED_LEGS, uuid, *legs);
	if (kernel->legs_entries[index].size && kernel->legs_entries[index].bytes != legs->bytes) {
		*legs = kernel->legs_entries[index];
		recall_file(daemon, SAVED_LEGS, uuid, *legs);
	}
	kernel->legs_entries[index] = *legs;
	if (kernel->generations[index].size)
		*generations = kernel->generations[index];
	recall_file(daemon, SAVED_GENERATIONS, uuid, *generations);
	if (!kernel->disk_sets[index])
		kernel->disk_sets[index] = store->disk_sets[index];
	daemon->to_store.disk_sets[index] = kernel->disk_sets[index];
	if (kernel->disk_sets[index])
		recall_disk_set(daemon, uuid, kernel->disk_sets[index]);
}

/* Before the run, all nodes have used the mirrors that were adopted then. */
static void note_former_use(struct daemon *daemon)
{
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		const struct mirror *mirror = daemon->world->mirrors[i];
		uint8_t bytes[SAVED_DEVICES_BYTES];

		saved_devices_encode((struct saved_devices){.devices_id = mirror->devices_id},
				     bytes);
		save_item(daemon, i,
			  &(struct saved){SAVED_DEVICES, mirror->uuid, .bytes = bytes,
					  .size = sizeof(bytes)});
	}
}

void store_recall(struct daemon *daemon)
{
	const struct store *store = &daemon->node->store;

	if (daemon->world->settings.origin == ORIGIN_ADOPTED && daemon->node->daemon_epochs == 1)
		note_former_use(daemon);
	daemon->to_store = *store;
	recall_items(daemon, 0, SAVED_LEGS);
	standby_recall(daemon);
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		struct mirror *mirror = daemon->world->mirrors[i];

		recall_mirror(daemon, i);
		if (daemon->node->has_unsaved || daemon->is_switched_off)
			mirror->may_trust_only_first_leg = true;
		if (daemon->node->has_unsaved && mirror->labels)
			mirror->labels->unsaved |= NODE_BIT(daemon->node->id);
		/* Where quorums need not share a node, one that has only heard of a change later is as good as one that has not. */
		if (daemon->node->has_unsaved &&
		    (daemon->world->settings.quorum_device || daemon->world->settings.two_node))
			daemon->node->heard_legs[i] = daemon->to_store.legs[i];
	}
	recall_items(daemon, SAVED_LEGS, SAVED_WITNESS);
	recall_file(daemon, SAVED_WITNESS, NULL, store->witness);
	recall_items(daemon, SAVED_WITNESS, SAVED_KINDS);
}

static struct legs_entry decode_entry(const struct store_file *file)
{
	struct legs_entry entry = {0};
	struct bytes_reader reader;

	if (file->size) {
		bytes_reader_init(&reader, file->bytes, file->size);
		legs_entry_decode(&reader, &entry);
	}
	return entry;
}

bool store_allows(struct daemon *daemon, uint32_t mirror, const struct legs_layout *layout)
{
	const struct store_file *saved = &daemon->node->store.legs[mirror];
	struct legs_entry entry;

	if (store_retry(daemon) || saved->bytes == daemon->to_store.legs[mirror].bytes)
		return true;
	entry = decode_entry(saved);
	return legs_entry_covers(&entry, decode_entry(&daemon->to_store.legs[mirror]).configured_id,
				 layout);
}

struct legs_entry store_heard_entry(const struct node *node, uint32_t mirror)
{
	return decode_entry(&node->heard_legs[mirror]);
}

struct legs_entry store_published_entry(const struct node *node, uint32_t mirror)
{
	return decode_entry(&node->kernel->legs_entries[mirror]);
}

void store_keep_label(struct daemon *daemon, uint32_t mirror, const struct label_record *record)
{
	daemon->to_store.labels[mirror] = record;
	(void)store_retry(daemon);
}

void store_lose(struct node *node)
{
	TRACE(node->world, node->id, "/var/lib/clogd is lost");
	node->store = (struct store){0};
	node->has_unsaved = false;
	node->saved = (struct store_items){0};
}

void store_share_generations(struct daemon *daemon, const char *uuid)
{
	const struct label_record *record =
		daemon->node->kernel->label_records[world_mirror(daemon->world, uuid)->index];
	struct label_generations generations;

	if (!record)
		return;
	generations = label_generations_of(record);
	engine_learn_generations(daemon->engine, daemon_now_ms(daemon), uuid, &generations);
}
