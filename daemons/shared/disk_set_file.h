/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What clogd, its helper and clogctl tell each other about the disks of a mirror, in files under /run/clogd. The daemon
 * also saves each set over reboots (LEGS_FILE_DISK_SET), and publishes it again before it answers anybody.
 */
#ifndef CLOGD_DAEMONS_DISK_SET_FILE_H
#define CLOGD_DAEMONS_DISK_SET_FILE_H

#include "cluster/state/disk_set.h"

/* --- the cluster's disk set, with the id of this node --- */

/* The contents of both files. */
void disk_set_file_encode(const struct disk_set *set, uint32_t node, struct bytes_buffer *buffer);
/* False, with an empty set: they are damaged, or of an unknown format version. */
bool disk_set_file_decode(const void *bytes, size_t size, struct disk_set *set, uint32_t *node);
/* 0, or a negative errno: then the former set is withdrawn. */
int disk_set_file_publish(const char *uuid, const void *bytes, size_t size);
/* For a daemon that starts: what an earlier one has published does not hold unless it was saved. */
void disk_set_file_withdraw_all(void);
/* False, with an empty set: none is known. Else the caller frees it. */
bool disk_set_file_load(const char *uuid, struct disk_set *set, uint32_t *node);

/* --- the names that the administrator gave for the disks of a device-set number --- */

#define DISK_PATH_SIZE 512 /* with NUL; a longer one is not kept */

struct disk_paths {
	char paths[DISK_PLACES][DISK_PATH_SIZE]; /* absolute; "": not known */
};

/* `paths`: by place, or NULL. Only absolute paths are kept. 0 or a negative errno. */
int disk_set_file_store_paths(const char *uuid, uint32_t devices_id,
			      const char *const paths[DISK_PLACES]);
void disk_set_file_load_paths(const char *uuid, uint32_t devices_id, struct disk_paths *paths);

#endif
