/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of the helper process that concern legs (helper_actions.h). Each returns 0 or a negative errno. */
#ifndef CLOGD_DAEMONS_LEGS_CHILD_H
#define CLOGD_DAEMONS_LEGS_CHILD_H

int legs_child_act(char *const *words);
int legs_child_errors(char *const *words);
int legs_child_repair(char *const *words);
int legs_child_auto_repair(char *const *words);

#endif
