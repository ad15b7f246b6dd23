/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/compare/leg_reader.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <linux/fs.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "common/printable.h"
#include "daemons/clogctl/compare/verifier.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"
#include "daemons/shared/sysfs.h"

#define SECTOR          512
#define NODE_DIRECTORY  "/dev"
#define BUFFER_ALIGNING 4096 /* what direct I/O wants at most */

/* --- names --- */

static bool read_mapper_name(const struct leg *leg, char name[DEVICE_NAME_SIZE])
{
	char folder[64];

	(void)snprintf(folder, sizeof(folder), "/sys/dev/block/%u:%u", leg->major_number,
		       leg->minor_number);
	return sysfs_read_line(folder, "dm/name", name, DEVICE_NAME_SIZE);
}

/* As people know it: /dev/mapper/leg-a, /dev/sdb1. */
static void find_name(struct leg *leg)
{
	char mapper[DEVICE_NAME_SIZE];
	char path[PATH_MAX];
	char target[PATH_MAX];
	ssize_t length;

	if (read_mapper_name(leg, mapper)) {
		(void)snprintf(path, sizeof(path), "/dev/mapper/%s", mapper);
		printable_copy(leg->name, sizeof(leg->name), path);
		return;
	}
	(void)snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", leg->major_number,
		       leg->minor_number);
	length = readlink(path, target, sizeof(target) - 1);
	target[length > 0 ? length : 0] = '\0';
	if (length > 0)
		(void)snprintf(leg->name, sizeof(leg->name), "/dev/%.*s", DEVICE_NAME_SIZE,
			       basename(target));
	else
		(void)snprintf(leg->name, sizeof(leg->name), "%u:%u", leg->major_number,
			       leg->minor_number);
	/* The kernel writes "cciss!c0d0" for a device in a directory. */
	for (char *at = leg->name; (at = strchr(at, '!'));)
		*at = '/';
}

/* --- the table --- */

static uint64_t digest_of(const struct dm_table *table, const struct mirror_line *line)
{
	uint64_t digest =
		bytes_hash(BYTES_HASH_START, &table->length_sectors, sizeof(table->length_sectors));

	for (size_t i = 0; i < line->leg_count; i++) {
		digest = bytes_hash(digest, line->legs[i].device, strlen(line->legs[i].device) + 1);
		digest = bytes_hash(digest, line->legs[i].offset, strlen(line->legs[i].offset) + 1);
	}
	return digest;
}

static int read_line(const char *device, struct dm_table *table, struct mirror_line *line)
{
	int error = dm_table_read(device, false, table);

	if (!error && strcmp(table->type, "mirror") != 0)
		error = -ENOENT;
	return error ? error : mirror_line_parse(table->parameters, line);
}

/* What clogd gives a mirror that has lost all legs but one takes writes and keeps nothing. */
static bool is_nothing(const struct leg *leg)
{
	char mapper[DEVICE_NAME_SIZE];

	return read_mapper_name(leg, mapper) && strcmp(mapper, LEGS_NOTHING) == 0;
}

static int take_leg(struct leg_reader *reader, const struct mirror_leg *from)
{
	struct leg *leg = &reader->legs[reader->count];
	char *end;

	*leg = (struct leg){.descriptor = -1};
	leg->offset = strtoull(from->offset, &end, 10) * SECTOR;
	if (*end || !device_node_parse(from->device, &leg->major_number, &leg->minor_number))
		return -EINVAL;
	if (is_nothing(leg))
		return 0;
	find_name(leg);
	if (posix_memalign((void **)&leg->buffer, BUFFER_ALIGNING, VERIFIER_PIECE_BYTES))
		return -ENOMEM;
	reader->contents[reader->count++] = leg->buffer;
	return 0;
}

/* The daemon gives UUIDs as printable text, device-mapper as they are. */
static int find_device(const char *printable_uuid, struct leg_reader *reader)
{
	char printable[ULOG_UUID_SIZE * PRINTABLE_GROWTH];
	struct device_list list = {0};
	int error = device_dm_scan(&list);

	for (size_t i = 0; i < list.count && !*reader->device; i++) {
		const struct device_entry *entry = &list.entries[i];

		printable_copy(printable, sizeof(printable), entry->uuid);
		if (strcmp(printable, printable_uuid) != 0)
			continue;
		ulog_uuid_copy(reader->uuid, entry->uuid);
		memcpy(reader->device, entry->name, sizeof(reader->device));
	}
	device_list_free(&list);
	return error ? error : *reader->device ? 0 : -ENOENT;
}

