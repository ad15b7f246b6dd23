/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes a buffer that another process keeps changing, as a guest may do with memory that QEMU has handed to the kernel.
 *
 *     scribble direct|cached PATH BLOCK
 *
 * "direct" is QEMU's cache=none. "cached" is its cache=writeback: the block is written a second time while the page cache
 * writes it back, so that the page changes in flight too. Both end with an fsync.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define BLOCK     4096
#define CHANGE_US 1000
#define AGAIN_US  50000 /* between the writes to a fast leg and to a slow one */

/* The buffer never has the same contents twice. Returns when it has changed once. */
static pid_t start_changing(volatile uint64_t *buffer)
{
	pid_t child = fork();

	if (child < 0)
		err(1, "fork");
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		for (;; usleep(CHANGE_US))
			(*buffer)++;
	}
	while (!*buffer)
		usleep(CHANGE_US);
	return child;
}

static void write_block(int descriptor, const void *buffer, off_t offset)
{
	if (pwrite(descriptor, buffer, BLOCK, offset) != BLOCK)
		err(1, "write");
}

int main(int argc, char **argv)
{
	bool is_direct = argc == 4 && strcmp(argv[1], "direct") == 0;
	void *buffer = mmap(NULL, BLOCK, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	int descriptor;
	off_t offset;
	pid_t child;

	if (argc != 4 || (!is_direct && strcmp(argv[1], "cached") != 0))
		errx(2, "the arguments are described in tests/lab/node/scribble.c");
	offset = (off_t)atol(argv[3]) * BLOCK;
	descriptor = open(argv[2], O_WRONLY | (is_direct ? O_DIRECT : 0));
	if (descriptor < 0 || buffer == MAP_FAILED)
		err(1, "%s", argv[2]);
	child = start_changing(buffer);
	write_block(descriptor, buffer, offset);
	if (!is_direct) {
		if (sync_file_range(descriptor, offset, BLOCK, SYNC_FILE_RANGE_WRITE) < 0)
			err(1, "sync_file_range");
		usleep(AGAIN_US);
		write_block(descriptor, buffer, offset);
	}
	if (fsync(descriptor) < 0)
		err(1, "fsync");
	kill(child, SIGKILL);
	waitpid(child, NULL, 0);
	return 0;
}
