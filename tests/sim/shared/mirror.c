/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/shared/mirror.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "common/text_append.h"
#include "module/target/questions.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/world.h"

#define CONFIGURED_ID 1

/* The disk whose log area a mirror has at first. No leg is ever on the stranger, so its log area can be a device by itself. */
static uint8_t first_log(const struct world *world)
{
	static const uint8_t disks[] = {[ORIGIN_KEPT_DATA] = 1, [ORIGIN_ADOPTED] = LEG_STRANGER};

	return disks[world->settings.origin];
}

static struct definition *first_definition(const struct mirror *mirror)
{
	struct definition *first = arena_new(&mirror->world->arena, sizeof(*first));

	first->devices_id = mirror->devices_id;
	first->count = (uint8_t)(mirror->legs.count + mirror->legs.spares);
	first->spares = (uint8_t)mirror->legs.spares;
	memset(first->disks, SAN_NONE, sizeof(first->disks));
	/* The agent's tables have a further disk in the place behind the last: legs_device(). */
	for (int place = 0; place < first->count + !mirror->world->settings.replaces_legs; place++)
		first->disks[place] = (uint8_t)place;
	if (mirror->labels && mirror->world->settings.origin != ORIGIN_ADOPTED)
		first->disks[LEGS_LOG_PLACE] = SAN_STAND_IN;
	else if (mirror->log_disk)
		first->disks[LEGS_LOG_PLACE] = SAN_LOG + first_log(mirror->world);
	return first;
}

struct mirror *mirror_new(struct world *world, uint32_t index)
{
	struct mirror *mirror = arena_new(&world->arena, sizeof(*mirror));
	bool replaces;

	mirror->world = world;
	mirror->index = index;
	mirror->settings = world->settings.mirrors[index];
	mirror->region_count = mirror->settings.region_count;
	mirror->sync_now = mirror->settings.sync;
	snprintf(mirror->uuid, sizeof(mirror->uuid), "LVM-lv%u", index);
	replaces = world->settings.fault_weights[FAULT_REPLACE] > 0;
	/* A kernel that does not handle errors writes on when its marks are refused. */
	if (replaces && mirror->settings.handle_errors)
		mirror->devices_id = mirror->recorded_id = 1;
	/* A log without a number does not say whose it is: a table with nosync that is used late makes it forget what is dirty. */
	if (!replaces && mirror->settings.sync == LOG_SYNC_NONE &&
	    mirror->settings.type == LOG_TYPE_DISK)
		mirror->devices_id = mirror->recorded_id = 1;
	if (world->settings.replaces_legs)
		mirror->devices_id = mirror->recorded_id = CONFIGURED_ID;
	if (world->settings.has_labels) {
		mirror->labels = arena_new(&world->arena, sizeof(*mirror->labels));
		mirror->sync_now = LOG_SYNC_DEFAULT;
		if (world->settings.origin == ORIGIN_ADOPTED)
			mirror->labels->creation = CREATION_FINISHED;
	}
	legs_init(&mirror->legs, world, mirror->settings.leg_count,
		  mirror->settings.sync == LOG_SYNC_NONE);
	/* What a first leg has behind the mirror's end. */
	for (uint32_t block = mirror->region_count * BLOCKS_PER_REGION;
	     world->settings.has_thin_disks && block < BLOCKS_MAX; block++)
		mirror->legs.content[0][block] = mirror->legs.stable[0][block] = LEG_GARBAGE;
	if (mirror->settings.type == LOG_TYPE_DISK)
		mirror->log_disk = mirror->logs[first_log(world)] =
			disk_new(world, mirror, DISK_FIRST_MINOR + index);
	mirror->definition = mirror->definitions = first_definition(mirror);
	mirror->exchanged = SAN_NONE;
	san_init(&mirror->san, mirror);
	mirror->legs.san = &mirror->san;
	if (world->settings.begins_on_one_leg)
		mirror_put_log_on_one_leg(mirror, first_log(world));
	return mirror;
}

void mirror_resize(struct mirror *mirror, uint32_t region_count)
{
	TRACE(mirror->world, 0, "%s %s to %u regions", mirror->uuid,
	      region_count > mirror->region_count ? "grows" : "shrinks", region_count);
	for (uint32_t block = mirror->region_count * BLOCKS_PER_REGION;
	     block < region_count * BLOCKS_PER_REGION; block++) {
		mirror->blocks[block].acked = mirror->blocks[block].synced = 0;
		mirror->blocks[block].is_added = true;
	}
	mirror->has_shrunk = mirror->has_shrunk || region_count < mirror->region_count;
	mirror->region_count = region_count;
}

void mirror_replace_log(struct mirror *mirror)
{
	struct disk *former = mirror->log_disk;

	mirror->log_disk = mirror->logs[0] =
		disk_new(mirror->world, mirror, former->minor + MIRRORS_MAX);
	mirror->log_disk->former = former;
	for (uint32_t node = 1; node <= NODES_MAX; node++)
		mirror->san.numbers[node][SAN_LOG] = mirror->log_disk->minor;
	mirror->sync_now = LOG_SYNC_FORCE;
}

void mirror_replace_leg(struct mirror *mirror)
{
	uint32_t device = legs_device(&mirror->legs, mirror->legs.count - 1, ++mirror->devices_id);

	TRACE(mirror->world, 0, "%s is to have device %u as its last leg", mirror->uuid, device);
	legs_fill(&mirror->legs, device);
}

