/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A mirror's devices while some of its legs lack data, or are not in use. Then
 * the users' device NAME is no mirror any more, but sends reads and writes
 * different ways:
 *
 *     NAME            delay   reads -> NAME-clogd-read, writes -> NAME-clogd-write
 *     NAME-clogd-read   linear  the first leg: it has all data
 *     NAME-clogd-write  mirror  all legs in use, with the log
 *
 * So no read can reach a leg that lacks data, and an unreadable place costs
 * nothing but itself; a mirror would give up the only leg for it. Where one leg
 * is left, the mirror's other one is a device that takes writes and keeps
 * nothing (the kernel has no mirror of one).
 */
#ifndef CLOGD_DAEMONS_LEGS_PLAN_H
#define CLOGD_DAEMONS_LEGS_PLAN_H

#include <stdbool.h>

#include "daemons/shared/device_dm.h"

#define LEGS_READ_SUFFIX     "-clogd-read"
#define LEGS_WRITE_SUFFIX    "-clogd-write"
#define LEGS_NOTHING         "clogd-nothing" /* one for all mirrors of a node */
#define LEGS_NOTHING_SECTORS (1ULL << 50)

struct legs_names {
	char user[DEVICE_NAME_SIZE];
	char read[DEVICE_NAME_SIZE];
	char write[DEVICE_NAME_SIZE];
};

/*
 * By the name of the device that is the mirror. `is_split`: it is the one below.
 * -ENAMETOOLONG: device-mapper has no names that long.
 */
int legs_names_of(const char *mirror, struct legs_names *names, bool *is_split);
/* Makes of a mirror's name that of the users' device. */
void legs_cut_suffix(char *name);

#endif
