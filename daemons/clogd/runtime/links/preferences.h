/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which leg of a labelled mirror this node prefers to read: set by an administrator, and kept over reboots. */
#ifndef CLOGD_DAEMONS_PREFERENCES_H
#define CLOGD_DAEMONS_PREFERENCES_H

#include <stdint.h>

struct runtime;

/* For a mirror that is destroyed. */
void preferences_forget(struct runtime *runtime, const char *uuid);
/* The verb "prefer". `words`: "NUMBER UUID"; the first leg is 1, and 0 is none. */
void preferences_verb(struct runtime *runtime, uint64_t call, const char *words);

#endif
