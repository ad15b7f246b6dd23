/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the leg that each region is copied from: the one that the administrator has named, or else one that agrees with the
 * majority in every block. The kernel copies whole regions, so a region without such a leg is left alone.
 */
#include <inttypes.h>

#include "cluster/state/record/disk_set.h"
#include "daemons/clogctl/cli/guard.h"
#include "daemons/clogctl/compare/majority.h"
#include "daemons/clogctl/legs/verify_legs.h"
#include "daemons/clogctl/verify/verify_copy.h"
#include "daemons/clogctl/verify/verify_internal.h"

struct plan {
	struct regionset *equal;                 /* but for bad sectors */
	struct regionset *from[MIRROR_LEGS_MAX]; /* regions that differ, by their source */
	/* Counts of regions: */
	uint64_t healed; /* nothing is wrong there any more */
	uint64_t tied;
	uint64_t mixed;     /* each leg is outvoted in some block */
	uint64_t unmanaged; /* the first leg is outvoted, and clogd cannot copy from another */
	uint64_t overruled; /* the leg that was named is outvoted */
};

static const char *regions_are(uint64_t count)
{
	return count == 1 ? "region is" : "regions are";
}

static void forget_differences(struct result *result, const struct regionset *regions)
{
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		if (kind != FINDING_UNREADABLE)
			regionset_remove_all(result->found[kind], regions);
}

/* --- the plan --- */

/* Whether a resync of the region from that leg can end, and loses nothing. If not, it says why. */
static bool may_resync(struct session *session, uint64_t region, const struct bad_sectors *bad,
		       size_t source)
{
	/* The legs before that one would be out of use, and could not help out. */
	if (source > 0 && bad->legs & (1U << source))
		verify_say(session,
			   "region %" PRIu64
			   " is left alone: its legs differ, and %s cannot read sector %" PRIu64
			   ". Write that sector through the mirror, and verify again",
			   region, session->names[source], bad->first[source]);
	else if (source == 0 && bad->legs & 1 && !session->log->repairs_sectors)
		verify_say(
			session,
			"region %" PRIu64 " is left alone: sector %" PRIu64
			" of the first leg is rewritten only if clogd handles the mirror's disks",
			region, bad->first[0]);
	else
		return true;
	return false;
}

/* For a region that differs. -1: there is none, and the plan has counted why. */
static int choose_source(const struct session *session, const struct majority *majority,
			 struct plan *plan)
{
	/* Only the first leg gets help with its bad sectors. */
	uint16_t usable = majority->right_legs & (uint16_t)(~majority->bad.legs | 1);

	if (session->options->source)
		return (int)session->source;
	if (majority->is_tied)
		plan->tied++;
	else if (!majority->right_legs)
		plan->mixed++;
	else if (majority->outvoted_legs & 1 && !session->log->leg_count)
		plan->unmanaged++;
	else
		return __builtin_ctz(usable ? usable : majority->right_legs);
	return -1;
}

/* Returns whether the legs are known to be equal there. */
static bool plan_region(struct session *session, uint32_t region, struct plan *plan)
{
	struct majority majority;
	int source;

	if (!majority_find(&session->legs, region, session->log->region_bytes, &majority)) {
		verify_say(session,
			   "region %" PRIu32 " is left alone: too much of it cannot be read on %s",
			   region, session->names[session->legs.failed]);
		return false;
	}
	if (!majority.differs) {
		plan->healed += !majority.bad.legs;
		if (majority.bad.legs && may_resync(session, region, &majority.bad, 0))
			(void)regionset_add(plan->equal, region);
		return true;
	}
	source = choose_source(session, &majority, plan);
	if (source >= 0 && may_resync(session, region, &majority.bad, (size_t)source)) {
		(void)regionset_add(plan->from[source], region);
		plan->overruled += majority.outvoted_legs >> source & 1;
	}
	return false;
}

/* The result may be old, so each of its regions is read again. False: a signal has asked for the end. */
static bool make_plan(struct session *session, const struct regionset *regions, struct plan *plan)
{
	struct regionset *equal = regionset_new();
	uint64_t region = regionset_next(regions, 0);

	for (; region != REGION_NONE && !verify_rest(0);
	     region = regionset_next(regions, region + 1))
		if (plan_region(session, (uint32_t)region, plan))
			(void)regionset_add(equal, (uint32_t)region);
	forget_differences(&session->result, equal);
	if (plan->healed)
		verify_say(session, "%" PRIu64 " %s fine by now", plan->healed,
			   regions_are(plan->healed));
	regionset_free(equal);
	if (region != REGION_NONE)
		verify_say(session, "stopped, and nothing was copied");
	return region == REGION_NONE;
}

