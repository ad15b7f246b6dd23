/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/probe/hang_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/helper/probe/probe_limit.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/paths.h"

#define BLOCK_BYTES 4096

/* Small enough to pass through a pipe in one piece. */
struct result {
	size_t index;
	bool works;
	uint16_t legs_with_errors;
};

static bool can_be_read(const char *device)
{
	static _Alignas(BLOCK_BYTES) uint8_t buffer[BLOCK_BYTES];
	int descriptor = device_node_open_to_read(device, PROCESS_NODE_DIR, O_DIRECT);
	bool works;

	if (descriptor < 0)
		return false;
	works = pread(descriptor, buffer, sizeof(buffer), 0) > 0;
	close(descriptor);
	return works;
}

static uint16_t read_errors(const char *mirror)
{
	char letters[MIRROR_LETTERS_SIZE];
	struct dm_table status;
	uint16_t errors = 0;

	if (dm_table_status(mirror, &status) < 0 ||
	    !mirror_line_letters(status.parameters, letters))
		return 0;
	for (size_t i = 0; i < MIRROR_LEGS_MAX && letters[i]; i++)
		if (letters[i] != 'A')
			errors |= (uint16_t)(1U << i);
	return errors;
}

static _Noreturn void run(const struct hang_probe *probe, size_t index, int output)
{
	struct result result = {.index = index};

	/* Whoever reads what this program prints must not wait for a disk. */
	close(STDIN_FILENO);
	close(STDOUT_FILENO);
	close(STDERR_FILENO);
	probe_limit_enter(probe->device);
	if (probe->mirror)
		result.legs_with_errors = read_errors(probe->mirror);
	else
		result.works = can_be_read(probe->device);
	(void)!write(output, &result, sizeof(result));
	_exit(0);
}

/* Takes the results that come until then, or until no process is left. */
static void collect(struct hang_probe *probes, pid_t *children, int input, uint64_t until_ms)
{
	struct pollfd readable = {.fd = input, .events = POLLIN};
	struct result result;

	for (;;) {
		uint64_t now_ms = clock_now_ms();

		if (poll(&readable, 1, now_ms < until_ms ? (int)(until_ms - now_ms) : 0) != 1 ||
		    read(input, &result, sizeof(result)) != sizeof(result))
			return;
		probes[result.index].has_ended = true;
		probes[result.index].works = result.works;
		probes[result.index].legs_with_errors = result.legs_with_errors;
		(void)waitpid(children[result.index], NULL, 0);
		children[result.index] = 0;
	}
}

int hang_probe_all(struct hang_probe *probes, size_t count)
{
	pid_t *children;
	int ends[2];
	int error = 0;

	if (pipe2(ends, O_CLOEXEC))
		return -errno;
	children = memory_new(count + 1, sizeof(*children));
	for (size_t i = 0; i < count && !error; i++) {
		children[i] = fork();
		if (children[i] == 0)
			run(&probes[i], i, ends[1]);
		if (children[i] < 0)
			error = -errno;
		/* So only those that hang are there at the same time. */
		collect(probes, children, ends[0], 0);
	}
	close(ends[1]);
	collect(probes, children, ends[0], clock_now_ms() + HANG_PROBE_MS);
	close(ends[0]);
	for (size_t i = 0; i < count; i++) {
		if (children[i] <= 0)
			continue;
		(void)kill(children[i], SIGKILL);
		probe_limit_abandon(probes[i].device);
	}
	free(children);
	return error;
}
