/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates, changes, reloads and removes the devices of mirrors: it performs the steps that stack_next() chooses. Never call it in
 * the daemon (dm_table.h). The caller holds the devices' locks. Errors are negative errno values, and activity.h names the step that
 * has failed.
 */
#ifndef CLOGD_DAEMONS_EXECUTOR_H
#define CLOGD_DAEMONS_EXECUTOR_H

#include "cluster/state/stack/stack.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"

/* All pointers are borrowed. */
struct executor {
	const struct legs_names *names;
	struct stack_wanted wanted;
	struct stack_observed observed;
	enum stack_barrier barrier;

	/* For goals that load tables. With a layout, the legs of the line end with its spares; without one, they are used as they are. */
	const struct mirror_line *line;
	const struct legs_layout *layout;

	uint32_t udev_cookie; /* of a start, for dm_top_await_udev() */

	/* Only executor_renew() sets these. */
	const struct dm_table *same_legs;
	char by_number[DM_NUMBER_SIZE + 1];
};

const char *executor_name(const struct legs_names *names, enum stack_role role);
struct stack_step executor_next(const struct executor *executor);
bool executor_has_step(const struct executor *executor);
/* Performs executor_next(). Returns an error only if no other step can follow. */
int executor_take_step(struct executor *executor);
/* Takes all steps. If none fails, it returns stack_result(). */
int executor_run(struct executor *executor);

/*
 * Reaches a goal that concerns only the device `name`. -EBUSY: somebody else is changing it. `table`: the one that a reload is
 * to load; NULL: the device has a mirror target, and keeps its table.
 */
int executor_renew(const char *name, enum stack_goal goal, const struct dm_table *table);

#endif
