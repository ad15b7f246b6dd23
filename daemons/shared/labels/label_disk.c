/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/labels/label_disk.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "cluster/state/label/label_verdict.h"
#include "common/disklog.h"
#include "common/diskmap.h"
#include "common/memory.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_claim.h"
#include "daemons/shared/disks/disk_content.h"
#include "daemons/shared/disks/disk_loop.h"
#include "daemons/shared/disks/disk_medium.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/files/label_file.h"

#define HEADERS_BYTES ((size_t)LABEL_HEADER_COPIES * LABEL_BLOCK_BYTES)
#define MIB           (UINT64_C(1) << 20)
/* The end of a disk, where MD and the RAID of some firmware have their only superblock. */
#define TAIL_BYTES (UINT64_C(128) << 10)
#define FORMAT_MS  120000

/* --- in a worker (disk_work.h), which closes all descriptors afterwards --- */

static int open_disk(const char *number, int flags)
{
	return *number ? device_node_open_number(number, flags | O_NONBLOCK) : -ENXIO;
}

static int read_at(int descriptor, uint8_t *bytes, size_t size, uint64_t offset)
{
	ssize_t length = pread(descriptor, bytes, size, (off_t)offset);

	return length == (ssize_t)size ? 0 : length < 0 ? -errno : -EIO;
}

/* Blocks that cannot be read are left as zeros. Returns the last error. */
static int read_each_block(int descriptor, uint8_t *bytes, size_t size, uint64_t offset)
{
	int error = 0;

	for (size_t at = 0; at < size; at += LABEL_BLOCK_BYTES) {
		int result = read_at(descriptor, bytes + at, LABEL_BLOCK_BYTES, offset + at);

		if (result) {
			memset(bytes + at, 0, LABEL_BLOCK_BYTES);
			error = result;
		}
	}
	return error;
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
	uint64_t length = offset < end ? end - offset : 0;
	const uint8_t *zeros = disk_work_memory(length < MIB ? length : MIB);
	int error = 0;

	for (; offset < end && !error; offset += MIB)
		error = write_at(descriptor, zeros, end - offset < MIB ? end - offset : MIB,
				 offset);
	return error;
}

/* A bad sector is no trace of another program. So if one copy has one, the other takes its place. */
static int read_headers(int descriptor, uint8_t *blocks)
{
	int error = read_at(descriptor, blocks, HEADERS_BYTES, LABEL_HEADER_OFFSET);
	struct label_header header;

	for (size_t at = 0; at < HEADERS_BYTES && error; at += LABEL_BLOCK_BYTES) {
		if (read_at(descriptor, blocks, LABEL_BLOCK_BYTES, LABEL_HEADER_OFFSET + at))
			continue;
		memcpy(blocks + LABEL_BLOCK_BYTES, blocks, LABEL_BLOCK_BYTES);
		if (label_header_decode(blocks, &header) == LABEL_VALID)
			return 0;
	}
	return error;
}

