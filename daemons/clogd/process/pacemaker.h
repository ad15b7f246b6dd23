/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLOGD_DAEMONS_PACEMAKER_H
#define CLOGD_DAEMONS_PACEMAKER_H

#include <stdbool.h>

/* Whether Pacemaker's fencer runs on this node, as root. Never waits. For any thread. */
bool pacemaker_is_running(void);

#endif
