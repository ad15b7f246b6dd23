/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/disk_probe.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdalign.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "daemons/shared/clock.h"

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
	probe->is_blank = start[0] == 0 && memcmp(start, start + 1, sizeof(start) - 1) == 0;
	probe->digest = bytes_hash(BYTES_HASH_START, start, sizeof(start));
	probe->file_system_bytes = file_system_bytes(probe->signature.type, start);
	return 0;
}

/* SIGALRM ends this process if an earlier one still waits for the disk. The lock lasts until the process ends. */
static void wait_for_turn(const char *path, const char *directory, unsigned int timeout_ms)
{
	char name[PATH_MAX];
	struct stat disk;
	int lock;

	if (stat(path, &disk))
		return;
	(void)snprintf(name, sizeof(name), "%s/%u:%u.probe", directory, major(disk.st_rdev),
		       minor(disk.st_rdev));
	lock = open(name, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (lock < 0)
		return;
	alarm(timeout_ms / 1000 + 1);
	(void)flock(lock, LOCK_EX);
	alarm(0);
}

static _Noreturn void run_child(int answer, const char *path, const char *directory,
				unsigned int timeout_ms)
{
	struct disk_probe probe = {0};
	int descriptor;

	/* The shell waits until all have closed the command's output, and may have passed on a lock. */
	if (dup2(answer, 0) < 0)
		_exit(EXIT_FAILURE);
	closefrom(1);
	wait_for_turn(path, directory, timeout_ms);
	descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	probe.error = descriptor < 0 ? -errno : read_disk(descriptor, &probe);
	if (descriptor >= 0)
		close(descriptor);
	_exit(write(0, &probe, sizeof(probe)) == sizeof(probe) ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* --- all disks --- */

struct child {
	pid_t pid;
	int answer; /* a pipe, or a negative errno */
};

static struct child start_child(const char *path, const char *directory, unsigned int timeout_ms)
{
	struct child child;
	int ends[2];

	if (pipe2(ends, O_CLOEXEC))
		return (struct child){.answer = -errno};
	child.pid = fork();
	if (child.pid == 0)
		run_child(ends[1], path, directory, timeout_ms);
	child.answer = child.pid < 0 ? -errno : ends[0];
	if (child.pid < 0)
		close(ends[0]);
	close(ends[1]);
	return child;
}

static void take_answer(const struct child *child, uint64_t end_ms, struct disk_probe *probe)
{
	struct pollfd answer = {.fd = child->answer, .events = POLLIN};
	uint64_t now_ms = clock_now_ms();

	if (poll(&answer, 1, now_ms < end_ms ? (int)(end_ms - now_ms) : 0) == 1 &&
	    read(child->answer, probe, sizeof(*probe)) == sizeof(*probe))
		(void)waitpid(child->pid, NULL, 0);
	else
		*probe = (struct disk_probe){.error = -ETIMEDOUT};
	close(child->answer);
}

void disk_probe_all(const char *const *paths, size_t count, const char *directory,
		    unsigned int timeout_ms, struct disk_probe *probes)
{
	struct child *children = memory_new(count, sizeof(*children));
	uint64_t end_ms;

	for (size_t i = 0; i < count; i++)
		children[i] = start_child(paths[i], directory, timeout_ms);
	end_ms = clock_now_ms() + timeout_ms;
	for (size_t i = 0; i < count; i++)
		if (children[i].answer < 0)
			probes[i] = (struct disk_probe){.error = children[i].answer};
		else
			take_answer(&children[i], end_ms, &probes[i]);
	free(children);
}
