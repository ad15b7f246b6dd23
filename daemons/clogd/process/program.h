/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs a program of the administrator, with a time limit and without a shell.
 *
 * A *runner* does that: the daemon's own program file with PROGRAM_OPTION. Under systemd the daemon is confined, and a fence agent or a
 * mailer would not work as its child. So the runner is started by clogd-command.socket if that listens, and by the daemon otherwise.
 * It kills the program when the time is over, or when the daemon hangs up or dies. Unless the program succeeds, all its descendants
 * are killed too: a late fence agent could switch off a node that has returned.
 *
 * The runner may be of a later version than the daemon. It gets one packet with words that each end with a null byte: the limit in
 * milliseconds, the niceness, the program and its arguments. It answers with '0' for success or '1', and the last words.
 */
#ifndef CLOGD_DAEMONS_PROGRAM_H
#define CLOGD_DAEMONS_PROGRAM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

#define PROGRAM_OPTION       "--run-command"
#define PROGRAM_SOCKET       "/run/clogd-command.socket"
#define PROGRAM_REQUEST_SIZE 16384
#define PROGRAM_WORDS_SIZE   400

struct program {
	struct bytes_buffer request;
	uint32_t limit_ms;
	int stop; /* an eventfd; -1: there was none to be had, and only the limit ends the program */
	bool has_succeeded; /* it has ended with status 0 */
	char words
		[PROGRAM_WORDS_SIZE]; /* printable: its last line of output, and how it has failed */
};

/* The program finds its limit, in whole seconds, in the variable CLOGD_TIMEOUT, and the path of clogctl in CLOGCTL. */
void program_init(struct program *program, const char *path, uint32_t limit_ms, int niceness);
void program_add_argument(struct program *program, const char *argument);
/* Waits for it, but not much longer than its limit, and sets the result. For any thread but the main loop's. */
void program_run(struct program *program, const char *socket_path);
/* For another thread, at any time until program_free(). */
void program_stop(const struct program *program);
void program_free(struct program *program);

/* The runner's main(). */
int program_runner_main(void);

#endif
