/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/log/repair.h"

/* A disk may take seconds for each read that fails, so a bad sector is narrowed down in few steps. */
#define BLOCK_SECTORS 8

struct repair {
	const struct repair_task *task;
	const struct repair_legs *legs;
	struct repair_result result;
};

/* After an error. A path that has failed for a moment is no reason to overwrite the leg, or to leave it out. */
static bool is_bad_sector(const struct repair_legs *legs, uint8_t leg, struct sector_range unit)
{
	return legs->answers(legs->context, leg) && !legs->read(legs->context, leg, unit);
}

/* Returns the legs that have refused it, a bit each. */
static uint16_t write_others(const struct repair *repair, uint8_t source, struct sector_range range)
{
	const struct repair_legs *legs = repair->legs;
	uint16_t failed = 0;

	for (uint8_t leg = 0; repair->task->may_write && leg < legs->count; leg++)
		if (leg != source && !legs->write(legs->context, leg, range))
			failed |= (uint16_t)(1U << leg);
	return failed;
}

static void note_lost(struct sector_range *lost, struct sector_range unit)
{
	if (lost->count == 0)
		*lost = unit;
	else if (lost->first + lost->count == unit.first)
		lost->count += unit.count;
}

/*
 * A complete leg may keep a sector that it can neither read nor write: reads of it go to another leg. Giving up the leg
 * instead would lose the sectors that only this leg can read.
 */
static bool copy_unit(struct repair *repair, struct sector_range unit)
{
	const struct repair_legs *legs = repair->legs;
	uint8_t complete = repair->task->complete;
	uint8_t source = 0;
	uint16_t failed;

	while (source < complete && !legs->read(legs->context, source, unit))
		if (!is_bad_sector(legs, source++, unit))
			return false;
	if (source == complete) {
		note_lost(&repair->result.lost, unit);
		return true;
	}
	if (source > 0)
		repair->result.rescued_sectors += unit.count;
	failed = write_others(repair, source, unit);
	for (uint8_t leg = 0; leg < legs->count; leg++)
		if (failed & (1U << leg) && (leg >= complete || !is_bad_sector(legs, leg, unit)))
			return false;
	return true;
}

static bool copy_at_once(const struct repair *repair, struct sector_range range)
{
	return repair->legs->read(repair->legs->context, 0, range) &&
	       write_others(repair, 0, range) == 0;
}

/* Takes up to so many sectors from the start of `rest`. */
static struct sector_range take(struct sector_range *rest, uint64_t sectors)
{
	struct sector_range part = {rest->first, sectors < rest->count ? sectors : rest->count};

	rest->first += part.count;
	rest->count -= part.count;
	return part;
}

static bool copy_block(struct repair *repair, struct sector_range block)
{
	if (block.count > repair->legs->unit_sectors && copy_at_once(repair, block))
		return true;
	while (block.count > 0)
		if (!copy_unit(repair, take(&block, repair->legs->unit_sectors)))
			return false;
	return true;
}

static bool copy_piece(struct repair *repair, struct sector_range piece)
{
	if (copy_at_once(repair, piece))
		return true;
	while (piece.count > 0)
		if (!copy_block(repair, take(&piece, BLOCK_SECTORS)))
			return false;
	return true;
}

struct repair_result repair_region(const struct repair_task *task, const struct repair_legs *legs)
{
	struct repair repair = {.task = task, .legs = legs};
	struct sector_range rest = task->region;

	while (rest.count > 0)
		if (!copy_piece(&repair, take(&rest, REPAIR_PIECE_SECTORS)))
			return repair.result;
	/*
	 * Where a sector is lost, a leg that is being filled would return its former contents in place of an error. Complete legs may
	 * differ there too, and a weak sector may be readable again later.
	 */
	repair.result.is_in_sync = task->may_write && repair.result.lost.count == 0;
	return repair.result;
}
