/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files of a mirror in /run/clogd/legs, which last until the node reboots. Each is named by the mirror's uuid and an ending of
 * at most 24 characters.
 */
#ifndef CLOGD_DAEMONS_MIRROR_FILE_H
#define CLOGD_DAEMONS_MIRROR_FILE_H

#include <stdbool.h>
#include <stddef.h>

/* Replaces the file atomically. 0 or a negative errno. */
int mirror_file_write(const char *uuid, const char *ending, const void *bytes, size_t size);
/* Creates an empty file unless there is one. That works in a full file system too. */
void mirror_file_touch(const char *uuid, const char *ending);
/* Returns the number of bytes; 0 if there is no such file. */
size_t mirror_file_read(const char *uuid, const char *ending, void *bytes, size_t capacity);
bool mirror_file_exists(const char *uuid, const char *ending);
/* Gives the file a second name, in place of any file that has it. That needs no room either. 0 or a negative errno. */
int mirror_file_link(const char *uuid, const char *ending, const char *new_ending);
void mirror_file_remove(const char *uuid, const char *ending);

/* For the files of all mirrors. */
bool mirror_file_any(const char *ending);
void mirror_file_remove_all(const char *ending);

#endif
