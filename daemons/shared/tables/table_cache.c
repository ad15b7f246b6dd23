/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/tables/table_cache.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/shared/files/mirror_file.h"

#define DISKS      ".disks"
#define DISKS_SIZE (MIRROR_LEGS_MAX * (LEG_DISK_LINE_SIZE + 8))

void table_cache_store(const char *uuid, const struct dm_table *table)
{
	char text[MIRROR_LINE_SIZE + 32];

	(void)snprintf(text, sizeof(text), "%" PRIu64 " %s\n", table->length_sectors,
		       table->parameters);
	(void)mirror_file_write(uuid, "", text, strlen(text));
}

void table_cache_store_disks(const char *uuid, const struct leg_disk *disks, size_t count)
{
	char text[DISKS_SIZE];

	*text = '\0';
	for (size_t i = 0; i < count; i++) {
		char line[LEG_DISK_LINE_SIZE];

		leg_disk_write(&disks[i], line);
		if (disks[i].device[0])
			text_append(text, sizeof(text), "%zu %s\n", i, line);
	}
	(void)mirror_file_write(uuid, DISKS, text, strlen(text));
}

void table_cache_load_disks(const char *uuid, struct leg_disk *disks, size_t count)
{
	char text[DISKS_SIZE];
	char *next = text;
	const char *line;

	text[mirror_file_read(uuid, DISKS, text, sizeof(text) - 1)] = '\0';
	while ((line = strsep(&next, "\n")) && *line) {
		char *rest;
		unsigned long place = strtoul(line, &rest, 10);

		if (place < count)
			(void)leg_disk_read(rest, &disks[place]);
	}
}

int table_cache_load(const char *uuid, struct dm_table *table)
{
	char line[MIRROR_LINE_SIZE + 32];
	char *end;

	*table = (struct dm_table){.type = "mirror"};
	line[mirror_file_read(uuid, "", line, sizeof(line) - 1)] = '\0';
	line[strcspn(line, "\n")] = '\0';
	table->length_sectors = strtoull(line, &end, 10);
	if (*end != ' ' || strlen(end + 1) >= sizeof(table->parameters))
		return -ENODATA;
	memcpy(table->parameters, end + 1, strlen(end + 1) + 1);
	return 0;
}
