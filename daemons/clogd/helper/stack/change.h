/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The two halves of a change of legs (HELPER_CHANGE and HELPER_USE). Each observes the mirror's devices, and has the executor
 * take the steps. They return 0 or a negative errno.
 */
#ifndef CLOGD_DAEMONS_CHANGE_H
#define CLOGD_DAEMONS_CHANGE_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"

int change_prepare(const struct legs_request *request, struct helper_legs *answer);
int change_resume(const struct legs_request *request, struct helper_legs *answer);
/* Gives a labelled mirror the module's own target, or splits it. The caller holds the locks of its devices. */
int change_form(const struct legs_request *request, bool has_own_target);

#endif
