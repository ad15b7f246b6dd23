/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each operation works on a copy of the record, which replaces the record only if it is valid. */
#include "cluster/state/record/mirror_apply.h"

#include "cluster/state/log/regionlog.h"
#include "cluster/state/record/mirror_record_internal.h"
#include "cluster/state/record/redefine.h"
#include "cluster/state/wire/wire.h"

/* One more than an accepted redefinition adds to the epoch and to the generation. */
#define ABANDON_STEP 2

/* The set of missed regions can be large, so it is not copied: commit() changes it. */
struct draft {
	struct mirror_record record;
	bool clears_missed;
};

/*
 * A request to re-add a leg that is in use lapses, so that the leg waits as usual if it fails later. But it holds if the
 * leg is being dropped only because it was still offline when this change was decided.
 */
static uint16_t still_to_readd(const struct legs_entry *present, const struct legs_entry *change)
{
	return present->readd & (uint16_t)(~legs_places_in_use(&present->layout) | change->offline);
}

/* The server's proposal does not decide these: an administrator, for one, may have acted since it was made. */
static void carry_over(struct legs_entry *next, const struct mirror_record *present,
		       const struct legs_entry *change)
{
	if (!present) {
		next->epoch = 1;
		next->returning = next->log_is_old = false;
		return;
	}
	next->epoch = present->entry.epoch + 1;
	next->returning = present->entry.returning || legs_brings_back(present, &change->layout);
	next->log_is_old = legs_log_lacks_marks(&present->entry);
	next->offline = present->entry.offline;
	next->readd = still_to_readd(&present->entry, change);
}

/* Without a record, any leg may have been in use. */
static bool drops_leg(const struct mirror_record *present, const struct legs_entry *change)
{
	return !present ||
	       legs_places_in_use(&present->entry.layout) & legs_places_not_in_use(change);
}

/* Until a node attaches, only the log device knows all dirty regions, and it may never be read again. */
static bool knows_dirty_regions(const struct record_op *op)
{
	return op->state && !op->state_is_unproven && !regionlog_needs_attach(op->state);
}

static enum record_result change_legs(struct draft *draft, const struct mirror_record *present,
				      const struct record_op *op)
{
	const struct legs_entry *change = op->change;
	const struct regionlog *state = op->state;
	struct mirror_record *next = &draft->record;

	if (!legs_entry_is_valid(change) ||
	    (present && present->entry.layout.devices_id != change->previous_id))
		return RECORD_REJECTED;
	next->entry = *change;
	carry_over(&next->entry, present, change);
	next->entry.readd &= (uint16_t)~legs_places_in_use(&change->layout);
	next->entry.region_count = state ? state->region_count : 0;
	/* The mirror has grown since this was decided. A change that drops absent disks at a start names no size. */
	if (change->region_count && next->entry.region_count > change->region_count)
		next->entry.only_first_leg_valid = true;
	/* A layout that was agreed on and never used is unknown to the log device. */
	if (state && state->devices_id)
		next->entry.previous_id = state->devices_id;
	/* The first leg goes missing: tracking starts. */
	if (!(present && legs_any_missing(present)) && legs_any_missing(next) &&
	    !next->entry.returning) {
		draft->clears_missed = true;
		next->missed_from = next->entry.region_count;
	}
	if (drops_leg(present, change) && !knows_dirty_regions(op))
		next->missed_from = 0;
	/* Before the first change, spares are blank. */
	record_update_stale(next,
			    present ? legs_stale_places(present) : legs_places_of_spares(change));
	return RECORD_MUST_SAVE;
}

static enum record_result redefine(struct draft *draft, const struct record_op *op)
{
	struct mirror_record *next = &draft->record;
	struct mirror_record moved = *next;

	moved.entry = redefine_entry(next, op->redefinition);
	if (change_legs(draft, &moved, op) == RECORD_REJECTED)
		return RECORD_REJECTED;
	/* Growth: the change has left only one leg complete, so the larger tables will be no news. */
	if (op->change->region_count > next->entry.region_count)
		next->entry.region_count = op->change->region_count;
	/* An entry without spares is saved and sent without `stale`. */
	if (!next->entry.spares && next->entry.stale)
		next->missed_from = 0;
	/* All legs are used as if they were complete, so the first attach has to ask for a full copy. */
	if (op->change->returning) {
		next->entry.returning = true;
		next->missed_from = 0;
	}
	return RECORD_MUST_SAVE;
}

