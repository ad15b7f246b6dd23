/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What follows for a labelled mirror when its disks or its legs have changed. For the helper process only. */
#ifndef CLOGD_DAEMONS_LEGS_CHILD_MEMBERS_H
#define CLOGD_DAEMONS_LEGS_CHILD_MEMBERS_H

#include "daemons/shared/files/next_table.h"

/*
 * Gives each labelled disk of the mirror its device (label_member.h), which this node lacks if it has not voted on the
 * disk. `disks`: those that it has found. Returns whether there is a new one.
 */
bool legs_child_attach_members(const char *uuid, const char *name, const struct disk_list *disks);
/* Removes the devices of the disks that have left, unless they are still open. */
void legs_child_detach_former(const struct next_table *next);
/*
 * Has clogctl make a redefinition if one is due, and passes on what that prints. The log moves to another leg when its own is
 * out of use, and a leg leaves when the one that replaces it is complete, and enough others are. 0 if none is due, or a
 * negative errno. `kept` gets the places of the replaced legs that have to stay.
 */
int legs_child_tend(const char *uuid, uint16_t *kept);

#endif
