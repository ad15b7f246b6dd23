/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clogctl needs the legs and disks at once, so these are also published in /run/clogd. */
#include "daemons/clogd/runtime/links/saved_link.h"

#include "daemons/clogd/control/verified.h"
#include "daemons/clogd/runtime/links/disk_names.h"
#include "daemons/clogd/runtime/links/labels.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/clogd/store/run_state.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"

/* --- saving --- */

void saved_link_save_outages(struct runtime *runtime, const char *uuid)
{
	struct bytes_buffer buffer = {0};

	outages_encode(&runtime->outages, uuid, &buffer);
	leg_saves_add(runtime->leg_saves, SAVED_OUTAGES, uuid, buffer.data, buffer.size);
	bytes_free(&buffer);
}

static void follow_legs(struct runtime *runtime, const struct saved *saved)
{
	const struct legs_entry former = own_records_find(&runtime->records, saved->uuid)->entry;

	(void)own_records_take(&runtime->records, saved);
	disk_names_report_change(uuidmap_find(&runtime->leg_devices, saved->uuid), &former,
				 &own_records_find(&runtime->records, saved->uuid)->entry);
	run_files_store(&runtime->run_files, saved);
}

static uint32_t devices_id_of(const struct runtime *runtime, const char *uuid)
{
	return own_records_find(&runtime->records, uuid)->disks.shape.devices_id;
}

static void follow_disks(struct runtime *runtime, const struct saved *saved)
{
	uint32_t former_id = devices_id_of(runtime, saved->uuid);

	(void)own_records_take(&runtime->records, saved);
	run_files_store(&runtime->run_files, saved);
	/* Under another device-set number, a place may be another disk's. */
	if (!former_id || former_id == devices_id_of(runtime, saved->uuid))
		return;
	for (size_t place = 0; place < DISK_PLACES; place++)
		outages_drop(&runtime->outages, saved->uuid, place);
	saved_link_save_outages(runtime, saved->uuid);
}

void saved_link_save(void *context, const struct saved *saved)
{
	struct runtime *runtime = context;
	const char *uuid = saved->uuid;

	if (saved->kind == SAVED_LEGS)
		follow_legs(runtime, saved);
	else if (saved->kind == SAVED_DISK_SET)
		follow_disks(runtime, saved);
	if (saved_files[saved->kind].place == SAVED_IN_LEGS)
		leg_saves_add(runtime->leg_saves, saved->kind, uuid ? uuid : LEGS_FILE_NODE,
			      saved->bytes, saved->size);
	else
		run_files_store(&runtime->run_files, saved);
}

/* --- recalling --- */

static void take_record(struct runtime *runtime, const struct saved *saved)
{
	struct disk_set former = {0};
	uint32_t node;

	if (!own_records_take(&runtime->records, saved))
		return;
	run_files_store(&runtime->run_files, saved);
	if (saved->kind == SAVED_DISK_SET && disk_set_file_load_former(saved->uuid, &former, &node))
		own_records_recall_former(&runtime->records, saved->uuid, &former);
	disk_set_free(&former);
}

/* What is published comes before the engine, which may save a later version at once. */
static bool take(void *context, const struct saved *saved)
{
	struct runtime *runtime = context;

	if (saved->kind == SAVED_LEGS || saved->kind == SAVED_DISK_SET)
		take_record(runtime, saved);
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
	struct disk_set set = {0};

	if (!devices_id_of(runtime, table->uuid) && label_file_load(table->uuid, &record)) {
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
