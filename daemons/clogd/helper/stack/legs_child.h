/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of the helper process that concern legs (helper_actions.h). Each returns 0 or a negative errno. */
#ifndef CLOGD_DAEMONS_LEGS_CHILD_H
#define CLOGD_DAEMONS_LEGS_CHILD_H

struct helper_request;

int legs_child_act(const struct helper_request *asked);
int legs_child_errors(const struct helper_request *request);
int legs_child_repair(const struct helper_request *request);
int legs_child_auto_repair(const struct helper_request *asked);

#endif
