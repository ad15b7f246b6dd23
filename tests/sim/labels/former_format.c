/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/labels/former_format.h"

#include <string.h>

#include "common/disklog.h"
#include "common/text_append.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

#define HEADER_BYTES 512

static void rewrite_label(struct label_area *area, const char *log_id)
{
	for (size_t at = LABEL_RING_OFFSET; at < DISKS_AREA_BYTES; at += LABEL_BLOCK_BYTES) {
		struct label_record record;

		if (label_record_decode(area->bytes + at, &record) != LABEL_VALID)
			continue;
		memcpy(record.members[LEGS_LOG_PLACE].id, log_id, DISK_ID_SIZE);
		label_record_encode(&record, area->bytes + at);
	}
	label_decode(area->bytes, &area->label);
	(void)label_add_copy(area->bytes + LABEL_BYTES, &area->label);
}

static void rewrite_files(struct arena *arena, const struct label_record **record,
			  const struct disk_set *set, const char *log_id)
{
	if (*record) {
		struct label_record *copy = arena_copy(arena, *record, sizeof(*copy));

		memcpy(copy->members[LEGS_LOG_PLACE].id, log_id, DISK_ID_SIZE);
		*record = copy;
	}
	for (size_t i = 0; set && i < set->id_count; i++)
		if (set->ids[i].place == LEGS_LOG_PLACE)
			memcpy(set->ids[i].id, log_id, DISK_ID_SIZE);
}

/* Zeroes the bytes of the header that `add` writes. */
static void remove_from_header(struct disk *log, void (*add)(uint8_t *block))
{
	uint8_t added[HEADER_BYTES] = {0};

	add(added);
	for (size_t i = 0; i < sizeof(added); i++)
		if (added[i])
			log->bytes[i] = 0;
}

void former_format_store(struct mirror *mirror, uint32_t disk)
{
	struct world *world = mirror->world;
	uint32_t index = mirror->index;
	char log_id[DISK_ID_SIZE] = "";

	TRACE(world, 0, "%s has its log on disk %u only", mirror->uuid, disk);
	text_append(log_id, sizeof(log_id), "%s" LABEL_LOG_SUFFIX,
		    mirror->labels->areas[disk].label.header.id);
	for (uint32_t other = 0; other < LEG_DEVICES; other++) {
		if (!mirror->labels->areas[other].bytes)
			continue;
		rewrite_label(&mirror->labels->areas[other], log_id);
		if (other != disk)
			disk_erase(mirror->logs[other]);
	}
	remove_from_header(mirror->logs[disk], disklog_set_shows_missed);
	remove_from_header(mirror->logs[disk], disklog_seal);
	for (uint32_t id = 1; id <= world->settings.node_count; id++) {
		struct node *node = world->nodes[id];

		rewrite_files(&world->arena, &node->store.labels[index],
			      node->store.disk_sets[index], log_id);
		if (node->kernel)
			rewrite_files(&world->arena, &node->kernel->label_records[index],
				      node->kernel->disk_sets[index], log_id);
	}
	mirror_put_log_on_one_leg(mirror, disk);
}
