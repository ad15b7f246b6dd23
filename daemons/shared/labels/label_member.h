/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The devices through which a mirror uses its labelled disks: NAME-disk-XXXXXXXX maps the data of one. NAME-log-XXXXXXXX is the
 * stand-in for the log device (label.h). Their identities (disk_set.h) are those of the label, so to the rest of clogd they are
 * disks like any other. While a disk is absent its device stays, and fails all I/O.
 *
 * `uuid`: of a mirror that label_file.h knows. `id`: of a disk, or of the stand-in. Disks and devices are MAJOR:MINOR. Errors
 * are negative errno values, and `reason` gets a sentence. Needs device_dm_init(); never call this in the daemon.
 */
#ifndef CLOGD_DAEMONS_LABEL_MEMBER_H
#define CLOGD_DAEMONS_LABEL_MEMBER_H

#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/labels/label_disk.h"

bool label_mirror_is_labelled(const char *uuid);

/* --- devices --- */

/* Creates the device, or changes it so that it maps all data of `disk`. NULL: the disk is absent. */
int label_member_map(const char *name, const char *id, const struct label_disk *disk,
		     char device[DISK_NUMBER_SIZE]);
/* The same, but only if the device exists. */
int label_member_remap(const char *id, const struct label_disk *disk);
/* As label_member_map(), after reading the disk. NULL: the one that it has, which may have grown. */
int label_member_attach(const char *uuid, const char *id, const char *disk,
			char device[DISK_NUMBER_SIZE]);
/* Removes the device. -EBUSY: it is open. */
int label_member_detach(const char *id);
/* Those of all disks of a mirror. */
int label_member_detach_all(const char *name);
/* How many of them exist, or a negative errno. */
int label_member_count(const char *name);
/* If a device that is none of clogd's internal ones is directly on them, `user` gets its name. Otherwise `user` stays as it is. */
void label_member_find_user(const char *name, char user[DEVICE_NAME_SIZE]);
/* Finds the devices for a list of labelled disks, by their UUIDs. A disk is absent if it has no device with a table. */
int label_member_find_devices(const struct disk_list *list, struct disk_devices *devices);
/* The disk below the device. -ENXIO: there is none. */
int label_member_disk(const char *id, char disk[DISK_NUMBER_SIZE]);
/* The same, and where on the disk the data begins. */
int label_member_extent(const char *id, char disk[DISK_NUMBER_SIZE], uint64_t *offset_sectors);

/* --- disks that come and go --- */

/* Labels a new disk, which the caller has found to be unused. `replaces`: see struct label_header. */
int label_member_create(const char *uuid, const char *disk, uint64_t size_sectors,
			const char *replaces, char id[DISK_ID_SIZE], char *reason, size_t size);
/* Scans this node for the disk. */
int label_member_find(const char *uuid, const char *id, char disk[DISK_NUMBER_SIZE], char *reason,
		      size_t size);
/* These two read the label of a disk that has its device. */
int label_member_room(const char *uuid, const char *id, uint64_t *sectors);
int label_member_replaces(const char *id, char old[DISK_ID_SIZE]);

#endif
