/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `clogctl leg NAME replace|add|remove`. Each returns the exit status; a failure has been reported. */
#ifndef CLOGD_CLOGCTL_LEG_REDEFINE_H
#define CLOGD_CLOGCTL_LEG_REDEFINE_H

#include "daemons/clogctl/cli/command.h"

/* The words of the command, as they were typed. */
struct leg_request {
	const char *log;
	const char *leg;  /* leg_name.h; not for `add` */
	const char *disk; /* not for `remove` */
	bool is_spare;
	bool force;
	bool is_full_copy;
	bool is_dry_run;
};

int leg_redefine_replace(const struct command *command, struct leg_request *request);
int leg_redefine_add(const struct command *command, struct leg_request *request);
int leg_redefine_remove(const struct command *command, struct leg_request *request);

#endif
