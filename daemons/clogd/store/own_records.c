/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/store/own_records.h"

#include <assert.h>
#include <stdlib.h>

#include "cluster/state/label/label.h"
#include "common/memory.h"

struct item {
	struct own_record record;
	char uuid[ULOG_UUID_SIZE];
};

static struct item *need_item(struct own_records *records, const char *uuid)
{
	struct item *item = uuidmap_find(&records->map, uuid);

	if (!item) {
		item = memory_new(1, sizeof(*item));
		ulog_uuid_copy(item->uuid, uuid);
		uuidmap_add(&records->map, item->uuid, item);
	}
	return item;
}

static void free_item(void *item)
{
	disk_set_free(&((struct item *)item)->record.disks);
	free(item);
}

static void drop_if_empty(struct own_records *records, const struct item *item)
{
	const struct own_record *record = &item->record;

	if (!record->entry.epoch && !record->disks.shape.devices_id && !record->has_preferred)
		free_item(uuidmap_remove(&records->map, item->uuid));
}

static bool take_disks(struct own_record *record, const struct saved *saved)
{
	struct disk_set former = record->disks;
	bool is_intact = disk_set_load(saved->bytes, saved->size, &record->disks, &record->node);

	if (former.shape.devices_id != record->disks.shape.devices_id)
		label_list_disks(&former, &record->former_disks);
	disk_set_free(&former);
	return is_intact;
}

bool own_records_take(struct own_records *records, const struct saved *saved)
{
	struct item *item = need_item(records, saved->uuid);
	struct own_record *record = &item->record;
	bool is_intact;

	if (saved->kind == SAVED_LEGS) {
		is_intact = legs_entry_load(saved->bytes, saved->size, &record->entry);
		if (!is_intact)
			record->entry = (struct legs_entry){0};
	} else {
		assert(saved->kind == SAVED_DISK_SET);
		is_intact = take_disks(record, saved);
	}
	drop_if_empty(records, item);
	return is_intact;
}

void own_records_recall_former(struct own_records *records, const char *uuid,
			       const struct disk_set *former)
{
	struct item *item = uuidmap_find(&records->map, uuid);

	if (item)
		label_list_disks(former, &item->record.former_disks);
}

void own_records_prefer(struct own_records *records, const char *uuid, int place)
{
	struct item *item = need_item(records, uuid);

	item->record.has_preferred = place >= 0;
	item->record.preferred = place >= 0 ? (uint8_t)place : 0;
	drop_if_empty(records, item);
}

const struct own_record *own_records_find(const struct own_records *records, const char *uuid)
{
	static const struct own_record unknown;
	const struct item *item = uuidmap_find(&records->map, uuid);

	return item ? &item->record : &unknown;
}

struct own_record own_records_copy(const struct own_records *records, const char *uuid)
{
	const struct own_record *record = own_records_find(records, uuid);
	struct own_record copy = *record;

	disk_set_copy(&copy.disks, &record->disks);
	return copy;
}

void own_records_free(struct own_records *records)
{
	uuidmap_clear(&records->map, free_item);
}
