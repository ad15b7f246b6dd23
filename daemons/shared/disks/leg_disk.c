/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/leg_disk.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/sysfs.h"

#define NO_ID "-"

/* Reads a line as one word: trailing blanks are dropped, others replaced. False: it is missing or empty. */
static bool read_word(const char *folder, const char *name, char *word, size_t size)
{
	size_t length;

	if (!sysfs_read_line(folder, name, word, size))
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

static uint64_t read_number(const char *folder, const char *name)
{
	char word[24];

	return read_word(folder, name, word, sizeof(word)) ? strtoull(word, NULL, 10) : 0;
}

static void read_ids(const char *folder, bool reads_serial, struct leg_disk *disk)
{
	static const struct {
		const char *file;
		enum disk_id_source source;
	} files[] = {
		{"dm/uuid", DISK_ID_DM_UUID},   {"wwid", DISK_ID_WWID},
		{"device/wwid", DISK_ID_WWID},  {"serial", DISK_ID_SERIAL},
		{"device/cid", DISK_ID_SERIAL}, {"md/uuid", DISK_ID_MD_UUID},
	};
	unsigned partition = (unsigned)read_number(folder, "partition");
	char value[DISK_ID_VALUE_SIZE];
	char name[32];

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		/* A partition has the attributes of its disk one level up. */
		(void)snprintf(name, sizeof(name), "%s%s", partition ? "../" : "", files[i].file);
		if ((files[i].source == DISK_ID_SERIAL && !reads_serial) ||
		    !read_word(folder, name, value, sizeof(value)))
			continue;
		/* What a driver prints for a serial number that was never set, as User-Mode Linux does. */
		if (strcmp(value, "(null)") == 0)
			return;
		disk_id_make(files[i].source, value, partition, disk->identity);
		text_append(disk->id, sizeof(disk->id), "%s", value);
		if (partition)
			text_append(disk->id, sizeof(disk->id), "/%u", partition);
		return;
	}
}

void leg_disk_identify(const char *sysfs, const char *device, struct leg_disk *disk)
{
	char folder[PATH_MAX];

	*disk = (struct leg_disk){0};
	(void)snprintf(disk->device, sizeof(disk->device), "%s", device);
	(void)snprintf(folder, sizeof(folder), "%s/%s", sysfs, device);
	disk->sequence = read_number(folder, "diskseq");
	if (!disk->sequence)
		disk->sequence = read_number(folder, "../diskseq");
	read_ids(folder, true, disk);
}

void leg_disk_wwid(const char *folder, char wwid[DISK_ID_SIZE])
{
	struct leg_disk disk = {0};

	read_ids(folder, false, &disk);
	memcpy(wwid, disk.identity, DISK_ID_SIZE);
}

uint32_t leg_disk_sector_bytes(const char *sysfs, const char *device)
{
	char folder[PATH_MAX];
	uint64_t bytes;

	(void)snprintf(folder, sizeof(folder), "%s/%s", sysfs, device);
	bytes = read_number(folder, "queue/logical_block_size");
	return (uint32_t)(bytes ? bytes : read_number(folder, "../queue/logical_block_size"));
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

bool leg_disk_has_id(const struct leg_disk *disk, const char *id)
{
	char identity[DISK_ID_SIZE];

	if (*id && strcmp(id, disk->id) == 0)
		return true;
	/* That of a partition is not what sysfs has said. */
	if (strchr(id, '/'))
		return false;
	disk_id_make(disk_id_is_multipath(id) ? DISK_ID_DM_UUID : DISK_ID_WWID, id, 0, identity);
	return disk_id_is_global(identity) && strcmp(identity, disk->identity) == 0;
}

bool leg_disk_is_same(const struct leg_disk *one, const struct leg_disk *other)
{
	/* A rescan gives a SCSI device the WWID of another LUN, and leaves its sequence number as it is. */
	if (one->id[0] && other->id[0])
		return leg_disk_has_id(other, one->id);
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
	if (sscanf(line, "%23s %" SCNu64 " %d %159s %" SCNx64 " %" SCNx64, disk->device,
		   &disk->sequence, &replaced, disk->id, &disk->digest, &disk->mirror) != 6)
		return false;
	disk->replaced = replaced != 0;
	if (strcmp(disk->id, NO_ID) == 0)
		disk->id[0] = '\0';
	return true;
}
