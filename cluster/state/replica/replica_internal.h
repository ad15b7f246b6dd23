/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What replica.c (the logs), replica_apply.c (operations) and replica_codec.c (snapshots) share. */
#ifndef CLOGD_CLUSTER_REPLICA_INTERNAL_H
#define CLOGD_CLUSTER_REPLICA_INTERNAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/replica/attendance.h"
#include "cluster/state/replica/changedbits.h"
#include "cluster/state/replica/replica.h"
#include "cluster/state/replica/staged_bitmaps.h"
#include "common/uuidmap.h"

struct replica {
	uint64_t position;
	uint64_t generation; /* above that of every log that was dropped */
	uint64_t lineage;    /* a random number from when it was founded */
	bool unproven;       /* founded, and OP_FOUNDED has not come yet */
	struct attendance attendance;
	struct uuidmap logs; /* struct regionlog */
	struct staged_bitmaps staged;
	struct changedbits
		changed; /* by the last operation on a log; not part of the replicated state */
};

/* The log, made where there is none. */
struct regionlog *replica_need_log(struct replica *replica, const char *uuid);
/* Both free logs in which no node has a part; a core log's state is lost with that. */
void replica_drop_if_unused(struct replica *replica, const char *uuid);
void replica_drop_unused(struct replica *replica);

#endif