static enum record_result next_epoch(struct legs_entry *entry, const struct legs_entry *change)
{
	if (entry->layout.devices_id != change->previous_id)
		return RECORD_REJECTED;
	entry->epoch++;
	return RECORD_MUST_SAVE;
}

/* The sender has checked this too, but two administrators may each have asked for one of the last two legs. */
static enum record_result take_offline(struct legs_entry *entry, uint8_t place)
{
	if (place >= entry->configured || legs_is_last_complete(entry, place))
		return RECORD_REJECTED;
	entry->offline |= (uint16_t)(1U << place);
	entry->readd &= (uint16_t) ~(1U << place);
	return RECORD_MUST_SAVE;
}

static enum record_result readd(struct legs_entry *entry, uint8_t place)
{
	if (place >= entry->configured)
		return RECORD_REJECTED;
	entry->offline &= (uint16_t) ~(1U << place);
	entry->readd |= (uint16_t)(1U << place);
	return RECORD_MUST_SAVE;
}

static enum record_result set_spares(struct legs_entry *entry, uint8_t spares)
{
	if (!legs_is_as_configured(entry) || legs_wanted(entry) + spares > LEGS_MAX)
		return RECORD_REJECTED;
	if (spares == entry->spares)
		return RECORD_APPLIED;
	entry->configured = legs_wanted(entry) + spares;
	entry->spares = spares;
	entry->stale = legs_places_of_spares(entry);
	entry->offline &= (uint16_t)((1U << entry->configured) - 1);
	return RECORD_MUST_SAVE;
}

static enum record_result use_layout(struct legs_entry *entry,
				     const struct regionlog_attach *attach)
{
	if (attach->devices_id != entry->layout.devices_id)
		return RECORD_REJECTED;
	if (legs_need_full_copy(entry) && attach->sync == LOG_SYNC_FORCE)
		entry->returning = false;
	if (legs_entry_was_used(entry))
		return RECORD_APPLIED;
	entry->previous_id = entry->layout.devices_id;
	return RECORD_MUST_SAVE;
}

/* In regions that were never copied, only the first leg has data. */
static enum record_result resize(struct legs_entry *entry, const struct regionlog_attach *attach)
{
	bool is_larger = attach->region_count > entry->region_count;
	bool grew = is_larger && entry->region_count;

	if (!is_larger && attach->sync != LOG_SYNC_FORCE)
		return RECORD_APPLIED;
	if (is_larger)
		entry->region_count = attach->region_count;
	if ((grew && attach->sync != LOG_SYNC_NONE) || attach->sync == LOG_SYNC_FORCE)
		entry->only_first_leg_valid = true;
	return RECORD_MUST_SAVE;
}

static enum record_result miss(struct mirror_record *next, const struct wire_op *ordered)
{
	if (!legs_counts_missed(next))
		return RECORD_REJECTED;
	if (ordered->slot_news == SLOT_LOST)
		next->missed_from = 0;
	return RECORD_APPLIED;
}

static enum record_result end_return(struct draft *draft, uint64_t epoch)
{
	struct mirror_record *next = &draft->record;

	if (next->entry.epoch != epoch)
		return RECORD_REJECTED;
	next->entry.returning = false;
	record_update_stale(next, next->entry.stale);
	draft->clears_missed = !legs_any_missing(next);
	return RECORD_MUST_SAVE;
}

static enum record_result distrust_log(struct legs_entry *entry)
{
	if (legs_log_lacks_marks(entry))
		return RECORD_APPLIED;
	entry->log_is_old = true;
	return RECORD_MUST_SAVE;
}

/*
 * The first table that uses the device again starts with all regions in sync or with none, and is resumed only when the
 * device has been rewritten. With all in sync, the old bitmap hides nothing. With none, the first copy proves the rewrite.
 */
static enum record_result trust_log(struct legs_entry *entry, const struct regionlog *state)
{
	if (!entry->log_is_old || !state || state->type != LOG_TYPE_DISK || state->failed ||
	    state->devices_id != entry->layout.devices_id ||
	    regionlog_sync_count(state, state->region_count) == 0)
		return RECORD_APPLIED;
	entry->log_is_old = false;
	return RECORD_MUST_SAVE;
}

