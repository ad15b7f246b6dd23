/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/disks/claims.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/text_append.h"
#include "daemons/clogctl/cli/propose.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/labels/label_disk.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/start/labelled_node.h"
#include "daemons/shared/tasks/claim_task.h"

#define PATIENCE_MS 10000 /* for a command that runs; one that was killed needs a moment to end */
#define AGAIN_MS    500
#define VOTE_MS     30000

/* A refusal leaves an empty file for the claim that was in its way, and `clogctl fenced` renames that. */
#define AWAITED_FILES PROCESS_RUN_DIR "/claim.%" PRIu32 "."
#define FENCED_SUFFIX ".fenced"

static const uint8_t zeros[DISK_CLAIM_BYTES];

static bool __attribute__((format(printf, 2, 3)))
refuse(struct claims *claims, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(claims->reason, sizeof(claims->reason), format, values);
	va_end(values);
	return false;
}

struct claimed_disk *claims_add(struct claims *claims, const char *name, const char *number,
				enum claim_use use)
{
	struct claimed_disk *disk = &claims->disks[claims->count];

	assert(claims->count < CLAIMS_DISKS_MAX);
	claims->count++;
	*disk = (struct claimed_disk){.use = use};
	(void)snprintf(disk->name, sizeof(disk->name), "%s", name);
	(void)snprintf(disk->number, sizeof(disk->number), "%s", number);
	return disk;
}

bool claims_include(const struct claims *claims, const char *number)
{
	for (size_t i = 0; i < claims->count; i++)
		if (strcmp(claims->disks[i].number, number) == 0)
			return true;
	return false;
}

static bool read_disk(struct claims *claims, const struct claimed_disk *disk,
		      struct disk_claim_reading *reading)
{
	int error = disk_claim_read(disk->number, claims->node, reading);

	return !error ||
	       refuse(claims, "cannot read %s: %s", disk->name, label_disk_error_text(error));
}

static uint64_t this_cluster(void)
{
	struct label_cluster cluster;

	(void)labelled_read_cluster(&cluster);
	return bytes_hash(BYTES_HASH_START, cluster.name, strlen(cluster.name));
}

/* --- whether a claim is over --- */

struct file {
	char path[sizeof(AWAITED_FILES) + 48];
};

static struct file file_of(const struct disk_claim *claim, const char *suffix)
{
	struct file file;

	(void)snprintf(file.path, sizeof(file.path), AWAITED_FILES "%016" PRIx64 "%s", claim->node,
		       claim->id, suffix);
	return file;
}

/* Otherwise the daemon may yet need the confirmation too, and the administrator must not be told that it is done. */
static bool has_left(uint32_t node)
{
	struct status status;
	bool is_gone;

	if (command_ask_status(COMMAND_BRIEF, &status))
		return false;
	is_gone = status.node.joined && !id_list_has(&status.node.members, node);
	status_free(&status);
	return is_gone;
}

bool claims_confirm_fenced(uint32_t node)
{
	struct file file;
	glob_t awaited = {0};
	bool has_any = false;

	(void)snprintf(file.path, sizeof(file.path), AWAITED_FILES "????????????????", node);
	(void)glob(file.path, 0, NULL, &awaited);
	for (size_t i = 0; i < awaited.gl_pathc && has_left(node); i++) {
		(void)snprintf(file.path, sizeof(file.path), "%s" FENCED_SUFFIX,
			       awaited.gl_pathv[i]);
		has_any |= rename(awaited.gl_pathv[i], file.path) == 0;
	}
	globfree(&awaited);
	return has_any;
}

/* `node`: that member of the daemon's status, or NULL. */
static bool was_fenced(struct json_object *node, const struct disk_claim *claim)
{
	struct json_object *fenced = json_member(node, "fenced");

	/* The same node ID means another node in another cluster. */
	for (size_t i = 0; i < json_length(fenced) && claim->cluster == this_cluster(); i++)
		if (json_number(json_at(fenced, i), "node") == claim->node &&
		    json_number(json_at(fenced, i), "ring") >= claim->ring)
			return true;
	return access(file_of(claim, FENCED_SUFFIX).path, F_OK) == 0;
}

static bool may_be_node(const struct disk_claim *claim, uint32_t node)
{
	return !claim->node || !node || claim->node == node;
}

/* CLAIMANT_ELSEWHERE: its node has not answered. */
static enum disk_claimant ask_claimant(const struct claims *claims, const struct disk_claim *claim)
{
	struct proposal proposal = {.kind = PROPOSAL_TASK, .timeout_ms = VOTE_MS};
	struct propose_refusal refusal = {0};
	struct json_object *task;
	uint32_t node = 0;
	int length = 0;

