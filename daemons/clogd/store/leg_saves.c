/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/store/leg_saves.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <sys/stat.h>

#include "common/memory.h"
#include "common/ulog.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/store/legs_index.h"

#define RETRY_MS 5000

struct leg_saves {
	struct workers *workers;
	const char *unsaved_directory;
	struct lane lane;
	struct lane
		status_lane; /* for what only the status shows, so that no change of legs waits for that */
	size_t pending;
	LIST_HEAD(, save) in_lane;
	struct save *failed; /* the latest of each file, if it failed */
	bool must_restore;   /* the witness file, as soon as nothing else is unsaved */
	bool has_lost;       /* a file that was to be recalled is damaged or missing */
	uint64_t retry_ms;   /* when leg_saves_follow() tries next */

	/* Set with `has_lost`. The lane's thread clears it when it truncates the witness file. */
	atomic_bool must_truncate;

	/* Only the lane's thread uses these, once the index is loaded. */
	struct legs_index index;
	bool is_withdrawn;           /* the witness file is truncated */
	struct bytes_buffer witness; /* what it is to have afterwards */
};

struct save {
	struct work work; /* first */
	struct leg_saves *saves;
	LIST_ENTRY(save) link; /* while it is pending in `lane` */
	struct save *next_failed;
	enum saved_kind what;
	char uuid[ULOG_UUID_SIZE];
	bool restores; /* the witness file */
	int error;
	size_t size;
	char bytes[];
};

/* Queued behind the pending saves. */
struct turnstile {
	struct work work; /* first */
	struct leg_saves *saves;
	void (*proceed)(void *context);
	void *context;
};

struct leg_saves *leg_saves_new(struct workers *workers, const char *unsaved_directory)
{
	struct leg_saves *saves = memory_new(1, sizeof(*saves));

	saves->workers = workers;
	saves->unsaved_directory = unsaved_directory;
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
	legs_index_free(&saves->index);
	bytes_free(&saves->witness);
	free(saves);
}

static void submit(struct leg_saves *saves, struct work *work)
{
	saves->pending++;
	workers_submit(saves->workers, &saves->lane, work);
}

static bool is_for_status(enum saved_kind what)
{
	return what == SAVED_OUTAGES || what == SAVED_SEEN_DISKS;
}

static void submit_save(struct save *save)
{
	struct leg_saves *saves = save->saves;

	if (is_for_status(save->what)) {
		saves->pending++;
		workers_submit(saves->workers, &saves->status_lane, &save->work);
		return;
	}
	LIST_INSERT_HEAD(&saves->in_lane, save, link);
	submit(saves, &save->work);
}

/* A new index or record erases the evidence of a loss, so the witness file is truncated before either is written. */
static int store_index(struct leg_saves *saves)
{
	if (atomic_exchange(&saves->must_truncate, false)) {
		int error = legs_file_truncate(SAVED_WITNESS, LEGS_FILE_NODE);

		if (error && error != -ENOENT) {
			saves->must_truncate = true;
			return error;
		}
	}
	return legs_index_store(&saves->index);
}

/* If the directory was emptied under the daemon, the witness file must not come back without the index. */
static int store_witness(struct leg_saves *saves, const void *bytes, size_t size)
{
	int error = store_index(saves);

	return error ? error : legs_file_store(SAVED_WITNESS, LEGS_FILE_NODE, bytes, size);
}

static int store_indexed(const struct save *save)
{
	struct leg_saves *saves = save->saves;
	int error;

	if (save->size == 0)
		legs_index_remove(&saves->index, save->what, save->uuid);
	error = store_index(saves);
	if (!error)
		error = legs_file_store(save->what, save->uuid, save->bytes, save->size);
	if (error || save->size == 0)
		return error;
	legs_index_add(&saves->index, save->what, save->uuid);
	return store_index(saves);
}

static void hold_witness(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct leg_saves *saves = context;

	(void)uuid;
	bytes_free(&saves->witness);
	bytes_put_raw(&saves->witness, bytes, size);
}

