/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's status, for people. */
#ifndef CLOGD_CLOGCTL_STATUS_TABLE_H
#define CLOGD_CLOGCTL_STATUS_TABLE_H

#include <stdbool.h>
#include <stdio.h>

#include "daemons/clogctl/answers/status.h"

#define STATUS_NO_IO_URING                                                                        \
	"clogd does not use io_uring, so if it is killed while a log device hangs, no other "     \
	"clogd "                                                                                  \
	"can start on this node. Set 'io-uring = on' and the sysctl kernel.io_uring_disabled to " \
	"0 or 1, and restart clogd"
#define STATUS_NO_KEY                                                                         \
	"Corosync has no key, so any host on its network can confirm a fencing that has not " \
	"happened. "                                                                          \
	"Run corosync-keygen, and set crypto_cipher and crypto_hash in corosync.conf"

struct status_look {
	bool colour;
	int width; /* of the terminal; 0: it is none, and lines may have any length */
};

/* A line for the node. */
void status_print_node(const struct status *status, bool colour, FILE *out);
/* The node, a line for each log, and a line for each thing that somebody has to act on. */
void status_print(const struct status *status, const struct status_look *look, FILE *out);
/* What is unsafe in Corosync's configuration. It does not change the exit status. */
void status_print_warnings(const struct node_status *node, const struct status_look *look,
			   FILE *out);
/* Everything about one log. */
void status_print_log(const struct status *status, const struct log_status *log,
		      const struct status_look *look, FILE *out);

#endif
