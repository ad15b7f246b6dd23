/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/change.h"

#include <errno.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogd/helper/labelled/leg_labels.h"
#include "daemons/clogd/helper/stack/apply.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/clogd/helper/stack/observe.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/paths.h"

struct change {
	const struct legs_request *request;
	struct helper_legs *answer;
	enum stack_barrier barrier;
	struct legs_mirror mirror;
	struct stack_observed observed;
	struct stack_wanted wanted;
	struct stack_step step; /* the next one */
};

/* Returns `error`. The daemon explains some errors better, and gives their remedy. */
static int explain(struct change *change, int error, const char *verb, const char *object)
{
	struct helper_legs *answer = change->answer;

	if (error && error != DEVICE_GONE && error != -ENOPKG && error != -ENXIO && !*answer->cause)
		text_append(answer->cause, sizeof(answer->cause), "cannot %s %s: %s", verb, object,
			    strerror(-error));
	return error;
}

static int find(struct change *change)
{
	const struct legs_request *request = change->request;
	int error = find_mirror(request, &change->mirror);

	if (!error && request->has_layout &&
	    !legs_layout_is_valid(&request->layout, (uint8_t)change->mirror.configured.leg_count))
		error = -EINVAL;
	return explain(change, error, "find", "its devices and disks");
}

/* The lower mirror needs a lock of its own, because other helpers suspend it for a moment now and then. */
static int lock(struct change *change)
{
	const struct legs_mirror *mirror = &change->mirror;
	int error = device_lock_name(mirror->names.user);

	if (!error && mirror->is_split)
		error = device_lock_name(mirror->names.write);
	return error == -EBUSY ? error
			       : explain(change, error, "take its lock in", PROCESS_RUN_DIR);
}

static int observe(struct change *change)
{
	const struct legs_request *request = change->request;
	int error = observe_stack(request, &change->mirror, &change->observed);

	if (error)
		return explain(change, error, "read", "the state of its devices");
	change->wanted =
		stack_wanted(request->has_layout ? &request->layout : NULL, &change->observed);
	change->step = stack_next(&change->wanted, &change->observed, change->barrier);
	return 0;
}

static int take_step(struct change *change)
{
	static const char *const verbs[] = {
		[STACK_CREATE] = "create",
		[STACK_LOAD] = "load a table for",
		[STACK_SUSPEND] = "suspend",
		[STACK_RESUME] = "resume",
		[STACK_CLEAR] = "clear the loaded table of",
		[STACK_REMOVE] = "remove",
	};
	const struct stack_step step = change->step;
	struct stack_table table = stack_table_to_load(&change->wanted, &change->observed, step);
	int error = apply_step(change->request, &change->mirror, step, &table);

	error = stack_advance(&change->observed, &change->wanted, step, error);
	if (!error)
		change->step = stack_next(&change->wanted, &change->observed, change->barrier);
	if (error == -EAGAIN && step.needs_accepted_table)
		return error;
	return explain(change, error, verbs[step.action],
		       observe_name(&change->mirror.names, step.role));
}

static bool has_step(const struct change *change)
{
	return change->step.action != STACK_DONE && change->step.action != STACK_WAIT;
}

static int remove_left_overs(struct change *change)
{
	int error = 0;

	while (!error && change->step.action == STACK_REMOVE)
		error = take_step(change);
	return error;
}

/*
 * After an administrator's reload of a split mirror, two devices have its log, and the search may have found the one that is
 * left over. The new table is the one that counts.
 */
static int find_again_if_removed(struct change *change)
{
	int error;

	if (!change->mirror.is_split || change->observed.devices[STACK_WRITE].exists ||
	    change->step.reason == STACK_GONE)
		return 0;
	error = find(change);
	return error ? error : observe(change);
}

/* A step fails if somebody removes the mirror meanwhile. Nothing that was made for it may stay then. */
static bool was_removed(struct change *change)
{
	return observe(change) == 0 && !change->observed.devices[STACK_TOP].exists &&
	       remove_left_overs(change) == 0;
}

/* Writes are paused during the second half, so that does not write the same note again. */
static void note_change(const struct change *change)
{
	uint64_t sectors = stack_changing_sectors(&change->wanted, &change->observed);

	if (!change->observed.is_changing || sectors != change->observed.changing_sectors)
		change_note_begin(change->request->uuid, sectors);
}

/* With the lock held. */
static int run(struct change *change)
{
	int error;

	device_actions_protect();
	error = observe(change);
	if (!error)
		error = remove_left_overs(change);
	if (!error)
		error = find_again_if_removed(change);
	if (error)
		return error;
	if (has_step(change))
		note_change(change);
	while (!error && has_step(change))
		error = take_step(change);
	if (error && !was_removed(change))
		return error;
	if (change->step.action == STACK_DONE || change->step.reason == STACK_GONE)
		change_note_end(change->request->uuid);
	return stack_result(change->step);
}

/* Needs no lock, which somebody else may hold for long. */
static bool has_nothing_to_do(struct change *change)
{
	const struct legs_request *request = change->request;

	return request->has_layout &&
	       change->mirror.live.devices_id == request->layout.devices_id &&
	       observe(change) == 0 && change->step.action == STACK_DONE &&
	       !change->observed.is_changing;
}

static int lock_and_prepare(struct change *change)
{
	int error = lock(change);

	/* Whoever held the lock may have changed the mirror. */
	if (!error)
		error = find(change);
	return error ? error : run(change);
}

int change_prepare(const struct legs_request *request, struct helper_legs *answer)
{
	struct change change = {
		.request = request, .answer = answer, .barrier = STACK_BARRIER_CLOSED};
	int error = find(&change);

	if (!error && !has_nothing_to_do(&change))
		error = lock_and_prepare(&change);
	if (error)
		return error;
	if (change.step.action == STACK_DONE)
		leg_labels_refresh(request);
	answer->ready_id =
		change.step.reason == STACK_AT_BARRIER ? stack_wanted_id(&change.wanted) : 0;
	return 0;
}

int change_resume(const struct legs_request *request, struct helper_legs *answer)
{
	struct change change = {
		.request = request, .answer = answer, .barrier = STACK_BARRIER_OPEN};
	int error = find(&change);

	if (!error)
		error = lock(&change);
	if (!error)
		error = explain(&change, leg_labels_secure(request), "write", "its labels");
	return error ? error : run(&change);
}
