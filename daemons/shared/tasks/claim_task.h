/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks the node that has made a claim (disks/disk_claim.h) whether its command has ended. A task that all members accept does not
 * prove that this node was among them. So the other nodes agree, and this node gives its answer as the reason of a refusal.
 */
#ifndef CLOGD_DAEMONS_CLAIM_TASK_H
#define CLOGD_DAEMONS_CLAIM_TASK_H

#include <json-c/json.h>

#include "daemons/shared/disks/disk_claim.h"

#define CLAIM_TASK           "find-claimant"
#define CLAIM_TASK_RUNS      "the command runs"
#define CLAIM_TASK_HAS_ENDED "the command has ended"

/* The caller owns the result. */
struct json_object *claim_task_encode(const struct disk_claim *claim);
/* Fills in what disk_claim_find_claimant() needs. */
void claim_task_decode(struct json_object *json, struct disk_claim *claim);

#endif
