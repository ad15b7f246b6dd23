/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules for entries are in the table near the end. The first one that applies decides, so each may rely on those before it. */
#include "cluster/state/record/mirror_merge.h"

#include <assert.h>

#include "cluster/state/log/regionlog.h"
#include "cluster/state/record/mirror_record_internal.h"

/* --- conditions --- */

static bool always(const struct mirror_record *ours, const struct merge_input *theirs)
{
	(void)ours;
	(void)theirs;
	return true;
}

static bool has_no_record(const struct mirror_record *ours, const struct merge_input *theirs)
{
	(void)theirs;
	return !ours;
}

static bool is_older(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->entry->epoch < ours->entry.epoch;
}

static bool is_newer(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->entry->epoch > ours->entry.epoch;
}

static bool has_other_layout(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->entry->layout.devices_id != ours->entry.layout.devices_id;
}

static bool has_other_devices(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->entry->configured_id != ours->entry.configured_id;
}

static bool is_based_on_ours(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return !ours || theirs->entry->previous_id == ours->entry.layout.devices_id;
}

/*
 * The log device or a label has told this node of the change before the message came. The change keeps the device-set number,
 * so it would fit a second time, and leave this node an epoch ahead of the others for good.
 */
static bool is_applied_already(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return ours && is_based_on_ours(ours, theirs) && !has_other_layout(ours, theirs) &&
	       theirs->entry->epoch == ours->entry.epoch &&
	       theirs->entry->layout.complete == ours->entry.layout.complete &&
	       theirs->entry->only_first_leg_valid == ours->entry.only_first_leg_valid;
}

/* The server had just started, and mistook the table in use for the administrator's, with all legs. */
static bool is_stale_proposal(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return ours && is_based_on_ours(ours, theirs) && has_other_devices(ours, theirs) &&
	       !is_newer(ours, theirs);
}

/* Our record comes from a partition that did not continue, and the proposal changes the layout that is really in use. */
static bool changes_layout_in_use(const struct mirror_record *ours,
				  const struct merge_input *theirs)
{
	const struct regionlog *state = theirs->state;

	return state && theirs->entry->previous_id == state->devices_id &&
	       regionlog_any_attached(state) && !legs_entry_is_in_use(state, &ours->entry);
}

/* The sender was away when an administrator replaced these devices. The new ones have no record until their first change. */
static bool is_of_replaced_devices(const struct mirror_record *ours,
				   const struct merge_input *theirs)
{
	return !ours && theirs->replaced_id == theirs->entry->configured_id &&
	       !legs_entry_is_in_use(theirs->state, theirs->entry);
}

/* Their layout is in use, or was decided on to follow the one that is. */
static bool is_current_or_next(const struct mirror_record *ours, const struct merge_input *theirs)
{
	uint32_t id_in_use = theirs->state->devices_id;

	return theirs->entry->layout.devices_id == id_in_use ||
	       (theirs->entry->previous_id == id_in_use && is_newer(ours, theirs));
}

/*
 * The sender had no daemon when it gave quorum to nodes that had been cut off, and it knows of a change that they missed.
 * It is safe to follow that change: nothing was copied while the sender was unheard, and its first leg has all writes since.
 */
static bool tells_missed_change(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->sender_is_unheard && is_newer(ours, theirs) &&
	       !has_other_devices(ours, theirs) &&
	       legs_is_complete(&ours->entry.layout, theirs->entry->layout.places[0]);
}

/*
 * The sender changed legs while it was cut off, and the cluster continued with our layout, which therefore stays. That
 * takes a proven state, because this node may be the one that was cut off.
 */
static bool is_ours_in_use(const struct mirror_record *ours, const struct merge_input *theirs)
{
	const struct regionlog *state = theirs->state;

	return state && regionlog_any_attached(state) && theirs->state_is_proven &&
	       state->devices_id == ours->entry.layout.devices_id && !is_older(ours, theirs) &&
	       !is_current_or_next(ours, theirs) && !tells_missed_change(ours, theirs);
}

/*
 * The sender took a leg back and was then cut off, while the cluster continued without that leg: our record has what it
 * missed. A node that merely joins after the leg's return has an older record too, but not the layout of the state.
 */
static bool brings_leg_back(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->state && is_newer(ours, theirs) &&
	       ours->entry.layout.devices_id == theirs->state->devices_id &&
	       legs_brings_back(ours, &theirs->entry->layout);
}

/*
 * Two quorums may each have written. Theirs would now read a leg that lacks our writes, while our complete legs have theirs too.
 * It does not matter whether a node is attached: all may be between two tables.
 */
