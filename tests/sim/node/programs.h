/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The administrator's fence-command and event-command, as the daemons run them. */
#ifndef CLOGD_SIM_PROGRAMS_H
#define CLOGD_SIM_PROGRAMS_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/engine.h"
#include "tests/sim/settings.h"

struct daemon;
struct world;

#define PROGRAM_NEVER UINT64_MAX

/* Times are from the start of a run. A fence agent switches its node off, which then boots again unless `stays_off`. */
struct program_script {
	uint64_t acts_us; /* when it sends its order to the switch, which takes a second more */
	uint64_t ends_us;
	bool fails;
	bool stays_off;
};

struct programs {
	/* Set by stories, for the programs on that node. Otherwise each run draws its own. */
	const struct program_script *fence_script[NODES_MAX + 1], *event_script[NODES_MAX + 1];
	struct program_run *runs; /* all so far, the last one first */
};

struct program_run {
	struct program_run *next;
	struct daemon *daemon;
	struct engine_command command; /* `event` is static; the other texts are not kept */
	struct program_script script;
	uint64_t begun_us;
	bool is_over, was_stopped;
};

/* The engine's ports; the context is the daemon. */
void programs_run(void *context, const struct engine_command *command);
void programs_stop(void *context, uint64_t serial);
/* How many runs there were on that node, or with 0 on any. `event` NULL: of the fence-command. */
uint32_t programs_count(const struct world *world, uint32_t runner, const char *event);

#endif
