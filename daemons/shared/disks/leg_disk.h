/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which disk stands behind a device number. The kernel gives the number of a disk that is gone to the next one that comes:
 * what a leg has missed would be copied to a disk that has nothing of the rest.
 */
#ifndef CLOGD_DAEMONS_LEG_DISK_H
#define CLOGD_DAEMONS_LEG_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/record/disk_set.h"
#include "daemons/shared/dm/mirror_line.h"

#define LEG_DISK_SYSFS     "/sys/dev/block"
#define LEG_DISK_LINE_SIZE (DISK_ID_SIZE + 96)

struct leg_disk {
	char device[24]; /* MAJOR:MINOR; "": none is known */
	uint64_t
		sequence; /* which disk it is since the kernel booted: diskseq, from Linux 5.15 on; 0: not known */
	/* Its WWID, serial number or UUID as sysfs has it, which helpers of all releases compare; "": it has none. */
	char id[DISK_ID_SIZE];
	char identity
		[DISK_ID_SIZE]; /* the same in the form that nodes compare (disk_id.h); not saved */
	bool replaced; /* it is not the one that was in use in this place, and has nothing of the mirror */
	/* Of the data that the mirror has left on it (disk_content_digest()); 0: it was not in use since the kernel booted. */
	uint64_t digest;
	uint64_t mirror; /* stands for the device and the table that used it last; 0: not known */
};

#define LEG_DISK_NOT_READ 2 /* instead of a digest: it was in use, and has not been read since */

/* `sysfs` is LEG_DISK_SYSFS. A device that is not there has neither a sequence nor an id. */
void leg_disk_identify(const char *sysfs, const char *device, struct leg_disk *disk);
/*
 * The identity of the device with that folder in sysfs, unless it is a serial number: to read that, the kernel may ask the
 * disk, and wait for it.
 */
void leg_disk_wwid(const char *folder, char wwid[DISK_ID_SIZE]);
/* Its logical sector size; 0: it is not there. */
uint32_t leg_disk_sector_bytes(const char *sysfs, const char *device);
/*
 * That of a mirror with these legs: the largest of theirs. A leg with larger sectors would raise it, and break file systems
 * and programs that use the present size. The log device does not count.
 */
uint32_t leg_disk_mirror_sector_bytes(const char *sysfs, const struct mirror_line *mirror);
/*
 * `disk` is from leg_disk_identify(). `id`: as in another struct leg_disk, which may be that of its multipath device, or of
 * a path. False for "".
 */
bool leg_disk_has_id(const struct leg_disk *disk, const char *id);
/*
 * The ids decide where both have one, else the sequence numbers. True if neither can be compared. `one` may be from a saved
 * line; `other` is from leg_disk_identify().
 */
bool leg_disk_is_same(const struct leg_disk *one, const struct leg_disk *other);

/* As a line of text, without a newline. */
void leg_disk_write(const struct leg_disk *disk, char line[LEG_DISK_LINE_SIZE]);
/* False: there is nothing of the kind in it. */
bool leg_disk_read(const char *line, struct leg_disk *disk);

#endif
