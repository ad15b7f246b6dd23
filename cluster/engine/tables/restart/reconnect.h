/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A kernel that finds no daemon repeats CTR until one answers, sends RESUME, and then repeats its request. If nobody listens
 * to that RESUME, it gives the request up (userspace_do_request() in drivers/md/dm-log-userspace-base.c). It takes a lost
 * IN_SYNC for a no, and may then write that region to the first leg only, without a mark, until it has another table.
 *
 * So no reconnect begins before ports->guard_reconnect has seen to a listener that outlives this daemon. What happens if that
 * listener dies as well is in interrupted.h.
 */
#ifndef CLOGD_CLUSTER_RECONNECT_H
#define CLOGD_CLUSTER_RECONNECT_H

#include <stdbool.h>

struct engine;
struct ulog_request;

/* Before a reconnect's CTR is answered. False: it cannot be guarded, and has to be refused; the kernel tries again in 2 s. */
bool reconnect_begin(struct engine *engine, const char *uuid);
/* Takes each request of the kernel, before it is answered. */
void reconnect_hear(struct engine *engine, const struct ulog_request *request);
/* Ends the guard of reconnects that are over; with each housekeeping. */
void reconnect_follow(struct engine *engine);
/* Leaves the guards as they are. */

#endif
