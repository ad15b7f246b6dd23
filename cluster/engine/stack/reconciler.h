/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The reconciler orders every change that the daemon makes to a mirror's device, one at a time. It suspends or reloads the
 * device when another part of the engine wants that, and gives it the layout that the mirror's record has:
 *
 *  1. Load. The helper loads a table with the new legs and suspends the device (ports->change_legs). Writes that the
 *     kernel has held since a failure are kept for the new table.
 *  2. Wait until no other node uses the former legs, so that no node reads a leg that another one does not write.
 *  3. Resume (ports->use_legs).
 *
 * No process waits between these steps, so a daemon that starts in the middle finds the suspended device and continues.
 * The functions here only record what has happened. reconciler_follow() takes the next step.
 */
#ifndef CLOGD_CLUSTER_RECONCILER_H
#define CLOGD_CLUSTER_RECONCILER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"

struct engine;
struct instance;
struct locallog;
struct wire_op;

/* Does what is due, here and in legs/; to be called after each input. */
void reconciler_follow(struct engine *engine);

/*
 * Has that change made as soon as no other is under way, but not before the present input is done. Wishes of the same kind that
 * have not begun count as one.
 */
void reconciler_want(struct engine *engine, const char *uuid, struct device_change change);
/* The device has got another table, or is gone. A DEVICE_SUSPEND or DEVICE_RESUME that has not begun gets no answer. */
void reconciler_withdraw_lasting(struct engine *engine, const char *uuid);
/* One of these two waits or is under way. */
bool reconciler_wants_lasting(const struct engine *engine, const char *uuid);
/* A wanted change waits or is under way. A caller that asks periodically must not add to it, or no result might ever count. */
bool reconciler_has_wanted(const struct engine *engine, const char *uuid);

/* --- answers of the helper --- */
/* To ports->change_device. False: it is made once more, and whoever wanted it is to get only that result. */
bool reconciler_device_changed(struct engine *engine, const char *uuid,
			       enum device_change_kind kind);
/* To ports->look_at_legs. */
void reconciler_seen(struct engine *engine, const char *uuid, int result,
		     const struct legs_sight *sight);
/* To ports->change_legs and ports->use_legs. */
void reconciler_changed(struct engine *engine, const char *uuid, int result, uint32_t ready_id);
/* As engine_note_change_cause(). */
void reconciler_note_cause(struct engine *engine, const char *uuid, const char *cause);
/* To ports->find_live, whoever has asked. True: the device is suspended, and a table of it counts as attached. */
bool reconciler_live_found(struct engine *engine, const char *uuid, int result);

/* --- this node's tables --- */
/* One is attached now, after a resume or a reconnect. */
void reconciler_attached(struct engine *engine, const char *uuid, bool reconnects);
/* DEVICE_RELOAD has failed. If a device number of the live one may be gone, the table is made from the record instead. */
void reconciler_reload_failed(struct engine *engine, const char *uuid, int error);
/* One that is attached has sent a RESUME. */
void reconciler_device_resumed(struct engine *engine, const char *uuid);
/* One that is not attached has sent a RESUME, and not to reconnect. */
void reconciler_table_begins(struct engine *engine, const char *uuid, uint32_t table_id);
/* The same, to reconnect. */
void reconciler_table_reconnects(struct engine *engine, const char *uuid);
/*
 * The device is live with a table that is not attached, so other nodes must not use other legs until it is suspended.
 * `luid`: of that table; 0: not known.
 */
void reconciler_live_but_detached(struct engine *engine, const char *uuid, uint64_t luid);
bool reconciler_is_live_but_detached(const struct engine *engine, const char *uuid);
/*
 * The mirror is labelled, so its reads bypass the mirror target and outlive a suspend of that. The node keeps its legs until
 * the helper has suspended all its devices; then the reconciler releases them.
 */
