/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a command tells the helpers of all nodes beside a struct redefinition: the JSON text of its proposal. */
#ifndef CLOGD_DAEMONS_REDEFINE_TEXT_H
#define CLOGD_DAEMONS_REDEFINE_TEXT_H

#include <json-c/json.h>

#include "cluster/state/record/redefine.h"
#include "daemons/shared/disks/new_disk.h"
#include "daemons/shared/dm/mirror_line.h"

/* A task that checks the disks as the redefinition would, as far as that is possible without their tokens. */
#define REDEFINE_TASK_CHECK "check-disks"
/* A task that ends when the node has no change of the mirror's table under way. */
#define REDEFINE_TASK_AWAIT "await-table"
/* A task that removes the devices for those of `labels` that have not joined the mirror (label_member.h). */
#define REDEFINE_TASK_RELEASE "release-disks"

#define REDEFINE_IS_CLAIMED "another command is enlarging the mirror"

struct redefine_text {
	struct redefinition redefinition;   /* a task has no other */
	struct new_disk disks[DISK_PLACES]; /* in the places that are DISK_IS_NEW */
	/* With labels, once they are written: the identities of the new disks, and of a new log area. */
	char labels[DISK_PLACES][DISK_ID_SIZE];
	struct mirror_switches switches;
	char claim[32]; /* of a command that zeroes the space for a growth (name_claim.h); or "" */
};

/* The caller owns the result. `task`: NULL for the redefinition itself. */
struct json_object *redefine_text_encode(const struct redefine_text *text, const char *task);
/* False: it makes no sense. */
bool redefine_text_decode(struct json_object *json, struct redefine_text *text);

#endif
