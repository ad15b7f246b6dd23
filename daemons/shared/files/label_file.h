/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this node knows of labelled mirrors without reading a disk, in files under /run/clogd. The daemon saves the records over
 * reboots when clogctl asks it to (SAVED_LABEL), and publishes them again when it starts.
 */
#ifndef CLOGD_DAEMONS_LABEL_FILE_H
#define CLOGD_DAEMONS_LABEL_FILE_H

#include "cluster/state/label/label.h"

/* The UUID that "clogctl create" gives a mirror is so many digits, a dash, and its name. */
#define LABELLED_UUID_DIGITS 8

/* --- the newest record that this node has seen; of a mirror whose disks have no labels, its only definition --- */

/* 0 or a negative errno. */
int label_file_store(const struct label_record *record);
bool label_file_load(const char *uuid, struct label_record *record);
void label_file_remove(const char *uuid);
/* False: a file could not be read, so a record may have been left out. */
bool label_file_list(void *context, void (*take)(void *context, const struct label_record *record));

struct label_file_mirror {
	char name[LABEL_NAME_SIZE]; /* "": there is none */
};
/* Which of these mirrors uses the disk with that identity without a label, unless a node knows that disk as `other_id`, or "". */
struct label_file_mirror label_file_find_unlabelled(const char *hardware_id, const char *other_id);

/* Whether "clogctl down" was the last command for the mirror since this node booted, or the boot has left it to Pacemaker. */
void label_file_set_down(const char *uuid, bool is_down);
bool label_file_is_down(const char *uuid);

/* --- the daemon's record of any mirror --- */

/* `bytes`: an encoded entry; size 0: there is none. 0, or a negative errno: then the former one is withdrawn. */
int label_file_publish_entry(const char *uuid, const void *bytes, size_t size);
/* For a daemon that starts. */
void label_file_withdraw_entries(void);
/* Gives `record` the disks and legs that the daemon has published. False: there are none, or it is changing them just now. */
bool label_file_follow_daemon(struct label_record *record);

#endif
