/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One question to the daemon of this node. */
#ifndef CLOGD_DAEMONS_CLIENT_H
#define CLOGD_DAEMONS_CLIENT_H

#include <stddef.h>

#include "common/ctlproto.h"

#define CLIENT_TIMEOUT_S 10

struct answer {
	enum ctl_status status;
	char *text; /* owned: free(3); NUL-terminated */
	size_t size;
};

/*
 * 0, or a negative errno, at the latest after CLIENT_TIMEOUT_S: -ENOENT no
 * daemon, -EACCES not allowed, -EPERM allowed only to read, -EBUSY it has too many clients, -ETIMEDOUT it
 * hangs or is stopped, -ECONNRESET it ended meanwhile, -EPROTO a daemon of
 * another version, -EBADMSG an answer that is not understood, -EINTR a signal.
 * A socket at which neither root nor this user listens counts as no daemon.
 */
int client_ask(const char *line, struct answer *answer);
/* The same with another time limit, and for tests, another path than CTL_SOCKET. */
int client_ask_at(const char *path, unsigned int timeout_ms, const char *line,
		  struct answer *answer);
/* One line about an error of these, without a newline. */
const char *client_error_text(int error);

#endif
