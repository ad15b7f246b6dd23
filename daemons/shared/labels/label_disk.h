/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and writes the labels of disks (cluster/state/label/label.h), past the page cache and within a time limit. Disks are given as
 * MAJOR:MINOR. Errors are negative errno values; -ETIMEDOUT: the disk does not answer, and a write may still reach it.
 */
#ifndef CLOGD_DAEMONS_LABEL_DISK_H
#define CLOGD_DAEMONS_LABEL_DISK_H

#include "cluster/state/label/label.h"
#include "cluster/state/label/label_owner.h"
#include "daemons/shared/disks/disk_content.h"
#include "daemons/shared/disks/disk_scan.h"

/* Nobody waits for a slow disk, or writes wait until the mirror's legs have their labels. */
#define LABEL_DISK_PATIENT_MS 10000
#define LABEL_DISK_HURRIED_MS 3000

struct label_disk {
	char number[DISK_NUMBER_SIZE];
	int error; /* then the rest is all zero */
	uint64_t sectors;
	uint32_t sector_bytes;
	bool is_read_only;
	char hardware_id[DISK_ID_SIZE];
	enum label_medium medium; /* if it has a label */
	struct label label;
	/* The daemon must not overwrite it: a loop device is on it, or it is overwritten and a command has claimed it. */
	bool is_busy;
	bool lacks_backup; /* of its header; the next record brings it */
	/* What another program has put on a labelled disk, outside the mirror's data; "": nothing that libblkid knows. */
	char signature[DISK_SIGNATURE_TYPE_SIZE];
};

/* Fills in all but `number`. A label in the data of a mirror's leg that has no label of its own counts as none. */
void label_disk_read(struct label_disk *disks, size_t count, unsigned int timeout_ms);
/* Of a disk with a valid label: reads its write map, if that is in use. */
bool label_disk_has_damaged_map(const struct label_disk *disk);
/* It could be read, and is the disk with that identity. */
bool label_disk_is(const struct label_disk *disk, const char *id);
bool label_disk_is_clone(const struct label_disk *disk);
/* For an error of these functions. */
const char *label_disk_error_text(int error);

/* Each disk gets the record if it still has the header that was read; else its error is -ESTALE. */
void label_disk_write_record(const struct label_disk *const *disks, size_t count,
			     const struct label_record *record, unsigned int timeout_ms,
			     int *errors);

/* A header for a new disk: its own identities and the time. The caller sets the rest. */
void label_disk_new_header(const char *number, struct label_header *header);
/* Erases all signatures, the metadata area and, unless it `keeps_data`, the first MiB of the data. Then writes the header. */
int label_disk_format(const char *number, const struct label_header *header, bool keeps_data);
/*
 * For a disk that was overwritten: erases the traces of the other program, the write map and the header of the log, and writes `header`.
 * Unless it `keeps_records`, the disk looks rolled back from the first step on, and so gets a full copy. The mirror's
 * `size_sectors` of data are left alone, so that a late write cannot harm them. -ESTALE: it is no longer as it was read.
 */
int label_disk_restore(const struct label_disk *disk, const struct label_header *header,
		       uint64_t size_sectors, bool keeps_records);
/* Replaces the header of the disk that has this header's identity. */
int label_disk_write_header(const char *number, const struct label_header *header);
/* From now on, all of its data counts as written. */
int label_disk_void_map(const struct label_disk *disk, unsigned int timeout_ms);

/* Erases the label, but no block that another program has written. With an `id`, only the label of that disk: else -ESTALE. */
int label_disk_erase(const char *number, const char *id);

#endif
