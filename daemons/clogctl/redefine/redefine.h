/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a mirror that is in use other disks or a larger size, on all nodes: what `leg add|remove|replace`, `grow` and `adjust`
 * share. The command only checks and proposes. The daemons decide, and change the tables, so it may be killed at any time.
 *
 *   1. The command's own function makes a plan, and the new disks are checked on this node.
 *   2. The other nodes check them too, as far as they find them by their identity.
 *      The guard decides about what would be lost (cli/guard.h), and the disks of a labelled mirror are claimed (disks/claims.h).
 *   3. Each new disk gets a token (daemons/shared/disks/new_disk.h), and for a labelled mirror, when all nodes have found
 *      that, a label. What the mirror gains is zeroed. Then the redefinition is proposed.
 *   4. It waits until all nodes have the new table.
 */
#ifndef CLOGD_CLOGCTL_REDEFINE_H
#define CLOGD_CLOGCTL_REDEFINE_H

#include "daemons/clogctl/redefine/redefine_disk.h"

#define REDEFINE_TIMEOUT_S 30

struct redefine {
	/* What is asked for. */
	const struct command *command;
	const char *log; /* what people call the mirror */
	void *request;   /* for the two functions */
	/* Whether the mirror is as asked for, as when the same command has run on another node. NULL: its plan changes nothing then. */
	bool (*is_done)(struct redefine *redefine);
	/* Alters a plan that changes nothing. Returns 0, or an exit status; that has been reported unless the plan has a reason. */
	int (*make_plan)(struct redefine *redefine);
	const char *
		parameter; /* of the resource agent, to be changed instead if Pacemaker manages the mirror; NULL: no matter */
	uint32_t devices_id; /* the number that is wanted; 0: any */
	enum redefine_overwrite overwrite;
	bool has_leg_number; /* a leg is named so; then the plan is not made again if other changes come first */
	bool is_dry_run;
	bool is_full_copy;  /* nothing is zeroed (redefine_zero.h) */
	uint32_t timeout_s; /* for each of the steps */
	char subject[32];   /* what a refusal says is unchanged, such as "leg 2"; "": the mirror */

	/* What it has found, and what becomes of it. */
	struct defined_mirror mirror;
	struct redefine_plan plan;
	uint32_t first_id; /* the mirror's number when the command began */
	bool was_done;
	bool has_zeroed; /* what the mirror gains */
};

/*
 * Returns the exit status; a failure has been reported, and a dry run described. On success the caller frees `mirror`, which
 * is as it was before the change unless `was_done`.
 */
int redefine_run(struct redefine *redefine);
/* Prints a line for each thing that the plan changes. */
void redefine_describe(const struct redefine *redefine);
/* The size, as users see it, that the smallest disk of the plan has room for; no less than the present one. */
uint64_t redefine_largest_size(const struct redefine *redefine);

#endif
