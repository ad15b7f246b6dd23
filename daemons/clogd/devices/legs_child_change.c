/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a mirror other legs: loads its new table and suspends it, and in a second call resumes it. */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "daemons/clogd/devices/legs_child_internal.h"
#include "daemons/shared/device_lock.h"
#include "daemons/shared/table_cache.h"

/* The device that users have, and the mirror below it, which clogd suspends for a moment now and then. */
static int lock_both(const struct legs_mirror *mirror)
{
	int error = device_lock_name(mirror->names.user);

	return error || !mirror->is_split ? error : device_lock_name(mirror->names.write);
}

/* A table that somebody else loaded, or a device that somebody else suspended, is left to them. */
static int check_idle(const struct legs_request *request, const char *name)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (!error && (state.suspended || state.has_loaded) &&
	    !table_cache_is_changing(request->uuid))
		error = -EBUSY;
	return error;
}

static int number_of(const char *name, char number[24])
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (!error && !state.exists)
		error = -ENXIO;
	if (!error)
		memcpy(number, state.number, sizeof(state.number));
	return error;
}

/* The device that takes writes and keeps nothing. */
static int need_nothing(char number[24])
{
	struct dm_table table = {.type = "zero", .length_sectors = LEGS_NOTHING_SECTORS};
	struct dm_state state;
	int error = dm_table_state(LEGS_NOTHING, &state);

	if (!error && !state.exists)
		error = dm_table_load_own(LEGS_NOTHING, &table);
	if (!error && (!state.exists || state.suspended))
		error = dm_table_resume(LEGS_NOTHING, true);
	return error ? error : number_of(LEGS_NOTHING, number);
}

/* The mirror of these legs; without a layout the one that is in use, anew. */
static int render_mirror(const struct legs_request *request, const struct legs_mirror *mirror,
			 struct dm_table *table)
{
	struct mirror_leg legs[LEGS_MAX + 1];
	char nothing[24];
	size_t count = request->layout.count;
	int error;

	*table = mirror->table;
	if (!request->has_layout)
		return mirror_line_render(&mirror->live, mirror->live.devices_id, false,
					  mirror->live.legs, mirror->live.leg_count,
					  table->parameters);
	for (size_t i = 0; i < count; i++) {
		if (request->layout.places[i] >= mirror->configured.leg_count)
			return -EINVAL;
		legs[i] = mirror->configured.legs[request->layout.places[i]];
	}
	if (count == 1) {
		error = need_nothing(nothing);
		if (error)
			return error;
		legs[count++] = (struct mirror_leg){.device = nothing, .offset = "0"};
	}
	return mirror_line_render(&mirror->configured, request->layout.devices_id,
				  request->layout.log_in_memory, legs, count, table->parameters);
}

static int load_reads(const struct legs_request *request, const struct legs_mirror *mirror)
{
	const struct mirror_leg *first = &mirror->configured.legs[request->layout.places[0]];
	struct dm_table table = {.type = "linear", .length_sectors = mirror->table.length_sectors};

	(void)snprintf(table.parameters, sizeof(table.parameters), "%s %s", first->device,
		       first->offset);
	return dm_table_load_own(mirror->names.read, &table);
}

/* From a mirror to a device with two ways. */
static int split(const struct legs_request *request, const struct legs_mirror *mirror,
		 const struct dm_table *table)
{
	struct dm_table ways = {.type = "delay", .length_sectors = table->length_sectors};
	char read[24];
	char write[24];
	int error = load_reads(request, mirror);

	if (!error)
		error = dm_table_load_own(mirror->names.write, table);
	if (!error)
		error = number_of(mirror->names.read, read);
	if (!error)
		error = number_of(mirror->names.write, write);
	if (error)
		return error;
	(void)snprintf(ways.parameters, sizeof(ways.parameters), "%s 0 0 %s 0 0", read, write);
	error = dm_table_load(mirror->names.user, &ways);
	return error ? error : dm_table_suspend(mirror->names.user);
}

/* Both ways stay: what the user's device has under way waits in them. */
static int change_ways(const struct legs_request *request, const struct legs_mirror *mirror,
		       const struct dm_table *table)
{
	int error = request->has_layout ? load_reads(request, mirror) : 0;

	if (!error)
		error = dm_table_load_own(mirror->names.write, table);
	if (!error && request->has_layout)
		error = dm_table_suspend(mirror->names.read);
	return error ? error : dm_table_suspend(mirror->names.write);
}

/* For the writes that are under way. The other nodes wait for the first try only. */
#define FIRST_JOIN_S 2

/*
 * From two ways to a mirror. If the mirror below holds writes, because its table was refused or a leg has just failed, it
 * gets the new table first. The next look then finds that the ways are still to be joined.
 */
static int join(const struct legs_request *request, const struct legs_mirror *mirror,
		const struct dm_table *table)
{
	unsigned int seconds =
		legs_child_is_to_be_joined(request, mirror) ? DM_TABLE_WRITES_END_S : FIRST_JOIN_S;
	int error = dm_table_load(mirror->names.user, table);

	if (!error)
		error = dm_table_suspend_above(mirror->names.user, seconds);
	if (error != -ETIMEDOUT)
		return error ? error : dm_table_suspend(mirror->names.write);
	error = dm_table_clear(mirror->names.user);
	return error ? error : change_ways(request, mirror, table);
}

static int load_and_suspend(const struct legs_request *request, const struct legs_mirror *mirror)
{
	bool to_split = request->has_layout ? legs_is_split(&request->layout) : mirror->is_split;
	struct dm_table table;
	int error = render_mirror(request, mirror, &table);

	if (error)
		return error;
	if (to_split && !mirror->is_split)
		return split(request, mirror, &table);
	if (to_split)
		return change_ways(request, mirror, &table);
	if (mirror->is_split)
		return join(request, mirror, &table);
	error = dm_table_load(mirror->name, &table);
	return error ? error : dm_table_suspend(mirror->name);
}

