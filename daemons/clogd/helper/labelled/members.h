/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What follows for a labelled mirror when its disks or its legs have changed. For the helper process only. */
#ifndef CLOGD_DAEMONS_MEMBERS_H
#define CLOGD_DAEMONS_MEMBERS_H

#include "cluster/state/label/auto_repair.h"
#include "daemons/clogd/store/own_records.h"

/*
 * Gives each labelled disk of the mirror its device (label_member.h), which this node lacks if it has not voted on the
 * disk. `disks`: those that it has found. Returns whether there is a new one.
 */
bool members_attach(const char *uuid, const struct disk_set *set, const struct disk_list *disks);
/* Removes the devices of the labelled disks that have left the mirror, unless they are still open. */
void members_detach_former(const struct own_record *record);
/* Finds out whether a leg is due to leave. 0, or a negative errno if that cannot be told now; `kept` is filled even then. */
int members_plan_repair(const char *uuid, const struct own_record *own, struct auto_repair *repair);

#endif
