/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/hangs/give_up.h"

#include <stdlib.h>

#include "common/memory.h"

bool hang_has_other_leg(const struct hang_mirror *mirror, const struct hang_case *facts)
{
	size_t count = facts->all_are_complete && !mirror->reads_one_leg ? mirror->disk_count : 1;

	for (size_t i = 0; i < count; i++) {
		const struct hang_disk *disk = &mirror->disks[i];

		if (disk->place != LEGS_LOG_PLACE && disk->answer == HANG_DISK_ANSWERS &&
		    !disk->had_errors)
			return true;
	}
	return false;
}

/* What keeps the mirror itself from losing a disk; HANG_IN_MULTIPATH: nothing. */
static enum hang_cause own_objection(const struct hang_mirror *mirror,
				     const struct hang_case *facts, bool timeout_is_off)
{
	if (!facts->is_handled)
		return HANG_NOT_HANDLED;
	if (!hang_has_other_leg(mirror, facts))
		return HANG_NO_OTHER_LEG;
	return timeout_is_off ? HANG_TIMEOUT_IS_OFF : HANG_IN_MULTIPATH;
}

static bool objects(const struct hang_case *facts)
{
	return facts->cause != HANG_IN_MULTIPATH;
}

/* A suspended mirror has no I/O under way to its legs. But its resume reads the log. */
static bool may_hold_io(const struct hang_mirror *mirror, const struct hang_case *facts,
			size_t disk)
{
	return mirror->disks[disk].answer == HANG_DISK_HANGS &&
	       (!mirror->is_suspended || facts->has_log_on_legs ||
		mirror->disks[disk].place == LEGS_LOG_PLACE);
}

/* A multipath device fails the I/O of all its users or of none, so each of them has a veto. */
static void heed_other_users(const struct hang_survey *survey, struct hang_case *cases,
			     bool *vetoed)
{
	for (size_t i = 0; i < survey->use_count; i++) {
		const struct hang_use *use = &survey->uses[i];

		if (objects(&cases[use->mirror]) || survey->queues[use->queue].has_other_user)
			vetoed[use->queue] = true;
	}
	for (size_t i = 0; i < survey->use_count; i++) {
		const struct hang_use *use = &survey->uses[i];

		if (vetoed[use->queue] && !objects(&cases[use->mirror]))
			cases[use->mirror].cause = survey->queues[use->queue].has_other_user
							   ? HANG_SHARED_WITH_USER
							   : HANG_SHARED_WITH_MIRROR;
	}
}

static void heed_drivers(const struct hang_mirror *mirror, struct hang_case *facts)
{
	for (size_t i = 0; i < mirror->disk_count; i++)
		if (mirror->disks[i].answer == HANG_DISK_HANGS &&
		    mirror->disks[i].cause != HANG_IN_MULTIPATH &&
		    facts->cause != HANG_NO_OTHER_LEG)
			facts->cause = mirror->disks[i].cause;
}

static void release_queues(struct hang_survey *survey, struct hang_case *cases, const bool *vetoed)
{
	for (size_t i = 0; i < survey->use_count; i++) {
		const struct hang_use *use = &survey->uses[i];

		if (!vetoed[use->queue] && !objects(&cases[use->mirror]) &&
		    cases[use->mirror].overdue & (1U << use->disk) &&
		    may_hold_io(&survey->mirrors[use->mirror], &cases[use->mirror], use->disk))
			survey->queues[use->queue].release = true;
	}
	for (size_t i = 0; i < survey->use_count; i++)
		if (survey->queues[survey->uses[i].queue].release)
			cases[survey->uses[i].mirror].given_up |=
				(uint16_t)(1U << survey->uses[i].disk);
}

void hang_give_up(struct hang_survey *survey, struct hang_case *cases, bool timeout_is_off)
{
	bool *vetoed = memory_new(survey->queue_count + 1, sizeof(*vetoed));

	for (size_t i = 0; i < survey->mirror_count; i++) {
		const struct hang_mirror *mirror = &survey->mirrors[i];

		cases[i].cause = own_objection(mirror, &cases[i], timeout_is_off);
		/* Another table stops the mirror on all nodes until each has completed its I/O. */
		cases[i].may_give_up = !objects(&cases[i]) && !hang_holds_mirror(mirror) &&
				       !cases[i].is_held_elsewhere;
		cases[i].given_up = cases[i].may_give_up ? cases[i].overdue : 0;
	}
	heed_other_users(survey, cases, vetoed);
	for (size_t i = 0; i < survey->mirror_count; i++)
		heed_drivers(&survey->mirrors[i], &cases[i]);
	release_queues(survey, cases, vetoed);
	free(vetoed);
}
