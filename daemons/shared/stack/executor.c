/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/stack/executor.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/activity.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/dm/dm_top.h"
#include "daemons/shared/dm/split_mirror.h"

const char *executor_name(const struct legs_names *names, enum stack_role role)
{
	if (role == STACK_TOP)
		return names->user;
	return role == STACK_READ ? names->read : names->write;
}

/* --- tables --- */

/* The device that discards writes, which stands in for the second leg: the kernel has no mirror of one leg. */
static int need_zero_device(char number[DM_NUMBER_SIZE])
{
	struct dm_table table = {.type = "zero", .length_sectors = LEGS_NOTHING_SECTORS};
	struct dm_state state;
	int error = dm_table_state(LEGS_NOTHING, &state);

	if (!error && !state.exists)
		error = dm_table_create_internal(LEGS_NOTHING);
	if (!error && !state.has_live)
		error = dm_table_load(LEGS_NOTHING, &table);
	if (!error && (!state.has_live || state.suspended))
		error = dm_table_resume(LEGS_NOTHING, true);
	if (!error && !state.exists)
		error = dm_table_state(LEGS_NOTHING, &state);
	if (!error)
		memcpy(number, state.number, sizeof(state.number));
	return error;
}

static bool is_zero_device(const char *device)
{
	struct dm_state state;

	return dm_table_state(LEGS_NOTHING, &state) == 0 && strcmp(state.number, device) == 0;
}

/* Returns their number. The device that stands in for a second leg is left out. */
static size_t list_legs(const struct executor *executor, struct mirror_leg legs[MIRROR_LEGS_MAX])
{
	const struct legs_layout *layout = executor->layout;
	size_t count = layout ? layout->count : executor->line->leg_count;

	for (size_t i = 0; i < count; i++)
		legs[i] = executor->line->legs[layout ? layout->places[i] : i];
	return !layout && count == 2 && is_zero_device(legs[1].device) ? 1 : count;
}

static int load_reads(const struct executor *executor, const struct stack_table *wanted)
{
	struct mirror_leg legs[MIRROR_LEGS_MAX] = {0};

	(void)list_legs(executor, legs);
	mirror_legs_put_first(legs, wanted->read_position);
	return split_mirror_load_reads(executor->names, wanted->length_sectors, legs, wanted->legs);
}

static const char *log_type(const struct mirror_line *line, bool is_own_target)
{
	if (is_own_target)
		return MIRROR_LOG_OF_TARGET;
	return strcmp(line->type, MIRROR_LOG_OF_TARGET) == 0 ? MIRROR_LOG_OF_KERNEL : line->type;
}

static int load_mirror(const struct executor *executor, const char *name,
		       const struct stack_table *wanted)
{
	/* The copy points into the executor's line. */
	struct mirror_line line = *executor->line;
	const struct legs_layout *layout = executor->layout;
	struct dm_table table = {.type = "mirror", .length_sectors = wanted->length_sectors};
	struct mirror_leg legs[MIRROR_LEGS_MAX];
	size_t count = list_legs(executor, legs);
	char zero[DM_NUMBER_SIZE];
	int error = 0;

	line.type = log_type(&line, wanted->is_own_target);
	if (count == 1 && !wanted->is_own_target) {
		error = need_zero_device(zero);
		legs[count++] = (struct mirror_leg){.device = zero, .offset = "0"};
	}
	if (!error)
		error = mirror_line_render(&line, layout ? layout->devices_id : line.devices_id,
					   layout && layout->log_in_memory, legs, count,
					   table.parameters);
	return error ? error : dm_table_load(name, &table);
}

static int load(const struct executor *executor, struct stack_step step)
{
	const struct stack_table table =
		stack_table_to_load(&executor->wanted, &executor->observed, step);
	const char *name = executor_name(executor->names, step.role);

	if (executor->wanted.goal == STACK_GOAL_RELOAD)
		return executor->same_legs ? dm_table_load(name, executor->same_legs)
					   : dm_table_load_again(name);
	if (table.target == STACK_DELAY)
		return split_mirror_load_top(executor->names, table.length_sectors);
	return table.target == STACK_READS ? load_reads(executor, &table)
					   : load_mirror(executor, name, &table);
}

