/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects the watch for hanging disks (devices/hang_watch.h) with the engine and the loop. */
#ifndef CLOGD_DAEMONS_HANGS_LINK_H
#define CLOGD_DAEMONS_HANGS_LINK_H

struct runtime;

/* Sets runtime->hang_watch, and starts its timer. Needs the workers. */
void hangs_link_init(struct runtime *runtime);

#endif