static bool has_writes_of_both(const struct mirror_record *ours, const struct merge_input *theirs)
{
	const struct legs_layout *own = &ours->entry.layout;
	const struct legs_layout *other = &theirs->entry->layout;

	return brings_leg_back(ours, theirs) && !has_other_devices(ours, theirs) &&
	       !legs_is_complete(own, other->places[0]) && !theirs->entry->only_first_leg_valid &&
	       !(legs_places_complete(own) & ~legs_places_complete(other));
}

/* The following are asked of equal epochs. With different layouts, two partitions have each changed legs. */

static bool diverged_and_in_use(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return has_other_layout(ours, theirs) &&
	       legs_entry_is_in_use(theirs->state, theirs->entry) &&
	       !legs_entry_is_in_use(theirs->state, &ours->entry);
}

/* Nodes may have suspended for their change already, and would wait for this one. */
static bool diverged_and_under_way(const struct mirror_record *ours,
				   const struct merge_input *theirs)
{
	const struct regionlog *state = theirs->state;

	return has_other_layout(ours, theirs) && state &&
	       state->devices_id == ours->entry.layout.devices_id &&
	       state->devices_id == theirs->entry->previous_id;
}

/*
 * Both changes start from the layout in use. The nodes with a table carry theirs out, and this node would otherwise write
 * ours to the labels when it starts the mirror.
 */
static bool diverged_and_no_table(const struct mirror_record *ours,
				  const struct merge_input *theirs)
{
	return has_other_layout(ours, theirs) && theirs->only_sender_has_table &&
	       legs_entry_is_in_use(theirs->state, theirs->entry) &&
	       legs_entry_is_change(theirs->state, theirs->entry);
}

/*
 * No node uses the mirror, and all daemons must choose alike. A layout that was never used has no writes of its own. If
 * both were used, and one side's complete legs are among the other's, those legs have the writes of both.
 */
static bool diverged_and_safer(const struct mirror_record *ours, const struct merge_input *theirs)
{
	const struct legs_entry *own = &ours->entry;
	const struct legs_entry *other = theirs->entry;

	if (!has_other_layout(ours, theirs) || has_other_devices(ours, theirs) ||
	    (theirs->state && theirs->state->devices_id))
		return false;
	if (legs_entry_was_used(own) != legs_entry_was_used(other))
		return legs_entry_was_used(other);
	if (own->layout.complete != other->layout.complete)
		return other->layout.complete < own->layout.complete;
	return other->layout.devices_id < own->layout.devices_id;
}

static bool is_still_returning(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->entry->returning && !ours->entry.returning;
}

static bool diverged_and_returning(const struct mirror_record *ours,
				   const struct merge_input *theirs)
{
	return has_other_layout(ours, theirs) && is_still_returning(ours, theirs);
}

/* That is noted without a new epoch, and only a change of legs ends it. */
static bool knows_of_full_copy(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->entry->only_first_leg_valid && !ours->entry.only_first_leg_valid;
}

/* The sender has tracked writes for longer than this daemon, which has only seen the later ones. */
static bool knows_missed(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->missed && theirs->missed_from > ours->missed_from;
}

/*
 * A daemon that joins takes the first set that it hears. That may have been sent before a write which is part of its
 * snapshot of the state, and which it therefore has not seen ordered either.
 */
static bool knows_more_missed(const struct mirror_record *ours, const struct merge_input *theirs)
{
	uint64_t region = theirs->missed ? regionset_next(theirs->missed, 0) : REGION_NONE;

	while (region != REGION_NONE && regionset_contains(ours->missed, (uint32_t)region))
		region = regionset_next(theirs->missed, region + 1);
	return region < ours->missed_from;
}

/* The following are asked of a label. */

static bool is_ours_running(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return legs_entry_is_in_use(theirs->state, &ours->entry);
}

/* Our epoch was raised on a node that was cut off, while others gave the mirror the disks that we have since learned of. */
static bool is_of_present_disks(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->entry->configured_id == ours->disks.shape.devices_id &&
	       has_other_devices(ours, theirs) &&
	       disk_set_is_former(&ours->disks, ours->entry.configured_id);
}

/* A layout is written to the labels just before it is used, so theirs may have writes of its own, and ours has none. */
static bool diverged_and_unused(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return has_other_layout(ours, theirs) && !legs_entry_was_used(&ours->entry);
}

/* The following are asked of the log device. */

static bool is_not_managed(const struct mirror_record *ours, const struct merge_input *theirs)
{
	(void)ours;
	return !theirs->follows_legs && legs_is_as_configured(theirs->entry);
}

