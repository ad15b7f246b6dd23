/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/vote/prepare_redefine.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/label/label_verdict.h"
#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/clogd/helper/probe/legs_probe.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/clogd/helper/tables/stage.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/disks/queue_limits.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/files/legs_file.h"
#include "daemons/shared/files/name_claim.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/tasks/redefine_text.h"

#define POLL_MS 50
#define IDLE_MS 10000 /* clogd suspends a mirror itself now and then, for a moment */

struct preparation {
	const struct prepare_request *request;
	struct vote *vote;
	bool only_checks;
	struct redefine_text text;
	struct legs_mirror mirror;
	struct disk_devices found; /* the new disks, by their new places */
};

/* --- checks --- */

static struct disk_needs needs_of(const struct preparation *preparation, uint8_t place)
{
	return (struct disk_needs){
		.is_log = place == LEGS_LOG_PLACE,
		.gets_label = preparation->text.redefinition.has_labels,
		.size_sectors = preparation->text.redefinition.shape.size_sectors,
		.region_sectors = mirror_line_region_size(&preparation->mirror.configured),
		.sector_bytes =
			leg_disk_mirror_sector_bytes(LEG_DISK_SYSFS, &preparation->mirror.live),
	};
}

/* The command has seen that the disk is none of the mirror's, but devices may be stacked differently here. */
static bool is_own_disk(const struct preparation *preparation, uint8_t place, const char *number)
{
	const struct redefinition *redefinition = &preparation->text.redefinition;

	for (uint8_t other = 0; other < DISK_PLACES; other++) {
		uint8_t source = redefinition->sources[other];

		if (other != place &&
		    strcmp(number, source == DISK_IS_NEW
					   ? preparation->found.numbers[other]
					   : preparation->mirror.disks.numbers[source]) == 0)
			return true;
	}
	return false;
}

static void take_device(struct preparation *preparation, uint8_t place, const char *number)
{
	disk_scan_put(&DISK_ROOTS, &preparation->found, place, number);
	memcpy(preparation->vote->ids[place], preparation->found.list.ids[place], DISK_ID_SIZE);
}

/* The command has had the disk checked before it wrote the label. A log area is on a disk that has its device. */
static bool attach_new_disk(struct preparation *preparation, uint8_t place)
{
	const char *uuid = preparation->request->uuid;
	const char *id = preparation->text.labels[place];
	struct vote *vote = preparation->vote;
	char device[DISK_NUMBER_SIZE];
	char disk[DISK_NUMBER_SIZE];
	int error;

	if (place != LEGS_LOG_PLACE &&
	    label_member_find(uuid, id, disk, vote->reason, sizeof(vote->reason)))
		return false;
	error = label_member_attach(uuid, id, place == LEGS_LOG_PLACE ? NULL : disk, device);
	if (error)
		return vote_refuse(vote, "it cannot use %s: %s",
				   place == LEGS_LOG_PLACE ? "the leg that is to have the log"
							   : preparation->text.disks[place].path,
				   label_disk_error_text(error));
	take_device(preparation, place, device);
	return true;
}

/* A label names the WWID of its disk, so that a clone is noticed. */
static bool would_be_clone(const struct preparation *preparation, uint8_t place)
{
	struct label_header header = {0};

	memcpy(header.hardware_id, preparation->text.disks[place].id, DISK_ID_SIZE);
	return preparation->text.redefinition.has_labels &&
	       label_is_clone(&header, preparation->found.list.ids[place]);
}

static bool note_if_uncached(void *name, const char *device)
{
	if (!queue_limits_has_cache(device))
		disk_name(&DISK_ROOTS, device, name);
	return true;
}

