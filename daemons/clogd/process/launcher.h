/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the daemon's requests in helper processes. Starting a process takes longer than most requests, and writes wait for five of
 * them in a row when a leg fails. The daemon cannot simply fork either, because it has threads and locked memory. So it executes
 * itself once, as the launcher. That passes each request to an idle helper, or forks a new one: no request waits for another.
 *
 * A helper finishes its request even if the launcher or the daemon dies. It has a process group of its own, and begins each
 * request with no blocked signals and with the daemon's standard error. It ends after a few idle seconds, or
 * after a request that has failed with -ENOMEM.
 */
#ifndef CLOGD_DAEMONS_LAUNCHER_H
#define CLOGD_DAEMONS_LAUNCHER_H

#include "common/bytes.h"

#define LAUNCHER_OPTION        "--launcher"
#define LAUNCHER_REQUEST_BYTES (128 * 1024)

/* `note` is called each second until the helper answers, with the second word of the helper's title, or "". It may be NULL. */
struct launcher_watch {
	void (*note)(void *context, const char *word);
	void *context;
};

/*
 * Has a helper serve the request, which must not be empty, and waits for it. Starts the launcher first if none runs. For any thread
 * but the main loop's. Appends the helper's answer, and returns its result; -EINTR if it has died, or another negative errno if it
 * has not begun.
 */
int launcher_run(const void *request, size_t size, int niceness, struct bytes_buffer *answer,
		 struct launcher_watch watch);

/*
 * Serves one request, which is aligned for any struct and may be changed. May set the title of the process, and leaves no
 * descriptor open. Returns 0 or a negative errno.
 */
typedef int launcher_function(void *request, size_t size, struct bytes_buffer *answer);

/* The launcher's main(), reached by LAUNCHER_OPTION. Returns when the daemon has ended. */
int launcher_main(int argc, char **argv, launcher_function *run);

#endif
