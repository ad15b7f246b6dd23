/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/apply.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/clogd/devices/legs_child_request.h"
#include "daemons/clogd/devices/observe.h"

static int number_of(const char *name, char number[DM_NUMBER_SIZE])
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (!error && !state.exists)
		error = -ENXIO;
	if (!error)
		memcpy(number, state.number, sizeof(state.number));
	return error;
}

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
	return error ? error : number_of(LEGS_NOTHING, number);
}

static int render_mirror(const struct legs_request *request, const struct legs_mirror *mirror,
			 char parameters[MIRROR_LINE_SIZE])
{
	struct mirror_leg legs[LEGS_MAX + 1];
	char zero[DM_NUMBER_SIZE];
	size_t count = request->layout.count;

	if (!request->has_layout)
		return mirror_line_render(&mirror->live, mirror->live.devices_id, false,
					  mirror->live.legs, mirror->live.leg_count, parameters);
	for (size_t i = 0; i < count; i++)
		legs[i] = mirror->configured.legs[request->layout.places[i]];
	if (count == 1) {
		int error = need_zero_device(zero);

		if (error)
			return error;
		legs[count++] = (struct mirror_leg){.device = zero, .offset = "0"};
	}
	return mirror_line_render(&mirror->configured, request->layout.devices_id,
				  request->layout.log_in_memory, legs, count, parameters);
}

static void render_linear(const struct legs_request *request, const struct legs_mirror *mirror,
			  char parameters[MIRROR_LINE_SIZE])
{
	const struct mirror_leg *first = &mirror->configured.legs[request->layout.places[0]];

	(void)snprintf(parameters, MIRROR_LINE_SIZE, "%s %s", first->device, first->offset);
}

static int render_delay(const struct legs_names *names, char parameters[MIRROR_LINE_SIZE])
{
	char read[DM_NUMBER_SIZE];
	char write[DM_NUMBER_SIZE];
	int error = number_of(names->read, read);

	if (!error)
		error = number_of(names->write, write);
	if (!error)
		(void)snprintf(parameters, MIRROR_LINE_SIZE, "%s 0 0 %s 0 0", read, write);
	return error;
}

static int load(const struct legs_request *request, const struct legs_mirror *mirror,
		const struct stack_wanted *wanted, struct stack_step step)
{
	static const char *const types[] = {
		[STACK_MIRROR] = "mirror",
		[STACK_DELAY] = "delay",
		[STACK_LINEAR] = "linear",
	};
	struct dm_table table = {.length_sectors = wanted->tables[STACK_TOP].length_sectors};
	int error = 0;

	(void)snprintf(table.type, sizeof(table.type), "%s", types[step.target]);
	if (step.target == STACK_MIRROR)
		error = render_mirror(request, mirror, table.parameters);
	else if (step.target == STACK_DELAY)
		error = render_delay(&mirror->names, table.parameters);
	else
		render_linear(request, mirror, table.parameters);
	return error ? error : dm_table_load(observe_name(&mirror->names, step.role), &table);
}

int apply_step(const struct legs_request *request, const struct legs_mirror *mirror,
	       const struct stack_wanted *wanted, struct stack_step step)
{
	const char *name = observe_name(&mirror->names, step.role);

	switch (step.action) {
	case STACK_CREATE:
		return dm_table_create_internal(name);
	case STACK_LOAD:
		return load(request, mirror, wanted, step);
	case STACK_SUSPEND:
		return step.timeout_s ? dm_table_suspend_above(name, step.timeout_s)
				      : dm_table_suspend(name);
	case STACK_RESUME:
		return dm_table_resume(name, step.role != STACK_TOP);
	case STACK_CLEAR:
		return dm_table_clear(name);
	case STACK_REMOVE:
		return dm_table_remove(name);
	case STACK_DONE:
	case STACK_WAIT:
		break;
	}
	return -EINVAL;
}
