/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/label_file.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "cluster/state/label/label_verdict.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/mirror_file.h"
#include "daemons/shared/paths.h"

#define LABEL_ENDING    ".label"
#define DOWN_ENDING     ".down"
#define ENTRY_ENDING    ".entry"
#define ENTRY_BYTES_MAX 256

int label_file_store(const struct label_record *record)
{
	uint8_t block[LABEL_BLOCK_BYTES];

	label_record_encode(record, block);
	return mirror_file_write(record->uuid, LABEL_ENDING, block, sizeof(block));
}

bool label_file_load(const char *uuid, struct label_record *record)
{
	uint8_t block[LABEL_BLOCK_BYTES] = {0};

	(void)mirror_file_read(uuid, LABEL_ENDING, block, sizeof(block));
	return label_record_decode(block, record) == LABEL_VALID;
}

void label_file_remove(const char *uuid)
{
	mirror_file_remove(uuid, LABEL_ENDING);
}

/* A file or directory that is gone is no error. */
static int is_glob_failing(const char *path, int error)
{
	(void)path;
	return error != ENOENT;
}

bool label_file_list(void *context, void (*take)(void *context, const struct label_record *record))
{
	glob_t found = {0};
	int result = glob(PROCESS_RUN_DIR "/legs/*" LABEL_ENDING, 0, is_glob_failing, &found);
	bool is_whole = result == 0 || result == GLOB_NOMATCH;

	for (size_t i = 0; i < found.gl_pathc; i++) {
		FILE *file = fopen(found.gl_pathv[i], "re");
		uint8_t block[LABEL_BLOCK_BYTES];
		struct label_record record;

		if (!file) {
			is_whole &= errno == ENOENT;
			continue;
		}
		if (fread(block, sizeof(block), 1, file) == 1 &&
		    label_record_decode(block, &record) == LABEL_VALID)
			take(context, &record);
		is_whole &= !ferror(file);
		(void)fclose(file);
	}
	globfree(&found);
	return is_whole;
}

struct unlabelled_search {
	const char *hardware_id, *other_id;
	struct label_file_mirror found;
};

static void search_unlabelled(void *context, const struct label_record *record)
{
	struct unlabelled_search *search = context;
	struct disk_set set;
	uint32_t node;
	int place;

	/* The daemon's set has the identities that all nodes see. */
	if (!disk_set_file_load(record->uuid, &set, &node))
		label_record_get_set(record, &set);
	place = disk_set_place_of(&set, search->hardware_id);
	if (place >= 0 && place != disk_set_place_of(&set, search->other_id))
		memcpy(search->found.name, record->name, LABEL_NAME_SIZE);
	disk_set_free(&set);
}

struct label_file_mirror label_file_find_unlabelled(const char *hardware_id, const char *other_id)
{
	struct unlabelled_search search = {.hardware_id = hardware_id, .other_id = other_id};

	if (!label_is_id(hardware_id))
		(void)label_file_list(&search, search_unlabelled);
	return search.found;
}

void label_file_set_down(const char *uuid, bool is_down)
{
	if (is_down)
		(void)mirror_file_write(uuid, DOWN_ENDING, "\n", 1);
	else
		mirror_file_remove(uuid, DOWN_ENDING);
}

bool label_file_is_down(const char *uuid)
{
	char byte;

	return mirror_file_read(uuid, DOWN_ENDING, &byte, 1) > 0;
}

int label_file_publish_entry(const char *uuid, const void *bytes, size_t size)
{
	int error = size ? mirror_file_write(uuid, ENTRY_ENDING, bytes, size) : 0;

	if (error || !size)
		mirror_file_remove(uuid, ENTRY_ENDING);
	return error;
}

void label_file_withdraw_entries(void)
{
	mirror_file_remove_all(ENTRY_ENDING);
}

/* All zero if none is published. False: it is damaged. */
static bool load_entry(const char *uuid, struct legs_entry *entry)
{
	uint8_t bytes[ENTRY_BYTES_MAX];
	size_t size = mirror_file_read(uuid, ENTRY_ENDING, bytes, sizeof(bytes));
	struct bytes_reader reader;

	*entry = (struct legs_entry){0};
	bytes_reader_init(&reader, bytes, size);
	if (size)
		legs_entry_decode(&reader, entry);
	return !reader.failed;
}

bool label_file_follow_daemon(struct label_record *record)
{
	struct legs_entry entry;
	struct disk_set set;
	uint32_t node;
	bool is_followed;

	if (!load_entry(record->uuid, &entry) || !disk_set_file_load(record->uuid, &set, &node))
		return false;
	is_followed = label_follow(record, &set, &entry);
	disk_set_free(&set);
	return is_followed;
}
