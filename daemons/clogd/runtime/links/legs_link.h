/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Between the engine and what it asks of the legs of this node's mirrors: its ports, their answers, and what is kept. */
#ifndef CLOGD_DAEMONS_LEGS_LINK_H
#define CLOGD_DAEMONS_LEGS_LINK_H

#include "cluster/engine/engine.h"
#include "daemons/clogd/devices/leg_tasks.h"

struct runtime;

/* Fills the ports that are about legs. `runtime->legs` is ready before the first is called. */
void legs_link_ports(struct engine_ports *ports);
/* Sets up `runtime->legs`, and `runtime->error_watch` on `runtime->dm_events`. */
void legs_link_init(struct runtime *runtime);
/* Forgets what was seen of the mirror, unless it has another table. */
void legs_link_table_removed(struct runtime *runtime, const char *uuid);

#endif