/* Returns the descriptor. A device number may have gone to another disk since it was read. */
static int open_to_write(const char *number, const char *id)
{
	uint8_t *blocks = disk_work_memory(HEADERS_BYTES);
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

static int write_header_at(int descriptor, const struct label_header *header, uint64_t offset)
{
	uint8_t *block = disk_work_memory(LABEL_BLOCK_BYTES);

	label_header_encode(header, block);
	return write_at(descriptor, block, LABEL_BLOCK_BYTES, offset);
}

/* One copy after the other, so that a power failure leaves one whole. */
static int write_headers(int descriptor, const struct label_header *header)
{
	int error = write_header_at(descriptor, header, LABEL_BACKUP_OFFSET);

	for (size_t at = 0; at < HEADERS_BYTES && !error; at += LABEL_BLOCK_BYTES)
		error = write_header_at(descriptor, header, LABEL_HEADER_OFFSET + at);
	return error;
}

/* The part of the last TAIL_BYTES that is behind the mirror's data; it may be empty. */
static struct disk_excerpt find_tail(const struct label_header *header, uint64_t size_sectors,
				     uint64_t disk_bytes)
{
	uint64_t end = disk_bytes - disk_bytes % LABEL_BLOCK_BYTES;
	uint64_t start = header->data_offset_bytes + size_sectors * 512 + LABEL_BLOCK_BYTES - 1;

	start -= start % LABEL_BLOCK_BYTES;
	if (start + TAIL_BYTES < end)
		start = end - TAIL_BYTES;
	return (struct disk_excerpt){.size = start < end ? end - start : 0, .offset_bytes = start};
}

/* --- reading --- */

/* Fills in LABEL_BYTES. `ring_error`: blocks of the ring cannot be read. */
static int read_front(int descriptor, uint8_t *bytes, int *ring_error)
{
	const size_t behind = LABEL_HEADER_OFFSET + HEADERS_BYTES;
	int error;

	*ring_error = 0;
	if (read_at(descriptor, bytes, LABEL_BYTES, 0) == 0)
		return 0;
	error = read_headers(descriptor, bytes + LABEL_HEADER_OFFSET);
	if (error)
		return error;
	(void)read_each_block(descriptor, bytes, LABEL_HEADER_OFFSET, 0);
	(void)read_each_block(descriptor, bytes + behind, LABEL_RING_OFFSET - behind, behind);
	*ring_error = read_each_block(descriptor, bytes + LABEL_RING_OFFSET, LABEL_RING_BYTES,
				      LABEL_RING_OFFSET);
	return 0;
}

/* libblkid gets only what is outside the mirror's data, which may look like anything. */
static void find_signature(int descriptor, const uint8_t *front, struct label_disk *disk)
{
	struct label *label = &disk->label;
	uint64_t disk_bytes = disk->sectors * 512;
	uint8_t *tail = disk_work_memory(TAIL_BYTES);
	struct disk_excerpt parts[] = {
		{.bytes = front, .size = LABEL_BYTES},
		find_tail(&label->header, label->record.shape.size_sectors, disk_bytes),
	};
	struct disk_signature signature;

	parts[1].bytes = tail;
	if (!parts[1].size || read_at(descriptor, tail, parts[1].size, parts[1].offset_bytes) ||
	    bytes_are_zero(tail, parts[1].size))
		parts[1].size = 0;
	if ((!label->is_overwritten && !parts[1].size) ||
	    disk_content_signature_in(parts, 2, disk_bytes, &signature) || !*signature.type)
		return;
	label->is_overwritten = true;
	memcpy(disk->signature, signature.type, sizeof(disk->signature));
}

static int read_label(int descriptor, struct label_disk *disk)
{
	struct label *label = &disk->label;
	uint8_t *front = disk_work_memory(LABEL_BYTES);
	uint8_t *copy = disk_work_memory(LABEL_RING_BYTES);
	uint8_t *backup = disk_work_memory(LABEL_BLOCK_BYTES);
	uint8_t *block = disk_work_memory(LABEL_BLOCK_BYTES);
	int ring_error;
	int error = read_front(descriptor, front, &ring_error);

	if (error)
		return error;
	label_decode(front, label);
	if (label->kind == LABEL_NONE)
		return 0;
	(void)read_each_block(descriptor, backup, LABEL_BLOCK_BYTES, LABEL_BACKUP_OFFSET);
	label_add_backup(front, backup, label);
	/* A bad sector in the ring may have held the newest record, so the other blocks are not enough. */
	if (read_at(descriptor, copy, LABEL_RING_BYTES, LABEL_COPY_OFFSET) == 0 &&
	    label_add_copy(copy, label))
		ring_error = 0;
	if (ring_error || label->kind != LABEL_VALID)
		return ring_error;
	label_header_encode(&label->header, block);
	disk->lacks_backup = memcmp(block, backup, LABEL_BLOCK_BYTES) != 0;
	if (read_at(descriptor, block, LABEL_BLOCK_BYTES, label->header.log_offset_bytes) == 0)
		label_add_log(block, label);
	find_signature(descriptor, front, disk);
	return 0;
}

/* A leg without a label has the mirror's data from its first sector on, and a guest that runs clogd may put a label there. */
static bool is_label_in_data(const struct label_disk *disk)
{
	const char *labelled_id = disk->label.header.hardware_id;

	return disk->label.kind != LABEL_TOO_NEW && *disk->hardware_id &&
	       strcmp(labelled_id, disk->hardware_id) != 0 &&
	       *label_file_find_unlabelled(disk->hardware_id, labelled_id).name;
}

static int read_disk(const char *number, const void *request, void *result)
{
	int descriptor = open_disk(number, O_RDONLY | O_DIRECT);
	struct label_disk *disk = result;
	struct leg_disk hardware;
	int sector_bytes;
	int read_only = 0;
	uint64_t bytes;
	int error;

	(void)request;
	if (descriptor < 0)
		return descriptor;
	if (ioctl(descriptor, BLKGETSIZE64, &bytes) || ioctl(descriptor, BLKSSZGET, &sector_bytes))
		return -errno;
	if (!bytes)
		return -ENOMEDIUM;
	disk->sectors = bytes / 512;
	disk->sector_bytes = (uint32_t)sector_bytes;
	disk->is_read_only = ioctl(descriptor, BLKROGET, &read_only) == 0 && read_only;
	leg_disk_identify(LEG_DISK_SYSFS, number, &hardware);
	memcpy(disk->hardware_id, hardware.identity, DISK_ID_SIZE);
	error = bytes < LABEL_BYTES ? 0 : read_label(descriptor, disk);
	if (error || disk->label.kind == LABEL_NONE)
		return error;
	disk->medium = disk_medium_of(LEG_DISK_SYSFS, number);
	disk->is_busy = disk_loop_find(number, NULL) ||
			(disk->label.is_overwritten && disk_claim_is_on(descriptor));
	if (is_label_in_data(disk))
		disk->label = (struct label){0};
	return 0;
}

void label_disk_read(struct label_disk *disks, size_t count, unsigned int timeout_ms)
{
	char(*numbers)[DISK_NUMBER_SIZE] = memory_new(count + 1, sizeof(*numbers));
	struct disk_task *tasks = memory_new(count + 1, sizeof(*tasks));
	const struct disk_work work = {read_disk, 0, sizeof(*disks), timeout_ms};

	for (size_t i = 0; i < count; i++) {
		memcpy(numbers[i], disks[i].number, DISK_NUMBER_SIZE);
		tasks[i] = (struct disk_task){.disk = numbers[i], .result = &disks[i]};
	}
	disk_work_run(&work, tasks, count);
	for (size_t i = 0; i < count; i++) {
		memcpy(disks[i].number, numbers[i], DISK_NUMBER_SIZE);
		disks[i].error = tasks[i].error;
	}
	free(tasks);
	free(numbers);
}

static int check_map(const char *number, const void *request, void *result)
{
	const struct label_header *header = request;
	int descriptor = open_disk(number, O_RDONLY | O_DIRECT);
	uint8_t *log = disk_work_memory(LABEL_BLOCK_BYTES);
	uint8_t *map = disk_work_memory(DISKMAP_BYTES);
	int error = descriptor < 0
			    ? descriptor
			    : read_at(descriptor, log, LABEL_BLOCK_BYTES, header->log_offset_bytes);

	*(bool *)result = !error && diskmap_has_stamp(log) &&
			  (read_at(descriptor, map, DISKMAP_BYTES, LABEL_MAP_OFFSET) ||
			   diskmap_is_damaged(map, disklog_owner(header->uuid)));
	return error;
}

bool label_disk_has_damaged_map(const struct label_disk *disk)
{
	const struct disk_work work = {check_map, sizeof(struct label_header), sizeof(bool),
				       LABEL_DISK_HURRIED_MS};
	bool is_damaged = false;

	return disk_work_run_one(&work, disk->number, &disk->label.header, &is_damaged) == 0 &&
	       is_damaged;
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
	struct label_header header;
	bool lacks_backup;
	struct label_record record;
};

static bool is_overtaken(int descriptor, const struct label_record *record, int *result)
{
	uint8_t *block = disk_work_memory(LABEL_BLOCK_BYTES);

	return read_at(descriptor, block, LABEL_BLOCK_BYTES, label_record_offset(record)) == 0 &&
	       label_record_is_overtaken(record, block, result);
}

/* It looks before each of the two writes, so that one delay cannot put an old record into both copies. */
static int write_record(const char *number, const void *request, void *result)
{
	const struct record_write *write = request;
	uint64_t offset = label_record_offset(&write->record);
	uint8_t *block = disk_work_memory(LABEL_BLOCK_BYTES);
	int descriptor = open_to_write(number, write->header.id);
	int error;

	(void)result;
	if (descriptor < 0)
		return descriptor;
	if (write->lacks_backup)
		(void)write_header_at(descriptor, &write->header, LABEL_BACKUP_OFFSET);
	label_record_encode(&write->record, block);
	if (is_overtaken(descriptor, &write->record, &error))
		return error;
	/* A bad sector in the copy must not stop the mirror. Readers notice that the copy is behind. */
	(void)write_unflushed(descriptor, block, LABEL_BLOCK_BYTES,
			      offset - LABEL_RING_OFFSET + LABEL_COPY_OFFSET);
	if (is_overtaken(descriptor, &write->record, &error))
		return error;
	return write_at(descriptor, block, LABEL_BLOCK_BYTES, offset);
}

void label_disk_write_record(const struct label_disk *const *disks, size_t count,
			     const struct label_record *record, unsigned int timeout_ms,
			     int *errors)
{
	struct record_write *writes = memory_new(count + 1, sizeof(*writes));
	const struct disk_work work = {write_record, sizeof(*writes), 0, timeout_ms};
	struct disk_task tasks[DISK_PLACES] = {0};

	assert(count <= DISK_PLACES);
	for (size_t i = 0; i < count; i++) {
		writes[i] = (struct record_write){disks[i]->label.header, disks[i]->lacks_backup,
						  *record};
		tasks[i] = (struct disk_task){.disk = disks[i]->number, .request = &writes[i]};
	}
	disk_work_run(&work, tasks, count);
	for (size_t i = 0; i < count; i++)
		errors[i] = tasks[i].error;
	free(writes);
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
	char id[DISK_ID_SIZE]; /* that the disk must have */
	bool takes_any;        /* for an erasure: whatever identity it has */
	struct label_header header;
	bool keeps;            /* the data in a format, the records in a restoration */
	uint64_t size_sectors; /* for a restoration */
};

static int change_header(int (*run)(const char *number, const void *request, void *result),
			 const char *number, const struct header_write *write,
			 unsigned int timeout_ms)
{
	const struct disk_work work = {run, sizeof(*write), 0, timeout_ms};

	return disk_work_run_one(&work, number, write, NULL);
}

/* The former data must not show as a file system, neither on the disk nor in the new mirror. */
static int format(const char *number, const void *request, void *result)
{
	const struct header_write *write = request;
	int cached = open_disk(number, O_RDWR | O_DSYNC);
	int direct = open_to_write(number, NULL);
	int error = cached < 0 ? cached : direct < 0 ? direct : 0;

	(void)result;
	if (error)
		return error;
	/* The cache does not know what other nodes have written, and must not bring it back. */
	(void)posix_fadvise(cached, 0, 0, POSIX_FADV_DONTNEED);
	error = disk_content_erase_signatures(cached);
	if (!error)
		error = write_zeros(direct, 0, DISK_CLAIMS_OFFSET);
	if (!error)
		error = disk_claim_erase_rest(direct);
	if (!error)
		error = write_zeros(direct, DISK_CLAIMS_END,
				    write->header.data_offset_bytes + (write->keeps ? 0 : MIB));
	return error ? error : write_headers(direct, &write->header);
}

int label_disk_format(const char *number, const struct label_header *header, bool keeps_data)
{
	return change_header(format, number,
			     &(struct header_write){.header = *header, .keeps = keeps_data},
			     FORMAT_MS);
}

/* The headers come last: until then the disk still shows as overwritten, or as rolled back. */
static int restore(const char *number, const void *request, void *result)
{
	const struct header_write *write = request;
	const struct label_header *header = &write->header;
	int descriptor = open_to_write(number, NULL);
	struct label_disk disk = {0};
	struct disk_excerpt tail;
	int error = descriptor < 0 ? descriptor : read_disk(number, NULL, &disk);

	(void)result;
	if (error)
		return error;
	/* Another node may have been quicker, or the device number has gone to another disk. */
	if (strcmp(disk.label.header.id, write->id) != 0 ||
	    (*write->id && !disk.label.is_overwritten))
		return -ESTALE;
	tail = find_tail(header, write->size_sectors, disk.sectors * 512);

	const uint64_t ranges[][2] = {
		{LABEL_COPY_OFFSET, write->keeps ? 0 : LABEL_BACKUP_OFFSET},
		{LABEL_RING_OFFSET, write->keeps ? 0 : LABEL_BYTES},
		{tail.offset_bytes, tail.offset_bytes + tail.size},
		{LABEL_MAP_OFFSET, LABEL_MAP_OFFSET + LABEL_BLOCK_BYTES},
		{header->log_offset_bytes, header->log_offset_bytes + LABEL_BLOCK_BYTES},
		{LABEL_HEADER_OFFSET + HEADERS_BYTES, LABEL_RING_OFFSET},
		{0, LABEL_HEADER_OFFSET},
	};
	for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]) && !error; i++)
		error = write_zeros(descriptor, ranges[i][0], ranges[i][1]);
	return error ? error : write_headers(descriptor, header);
}

