/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/disk_claim.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/bytes.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/sysfs.h"

#define IO_MS      10000
#define MINOR_BITS 20 /* as in the kernel */

/*
 * The locks are on bytes of this file, one for each device number. Only root can open it, and unlike a file in /run it is there
 * without clogd, and is never removed while a command holds a lock on it.
 */
#define LOCKS_PATH "/dev/mapper/control"

/* --- this node --- */

static bool identify_host(struct disk_claim *claim)
{
	return sysfs_read_line("/proc/sys/kernel/random", "boot_id", claim->boot,
			       sizeof(claim->boot)) &&
	       gethostname(claim->host, sizeof(claim->host)) == 0;
}

static struct flock lock_of(const struct disk_claim *claim)
{
	return (struct flock){.l_type = F_WRLCK, .l_start = claim->device, .l_len = 1};
}

int disk_claim_open_locks(void)
{
	int locks = open(LOCKS_PATH, O_RDWR | O_CLOEXEC);

	return locks < 0 ? -errno : locks;
}

int disk_claim_begin(int locks, const char *number, struct disk_claim *claim)
{
	unsigned int major_number;
	unsigned int minor_number;
	struct flock lock;

	if (!device_node_parse(number, &major_number, &minor_number))
		return -EINVAL;
	if (!identify_host(claim) || getrandom(&claim->id, sizeof(claim->id), 0) < 0)
		return -EIO;
	claim->id |= 1;
	claim->device = major_number << MINOR_BITS | minor_number;
	lock = lock_of(claim);
	return fcntl(locks, F_OFD_SETLK, &lock) ? -EBUSY : 0;
}

static bool is_unlocked(const struct disk_claim *claim)
{
	struct flock lock = lock_of(claim);
	int locks = disk_claim_open_locks();
	bool is_free;

	if (locks < 0)
		return false;
	is_free = fcntl(locks, F_OFD_GETLK, &lock) == 0 && lock.l_type == F_UNLCK;
	close(locks);
	return is_free;
}

enum disk_claimant disk_claim_find_claimant(const struct disk_claim *claim)
{
	struct disk_claim here = {0};

	if (!identify_host(&here))
		return CLAIMANT_ELSEWHERE;
	if (strcmp(here.boot, claim->boot) == 0)
		return is_unlocked(claim) ? CLAIMANT_HAS_ENDED : CLAIMANT_RUNS;
	return strcmp(here.host, claim->host) == 0 ? CLAIMANT_HAS_ENDED : CLAIMANT_ELSEWHERE;
}

/* --- in a worker, which closes all descriptors afterwards --- */

static size_t offset_of(uint32_t node)
{
	return (size_t)(node % DISK_CLAIM_BLOCKS) * DISK_CLAIM_BYTES;
}

/* What is beyond the end of a small disk stays zero. */
static int read_area(int descriptor, uint8_t **area)
{
	*area = disk_work_memory(DISK_CLAIMS_BYTES);
	return pread(descriptor, *area, DISK_CLAIMS_BYTES, DISK_CLAIMS_OFFSET) < 0 ? -errno : 0;
}

static int write_block(int descriptor, const uint8_t *block, size_t offset)
{
	ssize_t length =
		pwrite(descriptor, block, DISK_CLAIM_BYTES, (off_t)(DISK_CLAIMS_OFFSET + offset));

	return length == DISK_CLAIM_BYTES ? 0 : length < 0 ? -errno : -EIO;
}

static int read_claims(const char *number, const void *node, void *result)
{
	int descriptor = device_node_open_number(number, O_RDONLY | O_DIRECT | O_NONBLOCK);
	uint8_t *front = disk_work_memory(DISK_CLAIMS_OFFSET);
	struct disk_claim_reading *reading = result;
	struct label_header header;
	uint8_t *area;
	int error = descriptor < 0 ? descriptor : read_area(descriptor, &area);

	if (error)
		return error;
	for (uint32_t i = 0; i < DISK_CLAIM_BLOCKS; i++)
		(void)disk_claim_decode(area + offset_of(i), &reading->claims[i]);
	memcpy(reading->own_block, area + offset_of(*(const uint32_t *)node), DISK_CLAIM_BYTES);
	/* Second, so that it shows what the commands have done whose claims were gone. A label may have bad sectors. */
	if (pread(descriptor, front, DISK_CLAIMS_OFFSET, 0) < 0)
		return 0;
	reading->digest = bytes_hash(BYTES_HASH_START, front, DISK_CLAIMS_OFFSET);
	reading->has_label =
		label_header_decode(front + LABEL_HEADER_OFFSET, &header) == LABEL_VALID;
	return 0;
}

struct claim_write {
	uint32_t node;
	uint8_t block[DISK_CLAIM_BYTES];
};

static int write_claim(const char *number, const void *request, void *result)
{
	int descriptor = device_node_open_number(number, O_RDWR | O_DIRECT | O_DSYNC | O_NONBLOCK);
	const struct claim_write *write = request;
	uint8_t *block = disk_work_memory(DISK_CLAIM_BYTES);

	(void)result;
	memcpy(block, write->block, DISK_CLAIM_BYTES);
	return descriptor < 0 ? descriptor : write_block(descriptor, block, offset_of(write->node));
}

int disk_claim_erase_rest(int descriptor)
{
	const uint8_t *zeros = disk_work_memory(DISK_CLAIM_BYTES);
	uint8_t *area;
	int error = read_area(descriptor, &area);

	for (size_t at = 0; at < DISK_CLAIMS_BYTES && !error; at += DISK_CLAIM_BYTES)
		if (!bytes_are_zero(area + at, DISK_CLAIM_BYTES) && !disk_claim_is_in(area + at))
			error = write_block(descriptor, zeros, at);
	return error;
}

bool disk_claim_is_on(int descriptor)
{
	uint8_t *area;

	if (read_area(descriptor, &area))
		return false;
	for (size_t at = 0; at < DISK_CLAIMS_BYTES; at += DISK_CLAIM_BYTES)
		if (disk_claim_is_in(area + at))
			return true;
	return false;
}

/* --- the caller --- */

int disk_claim_read(const char *number, uint32_t node, struct disk_claim_reading *reading)
{
	const struct disk_work work = {read_claims, sizeof(node), sizeof(*reading), IO_MS};

	return disk_work_run_one(&work, number, &node, reading);
}

int disk_claim_write(const char *number, uint32_t node, const uint8_t *block)
{
	struct claim_write write = {.node = node};
	const struct disk_work work = {write_claim, sizeof(write), 0, IO_MS};

	memcpy(write.block, block, DISK_CLAIM_BYTES);
	return disk_work_run_one(&work, number, &write, NULL);
}

bool disk_claim_find_eraser(const char *number, struct disk_claim *claim)
{
	struct disk_claim_reading reading;

	if (disk_claim_read(number, 0, &reading))
		return false;
	for (size_t block = 0; block < DISK_CLAIM_BLOCKS; block++) {
		*claim = reading.claims[block];
		if (strcmp(claim->command, "destroy") == 0 || strcmp(claim->command, "wipe") == 0)
			return true;
	}
	return false;
}

int disk_claim_void(const char *number, const struct disk_claim *claim)
{
	static const uint8_t zeros[DISK_CLAIM_BYTES];

	return disk_claim_write(number, claim->node, zeros);
}
