/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts the daemon's child processes without executing a program each time. Loading the libraries takes several times as long
 * as most children work, and writes wait for five of them in a row when a leg fails. The daemon cannot simply fork, because it
 * has threads and locked memory. So it executes itself once, as the launcher, which then forks for each request.
 *
 * Each child is the daemon's own, not the launcher's: the daemon waits for it, and neither the launcher's death nor the
 * daemon's affects it. It has a process group of its own, no blocked signals, and only the standard descriptors.
 */
#ifndef CLOGD_DAEMONS_LAUNCHER_H
#define CLOGD_DAEMONS_LAUNCHER_H

#include <sys/types.h>

#define LAUNCHER_OPTION          "--launcher"
#define LAUNCHER_ARGUMENTS_MAX   260
#define LAUNCHER_ARGUMENTS_BYTES (128 * 1024) /* all together */

struct launched {
	pid_t pid;  /* the caller waits for it */
	int output; /* its standard output, which the caller closes */
};

/*
 * Starts a child with these arguments, which end with NULL and show in lists of processes. Starts the launcher first if none
 * runs. For any thread but the main loop's. Returns 0, or a negative errno if no child was started.
 */
int launcher_start(const char *const *arguments, int niceness, struct launched *child);

/* The launcher's main(), reached by LAUNCHER_OPTION. Returns when the daemon has ended, and in each child what `run` returns. */
int launcher_main(int argc, char **argv, int (*run)(int argc, char **argv));

#endif