static enum record_result build(struct draft *draft, const struct mirror_record *present,
				const struct record_op *op)
{
	struct legs_entry *entry = &draft->record.entry;

	switch (op->kind) {
	case RECORD_CHANGE:
		return change_legs(draft, present, op);
	case RECORD_REDEFINE:
		return redefine(draft, op);
	case RECORD_ABANDON:
		entry->epoch += ABANDON_STEP;
		return RECORD_MUST_SAVE;
	case RECORD_NEXT_EPOCH:
		return next_epoch(entry, op->change);
	case RECORD_OFFLINE:
		return take_offline(entry, op->place);
	case RECORD_READD:
		return readd(entry, op->place);
	case RECORD_SET_SPARES:
		return set_spares(entry, op->spares);
	case RECORD_USE:
		return use_layout(entry, op->attach);
	case RECORD_RESIZE:
		return resize(entry, op->attach);
	case RECORD_MISS:
		return miss(&draft->record, op->ordered);
	case RECORD_MISS_ALL:
		draft->record.missed_from = 0;
		return RECORD_APPLIED;
	case RECORD_RESYNC_QUEUED:
		return end_return(draft, op->epoch);
	case RECORD_DISTRUST_LOG:
		return distrust_log(entry);
	case RECORD_TRUST_LOG:
		return trust_log(entry, op->state);
	case RECORD_DISTRUST_LEGS:
		entry->only_first_leg_valid = true;
		return RECORD_MUST_SAVE;
	case RECORD_FORGET:
		*draft = (struct draft){.clears_missed = true};
		return RECORD_MUST_SAVE;
	case RECORD_SET_DISKS:
		break;
	}
	return RECORD_REJECTED;
}

/* All regions in which the legs may differ at this moment. */
static void add_dirty(struct regionset *missed, const struct regionlog *state)
{
	regionset_add_all(missed, state->unsynced);
	regionlog_collect_writable(state, missed);
	for (size_t i = 0; i < state->node_count; i++)
		regionset_add_all(missed, state->nodes[i].working);
}

static void add_written(struct regionset *missed, const struct wire_op *ordered)
{
	if (ordered->kind == OP_UPDATE || ordered->kind == OP_UNSYNC ||
	    ordered->kind == OP_SLOT_READ)
		regionset_add_many(missed, ordered->regions, ordered->region_count);
	if (ordered->marked)
		regionset_add_all(missed, ordered->marked);
	if (ordered->primary_only)
		regionset_add_all(missed, ordered->primary_only);
}

static void commit(struct mirror_record *record, const struct draft *draft,
		   const struct record_op *op)
{
	record->entry = draft->record.entry;
	record->missed_from = draft->record.missed_from;
	if (draft->clears_missed)
		regionset_clear(record->missed);
	if (op->kind == RECORD_REDEFINE)
		record_set_disks(record, op->disks);
	if (op->kind == RECORD_ABANDON) {
		record->disks.generation += ABANDON_STEP;
		disk_set_add_former(&record->disks, op->redefinition->shape.devices_id);
	}
	if ((op->kind == RECORD_CHANGE || op->kind == RECORD_REDEFINE) && op->state &&
	    legs_any_missing(record))
		add_dirty(record->missed, op->state);
	if (op->kind == RECORD_MISS)
		add_written(record->missed, op->ordered);
}

static enum record_result set_disks(struct mirror_record *record, const struct disk_set *disks)
{
	if (disks->generation <= record->disks.generation)
		return RECORD_REJECTED;
	record_set_disks(record, disks);
	return RECORD_MUST_SAVE;
}

enum record_result record_apply(struct record_table *table, const char *uuid,
				const struct record_op *op)
{
	const struct mirror_record *present = record_table_find(table, uuid);
	struct draft draft = {0};
	enum record_result result;

	if (op->kind == RECORD_SET_DISKS)
		return set_disks(record_table_need(table, uuid), op->disks);
	if (present)
		draft.record = *present;
	else if (op->redefinition)
		draft.record.entry = legs_entry_of_shape(&record_table_disks(table, uuid)->shape);
	else if (op->kind != RECORD_CHANGE)
		return RECORD_REJECTED;
	result = build(&draft, present, op);
	if (result == RECORD_REJECTED ||
	    (op->kind != RECORD_FORGET && !legs_entry_is_valid(&draft.record.entry)))
		return RECORD_REJECTED;
	commit(record_table_need(table, uuid), &draft, op);
	return result;
}
