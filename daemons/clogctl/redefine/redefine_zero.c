/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/redefine_zero.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogctl/disks/claims.h"
#include "daemons/clogctl/labels/zeroing.h"
#include "daemons/clogctl/redefine/redefine.h"
#include "daemons/shared/disks/disk_scan.h"

bool redefine_zero_is_wanted(const struct redefine *redefine)
{
	return redefine->mirror.log->has_write_map && !redefine->is_full_copy;
}

/* False: it was stopped. */
static bool run(struct redefine *redefine, const struct zeroing *zeroing)
{
	enum zeroing_result result = zeroing_run(zeroing);

	redefine->has_zeroed = result == ZEROING_DONE;
	return result != ZEROING_STOPPED;
}

bool redefine_zero_new_disks(struct redefine *redefine, char labels[DISK_PLACES][DISK_ID_SIZE])
{
	const struct log_status *log = redefine->mirror.log;
	struct redefine_plan *plan = &redefine->plan;
	struct zeroing zeroing = {.command = redefine->command,
				  .range.end = plan->redefinition.shape.size_sectors};

	/* Everything is copied anyway. The disk still gets a map, for the space that the mirror may gain. */
	if (log->unwritten <= log->reserved_regions)
		zeroing.range.first = zeroing.range.end;
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		struct zeroing_disk *disk = &zeroing.disks[zeroing.count];

		if (!*labels[place] || !disk_scan_resolve(plan->paths[place], disk->number))
			continue;
		memcpy(disk->id, labels[place], DISK_ID_SIZE);
		zeroing.count++;
	}
	return run(redefine, &zeroing) ||
	       redefine_plan_refuse(plan, "another program has taken the new disk");
}

/*
 * A growth that was decided before the claim shows as a change under way, and then as a larger size. clogd also changes tables by
 * itself, for example after a resync, so the zeroing pauses until the result is known.
 */
static bool has_same_shape(void *context)
{
	const struct redefine *redefine = context;
	struct defined_mirror *now = memory_new(1, sizeof(*now));
	bool is_same = defined_mirror_ask(redefine->command, redefine->log,
					  redefine->timeout_s * 1000ULL, now) == 0;

	if (is_same) {
		is_same = now->status.node.quorate && !log_is_changing(now->log) &&
			  now->log->instances && defined_mirror_read(now) == 0 &&
			  strcmp(now->uuid, redefine->mirror.uuid) == 0 &&
			  now->shape.devices_id == redefine->mirror.shape.devices_id &&
			  now->shape.size_sectors == redefine->mirror.shape.size_sectors;
		defined_mirror_free(now);
	}
	free(now);
	return is_same;
}

bool redefine_zero_growth(struct redefine *redefine, const struct claims *claims)
{
	const struct defined_mirror *mirror = &redefine->mirror;
	struct zeroing zeroing = {
		.command = redefine->command,
		.range = {mirror->shape.size_sectors,
			  redefine->plan.redefinition.shape.size_sectors},
		.is_growth = true,
		.may_continue = has_same_shape,
		.context = redefine,
	};

	for (uint8_t place = 0; place < mirror->shape.count; place++) {
		struct zeroing_disk *disk = &zeroing.disks[zeroing.count];

		/* The nodes have refused to grow without a leg, so this is a spare. */
		if (!claims_include(claims, mirror->disks.numbers[place]))
			continue;
		memcpy(disk->number, mirror->disks.numbers[place], DISK_NUMBER_SIZE);
		memcpy(disk->id, mirror->disks.list.ids[place], DISK_ID_SIZE);
		disk->is_spare = place >= mirror->shape.count - mirror->shape.spares;
		zeroing.count++;
	}
	return run(redefine, &zeroing) ||
	       redefine_plan_refuse(
		       &redefine->plan,
		       "it has changed while the new space was zeroed: repeat the command");
}
