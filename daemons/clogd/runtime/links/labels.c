/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/labels.h"

#include <stdio.h>
#include <string.h>

#include "cluster/state/label/label_generations.h"
#include "common/memory.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/links/preferences.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_list.h"

/* What has been published since the node booted is at least as new. */
void labels_recall_record(const struct saved *saved)
{
	struct label_record record;

	if (!label_file_load(saved->uuid, &record) && saved->size == LABEL_BLOCK_BYTES &&
	    label_record_decode(saved->bytes, &record) == LABEL_VALID)
		(void)label_file_store(&record);
}

static void follow_options(struct runtime *runtime, const struct label_record *record)
{
	engine_spread_reads(runtime->engine, runtime_now_ms(runtime), record->uuid,
			    label_has_option(record, LABELLED_SPREAD_READS));
}

static void recall_published(void *runtime, const struct label_record *record)
{
	log_set_name(record->uuid, record->name);
	follow_options(runtime, record);
}

void labels_recall_published(struct runtime *runtime)
{
	(void)label_file_list(runtime, recall_published);
}

static void learn(struct runtime *runtime, const struct label_record *record, bool is_proof)
{
	struct disk_set set;

	label_record_get_set(record, &set);
	engine_learn_label(runtime->engine, runtime_now_ms(runtime), record->uuid, &set,
			   record->entry.epoch ? &record->entry : NULL, is_proof);
	disk_set_free(&set);
	runtime_after_input(runtime);
}

void labels_catch_up(struct runtime *runtime, const char *uuid)
{
	struct label_record record;

	if (label_file_load(uuid, &record))
		learn(runtime, &record, false);
}

static void follow_record(struct runtime *runtime, const struct label_record *record)
{
	struct label_generations generations = label_generations_of(record);

	engine_learn_generations(runtime->engine, runtime_now_ms(runtime), record->uuid,
				 &generations);
	follow_options(runtime, record);
}

void labels_helper_ended(struct runtime *runtime, const char *uuid)
{
	struct label_record record;

	if (label_file_load(uuid, &record))
		follow_record(runtime, &record);
}

static void keep(struct runtime *runtime, const char *uuid, const struct label_record *record)
{
	uint8_t block[LABEL_BLOCK_BYTES] = {0};

	if (record) {
		label_record_encode(record, block);
	} else {
		preferences_forget(runtime, uuid);
		leg_saves_add(runtime->leg_saves, SAVED_SEEN_DISKS, uuid, block, 0);
		disk_set_file_publish_seen(uuid, NULL, 0);
	}
	leg_saves_add(runtime->leg_saves, SAVED_LABEL, uuid, block, record ? sizeof(block) : 0);
	if (record && runtime->engine) {
		follow_record(runtime, record);
		runtime_after_input(runtime);
	}
}

static void answer(struct runtime *runtime, uint64_t call, enum ctl_status status, const char *text)
{
	ctl_server_answer(runtime->ctl, call, status, memory_string(text));
}

void labels_verb(struct runtime *runtime, uint64_t call, const char *words)
{
	bool is_trusted = strncmp(words, "trust ", strlen("trust ")) == 0;
	bool is_proof = is_trusted || strncmp(words, "prove ", strlen("prove ")) == 0;
	bool teaches = is_proof || strncmp(words, "learn ", strlen("learn ")) == 0;
	const char *uuid = words + strcspn(words, " ");
	struct label_record record;
	bool is_known;

	if ((!teaches && strncmp(words, "keep ", strlen("keep ")) != 0) || !*++uuid ||
	    strlen(uuid) >= ULOG_UUID_SIZE) {
		answer(runtime, call, CTL_USAGE,
		       "label: keep, learn, prove or trust, and a uuid are required\n");
		return;
	}
	is_known = label_file_load(uuid, &record);
	log_set_name(uuid, is_known ? record.name : NULL);
	if (teaches && (!is_known || !runtime->engine)) {
		answer(runtime, call, CTL_ATTENTION,
		       is_known ? "clogd waits for Corosync\n" : "no label has this uuid\n");
		return;
	}
	if (is_trusted)
		engine_trust_labels(runtime->engine, uuid);
	if (teaches)
		learn(runtime, &record, is_proof);
	else
		keep(runtime, uuid, is_known ? &record : NULL);
	answer(runtime, call, CTL_FINE, "");
}
