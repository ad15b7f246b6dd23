/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What each command makes of a mirror's places (struct redefinition). Only computes. */
#ifndef CLOGD_CLOGCTL_REDEFINE_PLAN_H
#define CLOGD_CLOGCTL_REDEFINE_PLAN_H

#include "cluster/state/record/redefine.h"
#include "daemons/clogctl/answers/status.h"
#include "daemons/shared/dm/mirror_line.h"

#define REDEFINE_REASON_SIZE 1024

struct redefine_plan {
	uint64_t reserved_sectors; /* of the shape's size: users do not see them */
	struct redefinition redefinition;
	/* Of the new disks, by their places; borrowed. A new log without a path goes to the legs. */
	const char *paths[DISK_PLACES];
	struct mirror_switches switches;
	/* With labels. */
	const char *
		replaces; /* the identity of the leg that leaves when the new one is complete; or NULL */
	char reason[REDEFINE_REASON_SIZE]; /* why there is no such plan */
};

/* A plan that changes nothing. The functions below alter it; if they return false, it has the reason. */
void redefine_plan_keep(struct redefine_plan *plan, const struct mirror_shape *shape,
			struct mirror_switches switches);
/* Returns false. */
__attribute__((format(printf, 2, 3))) bool redefine_plan_refuse(struct redefine_plan *plan,
								const char *format, ...);

/* `place`: of a leg, or LEGS_LOG_PLACE. */
bool redefine_plan_replace(struct redefine_plan *plan, const struct log_status *log, uint8_t place,
			   const char *path);
bool redefine_plan_add(struct redefine_plan *plan, const struct log_status *log, const char *path,
		       bool is_spare);
/* `place`: of a leg or a spare. A spare that is in use becomes a leg if one that is not leaves. */
bool redefine_plan_remove(struct redefine_plan *plan, const struct log_status *log, uint8_t place);
/* These two take the size as users see it. */
uint64_t redefine_plan_size(const struct redefine_plan *plan);
bool redefine_plan_grow(struct redefine_plan *plan, uint64_t size_sectors);

/* Gives it the number `wanted` (0: any) if the mirror has never had that, or else the next one after the present. */
void redefine_plan_number(struct redefine_plan *plan, const struct disk_set *set, uint32_t wanted);
/* It has other disks, or another order, than a mirror of this shape. */
bool redefine_plan_moves_disks(const struct redefine_plan *plan,
			       const struct mirror_shape *present);

#endif
