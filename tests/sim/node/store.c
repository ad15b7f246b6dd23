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
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/legs_look.h"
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

static void port_keep_legs(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct daemon *daemon = context;
	uint32_t index = legs_look_index_of(daemon, uuid);

	daemon->node->heard_legs[index] = daemon->to_store.legs[index] =
		copy_file(daemon, bytes, size);
	daemon->node->kernel->legs_entries[index] = daemon->to_store.legs[index];
	save_record(daemon);
}

static void port_keep_disk_set(void *context, const char *uuid, const struct disk_set *set)
{
	struct daemon *daemon = context;
	struct arena *arena = &daemon->world->arena;
	uint32_t index = legs_look_index_of(daemon, uuid);
	struct disk_set *copy = arena_copy(arena, set, sizeof(*set));

	TRACE(daemon->world, daemon->node->id, "clogd keeps disk set %llu of %s: %zu identities",
	      (unsigned long long)set->generation, uuid, set->id_count);
	if (set->id_count)
		copy->ids = arena_copy(arena, set->ids, set->id_count * sizeof(*set->ids));
	daemon->node->kernel->disk_sets[index] = daemon->to_store.disk_sets[index] = copy;
	save_record(daemon);
}

static void port_keep_witness(void *context, const void *bytes, size_t size)
{
	struct daemon *daemon = context;

	daemon->to_store.witness = copy_file(daemon, bytes, size);
	(void)store_retry(daemon);
}

static void port_keep_generations(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct daemon *daemon = context;
	uint32_t index = legs_look_index_of(daemon, uuid);

	daemon->node->kernel->generations[index] = daemon->to_store.generations[index] =
		copy_file(daemon, bytes, size);
	save_record(daemon);
}

void store_add_ports(struct engine_ports *ports)
{
	ports->keep_legs = port_keep_legs;
	ports->keep_disk_set = port_keep_disk_set;
	ports->keep_witness = port_keep_witness;
	ports->keep_generations = port_keep_generations;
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
	if (legs->size)
		engine_recall_legs(daemon->engine, uuid, legs->bytes, legs->size);
	if (kernel->legs_entries[index].size && kernel->legs_entries[index].bytes != legs->bytes) {
		*legs = kernel->legs_entries[index];
		engine_recall_legs(daemon->engine, uuid, legs->bytes, legs->size);
	}
	kernel->legs_entries[index] = *legs;
	if (kernel->generations[index].size)
		*generations = kernel->generations[index];
	if (generations->size)
		engine_recall_generations(daemon->engine, uuid, generations->bytes,
					  generations->size);
	if (!kernel->disk_sets[index])
		kernel->disk_sets[index] = store->disk_sets[index];
	daemon->to_store.disk_sets[index] = kernel->disk_sets[index];
	if (kernel->disk_sets[index])
		engine_recall_disk_set(daemon->engine, uuid, kernel->disk_sets[index]);
}

void store_recall(struct daemon *daemon)
{
	const struct store *store = &daemon->node->store;

	daemon->to_store = *store;
	for (uint32_t i = 0; i < daemon->world->settings.mirror_count; i++) {
		struct mirror *mirror = daemon->world->mirrors[i];

		recall_mirror(daemon, i);
		if (daemon->node->used_devices[i].id)
			engine_recall_devices(daemon->engine, mirror->uuid,
					      daemon->node->used_devices[i].id,
					      daemon->node->used_devices[i].changeovers);
		if (daemon->node->has_unsaved || daemon->leaves_legs_alone)
			mirror->may_trust_only_first_leg = true;
		if (daemon->node->has_unsaved && mirror->labels)
			mirror->labels->unsaved |= NODE_BIT(daemon->node->id);
		/* Where quorums need not share a node, one that has only heard of a change later is as good as one that has not. */
		if (daemon->node->has_unsaved &&
		    (daemon->world->settings.quorum_device || daemon->world->settings.two_node))
			daemon->node->heard_legs[i] = daemon->to_store.legs[i];
	}
	if (store->witness.size)
		engine_recall_witness(daemon->engine, store->witness.bytes, store->witness.size);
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
	return (!saved->size ||
		entry.configured_id ==
			decode_entry(&daemon->to_store.legs[mirror]).configured_id) &&
	       entry.layout.places[0] == layout->places[0] &&
	       (legs_log_lacks_marks(&entry) || !layout->log_in_memory);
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
	node->met_count = 0;
	node->fencings.count = 0;
	memset(node->kept_comparisons, 0, sizeof(node->kept_comparisons));
	memset(node->used_devices, 0, sizeof(node->used_devices));
}

void store_share_generations(struct daemon *daemon, const char *uuid)
{
	const struct label_record *record =
		daemon->node->kernel->label_records[legs_look_index_of(daemon, uuid)];
	struct label_generations generations;

	if (!record)
		return;
	generations = label_generations_of(record);
	engine_learn_generations(daemon->engine, daemon_now_ms(daemon), uuid, &generations);
}
