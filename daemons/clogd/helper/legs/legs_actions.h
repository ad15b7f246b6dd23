/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of the helper process that concern legs (helper_actions.h). Each returns 0 or a negative errno. */
#ifndef CLOGD_DAEMONS_LEGS_ACTIONS_H
#define CLOGD_DAEMONS_LEGS_ACTIONS_H

struct helper_request;

int legs_actions_run(const struct helper_request *asked);
int legs_actions_plan_repair(const struct helper_request *asked);

#endif
