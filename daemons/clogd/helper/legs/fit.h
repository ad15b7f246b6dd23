/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the disks that the kernel would refuse in a mirror's next table. A disk can change while it keeps its name and its identity.
 * All nodes pause their writes for a new table, so such a disk must count as failing before it gets into one.
 */
#ifndef CLOGD_DAEMONS_FIT_H
#define CLOGD_DAEMONS_FIT_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"
#include "daemons/clogd/helper/probe/legs_probe.h"

/* After the probes. Returns the places of these disks; their findings then say that they do not work, and why. */
uint16_t fit_find_unfit(const struct legs_request *request, const struct legs_mirror *mirror,
			struct legs_finding findings[DISK_PLACES]);

#endif
