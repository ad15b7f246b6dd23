/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The legs that "verify" reads are those of the live table, in its order. This relates them to the legs that the administrator
 * knows, whose places count from 0 as in the status.
 */
#ifndef CLOGD_CLOGCTL_VERIFY_LEGS_H
#define CLOGD_CLOGCTL_VERIFY_LEGS_H

#include "daemons/clogctl/answers/status.h"
#include "daemons/clogctl/cli/guard.h"
#include "daemons/clogctl/compare/leg_reader.h"

#define VERIFY_LEGS_REASON_SIZE 512

/* The place of one of the reader's legs. Where the daemon does not name the devices, both have the same order. */
size_t verify_legs_place(const struct log_status *log, const struct leg_reader *reader, size_t leg);
/* The path of its disk, as the status has it. Borrowed from either argument. */
const char *verify_legs_name(const struct log_status *log, const struct leg_reader *reader,
			     size_t leg);
/* The reader's leg that `word` names in any way of leg_name.h; reader->count if there is none. */
size_t verify_legs_find(const struct log_status *log, const struct leg_reader *reader,
			const char *word);
/*
 * True, with the reason and advice in `text`: "verify" has found bad sectors or differences, and the other legs are not known to
 * have the right data there without the leg in that place. Reads these regions again.
 */
bool verify_legs_is_needed(const struct log_status *log, size_t place, char *text, size_t size);
/* Whether the guard allows the resync of the leg in that place, which copies the first leg over others that may be right. */
bool verify_legs_may_return(struct guard *guard, const struct log_status *log, size_t place);

#endif
