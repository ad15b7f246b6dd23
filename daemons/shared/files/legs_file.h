/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is known of mirrors' legs, kept over reboots in the directory "legs" of
 * $STATE_DIRECTORY (systemd's StateDirectory=), or of /var/lib/clogd. Without it,
 * after all nodes were down at once, a leg that lacks data could count as complete.
 */
#ifndef CLOGD_DAEMONS_LEGS_FILE_H
#define CLOGD_DAEMONS_LEGS_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

enum legs_file {
	LEGS_FILE_USE,         /* which legs are in use */
	LEGS_FILE_OUTAGES,     /* for the status: since when the others are not */
	LEGS_FILE_COMPARISON,  /* likewise: whether they differ */
	LEGS_FILE_DEVICES,     /* with which devices this node used the mirror last */
	LEGS_FILE_DISK_SET,    /* the identities of its disks: disk_set_file.h */
	LEGS_FILE_LABEL,       /* the newest record of its labels that this node has seen */
	LEGS_FILE_GENERATIONS, /* those that any node has seen in its labels */
	LEGS_FILE_PREFERENCE,  /* the identity of the disk that this node prefers to read */
	LEGS_FILE_SEEN_DISKS,  /* the names that its disks had last on this node: disk_set_file.h */
	LEGS_FILE_WITNESS,     /* one for the node, under LEGS_FILE_NODE instead of a uuid */
	LEGS_FILE_KINDS,
};

#define LEGS_FILE_NODE      "node"
#define LEGS_FILE_BYTES_MAX (20 * 1024)
#define LEGS_FILE_NAME_SIZE 24

struct legs_file_reader {
	void *context;
	bool (*take)(void *context, const char *uuid, const void *bytes, size_t size);
	/* For a file that cannot be read, has a wrong checksum, or for which `take` has returned false. May be NULL. */
	void (*damaged)(void *context, const char *path);
};

/* The directory that should have it. */
const char *legs_file_parent(void);
void legs_file_name(enum legs_file what, const char *uuid, char name[LEGS_FILE_NAME_SIZE]);
/* LEGS_FILE_KINDS for any other name, such as that of a temporary file. */
enum legs_file legs_file_kind(const char *name);
/* Of a file in the directory, which is created if necessary. 0 or a negative errno. */
int legs_file_path(const char *name, char path[PATH_MAX]);
/* False: nothing can be kept there, as the file system is full or read-only. True promises nothing. */
bool legs_file_works(void);
/* On stable storage when it returns; size 0 removes it. 0 or a negative errno. */
int legs_file_store(enum legs_file what, const char *uuid, const void *bytes, size_t size);
bool legs_file_exists(enum legs_file what, const char *uuid);
/* Leaves only the first of its bytes, which works on a full file system too. 0 or a negative errno. */
int legs_file_truncate(enum legs_file what, const char *uuid);
void legs_file_load(enum legs_file what, void *context,
		    void (*take)(void *context, const char *uuid, const void *bytes, size_t size));

/* The same with another directory in the place of legs_file_parent(). It must exist. */
int legs_file_store_in(const char *parent, enum legs_file what, const char *uuid, const void *bytes,
		       size_t size);
void legs_file_load_from(const char *parent, enum legs_file what,
			 const struct legs_file_reader *reader);

#endif
