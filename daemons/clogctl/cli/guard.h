/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether a command may overwrite something. Before its first write, a command tells the guard what would be lost on
 * which disk, and then asks it once:
 *
 *   nothing would be lost     the command goes on
 *   --force was given         the command goes on; a dry run prints the losses
 *   there is a terminal       the guard prints the losses and asks, except in a dry run
 *   otherwise                 the guard prints the losses, names --force, and refuses
 *
 * A disk that is in use is no matter for the guard: commands refuse such a disk even with --force.
 */
#ifndef CLOGD_CLOGCTL_GUARD_H
#define CLOGD_CLOGCTL_GUARD_H

#include "daemons/clogctl/cli/command.h"

#define GUARD_TEXT_SIZE 8192

struct guard {
	const struct command *command;
	bool is_forced;
	bool is_dry_run;
	char losses[GUARD_TEXT_SIZE]; /* one line for each; empty at first */
};

/* A sentence without a full stop, which names the disk and what would be lost there. */
void guard_add_loss(struct guard *guard, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* The same for data that could be lost later. --force is often given for other reasons, so then this is printed as a warning. */
void guard_add_risk(struct guard *guard, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Whether guard_allows() needs the administrator's answer. */
bool guard_must_ask(const struct guard *guard);
/* False has been reported, and the command ends with CTL_ATTENTION. Either way the guard forgets the losses. */
bool guard_allows(struct guard *guard);

#endif
