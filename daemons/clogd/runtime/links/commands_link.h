/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The administrator's fence-command and event-command: runs them when the engine says so. */
#ifndef CLOGD_DAEMONS_COMMANDS_LINK_H
#define CLOGD_DAEMONS_COMMANDS_LINK_H

#include "cluster/engine/engine.h"

struct runtime;

/* The engine's ports; the context is the runtime. */
void commands_link_run(void *context, const struct engine_command *order);
void commands_link_stop(void *context, uint64_t serial);
/* Takes the place of the helper for a FENCE_TASK_CHECK, and votes. False: it is another proposal. */
bool commands_link_check(struct runtime *runtime, const char *uuid, uint64_t serial,
			 const struct proposal *proposal);
/* Before the engine is freed. */
void commands_link_stop_all(struct runtime *runtime);

#endif
