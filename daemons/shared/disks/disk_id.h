/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns what sysfs says of a device into its identity, in the form that cluster/state/record/disk_set.h describes. One LUN gets the
 * same word as a multipath device and as a plain disk. Nodes compare and store these words, so a later release must not
 * give the same disk another word of the same kind.
 */
#ifndef CLOGD_DAEMONS_DISK_ID_H
#define CLOGD_DAEMONS_DISK_ID_H

#include "cluster/state/record/disk_set.h"

#define DISK_ID_VALUE_SIZE 4096 /* of an attribute in sysfs, with NUL */

enum disk_id_source {
	DISK_ID_DM_UUID,
	DISK_ID_MD_UUID,
	DISK_ID_WWID,
	DISK_ID_SERIAL,
};

/* `partition`: its number, or 0. `id` is "" if the value is a default, or only tells where the device is attached. */
void disk_id_make(enum disk_id_source source, const char *value, unsigned partition,
		  char id[DISK_ID_SIZE]);

/*
 * Whether `word` is that identity in one of the spellings that people copy: as it is, without its kind, as multipath or
 * lsblk prints a WWID, or as a name in /dev/disk/by-id or /dev/mapper, which need not exist.
 */
bool disk_id_is_named(const char *id, const char *word);

/* The device-mapper UUID of a multipath device begins with this. */
#define DISK_ID_MULTIPATH "mpath-"
bool disk_id_is_multipath(const char *dm_uuid);

#define DISK_ID_DM_UUID_SIZE 129

/* The device-mapper UUID that gives a device the identity of a labelled disk, or that of its log area. */
void disk_id_to_dm_uuid(const char *id, char uuid[DISK_ID_DM_UUID_SIZE]);

#endif