/*
 * An administrator has given the mirror other devices while this node was away, and this node's table has them too. Not so if
 * they were replaced since: a table that was loaded just before a redefinition finds the record from before it.
 */
static bool has_new_devices(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return has_other_devices(ours, theirs) &&
	       theirs->table_id == theirs->entry->configured_id &&
	       !(is_older(ours, theirs) && disk_set_is_former(&ours->disks, theirs->table_id));
}

/* The device was out of use, and has missed the changes since. Unless another quorum has taken it back meanwhile. */
static bool log_was_unused(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return legs_log_lacks_marks(&ours->entry) &&
	       (!is_newer(ours, theirs) ||
		(theirs->state && regionlog_any_attached(theirs->state)));
}

/* Also in the same epoch: if two partitions changed legs, the device names those that were used last. */
static bool was_used_later(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return !is_older(ours, theirs) && has_other_layout(ours, theirs) &&
	       theirs->entry->layout.devices_id != ours->entry.previous_id;
}

/* --- actions --- */

/* The other side need not have seen the present marks, and no further operation announces the writes under them. */
static void take_missed(struct mirror_record *ours, const struct merge_input *theirs)
{
	regionset_add_all(ours->missed, theirs->missed);
	ours->missed_from = theirs->missed_from;
	if (theirs->state && legs_counts_missed(ours))
		regionlog_collect_writable(theirs->state, ours->missed);
}

static void replace(struct mirror_record *ours, const struct merge_input *theirs)
{
	ours->entry = *theirs->entry;
	regionset_clear(ours->missed);
	ours->missed_from = 0;
	if (theirs->missed)
		take_missed(ours, theirs);
}

/* The other daemons may have our former record, and must take this one for the later. */
static void replace_as_later(struct mirror_record *ours, const struct merge_input *theirs)
{
	uint64_t epoch = is_newer(ours, theirs) ? theirs->entry->epoch : ours->entry.epoch + 1;

	replace(ours, theirs);
	ours->entry.epoch = epoch;
}

/* A proposal does not have all that a record has, so assume the worst of an incomplete leg. */
static void replace_by_proposal(struct mirror_record *ours, const struct merge_input *theirs)
{
	replace(ours, theirs);
	ours->entry.returning = ours->entry.layout.complete < ours->entry.layout.count;
	ours->entry.region_count = theirs->state->region_count;
}

/* A daemon without a record follows the proposal, and must then take our record for the later. */
static void overrule_proposal(struct mirror_record *ours, const struct merge_input *theirs)
{
	(void)theirs;
	ours->entry.epoch += 2;
}

static void overrule_peer(struct mirror_record *ours, const struct merge_input *theirs)
{
	ours->entry.epoch = theirs->entry->epoch + 1;
}

static void add_missed(struct mirror_record *ours, const struct merge_input *theirs)
{
	take_missed(ours, theirs);
	/* The missed regions say nothing about these. */
	ours->entry.stale |= theirs->entry->stale & legs_places_not_in_use(&ours->entry);
}

static void add_more_missed(struct mirror_record *ours, const struct merge_input *theirs)
{
	regionset_add_all(ours->missed, theirs->missed);
}

static void take_leg_back(struct mirror_record *ours, const struct merge_input *theirs)
{
	uint16_t stale = legs_stale_places(ours);

	ours->entry = *theirs->entry;
	ours->entry.returning = true;
	record_update_stale(ours, stale);
	if (knows_missed(ours, theirs))
		add_missed(ours, theirs);
}

static void resume_return(struct mirror_record *ours, const struct merge_input *theirs)
{
	ours->entry.returning = true;
	if (knows_missed(ours, theirs))
		add_missed(ours, theirs);
}

static void trust_first_leg(struct mirror_record *ours, const struct merge_input *theirs)
{
	ours->entry.only_first_leg_valid = true;
	if (is_still_returning(ours, theirs))
		resume_return(ours, theirs);
}

/* What the other partition wrote was not tracked here. */
static void miss_all(struct mirror_record *ours, const struct merge_input *theirs)
{
	(void)theirs;
	ours->missed_from = 0;
}

static void overrule_and_miss_all(struct mirror_record *ours, const struct merge_input *theirs)
{
	overrule_peer(ours, theirs);
	miss_all(ours, theirs);
}

static void miss_all_and_return(struct mirror_record *ours, const struct merge_input *theirs)
{
	miss_all(ours, theirs);
	resume_return(ours, theirs);
}

/* --- rules --- */