bool reconciler_reads_go_on(const struct engine *engine, const char *uuid);
/* The helper has suspended all devices for the next table. For a mere reload it does not. */
bool reconciler_has_stopped_reads(const struct engine *engine, const char *uuid);
/* A table was not loaded. False: clogd's last attempt to change the table was refused for the same reason. */
bool reconciler_note_refusal(struct engine *engine, const char *uuid, const char *reason);
/* After FORGET, announce again that the device is live but detached. */
void reconciler_part_forgotten(struct engine *engine, const char *uuid);
/* A table was suspended. True: it was live but detached until now. */
bool reconciler_suspended(struct engine *engine, const char *uuid, uint64_t luid);
void reconciler_table_destroyed(struct engine *engine, const char *uuid, uint64_t luid);

/* --- for tables/in_place.h, during whose steps no table is loaded --- */
/* No change of the device is under way or wanted, except that it is to get the record's layout. */
bool reconciler_is_idle(const struct engine *engine, const char *uuid);
/* Step 2 is over for the record's layout, which has that number. */
bool reconciler_is_barrier_open(struct engine *engine, const char *uuid, uint32_t devices_id);
/* Sends OP_OFFER. */
void reconciler_offer(struct engine *engine, struct locallog *log, uint32_t devices_id);
/* The nodes whose OP_OFFER for that layout counts. */
struct nodelist reconciler_offers(const struct engine *engine, const char *uuid,
				  uint32_t devices_id);
/* This node has offered the record's layout with another table, and an OP_DROP may be under way that relies on that. */
bool reconciler_breaks_offer(const struct engine *engine, const char *uuid,
			     const struct instance *table);
/* For each ordered operation. */
void reconciler_hear_offers(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* Daemons have come or gone. */
void reconciler_forget_offers(struct engine *engine);

/* --- the cluster --- */
/* The mirror has no record any more: a change that waits is not made. */
void reconciler_cancel(struct engine *engine, const char *uuid);
/* This node has not seen all operations. */
void reconciler_lost_track(struct engine *engine);
/* That node's daemon has ended, and its kernel lives. To be called before the state forgets it. */
void reconciler_daemon_ends(struct engine *engine, uint32_t node);
/* Such nodes, as an earlier daemon has kept them. */
void reconciler_recall_unattended(struct engine *engine, const char *uuid, const uint32_t *nodes,
				  size_t count);
/* Nodes may have left the cluster, or daemons have joined. */
void reconciler_follow_nodes(struct engine *engine);

/* --- status --- */
/* clogd has suspended the device and loaded its next table: the former one will not be live again. */
bool reconciler_has_next_table(const struct engine *engine, const char *uuid);
/* The nodes that a change of legs is waiting for. Returns how many there are. */
size_t reconciler_changing_nodes(const struct engine *engine, const char *uuid,
				 uint32_t nodes[VIEW_NODES_MAX]);
/* clogd has yet to change or reload this node's table. */
bool reconciler_is_changing(const struct engine *engine, const char *uuid);
/* What the change of this node's table waits for, to follow the words "waits for". False, and no text: nothing. */
bool reconciler_describe_wait(const struct engine *engine, const char *uuid, char *text,
			      size_t size);
/* A sentence if the device stays suspended because the leg that it would read fails here. False, and no text, if not. */
bool reconciler_describe_unreadable(const struct engine *engine, const char *uuid, char *text,
				    size_t size);
/* Why this daemon refuses the table that the mirror is to change to, or NULL. Valid until the next event. */
const char *reconciler_refusal(const struct engine *engine, const char *uuid);
/* Iterates over the uuids of the mirrors whose table could not be changed, ascending. `*cursor` starts at 0; NULL at the end. */
const char *reconciler_next_failed(const struct engine *engine, size_t *cursor);
/* The table has to change, but a wanted change holds the device, or somebody else has held it for seconds. */
bool reconciler_is_locked_out(const struct engine *engine, const char *uuid);

#endif
