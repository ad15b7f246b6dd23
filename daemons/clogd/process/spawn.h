/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the daemon's own program file once more, for another job. For any thread but the main loop's. */
#ifndef CLOGD_DAEMONS_SPAWN_H
#define CLOGD_DAEMONS_SPAWN_H

#include <unistd.h>

/* Where the child has its socket. systemd puts the connection of a socket unit there too. */
#define SPAWN_FILENO      (STDERR_FILENO + 1)
#define SPAWN_TITLE_BYTES 512 /* of room for process_title_set() */

/*
 * `name` shows in lists of processes, and `option` tells main() the job. The child has a process group of its own, and no
 * descriptor of the daemon. Returns the other end of its socket, of type SOCK_SEQPACKET, or a negative errno.
 */
int spawn_self(const char *name, const char *option, pid_t *pid);

#endif