#define SAVED    (1U << MERGE_FROM_FILE)
#define PEER     (1U << MERGE_FROM_PEER)
#define LOG      (1U << MERGE_FROM_LOG)
#define LABEL    (1U << MERGE_FROM_LABEL)
#define PROPOSAL (1U << MERGE_FROM_PROPOSAL)

static const struct rule {
	unsigned int sources;
	const char *name;
	bool (*applies)(const struct mirror_record *ours, const struct merge_input *theirs);
	enum merge_verdict verdict;
	void (*act)(struct mirror_record *ours, const struct merge_input *theirs);
} rules[] = {
	{PROPOSAL, "stale-proposal", is_stale_proposal, MERGE_OVERRULED, overrule_proposal},
	{PROPOSAL, "applied-already", is_applied_already, MERGE_OURS, NULL},
	{PROPOSAL, "based-on-ours", is_based_on_ours, MERGE_SAME, NULL},
	{PROPOSAL, "based-on-layout-in-use", changes_layout_in_use, MERGE_THEIRS,
	 replace_by_proposal},
	{PROPOSAL, "based-on-other-layout", always, MERGE_OURS, NULL},

	/* Without a record of ours, one of these three decides. */
	{PEER, "replaced-devices", is_of_replaced_devices, MERGE_UNRELATED, NULL},
	{LOG, "not-managed", is_not_managed, MERGE_UNRELATED, NULL},
	{SAVED | PEER | LOG | LABEL, "no-record", has_no_record, MERGE_THEIRS, replace},

	{LOG, "new-devices", has_new_devices, MERGE_THEIRS, replace_as_later},
	{LOG, "other-devices", has_other_devices, MERGE_UNRELATED, NULL},
	{LOG, "log-was-unused", log_was_unused, MERGE_OURS, NULL},
	{LOG, "used-later", was_used_later, MERGE_THEIRS, replace_as_later},
	{LOG, "used-earlier", has_other_layout, MERGE_OURS, NULL},

	{PEER, "ours-in-use", is_ours_in_use, MERGE_OVERRULED, overrule_peer},
	{PEER, "ours-has-all-writes", has_writes_of_both, MERGE_OVERRULED, overrule_and_miss_all},
	{PEER, "leg-taken-back", brings_leg_back, MERGE_THEIRS, take_leg_back},
	{LABEL, "ours-is-running", is_ours_running, MERGE_OURS, NULL},
	{LABEL, "present-disks", is_of_present_disks, MERGE_THEIRS, replace_as_later},
	{SAVED | PEER | LABEL, "older", is_older, MERGE_OURS, NULL},
	{SAVED | PEER | LABEL, "newer", is_newer, MERGE_THEIRS, replace},

	{LABEL, "ours-never-used", diverged_and_unused, MERGE_THEIRS, replace_as_later},
	{LABEL, "diverged", has_other_layout, MERGE_OURS, NULL},

	{PEER, "diverged-in-use", diverged_and_in_use, MERGE_THEIRS, replace},
	{PEER, "diverged-under-way", diverged_and_under_way, MERGE_THEIRS, replace},
	{PEER, "diverged-no-table", diverged_and_no_table, MERGE_THEIRS, replace},
	{PEER, "diverged-safer", diverged_and_safer, MERGE_THEIRS, replace},
	{PEER, "diverged-returning", diverged_and_returning, MERGE_COMBINED, miss_all_and_return},
	{PEER, "diverged", has_other_layout, MERGE_OURS, miss_all},

	{SAVED | PEER, "only-first-leg", knows_of_full_copy, MERGE_COMBINED, trust_first_leg},
	{SAVED | PEER, "still-returning", is_still_returning, MERGE_COMBINED, resume_return},
	{PEER | LOG, "missed-regions", knows_missed, MERGE_COMBINED, add_missed},
	{PEER, "more-missed-regions", knows_more_missed, MERGE_COMBINED, add_more_missed},
	{SAVED | PEER | LOG | LABEL, "same", always, MERGE_SAME, NULL},
};

/*
 * With a quorum device, one node can take the log device back and die, and the other can then continue with the log in
 * memory. So the later record does not prove that the device has all marks. Where the cluster has a state, that shows
 * which log was used last (legs_admit()).
 */
static bool log_may_lack_marks(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->source == MERGE_FROM_PEER && ours && !has_other_devices(ours, theirs) &&
	       !(theirs->state && theirs->state->region_count > 0) &&
	       (legs_log_lacks_marks(&ours->entry) || legs_log_lacks_marks(theirs->entry));
}

