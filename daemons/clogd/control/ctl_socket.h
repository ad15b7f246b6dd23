/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The control socket in the file system. The daemon shares no memory with its clients, and reads nothing from one that it refuses. */
#ifndef CLOGD_DAEMONS_CTL_SOCKET_H
#define CLOGD_DAEMONS_CTL_SOCKET_H

#include <qb/qbloop.h>

#include "daemons/clogd/control/ctl_access.h"
#include "daemons/clogd/control/ctl_clients.h"

/* The caller sets all but `descriptor`, and keeps what they point to. */
struct ctl_socket {
	const char *path;
	qb_loop_t *loop;
	struct ctl_access *access;
	struct ctl_clients *clients;
	int descriptor;
};

/* Replaces what has that path, so only one daemon may call it. 0 or a negative errno. */
int ctl_socket_open(struct ctl_socket *listener);
/* Also ends its connections. */
void ctl_socket_close(struct ctl_socket *listener);

#endif
