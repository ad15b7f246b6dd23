/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper and clogctl need the legs and disks at once, so these are also published in /run/clogd. */
#include "daemons/clogd/runtime/links/saved_link.h"

#include <string.h>

#include "daemons/clogd/control/verified.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/links/disk_names.h"
#include "daemons/clogd/runtime/links/labels.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/clogd/store/run_state.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/paths.h"

static void publish_disk_set(const struct saved *saved)
{
	int error = disk_set_file_publish(saved->uuid, saved->bytes, saved->size);

	if (error)
		log_warning("%s: cannot write the identities of its disks to %s, so disks that get "
			    "other names are not found: %s",
			    saved->uuid, PROCESS_RUN_DIR, strerror(-error));
}

/* False: it is damaged. */
static bool read_shape(const struct saved *saved, struct mirror_shape *shape)
{
	struct disk_set set;
	uint32_t node;
	bool is_intact = disk_set_load(saved->bytes, saved->size, &set, &node);

	*shape = set.shape;
	disk_set_free(&set);
	return is_intact;
}

/* --- saving --- */

void saved_link_save_outages(struct runtime *runtime, const char *uuid)
{
	struct bytes_buffer buffer = {0};

	outages_encode(&runtime->outages, uuid, &buffer);
	leg_saves_add(runtime->leg_saves, SAVED_OUTAGES, uuid, buffer.data, buffer.size);
	bytes_free(&buffer);
}

/* Under another device-set number, a place may be another disk's. */
static void forget_former_outages(struct runtime *runtime, const char *uuid, uint32_t devices_id)
{
	struct disk_set former;
	uint32_t node;

	if (disk_set_file_load(uuid, &former, &node) && former.shape.devices_id != devices_id) {
		for (size_t place = 0; place < DISK_PLACES; place++)
			outages_drop(&runtime->outages, uuid, place);
		saved_link_save_outages(runtime, uuid);
	}
	disk_set_free(&former);
}

void saved_link_save(void *context, const struct saved *saved)
{
	struct runtime *runtime = context;
	const char *uuid = saved->uuid;
	struct mirror_shape shape;

	if (saved->kind == SAVED_LEGS) {
		disk_names_report_change(uuidmap_find(&runtime->leg_devices, uuid), saved->bytes,
					 saved->size);
		labels_publish_entry(uuid, saved->bytes, saved->size);
	} else if (saved->kind == SAVED_DISK_SET) {
		(void)read_shape(saved, &shape);
		forget_former_outages(runtime, uuid, shape.devices_id);
		publish_disk_set(saved);
	}
	if (saved_files[saved->kind].place == SAVED_IN_LEGS)
		leg_saves_add(runtime->leg_saves, saved->kind, uuid ? uuid : LEGS_FILE_NODE,
			      saved->bytes, saved->size);
	else
		(void)run_state_store(*saved);
}

/* --- recalling --- */

/* What is published comes before the engine, which may save a later version at once. */
static bool take(void *context, const struct saved *saved)
{
	struct runtime *runtime = context;
	struct mirror_shape shape;
	struct legs_entry entry;

	if (saved->kind == SAVED_LEGS && legs_entry_load(saved->bytes, saved->size, &entry))
		labels_publish_entry(saved->uuid, saved->bytes, saved->size);
	else if (saved->kind == SAVED_DISK_SET && read_shape(saved, &shape))
		publish_disk_set(saved);
	else if (saved->kind == SAVED_LABEL)
		labels_recall_record(saved);
	else if (saved->kind == SAVED_SEEN_DISKS)
		disk_set_file_publish_seen(saved->uuid, saved->bytes, saved->size);
	else if (saved->kind == SAVED_OUTAGES)
		outages_decode(&runtime->outages, saved->uuid, saved->bytes, saved->size);
	return engine_recall(runtime->engine, saved);
}

static void take_bytes(struct runtime *runtime, struct saved saved, struct bytes_buffer *buffer)
{
	saved.bytes = buffer->data;
	saved.size = buffer->size;
	(void)take(runtime, &saved);
	bytes_free(buffer);
}

/*
 * A labelled mirror cannot change its legs without its disk set, which "clogctl up" provides. If the saved one is lost while
 * the mirror runs, the copy of its label in /run still has it.
 */
static bool take_disks_of_table(void *context, const struct saved *table)
{
	struct runtime *runtime = context;
	struct bytes_buffer buffer = {0};
	struct label_record record;
	struct disk_set set;
	uint32_t node;

	if (!disk_set_file_load(table->uuid, &set, &node) &&
	    label_file_load(table->uuid, &record)) {
		label_record_get_set(&record, &set);
		disk_set_save(&set, group_node(runtime->group), &buffer);
		take_bytes(runtime, (struct saved){SAVED_DISK_SET, .uuid = table->uuid}, &buffer);
	}
	disk_set_free(&set);
	return true;
}

static void take_comparison(void *runtime, const char *uuid, const struct comparison *comparison)
{
	struct bytes_buffer buffer = {0};

	comparison_encode(comparison, &buffer);
	take_bytes(runtime, (struct saved){SAVED_COMPARISON, .uuid = uuid}, &buffer);
}

void saved_link_recall(struct runtime *runtime)
{
	leg_saves_load_index(runtime->leg_saves);
	label_file_withdraw_entries();
	disk_set_file_withdraw_all();
	for (enum saved_kind kind = 0; kind < SAVED_KINDS; kind++) {
		if (saved_files[kind].place == SAVED_IN_LEGS)
			leg_saves_recall(runtime->leg_saves, kind, runtime, take);
		else
			run_state_load(kind, runtime, take);
		if (kind == SAVED_LABEL)
			labels_recall_published(runtime);
		if (kind == SAVED_DISK_SET)
			run_state_load(SAVED_LIVE, runtime, take_disks_of_table);
	}
	verified_load(runtime, take_comparison);
}
