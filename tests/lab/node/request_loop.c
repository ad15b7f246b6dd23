/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes direct requests to a device, one after the other, and prints the nanoseconds for each.
 *
 *     request_loop read|write PATH BYTES COUNT
 *
 * The requests are spread over 16 MiB. A first round is not timed, so that all regions are marked and all pages exist.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define AREA_BYTES (16L << 20)
#define STRIDE     37 /* in requests; no mirror takes that for a sequential writer */

static long long now_ns(void)
{
	struct timespec time;

	clock_gettime(CLOCK_MONOTONIC, &time);
	return time.tv_sec * 1000000000LL + time.tv_nsec;
}

static void run(int descriptor, bool writes, void *buffer, long bytes, long count)
{
	for (long i = 0; i < count; i++) {
		off_t offset = i * STRIDE * bytes % AREA_BYTES;

		if ((writes ? pwrite(descriptor, buffer, (size_t)bytes, offset)
			    : pread(descriptor, buffer, (size_t)bytes, offset)) != bytes)
			err(1, "a request");
	}
}

int main(int argc, char **argv)
{
	bool writes = argc == 5 && strcmp(argv[1], "write") == 0;
	long bytes = argc == 5 ? atol(argv[3]) : 0;
	long count = argc == 5 ? atol(argv[4]) : 0;
	long long begun_ns;
	int descriptor;
	void *buffer;

	if (bytes <= 0 || count <= 0)
		errx(2, "the arguments are described in tests/lab/node/request_loop.c");
	descriptor = open(argv[2], O_RDWR | O_DIRECT);
	buffer = aligned_alloc(4096, (size_t)bytes);
	if (descriptor < 0 || !buffer)
		err(1, "%s", argv[2]);
	memset(buffer, 1, (size_t)bytes);
	run(descriptor, writes, buffer, bytes, AREA_BYTES / bytes);
	begun_ns = now_ns();
	run(descriptor, writes, buffer, bytes, count);
	printf("%lld\n", (now_ns() - begun_ns) / count);
	return 0;
}
