/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/node_discards.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/ctlproto.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/start/labelled_node.h"
#include "daemons/shared/sysfs.h"

#define SECTOR 512
/* Other versions read it. */
#define REFUSAL "bytes that it has discarded: "

/* The 14th field of "stat" is the sectors that were discarded (the kernel's Documentation/block/stat.rst). */
uint64_t node_discards_bytes(unsigned int major_number, unsigned int minor_number)
{
	char folder[64];
	char line[512];
	uint64_t sectors;

	(void)snprintf(folder, sizeof(folder), "/sys/dev/block/%u:%u", major_number, minor_number);
	if (!sysfs_read_line(folder, "stat", line, sizeof(line)) ||
	    sscanf(line, "%*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %" SCNu64,
		   &sectors) != 1)
		return 0;
	return sectors * SECTOR;
}

static uint64_t bytes_of_mirror(const char *uuid)
{
	struct device_list list = {0};
	uint64_t bytes = 0;

	if (device_dm_scan(&list) == 0) {
		const struct device_entry *entry;

		device_list_sort(&list);
		entry = device_list_find(&list, uuid);
		if (entry)
			bytes = node_discards_bytes(entry->major_number, entry->minor_number);
	}
	device_list_free(&list);
	return bytes;
}

int node_discards_check(struct reporter reporter, const char *node_id, const char *uuid)
{
	struct labelled_node node;
	int status = labelled_await_daemon(reporter, &node);
	uint64_t bytes;

	if (status || node.id != strtoull(node_id, NULL, 10))
		return status;
	bytes = bytes_of_mirror(uuid);
	return bytes ? reporter_fail(reporter, REFUSAL "%" PRIu64, bytes) : CTL_FINE;
}

uint64_t node_discards_parse(const char *refusal)
{
	const char *found = strstr(refusal, REFUSAL);

	return found ? strtoull(found + strlen(REFUSAL), NULL, 10) : 0;
}
