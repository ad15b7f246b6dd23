/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clogctl leg NAME prefer LEG|none */
#ifndef CLOGD_CLOGCTL_LEG_PREFER_H
#define CLOGD_CLOGCTL_LEG_PREFER_H

#include "daemons/clogctl/cli/command.h"

/* `log` and `leg` are what people call them. Returns the exit status; a failure has been reported. */
int leg_prefer_run(const struct command *command, const char *log, const char *leg);

#endif
