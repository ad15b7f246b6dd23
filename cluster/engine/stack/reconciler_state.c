/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The events that lead from one state of a table change to the next. legs/watch.h describes the states. */
#include "cluster/engine/stack/reconciler_internal.h"

#include <assert.h>
#include <stddef.h>

#define IN(state) (1U << CHANGE_##state)
#define IDLE      (IN(SETTLED) | IN(OUTDATED) | IN(UNFINISHED))
#define RUNNING   (IN(LOADING) | IN(FINISHING) | IN(RESUMING))

static const struct transition {
	enum change_event event;
	unsigned int from;
	enum change_state to;
} transitions[] = {
	{CHANGE_DIFFERS, IN(SETTLED) | IN(OUTDATED) | IN(SUSPENDED), CHANGE_OUTDATED},
	{CHANGE_DIFFERS, IN(UNFINISHED), CHANGE_UNFINISHED},
	{CHANGE_FOUND_UNFINISHED, IDLE, CHANGE_UNFINISHED},
	{CHANGE_LOAD, IN(OUTDATED), CHANGE_LOADING},
	{CHANGE_LOAD, IN(UNFINISHED), CHANGE_FINISHING},
	{CHANGE_READY, RUNNING, CHANGE_SUSPENDED},
	{CHANGE_RESUME, IN(SUSPENDED), CHANGE_RESUMING},
	{CHANGE_DONE, RUNNING, CHANGE_SETTLED},
	{CHANGE_FAILED, IN(LOADING) | IN(RESUMING), CHANGE_OUTDATED},
	{CHANGE_FAILED, IN(FINISHING), CHANGE_UNFINISHED},
	{CHANGE_CANCELLED, IDLE | IN(SUSPENDED), CHANGE_SETTLED},
};

static const struct transition *find(enum change_state from, enum change_event event)
{
	for (size_t i = 0; i < sizeof(transitions) / sizeof(transitions[0]); i++)
		if (transitions[i].event == event && transitions[i].from & (1U << from))
			return &transitions[i];
	return NULL;
}

void reconciler_event(struct table_change *change, enum change_event event)
{
	const struct transition *transition = find(change->state, event);

	assert(transition);
	if ((1U << change->state | 1U << transition->to) & ~IDLE)
		change->serial++;
	change->state = transition->to;
	change->ready_id = 0;
	change->waits_for = CHANGE_WAIT_NONE;
}

void reconciler_differs(struct table_change *change, uint64_t load_ms)
{
	reconciler_event(change, CHANGE_DIFFERS);
	change->load_ms = load_ms;
}