	if (may_be_node(claim, claims->node) &&
	    disk_claim_find_claimant(claim) != CLAIMANT_ELSEWHERE)
		return disk_claim_find_claimant(claim);
	task = claim_task_encode(claim);
	if (claims->node && propose_set_text(&proposal, task, &refusal))
		(void)propose("clogctl-claim", &proposal, &refusal);
	json_object_put(task);
	(void)sscanf(refusal.text, "node %" SCNu32 ": %n", &node, &length);
	if (!length || !may_be_node(claim, node))
		return CLAIMANT_ELSEWHERE;
	if (strcmp(refusal.text + length, CLAIM_TASK_HAS_ENDED) == 0)
		return CLAIMANT_HAS_ENDED;
	return strcmp(refusal.text + length, CLAIM_TASK_RUNS) == 0 ? CLAIMANT_RUNS
								   : CLAIMANT_ELSEWHERE;
}

static bool refuse_claimed(struct claims *claims, const struct claimed_disk *disk,
			   const struct disk_claim *claim, enum disk_claimant claimant)
{
	char *reason = claims->reason;
	int file;

	(void)refuse(claims, "another command may still write to %s: 'clogctl %s' on ", disk->name,
		     claim->command);
	if (claim->node)
		text_append(reason, CLAIMS_REASON_SIZE, "node %" PRIu32 " (%s)", claim->node,
			    claim->host);
	else
		text_append(reason, CLAIMS_REASON_SIZE, "%s", claim->host);
	if (claimant == CLAIMANT_RUNS) {
		text_append(reason, CLAIMS_REASON_SIZE,
			    ", which runs or waits for the disk. Wait for its end, restore that "
			    "node's paths to the disk, or reboot that node");
		return false;
	}
	text_append(reason, CLAIMS_REASON_SIZE, ". clogd on that node does not answer: start it");
	if (!claim->node)
		return false;
	text_append(reason, CLAIMS_REASON_SIZE,
		    ". If the node is switched off, confirm that here with 'clogctl fenced %" PRIu32
		    "'",
		    claim->node);
	file = open(file_of(claim, "").path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (file >= 0)
		close(file);
	return false;
}

static bool survey_disk(struct claims *claims, struct claimed_disk *disk, struct json_object *node)
{
	const uint64_t until_ms = clock_now_ms() + PATIENCE_MS;
	struct disk_claim_reading reading;

	/* The disk is read again after each answer, because the command may have written to it until then. */
	while (read_disk(claims, disk, &reading)) {
		const struct disk_claim *claim;
		enum disk_claimant claimant;
		size_t block = 0;

		while (block < DISK_CLAIM_BLOCKS &&
		       (!reading.claims[block].id ||
			reading.claims[block].id == disk->ended[block]))
			block++;
		disk->digest = reading.digest;
		if (block == DISK_CLAIM_BLOCKS)
			return true;
		claim = &reading.claims[block];
		claimant =
			was_fenced(node, claim) ? CLAIMANT_HAS_ENDED : ask_claimant(claims, claim);
		if (claimant == CLAIMANT_HAS_ENDED) {
			disk->ended[block] = claim->id;
			(void)unlink(file_of(claim, "").path);
		} else if (claimant == CLAIMANT_RUNS && clock_now_ms() < until_ms) {
			clock_pause_ms(AGAIN_MS);
		} else {
			return refuse_claimed(claims, disk, claim, claimant);
		}
	}
	return false;
}

/* The caller owns the result. NULL: clogd does not run. */
static struct json_object *ask_daemon(struct claims *claims)
{
	struct json_object *status = NULL;
	struct answer answer;

	if (client_ask("status brief", &answer) == 0) {
		status = json_tokener_parse(answer.text);
		free(answer.text);
	}
	claims->node = (uint32_t)json_number(json_member(status, "node"), "id");
	claims->ring = json_number(json_member(status, "node"), "ring");
	return status;
}

bool claims_survey(struct claims *claims)
{
	struct json_object *status = ask_daemon(claims);
	bool is_free = true;

	for (size_t i = 0; i < claims->count && is_free; i++)
		is_free = survey_disk(claims, &claims->disks[i], json_member(status, "node"));
	json_object_put(status);
	return is_free;
}

/* --- taking them --- */

static bool give_way(struct claims *claims, const struct claimed_disk *disk)
{
	claims->is_overtaken = true;
	return refuse(claims, "another command is writing to %s, or has just done so", disk->name);
}

/* The disk is as the survey has found it, apart from the claim of this command. */
static bool check_unchanged(struct claims *claims, const struct claimed_disk *disk,
			    struct disk_claim_reading *reading)
{
	if (!read_disk(claims, disk, reading))
		return false;
	for (size_t block = 0; block < DISK_CLAIM_BLOCKS; block++) {
		uint64_t id = reading->claims[block].id;
		bool is_own = disk->is_written && block == claims->node % DISK_CLAIM_BLOCKS;

		if (is_own ? id != disk->own.id : id && id != disk->ended[block])
			return give_way(claims, disk);
	}
	return disk->use == CLAIM_TO_EXTEND || reading->digest == disk->digest ||
	       give_way(claims, disk);
}

static bool write_block(struct claims *claims, const struct claimed_disk *disk, uint32_t node,
			const uint8_t *block)
{
	int error = disk_claim_write(disk->number, node, block);

	return !error ||
	       refuse(claims, "cannot write to %s: %s", disk->name, label_disk_error_text(error));
}

static bool take_disk(struct claims *claims, struct claimed_disk *disk)
{
	struct disk_claim_reading reading;
	uint8_t block[DISK_CLAIM_BYTES];
	int error;

	disk->own = (struct disk_claim){
		.node = claims->node, .ring = claims->ring, .cluster = this_cluster()};
	(void)snprintf(disk->own.command, sizeof(disk->own.command), "%s", claims->command->name);
	error = disk_claim_begin(claims->locks, disk->number, &disk->own);
	if (error)
		return error == -EBUSY ? give_way(claims, disk)
				       : refuse(claims, "cannot claim %s: %s", disk->name,
						strerror(-error));
	if (!check_unchanged(claims, disk, &reading))
		return false;
	if (disk->use == CLAIM_ONLY_CHECK)
		return true;
	if (!disk_claim_is_in(reading.own_block))
		memcpy(disk->former, reading.own_block, sizeof(disk->former));
	disk_claim_encode(&disk->own, block);
	disk->is_written = true;
	if (!write_block(claims, disk, claims->node, block) ||
	    !check_unchanged(claims, disk, &reading))
		return false;
	for (uint32_t other = 0; other < DISK_CLAIM_BLOCKS; other++)
		if (reading.claims[other].id && reading.claims[other].id != disk->own.id &&
		    !write_block(claims, disk, other, zeros))
			return false;
	return true;
}

bool claims_take(struct claims *claims)
{
	struct disk_claim_reading reading;

	if (claims->has_locks)
		return true;
	/* The ring may have changed while the administrator was asked. */
	json_object_put(ask_daemon(claims));
	claims->locks = disk_claim_open_locks();
	claims->has_locks = claims->locks >= 0;
	if (!claims->has_locks)
		return refuse(claims, "cannot open the control device of device-mapper: %s",
			      strerror(-claims->locks));
	disk_work_share(claims->locks);
	for (size_t i = 0; i < claims->count; i++)
		if (!take_disk(claims, &claims->disks[i]))
			return false;
	/* One read need not show the blocks as of one moment, and a later disk may have held this command up. */
	for (size_t i = 0; i < claims->count; i++)
		if (!check_unchanged(claims, &claims->disks[i], &reading))
			return false;
	return true;
}

/* --- releasing them --- */

static void drop_locks(struct claims *claims)
{
	disk_work_share(-1);
	close(claims->locks);
	claims->has_locks = false;
}

static void release_disk(struct claims *claims, const struct claimed_disk *disk)
{
	struct disk_claim_reading reading;
	struct disk_claim again;

	if (disk_claim_begin(claims->locks, disk->number, &again) == 0 &&
	    disk_claim_read(disk->number, disk->own.node, &reading) == 0 &&
	    reading.claims[disk->own.node % DISK_CLAIM_BLOCKS].id == disk->own.id)
		(void)disk_claim_write(
			disk->number, disk->own.node,
			reading.has_label && reading.digest != disk->digest ? zeros : disk->former);
}

/* A worker that was given up still has the locks, and then they cannot be taken anew. */
void claims_release(struct claims *claims)
{
	if (!claims->has_locks)
		return;
	drop_locks(claims);
	claims->locks = disk_claim_open_locks();
	if (claims->locks < 0)
		return;
	disk_work_share(claims->locks);
	for (size_t i = 0; i < claims->count; i++)
		if (claims->disks[i].is_written)
			release_disk(claims, &claims->disks[i]);
	drop_locks(claims);
}
