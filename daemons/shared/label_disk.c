/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/label_disk.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdalign.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "cluster/state/label_verdict.h"
#include "common/memory.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disk_content.h"
#include "daemons/shared/disk_work.h"
#include "daemons/shared/leg_disk.h"
#include "daemons/shared/paths.h"

#define HEADERS_BYTES ((size_t)LABEL_HEADER_COPIES * LABEL_BLOCK_BYTES)
#define MIB           (UINT64_C(1) << 20)
#define FORMAT_MS     120000

/* --- in the child, which ends without closing or freeing anything --- */

static int open_disk(const char *number, int flags)
{
	unsigned int major_number;
	unsigned int minor_number;

	if (!device_node_parse(number, &major_number, &minor_number))
		return -ENXIO;
	return device_node_open(PROCESS_NODE_DIR, major_number, minor_number,
				flags | O_NONBLOCK | O_CLOEXEC);
}

/* All zero, and aligned for direct I/O. */
static uint8_t *new_blocks(size_t size)
{
	uint8_t *bytes = memory_new(1, size + LABEL_BLOCK_BYTES);

	return bytes + (LABEL_BLOCK_BYTES - (uintptr_t)bytes % LABEL_BLOCK_BYTES);
}

static int read_at(int descriptor, uint8_t *bytes, size_t size, uint64_t offset)
{
	ssize_t length = pread(descriptor, bytes, size, (off_t)offset);

	return length == (ssize_t)size ? 0 : length < 0 ? -errno : -EIO;
}

/* Blocks that cannot be read are left as zeros. */
static void read_each_block(int descriptor, uint8_t *bytes, size_t size, uint64_t offset)
{
	for (size_t at = 0; at < size; at += LABEL_BLOCK_BYTES)
		if (read_at(descriptor, bytes + at, LABEL_BLOCK_BYTES, offset + at))
			memset(bytes + at, 0, LABEL_BLOCK_BYTES);
}

static int write_unflushed(int descriptor, const uint8_t *bytes, size_t size, uint64_t offset)
{
	ssize_t length = pwrite(descriptor, bytes, size, (off_t)offset);

	return length == (ssize_t)size ? 0 : length < 0 ? -errno : -EIO;
}

static int write_at(int descriptor, const uint8_t *bytes, size_t size, uint64_t offset)
{
	int error = write_unflushed(descriptor, bytes, size, offset);

	if (error)
		return error;
	return fdatasync(descriptor) ? -errno : 0;
}

static int write_zeros(int descriptor, uint64_t offset, uint64_t end)
{
	const uint8_t *zeros = new_blocks(MIB);
	int error = 0;

	for (; offset < end && !error; offset += MIB)
		error = write_at(descriptor, zeros, end - offset < MIB ? end - offset : MIB,
				 offset);
	return error;
}

/* A copy with a bad sector is left as zeros, if the other one shows that the disk has a label. */
static int read_headers(int descriptor, uint8_t *blocks)
{
	int error = read_at(descriptor, blocks, HEADERS_BYTES, LABEL_HEADER_OFFSET);
	struct label_header header;

	if (!error)
		return 0;
	read_each_block(descriptor, blocks, HEADERS_BYTES, LABEL_HEADER_OFFSET);
	return label_header_decode(blocks, &header) == LABEL_VALID ? 0 : error;
}

/* Returns the descriptor. A device number may have gone to another disk since it was read. */
static int open_to_write(const char *number, const char *id)
{
	uint8_t *blocks = new_blocks(HEADERS_BYTES);
	int descriptor = open_disk(number, O_RDWR | O_DIRECT);
	struct label_header header;
	int error;

	if (descriptor < 0 || !id)
		return descriptor;
	error = read_headers(descriptor, blocks);
	if (error)
		return error;
	return label_header_decode(blocks, &header) == LABEL_VALID && strcmp(header.id, id) == 0
		       ? descriptor
		       : -ESTALE;
}

/* One copy after the other, so that a power failure leaves one whole. */
static int write_headers(int descriptor, const struct label_header *header)
{
	uint8_t *block = new_blocks(LABEL_BLOCK_BYTES);
	int error = 0;

	label_header_encode(header, block);
	for (size_t i = 0; i < LABEL_HEADER_COPIES && !error; i++)
		error = write_at(descriptor, block, LABEL_BLOCK_BYTES,
				 LABEL_HEADER_OFFSET + i * LABEL_BLOCK_BYTES);
	return error;
}

