/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the real code calls only for things that are not simulated: disks without a label, destroyed mirrors, and so on. */
#include <stdlib.h>

#include "daemons/shared/disks/disk_placeholder.h"
#include "daemons/shared/disks/disk_probe.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/start/labelled_node.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters) */

const struct disk_roots DISK_ROOTS;

void disk_scan_choose(const struct disk_roots *roots, const struct disk_set *set, uint32_t node,
		      struct disk_devices *disks, enum disk_source sources[DISK_PLACES])
{
	abort();
}

int disk_placeholder(uint8_t place, char number[DISK_NUMBER_SIZE])
{
	abort();
}

int disk_probe_signature(const char *number, uint64_t offset_sectors, uint64_t length_sectors,
			 unsigned int timeout_ms, struct disk_signature *signature)
{
	abort();
}

void labelled_forget(const char *uuid)
{
	abort();
}

int label_member_attach(const char *uuid, const char *id, const char *disk,
			char device[DISK_NUMBER_SIZE])
{
	abort();
}

int label_member_detach(const char *id)
{
	abort();
}

/* NOLINTEND(misc-unused-parameters) */
