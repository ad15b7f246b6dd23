/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out what is on some disks, within a time limit even if they hang. */
#ifndef CLOGD_DAEMONS_DISK_PROBE_H
#define CLOGD_DAEMONS_DISK_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "daemons/shared/disks/disk_content.h"

/* The start of a disk: every file system, partition table and volume manager in common use writes something there. */
#define DISK_PROBE_START_BYTES ((size_t)1 << 20)

struct disk_probe {
	/* A negative errno, and then all else is zero; -ETIMEDOUT: the disk does not answer. */
	int error;
	uint8_t first_sector[512];
	bool is_blank;   /* the start has nothing but zeros */
	uint64_t digest; /* of the start */
	struct disk_signature signature;
	uint64_t file_system_bytes; /* 0: not known */
};

/* Reads the disks at the same time. */
void disk_probe_all(const char *const *paths, size_t count, unsigned int timeout_ms,
		    struct disk_probe *probes);
/* Only the signature of a part of the disk MAJOR:MINOR. 0 or a negative errno. */
int disk_probe_signature(const char *number, uint64_t offset_sectors, uint64_t length_sectors,
			 unsigned int timeout_ms, struct disk_signature *signature);

#endif
