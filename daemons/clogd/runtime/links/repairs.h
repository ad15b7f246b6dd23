/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Proposes the changes of state/label/auto_repair.h: once for each layout of a labelled mirror that may call for one, and again until
 * none is due. Every node that has the mirror does so, since any of them may die. The first proposal is accepted, and the others
 * then find nothing to do.
 */
#ifndef CLOGD_DAEMONS_REPAIRS_H
#define CLOGD_DAEMONS_REPAIRS_H

#include "cluster/engine/node/ports.h"

struct runtime;

/* After a look at the mirror's disks. */
void repairs_follow(struct runtime *runtime, const char *uuid, const struct legs_sight *sight);
/* The mirror has no table on this node any more. */
void repairs_forget(struct runtime *runtime, const char *uuid);

#endif
