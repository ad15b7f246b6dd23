/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a redefinition (redefine.h) that concern the labels of a labelled mirror. */
#ifndef CLOGD_CLOGCTL_REDEFINE_LABEL_H
#define CLOGD_CLOGCTL_REDEFINE_LABEL_H

#include "cluster/state/label/label.h"
#include "daemons/clogctl/legs/defined_mirror.h"
#include "daemons/clogctl/redefine/redefine_plan.h"

/* False: the disk of this name has no label of the mirror, or cannot be read. */
bool redefine_label_read(const struct defined_mirror *mirror, const char *path,
			 struct label *label);

enum disk_relation {
	RELATION_NONE, /* redefine_label_read() fails */
	RELATION_MEMBER,
	RELATION_STRAY, /* it has left the mirror, or a command was interrupted before it joined */
	RELATION_LATER, /* it is in a set of disks that this node has never heard of */
};

/* What the disk of this name is to the mirror. Fills `label`, except for RELATION_NONE. */
enum disk_relation redefine_label_relation(const struct defined_mirror *mirror, const char *path,
					   struct label *label);
/* Puts the log on all legs if the plan removes the only one that has it. False: the plan has the reason. */
bool redefine_label_keep_log(const struct defined_mirror *mirror, struct redefine_plan *plan);
/*
 * Labels the plan's new disks, and fills in the identities of these and of a new log area. False: the plan has the reason.
 * The caller has claimed the disks, and made sure that no node uses them.
 */
bool redefine_label_write(const struct defined_mirror *mirror, struct redefine_plan *plan,
			  char labels[DISK_PLACES][DISK_ID_SIZE]);
void redefine_label_erase(const struct redefine_plan *plan, char labels[DISK_PLACES][DISK_ID_SIZE]);

#endif
