/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks device-mapper for the state of a mirror's devices, in the terms of cluster/state/stack/stack.h. For the helper process only:
 * to report a mirror's table, the kernel asks the daemon.
 */
#ifndef CLOGD_DAEMONS_OBSERVE_H
#define CLOGD_DAEMONS_OBSERVE_H

#include "cluster/state/stack/stack.h"
#include "daemons/shared/dm/legs_plan.h"

struct legs_mirror;
struct legs_request;

/* `mirror` is what find_mirror() has just found. 0 or a negative errno. */
int observe_stack(const struct legs_request *request, const struct legs_mirror *mirror,
		  struct stack_observed *observed);
/* The mirror target has the requested layout, but reads take another way than they should, or it has yet to grow. */
bool observe_has_wrong_form(const struct legs_request *request, const struct legs_mirror *mirror);

#endif
