/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/apply.h"

#include <errno.h>
#include <string.h>

#include "daemons/clogd/helper/mirror/legs_mirror.h"
#include "daemons/clogd/helper/stack/observe.h"
#include "daemons/shared/dm/split_mirror.h"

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

static void list_legs(const struct legs_request *request, const struct legs_mirror *mirror,
		      struct mirror_leg legs[LEGS_MAX])
{
	for (size_t i = 0; i < request->layout.count; i++)
		legs[i] = mirror->configured.legs[request->layout.places[i]];
}

static void put_first(struct mirror_leg *legs, size_t position)
{
	struct mirror_leg leg = legs[position];

	memmove(legs + 1, legs, position * sizeof(*legs));
	legs[0] = leg;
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
	list_legs(request, mirror, legs);
	if (count == 1) {
		int error = need_zero_device(zero);

		if (error)
			return error;
		legs[count++] = (struct mirror_leg){.device = zero, .offset = "0"};
	}
	return mirror_line_render(&mirror->configured, request->layout.devices_id,
				  request->layout.log_in_memory, legs, count, parameters);
}

static int load(const struct legs_request *request, const struct legs_mirror *mirror,
		const char *name, const struct stack_table *wanted)
{
	struct dm_table table = {.type = "mirror", .length_sectors = wanted->length_sectors};
	struct mirror_leg legs[LEGS_MAX];
	int error;

	if (wanted->target == STACK_DELAY)
		return split_mirror_load_top(&mirror->names, wanted->length_sectors);
	if (wanted->target == STACK_READS) {
		list_legs(request, mirror, legs);
		put_first(legs, wanted->read_position);
		return split_mirror_load_reads(&mirror->names, wanted->length_sectors, legs,
					       wanted->legs);
	}
	error = render_mirror(request, mirror, table.parameters);
	return error ? error : dm_table_load(name, &table);
}

int apply_step(const struct legs_request *request, const struct legs_mirror *mirror,
	       struct stack_step step, const struct stack_table *table)
{
	const char *name = observe_name(&mirror->names, step.role);

	switch (step.action) {
	case STACK_CREATE:
		return dm_table_create_internal(name);
	case STACK_LOAD:
		return load(request, mirror, name, table);
	case STACK_SUSPEND:
		return step.timeout_s ? dm_table_suspend_above(name, step.timeout_s)
				      : dm_table_suspend(name);
	case STACK_RESUME:
		if (step.needs_accepted_table && !split_mirror_is_accepted(&mirror->names))
			return -EAGAIN;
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
