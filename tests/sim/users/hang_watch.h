/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Legs behind multipath that hang, and the daemon's watch for them (daemons/clogd/devices/hang_watch.h): a survey each second,
 * and the release of the I/O that the engine gives up. Each leg is a multipath device of its own.
 */
#ifndef CLOGD_SIM_HANG_WATCH_H
#define CLOGD_SIM_HANG_WATCH_H

#include <stdint.h>

struct mirror;

/* These nodes (bits) lose their paths to the disk, and queue its I/O until legs_mend(). */
void hang_watch_cut_paths(struct mirror *mirror, uint32_t nodes, uint32_t disk);

#endif