struct disk *mirror_log(const struct mirror *mirror, uint32_t disk)
{
	return disk >= SAN_LOG && disk < SAN_DISKS ? mirror->logs[disk - SAN_LOG] : NULL;
}

struct disk *mirror_any_log(const struct mirror *mirror, struct random *random)
{
	const struct definition *definition = mirror->definition;
	uint32_t disk;

	if (!definition_has_log_on_legs(definition))
		return mirror->log_disk;
	disk = definition->disks[random_below(random, definition->count)];
	return san_is_member(&mirror->san, disk) ? mirror->logs[disk] : NULL;
}

const struct definition *mirror_definition(const struct mirror *mirror, uint32_t devices_id)
{
	for (const struct definition *at = mirror->definitions; at; at = at->earlier)
		if (at->devices_id == devices_id)
			return at;
	return mirror->definition;
}

static void learn_plain_table(struct mirror *mirror, const struct definition *definition)
{
	struct legs_layout layout = {.devices_id = definition->devices_id,
				     .count = definition->count - definition->spares};

	for (; layout.complete < layout.count; layout.complete++)
		layout.places[layout.complete] = layout.complete;
	(void)legs_learn_layout(&mirror->legs, &layout, definition);
}

const struct definition *mirror_add_definition(struct mirror *mirror, struct definition definition)
{
	definition.earlier = mirror->definitions;
	definition.devices_id = definition.earlier->devices_id + 1;
	mirror->definitions = arena_copy(&mirror->world->arena, &definition, sizeof(definition));
	if (!definition.earlier->earlier)
		learn_plain_table(mirror, definition.earlier);
	learn_plain_table(mirror, mirror->definitions);
	if (definition.disks[LEGS_LOG_PLACE] == SAN_OTHER_LOG && !mirror->logs[1]) {
		mirror->logs[1] = disk_new(mirror->world, mirror, 0);
		san_exchange(&mirror->san, SAN_OTHER_LOG);
	}
	return mirror->definitions;
}

void mirror_put_log_on_one_leg(struct mirror *mirror, uint32_t disk)
{
	const struct definition converted = *mirror->definition;
	struct definition *stored =
		arena_copy(&mirror->world->arena, &converted, sizeof(converted));

	assert(mirror->definition == mirror->definitions && definition_has_log_on_legs(&converted));
	stored->disks[LEGS_LOG_PLACE] = (uint8_t)(SAN_LOG + disk);
	mirror->definition = mirror->definitions = stored;
	mirror->log_disk = mirror->logs[disk];
	mirror->converted = mirror_add_definition(mirror, converted);
}

void mirror_follow(struct mirror *mirror, const struct definition *definition)
{
	if (definition == mirror->definition)
		return;
	TRACE(mirror->world, 0, "%s has the disks of number %u", mirror->uuid,
	      definition->devices_id);
	COUNT(mirror->world, REDEFINED);
	mirror->definition = definition;
	mirror->devices_id = mirror->recorded_id = definition->devices_id;
	if (!definition_has_log_on_legs(definition))
		mirror->log_disk = mirror_log(mirror, definition->disks[LEGS_LOG_PLACE]);
	mirror->legs.count = definition->count - definition->spares;
	mirror->legs.spares = definition->spares;
}

struct table mirror_table(const struct mirror *mirror)
{
	return (struct table){
		.region_count = mirror->region_count,
		.devices_id = mirror->devices_id,
		.sync = mirror->sync_now,
		.definition = mirror->definition,
	};
}

struct san_devices mirror_devices(const struct mirror *mirror, const struct table *table,
				  uint32_t node)
{
	return table->devices ? *table->devices
			      : san_right_devices(&mirror->san, mirror->definition, node);
}

bool mirror_has_own_target(const struct mirror *mirror, uint32_t node)
{
	return mirror->labels && mirror->world->settings.own_target_nodes & NODE_BIT(node);
}

void mirror_constructor(const struct mirror *mirror, const struct table *table, uint32_t node,
			char *out, size_t size)
{
	static const char *const sync_words[] = {
		[LOG_SYNC_DEFAULT] = "", [LOG_SYNC_FORCE] = " sync", [LOG_SYNC_NONE] = " nosync"};
	const struct mirror_settings *settings = &mirror->settings;

	*out = '\0';
	text_append(out, size, "%llu ",
		    (unsigned long long)table->region_count * settings->region_size_sectors);
	if (mirror->log_disk && !(table->layout && table->layout->log_in_memory))
		text_append(out, size, "clustered-disk %u:%u", DISK_MAJOR,
			    mirror_devices(mirror, table, node).numbers[LEGS_LOG_PLACE]);
	else
		text_append(out, size, "clustered-core");
	text_append(out, size, " %u%s%s", settings->region_size_sectors, sync_words[table->sync],
		    settings->block_on_error ? " block_on_error" : "");
	if (mirror->labels)
		text_append(out, size, " " LOGARGS_LABELLED);
	if (table->devices_id)
		text_append(out, size, " devices:%u", table->devices_id);
	if (table->first_leg)
		text_append(out, size, " first:%u", table->first_leg + 1U);
	if (mirror_has_own_target(mirror, node))
		text_append(out, size, " " QUESTIONS_LOG_WORD);
}
