/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the real code learns from its node: the files in /run (daemons/shared/files/label_file.h), and the daemon's answers. */
#include <errno.h>
#include <string.h>

#include "cluster/state/label/label_verdict.h"
#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_expected.h"
#include "tests/sim/kernel/kernel.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/daemon.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/users/start.h"
#include "tests/sim/world.h"

/* --- /run --- */

static const struct label_record **own_record(void)
{
	const struct process *process = process_current();

	return &process->node->kernel->label_records[process->mirror->index];
}

/* As the file, it keeps only what the format has room for. */
int label_file_store(const struct label_record *record)
{
	uint8_t block[LABEL_BLOCK_BYTES];
	struct label_record stored;

	label_record_encode(record, block);
	if (label_record_decode(block, &stored) != LABEL_VALID)
		*own_record() = NULL;
	else if (!*own_record() || memcmp(*own_record(), &stored, sizeof(stored)) != 0) /* NOLINT */
		*own_record() =
			arena_copy(&process_current()->world->arena, &stored, sizeof(stored));
	return 0;
}

bool label_file_load(const char *uuid, struct label_record *record)
{
	(void)uuid;
	if (*own_record())
		*record = **own_record();
	return *own_record();
}

bool label_file_list(void *context, void (*take)(void *context, const struct label_record *record))
{
	if (*own_record())
		take(context, *own_record());
	return true;
}

/* Only the status, and the unit that starts mirrors at boot, read what these functions note. */
bool label_file_is_down(const char *uuid)
{
	(void)uuid;
	return false;
}

void label_file_set_down(const char *uuid, bool is_down)
{
	(void)uuid;
	(void)is_down;
}

void labelled_expected_note_attempt(const struct labelled_mirror *mirror, const char *failure)
{
	(void)mirror;
	(void)failure;
}

void labelled_expected_dismiss(const char *word)
{
	(void)word;
}

bool disk_set_file_load(const char *uuid, struct disk_set *set, uint32_t *node)
{
	const struct process *process = process_current();
	const struct disk_set *published = process->node->kernel->disk_sets[process->mirror->index];

	(void)uuid;
	*set = (struct disk_set){0};
	*node = process->node->id;
	if (published)
		disk_set_copy(set, published);
	return published;
}

bool label_file_follow_daemon(struct label_record *record)
{
	const struct process *process = process_current();
	const struct disk_set *set = process->node->kernel->disk_sets[process->mirror->index];
	const struct legs_entry entry =
		store_published_entry(process->node, process->mirror->index);

	return set && label_follow(record, set, &entry);
}

/* --- the daemon --- */

/* As daemons/clogd/runtime/links/labels.c. */
bool labelled_tell_daemon(const char *action, const char *uuid)
{
	const struct process *process = process_current();
	const struct label_record *record;
	struct daemon *daemon;
	struct disk_set set;

	process_step();
	record = *own_record();
	daemon = node_listening_daemon(process->node);
	if (!daemon)
		return false;
	if (strcmp(action, "keep") == 0) {
		store_keep_label(daemon, process->mirror->index, record);
		store_share_generations(daemon, uuid);
		daemon_settle(daemon);
		return true;
	}
	if (!record)
		return false;
	TRACE(process->world, process->node->id, "label %s %s: epoch %llu, number %u", action, uuid,
	      (unsigned long long)record->entry.epoch, label_record_layout(record).devices_id);
	if (strcmp(action, "trust") == 0)
		engine_trust_labels(daemon->engine, uuid);
	label_record_get_set(record, &set);
	engine_learn_label(daemon->engine, daemon_now_ms(daemon), uuid, &set,
			   record->entry.epoch ? &record->entry : NULL,
			   strcmp(action, "learn") != 0);
	disk_set_free(&set);
	daemon_settle(daemon);
	return true;
}

bool start_ask(const char *uuid, uint32_t devices_id, uint16_t absent, bool force,
	       struct start_answer *answer)
{
	(void)force;
	start_ask_daemon(process_current()->node, uuid, devices_id, absent, answer);
	return true;
}

/* Only asked to see whether there is a daemon. */
int client_ask(const char *line, struct answer *answer)
{
	(void)line;
	*answer = (struct answer){0};
	return node_listening_daemon(process_current()->node) ? 0 : -ECONNREFUSED;
}
