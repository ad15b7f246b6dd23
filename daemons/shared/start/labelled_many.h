/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts many labelled mirrors on this node at once. */
#ifndef CLOGD_DAEMONS_LABELLED_MANY_H
#define CLOGD_DAEMONS_LABELLED_MANY_H

#include "daemons/shared/start/labelled_up.h"

/* As labelled_up(), in several processes. So the reports may come in any order. */
int labelled_many_up(const struct labelled_up *up, struct labelled_list *list,
		     const char *const *words, size_t count);

#endif
