/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is on a disk that is in the place of a leg or of the log device, and that may not have been there before. */
#ifndef CLOGD_DAEMONS_DISK_CONTENT_H
#define CLOGD_DAEMONS_DISK_CONTENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What refusals advise: after it disk_content_is_empty() is true. It writes zeros where the disk cannot discard. */
#define DISK_CONTENT_ERASE "blkdiscard -zf"

#define DISK_CONTENT_BLOCK_BYTES 4096

/* A leg on a disk that is open for reading, without O_DIRECT. */
struct disk_area {
	int descriptor;
	uint64_t offset_sectors, length_sectors; /* a length of 0: up to its end */
};

/* The type of the signature of a labelled mirror's disk. */
#define DISK_CONTENT_LABEL "clogd_label"

#define DISK_SIGNATURE_TYPE_SIZE 32

/* A label of clogd's, or the file system, volume or partition table that libblkid finds. */
struct disk_signature {
	char type[DISK_SIGNATURE_TYPE_SIZE]; /* "": there is none */
	char uuid[128]; /* with that of the member, in an array or a pool; "": it has none */
};

/* 0, or -EIO. */
int disk_content_signature(const struct disk_area *area, struct disk_signature *signature);
/* A part of a disk, in memory. */
struct disk_excerpt {
	const uint8_t *bytes;
	size_t size;
	uint64_t offset_bytes;
};

/* What libblkid would find on a disk of `disk_bytes` that has zeros everywhere else. 0, or -EIO. */
int disk_content_signature_in(const struct disk_excerpt *excerpts, size_t count,
			      uint64_t disk_bytes, struct disk_signature *signature);
/* As wipefs does, on a disk that is open for reading and writing. 0, or -EIO. */
int disk_content_erase_signatures(int descriptor);
/* Both have a signature of the same type, with the same UUID. */
bool disk_content_same_identity(const struct disk_area *area, const struct disk_area *other);

/*
 * Reading a whole disk takes hours, so these functions read samples: the first and the last MiB, and 64 pieces of 64 KiB
 * in between.
 *
 * Empty: no signature, no mirror log, and only zeros in the samples, because encrypted volumes and databases may have no
 * signature. The first block need not be zero: wipefs leaves the rest of a header there. False if it cannot be read.
 */
bool disk_content_is_empty(const struct disk_area *area);
/* The same, where blocks for which `is_own` is true count as zeros. */
bool disk_content_is_empty_except(const struct disk_area *area,
				  bool (*is_own)(const uint8_t *block));
/* A hash of the samples, to notice that a disk was written to. 0: it cannot be read. */
uint64_t disk_content_digest(const struct disk_area *area);

enum disk_log {
	DISK_LOG_NONE,
	DISK_LOG_OWN,
	DISK_LOG_OTHERS, /* another mirror's, or one that does not say whose it is */
};
/* `block`: the first 512 bytes. `devices_id`: of the administrator's table; a log of version 0.1.0 says no more than that. */
enum disk_log disk_content_log(const uint8_t *block, const char *uuid, uint32_t devices_id);

#endif
