/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The engine's inputs, as far as they concern the legs of mirrors. legs.h gives the overview. */
#ifndef CLOGD_CLUSTER_LEGS_INPUT_H
#define CLOGD_CLUSTER_LEGS_INPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"

struct engine;
struct regionlog_attach;
struct wire_op;

void legs_free(struct engine *engine);
/* When reconciler_follow() has something to do. */
uint64_t legs_deadline_ms(const struct engine *engine);

/* --- this node --- */
/* SAVED_LEGS of an earlier daemon; before any other input. */
bool legs_recall(struct engine *engine, const char *uuid, const void *bytes, size_t size);
/* The answer to ports->look_at_legs. */
void legs_seen(struct engine *engine, const char *uuid, int result, const struct legs_sight *sight);
/* An administrator wants a leg not to be used, or to be taken back as soon as it works. */
enum engine_offline legs_set_offline(struct engine *engine, const char *uuid, unsigned int place,
				     bool offline);
/* As engine_note_replaced_legs(). */
void legs_note_replaced(struct engine *engine, const char *uuid, uint32_t devices_id,
			uint16_t places);
/*
 * The missed regions of a returned leg are in the order up to this position, and must reach the log device; 0: nothing
 * must. legs_are_on_log() says that they have.
 */
uint64_t legs_awaited_position(const struct engine *engine, const char *uuid);
void legs_are_on_log(struct engine *engine, const char *uuid);

/* --- ordered operations --- */
/* OP_LEGS */
void legs_heard(struct engine *engine, uint32_t node, const struct wire_op *op);
/* An OP_ATTACH that was accepted. True: the administrator has given the mirror other devices, and its record is gone. */
bool legs_table_used(struct engine *engine, const char *uuid,
		     const struct regionlog_attach *attach);
/* An OP_DROP that was accepted. */
void legs_dropped_in_place(struct engine *engine, const char *uuid,
			   const struct regionlog_attach *attach);
/* OP_PRESENT: another daemon has got the state, and needs the records and the views. */
void legs_other_came(struct engine *engine);
/* Any other: a leg that is not in use misses the regions that it marks or finds out of sync. */
void legs_operation_applied(struct engine *engine, const struct wire_op *op);

/* --- the cluster --- */
/* This node has not seen all operations, so it does not know what a leg has missed until another node tells it. */
void legs_lost_track(struct engine *engine);
/*
 * To be called before these become the nodes of the cluster. If some leave and others join in one step, those may have had
 * quorum together and written what was not tracked here: a leg that is not in use then lacks everything.
 */
void legs_nodes_change(struct engine *engine, const uint32_t *nodes, size_t count);
/*
 * A quorum that had none of the present nodes may have continued without the log devices. Neither these nodes nor the
 * devices would show that, so legs_log_is_in_doubt() becomes true for all mirrors.
 */
void legs_doubt_logs(struct engine *engine);
/* Sends this node's records to all daemons. */
void legs_tell_all(struct engine *engine);
/* This node has got the state: sends its records, and its views. */
void legs_tell_others(struct engine *engine);

#endif