/* Another program's device on the mirror keeps the limits that it has found, and clogd cannot reload it. */
static bool check_flushes(const struct preparation *preparation, uint8_t place, const char *name,
			  const char *number)
{
	char above[DISK_NAME_SIZE] = "";
	struct dm_state top;

	if (place != LEGS_LOG_PLACE && queue_limits_has_cache(number) &&
	    dm_table_state(preparation->mirror.names.user, &top) == 0 && top.exists)
		block_tree_holders(top.number, above, note_if_uncached);
	return !*above ||
	       vote_refuse(preparation->vote,
			   "%s has a write cache, but %s on the mirror passes no flushes on: %s",
			   name, above,
			   queue_limits_has_cache(top.number)
				   ? "reload that first, for example with 'lvchange --refresh'"
				   : "stop that until the disk is in use");
}

static bool check_new_disk(struct preparation *preparation, uint8_t place)
{
	const struct new_disk *disk = &preparation->text.disks[place];
	struct disk_needs needs = needs_of(preparation, place);
	struct vote *vote = preparation->vote;
	char number[DISK_NUMBER_SIZE];
	char name[DISK_NAME_SIZE];

	if (*preparation->text.labels[place] && !preparation->only_checks)
		return attach_new_disk(preparation, place);
	if (!*disk->path && preparation->only_checks)
		return true;
	if (!new_disk_find(&DISK_ROOTS, disk, number))
		return (!disk->token && preparation->only_checks) ||
		       vote_refuse(vote,
				   "it does not see the disk %s%s%s%s: connect it to that node",
				   disk->path, *disk->id ? " (" : "", disk->id,
				   *disk->id ? ")" : "");
	disk_name(&DISK_ROOTS, number, name);
	if (is_own_disk(preparation, place, number))
		return vote_refuse(vote, "%s has another place in this mirror: name another disk",
				   name);
	take_device(preparation, place, number);
	if (would_be_clone(preparation, place))
		return vote_refuse(
			vote,
			"%s has another WWID there (%s), so it could not be told from a clone",
			name, vote->ids[place]);
	return new_disk_fits(name, new_disk_sectors(&DISK_ROOTS, number),
			     leg_disk_sector_bytes(LEG_DISK_SYSFS, number), &needs, vote->reason,
			     sizeof(vote->reason)) &&
	       new_disk_is_free(name, number, vote->reason, sizeof(vote->reason)) &&
	       check_flushes(preparation, place, name, number);
}

/* What the disk in a present place has room for; 0: it is absent. The device of a labelled disk is enlarged to that. */
static uint64_t find_room(const struct preparation *preparation, uint8_t place,
			  char name[DISK_NAME_SIZE])
{
	const struct disk_devices *disks = &preparation->mirror.disks;
	const char *uuid = preparation->request->uuid;
	const char *id = disks->list.ids[place];
	char number[DISK_NUMBER_SIZE];
	uint64_t sectors;

	disk_name(&DISK_ROOTS, disks->numbers[place], name);
	if (!label_is_id(id) || place == LEGS_LOG_PLACE)
		return new_disk_sectors(&DISK_ROOTS, disks->numbers[place]);
	if (label_member_disk(id, number) || label_member_room(uuid, id, &sectors))
		return 0;
	disk_name(&DISK_ROOTS, number, name);
	return preparation->only_checks || label_member_attach(uuid, id, NULL, number) == 0
		       ? sectors
		       : 0;
}

/* A leg that is absent may be the smallest one, and could then never be used again. */
static bool check_growth(const struct preparation *preparation, uint8_t place)
{
	const struct legs_mirror *mirror = &preparation->mirror;
	const struct redefinition *redefinition = &preparation->text.redefinition;
	uint8_t source = redefinition->sources[place];
	struct disk_needs needs = needs_of(preparation, place);
	struct vote *vote = preparation->vote;
	char name[DISK_NAME_SIZE];
	uint64_t sectors = find_room(preparation, source, name);

	if (!sectors && needs.is_log)
		return vote_refuse(vote,
				   "the log device is absent: bring it back or replace it first");
	if (!sectors)
		return place >= redefinition->shape.count - redefinition->shape.spares ||
		       vote_refuse(vote, "leg %d is absent: bring it back or replace it first",
				   source + 1);
	if (needs.is_log)
		return new_disk_fits(name, sectors, 0, &needs, vote->reason, sizeof(vote->reason));
	needs.size_sectors += strtoull(mirror->configured.legs[source].offset, NULL, 10);
	return sectors >= needs.size_sectors ||
	       vote_refuse(vote,
			   "leg %d, %s, has room for %" PRIu64 " sectors, and needs %" PRIu64
			   ": enlarge the disk, and rescan it",
			   source + 1, name, sectors, needs.size_sectors);
}

