/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_links.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/bytes.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/sysfs.h"
#include "daemons/shared/write_cache.h"

/*
 * iSCSI connects again without a uevent, and not every target reports a unit attention then. But the new TCP connection has
 * another port. False: the session has no connection now.
 */
static bool read_iscsi_port(const char *device, char *port, size_t size)
{
	char pattern[PATH_MAX + 64];
	bool is_connected;
	glob_t found;

	(void)snprintf(pattern, sizeof(pattern),
		       "%s/../../connection*/iscsi_connection/*/local_port", device);
	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return true;
	is_connected = sysfs_read_line("", found.gl_pathv[0], port, size);
	globfree(&found);
	return is_connected;
}

static bool add_link(void *context, const char *number)
{
	struct disk_links *links = context;
	char device[PATH_MAX];
	char port[16] = "";
	char line[32];

	/* A partition has the device of its disk. */
	(void)snprintf(device, sizeof(device), LEG_DISK_SYSFS "/%s/%sdevice", number,
		       block_tree_read(number, "partition", line, sizeof(line)) ? "../" : "");
	/* These are the words of SCSI and of NVMe. */
	if (links->count < DISK_LINKS_MAX && sysfs_read_line(device, "state", line, sizeof(line)) &&
	    (strcmp(line, "running") == 0 || strcmp(line, "live") == 0) &&
	    read_iscsi_port(device, port, sizeof(port)))
		links->ids[links->count++] = (uint32_t)bytes_hash(
			bytes_hash(BYTES_HASH_START, number, strlen(number)), port, strlen(port));
	return true;
}

void disk_links_find(const char *disk, struct disk_links *links)
{
	links->count = 0;
	if (write_cache_is_volatile(disk))
		block_tree_down(disk, links, add_link);
}
