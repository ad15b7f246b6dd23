/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Disks that hang: their I/O neither completes nor fails, so the kernel reports nothing.
 *
 *  1. The daemon surveys its disks when I/O stalls, and again and again while one hangs (survey.h).
 *  2. The node tells the others which of its disks hang, for their status.
 *  3. After `disk_timeout_ms` it gives them up, if that costs no application an error (give_up.h). Their I/O fails then, and
 *     legs/ takes them out of use like any disk that fails. The own target can also drop a leg whose I/O does not end.
 */
#ifndef CLOGD_CLUSTER_HANGS_H
#define CLOGD_CLUSTER_HANGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/hangs/survey.h"

struct engine;
struct wire_op;

void hangs_free(struct engine *engine);
/* As engine_disks_surveyed(). */
void hangs_surveyed(struct engine *engine, struct hang_survey *survey);
/* Gives up the disks whose time is over at `engine->hangs_due_ms`. */
void hangs_follow_time(struct engine *engine);
/* OP_HANGS */
void hangs_heard(struct engine *engine, uint32_t node, const struct wire_op *op);
/* As engine_hanging_nodes(). */
size_t hangs_nodes(const struct engine *engine, const char *uuid, uint8_t place, uint32_t *nodes);
/* Which disks hang where, and what can be done about it. False: none does. */
bool hangs_describe(const struct engine *engine, const char *uuid, char *text, size_t size);
/* False: none hangs, or only legs that were dropped in place. */
bool hangs_hold_writes(const struct engine *engine, const char *uuid);
/* Whether a disk of that mirror hangs on this node. */
bool hangs_any_here(const struct engine *engine, const char *uuid);

#endif