/* --- steps --- */

static int perform(struct executor *executor, struct stack_step step)
{
	const char *name = *executor->by_number ? executor->by_number
						: executor_name(executor->names, step.role);
	bool is_top = step.role == STACK_TOP;

	switch (step.action) {
	case STACK_CREATE:
		return is_top ? dm_top_create(name) : dm_table_create_internal(name);
	case STACK_LOAD:
		return load(executor, step);
	case STACK_SUSPEND:
		return step.timeout_s ? dm_table_suspend_above(name, step.timeout_s)
				      : dm_table_suspend(name);
	case STACK_RESUME:
		if (is_top && executor->wanted.goal == STACK_GOAL_START)
			return dm_top_start(name, &executor->udev_cookie);
		if (step.needs_accepted_table && !split_mirror_is_accepted(executor->names->write))
			return -EAGAIN;
		return dm_table_resume(name, !is_top);
	case STACK_CLEAR:
		return dm_table_clear(name);
	case STACK_REMOVE:
		return is_top ? dm_top_remove(name) : dm_table_remove(name);
	case STACK_DONE:
	case STACK_WAIT:
		break;
	}
	return -EINVAL;
}

struct stack_step executor_next(const struct executor *executor)
{
	return stack_next(&executor->wanted, &executor->observed, executor->barrier);
}

bool executor_has_step(const struct executor *executor)
{
	enum stack_action action = executor_next(executor).action;

	return action != STACK_DONE && action != STACK_WAIT;
}

int executor_take_step(struct executor *executor)
{
	static const char *const verbs[] = {
		[STACK_CREATE] = "create",
		[STACK_LOAD] = "load a table for",
		[STACK_SUSPEND] = "suspend",
		[STACK_RESUME] = "resume",
		[STACK_CLEAR] = "clear the loaded table of",
		[STACK_REMOVE] = "remove",
	};
	const struct stack_step step = executor_next(executor);
	uint64_t until_ms = step.patience_s ? clock_now_ms() + step.patience_s * UINT64_C(1000) : 0;
	int error;

	activity_begin("%s %s", verbs[step.action], executor_name(executor->names, step.role));
	do
		error = perform(executor, step);
	while (error && error != -ENXIO && clock_pause_before(until_ms));
	return stack_advance(&executor->observed, &executor->wanted, step, error);
}

int executor_run(struct executor *executor)
{
	int error = 0;

	while (!error && executor_has_step(executor))
		error = executor_take_step(executor);
	if (!error)
		error = executor->observed.failure;
	return error ? error : stack_result(executor_next(executor));
}

/* The device is addressed by its number, because nobody else would resume it after a rename. */
int executor_renew(const char *name, enum stack_goal goal, const struct dm_table *table)
{
	struct legs_names names;
	struct executor executor = {.names = &names, .wanted.goal = goal, .same_legs = table};
	enum stack_target target =
		!table || strcmp(table->type, "mirror") == 0 ? STACK_MIRROR : STACK_OTHER;
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (error || !state.exists)
		return error ? error : -ENXIO;
	(void)snprintf(state.is_internal ? names.write : names.user, DEVICE_NAME_SIZE, "%s", name);
	(void)snprintf(executor.by_number, sizeof(executor.by_number), "%c%s", DM_BY_NUMBER,
		       state.number);
	executor.wanted.role = state.is_internal ? STACK_WRITE : STACK_TOP;
	executor.observed.devices[executor.wanted.role] = (struct stack_device){
		.exists = true,
		.suspended = state.suspended,
		.live.target = state.has_live ? target : STACK_NO_TABLE,
		.loaded.target = state.has_loaded ? STACK_OTHER : STACK_NO_TABLE,
	};
	return executor_run(&executor);
}
