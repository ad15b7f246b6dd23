/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a disk may join a mirror, as far as the node of the command can tell. Nothing is written. */
#ifndef CLOGD_CLOGCTL_REDEFINE_DISK_H
#define CLOGD_CLOGCTL_REDEFINE_DISK_H

#include "daemons/clogctl/cli/guard.h"
#include "daemons/clogctl/legs/defined_mirror.h"
#include "daemons/clogctl/redefine/redefine_plan.h"

/* What a new disk may have on it, without a question. */
enum redefine_overwrite {
	OVERWRITE_NOTHING,
	OVERWRITE_UNKNOWN_DATA, /* no signature but that of the mirror's own contents, and no log of another mirror */
	OVERWRITE_ANYTHING,
};

/* The purpose of this mirror's tokens (disk_token.h). */
uint64_t redefine_disk_purpose(const struct defined_mirror *mirror);
/* Checks the disk that the plan has for `place`. False: the plan has the reason. Otherwise the guard has been told what would be lost. */
bool redefine_disk_check(const struct defined_mirror *mirror, struct redefine_plan *plan,
			 uint8_t place, enum redefine_overwrite overwrite, struct guard *guard);

#endif
