/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A command on one node gives a mirror other disks or a larger size, and the helpers of all nodes prepare for that. */
#ifndef CLOGD_SIM_REDEFINE_H
#define CLOGD_SIM_REDEFINE_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/record/proposal.h"

struct auto_repair;
struct definition;
struct mapped_device;
struct mirror;
struct node;

/*
 * These start the command, which tries again for a while if that may help. They return where its outcome appears; that is
 * PROPOSAL_VOTING until it ends, and PROPOSAL_NONE if it has lost its daemon or was not started.
 */
const struct proposal_status *redefine_disks_to(struct node *node, struct mirror *mirror,
						const struct definition *disks);
const struct proposal_status *redefine_grow(struct node *node, struct mirror *mirror,
					    uint32_t region_count);
/* As the daemon does by itself. The number is the simulator's, which keeps the definitions by theirs. */
const struct proposal_status *redefine_auto_repair(struct node *node, struct mirror *mirror,
						   const struct auto_repair *repair);
/* A disk that could become a leg or a spare. */
uint32_t redefine_free_disk(const struct mirror *mirror);

/* The administrator writes the present disks and their number into the units of all nodes. */
void redefine_update_units(struct mirror *mirror);
/* An administrator's table was resumed, or one that was refused before. It may be the first with the agreed disks or legs. */
void redefine_follow_table(const struct mapped_device *device);
/* The device has the right disks and size, or its helper has all it needs to give it these. */
bool redefine_is_left_to_clogd(const struct mapped_device *device);

/* The port `prepare`. */
void redefine_prepare(void *context, const char *uuid, uint64_t serial,
		      const struct proposal *proposal);

#endif