static void say_left_alone(struct session *session, const struct plan *plan)
{
	const struct {
		uint64_t count;
		const char *reason;
	} kinds[] = {
		{plan->tied,
		 "no majority of the legs tells which data is right. Find the right leg, "
		 "and name it with '--copy-from'"},
		{plan->mixed,
		 "each leg is wrong in some block there. Save these blocks from the legs "
		 "that agree, write them through the mirror, and verify again"},
		{plan->unmanaged,
		 "the first leg is the wrong one, and clogd does not change the legs "
		 "of this mirror; see 'replace-legs' in clogd.conf(5)"},
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (kinds[i].count)
			verify_say(session, "%" PRIu64 " %s not copied, because %s", kinds[i].count,
				   regions_are(kinds[i].count), kinds[i].reason);
}

static bool may_overrule(struct session *session, const struct plan *plan)
{
	struct guard guard = {.command = session->options->command,
			      .is_forced = session->options->is_forced};
	bool is_allowed;

	if (!plan->overruled)
		return true;
	guard_add_loss(&guard,
		       "most legs of %s agree against %s in %" PRIu64
		       " region%s, and their data would be lost there ('--copy' keeps it)",
		       session->log->title, session->names[session->source], plan->overruled,
		       plan->overruled == 1 ? "" : "s");
	verify_log_catch_signals(false);
	is_allowed = guard_allows(&guard);
	verify_log_catch_signals(true);
	if (!is_allowed)
		verify_say(session, "nothing was copied");
	return is_allowed;
}

/* --- carrying it out --- */

/* Returns how many steps were ordered. */
static size_t order_copies(struct session *session, const struct copy_step *steps, size_t count)
{
	size_t done = leg_reader_is_current(&session->legs)
			      ? verify_copy(session->legs.uuid, steps, count,
					    session->object ? NULL : stdout)
			      : 0;

	if (done < count)
		verify_say(
			session,
			"%s was copied: clogd does not permit it now. 'clogctl status' shows why",
			done ? "not everything" : "nothing");
	return done;
}

/* A leg is the only complete one while the legs before it are out of use, so it must have no bad sectors: `bad_legs`. */
static void copy_differences(struct session *session, const struct plan *plan, uint16_t bad_legs)
{
	struct copy_step steps[MIRROR_LEGS_MAX] = {0};
	size_t sources[MIRROR_LEGS_MAX] = {0};
	uint16_t passed_over = 0;
	size_t count = 0;

	for (size_t leg = 0; leg < session->legs.count; leg++) {
		bool is_source = !regionset_is_empty(plan->from[leg]);

		if (is_source && leg > 0 && bad_legs & (1U << leg)) {
			verify_say(session,
				   "nothing was copied from %s, because it has bad sectors",
				   session->names[leg]);
			break;
		}
		if (is_source) {
			sources[count] = leg;
			steps[count++] = (struct copy_step){plan->from[leg], passed_over};
		}
		passed_over |= PLACE_BIT(verify_legs_place(session->log, &session->legs, leg));
	}
	count = count ? order_copies(session, steps, count) : 0;
	for (size_t i = 0; i < count; i++) {
		uint64_t regions = regionset_count(steps[i].regions);

		verify_say(session, "%" PRIu64 " %s copied from %s to the other legs now", regions,
			   regions_are(regions), session->names[sources[i]]);
		forget_differences(&session->result, steps[i].regions);
	}
}

/* Waits for the copies, and forgets the bad sectors that are gone. Returns the legs that still have some, a bit each. */
static uint16_t read_bad_sectors_again(struct session *session)
{
	struct regionset *regions = session->result.found[FINDING_UNREADABLE];
	uint16_t legs = 0;
	struct bad_sectors bad;

	if (regionset_is_empty(regions))
		return 0;
	(void)verify_copy_wait(session->legs.uuid);
	for (uint64_t region = regionset_next(regions, 0); region != REGION_NONE;
	     region = regionset_next(regions, region + 1)) {
		if (bad_sectors_find(&session->legs, region, session->log->region_bytes, &bad) &&
		    !bad.legs)
			(void)regionset_remove(regions, (uint32_t)region);
		legs |= bad.legs;
	}
	return legs;
}

static void say_rewritten(struct session *session, uint64_t before)
{
	uint64_t left = result_count(&session->result, FINDING_UNREADABLE);

	if (before > left)
		verify_say(session, "the bad sectors of %" PRIu64 " region%s have been rewritten",
			   before - left, before - left == 1 ? "" : "s");
	if (left)
		verify_say(session,
			   "%" PRIu64 " region%s bad sectors: 'clogctl verify %s' names them", left,
			   left == 1 ? " still has" : "s still have", session->log->title);
}

/* A resync rewrites bad sectors. They come first, because a source other than the first leg must have none. */
static void carry_out(struct session *session, const struct plan *plan)
{
	uint64_t unreadable = result_count(&session->result, FINDING_UNREADABLE);
	uint64_t differing = 0;
	uint16_t bad_legs;

	if (!regionset_is_empty(plan->equal))
		(void)order_copies(session, &(struct copy_step){.regions = plan->equal}, 1);
	bad_legs = read_bad_sectors_again(session);
	for (size_t leg = 0; leg < session->legs.count; leg++)
		differing += regionset_count(plan->from[leg]);
	if (differing) {
		copy_differences(session, plan, bad_legs);
		(void)read_bad_sectors_again(session);
	}
	say_rewritten(session, unreadable);
	say_left_alone(session, plan);
}

static bool are_labels_intact(struct session *session)
{
	int overwritten = verify_copy_find_overwritten(session->legs.uuid);

	if (overwritten)
		verify_say(
			session,
			"nothing was copied, because another program has written to leg %d: take "
			"that out with 'clogctl leg %s fail %d', and see 'clogctl examine'",
			overwritten, session->log->title, overwritten);
	return !overwritten;
}

void verify_repair(struct session *session)
{
	struct regionset *regions = regionset_new();
	struct plan plan = {.equal = regionset_new()};

	for (size_t leg = 0; leg < session->legs.count; leg++)
		plan.from[leg] = regionset_new();
	for (size_t kind = 0; kind < FINDING_KINDS; kind++)
		if (kind != FINDING_UNSYNCED)
			regionset_add_all(regions, session->result.found[kind]);
	if (!regionset_is_empty(regions) && are_labels_intact(session) &&
	    make_plan(session, regions, &plan) && may_overrule(session, &plan))
		carry_out(session, &plan);
	for (size_t leg = 0; leg < session->legs.count; leg++)
		regionset_free(plan.from[leg]);
	regionset_free(plan.equal);
	regionset_free(regions);
}
