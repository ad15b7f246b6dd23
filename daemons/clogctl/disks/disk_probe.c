/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/disks/disk_probe.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/labels/label_disk.h"
#include "daemons/shared/paths.h"

#define DIRECT_IO_ALIGNMENT 4096

/* --- the size of a file system, which libblkid tells only from version 2.39 on --- */

static uint32_t load_32(const uint8_t *bytes)
{
	uint32_t value;

	memcpy(&value, bytes, sizeof(value));
	return value;
}

/* struct ext4_super_block, in the kernel's fs/ext4/ext4.h. */
static uint64_t ext_bytes(const uint8_t *start)
{
	enum {
		SUPER = 1024,
		BLOCKS = 0x4,
		BLOCK_SHIFT = 0x18,
		FEATURES = 0x60,
		BLOCKS_HIGH = 0x150
	};
	enum { FEATURE_64BIT = 0x80, BLOCK_SHIFT_MAX = 6 };
	const uint8_t *super = start + SUPER;
	uint64_t blocks = le32toh(load_32(super + BLOCKS));
	uint32_t shift = le32toh(load_32(super + BLOCK_SHIFT));

	if (le32toh(load_32(super + FEATURES)) & FEATURE_64BIT)
		blocks |= (uint64_t)le32toh(load_32(super + BLOCKS_HIGH)) << 32;
	return shift <= BLOCK_SHIFT_MAX ? blocks * (1024U << shift) : 0;
}

/* struct xfs_dsb, in the kernel's fs/xfs/libxfs/xfs_format.h. */
static uint64_t xfs_bytes(const uint8_t *start)
{
	enum { BLOCK_BYTES = 4, BLOCKS_HIGH = 8, BLOCKS_LOW = 12 };
	uint64_t blocks = (uint64_t)be32toh(load_32(start + BLOCKS_HIGH)) << 32 |
			  be32toh(load_32(start + BLOCKS_LOW));

	return blocks * be32toh(load_32(start + BLOCK_BYTES));
}

static uint64_t file_system_bytes(const char *type, const uint8_t *start)
{
	if (strncmp(type, "ext", strlen("ext")) == 0)
		return ext_bytes(start);
	return strcmp(type, "xfs") == 0 ? xfs_bytes(start) : 0;
}

/* --- one disk, in the child --- */

/*
 * The first read bypasses the page cache. If it hangs it leaves no locked page there, for which the last close of the disk
 * would wait, and with that every later open.
 */
static int read_disk(int descriptor, struct disk_probe *probe)
{
	static alignas(DIRECT_IO_ALIGNMENT) uint8_t start[DISK_PROBE_START_BYTES];

	(void)fcntl(descriptor, F_SETFL, O_DIRECT);
	if (pread(descriptor, start, sizeof(start), 0) < 0)
		return -errno;
	(void)fcntl(descriptor, F_SETFL, 0);
	/* libblkid reads through the cache, which does not know what the mirror or another node has written. */
	(void)posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
	if (disk_content_signature(&(struct disk_area){.descriptor = descriptor},
				   &probe->signature))
		return -EIO;
	memcpy(probe->first_sector, start, sizeof(probe->first_sector));
	probe->is_blank = bytes_are_zero(start, sizeof(start));
	probe->digest = bytes_hash(BYTES_HASH_START, start, sizeof(start));
	probe->file_system_bytes = file_system_bytes(probe->signature.type, start);
	return 0;
}

static int probe_disk(const void *context, size_t index, void *result)
{
	const char *const *paths = context;
	int descriptor = open(paths[index], O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return descriptor < 0 ? -errno : read_disk(descriptor, result);
}

void disk_probe_all(const char *const *paths, size_t count, const char *directory,
		    unsigned int timeout_ms, struct disk_probe *probes)
{
	const struct disk_work work = {.run = probe_disk,
				       .context = paths,
				       .result_size = sizeof(*probes),
				       .lock_directory = directory,
				       .timeout_ms = timeout_ms};
	int *errors = memory_new(count, sizeof(*errors));

	disk_work_run(&work, paths, count, probes, errors);
	for (size_t i = 0; i < count; i++)
		probes[i].error = errors[i];
	free(errors);
}

struct part {
	const char *number;
	struct disk_area area;
};

static int probe_part(const void *context, size_t index, void *result)
{
	const struct part *part = context;
	struct disk_area area = part->area;
	unsigned int major_number = 0;
	unsigned int minor_number = 0;

	(void)index;
	(void)device_node_parse(part->number, &major_number, &minor_number);
	area.descriptor = device_node_open(PROCESS_NODE_DIR, major_number, minor_number,
					   O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (area.descriptor < 0)
		return area.descriptor;
	(void)posix_fadvise(area.descriptor, 0, 0, POSIX_FADV_DONTNEED);
	return disk_content_signature(&area, result);
}

int disk_probe_signature(const char *number, uint64_t offset_sectors, uint64_t length_sectors,
			 struct disk_signature *signature)
{
	const struct part part = {
		number, {.offset_sectors = offset_sectors, .length_sectors = length_sectors}};
	const struct disk_work work = {.run = probe_part,
				       .context = &part,
				       .result_size = sizeof(*signature),
				       .lock_directory = PROCESS_RUN_DIR,
				       .timeout_ms = LABEL_DISK_PATIENT_MS};
	int error;

	disk_work_run(&work, &number, 1, signature, &error);
	return error;
}