/* --- reading --- */

static int read_label(int descriptor, struct label *label)
{
	uint8_t *bytes = new_blocks(LABEL_BYTES);
	uint8_t *ring = bytes + LABEL_RING_OFFSET;
	int error = read_headers(descriptor, bytes + LABEL_HEADER_OFFSET);

	if (error || label_header_decode(bytes + LABEL_HEADER_OFFSET, &label->header) == LABEL_NONE)
		return error;
	error = read_at(descriptor, ring, LABEL_RING_BYTES, LABEL_RING_OFFSET);
	if (error)
		read_each_block(descriptor, ring, LABEL_RING_BYTES, LABEL_RING_OFFSET);
	label_decode(bytes, label);
	/* A bad sector in the ring may have held the newest record, so the other blocks are not enough. */
	if (read_at(descriptor, ring, LABEL_RING_BYTES, LABEL_COPY_OFFSET) == 0 &&
	    label_add_copy(ring, label))
		return 0;
	return error;
}

static int read_disk(const void *context, size_t index, void *result)
{
	const char *number = ((const char *const *)context)[index];
	int descriptor = open_disk(number, O_RDONLY | O_DIRECT);
	struct label_disk *disk = result;
	struct leg_disk hardware;
	int sector_bytes;
	uint64_t bytes;

	if (descriptor < 0)
		return descriptor;
	if (ioctl(descriptor, BLKGETSIZE64, &bytes) || ioctl(descriptor, BLKSSZGET, &sector_bytes))
		return -errno;
	if (!bytes)
		return -ENOMEDIUM;
	disk->sectors = bytes / 512;
	disk->sector_bytes = (uint32_t)sector_bytes;
	leg_disk_identify(LEG_DISK_SYSFS, number, &hardware);
	memcpy(disk->hardware_id, hardware.identity, DISK_ID_SIZE);
	return bytes < LABEL_BYTES ? 0 : read_label(descriptor, &disk->label);
}

void label_disk_read(struct label_disk *disks, size_t count, unsigned int timeout_ms)
{
	char(*numbers)[DISK_NUMBER_SIZE] = memory_new(count + 1, sizeof(*numbers));
	const char **names = memory_new(count + 1, sizeof(*names));
	int *errors = memory_new(count + 1, sizeof(*errors));
	const struct disk_work work = {read_disk, names, sizeof(*disks), PROCESS_RUN_DIR,
				       timeout_ms};

	for (size_t i = 0; i < count; i++)
		names[i] = memcpy(numbers[i], disks[i].number, DISK_NUMBER_SIZE);
	disk_work_run(&work, names, count, disks, errors);
	for (size_t i = 0; i < count; i++) {
		memcpy(disks[i].number, numbers[i], DISK_NUMBER_SIZE);
		disks[i].error = errors[i];
	}
	free(errors);
	free(names);
	free(numbers);
}

bool label_disk_is(const struct label_disk *disk, const char *id)
{
	return disk->label.kind == LABEL_VALID && strcmp(disk->label.header.id, id) == 0;
}

bool label_disk_is_clone(const struct label_disk *disk)
{
	return label_is_clone(&disk->label.header, disk->hardware_id);
}

const char *label_disk_error_text(int error)
{
	if (error == -ESTALE)
		return "its label has changed meanwhile";
	return error == -ETIMEDOUT ? "it does not answer" : strerror(-error);
}

/* --- records --- */

struct record_write {
	const struct label_disk *const *disks;
	const struct label_record *record;
};

static bool is_overtaken(int descriptor, const struct label_record *record, int *result)
{
	uint8_t *block = new_blocks(LABEL_BLOCK_BYTES);

	return read_at(descriptor, block, LABEL_BLOCK_BYTES, label_record_offset(record)) == 0 &&
	       label_record_is_overtaken(record, block, result);
}

