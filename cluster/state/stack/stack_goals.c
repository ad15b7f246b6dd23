/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/stack/stack_goals_internal.h"

#include <errno.h>
#include <stddef.h>

/* A device that stays suspended hangs its users, and one with a loaded table makes all later changes wait. */
#define CLEAN_UP_S 10
/* A suspend waits for the I/O in flight, and all new I/O waits meanwhile. So does the removal of a leg that has just failed. */
#define RELOAD_DRAIN_S 5

/* The top device is created first, so that what a killed command leaves behind can be found by the mirror's name. */
static struct stack_step start(const struct stack_wanted *wanted,
			       const struct stack_observed *observed, enum stack_barrier barrier)
{
	static const enum stack_role load_order[] = {STACK_READ, STACK_WRITE, STACK_TOP};
	static const enum stack_target targets[] = {[STACK_TOP] = STACK_DELAY,
						    [STACK_READ] = STACK_READS,
						    [STACK_WRITE] = STACK_MIRROR};
	const struct stack_device *devices = observed->devices;

	for (enum stack_role role = STACK_TOP; role < STACK_ROLES; role++)
		if (!devices[role].exists)
			return step_of(STACK_CREATE, role);
	for (size_t i = 0; i < STACK_ROLES; i++) {
		enum stack_role role = load_order[i];

		if (!devices[role].live.target && !devices[role].was_loaded)
			return (struct stack_step){
				.action = STACK_LOAD, .role = role, .target = targets[role]};
	}
	for (enum stack_role role = STACK_WRITE; role > STACK_TOP; role--)
		if (devices[role].was_loaded)
			return step_of(STACK_RESUME, role);
	if (barrier == STACK_BARRIER_CLOSED)
		return wait_because(STACK_AT_BARRIER);
	if (wanted->holds_reads && !devices[STACK_READ].suspended)
		return step_of(STACK_SUSPEND, STACK_READ);
	return devices[STACK_TOP].was_loaded ? step_of(STACK_RESUME, STACK_TOP)
					     : step_of(STACK_DONE, STACK_TOP);
}

/* The own target holds all I/O until a daemon has accepted its table, so it needs no barrier. */
static struct stack_step start_own_target(const struct stack_device *top)
{
	if (!top->exists)
		return step_of(STACK_CREATE, STACK_TOP);
	if (!top->live.target && !top->was_loaded)
		return (struct stack_step){
			.action = STACK_LOAD, .role = STACK_TOP, .target = STACK_MIRROR};
	return step_of(top->was_loaded ? STACK_RESUME : STACK_DONE, STACK_TOP);
}

static struct stack_step stop(const struct stack_observed *observed)
{
	static const enum stack_role order[] = {STACK_TOP, STACK_WRITE, STACK_READ};

	for (size_t i = 0; i < STACK_ROLES; i++)
		if (observed->devices[order[i]].exists)
			return (struct stack_step){.action = STACK_REMOVE,
						   .role = order[i],
						   .patience_s = order[i] == STACK_TOP
									 ? STACK_OPEN_S
									 : STACK_HELPER_S};
	return step_of(STACK_DONE, STACK_TOP);
}

static struct stack_step insist(enum stack_action action, enum stack_role role)
{
	return (struct stack_step){.action = action, .role = role, .patience_s = CLEAN_UP_S};
}

/* After an interrupted suspend, a mirror target cannot be suspended again. So it gets no time limit. */
static struct stack_step suspend(enum stack_role role, const struct stack_device *device)
{
	return (struct stack_step){
		.action = STACK_SUSPEND,
		.role = role,
		.timeout_s = device->live.target == STACK_MIRROR ? 0 : RELOAD_DRAIN_S};
}

/*
 * The kernel does not count suspends. Our resume would end one that LVM has made to change the devices underneath, or put its loaded
 * table into use too early.
 */
static struct stack_step renew(const struct stack_wanted *wanted,
			       const struct stack_observed *observed)
{
	const struct stack_device *device = &observed->devices[wanted->role];

	if (observed->failure)
		return device->was_loaded ? insist(STACK_CLEAR, wanted->role)
					  : wait_because(STACK_FAILED);
	if (observed->has_begun && device->suspended)
		return insist(STACK_RESUME, wanted->role);
	if (device->was_loaded)
		return suspend(wanted->role, device);
	if (observed->has_begun)
		return step_of(STACK_DONE, STACK_TOP);
	if (device->suspended || device->loaded.target || !device->live.target)
		return wait_because(STACK_BUSY);
	if (wanted->goal == STACK_GOAL_RELOAD)
		return (struct stack_step){
			.action = STACK_LOAD, .role = wanted->role, .target = device->live.target};
	return suspend(wanted->role, device);
}

/* It does not matter who has suspended the device. But with a table loaded, somebody else is about to change it. */
static struct stack_step set_suspended(const struct stack_wanted *wanted,
				       const struct stack_observed *observed)
{
	const struct stack_device *device = &observed->devices[wanted->role];

	if (device->suspended == (wanted->goal == STACK_GOAL_SUSPEND))
		return step_of(STACK_DONE, STACK_TOP);
	if (device->loaded.target)
		return wait_because(STACK_BUSY);
	return device->suspended ? insist(STACK_RESUME, wanted->role)
				 : suspend(wanted->role, device);
}

struct stack_step stack_goals_next(const struct stack_wanted *wanted,
				   const struct stack_observed *observed,
				   enum stack_barrier barrier)
{
	if (wanted->goal == STACK_GOAL_START)
		return wanted->tables[STACK_TOP].is_own_target
			       ? start_own_target(&observed->devices[STACK_TOP])
			       : start(wanted, observed, barrier);
	if (wanted->goal == STACK_GOAL_STOP)
		return stop(observed);
	if (wanted->goal == STACK_GOAL_SUSPEND || wanted->goal == STACK_GOAL_RESUME)
		return set_suspended(wanted, observed);
	return renew(wanted, observed);
}

int stack_goals_note_failure(struct stack_observed *observed, const struct stack_wanted *wanted,
			     struct stack_step step, int error)
{
	struct stack_device *device = &observed->devices[step.role];

	if (step.action == STACK_REMOVE && error == -ENXIO)
		*device = (struct stack_device){0};
	else if (wanted->goal == STACK_GOAL_RELOAD && step.action == STACK_SUSPEND)
		observed->failure = error;
	else
		return error;
	return 0;
}
