/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a command on one node asks of all nodes, and how each of them answers.
 *
 * A proposal is ordered, each member prepares for it and votes, and the votes are ordered too. So all members come to the
 * same outcome at the same position. Places and masks are as in disk_set.h.
 */
#ifndef CLOGD_CLUSTER_PROPOSAL_H
#define CLOGD_CLUSTER_PROPOSAL_H

#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "cluster/state/nodelist.h"
#include "cluster/state/record/disk_set.h"

#define PROPOSAL_TEXT_SIZE 4096 /* with NUL */
#define VOTE_REASON_SIZE   512  /* with NUL */

/* In redefinition.sources: the disk does not belong to the mirror yet. */
#define DISK_IS_NEW 0xff

/* Other disks or a larger size for a mirror that is in use. */
struct redefinition {
	uint32_t base_id; /* the device-set number of the administrator's table now */
	/* Other disks, or another order, need a number that the mirror has not had. Growth keeps the number. */
	struct mirror_shape shape;
	/* For each place of `shape`: the place that its disk has now, or DISK_IS_NEW. Disks that are not named leave. */
	uint8_t sources[DISK_PLACES];
	/* Labels tell which legs have all data. Without them, the first leg of the new table has to be one that has. */
	bool has_labels;
};

enum proposal_kind {
	/* The nodes that have the mirror find and check the disks. If all agree, the record changes, and the tables follow. */
	PROPOSAL_REDEFINE = 1,
	/* Each member does what `text` says, and reports the result. The mirror need not exist. */
	PROPOSAL_TASK = 2,
};

struct proposal {
	enum proposal_kind kind;
	uint32_t timeout_ms; /* for all votes */
	struct redefinition redefinition;
	bool is_automatic; /* no administrator has asked for it; only the node that proposes knows that */
	char text
		[PROPOSAL_TEXT_SIZE]; /* for the helper of each node; the engine only passes it on */
};

struct vote {
	bool agrees;
	char reason[VOTE_REASON_SIZE]; /* why not; names the disk as that node knows it */
	/* PROPOSAL_REDEFINE: the identities that the new disks have on that node, by their new places; "": none. */
	char ids[DISK_PLACES][DISK_ID_SIZE];
};

/* Returns false. */
__attribute__((format(printf, 2, 3))) static inline bool vote_refuse(struct vote *vote,
								     const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(vote->reason, sizeof(vote->reason), format, values);
	va_end(values);
	return false;
}

enum proposal_state {
	PROPOSAL_NONE,
	PROPOSAL_VOTING,
	PROPOSAL_ACCEPTED, /* by all */
	PROPOSAL_REFUSED, /* a redefinition has changed nothing; a task may have been done on some nodes */
};

struct proposal_status {
	enum proposal_state state;
	uint64_t serial; /* identifies the proposal; 0: it was refused before it was sent */
	struct nodelist
		waiting; /* PROPOSAL_VOTING: those that have not voted; empty until it is ordered */
	/* PROPOSAL_REFUSED */
	uint32_t refused_by; /* the first node that has voted against it; 0: none has */
	bool is_transient;   /* the same proposal may be accepted in a moment */
	char reason[VOTE_REASON_SIZE];
};

#endif
