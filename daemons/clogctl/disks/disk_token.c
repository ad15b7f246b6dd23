/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/disks/disk_token.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "daemons/shared/clock.h"

/* An older token is not shared, because the disk may have been cloned since. */
#define SHARE_S 300

/* clogd's helper checks in the same way whether the disk is in use. */
#define BUSY_TRIES    10
#define BUSY_PAUSE_MS 50

static _Alignas(NEW_DISK_BLOCK_BYTES) uint8_t block[NEW_DISK_BLOCK_BYTES];

bool disk_token_describe(const char *path, struct new_disk *disk)
{
	struct disk_devices devices = {0};
	char number[DISK_NUMBER_SIZE];

	*disk = (struct new_disk){0};
	if (strlen(path) >= sizeof(disk->path) || !disk_scan_resolve(path, number))
		return false;
	disk_scan_put(&DISK_ROOTS, &devices, 0, number);
	memcpy(disk->path, path, strlen(path));
	memcpy(disk->id, devices.list.ids[0], sizeof(disk->id));
	disk->sectors = new_disk_sectors(&DISK_ROOTS, number);
	return true;
}

/* Reads `block`. Returns the descriptor, or a negative errno. */
static int open_and_read(const char *path, int flags)
{
	int descriptor = open(path, flags | O_DIRECT | O_CLOEXEC);

	for (int i = 1; i < BUSY_TRIES && descriptor < 0 && errno == EBUSY; i++) {
		clock_pause_ms(BUSY_PAUSE_MS);
		descriptor = open(path, flags | O_DIRECT | O_CLOEXEC);
	}
	if (descriptor < 0)
		return -errno;
	if (pread(descriptor, block, sizeof(block), 0) == sizeof(block))
		return descriptor;
	close(descriptor);
	return -EIO;
}

static int write_block(int descriptor)
{
	return pwrite(descriptor, block, sizeof(block), 0) == sizeof(block) ? 0 : -EIO;
}

static int write_new(struct disk_token *token, int descriptor, struct new_disk_token *written)
{
	if (getrandom(&written->value, sizeof(written->value), 0) != sizeof(written->value))
		return -errno;
	written->value |= 1;
	written->written_s = (uint64_t)time(NULL);
	memcpy(token->former, block, sizeof(block));
	token->is_own = true;
	new_disk_token_encode(written, block);
	return write_block(descriptor);
}

int disk_token_write(struct disk_token *token, struct new_disk *disk, uint64_t purpose)
{
	int descriptor = open_and_read(disk->path, O_RDWR | O_EXCL | O_DSYNC);
	struct new_disk_token found = new_disk_token_decode(block);
	int error = 0;

	if (descriptor < 0)
		return descriptor;
	*token = (struct disk_token){.disk = disk};
	if (!found.value || found.purpose != purpose ||
	    found.written_s + SHARE_S < (uint64_t)time(NULL)) {
		found.purpose = purpose;
		error = write_new(token, descriptor, &found);
	}
	close(descriptor);
	disk->token = found.value;
	return error;
}

static bool is_in_block(const struct disk_token *token)
{
	return new_disk_token_decode(block).value == token->disk->token;
}

bool disk_token_is_lost(const struct disk_token *token)
{
	int descriptor = token->disk ? open_and_read(token->disk->path, O_RDONLY) : -1;

	if (descriptor < 0)
		return false;
	close(descriptor);
	return !is_in_block(token);
}

void disk_token_withdraw(struct disk_token *token)
{
	int descriptor =
		token->is_own ? open_and_read(token->disk->path, O_RDWR | O_EXCL | O_DSYNC) : -1;

	if (descriptor >= 0 && is_in_block(token)) {
		memcpy(block, token->former, sizeof(block));
		(void)write_block(descriptor);
	}
	if (descriptor >= 0)
		close(descriptor);
	token->is_own = false;
}
