/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of this directory offer each other. Their data is in struct legs_watch. */
#ifndef CLOGD_CLUSTER_RECONCILER_INTERNAL_H
#define CLOGD_CLUSTER_RECONCILER_INTERNAL_H

#include "cluster/engine/legs/watch.h"

/* A kernel whose log is unknown here tries again after 2 s (drivers/md/dm-log-userspace-base.c). */
#define KERNEL_RECONNECT_MS 3000

/* --- reconciler_state.c --- */
enum change_event {
	CHANGE_DIFFERS,          /* the table, live or loaded, may not be the wanted one */
	CHANGE_FOUND_UNFINISHED, /* a look has found a change that this daemon did not begin */
	CHANGE_LOAD,             /* the helper is started to load and suspend */
	CHANGE_RESUME,           /* the helper is started to resume */
	CHANGE_READY,            /* it has left the device suspended */
	CHANGE_DONE,             /* it has left the device live, or found none */
	CHANGE_FAILED,
	CHANGE_CANCELLED,
};

/* Asserts that the event is possible in the present state. */
void reconciler_event(struct table_change *change, enum change_event event);
/* CHANGE_DIFFERS, with the time at which to start the helper. */
void reconciler_differs(struct table_change *change, uint64_t load_ms);

/* --- reconciler_wanted.c --- */
/* Begins the next wanted change of each mirror for which no helper is at work. */
void reconciler_begin_wanted(struct engine *engine);
/* ports->change_device has not answered yet. */
bool reconciler_is_making_wanted(const struct engine *engine, const char *uuid);

/* --- reconciler_live.c --- */
/* Tells the cluster that the device is live but detached, if that is due. */
void reconciler_announce_live(struct engine *engine, struct legs_watch *watch);
/* It is, and the cluster does not know. */
bool reconciler_must_announce_live(const struct engine *engine, const struct legs_watch *watch);
/* Tells the cluster that the former legs are released, if a table with the latest ones waits to be attached. */
void reconciler_release_while_waiting(struct engine *engine, struct legs_watch *watch);
/* Asks device-mapper whether the device is live, if that is in doubt and due. */
void reconciler_ask_if_live(struct engine *engine, struct legs_watch *watch);
/* A look has found the table with this number; 0: it could not tell. */
void reconciler_live_seen(struct legs_watch *watch, uint32_t table_id);
/* The helper has run. `is_down`: the device is suspended or gone. */
void reconciler_live_changed(struct legs_watch *watch, bool is_down);

/* --- reconciler_unattended.c --- */
/* A node without a daemon may be reading other legs than this table has, which no node uses yet. */
bool reconciler_waits_for_unattended(const struct engine *engine, const struct legs_watch *watch,
				     uint32_t table_id);

#endif
