/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Performs the steps that cluster/state/stack/stack.h chooses, with device-mapper. For the helper process only. */
#ifndef CLOGD_DAEMONS_APPLY_H
#define CLOGD_DAEMONS_APPLY_H

#include "cluster/state/stack/stack.h"

struct legs_mirror;
struct legs_request;

/* `table`: for a STACK_LOAD. 0 or a negative errno. */
int apply_step(const struct legs_request *request, const struct legs_mirror *mirror,
	       struct stack_step step, const struct stack_table *table);

#endif
