/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to this directory; identity.h explains its purpose. Masks have a bit for each place (state/record/disk_set.h). */
#ifndef CLOGD_CLUSTER_IDENTITY_INTERNAL_H
#define CLOGD_CLUSTER_IDENTITY_INTERNAL_H

#include "cluster/engine/identity/identity.h"
#include "cluster/state/label/label_generations.h"
#include "cluster/state/nodelist.h"
#include "cluster/state/record/mirror_merge.h"
#include "cluster/state/record/wire_disks.h"

/* Foreign disks that a node could use instead of some that are out of use. */
struct identity_offer {
	struct identity_offer *next;
	uint32_t node;
	uint64_t heard_ms;
	uint16_t places;
	struct disk_list list;
};

struct identity_mirror {
	char uuid[ULOG_UUID_SIZE];

	/* identity_set.c */
	const struct disk_set *set; /* in the mirror's record */
	uint16_t replaced;          /* got other disks, which have not been in use yet */

	/* identity_check.c */
	unsigned int identifying; /* calls of ports->identify_disks that have no answer yet */
	struct disk_list *table;  /* owned: the disks of the table that is being checked, or NULL */
	bool has_other_table;     /* the device's live table has another number than that one */
	char *refusal;            /* owned, or NULL */
	uint64_t forced_ms;       /* when the administrator vouched for the next table; 0: never */

	/* identity_witness.c */
	struct nodelist users; /* members that are witnesses of this very mirror */
	/* When it was last seen in use while this node was not up to date; 0: never. */
	uint64_t used_ms;

	/* identity_rollback.c */
	struct label_generations generations;
	/* A save has failed, and this node has not attached the mirror since. Saved with the generations. */
	bool may_lack_generations;
	/* When the labels are due for their next generation; 0: nothing was written. */
	uint64_t advance_ms;
	bool is_idle; /* since they were last due, so the next generation follows all writes */

	/* identity_start.c */
	enum label_evidence labels;
	uint64_t labels_ms; /* when they were read */
	bool has_history; /* by its log device, it may have been used by daemons that change legs */

	/* identity_sight.c: as this node saw them last, and on the server what all nodes offer */
	uint16_t verified, offered;
	struct identity_offer *offers;
};

enum witness_role {
	WITNESS_UNDECIDED, /* it was neither recalled nor worked out yet */
	WITNESS_NO,
	WITNESS_YES, /* this node has not forgotten a change that it took part in */
};

/* Owned by identity_witness.c. */
struct identity_witness {
	enum witness_role role;
	bool is_up_to_date; /* this node knew the latest records, and has had quorum since */
	/* The last ring in which it was, also under an earlier daemon; 0: none. */
	uint64_t up_to_date_ring;
	uint64_t inquorate_ms; /* when this node was last seen without quorum */
	bool is_untold; /* a daemon that is joining may have missed what this node has said */
};

struct identity {
	struct identity_witness witness;
	bool is_untold; /* identity_tell_all() was called during a state exchange */
};

/* --- identity_set.c --- */
/* These two create what is not there yet. */
struct identity *identity_need(struct engine *engine);
struct identity_mirror *identity_need_mirror(struct engine *engine, const char *uuid);
/* NULL: there is none. */
struct identity_mirror *identity_find_mirror(const struct engine *engine, const char *uuid);
/* Some node is attached to its log. */
bool identity_is_in_use(const struct engine *engine, const char *uuid);
/* This node has the mirror, live or suspended. */
bool identity_is_used_here(const struct engine *engine, const char *uuid);
/* All members read OP_DISKS, and what is ordered now holds. */
bool identity_can_agree(const struct engine *engine);
/* Proposes what disk_set_learn() makes of the set. False: nothing was sent. */
bool identity_propose(struct engine *engine, const struct identity_mirror *mirror,
		      const struct disk_list *list, uint16_t replaced, uint16_t trusted);
/* Proposes `next`, which has the next generation, and frees it. */
void identity_propose_set(struct engine *engine, const char *uuid, struct disk_set *next,
			  uint16_t replaced);
/*
 * Blanks the identities of the disks that are out of use, unless they are `replaced` or the set has none for their place. That
 * the mirror is running says nothing about such a disk.
 */
void identity_hide_unused(const struct engine *engine, const struct identity_mirror *mirror,
			  uint16_t replaced, struct disk_list *list);
/* True: the record has adopted it. */
bool identity_merge_set(struct engine *engine, struct identity_mirror *mirror,
			enum merge_source source, const struct disk_set *set);
/* A DISKS_CHANGE or DISKS_KNOWN was ordered. */
void identity_hear_set(struct engine *engine, struct identity_mirror *mirror, uint32_t node,
		       const struct disks_message *message);

/* --- identity_check.c --- */
/* The administrator has just vouched for the next table. */
bool identity_is_forced(const struct engine *engine, const struct identity_mirror *mirror);
/* A DISKS_CHANGE of this node was ordered. */
void identity_change_ordered(struct engine *engine, const char *uuid);

/* --- identity_sight.c --- */
void identity_hear_offer(struct engine *engine, struct identity_mirror *mirror, uint32_t node,
			 const struct disks_message *message);
void identity_drop_offers(struct identity_mirror *mirror);

/* --- identity_rollback.c --- */
/* The saved state is incomplete: sets `may_lack_generations` for all mirrors that may have labels. */
void rollback_distrust_saved(struct engine *engine);
void rollback_tell(struct engine *engine, const struct identity_mirror *mirror);
void rollback_hear_generations(struct engine *engine, uint32_t node, const struct wire_op *op);
/* The mirror may have been written: its marks change, or a daemon joins it that has not seen the earlier ones. */
void rollback_hear_marks(struct engine *engine, const char *uuid);

/* --- identity_witness.c --- */
enum witness_verdict witness_judge(const struct engine *engine);
/* No member has lost its memory, but the missing nodes may have changed that mirror by themselves. Only with fencing. */
bool witness_may_be_outdated(const struct engine *engine, const char *uuid);
/* An operation on that log was applied. */
void witness_note_use(struct engine *engine, const char *uuid);
/* The members that have used the mirror, and have saved all that they have heard of it since. */
size_t witness_count_users(const struct engine *engine, const struct identity_mirror *mirror);
/*
 * Most nodes are here, and have used the mirror. Labels may describe one of which the cluster knows nothing, because its
 * nodes were reinstalled or the disks come from elsewhere; then it does not help that all nodes are here.
 */
bool witness_knows_mirror(const struct engine *engine, const struct identity_mirror *mirror);
/* The nodes that could end the doubt, ascending. */
struct nodelist witness_list_missing(const struct engine *engine);
/* What is known here counts as complete from now on. */
void witness_become(struct engine *engine);
/* The same on all members. */
void witness_overrule(struct engine *engine);
/* This node starts a mirror that no member knows. In a new cluster that makes it a witness. */
void witness_note_new_mirror(struct engine *engine);
bool witness_is_any_present(const struct engine *engine);
/* Most nodes of Corosync's node list are in this ring, with a daemon or without. */
bool witness_are_most_nodes_up(const struct engine *engine);
void witness_tell(struct engine *engine);
void witness_hear(struct engine *engine, uint32_t node, const struct disks_message *message);
/* Forgets what daemons have said that are not members any more. */
void witness_follow(struct engine *engine);
/* After each input: decides whether this node is up to date. */
void witness_follow_quorum(struct engine *engine);

#endif
