/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How an administrator names a log. */
#ifndef CLOGD_CLOGCTL_FIND_LOG_H
#define CLOGD_CLOGCTL_FIND_LOG_H

#include "daemons/clogctl/answers/status.h"

/*
 * The log with that device-mapper name (a path below /dev/mapper too) or UUID, or else the only one whose UUID ends so. Neither
 * the end of a name nor the name of a labelled mirror that is stopped counts as such an end. NULL with a line in reason[] that
 * begins with the word: that there is none, or which fit.
 */
const struct log_status *find_log(const struct status *status, const char *typed, char *reason,
				  size_t reason_size);

/*
 * Keeps these logs only, in the order of the words, and only these among the missing mirrors; all when there is no word. 0, or
 * -ENOENT with a reason.
 */
int find_logs(struct status *status, char *const *words, size_t word_count, char *reason,
	      size_t reason_size);

#endif
