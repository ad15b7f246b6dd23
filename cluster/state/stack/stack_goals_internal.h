/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of stack.h for all goals but a change of legs, and what both parts make their steps with. */
#ifndef CLOGD_CLUSTER_STACK_GOALS_INTERNAL_H
#define CLOGD_CLUSTER_STACK_GOALS_INTERNAL_H

#include "cluster/state/stack/stack.h"

static inline struct stack_step step_of(enum stack_action action, enum stack_role role)
{
	return (struct stack_step){.action = action, .role = role};
}

static inline struct stack_step wait_because(enum stack_reason reason)
{
	return (struct stack_step){.action = STACK_WAIT, .reason = reason};
}

struct stack_step stack_goals_next(const struct stack_wanted *wanted,
				   const struct stack_observed *observed,
				   enum stack_barrier barrier);
/* As stack_advance(), for a step that has failed. */
int stack_goals_note_failure(struct stack_observed *observed, const struct stack_wanted *wanted,
			     struct stack_step step, int error);

#endif