/* Nothing may end it half-way (device_child.c says why); its own code may lie on the mirror. */
static void go_through(void)
{
	sigset_t all;

	sigfillset(&all);
	(void)sigprocmask(SIG_BLOCK, &all, NULL);
	(void)mlockall(MCL_CURRENT);
}

static bool is_in_place(const struct legs_request *request, const struct legs_mirror *mirror)
{
	struct dm_state state;

	return request->has_layout && mirror->live.devices_id == request->layout.devices_id &&
	       !legs_child_is_to_be_joined(request, mirror) &&
	       dm_table_state(mirror->name, &state) == 0 && !state.suspended &&
	       !(state.has_loaded && table_cache_is_changing(request->uuid));
}

/* Somebody removed the mirror while it was being changed: nothing of it stays. */
static bool clear_up_removed(const struct legs_request *request, const struct legs_mirror *mirror)
{
	struct dm_state user;

	if (dm_table_state(mirror->names.user, &user) < 0 || user.exists)
		return false;
	(void)legs_child_remove_abandoned(mirror->names.write);
	table_cache_set_changing(request->uuid, false);
	return true;
}

/* After a reload by somebody else, the mirror that was below has the right legs still, but nobody uses it. */
static int find_in_use(const struct legs_request *request, struct legs_mirror *mirror)
{
	int error = legs_child_find(request, mirror);

	if (error || !legs_child_remove_abandoned(mirror->name))
		return error;
	table_cache_set_changing(request->uuid, false);
	return legs_child_find(request, mirror);
}

static int change(const struct legs_request *request, struct legs_mirror *mirror,
		  uint32_t *ready_id)
{
	int error = lock_both(mirror);

	/* Whoever held the lock may have changed it. */
	if (!error)
		error = find_in_use(request, mirror);
	if (!error && is_in_place(request, mirror)) {
		table_cache_set_changing(request->uuid, false);
		return 0;
	}
	if (!error)
		error = check_idle(request, mirror->names.user);
	if (!error)
		error = check_idle(request, mirror->name);
	if (error)
		return error;
	go_through();
	table_cache_set_changing(request->uuid, true);
	*ready_id = request->has_layout ? request->layout.devices_id : mirror->live.devices_id;
	error = load_and_suspend(request, mirror);
	return error && clear_up_removed(request, mirror) ? -ENOENT : error;
}

int legs_child_change(const struct legs_request *request)
{
	struct legs_mirror mirror;
	uint32_t ready_id = 0;
	int error = find_in_use(request, &mirror);

	/* What began and came to nothing is not to be taken for a change that is under way. */
	if (!error && (!is_in_place(request, &mirror) || table_cache_is_changing(request->uuid)))
		error = change(request, &mirror, &ready_id);
	if (error)
		return error;
	printf("%" PRIu32 "\n", ready_id);
	return fflush(stdout) ? -EIO : 0;
}

/* --- use --- */

static int resume_if_there(const char *name, bool hidden)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	return error || !state.exists || !(state.suspended || state.has_loaded)
		       ? error
		       : dm_table_resume(name, hidden);
}

/* What a device will be once it is resumed. */
static int read_next(const char *name, struct dm_table *table)
{
	return dm_table_read(name, true, table) < 0 ? dm_table_read(name, false, table) : 0;
}

/*
 * Somebody else may have loaded another table since these legs were, and a node that used it would read legs that the others
 * have given up. -EBUSY: it is so, and the change is to be made again. `is_mirror`: what the users' device will be.
 */
static int check_next(const struct legs_request *request, const struct legs_mirror *mirror,
		      bool *is_mirror)
{
	uint32_t wanted_id =
		request->has_layout ? request->layout.devices_id : mirror->live.devices_id;
	struct dm_table table;
	struct mirror_line line;
	int error = read_next(mirror->names.user, &table);

	*is_mirror = !error && strcmp(table.type, "mirror") == 0;
	if (!error && !*is_mirror)
		error = strcmp(table.type, "delay") == 0 ? read_next(mirror->names.write, &table)
							 : -EBUSY;
	if (!error && (mirror_line_parse(table.parameters, &line) < 0 ||
		       strcmp(line.uuid, request->uuid) != 0 || line.devices_id != wanted_id))
		error = -EBUSY;
	return error;
}

/* The ways below first: what the users' device has kept goes to them. */
static int resume_ways(const struct legs_names *names)
{
	int error = resume_if_there(names->write, true);

	if (!error)
		error = resume_if_there(names->read, true);
	return error ? error : resume_if_there(names->user, false);
}

static int resume_mirror(const struct legs_names *names)
{
	int error = resume_if_there(names->user, false);

	if (!error)
		error = legs_child_remove(names->write);
	return error ? error : legs_child_remove(names->read);
}

int legs_child_use(const struct legs_request *request)
{
	struct legs_mirror mirror;
	bool is_mirror = false;
	int error = legs_child_find(request, &mirror);

	if (!error)
		error = lock_both(&mirror);
	if (error)
		return error;
	go_through();
	if (!legs_child_remove_abandoned(mirror.name)) {
		error = check_next(request, &mirror, &is_mirror);
		if (!error)
			error = is_mirror ? resume_mirror(&mirror.names)
					  : resume_ways(&mirror.names);
	}
	if (!error)
		table_cache_set_changing(request->uuid, false);
	return error;
}
