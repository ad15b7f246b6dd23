/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What clogd, its helper and clogctl tell each other about the disks of a mirror, in files under /run/clogd. The daemon
 * also saves each set over reboots (SAVED_DISK_SET), and publishes it again before it answers anybody.
 */
#ifndef CLOGD_DAEMONS_DISK_SET_FILE_H
#define CLOGD_DAEMONS_DISK_SET_FILE_H

#include "cluster/state/label/label.h"
#include "daemons/shared/disks/disk_name.h"

/* --- the cluster's disk set, with the id of this node --- */

/* 0, or a negative errno: then no set is published. */
int disk_set_file_publish(const char *uuid, const void *bytes, size_t size);
/* For a daemon that starts: what an earlier one has published does not hold unless it was saved. */
void disk_set_file_withdraw_all(void);
/* False, with an empty set: none is known. Else the caller frees it. */
bool disk_set_file_load(const char *uuid, struct disk_set *set, uint32_t *node);
/* The same for the set that was published before the device-set number last changed. It outlasts the daemon. */
bool disk_set_file_load_former(const char *uuid, struct disk_set *set, uint32_t *node);
void disk_set_file_forget_former(const char *uuid);

/* --- the names that the administrator gave for the disks of a device-set number --- */

struct disk_paths {
	char paths[DISK_PLACES][DISK_PATH_SIZE]; /* absolute; "": not known */
};

/* `paths`: by place, or NULL. Only absolute paths are kept. 0 or a negative errno. */
int disk_set_file_store_paths(const char *uuid, uint32_t devices_id,
			      const char *const paths[DISK_PLACES]);
void disk_set_file_load_paths(const char *uuid, uint32_t devices_id, struct disk_paths *paths);

/* --- how this node saw the disks last, so that it can name those that are gone --- */

struct seen_disk {
	char id[DISK_ID_SIZE];   /* in the disk set; "": this entry is unused */
	char wwid[DISK_ID_SIZE]; /* or "" */
	char path[DISK_NAME_SIZE];
};

/* The latest first. Disks that have left the mirror stay until their room is needed. */
struct seen_disks {
	struct seen_disk disks[DISK_PLACES];
};

/* Returns whether `seen` has changed. A disk without a WWID keeps the one that it had. */
bool disk_set_file_note_seen(struct seen_disks *seen, const struct seen_disk *disk);
/* The contents of the published file, and of the saved one (SAVED_SEEN_DISKS). */
void disk_set_file_encode_seen(const struct seen_disks *seen, struct bytes_buffer *buffer);
/* Size 0 removes the file. */
void disk_set_file_publish_seen(const char *uuid, const void *bytes, size_t size);
void disk_set_file_load_seen(const char *uuid, struct seen_disks *seen);
/*
 * What is known of the disk with that identity, or of the disk that has that log area. The WWID in `record`, which may be NULL,
 * goes before the one that this node has seen. A disk without a label has its identity as its WWID.
 */
struct seen_disk disk_set_file_find_seen(const char *uuid, const struct label_record *record,
					 const char *id);

#endif
