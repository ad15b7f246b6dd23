/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl leg change TABLE SECONDS`, as the resource agent of earlier releases calls it: another way to say `clogctl adjust`. */
#ifndef CLOGD_CLOGCTL_LEG_CHANGE_H
#define CLOGD_CLOGCTL_LEG_CHANGE_H

#include "daemons/clogctl/cli/command.h"

/* `table`: as `clogctl table` prints it, which has checked what is on the disks. Returns the exit status. */
int leg_change_run(const struct command *command, const char *table, const char *seconds);

#endif
