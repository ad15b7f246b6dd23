/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/vote/prepare_label.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/label/label_verdict.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/files/name_claim.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/start/node_task.h"
#include "daemons/shared/tasks/claim_task.h"
#include "daemons/shared/tasks/label_task.h"

/* --- starting and stopping --- */

/* The first failure is the reason. */
static void note_failure(void *context, enum reporter_kind kind, const char *text)
{
	struct vote *vote = context;

	if (!*vote->reason && (kind == REPORTER_FAILURE || kind == REPORTER_NO_DAEMON))
		(void)vote_refuse(vote, "%s", text);
}

bool prepare_start_or_stop(const struct prepare_request *request, struct vote *vote)
{
	/* The task has time limits of its own, and a signal must not interrupt the suspend of a mirror. */
	(void)alarm(0);
	if (node_task_run((struct reporter){note_failure, vote}, request->json) == 0)
		return true;
	return *vote->reason ? false : vote_refuse(vote, "its clogd cannot read the request");
}

/* --- a new mirror --- */

static bool check_found(const struct label_task_disk *wanted, const char *number, struct vote *vote)
{
	struct label_header header = {0};
	char name[DISK_NAME_SIZE];
	struct leg_disk disk;
	uint64_t sectors = new_disk_sectors(&DISK_ROOTS, number);

	disk_name(&DISK_ROOTS, number, name);
	leg_disk_identify(LEG_DISK_SYSFS, number, &disk);
	memcpy(header.hardware_id, wanted->disk.id, DISK_ID_SIZE);
	if (label_is_clone(&header, disk.identity))
		return vote_refuse(vote,
				   "%s has another WWID there (%s, %s), so it could not be told "
				   "from a clone",
				   wanted->disk.path, name, disk.identity);
	if (sectors < wanted->disk.sectors)
		return vote_refuse(vote, "%s has only %" PRIu64 " sectors there: rescan it", name,
				   sectors);
	return new_disk_is_free(name, number, vote->reason, sizeof(vote->reason));
}

static bool check_disk(const struct label_task_disk *wanted, struct vote *vote)
{
	const struct new_disk *disk = &wanted->disk;
	char number[DISK_NUMBER_SIZE] = "";

	/* A disk that keeps its data is known by its identity alone, of whatever kind that is. */
	if (new_disk_find(&DISK_ROOTS, disk, number) || (wanted->is_kept && *number))
		return check_found(wanted, number, vote);
	if (disk->token || wanted->is_kept)
		return vote_refuse(vote, "it does not see the disk %s", disk->path);
	/* A token must not go into a file system that is mounted here. Without an identity, the same name is the best guess. */
	if (!wanted->has_signature || !disk_scan_resolve(disk->path, number) ||
	    new_disk_sectors(&DISK_ROOTS, number) != disk->sectors)
		return true;
	new_disk_topmost(&DISK_ROOTS, number);
	return new_disk_is_free(disk->path, number, vote->reason, sizeof(vote->reason));
}

bool prepare_check_creation(const struct prepare_request *request, struct vote *vote)
{
	struct label_task_check check;
	struct dm_state state;

	if (!label_task_check_decode(request->json, &check))
		return vote_refuse(vote, "its clogd cannot read the request");
	if (dm_table_state(check.name, &state) == 0 && state.exists)
		return vote_refuse(vote, "it has a device /dev/mapper/%s already", check.name);
	if (*check.claim && !name_claim_check(PROCESS_RUN_DIR, check.name, check.claim))
		return vote_refuse(vote, "another command is creating %s there", check.name);
	for (size_t i = 0; i < check.count; i++)
		if (!check_disk(&check.disks[i], vote))
			return false;
	return true;
}

/* --- a claim on a disk --- */

bool prepare_find_claimant(const struct prepare_request *request, struct vote *vote)
{
	struct disk_claim claim;
	enum disk_claimant claimant;

	claim_task_decode(request->json, &claim);
	claimant = disk_claim_find_claimant(&claim);
	return claimant == CLAIMANT_ELSEWHERE ||
	       vote_refuse(vote,
			   claimant == CLAIMANT_RUNS ? CLAIM_TASK_RUNS : CLAIM_TASK_HAS_ENDED);
}
