/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which connections lead to a disk now. Reads only sysfs, and may be called in any thread. */
#ifndef CLOGD_DAEMONS_DISK_LINKS_H
#define CLOGD_DAEMONS_DISK_LINKS_H

#include "cluster/engine/node/ports.h"

/* `disk`: MAJOR:MINOR. Finds none for a disk without a volatile cache, or whose driver does not tell the state of its paths. */
void disk_links_find(const char *disk, struct disk_links *links);

#endif
