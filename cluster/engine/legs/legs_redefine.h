/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A mirror in use gets other disks or a larger size (cluster/state/record/proposal.h): what that means for its legs. */
#ifndef CLOGD_CLUSTER_LEGS_REDEFINE_H
#define CLOGD_CLUSTER_LEGS_REDEFINE_H

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/record/proposal.h"

struct engine;

/* Why something cannot be done. */
struct objection {
	const char *reason; /* static; NULL: nothing speaks against it */
	bool is_transient;
};

/* On the node that proposes it: fills `change` with the entry that the record is to have. */
struct objection legs_plan_redefinition(struct engine *engine, const char *uuid,
					const struct redefinition *redefinition,
					struct legs_entry *change);
/* By what all nodes know alike. */
struct objection legs_check_redefinition(const struct engine *engine, const char *uuid,
					 const struct legs_entry *change);
/* By what this node has found out about its disks. */
struct objection legs_vote_on_redefinition(struct engine *engine, const char *uuid,
					   const struct redefinition *redefinition,
					   const struct legs_entry *change);
/* The epoch of the record's entry; 0: it has none. */
uint64_t legs_epoch(const struct engine *engine, const char *uuid);
/* RECORD_REDEFINE; the reconciler then changes the table. False: it was rejected. */
bool legs_redefine(struct engine *engine, const char *uuid, const struct redefinition *redefinition,
		   const struct disk_set *disks, const struct legs_entry *change);
/* RECORD_ABANDON */
void legs_abandon_redefinition(struct engine *engine, const char *uuid,
			       const struct redefinition *redefinition);

#endif
