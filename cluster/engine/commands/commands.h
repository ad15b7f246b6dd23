/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the administrator's commands once for the whole cluster: the fence-command (fence.c) and the event-command (events.c).
 * Under Pacemaker there is no fence-command, and every node reads Pacemaker's history of fencings instead (fence_history.c).
 *
 * Every node that has the command and sees a reason for it sends COMMAND_BEGUN. The sender of the first one in the order runs it,
 * and then tells all how it has ended. If its daemon leaves before that, the others begin again. So nodes need not know each other's
 * settings, and a node that is partitioned without knowing it runs nothing.
 *
 * Each daemon keeps its own account of this, and the replicated state does not depend on it. Where a message cannot be
 * ordered, without Corosync or because a member does not know its topic, the node acts by itself.
 */
#ifndef CLOGD_CLUSTER_COMMANDS_H
#define CLOGD_CLUSTER_COMMANDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"

struct engine;
struct uuidmap;
struct wire_op;

void commands_init(struct engine *engine);
void commands_free(struct engine *engine);

/* After each input. */
void commands_follow(struct engine *engine);
/* The present input may have changed who has to be fenced. */
void commands_wake(struct engine *engine);
uint64_t commands_deadline_ms(const struct engine *engine);

/* For each ordered operation. */
void commands_hear(struct engine *engine, uint32_t origin, const struct wire_op *op);
void commands_view(struct engine *engine, const struct view *view);
/* This daemon has got the state from another one, or has lost Corosync: it may have missed anything. */
void commands_lost_track(struct engine *engine);
/* These two as engine_report_trouble(). */
void commands_tell_critical(struct engine *engine, const struct uuidmap *critical);
void commands_mute_events(struct engine *engine, bool is_mute);
/* As engine_command_ended(). */
void commands_ended(struct engine *engine, uint64_t serial, bool has_succeeded, const char *words);

/* Corosync has named the nodes of its ring. To be called before the engine takes these nodes and the quorum over, for it compares. */
void commands_ring_changes(struct engine *engine, enum quorum quorum, const uint32_t *nodes,
			   size_t count);
/* As engine_fence_history_read(). */
void commands_history_read(struct engine *engine, uint32_t node, uint64_t fenced_ms);

/* The last runs of the fence-command that this daemon has heard of, the oldest first. Borrowed until the next input. */
const struct engine_fencing *commands_list_fencings(const struct engine *engine, size_t *count);

#endif