static void withdraw_witness(struct leg_saves *saves)
{
	if (!saves->is_withdrawn)
		legs_file_load(SAVED_WITNESS, saves, hold_witness);
	saves->is_withdrawn = true;
	(void)legs_file_truncate(SAVED_WITNESS, LEGS_FILE_NODE);
}

static void store_record(struct save *save)
{
	const char *unsaved = save->saves->unsaved_directory;

	save->error = store_indexed(save);
	if (save->error) {
		withdraw_witness(save->saves);
		(void)mkdir(unsaved, 0700);
	}
	if (!save->error ||
	    legs_file_store_in(unsaved, save->what, save->uuid, save->bytes, save->size))
		(void)legs_file_store_in(unsaved, save->what, save->uuid, NULL, 0);
}

static void run_save(struct work *work)
{
	struct save *save = (struct save *)work;
	struct leg_saves *saves = save->saves;

	if (save->restores) {
		save->error = store_witness(saves, saves->witness.data, saves->witness.size);
		saves->is_withdrawn = save->error != 0;
	} else if (save->what == SAVED_WITNESS && saves->is_withdrawn) {
		hold_witness(saves, save->uuid, save->bytes, save->size);
	} else if (save->what == SAVED_WITNESS) {
		save->error = store_witness(saves, save->bytes, save->size);
	} else if (saved_files[save->what].is_vital) {
		store_record(save);
	} else {
		save->error = legs_file_store(save->what, save->uuid, save->bytes, save->size);
	}
}

/* Where the list points to it, or the end of the list. */
static struct save **find_failed(struct leg_saves *saves, enum saved_kind what, const char *uuid)
{
	struct save **at = &saves->failed;

	while (*at && ((*at)->what != what || strcmp((*at)->uuid, uuid) != 0))
		at = &(*at)->next_failed;
	return at;
}

static void restore_witness(struct leg_saves *saves);

static void save_done(struct work *work)
{
	struct save *save = (struct save *)work;
	struct leg_saves *saves = save->saves;
	struct save **at = find_failed(saves, save->what, save->uuid);
	struct save *former = *at;

	saves->pending--;
	if (!is_for_status(save->what))
		LIST_REMOVE(save, link);
	if (save->error && (saved_files[save->what].is_vital || save->restores))
		saves->must_restore = true;
	if (save->error && !former && !save->restores)
		log_warning("%s: cannot save in %s what is known of its legs: %s", save->uuid,
			    saved_files_directory(false), strerror(-save->error));
	if (former)
		*at = former->next_failed;
	free(former);
	if (!save->error && saves->pending == 0)
		restore_witness(saves);
	if (!save->error || save->restores) {
		free(save);
		return;
	}
	save->next_failed = saves->failed;
	saves->failed = save;
}

static struct save *save_new(struct leg_saves *saves, enum saved_kind what, const char *uuid,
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
	return save;
}

static void restore_witness(struct leg_saves *saves)
{
	struct save *save;

	if (!saves->must_restore || saves->failed)
		return;
	saves->must_restore = false;
	save = save_new(saves, SAVED_WITNESS, LEGS_FILE_NODE, NULL, 0);
	save->restores = true;
	submit_save(save);
}

void leg_saves_add(struct leg_saves *saves, enum saved_kind what, const char *uuid,
		   const void *bytes, size_t size)
{
	submit_save(save_new(saves, what, uuid, bytes, size));
}

static void note_loss(struct leg_saves *saves)
{
	if (saves->has_lost)
		return;
	log_error("this node has lost saved state, so it relies on the others to know which legs "
		  "are the newest");
	saves->has_lost = true;
	saves->must_truncate = true;
}

struct indexing {
	struct work work; /* first */
	struct leg_saves *saves;
};

/* After a failure, the next save of a record tries again and reports it. */
static void run_indexing(struct work *work)
{
	(void)store_index(((struct indexing *)work)->saves);
}

static void indexing_done(struct work *work)
{
	((struct indexing *)work)->saves->pending--;
	free(work);
}

void leg_saves_load_index(struct leg_saves *saves)
{
	struct indexing *indexing = memory_new(1, sizeof(*indexing));

	if (!legs_index_load(&saves->index))
		note_loss(saves);
	indexing->work.run = run_indexing;
	indexing->work.done = indexing_done;
	indexing->saves = saves;
	submit(saves, &indexing->work);
}

