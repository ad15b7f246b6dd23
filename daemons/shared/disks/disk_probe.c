/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_probe.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_work.h"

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

/* --- one disk, in a worker --- */

/*
 * The first read bypasses the page cache. If it hangs it leaves no locked page there, for which the last close of the disk
 * would wait, and with that every later open.
 */
static int read_disk(int descriptor, struct disk_probe *probe)
{
	uint8_t *start = disk_work_memory(DISK_PROBE_START_BYTES);

	(void)fcntl(descriptor, F_SETFL, O_DIRECT);
	if (pread(descriptor, start, DISK_PROBE_START_BYTES, 0) < 0)
		return -errno;
	(void)fcntl(descriptor, F_SETFL, 0);
	/* libblkid reads through the cache, which does not know what the mirror or another node has written. */
	(void)posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
	if (disk_content_signature(&(struct disk_area){.descriptor = descriptor},
				   &probe->signature))
		return -EIO;
	memcpy(probe->first_sector, start, sizeof(probe->first_sector));
	probe->is_blank = bytes_are_zero(start, DISK_PROBE_START_BYTES);
	probe->digest = bytes_hash(BYTES_HASH_START, start, DISK_PROBE_START_BYTES);
	probe->file_system_bytes = file_system_bytes(probe->signature.type, start);
	return 0;
}

static int probe_disk(const char *path, const void *request, void *probe)
{
	int descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	(void)request;
	return descriptor < 0 ? -errno : read_disk(descriptor, probe);
}

void disk_probe_all(const char *const *paths, size_t count, unsigned int timeout_ms,
		    struct disk_probe *probes)
{
	const struct disk_work work = {probe_disk, 0, sizeof(*probes), timeout_ms};
	struct disk_task *tasks = memory_new(count + 1, sizeof(*tasks));

	for (size_t i = 0; i < count; i++)
		tasks[i] = (struct disk_task){.disk = paths[i], .result = &probes[i]};
	disk_work_run(&work, tasks, count);
	for (size_t i = 0; i < count; i++)
		probes[i].error = tasks[i].error;
	free(tasks);
}

static int probe_part(const char *number, const void *part, void *signature)
{
	struct disk_area area = *(const struct disk_area *)part;

	area.descriptor = device_node_open_number(number, O_RDONLY | O_NONBLOCK);
	if (area.descriptor < 0)
		return area.descriptor;
	(void)posix_fadvise(area.descriptor, 0, 0, POSIX_FADV_DONTNEED);
	return disk_content_signature(&area, signature);
}

int disk_probe_signature(const char *number, uint64_t offset_sectors, uint64_t length_sectors,
			 unsigned int timeout_ms, struct disk_signature *signature)
{
	const struct disk_area part = {.offset_sectors = offset_sectors,
				       .length_sectors = length_sectors};
	const struct disk_work work = {probe_part, sizeof(part), sizeof(*signature), timeout_ms};

	return disk_work_run_one(&work, number, &part, signature);
}
