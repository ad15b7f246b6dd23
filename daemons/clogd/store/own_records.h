/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The records of mirrors as the engine has last had them saved, or as they were recalled. Requests to the helper process carry a
 * copy. For the loop's thread only.
 */
#ifndef CLOGD_DAEMONS_OWN_RECORDS_H
#define CLOGD_DAEMONS_OWN_RECORDS_H

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/saved.h"
#include "common/uuidmap.h"

/* All zero: nothing is known. */
struct own_record {
	struct legs_entry entry;
	struct disk_set disks;         /* device-set number 0: none is known */
	uint32_t node;                 /* for which `disks` was saved */
	struct disk_list former_disks; /* before the device-set number last changed */
	bool has_preferred;
	uint8_t preferred; /* the place of the leg that this node is to read instead of the first */
};

/* All zero: there are none. */
struct own_records {
	struct uuidmap map;
};

/* Takes a SAVED_LEGS or a SAVED_DISK_SET. One that is empty or damaged leaves that part unknown, and returns false. */
bool own_records_take(struct own_records *records, const struct saved *saved);
/* For a daemon that starts, after the disk set. */
void own_records_recall_former(struct own_records *records, const char *uuid,
			       const struct disk_set *former);
/* `place` -1: none. */
void own_records_prefer(struct own_records *records, const char *uuid, int place);
/* Never NULL. Valid until the next change of that mirror's record. */
const struct own_record *own_records_find(const struct own_records *records, const char *uuid);
/* For another thread. The caller frees `disks`. */
struct own_record own_records_copy(const struct own_records *records, const char *uuid);
void own_records_free(struct own_records *records);

#endif
