/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of stack.h for all goals but a change of legs. */
#ifndef CLOGD_CLUSTER_STACK_GOALS_INTERNAL_H
#define CLOGD_CLUSTER_STACK_GOALS_INTERNAL_H

#include "cluster/state/stack/stack.h"

struct stack_step stack_goals_next(const struct stack_wanted *wanted,
				   const struct stack_observed *observed,
				   enum stack_barrier barrier);
/* As stack_advance(), for a step that has failed. */
int stack_goals_note_failure(struct stack_observed *observed, const struct stack_wanted *wanted,
			     struct stack_step step, int error);

#endif
