/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stops labelled mirrors on this node. */
#ifndef CLOGD_DAEMONS_LABELLED_DOWN_H
#define CLOGD_DAEMONS_LABELLED_DOWN_H

#include <stdbool.h>
#include <stddef.h>

#include "daemons/shared/start/reporter.h"

/*
 * Stops the mirrors with these names or UUIDs, or all if `count` is 0. One that is not up is no failure. A dry run only checks
 * that none is open. Returns the exit status; failures have been reported.
 */
int labelled_down(struct reporter reporter, const char *const *words, size_t count,
		  bool is_dry_run);

#endif
