/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether this node may start a mirror. Values in, values out.
 *
 * Once a table is resumed, the kernel reads from its first leg whatever the log says. So the node must know which legs and disks
 * the mirror had last. It does if the mirror is in use, if the labels prove it (state/label/label_verdict.h), or if enough nodes
 * are here that have saved each change: the *witnesses*.
 *
 * The question is asked at each stage of a start. Whoever asks has only gathered the facts, and then does what the rule says.
 */
#ifndef CLOGD_CLUSTER_START_VERDICT_H
#define CLOGD_CLUSTER_START_VERDICT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/nodelist.h"
#include "cluster/state/record/disk_set.h"
#include "common/logargs.h"

/* What the labels that this node can read say about the layout that was used last. */
enum label_evidence {
	LABELS_UNREAD, /* or the mirror has none */
	LABELS_PROVE,
	LABELS_LEAVE_DOUBT,
	LABELS_DISAGREE, /* no leg is missing, but the daemon's record has another layout */
};

/* What the members remember. */
enum witness_verdict {
	WITNESS_UNHEARD, /* not all members have spoken, or a daemon that matters has yet to join */
	WITNESS_PROVEN,  /* the latest record of each mirror is known here */
	WITNESS_USUAL, /* no member has lost its memory, so quorum is as good a proof as it ever is */
	WITNESS_LACKING, /* nodes that are away may know better */
};

/* In their order. Those that the kernel causes apply to every table, however it was made. */
enum start_stage {
	START_LABELS_READ, /* of a labelled mirror, before the daemon hears of them. Needs only `seen`, and is_in_use */
	START_ASKED, /* of the daemon, before there is a table. That is a guess: only its number and type, and whether it has labels */
	START_DISKS_SEEN, /* a labelled mirror's disks were compared with the legs in use. Needs also `absent` and places_in_use */
	START_LOADED,     /* the kernel has sent the table */
	START_LOG_READ,
};

/* Two devices have the label of one leg. */
enum start_twins {
	TWINS_NONE,
	TWINS_PATHS, /* to one disk */
	TWINS_ALIKE, /* one is a clone, they cannot be told apart, and no other leg is here */
};

struct start_question {
	enum start_stage stage;
	const char *uuid;
	const struct logargs *table;
	uint16_t absent; /* the places whose disks this node lacks, or cannot use */
	uint32_t
		id_on_log; /* START_LOG_READ: the device-set number that the log device names; 0: none */
	/* The administrator insists: with this request, or for the later stages with one a moment ago. */
	bool is_forced;

	struct {
		bool is_frozen;          /* this node has no quorum, or not the cluster's state */
		bool lacks_backup_block; /* the node list is so long that the log has none for this node */
		bool can_drop_disks; /* all members take failed disks out of use */
		enum witness_verdict witnesses;
		bool is_witness; /* this node */
		bool has_witness;
		bool are_most_nodes_up; /* of Corosync's node list, with a daemon or without */
		bool knows_any_mirror;
		struct nodelist missing; /* the nodes that could end a doubt, ascending */
	} cluster;

	struct {
		const struct disk_set *disks; /* borrowed; its number is 0 if they are not known */
		uint16_t
			places_in_use; /* with LEGS_LOG_PLACE; 0: the table has other disks than these */
		bool is_in_use;        /* on any node */
		bool is_used_here; /* live or suspended */
		bool is_watched;   /* this daemon changes its legs, or knows of a change */
		bool has_history;  /* its log device shows that such a daemon may have used it */
		bool are_legs_unheard;       /* the members have yet to say which legs are in use */
		bool awaits_former_table;    /* one of this node, which may still be writing */
		bool may_have_run_elsewhere; /* missing nodes may have had quorum by themselves */
		bool has_user; /* a member has used it, and has saved all changes since */
		bool have_most_nodes_used_it; /* and most nodes are such members */
		enum label_evidence labels;
		bool are_labels_recent; /* they were read a moment ago */
		bool may_lack_generations; /* this node has failed to save how far the labels had got */
	} mirror;

	/* What this node has found on the disks of a labelled mirror. */
	struct {
		bool may_be_late; /* it has not waited long for disks yet */
		bool has_record, has_damaged_label;
		bool is_own; /* the mirror is this cluster's */
		enum start_twins twins;
		uint16_t
			diverged; /* places that were used without the others, and they without these */
		uint16_t present; /* places that have a disk, whatever is wrong with it */
		uint16_t spoilt;  /* overwritten or rolled back, so that waiting does not help */
		uint16_t complete;
		bool is_undecided; /* legs have different signatures, and no label tells which is right */
	} seen;

	/* The table, compared with the mirror's record and with the tables of the other nodes. */
	bool is_administrators; /* it is not one that clogd has made for other legs */
	uint32_t configured_id; /* the number of the administrator's table that it stands for */
	bool first_leg_lacks_data;
	bool others_have_its_number;
	bool others_have_another_size;
};

enum start_verdict {
	START_READY,
	START_WAITS, /* ask again soon */
	START_REFUSED,
};

/* In the order in which they are tried. The engine acts on the two that say so. */
enum start_rule {
	START_RULE_NONE, /* nothing speaks against it */
	/* The stages about a labelled mirror's disks. The caller names the disks, so these rules have no text. */
	START_RULE_DISK_IS_LATE,
	START_RULE_LABELS_DAMAGED,
	START_RULE_LABELS_UNREADABLE,
	START_RULE_NOT_OURS,
	START_RULE_TWINS,
	START_RULE_DIVERGED,
	START_RULE_SIGNATURES_DIFFER,
	START_RULE_OTHERS_USE_LEG,
	/* The daemon's stages */
	START_RULE_FROZEN,
	START_RULE_TOO_MANY_NODES,
	START_RULE_LEGS_UNHEARD,
	START_RULE_WITNESSES_UNHEARD,
	START_RULE_STALE_FIRST_LEG,
	START_RULE_OVERRULE, /* the engine tells all members that they count as witnesses from now on */
	START_RULE_RAN_ELSEWHERE,
	START_RULE_NO_WITNESSES,
	/* START_ASKED */
	START_RULE_LABELS_DISAGREE,
	START_RULE_LABEL_MISSING,
	START_RULE_LEG_UNLABELLED,
	START_RULE_GENERATIONS_LOST,
	START_RULE_CANNOT_DROP,
	START_RULE_LOG_MISSING,
	START_RULE_DROP_ABSENT,     /* the engine has the absent disks taken out of use */
	START_RULE_NO_COMPLETE_LEG, /* in place of that one, if no leg would be left */
	/* The later stages */
	START_RULE_FORMER_NUMBER,
	START_RULE_OTHER_SIZE,
	START_RULE_UNKNOWN_NUMBER,
	START_RULE_LOG_IS_LATER,
	START_RULES,
};

/* The first rule that keeps the mirror from starting now. */
enum start_rule start_decide(const struct start_question *question);
enum start_verdict start_verdict_of(enum start_rule rule);
/* One word with dashes, for logs and tests. */
const char *start_rule_name(enum start_rule rule);
/* For an administrator: why, and what to do. "" for START_RULE_NONE. */
void start_explain(enum start_rule rule, const struct start_question *question, char *text,
		   size_t size);

/* --- two of the rules' conditions, which hold for a table that reconnects as well --- */

/* The members know the mirror's disks and its newest legs, even if its log device cannot be read. */
bool start_needs_no_log(const struct start_question *question);
/* The table has the last disks that the members know, `id_on_log` names later ones, and missing nodes may have brought these. */
bool start_log_is_later(const struct start_question *question);

#endif
