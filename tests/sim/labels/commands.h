/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The commands for a labelled mirror. "up" and "down" are the real ones. "create" and "leg" are models, which write the labels
 * and ask the daemon in the same order as the real ones. All but commands_start_leg() are called from a process (process.h).
 */
#ifndef CLOGD_SIM_COMMANDS_H
#define CLOGD_SIM_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

struct mirror;
struct node;

/* As the unit at boot: tries until the mirror is up here, or no longer wanted. Node 1 creates it first, or finishes that. */
void commands_up(void);
/* `clogctl up --force`, once. */
void commands_force_up(void);
/* False: it is still up. */
bool commands_down(void);

struct leg_command {
	enum { LEG_ADD, LEG_ADD_SPARE, LEG_REMOVE, LEG_REPLACE, LEG_MOVE_LOG } action;
	uint32_t disk; /* that leaves, or gets the log */
	uint32_t new_disk;
	bool is_over, has_succeeded;
};
/* Returns where its outcome appears. A command that dies with its node is never over. */
const struct leg_command *commands_start_leg(struct node *node, struct mirror *mirror,
					     struct leg_command command);

#endif