/* --- disk sets: nodes that compare the same two from either side choose the same one --- */

static struct merge_result choose(const char *rule, bool is_theirs)
{
	return (struct merge_result){.verdict = is_theirs ? MERGE_THEIRS : MERGE_OURS,
				     .rule = rule};
}

/* The number of the administrator's table that nodes are attached with; 0: none are. */
static uint32_t configured_id_in_use(const struct mirror_record *ours,
				     const struct regionlog *state)
{
	if (!state || !regionlog_any_attached(state))
		return 0;
	return legs_entry_is_in_use(state, &ours->entry) && ours->entry.configured_id
		       ? ours->entry.configured_id
		       : state->devices_id;
}

static struct merge_result compare_disks(const struct disk_set *ours, const struct disk_set *theirs,
					 uint32_t used_id)
{
	uint32_t our_id = ours->shape.devices_id;
	uint32_t their_id = theirs->shape.devices_id;
	int order;

	if (!our_id)
		return choose("no-disks", true);
	if (our_id != their_id && (our_id == used_id || their_id == used_id))
		return choose("disks-in-use", their_id == used_id);
	/* A node that has lost its files counts from the start, so descent is the better evidence. */
	if (disk_set_is_former(theirs, our_id) != disk_set_is_former(ours, their_id))
		return choose("disks-replaced", disk_set_is_former(theirs, our_id));
	if (ours->generation != theirs->generation)
		return choose("later-generation", ours->generation < theirs->generation);
	order = disk_set_compare(ours, theirs);
	return order ? choose("disks-diverged", order < 0)
		     : (struct merge_result){.verdict = MERGE_SAME, .rule = "same"};
}

/* Our disks come from a redefinition that was never used: other nodes went on with the former ones, and we have their entry. */
static bool has_disks_of_entry(const struct mirror_record *ours, const struct merge_input *theirs)
{
	return theirs->source == MERGE_FROM_LABEL && ours->entry.epoch &&
	       ours->disks.shape.devices_id &&
	       ours->entry.configured_id == theirs->disks->shape.devices_id &&
	       ours->entry.configured_id != ours->disks.shape.devices_id;
}

/* The other daemons may have our former set, and must take this one for the later. */
static struct merge_result go_back_to_disks(struct mirror_record *ours,
					    const struct disk_set *disks)
{
	uint32_t unused_id = ours->disks.shape.devices_id;
	uint64_t generation = ours->disks.generation;

	record_set_disks(ours, disks);
	disk_set_add_former(&ours->disks, unused_id);
	if (ours->disks.generation <= generation)
		ours->disks.generation = generation + 1;
	return (struct merge_result){
		.verdict = MERGE_THEIRS, .rule = "disks-of-legs", .must_save = true};
}

static struct merge_result merge_disks(struct mirror_record *ours, const struct merge_input *theirs)
{
	struct merge_result result;

	if (has_disks_of_entry(ours, theirs))
		return go_back_to_disks(ours, theirs->disks);
	result = compare_disks(&ours->disks, theirs->disks,
			       configured_id_in_use(ours, theirs->state));
	if (result.verdict == MERGE_THEIRS) {
		record_set_disks(ours, theirs->disks);
		result.must_save = theirs->source != MERGE_FROM_FILE;
	}
	return result;
}

struct merge_result record_merge(struct record_table *table, const char *uuid,
				 const struct merge_input *theirs)
{
	const struct mirror_record *ours = record_table_find(table, uuid);
	const struct rule *rule = rules;
	struct merge_result result;

	if (theirs->disks)
		return merge_disks(record_table_need(table, uuid), theirs);
	assert(legs_entry_is_valid(theirs->entry));
	while (!(rule->sources & (1U << theirs->source)) || !rule->applies(ours, theirs))
		rule++;
	result = (struct merge_result){
		.verdict = rule->verdict,
		.rule = rule->name,
		.must_save = theirs->source != MERGE_FROM_FILE &&
			     (rule->verdict == MERGE_OVERRULED || rule->verdict == MERGE_COMBINED ||
			      rule->verdict == MERGE_THEIRS),
		/* The nodes that took the leg back believe that it lacks nothing any more. */
		.must_announce =
			rule->verdict == MERGE_OVERRULED || rule->act == take_leg_back ||
			(rule->verdict == MERGE_THEIRS && (1U << theirs->source) & (LOG | LABEL)),
		.doubts_log = log_may_lack_marks(ours, theirs),
	};
	if (rule->act)
		rule->act(record_table_need(table, uuid), theirs);
	return result;
}
