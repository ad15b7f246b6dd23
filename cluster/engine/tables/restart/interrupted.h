/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Logs whose kernel was reconnecting when an earlier daemon died, and nobody was left to listen to its RESUME (reconnect.h).
 * The table that reconnected may write any region to the first leg only, without a mark, for as long as it exists. So it is
 * reloaded, and everything is resynced: when it attaches, when its writes have ended, and once more when it is gone.
 * Its node is opaque (regionlog.h) whenever that table is live, so that the legs never count as equal meanwhile.
 */
#ifndef CLOGD_CLUSTER_INTERRUPTED_H
#define CLOGD_CLUSTER_INTERRUPTED_H

#include <stdbool.h>

struct engine;
struct instance;
struct locallog;

/* What an earlier daemon of this node left; before any input. */
void interrupted_recall(struct engine *engine, const char *uuid);
/* The table's ATTACH is about to be sent. True: only its first leg can be trusted, and unmarked.h has all regions to tell. */
bool interrupted_attaches(struct engine *engine, struct locallog *log, struct instance *instance);
/* This table may be the one that writes to the first leg only. */
bool interrupted_is_table(const struct engine *engine, const struct locallog *log,
			  const struct instance *instance);
/* Before the table's RELEASE, so that the log device has the regions before the suspend is answered. */
void interrupted_suspends(struct engine *engine, struct locallog *log,
			  const struct instance *instance);
/*
 * With each housekeeping: forgets the logs whose last resync is ordered. A mirror that was removed on this node attaches no
 * more, so its resync is ordered through a log without tables.
 */
void interrupted_follow(struct engine *engine);

#endif