static bool has_missed_writes(const struct legs_mirror *mirror, uint8_t place)
{
	char letters[MIRROR_LETTERS_SIZE];
	struct dm_table status;

	if (dm_table_status(mirror->name, &status) ||
	    !mirror_line_letters(status.parameters, letters))
		return false;
	for (size_t i = 0; i < mirror->live.leg_count && letters[i]; i++)
		if (mirror->place_of_leg[i] == place &&
		    strchr(MIRROR_LETTERS_OF_WRITES, letters[i]))
			return true;
	return false;
}

/* With "replace-legs = off" the daemon does not watch the legs, and so does not know whether that one works. */
static bool check_first_leg(const struct preparation *preparation)
{
	const struct legs_mirror *mirror = &preparation->mirror;
	const struct redefinition *redefinition = &preparation->text.redefinition;
	uint8_t place = redefinition->sources[0];
	struct legs_probe probe = {.length_sectors = mirror->table.length_sectors};
	struct legs_finding finding;

	if (mirror->is_split || place == DISK_IS_NEW ||
	    redefinition->shape.devices_id == redefinition->base_id || redefinition->has_labels)
		return true;
	memcpy(probe.device, mirror->disks.numbers[place], sizeof(probe.device));
	probe.offset_sectors = strtoull(mirror->configured.legs[place].offset, NULL, 10);
	legs_probe_all(&probe, 1, &finding);
	return (finding.works && !has_missed_writes(mirror, place)) ||
	       vote_refuse(preparation->vote,
			   "the leg that would be copied to the others has failed there");
}

static bool check_disks(struct preparation *preparation)
{
	const struct redefinition *redefinition = &preparation->text.redefinition;
	const struct legs_mirror *mirror = &preparation->mirror;
	bool grows = redefinition->shape.size_sectors > mirror->table.length_sectors;

	if (redefinition->shape.size_sectors < mirror->table.length_sectors)
		return vote_refuse(preparation->vote,
				   "the mirror has %" PRIu64
				   " sectors there: give it the same size on all nodes first",
				   mirror->table.length_sectors);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if (!(mirror_shape_places(&redefinition->shape) & (1U << place)))
			continue;
		if (redefinition->sources[place] == DISK_IS_NEW) {
			if (!check_new_disk(preparation, place))
				return false;
		} else if (!(mirror_shape_places(&mirror->disks.list.shape) &
			     (1U << redefinition->sources[place]))) {
			return vote_refuse(preparation->vote, "its table has fewer disks: give it "
							      "the same spares on all nodes first");
		} else if (grows && !check_growth(preparation, place)) {
			return false;
		}
	}
	return check_first_leg(preparation);
}

/* A device that somebody else has suspended or loaded is left alone, and the writes of all nodes would wait for that. */
static bool is_idle(const struct preparation *preparation)
{
	const char *name = preparation->mirror.names.user;
	int lock = device_lock_open(name);
	struct dm_state state;
	int error;

	if (lock < 0)
		return false;
	error = dm_table_state(name, &state);
	close(lock);
	return !error && !state.suspended && !state.has_loaded;
}

static bool check_idle(const struct preparation *preparation)
{
	uint64_t until_ms = clock_now_ms() + IDLE_MS;

	while (!is_idle(preparation)) {
		if (clock_now_ms() >= until_ms)
			return vote_refuse(preparation->vote,
					   "the mirror is suspended or locked there, or has a "
					   "table loaded: see 'dmsetup info'");
		clock_pause_ms(POLL_MS);
	}
	return true;
}

