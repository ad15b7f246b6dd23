/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Extents that the module dm-log-clogd borrows: it writes anywhere in them without a MARK (module/mark_cache.h). The daemon lends
 * only what it has marked already, so the module causes no marks, and a request for an extent never waits.
 *
 * The module names a range in place of a region (common/ulog.h). It asks with IS_CLEAN, and gives back with CLEAR.
 */
#ifndef CLOGD_CLUSTER_EXTENTS_H
#define CLOGD_CLUSTER_EXTENTS_H

#include <stdint.h>

struct engine;
struct instance;
struct locallog;

/*
 * Returns for how many ms after its last write the module may keep the range; 0: it is not lent. Each region of it counts
 * as held by the kernel until a CLEAR names that region, or a range with it. For the own target it replaces the marks of
 * its regions, which that does not clear any more.
 */
uint32_t extents_lend(struct engine *engine, struct locallog *log, const struct instance *instance,
		      uint64_t range);

#endif
