/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the saved files (legs_file.h) whose loss must be noticed: a missing file looks like a mirror that has never changed.
 * The list is the file "records.index" beside them, with one name per line. Without names there is no such file.
 *
 * A file is listed after it is created and unlisted before it is removed, so a crash does not look like a loss. Each such
 * change rewrites the list. That happens at most three times in a mirror's life on this node, and the list has 100 KiB for 1,000
 * mirrors.
 */
#ifndef CLOGD_DAEMONS_LEGS_INDEX_H
#define CLOGD_DAEMONS_LEGS_INDEX_H

#include <stdbool.h>

#include "common/uuidmap.h"
#include "daemons/shared/files/legs_file.h"

/* All zero: empty. For one thread at a time. */
struct legs_index {
	struct uuidmap names;
	bool is_dirty; /* the file may have other names */
};

/* Fills an empty index with the records that exist: the files that are vital (saved_files.h). Logs those that are missing; false if there are any, or if the list is damaged. */
bool legs_index_load(struct legs_index *index);
/* These two change it only in memory. */
void legs_index_add(struct legs_index *index, enum saved_kind what, const char *uuid);
void legs_index_remove(struct legs_index *index, enum saved_kind what, const char *uuid);
/* Writes it if it has changed or its file was deleted. 0 or a negative errno. */
int legs_index_store(struct legs_index *index);
void legs_index_free(struct legs_index *index);

#endif
