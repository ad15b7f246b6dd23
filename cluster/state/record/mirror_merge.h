/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares this node's record of a mirror with another version of it, and keeps the right one. The higher epoch usually
 * wins. The exceptions are for nodes that were down or partitioned, and so have counted changes separately. The result
 * depends on the arguments alone.
 */
#ifndef CLOGD_CLUSTER_MIRROR_MERGE_H
#define CLOGD_CLUSTER_MIRROR_MERGE_H

#include "cluster/state/record/mirror_record.h"

enum merge_source {
	MERGE_FROM_FILE,  /* saved by an earlier daemon of this node */
	MERGE_FROM_PEER,  /* another daemon's record */
	MERGE_FROM_LOG,   /* the note on the log device */
	MERGE_FROM_LABEL, /* the newest label that this node can read */
	/* A change that the server has ordered. With MERGE_SAME it is based on our record, and is for record_apply(). */
	MERGE_FROM_PROPOSAL,
};

/* The other version, and what this node knows that bears on it. */
struct merge_input {
	enum merge_source source;
	/* One of these two, because they are saved and sent separately. Valid, as their decoders return them. */
	const struct legs_entry *entry;
	const struct disk_set *disks; /* from a file, a peer or a label */

	/* From a peer, a label or a proposal, and with `missed`: */
	const struct regionlog *state; /* the replicated state of the log; NULL: there is none */

	/* From a peer or the log device: */
	const struct regionset *missed; /* as in a record; NULL: not known */
	uint64_t missed_from;

	/* From a peer: */
	/* This node has the cluster's state, and that was not founded by nodes that may have been cut off. */
	bool state_is_proven;
	bool sender_is_unheard;     /* replica_is_unheard() */
	bool only_sender_has_table; /* it is attached, and this node has no table of the mirror */
	uint32_t
		replaced_id; /* of the administrator's table before the present one; 0: not known */

	/* From the log device: */
	uint32_t table_id; /* of the table for which it was read */
	bool follows_legs; /* this daemon manages the legs of that mirror */
};

enum merge_verdict {
	MERGE_SAME, /* theirs has nothing new */
	MERGE_OURS, /* theirs is older, or loses */
	MERGE_OVERRULED, /* theirs loses though its epoch may win elsewhere, so ours has a higher one now */
	MERGE_COMBINED,  /* ours stays, with what theirs adds about missed regions */
	MERGE_THEIRS,    /* theirs has replaced ours */
	MERGE_UNRELATED, /* theirs is about other devices, or does not concern this daemon */
};

struct merge_result {
	enum merge_verdict verdict;
	const char *rule; /* the name of the rule that decided; static */
	bool must_save;
	bool must_announce; /* other daemons may not know the result */
	bool doubts_log;    /* RECORD_DISTRUST_LOG has to follow */
};

struct merge_result record_merge(struct record_table *table, const char *uuid,
				 const struct merge_input *theirs);

#endif
