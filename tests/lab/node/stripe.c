/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes and verifies a part of a device with direct I/O. fio can do that too, but takes a second or more to start on a node,
 * and scenarios do it all the time.
 *
 *     stripe write|verify PATH OFFSET_MB SIZE_MB PATTERN
 *     stripe load PATH OFFSET_MB SIZE_MB PATTERN WRITES_PER_S STOP_FILE
 *
 * A load writes and verifies pass after pass, with PATTERN + 1, + 2 and so on, until STOP_FILE exists. Then it prints the number
 * of passes. Blocks are as fio writes them with verify_pattern=PATTERN%o, so each program can verify what the other has written.
 */
#define _GNU_SOURCE
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/aio_abi.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define BLOCK         4096
#define BLOCKS_PER_MB 256
#define DEPTH         8    /* requests under way; it divides BLOCKS_PER_MB */
#define STRIDE        7919 /* a prime, so that a pass meets each block once, in scattered order */

struct stripe {
	const char *path;
	int descriptor;
	aio_context_t context;
	uint64_t first, count; /* blocks */
	uint32_t pattern;
	useconds_t pause_us; /* after each DEPTH requests, until stop_file exists */
	const char *stop_file;
};

static _Alignas(BLOCK) unsigned char buffers[DEPTH][BLOCK];

static void fill(unsigned char *block, uint32_t pattern, uint64_t offset)
{
	uint32_t head = htobe32(pattern);
	uint64_t tail = htole64(offset);
	size_t filled = sizeof(head) + sizeof(tail);

	memcpy(block, &head, sizeof(head));
	memcpy(block + sizeof(head), &tail, sizeof(tail));
	for (; filled < BLOCK; filled *= 2)
		memcpy(block + filled, block, filled < BLOCK - filled ? filled : BLOCK - filled);
}

static void check(const struct stripe *stripe, const unsigned char *block, uint64_t offset)
{
	unsigned char expected[BLOCK];
	uint32_t found;

	fill(expected, stripe->pattern, offset);
	memcpy(&found, block, sizeof(found));
	if (memcmp(block, expected, BLOCK) != 0)
		errx(1,
		     "%s: the block at %" PRIu64
		     " is not as written: it begins with %08x, pattern %08x",
		     stripe->path, offset, be32toh(found), stripe->pattern);
}

static void run_requests(const struct stripe *stripe, struct iocb *requests)
{
	for (int i = 0; i < DEPTH; i++) {
		struct iocb *request = &requests[i];

		if (syscall(SYS_io_submit, stripe->context, 1, &request) != 1)
			err(1, "%s: io_submit", stripe->path);
	}
	for (long left = DEPTH; left > 0;) {
		struct io_event events[DEPTH];
		long count = syscall(SYS_io_getevents, stripe->context, left, left, events, NULL);

		if (count < 0 && errno != EINTR)
			err(1, "%s: io_getevents", stripe->path);
		for (long i = 0; i < count; i++, left--)
			if (events[i].res != BLOCK)
				errx(1, "%s: the block at %llu: %s", stripe->path, events[i].data,
				     events[i].res < 0 ? strerror((int)-events[i].res)
						       : "beyond the end");
	}
}

static bool is_stopped(const struct stripe *stripe)
{
	return !stripe->stop_file || access(stripe->stop_file, F_OK) == 0;
}

static void run_pass(const struct stripe *stripe, bool writes)
{
	for (uint64_t done = 0; done < stripe->count; done += DEPTH) {
		struct iocb requests[DEPTH];

		for (uint64_t i = 0; i < DEPTH; i++) {
			uint64_t block = (done + i) * (writes ? STRIDE : 1) % stripe->count;
			uint64_t offset = (stripe->first + block) * BLOCK;

			if (writes)
				fill(buffers[i], stripe->pattern, offset);
			requests[i] = (struct iocb){
				.aio_data = offset,
				.aio_lio_opcode = writes ? IOCB_CMD_PWRITE : IOCB_CMD_PREAD,
				.aio_fildes = (uint32_t)stripe->descriptor,
				.aio_buf = (uintptr_t)buffers[i],
				.aio_nbytes = BLOCK,
				.aio_offset = (int64_t)offset,
			};
		}
		run_requests(stripe, requests);
		for (int i = 0; !writes && i < DEPTH; i++)
			check(stripe, buffers[i], requests[i].aio_data);
		if (writes && !is_stopped(stripe))
			usleep(stripe->pause_us);
	}
}

static void run_load(struct stripe *stripe)
{
	unsigned int passes = 0;

	do {
		passes++;
		stripe->pattern++;
		run_pass(stripe, true);
		run_pass(stripe, false);
	} while (!is_stopped(stripe));
	printf("%u\n", passes);
}

static uint64_t number(const char *word)
{
	char *end;
	uint64_t value = strtoull(word, &end, 0);

	if (end == word || *end)
		errx(2, "%s is no number", word);
	return value;
}

int main(int argc, char **argv)
{
	bool loads = argc == 8 && strcmp(argv[1], "load") == 0;
	bool writes = argc == 6 && strcmp(argv[1], "write") == 0;
	struct stripe stripe = {0};

	if (!loads && !writes && (argc != 6 || strcmp(argv[1], "verify") != 0))
		errx(2, "the arguments are described in tests/lab/node/stripe.c");
	stripe.path = argv[2];
	stripe.first = number(argv[3]) * BLOCKS_PER_MB;
	stripe.count = number(argv[4]) * BLOCKS_PER_MB;
	stripe.pattern = (uint32_t)number(argv[5]);
	if (stripe.count % STRIDE == 0 || (loads && number(argv[6]) == 0))
		errx(2, "no such size or rate");
	stripe.descriptor = open(stripe.path, O_DIRECT | (loads || writes ? O_RDWR : O_RDONLY));
	if (stripe.descriptor < 0 || syscall(SYS_io_setup, DEPTH, &stripe.context) < 0)
		err(1, "%s", stripe.path);
	if (!loads) {
		run_pass(&stripe, writes);
		return 0;
	}
	stripe.pause_us = (useconds_t)(DEPTH * UINT64_C(1000000) / number(argv[6]));
	stripe.stop_file = argv[7];
	run_load(&stripe);
	return 0;
}