/* It looks before each of the two writes, so that one delay cannot put an old record into both copies. */
static int write_record(const void *context, size_t index, void *result)
{
	const struct record_write *write = context;
	const struct label_disk *disk = write->disks[index];
	uint64_t offset = label_record_offset(write->record);
	uint8_t *block = new_blocks(LABEL_BLOCK_BYTES);
	int descriptor = open_to_write(disk->number, disk->label.header.id);
	int error;

	(void)result;
	if (descriptor < 0)
		return descriptor;
	label_record_encode(write->record, block);
	if (is_overtaken(descriptor, write->record, &error))
		return error;
	/* A bad sector in the copy must not stop the mirror. Readers notice that the copy is behind. */
	(void)write_unflushed(descriptor, block, LABEL_BLOCK_BYTES,
			      offset - LABEL_RING_OFFSET + LABEL_COPY_OFFSET);
	if (is_overtaken(descriptor, write->record, &error))
		return error;
	return write_at(descriptor, block, LABEL_BLOCK_BYTES, offset);
}

void label_disk_write_record(const struct label_disk *const *disks, size_t count,
			     const struct label_record *record, unsigned int timeout_ms,
			     int *errors)
{
	const struct record_write write = {disks, record};
	const struct disk_work work = {write_record, &write, 0, PROCESS_RUN_DIR, timeout_ms};
	const char *numbers[DISK_PLACES] = {0};

	assert(count <= DISK_PLACES);
	for (size_t i = 0; i < count; i++)
		numbers[i] = disks[i]->number;
	disk_work_run(&work, numbers, count, NULL, errors);
}

/* --- headers --- */

void label_disk_new_header(const char *number, struct label_header *header)
{
	struct leg_disk hardware;
	uint64_t random[2];
	ssize_t length = getrandom(random, sizeof(random), 0);

	/* Requests of this size are neither cut short nor interrupted. */
	assert(length == sizeof(random));
	*header = (struct label_header){.created_s = (uint64_t)time(NULL)};
	(void)snprintf(header->id, sizeof(header->id), LABEL_ID_PREFIX "%016" PRIx64 "%016" PRIx64,
		       random[0], random[1]);
	leg_disk_identify(LEG_DISK_SYSFS, number, &hardware);
	memcpy(header->hardware_id, hardware.identity, DISK_ID_SIZE);
}

struct header_write {
	const char *number;
	const char *id; /* that the disk must have; or NULL */
	const struct label_header *header;
};

static int change_header(int (*run)(const void *context, size_t index, void *result),
			 struct header_write write, unsigned int timeout_ms)
{
	const struct disk_work work = {run, &write, 0, PROCESS_RUN_DIR, timeout_ms};
	int error;

	disk_work_run(&work, &write.number, 1, NULL, &error);
	return error;
}

/* The former data must not show as a file system, neither on the disk nor in the new mirror. */
static int format(const void *context, size_t index, void *result)
{
	const struct header_write *write = context;
	int cached = open_disk(write->number, O_RDWR);
	int direct = open_to_write(write->number, NULL);
	int error = cached < 0 ? cached : direct < 0 ? direct : 0;

	(void)index;
	(void)result;
	if (error)
		return error;
	/* The cache does not know what other nodes have written, and must not bring it back. */
	(void)posix_fadvise(cached, 0, 0, POSIX_FADV_DONTNEED);
	error = disk_content_erase_signatures(cached);
	if (!error)
		error = write_zeros(direct, 0, write->header->data_offset_bytes + MIB);
	return error ? error : write_headers(direct, write->header);
}

int label_disk_format(const char *number, const struct label_header *header)
{
	return change_header(format, (struct header_write){number, NULL, header}, FORMAT_MS);
}

static int replace_header(const void *context, size_t index, void *result)
{
	const struct header_write *write = context;
	int descriptor = open_to_write(write->number, write->id);

	(void)index;
	(void)result;
	return descriptor < 0 ? descriptor : write_headers(descriptor, write->header);
}

int label_disk_write_header(const char *number, const struct label_header *header)
{
	return change_header(replace_header, (struct header_write){number, header->id, header},
			     LABEL_DISK_PATIENT_MS);
}

/* The headers go first: a disk with half a ring would look like an older state of itself. */
static int erase(const void *context, size_t index, void *result)
{
	const struct header_write *write = context;
	int descriptor = open_to_write(write->number, write->id);
	int error = descriptor < 0 ? descriptor
				   : write_zeros(descriptor, LABEL_HEADER_OFFSET,
						 LABEL_HEADER_OFFSET + HEADERS_BYTES);

	(void)index;
	(void)result;
	return error ? error : write_zeros(descriptor, LABEL_RING_OFFSET, LABEL_BYTES);
}

int label_disk_erase(const char *number, const char *id)
{
	return change_header(erase, (struct header_write){number, id, NULL}, LABEL_DISK_PATIENT_MS);
}
