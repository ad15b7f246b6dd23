/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps probes from piling up on a device that hangs. A process that waits for I/O cannot be killed, but one that waits for a
 * lock can. So once a probe has been left behind, later ones wait for its lock instead of the device. Devices are named
 * by a path or MAJOR:MINOR. Without a directory for the locks there is no limit.
 */
#ifndef CLOGD_DAEMONS_PROBE_LIMIT_H
#define CLOGD_DAEMONS_PROBE_LIMIT_H

#include <stdbool.h>

/*
 * In the probing process, before its I/O. Waits until no abandoned probe is left. The caller ends the lock by closing all
 * its descriptors.
 */
void probe_limit_enter(const char *device);
/* A probe has not answered in time. */
void probe_limit_abandon(const char *device);
/* An abandoned probe is still waiting for the device. */
bool probe_limit_is_stuck(const char *device);

#endif
