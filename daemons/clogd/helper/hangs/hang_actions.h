/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of the helper process that concern hanging disks (helper_actions.h). Each returns 0 or a negative errno. */
#ifndef CLOGD_DAEMONS_HANG_ACTIONS_H
#define CLOGD_DAEMONS_HANG_ACTIONS_H

struct helper_request;

int hang_actions_survey(const struct helper_request *request);
int hang_actions_release(const struct helper_request *request);

#endif
