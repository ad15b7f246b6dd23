/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/legs/leg_loss.h"

#include <inttypes.h>

#include "cluster/state/label/label_verdict.h"
#include "daemons/shared/disks/disk_loop.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_scan.h"

void leg_loss_add_formatted(struct guard *guard, const struct log_status *log, uint32_t number)
{
	guard_add_loss(guard,
		       "another program has formatted leg %" PRIu32
		       " of %s (see 'clogctl examine'), and its data would be erased",
		       number, log->title);
}

static bool has_diverged(const char *uuid, const struct label *label)
{
	struct label_record newest;

	if (!label_file_load(uuid, &newest))
		return false;
	(void)label_file_follow_daemon(&newest);
	return label_judge(&newest, label) == LABEL_DIVERGED;
}

/* `disk`: NULL if this node does not have it. */
static bool judge(struct guard *guard, const struct log_status *log, uint32_t number,
		  const struct label_disk *disk)
{
	char loop[DISK_LOOP_NAME_SIZE];

	if (disk && disk_loop_find(disk->number, loop)) {
		(void)command_fail_to(guard->command,
				      "the disk of leg %" PRIu32
				      " is in use by %s: detach that with 'losetup --detach'",
				      number, loop);
		return false;
	}
	if (log->legs[number - 1].is_formatted || (disk && *disk->signature))
		leg_loss_add_formatted(guard, log, number);
	else if (!disk)
		guard_add_loss(guard,
			       "this node cannot read the label of leg %" PRIu32
			       " of %s: connect its disk first. If the leg has diverged, the order "
			       "would have it overwritten as soon as it is back",
			       number, log->title);
	else if (has_diverged(log->uuid, &disk->label))
		guard_add_loss(guard,
			       "leg %" PRIu32
			       " of %s has diverged (see 'clogctl examine'), and the "
			       "writes that only this leg has would be lost",
			       number, log->title);
	return true;
}

bool leg_loss_add(struct guard *guard, const struct log_status *log, uint32_t number)
{
	const struct leg_status *leg = number <= log->leg_count ? &log->legs[number - 1] : NULL;
	const struct label_disk *twin;
	struct label_scan scan;
	bool is_free;

	if (!leg || leg_is_in_use(leg) || !disk_has_label(&leg->disk))
		return true;
	/* clogd has let go of a leg that was taken out, and has not read it since. */
	device_dm_init();
	label_scan_take(LABEL_SCAN_ALL, LABEL_DISK_HURRIED_MS, &scan);
	is_free = judge(guard, log, number, label_scan_find(&scan, log->uuid, leg->disk.id, &twin));
	label_scan_free(&scan);
	return is_free;
}