int leg_reader_find(const char *uuid, struct leg_reader *reader)
{
	struct dm_table table;
	struct mirror_line line;
	int error;

	*reader = (struct leg_reader){0};
	device_dm_init();
	error = find_device(uuid, reader);
	if (!error)
		error = read_line(reader->device, &table, &line);
	if (error)
		return error;
	reader->bytes = table.length_sectors * SECTOR;
	reader->digest = digest_of(&table, &line);
	for (size_t i = 0; i < line.leg_count && !error; i++)
		error = take_leg(reader, &line.legs[i]);
	if (error)
		leg_reader_free(reader);
	return error;
}

void leg_reader_free(struct leg_reader *reader)
{
	leg_reader_close(reader);
	for (size_t i = 0; i < reader->count; i++)
		free(reader->legs[i].buffer);
	reader->count = 0;
}

size_t leg_reader_find_leg(const struct leg_reader *reader, const char *path)
{
	struct stat device;
	size_t at = 0;

	if (stat(path, &device) < 0 || !S_ISBLK(device.st_mode))
		return reader->count;
	while (at < reader->count && (reader->legs[at].major_number != major(device.st_rdev) ||
				      reader->legs[at].minor_number != minor(device.st_rdev)))
		at++;
	return at;
}

bool leg_reader_is_current(const struct leg_reader *reader)
{
	struct dm_table table;
	struct mirror_line line;

	return read_line(reader->device, &table, &line) == 0 &&
	       strcmp(line.uuid, reader->uuid) == 0 && digest_of(&table, &line) == reader->digest;
}

/* --- reading --- */

static void note_sector_size(struct leg_reader *reader, int descriptor)
{
	unsigned int bytes;

	if (ioctl(descriptor, BLKPBSZGET, &bytes) == 0 && bytes > reader->sector_bytes)
		reader->sector_bytes = bytes;
}

int leg_reader_open(struct leg_reader *reader)
{
	reader->sector_bytes = SECTOR;
	for (size_t i = 0; i < reader->count; i++) {
		struct leg *leg = &reader->legs[i];

		leg->descriptor =
			device_node_open(NODE_DIRECTORY, leg->major_number, leg->minor_number,
					 O_RDONLY | O_DIRECT | O_CLOEXEC);
		if (leg->descriptor >= 0) {
			note_sector_size(reader, leg->descriptor);
			continue;
		}
		reader->failed = i;
		reader->error = leg->descriptor;
		leg->descriptor = -1;
		leg_reader_close(reader);
		return reader->error;
	}
	return 0;
}

void leg_reader_close(struct leg_reader *reader)
{
	for (size_t i = 0; i < reader->count; i++) {
		if (reader->legs[i].descriptor >= 0)
			(void)close(reader->legs[i].descriptor);
		reader->legs[i].descriptor = -1;
	}
}

struct reading {
	const struct leg *leg;
	uint64_t offset;
	size_t bytes;
	int error;
	pthread_t thread;
	bool has_thread;
};

static void *read_leg(void *context)
{
	struct reading *reading = context;
	size_t done = 0;

	while (done < reading->bytes) {
		ssize_t got = pread(reading->leg->descriptor, reading->leg->buffer + done,
				    reading->bytes - done,
				    (off_t)(reading->leg->offset + reading->offset + done));

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0) {
			reading->error = got ? -errno : -EIO;
			break;
		}
		done += (size_t)got;
	}
	return NULL;
}

const uint8_t *const *leg_reader_read(struct leg_reader *reader, uint64_t offset, size_t bytes)
{
	struct reading readings[MIRROR_LEGS_MAX];

	reader->failed_legs = 0;
	for (size_t i = reader->count; i-- > 0;) {
		struct reading *reading = &readings[i];

		*reading =
			(struct reading){.leg = &reader->legs[i], .offset = offset, .bytes = bytes};
		reading->has_thread =
			i > 0 && pthread_create(&reading->thread, NULL, read_leg, reading) == 0;
		if (!reading->has_thread)
			(void)read_leg(reading);
	}
	for (size_t i = 0; i < reader->count; i++) {
		if (readings[i].has_thread)
			(void)pthread_join(readings[i].thread, NULL);
		if (!readings[i].error)
			continue;
		reader->failed_legs |= (uint16_t)(1U << i);
		reader->failed = i;
		reader->error = readings[i].error;
	}
	return reader->failed_legs ? NULL : reader->contents;
}
