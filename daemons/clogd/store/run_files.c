/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/store/run_files.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/ulog.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/store/run_state.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/paths.h"

struct unwritten {
	struct unwritten *next;
	struct saved saved; /* points into this struct */
	char uuid[ULOG_UUID_SIZE];
	uint32_t numbers[]; /* followed by the bytes */
};

static int write_file(const struct saved *saved)
{
	if (saved->kind == SAVED_LEGS)
		return label_file_publish_entry(saved->uuid, saved->bytes, saved->size);
	if (saved->kind == SAVED_DISK_SET)
		return disk_set_file_publish(saved->uuid, saved->bytes, saved->size);
	return run_state_write(saved);
}

static void report_failure(const struct saved *saved, int error)
{
	if (saved->kind == SAVED_LEGS || saved->kind == SAVED_DISK_SET)
		log_warning("%s: cannot write its %s to %s, so clogctl cannot start or change it "
			    "here until that works: %s",
			    saved->uuid, saved->kind == SAVED_LEGS ? "legs in use" : "disks",
			    PROCESS_RUN_DIR, strerror(-error));
	else
		run_state_report(saved, error);
}

static struct unwritten *copy_of(const struct saved *saved)
{
	size_t numbers_size = saved->count * sizeof(*saved->numbers);
	struct unwritten *copy = memory_new(1, sizeof(*copy) + numbers_size + saved->size);

	copy->saved = *saved;
	if (saved->uuid) {
		ulog_uuid_copy(copy->uuid, saved->uuid);
		copy->saved.uuid = copy->uuid;
	}
	if (saved->count)
		copy->saved.numbers = memcpy(copy->numbers, saved->numbers, numbers_size);
	if (saved->size)
		copy->saved.bytes = memcpy(copy->numbers + saved->count, saved->bytes, saved->size);
	return copy;
}

static void drop(struct unwritten **at)
{
	struct unwritten *dropped = *at;

	*at = dropped->next;
	free(dropped);
}

void run_files_store(struct run_files *files, const struct saved *saved)
{
	const char *uuid = saved->uuid ? saved->uuid : "";
	struct unwritten **at = &files->unwritten;
	struct unwritten *copy;
	int error = write_file(saved);

	while (*at && ((*at)->saved.kind != saved->kind || strcmp((*at)->uuid, uuid) != 0))
		at = &(*at)->next;
	if (*at)
		drop(at);
	else if (error)
		report_failure(saved, error);
	if (!error)
		return;
	copy = copy_of(saved);
	copy->next = *at;
	*at = copy;
}

uint64_t run_files_follow(struct run_files *files, uint64_t now_ms)
{
	if (files->unwritten && now_ms >= files->retry_ms) {
		files->retry_ms = now_ms + RUN_FILES_RETRY_MS;
		for (struct unwritten **at = &files->unwritten; *at;)
			if (write_file(&(*at)->saved))
				at = &(*at)->next;
			else
				drop(at);
	}
	return files->unwritten ? files->retry_ms : UINT64_MAX;
}

void run_files_free(struct run_files *files)
{
	while (files->unwritten)
		drop(&files->unwritten);
}
