/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/preferences.h"

#include <stdio.h>
#include <string.h>

#include "cluster/state/label/label_verdict.h"
#include "common/memory.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/files/legs_file.h"

/* The file has the disk's identity, because its number changes when other legs are removed. */
static void set(struct runtime *runtime, const char *uuid, const char *id)
{
	leg_saves_add(runtime->leg_saves, SAVED_PREFERENCE, uuid, id, strlen(id));
	engine_prefer_disk(runtime->engine, runtime_now_ms(runtime), uuid, id);
}

void preferences_forget(struct runtime *runtime, const char *uuid)
{
	if (runtime->engine)
		set(runtime, uuid, "");
}

/* Returns why not, or NULL. */
static const char *prefer(struct runtime *runtime, const char *uuid, unsigned int leg)
{
	const struct own_record *own = own_records_find(&runtime->records, uuid);
	struct label_record record;

	if (!runtime->engine)
		return "clogd waits for Corosync\n";
	if (!label_file_load(uuid, &record))
		return "only a labelled mirror can read another leg than its first: see 'clogctl "
		       "adopt'\n";
	if (leg && !runtime->options->replace_legs)
		return "this node has 'replace-legs = off', so clogd cannot change the leg that it "
		       "reads\n";
	if (!label_follow(&record, &own->disks, &own->entry))
		return "its disks are being changed: try again\n";
	if (leg > record.shape.count)
		return "it has no such leg\n";
	if (leg && !*record.members[leg - 1].id)
		return "that disk has neither a label nor a WWID, so clogd could not remember it\n";
	if (!legs_file_works())
		return "clogd cannot save that, because the file system of its state directory is "
		       "full or read-only\n";
	set(runtime, uuid, leg ? record.members[leg - 1].id : "");
	if (leg)
		log_notice("%s: an administrator lets this node prefer leg %u for reading", uuid,
			   leg);
	else
		log_notice("%s: an administrator lets this node prefer no leg for reading", uuid);
	return NULL;
}

void preferences_verb(struct runtime *runtime, uint64_t call, const char *words)
{
	unsigned int leg = 0;
	int length = 0;
	const char *refusal;

	(void)sscanf(words, "%u %n", &leg, &length);
	if (!length || !words[length] || strlen(words + length) >= ULOG_UUID_SIZE) {
		ctl_server_answer(runtime->ctl, call, CTL_USAGE,
				  memory_string("prefer: a number and a uuid are required\n"));
		return;
	}
	refusal = prefer(runtime, words + length, leg);
	ctl_server_answer(runtime->ctl, call, refusal ? CTL_ATTENTION : CTL_FINE,
			  memory_string(refusal ? refusal : ""));
	if (!refusal)
		runtime_after_input(runtime);
}