/* --- the tasks --- */

/* A mirror that is described from its record needs nothing but the next record. */
static bool stage_table(const struct preparation *preparation)
{
	int error = preparation->mirror.is_from_record
			    ? 0
			    : stage_next_table(preparation->request->serial, &preparation->mirror,
					       &preparation->text, &preparation->found);

	*preparation->request->has_staged_table = !preparation->mirror.is_from_record;
	return !error ||
	       vote_refuse(preparation->vote, "the new table cannot be made: %s", strerror(-error));
}

/*
 * A node that has never saved anything of the mirror has no former disks to go back to: its administrator names them at each
 * start. It can use the next table as long as that keeps the first leg and a log device (leg_saves_suffice()).
 */
static bool needs_no_save(const struct preparation *preparation)
{
	const struct legs_mirror *mirror = &preparation->mirror;
	const char *uuid = preparation->request->uuid;

	return mirror->kind != MIRROR_LABELLED && !legs_file_exists(SAVED_LEGS, uuid) &&
	       !legs_file_exists(SAVED_DISK_SET, uuid) &&
	       preparation->text.redefinition.sources[0] == 0 && mirror->place_of_leg[0] == 0 &&
	       (mirror_line_log_device(&mirror->live) || !mirror->disks.list.shape.has_log);
}

/* The next daemon would otherwise go back to the former disks. */
static bool check_can_save(const struct preparation *preparation)
{
	const struct redefinition *redefinition = &preparation->text.redefinition;

	return redefinition->shape.devices_id == redefinition->base_id || legs_file_works() ||
	       needs_no_save(preparation) ||
	       vote_refuse(preparation->vote,
			   "it cannot save the new disks: %s is full or read-only",
			   saved_files_directory(false));
}

static bool prepare(const struct prepare_request *request, struct vote *vote, bool only_checks)
{
	struct preparation preparation = {
		.request = request, .vote = vote, .only_checks = only_checks};
	struct legs_request search = {.uuid = request->uuid, .record = *request->record};
	int error;

	if (!redefine_text_decode(request->json, &preparation.text))
		return vote_refuse(vote, "its clogd cannot read the request");
	search.configured_id = preparation.text.redefinition.base_id;
	/* Only a growth keeps the number. */
	if (preparation.text.redefinition.shape.devices_id == search.configured_id &&
	    !name_claim_check(PROCESS_RUN_DIR, request->uuid, preparation.text.claim))
		return vote_refuse(vote, REDEFINE_IS_CLAIMED " there");
	error = find_mirror(&search, &preparation.mirror);
	if (error == DEVICE_GONE)
		return only_checks || vote_refuse(vote, "the mirror has been stopped there");
	if (error)
		return vote_refuse(vote, "the mirror's table cannot be read: %s", strerror(-error));
	return check_can_save(&preparation) && check_disks(&preparation) &&
	       (only_checks || (check_idle(&preparation) && stage_table(&preparation)));
}

bool prepare_redefine(const struct prepare_request *request, struct vote *vote)
{
	return prepare(request, vote, false);
}

bool prepare_check_disks(const struct prepare_request *request, struct vote *vote)
{
	return prepare(request, vote, true);
}

bool prepare_await_table(const struct prepare_request *request, struct vote *vote)
{
	(void)vote;
	while (change_note_exists(request->uuid))
		clock_pause_ms(POLL_MS);
	members_detach_former(request->record);
	return true;
}

bool prepare_release_disks(const struct prepare_request *request, struct vote *vote)
{
	struct redefine_text text;
	const struct disk_set *set = &request->record->disks;

	if (!redefine_text_decode(request->json, &text))
		return vote_refuse(vote, "its clogd cannot read the request");
	for (uint8_t place = 0; set->shape.devices_id && place < DISK_PLACES; place++)
		if (label_is_id(text.labels[place]) &&
		    disk_set_place_of(set, text.labels[place]) < 0)
			(void)label_member_detach(text.labels[place]);
	return true;
}
