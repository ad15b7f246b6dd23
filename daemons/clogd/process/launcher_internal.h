/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A request is one packet, from the daemon to the launcher and from there to a helper. It carries the pipe for the answer and, if
 * the daemon has one, its standard error.
 *
 * The first thing on that pipe is an int: the helper's process ID, before it does anything else, or the launcher's negative errno.
 * So a request whose pipe ends empty can be repeated. A launcher_result and the bytes of the answer follow when the helper is done.
 */
#ifndef CLOGD_DAEMONS_LAUNCHER_INTERNAL_H
#define CLOGD_DAEMONS_LAUNCHER_INTERNAL_H

#include <stddef.h>
#include <unistd.h>

#include "daemons/clogd/process/launcher.h"
#include "daemons/clogd/process/spawn.h"

#define LAUNCHER_NAME   "clogd-launcher" /* in lists of processes */
#define LAUNCHER_FILENO SPAWN_FILENO     /* where the launcher and each helper get their requests */

struct launcher_request {
	int answer, errors; /* descriptors; `errors` may be -1 */
	size_t length;      /* of `bytes` */
	struct launcher_packet {
		int niceness;
		_Alignas(max_align_t) char bytes[LAUNCHER_REQUEST_BYTES];
	} packet;
};

struct launcher_result {
	int result;
	size_t size;
};

/* launcher_request.c. 0 or a negative errno. */
int launcher_send(int socket, const struct launcher_request *request);
/* From LAUNCHER_FILENO. False: the sender has ended. The caller closes the descriptors. */
bool launcher_receive(struct launcher_request *request);

#endif
