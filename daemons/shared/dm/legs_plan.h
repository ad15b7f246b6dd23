/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The devices of a split mirror. While a leg lacks data, or only one leg is in use, the top device NAME sends reads and
 * writes to different devices:
 *
 *     NAME            delay   reads -> NAME-clogd-read, writes -> NAME-clogd-write
 *     NAME-clogd-read   linear  the first leg: it has all data
 *     NAME-clogd-write  mirror  all legs in use, with the log
 *
 * So no read reaches a leg that lacks data, and a bad sector fails only its own reads, where the mirror target would give
 * up the only complete leg. The kernel has no mirror of one leg, so a device that discards writes stands in for the second.
 *
 * Without the module's own target, a labelled mirror is always split, because the mirror target asks the daemon before each
 * read. While several of its legs have all data, NAME-clogd-read is a mirror of these with a log in the kernel's memory. It is
 * never written, and repeats a failed read on the next leg.
 *
 * A device takes flushes only if one below it had a write cache when its table was loaded, and the same goes for each device that
 * is stacked on the mirror. Legs with a cache may come later. So NAME-clogd-read, which gets no flushes, always claims to have one.
 *
 * The mirror target passes discards to its legs without telling the log (do_writes() in dm-raid1.c). They would need no quorum, and
 * a leg that misses one would keep the old data. A device takes discards only if all below it do. So NAME-clogd-read refuses them,
 * and therefore NAME does too.
 */
#ifndef CLOGD_DAEMONS_LEGS_PLAN_H
#define CLOGD_DAEMONS_LEGS_PLAN_H

#include <stdbool.h>

#include "daemons/shared/dm/device_dm.h"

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
 * The names of all three, from that of the device with the mirror target. `is_split`: that is the lower device.
 * -ENAMETOOLONG: they would be too long for device-mapper.
 */
int legs_names_of(const char *mirror, struct legs_names *names, bool *is_split);
/* Turns the name of one of a split mirror's lower devices into that of its top device. */
void legs_cut_suffix(char *name);

#endif