int label_disk_restore(const struct label_disk *disk, const struct label_header *header,
		       uint64_t size_sectors, bool keeps_records)
{
	struct header_write write = {
		.header = *header, .keeps = keeps_records, .size_sectors = size_sectors};

	memcpy(write.id, disk->label.header.id, sizeof(write.id));
	return change_header(restore, disk->number, &write, LABEL_DISK_PATIENT_MS);
}

static int replace_header(const char *number, const void *request, void *result)
{
	const struct header_write *write = request;
	int descriptor = open_to_write(number, write->header.id);

	(void)result;
	return descriptor < 0 ? descriptor : write_headers(descriptor, &write->header);
}

int label_disk_write_header(const char *number, const struct label_header *header)
{
	return change_header(replace_header, number, &(struct header_write){.header = *header},
			     LABEL_DISK_PATIENT_MS);
}

static int void_map(const char *number, const void *request, void *result)
{
	const struct header_write *write = request;
	uint8_t *block = disk_work_memory(LABEL_BLOCK_BYTES);
	int descriptor = open_disk(number, O_RDONLY | O_DIRECT);

	(void)result;
	if (descriptor >= 0 &&
	    read_at(descriptor, block, LABEL_BLOCK_BYTES, LABEL_MAP_OFFSET) == 0 &&
	    bytes_are_zero(block, LABEL_BLOCK_BYTES))
		return 0;
	descriptor = open_to_write(number, write->id);
	return descriptor < 0 ? descriptor
			      : write_zeros(descriptor, LABEL_MAP_OFFSET,
					    LABEL_MAP_OFFSET + LABEL_BLOCK_BYTES);
}

