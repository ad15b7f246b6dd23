/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/leg_disk.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/shared/sysfs.h"

#define NO_ID "-"

/* A line as one word: blanks at its end are dropped, others replaced. False: there is none. */
static bool read_word(const char *folder, const char *name, char word[LEG_DISK_ID_SIZE])
{
	size_t length;

	if (!sysfs_read_line(folder, name, word, LEG_DISK_ID_SIZE))
		word[0] = '\0';
	length = strlen(word);
	while (length > 0 && isspace((unsigned char)word[length - 1]))
		length--;
	word[length] = '\0';
	for (char *at = word; *at; at++)
		if (!isgraph((unsigned char)*at))
			*at = '_';
	return length > 0;
}

static void read_id(const char *folder, char id[LEG_DISK_ID_SIZE])
{
	/* That of a partition is the disk's, one level up, with the partition's number. */
	static const char *const names[] = {"dm/uuid",   "wwid",           "device/wwid",
					    "serial",    "device/cid",     "../wwid",
					    "../serial", "../device/wwid", "../device/cid",
					    "../dm/uuid"};
	char partition[LEG_DISK_ID_SIZE];
	size_t length;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (read_word(folder, names[i], id))
			break;
	/* What a driver prints for a serial number that was never set, as User-Mode Linux does. */
	if (strcmp(id, "(null)") == 0)
		id[0] = '\0';
	length = strlen(id);
	if (length > 0 && read_word(folder, "partition", partition))
		(void)snprintf(id + length, LEG_DISK_ID_SIZE - length, "/%.8s", partition);
}

void leg_disk_identify(const char *sysfs, const char *device, struct leg_disk *disk)
{
	char folder[PATH_MAX];
	char word[LEG_DISK_ID_SIZE];

	*disk = (struct leg_disk){0};
	(void)snprintf(disk->device, sizeof(disk->device), "%s", device);
	(void)snprintf(folder, sizeof(folder), "%s/%s", sysfs, device);
	if (read_word(folder, "diskseq", word) || read_word(folder, "../diskseq", word))
		disk->sequence = strtoull(word, NULL, 10);
	read_id(folder, disk->id);
}

uint32_t leg_disk_sector_bytes(const char *sysfs, const char *device)
{
	char folder[PATH_MAX];
	char word[LEG_DISK_ID_SIZE];

	(void)snprintf(folder, sizeof(folder), "%s/%s", sysfs, device);
	return read_word(folder, "queue/logical_block_size", word) ||
			       read_word(folder, "../queue/logical_block_size", word)
		       ? (uint32_t)strtoul(word, NULL, 10)
		       : 0;
}

uint32_t leg_disk_mirror_sector_bytes(const char *sysfs, const struct mirror_line *mirror)
{
	uint32_t largest = 512;

	for (size_t i = 0; i < mirror->leg_count; i++) {
		uint32_t bytes = leg_disk_sector_bytes(sysfs, mirror->legs[i].device);

		if (bytes > largest)
			largest = bytes;
	}
	return largest;
}

bool leg_disk_is_same(const struct leg_disk *one, const struct leg_disk *other)
{
	/* A rescan gives a SCSI device the WWID of another LUN, and leaves its sequence number as it is. */
	if (one->id[0] && other->id[0])
		return strcmp(one->id, other->id) == 0;
	return !one->sequence || !other->sequence || one->sequence == other->sequence;
}

void leg_disk_write(const struct leg_disk *disk, char line[LEG_DISK_LINE_SIZE])
{
	(void)snprintf(line, LEG_DISK_LINE_SIZE, "%s %" PRIu64 " %d %s %" PRIx64 " %" PRIx64,
		       disk->device, disk->sequence, disk->replaced, disk->id[0] ? disk->id : NO_ID,
		       disk->digest, disk->mirror);
}

bool leg_disk_read(const char *line, struct leg_disk *disk)
{
	int replaced;

	*disk = (struct leg_disk){0};
	/* Older daemons end the line after the id. */
	if (sscanf(line, "%23s %" SCNu64 " %d %159s %" SCNx64 " %" SCNx64, disk->device,
		   &disk->sequence, &replaced, disk->id, &disk->digest, &disk->mirror) < 4)
		return false;
	disk->replaced = replaced != 0;
	if (strcmp(disk->id, NO_ID) == 0)
		disk->id[0] = '\0';
	return true;
}
