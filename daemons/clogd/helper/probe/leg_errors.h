/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kernel's errors mean for the legs of a mirror. */
#ifndef CLOGD_DAEMONS_LEG_ERRORS_H
#define CLOGD_DAEMONS_LEG_ERRORS_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Whether the kernel needs another table for the error of that leg: `letters` as mirror_line_letters() has them, `complete`
 * legs, the first ones, are known to have all data. `is_resyncing` as mirror_line_is_resyncing() says.
 */
bool leg_errors_count(const char *letters, size_t leg, size_t complete, bool is_resyncing);
/* No write to that leg has failed, but a read has. */
bool leg_errors_are_of_reads(const char *letters, size_t leg);

#endif
