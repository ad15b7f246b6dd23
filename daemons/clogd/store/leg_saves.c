/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/store/leg_saves.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/ulog.h"
#include "daemons/clogd/process/log.h"

struct leg_saves {
	struct workers *workers;
	struct lane lane;
	size_t pending;
	struct save *failed; /* the latest of each file, if it failed */
};

struct save {
	struct work work; /* first */
	struct leg_saves *saves;
	struct save *next_failed;
	enum legs_file what;
	char uuid[ULOG_UUID_SIZE];
	int error;
	size_t size;
	char bytes[];
};

/* Queued behind the pending saves; submits the waiting work when they have ended. */
struct turnstile {
	struct work work; /* first */
	struct leg_saves *saves;
	const char *uuid;
	int *error;
	struct lane *lane;
	struct work *behind;
};

struct leg_saves *leg_saves_new(struct workers *workers)
{
	struct leg_saves *saves = memory_new(1, sizeof(*saves));

	saves->workers = workers;
	return saves;
}

void leg_saves_free(struct leg_saves *saves)
{
	if (!saves || saves->pending > 0)
		return;
	while (saves->failed) {
		struct save *save = saves->failed;

		saves->failed = save->next_failed;
		free(save);
	}
	free(saves);
}

static void submit(struct leg_saves *saves, struct work *work)
{
	saves->pending++;
	workers_submit(saves->workers, &saves->lane, work);
}

static void run_save(struct work *work)
{
	struct save *save = (struct save *)work;

	save->error = legs_file_store(save->what, save->uuid, save->bytes, save->size);
}

/* Where the list points to it, or the end of the list. */
static struct save **find_failed(struct leg_saves *saves, enum legs_file what, const char *uuid)
{
	struct save **at = &saves->failed;

	while (*at && ((*at)->what != what || strcmp((*at)->uuid, uuid) != 0))
		at = &(*at)->next_failed;
	return at;
}

static void save_done(struct work *work)
{
	struct save *save = (struct save *)work;
	struct leg_saves *saves = save->saves;
	struct save **at = find_failed(saves, save->what, save->uuid);
	struct save *former = *at;

	saves->pending--;
	if (save->error && !former)
		log_warning("%s: cannot save in %s what is known of its legs: %s", save->uuid,
			    legs_file_parent(), strerror(-save->error));
	if (former)
		*at = former->next_failed;
	free(former);
	if (!save->error) {
		free(save);
		return;
	}
	save->next_failed = saves->failed;
	saves->failed = save;
}

void leg_saves_add(struct leg_saves *saves, enum legs_file what, const char *uuid,
		   const void *bytes, size_t size)
{
	struct save *save = memory_new(1, sizeof(*save) + size);

	save->work.run = run_save;
	save->work.done = save_done;
	save->saves = saves;
	save->what = what;
	ulog_uuid_copy(save->uuid, uuid);
	save->size = size;
	if (size)
		memcpy(save->bytes, bytes, size);
	submit(saves, &save->work);
}

/* Behind a save that is pending, an older version of its file would be the one that stays. */
void leg_saves_retry(struct leg_saves *saves)
{
	if (saves->pending > 0)
		return;
	for (const struct save *save = saves->failed; save; save = save->next_failed)
		leg_saves_add(saves, save->what, save->uuid, save->bytes, save->size);
}

int leg_saves_error(struct leg_saves *saves, const char *uuid)
{
	const struct save *failed = *find_failed(saves, LEGS_FILE_USE, uuid);

	return failed ? failed->error : 0;
}

static void run_nothing(struct work *work)
{
	(void)work;
}

static void pass(struct work *work)
{
	struct turnstile *turnstile = (struct turnstile *)work;

	turnstile->saves->pending--;
	*turnstile->error = leg_saves_error(turnstile->saves, turnstile->uuid);
	workers_submit(turnstile->saves->workers, turnstile->lane, turnstile->behind);
	free(turnstile);
}

void leg_saves_submit_after(struct leg_saves *saves, const char *uuid, int *error,
			    struct lane *lane, struct work *work)
{
	struct turnstile *turnstile;

	if (saves->pending == 0) {
		*error = leg_saves_error(saves, uuid);
		workers_submit(saves->workers, lane, work);
		return;
	}
	turnstile = memory_new(1, sizeof(*turnstile));
	turnstile->work.run = run_nothing;
	turnstile->work.done = pass;
	turnstile->saves = saves;
	turnstile->uuid = uuid;
	turnstile->error = error;
	turnstile->lane = lane;
	turnstile->behind = work;
	submit(saves, &turnstile->work);
}

struct saved {
	const char *uuid;
	uint32_t configured_id;
	bool has_other_disks;
	uint8_t first_leg;
	bool log_lacks_marks;
};

static void take_saved(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct saved *saved = context;
	struct bytes_reader reader;
	struct legs_entry entry;

	if (strcmp(uuid, saved->uuid) != 0)
		return;
	bytes_reader_init(&reader, bytes, size);
	legs_entry_decode(&reader, &entry);
	if (!bytes_reader_done(&reader))
		return;
	saved->has_other_disks = entry.configured_id != saved->configured_id;
	saved->first_leg = entry.layout.places[0];
	saved->log_lacks_marks = legs_log_lacks_marks(&entry);
}

/* Without a record, the next daemon starts from the first leg of the table, and believes the log device. */
bool leg_saves_suffice(const char *uuid, uint32_t configured_id, const struct legs_layout *layout)
{
	struct saved saved = {.uuid = uuid, .configured_id = configured_id};

	legs_file_load(LEGS_FILE_USE, &saved, take_saved);
	return !saved.has_other_disks && saved.first_leg == layout->places[0] &&
	       (saved.log_lacks_marks || !layout->log_in_memory);
}

bool leg_saves_are_pending(const struct leg_saves *saves)
{
	return saves->pending > 0;
}
