/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The service of libqb's IPC that a clogctl before 0.3.0 asks. Its name is abstract, so any user may have taken it. A client
 * shares memory with the daemon, and could crash it: so only those are let in who may stop it anyway.
 */
#ifndef CLOGD_DAEMONS_CTL_LIBQB_H
#define CLOGD_DAEMONS_CTL_LIBQB_H

#include <qb/qbloop.h>

#include "daemons/clogd/control/ctl_access.h"
#include "daemons/clogd/control/ctl_clients.h"

/* One a process. It keeps the pointers. 0 or a negative errno. */
int ctl_libqb_open(const char *name, qb_loop_t *loop, struct ctl_access *access,
		   struct ctl_clients *clients);
/* Also ends its connections. */
void ctl_libqb_close(void);

#endif