int label_disk_void_map(const struct label_disk *disk, unsigned int timeout_ms)
{
	struct header_write write = {0};

	memcpy(write.id, disk->label.header.id, sizeof(write.id));
	return change_header(void_map, disk->number, &write, timeout_ms);
}

/* Erases those of the blocks that have a header or a record, or cannot be read. */
static int erase_blocks(int descriptor, uint64_t offset, uint64_t end)
{
	const uint8_t *zeros = disk_work_memory(LABEL_BLOCK_BYTES);
	uint8_t *block = disk_work_memory(LABEL_BLOCK_BYTES);
	int error = 0;

	for (; offset < end && !error; offset += LABEL_BLOCK_BYTES)
		if (read_at(descriptor, block, LABEL_BLOCK_BYTES, offset) || label_has_magic(block))
			error = write_unflushed(descriptor, zeros, LABEL_BLOCK_BYTES, offset);
	return error || fdatasync(descriptor) == 0 ? error : -errno;
}

/* The headers go first: a disk with half a ring would look like an older state of itself. */
static int erase(const char *number, const void *request, void *result)
{
	static const uint64_t ranges[][2] = {
		{LABEL_BACKUP_OFFSET, LABEL_BACKUP_OFFSET + LABEL_BLOCK_BYTES},
		{LABEL_HEADER_OFFSET, LABEL_HEADER_OFFSET + HEADERS_BYTES},
		{LABEL_RING_OFFSET, LABEL_BYTES},
	};
	const struct header_write *write = request;
	int descriptor = open_to_write(number, NULL);
	struct label_disk disk = {0};
	int error = descriptor < 0 ? descriptor : read_disk(number, NULL, &disk);

	(void)result;
	if (!error && !write->takes_any && !label_disk_is(&disk, write->id))
		return -ESTALE;
	for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]) && !error; i++)
		error = erase_blocks(descriptor, ranges[i][0], ranges[i][1]);
	return error;
}

int label_disk_erase(const char *number, const char *id)
{
	struct header_write write = {.takes_any = !id};

	(void)snprintf(write.id, sizeof(write.id), "%s", id ? id : "");
	return change_header(erase, number, &write, LABEL_DISK_PATIENT_MS);
}
