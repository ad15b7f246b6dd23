/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which mirrors "clogctl up --all" and "--boot" start. */
#ifndef CLOGD_DAEMONS_LABELLED_ALL_H
#define CLOGD_DAEMONS_LABELLED_ALL_H

#include "daemons/shared/start/labelled_up.h"

/*
 * Marks the mirrors that Pacemaker starts as stopped on this node. The daemon reads neither their labels nor Pacemaker's
 * configuration, and would otherwise miss them.
 */
void labelled_all_leave_to_pacemaker(const struct labelled_list *list);
bool labelled_all_any_for_boot(const struct labelled_list *list);
/* Returns their names, each once, and warns of those that are left alone. The caller frees the array and each name. */
char **labelled_all_choose(const struct labelled_up *up, const struct labelled_list *list,
			   size_t *count);

#endif
