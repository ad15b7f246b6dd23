/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the daemon counts as started, and how it ends: signals, and the waits of both. */
#ifndef CLOGD_DAEMONS_LIFECYCLE_H
#define CLOGD_DAEMONS_LIFECYCLE_H

struct runtime;

/*
 * Takes the signals. SIGTERM and SIGINT bring the logs to rest and stop, at the
 * latest after ten seconds or by a second signal; SIGUSR1 writes the blackbox;
 * SIGHUP does nothing. Whoever started us waits no longer than ten seconds for
 * lifecycle_ready().
 */
void lifecycle_open(struct runtime *runtime);
/* The daemon serves the kernel. */
void lifecycle_ready(struct runtime *runtime);
/* As SIGTERM does. */
void lifecycle_begin_stop(struct runtime *runtime);
/*
 * The same, and then all begins anew in this process. What the engine knows of the kernel's tables may be wrong in any
 * way once requests were lost, but a new daemon knows nothing of them: the live ones turn to it, and device-mapper
 * tells the rest.
 */
void lifecycle_begin_again(struct runtime *runtime);
/* The kernel's requests were (netlink.h): sees to it that the loop calls the above. From any thread that has the turn. */
void lifecycle_requests_lost(void *context);

#endif
