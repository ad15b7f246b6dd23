/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is known of mirrors' legs, kept over reboots in the directory "legs" of saved_files_directory(). Without it,
 * after all nodes were down at once, a leg that lacks data could count as complete.
 */
#ifndef CLOGD_DAEMONS_LEGS_FILE_H
#define CLOGD_DAEMONS_LEGS_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "daemons/shared/files/saved_files.h"

#define LEGS_FILE_NODE      "node" /* in place of a uuid */
#define LEGS_FILE_BYTES_MAX (20 * 1024)
#define LEGS_FILE_NAME_SIZE 24

struct legs_file_reader {
	void *context;
	bool (*take)(void *context, const char *uuid, const void *bytes, size_t size);
	/* For a file that cannot be read, has a wrong checksum, or for which `take` has returned false. May be NULL. */
	void (*damaged)(void *context, const char *path);
};

void legs_file_name(enum saved_kind what, const char *uuid, char name[LEGS_FILE_NAME_SIZE]);
/* SAVED_KINDS for any other name, such as that of a temporary file. */
enum saved_kind legs_file_kind(const char *name);
/* Of a file in the directory, which is created if necessary. 0 or a negative errno. */
int legs_file_path(const char *name, char path[PATH_MAX]);
/* False: nothing can be kept there, as the file system is full or read-only. True promises nothing. */
bool legs_file_works(void);
/* On stable storage when it returns; size 0 removes it. 0 or a negative errno. */
int legs_file_store(enum saved_kind what, const char *uuid, const void *bytes, size_t size);
bool legs_file_exists(enum saved_kind what, const char *uuid);
/* Leaves only the first of its bytes, which works on a full file system too. 0 or a negative errno. */
int legs_file_truncate(enum saved_kind what, const char *uuid);
void legs_file_load(enum saved_kind what, void *context,
		    void (*take)(void *context, const char *uuid, const void *bytes, size_t size));

/* The same with another directory in the place of saved_files_directory(). It must exist. */
int legs_file_store_in(const char *parent, enum saved_kind what, const char *uuid,
		       const void *bytes, size_t size);
void legs_file_load_from(const char *parent, enum saved_kind what,
			 const struct legs_file_reader *reader);

#endif
