/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/change.h"

#include <errno.h>
#include <string.h>

#include "common/text_append.h"
#include "daemons/clogd/helper/labelled/leg_labels.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/clogd/helper/stack/observe.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/stack/executor.h"

struct change {
	const struct legs_request *request;
	struct helper_legs *answer;
	struct legs_mirror mirror;
	struct executor executor;
	enum { FORM_STAYS, FORM_OWN_TARGET, FORM_SPLIT } form;
};

/* Returns `error`, which is that of the present activity. The daemon explains some errors better, and gives their remedy. */
static int explain(struct change *change, int error)
{
	struct helper_legs *answer = change->answer;

	if (error && error != DEVICE_GONE && error != -ENOPKG && error != -ENXIO && !*answer->cause)
		text_append(answer->cause, sizeof(answer->cause), "cannot %s: %s", activity_text(),
			    strerror(-error));
	return error;
}

static int find(struct change *change)
{
	const struct legs_request *request = change->request;
	int error;

	activity_begin("find its devices and disks");
	error = find_mirror(request, &change->mirror);
	if (!error && request->has_layout &&
	    !legs_layout_is_valid(&request->layout, (uint8_t)change->mirror.configured.leg_count))
		error = -EINVAL;
	return explain(change, error);
}

static int lock_one(struct change *change, const char *name)
{
	struct helper_legs *answer = change->answer;
	int error;

	activity_begin("lock " PROCESS_TABLE_LOCK, name);
	error = device_lock_name(name);
	if (error == -EBUSY)
		text_append(answer->cause, sizeof(answer->cause),
			    "another process holds the lock " PROCESS_TABLE_LOCK, name);
	return explain(change, error);
}

/* The lower mirror needs a lock of its own, because other helpers suspend it for a moment now and then. */
static int lock(struct change *change)
{
	const struct legs_mirror *mirror = &change->mirror;
	int error = lock_one(change, mirror->names.user);

	return error || !mirror->is_split ? error : lock_one(change, mirror->names.write);
}

static int observe(struct change *change)
{
	const struct legs_request *request = change->request;
	const struct legs_mirror *mirror = &change->mirror;
	struct executor *executor = &change->executor;
	int error;

	activity_begin("read the state of its devices");
	error = observe_stack(request, mirror, &executor->observed);
	if (error)
		return explain(change, error);
	executor->names = &mirror->names;
	executor->layout = request->has_layout ? &request->layout : NULL;
	executor->line = request->has_layout ? &mirror->configured : &mirror->live;
	executor->wanted =
		change->form == FORM_STAYS
			? stack_wanted(executor->layout, &executor->observed)
			: stack_wanted_form(change->form == FORM_OWN_TARGET, &executor->observed);
	return 0;
}

static struct stack_step next_step(const struct change *change)
{
	return executor_next(&change->executor);
}

static int take_step(struct change *change)
{
	bool needs_accepted_table = next_step(change).needs_accepted_table;
	int error = executor_take_step(&change->executor);

	return error == -EAGAIN && needs_accepted_table ? error : explain(change, error);
}

static int remove_left_overs(struct change *change)
{
	int error = 0;

	while (!error && next_step(change).action == STACK_REMOVE)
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

	if (!change->mirror.is_split || change->executor.observed.devices[STACK_WRITE].exists ||
	    next_step(change).reason == STACK_GONE)
		return 0;
	error = find(change);
	return error ? error : observe(change);
}

/* A step fails if somebody removes the mirror meanwhile. Nothing that was made for it may stay then. */
static bool was_removed(struct change *change)
{
	return observe(change) == 0 && !change->executor.observed.devices[STACK_TOP].exists &&
	       remove_left_overs(change) == 0;
}

/* Writes are paused during the second half, so that does not write the same note again. */
static void note_change(const struct change *change)
{
	uint64_t sectors =
		stack_changing_sectors(&change->executor.wanted, &change->executor.observed);

	activity_begin("write to " PROCESS_RUN_DIR);
	if (!change->executor.observed.is_changing ||
	    sectors != change->executor.observed.changing_sectors)
		change_note_begin(change->request->uuid, sectors);
}

/* With the lock held. */
static int run(struct change *change)
{
	int error;

	activity_begin("lock its own memory");
	device_actions_protect();
	error = observe(change);
	if (!error)
		error = remove_left_overs(change);
	if (!error)
		error = find_again_if_removed(change);
	if (error)
		return error;
	if (executor_has_step(&change->executor))
		note_change(change);
	while (!error && executor_has_step(&change->executor))
		error = take_step(change);
	if (error && !was_removed(change))
		return error;
	activity_begin("write to " PROCESS_RUN_DIR);
	if (next_step(change).action == STACK_DONE || next_step(change).reason == STACK_GONE)
		change_note_end(change->request->uuid);
	return stack_result(next_step(change));
}

/* Needs no lock, which somebody else may hold for long. */
static bool has_nothing_to_do(struct change *change)
{
	const struct legs_request *request = change->request;

	return request->has_layout &&
	       change->mirror.live.devices_id == request->layout.devices_id &&
	       observe(change) == 0 && next_step(change).action == STACK_DONE &&
	       !change->executor.observed.is_changing;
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
		.request = request, .answer = answer, .executor.barrier = STACK_BARRIER_CLOSED};
	int error = find(&change);

	if (!error && !has_nothing_to_do(&change))
		error = lock_and_prepare(&change);
	if (error)
		return error;
	if (next_step(&change).action == STACK_DONE) {
		activity_begin("write its labels");
		leg_labels_refresh(request);
	}
	answer->ready_id = next_step(&change).reason == STACK_AT_BARRIER
				   ? stack_wanted_id(&change.executor.wanted)
				   : 0;
	return 0;
}

int change_resume(const struct legs_request *request, struct helper_legs *answer)
{
	struct change change = {
		.request = request, .answer = answer, .executor.barrier = STACK_BARRIER_OPEN};
	int error = find(&change);

	if (!error)
		error = lock(&change);
	if (error)
		return error;
	error = explain(&change, leg_labels_secure(request));
	return error ? error : run(&change);
}

/* No barrier is needed, because the legs stay the same. If this is interrupted, the daemon finds the note, and ends the change. */
int change_form(const struct legs_request *request, bool has_own_target)
{
	struct helper_legs answer = {0};
	struct change change = {.request = request,
				.answer = &answer,
				.form = has_own_target ? FORM_OWN_TARGET : FORM_SPLIT};
	int error = find(&change);

	if (!error)
		error = run(&change);
	change.executor.barrier = STACK_BARRIER_OPEN;
	if (!error)
		error = run(&change);
	return !error && stack_is_split(&change.executor.observed) == has_own_target ? -EBUSY
										     : error;
}
