/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_expected.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/files/mirror_file.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/start/labelled_cib.h"

#define NOTE_ENDING ".attempt" /* the file holds a struct expected_mirror */

#define UNTRIED "no attempt to start it has ended since this node booted"
#define REMOVED "its device was removed without 'clogctl down'"
#define UNKNOWN "other nodes use it, but this node has not found its disks yet"

static struct expected_mirror describe(const char *uuid, const char *name, const char *reason)
{
	struct expected_mirror mirror = {.attempt = EXPECTED_UNTRIED};

	ulog_uuid_copy(mirror.uuid, uuid);
	(void)snprintf(mirror.name, sizeof(mirror.name), "%s", name);
	(void)snprintf(mirror.reason, sizeof(mirror.reason), "%s", reason);
	return mirror;
}

static void add(struct uuidmap *found, const struct expected_mirror *mirror)
{
	struct expected_mirror *copy;

	if (uuidmap_find(found, mirror->uuid))
		return;
	copy = memory_new(1, sizeof(*copy));
	*copy = *mirror;
	uuidmap_add(found, copy->uuid, copy);
}

static void add_noted(struct uuidmap *found)
{
	glob_t paths = {0};

	(void)glob(PROCESS_RUN_DIR "/legs/*" NOTE_ENDING, 0, NULL, &paths);
	for (size_t i = 0; i < paths.gl_pathc; i++) {
		FILE *file = fopen(paths.gl_pathv[i], "re");
		struct expected_mirror mirror;

		if (!file)
			continue;
		if (fread(&mirror, sizeof(mirror), 1, file) == 1) {
			mirror.uuid[sizeof(mirror.uuid) - 1] = '\0';
			mirror.name[sizeof(mirror.name) - 1] = '\0';
			mirror.reason[sizeof(mirror.reason) - 1] = '\0';
			add(found, &mirror);
		}
		(void)fclose(file);
	}
	globfree(&paths);
}

static void add_remembered(void *found, const struct label_record *record)
{
	const struct expected_mirror mirror = describe(record->uuid, record->name, UNTRIED);

	add(found, &mirror);
}

bool labelled_is_expected(const struct label_record *record)
{
	return !label_has_option(record, LABELLED_UNFINISHED) &&
	       !label_has_option(record, LABELLED_BY_PACEMAKER) &&
	       !label_file_is_down(record->uuid);
}

void labelled_expected_list(bool starts_at_boot, struct uuidmap *found)
{
	add_noted(found);
	if (starts_at_boot)
		(void)label_file_list(found, add_remembered);
	for (size_t i = found->count; i-- > 0;) {
		const struct expected_mirror *mirror = uuidmap_at(found, i);
		struct label_record record;

		if (!label_file_load(mirror->uuid, &record)) {
			record = (struct label_record){0};
			ulog_uuid_copy(record.uuid, mirror->uuid);
		}
		if (!labelled_is_expected(&record) || labelled_is_destroyed(mirror->uuid))
			free(uuidmap_remove(found, mirror->uuid));
	}
}

void labelled_expected_note_attempt(const struct labelled_mirror *mirror, const char *failure)
{
	struct expected_mirror note =
		describe(mirror->uuid, mirror->name, failure ? failure : REMOVED);

	/* A mirror of a guest or of another cluster. */
	if (failure && mirror->owner != LABEL_OWN && !mirror->is_remembered)
		return;
	note.attempt = failure ? EXPECTED_FAILED : EXPECTED_STARTED;
	(void)mirror_file_write(mirror->uuid, NOTE_ENDING, &note, sizeof(note));
	label_file_set_down(mirror->uuid, false);
}

void labelled_expected_note_user(const char *uuid)
{
	struct expected_mirror note;
	struct label_record record;

	/* Only "clogctl create" puts the name into the UUID. */
	if (strspn(uuid, "0123456789abcdef") != LABELLED_UUID_DIGITS ||
	    uuid[LABELLED_UUID_DIGITS] != '-' || label_file_load(uuid, &record) ||
	    mirror_file_read(uuid, NOTE_ENDING, &note, sizeof(note)))
		return;
	/* Without a label, this node cannot tell whether Pacemaker starts the mirror. */
	if (access(LABELLED_CIB, F_OK) == 0 || errno != ENOENT)
		return;
	note = describe(uuid, uuid + LABELLED_UUID_DIGITS + 1, UNKNOWN);
	(void)mirror_file_write(uuid, NOTE_ENDING, &note, sizeof(note));
}

void labelled_expected_dismiss(const char *word)
{
	struct uuidmap noted = {0};

	add_noted(&noted);
	for (size_t i = 0; i < noted.count; i++) {
		const struct expected_mirror *mirror = uuidmap_at(&noted, i);
		struct label_record record;

		if ((!word || strcmp(mirror->uuid, word) == 0 ||
		     strcmp(mirror->name, labelled_plain_name(word)) == 0) &&
		    !label_file_load(mirror->uuid, &record))
			label_file_set_down(mirror->uuid, true);
	}
	uuidmap_clear(&noted, free);
}

void labelled_expected_forget(const char *uuid)
{
	mirror_file_remove(uuid, NOTE_ENDING);
	label_file_set_down(uuid, false);
}
