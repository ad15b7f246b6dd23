/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs legs_child_tend() (helper/stack/legs_child_members.h) once for each layout of a labelled mirror that may call for a
 * redefinition, and again until it succeeds. Every node that has the mirror does so, since any of them may die. The first
 * proposal is accepted, and the others then find nothing to do.
 */
#ifndef CLOGD_DAEMONS_TENDING_H
#define CLOGD_DAEMONS_TENDING_H

#include "cluster/engine/node/ports.h"

struct runtime;

/* After a look at the mirror's disks. */
void tending_follow(struct runtime *runtime, const char *uuid, const struct legs_sight *sight);
/* The mirror has no table on this node any more. */
void tending_forget(struct runtime *runtime, const char *uuid);

#endif