struct recall {
	struct leg_saves *saves;
	enum saved_kind what;
	void *context;
	saved_function *take;
};

static bool take_stored(void *context, const char *uuid, const void *bytes, size_t size)
{
	const struct recall *recall = context;

	return recall->take(recall->context,
			    &(struct saved){recall->what,
					    recall->what == SAVED_WITNESS ? NULL : uuid,
					    .bytes = bytes, .size = size});
}

static bool take_unsaved(void *context, const char *uuid, const void *bytes, size_t size)
{
	const struct recall *recall = context;

	leg_saves_add(recall->saves, recall->what, uuid, bytes, size);
	return take_stored(context, uuid, bytes, size);
}

static void note_damage(void *context, const char *path)
{
	const struct recall *recall = context;

	log_error("%s is damaged; remove the file if this message comes again", path);
	if (saved_files[recall->what].is_vital || recall->what == SAVED_WITNESS)
		note_loss(recall->saves);
}

void leg_saves_recall(struct leg_saves *saves, enum saved_kind what, void *context,
		      saved_function *take)
{
	struct recall recall = {saves, what, context, take};
	struct legs_file_reader reader = {&recall, take_stored, note_damage};

	legs_file_load_from(saved_files_directory(false), what, &reader);
	reader.take = take_unsaved;
	legs_file_load_from(saves->unsaved_directory, what, &reader);
	/* Saved too: the lost file may be replaced by an outdated record from another node. */
	if (what == SAVED_WITNESS && saves->has_lost)
		(void)take_unsaved(&recall, LEGS_FILE_NODE, "", 1);
}

/* Behind a save that is pending, an older version of its file would be the one that stays. */
void leg_saves_retry(struct leg_saves *saves)
{
	if (saves->pending > 0)
		return;
	for (const struct save *save = saves->failed; save; save = save->next_failed)
		leg_saves_add(saves, save->what, save->uuid, save->bytes, save->size);
	restore_witness(saves);
}

uint64_t leg_saves_follow(struct leg_saves *saves, uint64_t now_ms)
{
	if (!saves->failed && !saves->must_restore)
		return UINT64_MAX;
	if (now_ms >= saves->retry_ms) {
		saves->retry_ms = now_ms + RETRY_MS;
		leg_saves_retry(saves);
	}
	return saves->retry_ms;
}

int leg_saves_error(struct leg_saves *saves, const char *uuid)
{
	const struct save *failed = *find_failed(saves, SAVED_LEGS, uuid);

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
	turnstile->proceed(turnstile->context);
	free(turnstile);
}

bool leg_saves_hold_up(const struct leg_saves *saves, const char *uuid)
{
	for (const struct save *save = LIST_FIRST(&saves->in_lane); save;
	     save = LIST_NEXT(save, link))
		if (save->what == SAVED_WITNESS || strcmp(save->uuid, uuid) == 0)
			return true;
	return false;
}

void leg_saves_await(struct leg_saves *saves, const char *uuid, void (*proceed)(void *context),
		     void *context)
{
	struct turnstile *turnstile;

	if (!leg_saves_hold_up(saves, uuid)) {
		proceed(context);
		return;
	}
	turnstile = memory_new(1, sizeof(*turnstile));
	*turnstile =
		(struct turnstile){{.run = run_nothing, .done = pass}, saves, proceed, context};
	submit(saves, &turnstile->work);
}

struct search {
	const char *uuid;
	struct legs_entry found;
};

static void take_entry(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct search *search = context;
	struct legs_entry entry;

	if (strcmp(uuid, search->uuid) == 0 && legs_entry_load(bytes, size, &entry))
		search->found = entry;
}

bool leg_saves_suffice(const char *uuid, uint32_t configured_id, const struct legs_layout *layout)
{
	struct search search = {.uuid = uuid};

	legs_file_load(SAVED_LEGS, &search, take_entry);
	return legs_entry_covers(&search.found, configured_id, layout);
}

bool leg_saves_are_pending(const struct leg_saves *saves)
{
	return saves->pending > 0;
}
