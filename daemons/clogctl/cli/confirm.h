/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For commands that destroy data. */
#ifndef CLOGD_CLOGCTL_CONFIRM_H
#define CLOGD_CLOGCTL_CONFIRM_H

#include "daemons/clogctl/cli/command.h"

/*
 * Says what would be lost, and asks whether to go on. Without a terminal it refuses, and names --force, which the caller
 * handles. False has been reported.
 */
bool confirm(const struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
