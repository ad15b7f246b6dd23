/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds what speaks against a table that the kernel would accept: it would destroy data, or give no redundancy.
 *
 * A disk that is new to the mirror has to be harmless to overwrite. A disk that the mirror has had before may be in any
 * state, and the mirror must start all the same: such a disk is refused only for what no working mirror can show.
 */
#ifndef CLOGD_CLOGCTL_TABLE_DOUBTS_H
#define CLOGD_CLOGCTL_TABLE_DOUBTS_H

#include "daemons/clogctl/tables/table_survey.h"

struct table_doubt {
	const char *cause;
	const char *
		advice; /* NULL: only a warning. Else the table is refused, and this is what to do */
};

/* Calls `take` for each doubt, the likeliest mistake first. The texts last for that call. No I/O. */
void table_doubts_find(const struct table_request *request, const struct table_survey *survey,
		       void *context, void (*take)(void *context, const struct table_doubt *doubt));

#endif
