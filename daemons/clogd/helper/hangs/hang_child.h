/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of the helper process that concern hanging disks (helper_actions.h). Each returns 0 or a negative errno. */
#ifndef CLOGD_DAEMONS_HANG_CHILD_H
#define CLOGD_DAEMONS_HANG_CHILD_H

int hang_child_survey(char *const *words);
int hang_child_release(char *const *words);

#endif
