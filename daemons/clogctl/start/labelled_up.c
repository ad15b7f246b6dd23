/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An attempt reads the labels, hands the newest record to the daemon, and asks it which legs are in use. The daemon may know
 * better than the labels, from other nodes. Whatever is in the way may pass, so attempts are repeated for a while.
 */
#include "daemons/clogctl/start/labelled_up.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/state/stack/stack.h"
#include "common/memory.h"
#include "common/planted.h"
#include "common/text_append.h"
#include "daemons/clogctl/disks/disk_probe.h"
#include "daemons/clogctl/start/labelled_device.h"
#include "daemons/clogctl/start/start_ask.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/disk_placeholder.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"

#define AGAIN_MS  300
#define ATTACH_MS 50

enum outcome {
	UP_GO_ON, /* with the next step of this attempt */
	UP_AGAIN,
	UP_DONE,
	UP_FAILED,
};

/* What lasts from one attempt to the next. */
struct start {
	const char *word;
	enum outcome outcome;
	uint64_t begun_ms;
	bool has_accepted_clones, has_forced;
	/* Once is enough. Each time takes blocks of the ring, on which a stalled write may still land. */
	bool has_advanced;
	bool has_named_suspects;
};

/* Why a disk cannot be used. */
enum flaw {
	FLAW_NONE,
	FLAW_ABSENT,
	FLAW_CLONE,
	FLAW_ROLLED_BACK,
	FLAW_OVERWRITTEN,
	FLAW_LOG_ERASED,
	FLAW_TOO_SMALL,
};

struct attempt {
	const struct labelled_up *up;
	const struct labelled_list *list;
	const struct labelled_mirror *mirror;
	struct start *start;
	uint64_t waited_ms; /* since the command began */
	struct label_reading *reading;
	struct label_record record; /* the newest one, then with the daemon's disks and legs */
	struct start_answer answer;
	struct {
		enum flaw flaw;
		char number[DISK_NUMBER_SIZE];
		const struct label_disk *disk; /* NULL: it is absent, or has no label */
	} places[DISK_PLACES];
	char reason[LABELLED_REASON_SIZE];
};

static enum outcome __attribute__((format(printf, 2, 3)))
refuse(struct attempt *attempt, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(attempt->reason, sizeof(attempt->reason), format, values);
	va_end(values);
	return UP_FAILED;
}

/* Disks appear late at boot, and a path before its multipath device. */
static bool is_patient(const struct attempt *attempt)
{
	return attempt->waited_ms < START_PATIENCE_MS && !attempt->up->is_dry_run;
}

static bool is_overdue(const struct attempt *attempt)
{
	return clock_now_ms() - attempt->start->begun_ms >= START_LIMIT_MS;
}

static void __attribute__((format(printf, 2, 3)))
warn(const struct attempt *attempt, const char *format, ...)
{
	char text[LABELLED_REASON_SIZE];
	va_list values;

	va_start(values, format);
	(void)vsnprintf(text, sizeof(text), format, values);
	va_end(values);
	(void)command_fail_to(attempt->up->command, "warning: %s: %s", attempt->mirror->name, text);
}

/* --- the disks --- */

static const struct label_disk *find_any(const struct label_reading *reading, const char *id)
{
	for (size_t i = 0; i < reading->count; i++)
		if (label_disk_is(&reading->disks[i], id))
			return &reading->disks[i];
	return NULL;
}

static void look_at_labelled(struct attempt *attempt, uint8_t place)
{
	const struct label_record *record = &attempt->record;
	const struct label_disk *disk = find_any(attempt->reading, record->members[place].id);
	enum flaw flaw = FLAW_NONE;

	if (!disk)
		return;
	if (label_disk_is_clone(disk))
		flaw = FLAW_CLONE;
	else if (label_judge(record, &disk->label) == LABEL_OVERWRITTEN)
		flaw = FLAW_OVERWRITTEN;
	else if (label_judge(record, &disk->label) == LABEL_ROLLED_BACK)
		flaw = FLAW_ROLLED_BACK;
	else if (label_room_sectors(&disk->label.header, disk->sectors,
				    record->region_size_sectors) < record->shape.size_sectors)
		flaw = FLAW_TOO_SMALL;
	attempt->places[place].flaw = flaw;
	attempt->places[place].disk = flaw == FLAW_CLONE ? NULL : disk;
	memcpy(attempt->places[place].number, disk->number, DISK_NUMBER_SIZE);
}

static void look_at_unlabelled(struct attempt *attempt, uint16_t places)
{
	struct disk_devices disks = {.list = {.shape = attempt->record.shape, .absent = places}};
	enum disk_source sources[DISK_PLACES];
	struct disk_set set;
	uint32_t node = 0;

	/* The daemon's set has the identities that all nodes see. */
	if (!disk_set_file_load(attempt->record.uuid, &set, &node) ||
	    set.shape.devices_id != attempt->record.shape.devices_id) {
		disk_set_free(&set);
		label_record_get_set(&attempt->record, &set);
	}
	disk_scan_choose(&DISK_ROOTS, &set, node, &disks, sources);
	disk_set_free(&set);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct label_disk disk;

		if (!(places & PLACE_BIT(place)) || sources[place] != DISK_FOUND)
			continue;
		memcpy(disk.number, disks.numbers[place], DISK_NUMBER_SIZE);
		label_disk_read(&disk, 1, LABEL_DISK_PATIENT_MS);
		/* With a label that was written for it, it has been given to another mirror since. */
		if (disk.error || disk.label.kind != LABEL_NONE)
			continue;
		memcpy(attempt->places[place].number, disk.number, DISK_NUMBER_SIZE);
		attempt->places[place].flaw =
			place != LEGS_LOG_PLACE && disk.sectors < attempt->record.shape.size_sectors
				? FLAW_TOO_SMALL
				: FLAW_NONE;
	}
}

static void look_at_disks(struct attempt *attempt)
{
	const struct label_record *record = &attempt->record;
	uint16_t unlabelled = 0;

	memset(attempt->places, 0, sizeof(attempt->places));
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		if (!(mirror_shape_places(&record->shape) & PLACE_BIT(place)))
			continue;
		attempt->places[place].flaw = FLAW_ABSENT;
		if (label_is_id(record->members[place].id))
			look_at_labelled(attempt, place);
		else
			unlabelled |= PLACE_BIT(place);
	}
	for (uint8_t place = 0; place < record->shape.count; place++)
		if (label_is_log_of(record->members[LEGS_LOG_PLACE].id, record->members[place].id))
			attempt->places[LEGS_LOG_PLACE] = attempt->places[place];
	if (unlabelled)
		look_at_unlabelled(attempt, unlabelled);
}

static uint16_t places_with(const struct attempt *attempt, enum flaw flaw)
{
	uint16_t places = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (attempt->places[place].flaw == flaw)
			places |= PLACE_BIT(place);
	return places & mirror_shape_places(&attempt->record.shape);
}

static uint16_t flawed_places(const struct attempt *attempt)
{
	return mirror_shape_places(&attempt->record.shape) & ~places_with(attempt, FLAW_NONE);
}

static struct disk_text describe_disk(const struct attempt *attempt, uint8_t place)
{
	const char *number = attempt->places[place].number;

	return *number ? disk_name_text(labelled_disk_name(number).text, "", "")
		       : labelled_absent_name(&attempt->record, place);
}

/* Appends a clause for each of these places that has a flaw. A log area shares that of its leg. */
static void describe_flaws(const struct attempt *attempt, uint16_t places, char *text, size_t size)
{
	static const char *const flaws[] = {
		[FLAW_ABSENT] = "is absent or cannot be read",
		[FLAW_CLONE] = "is a clone of the disk that was labelled",
		[FLAW_ROLLED_BACK] = "was rolled back to an earlier state",
		[FLAW_OVERWRITTEN] = "has been written to by another program",
		[FLAW_LOG_ERASED] = "has lost its log, and so may have lost data",
		[FLAW_TOO_SMALL] = "is smaller than the mirror, and may need a rescan",
	};

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = attempt->record.members[place].id;
		struct labelled_name disk;

		if (!(places & flawed_places(attempt) & PLACE_BIT(place)) ||
		    (place == LEGS_LOG_PLACE && label_is_id(id)))
			continue;
		text_append(text, size, "%s", *text ? "; " : "");
		if (place == LEGS_LOG_PLACE)
			text_append(text, size, "the log device");
		else
			text_append(text, size, "leg %d", place + 1);
		if (attempt->places[place].flaw == FLAW_ABSENT &&
		    labelled_has_lost_label(&attempt->record, place, &disk)) {
			text_append(text, size, " (%s) has lost its label, see 'clogctl examine'",
				    disk.text);
			continue;
		}
		text_append(text, size, " (%s) %s", describe_disk(attempt, place).text,
			    flaws[attempt->places[place].flaw]);
		if (attempt->places[place].disk && *attempt->places[place].disk->signature)
			text_append(text, size, " (%s)", attempt->places[place].disk->signature);
	}
}

/* --- force --- */

static enum outcome accept_clones(struct attempt *attempt)
{
	attempt->start->has_accepted_clones = true;
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		const struct label_disk *disk =
			find_any(attempt->reading, attempt->record.members[place].id);
		struct label_header header;
		int error;

		if (attempt->places[place].flaw != FLAW_CLONE || !disk)
			continue;
		header = disk->label.header;
		memcpy(header.hardware_id, disk->hardware_id, DISK_ID_SIZE);
		error = label_disk_write_header(disk->number, &header);
		if (error)
			return refuse(attempt, "cannot change the label of %s: %s",
				      labelled_disk_name(disk->number).text,
				      label_disk_error_text(error));
		warn(attempt, "the clone %s is leg %d from now on",
		     labelled_disk_name(disk->number).text, place + 1);
	}
	return UP_AGAIN;
}

/* Returns the legs that a forced start would use, and names them. */
static uint16_t plan_force(const struct attempt *attempt, struct label_record *forced, char *names,
			   size_t size)
{
	uint16_t unlabelled = 0;
	uint16_t legs;

	*forced = attempt->record;
	for (uint8_t place = 0; place < forced->shape.count; place++)
		if (attempt->places[place].flaw == FLAW_NONE && !attempt->places[place].disk)
			unlabelled |= PLACE_BIT(place);
	legs = label_force(forced, &attempt->reading->group, unlabelled);
	*names = '\0';
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (legs & PLACE_BIT(place))
			text_append(names, size, "%s%s", *names ? " and " : "",
				    labelled_disk_name(attempt->places[place].number).text);
	return legs;
}

/* A disk that is here, but whose label is damaged or was overwritten; NULL: there is none. A complete leg is best. */
static const struct label_disk *find_damaged(const struct attempt *attempt)
{
	struct legs_layout layout = label_record_layout(&attempt->record);
	uint16_t places = places_with(attempt, FLAW_OVERWRITTEN) & legs_places_complete(&layout);
	size_t count;
	const struct label_disk *disks =
		label_scan_of_mirror(&attempt->list->scan, attempt->mirror->uuid, &count);

	if (places)
		return attempt->places[__builtin_ctz(places)].disk;
	for (size_t i = 0; i < count; i++)
		if (disks[i].label.kind == LABEL_DAMAGED)
			return &disks[i];
	return NULL;
}

/* If no complete leg is fit to start from, one whose label is damaged or gone may still have the data. */
static void advise_repair(struct attempt *attempt)
{
	struct legs_layout layout = label_record_layout(&attempt->record);
	uint16_t complete = legs_places_complete(&layout);
	const struct label_disk *disk = find_damaged(attempt);
	const size_t size = sizeof(attempt->reason);

	if (complete & ~flawed_places(attempt))
		return;
	if (disk && disk->label.kind == LABEL_VALID)
		text_append(
			attempt->reason, size,
			"; check its data ('clogctl examine' shows how), and if that is intact, "
			"run 'clogctl repair --keep-data %s'",
			labelled_disk_name(disk->number).text);
	else if (disk)
		text_append(attempt->reason, size,
			    "; %s has a damaged label of this mirror: see 'clogctl repair --help'",
			    labelled_disk_name(disk->number).text);
	else if (complete & places_with(attempt, FLAW_ABSENT))
		text_append(attempt->reason, size,
			    "; if the disk is here but has lost its label, see 'clogctl repair "
			    "--help'");
}

/* For a refusal that an administrator may overrule. Its reason is in `attempt` already. */
static enum outcome refuse_or_force(struct attempt *attempt)
{
	const struct labelled_up *up = attempt->up;
	bool has_clones = places_with(attempt, FLAW_CLONE) && !attempt->start->has_accepted_clones;
	bool is_forced = up->force && !up->is_dry_run && !attempt->start->has_forced;
	struct label_record forced;
	char names[LABELLED_REASON_SIZE / 2];
	int error;

	if (attempt->answer.used_by_others)
		return UP_FAILED;
	if (has_clones && is_forced)
		return accept_clones(attempt);
	if (has_clones) {
		text_append(attempt->reason, sizeof(attempt->reason),
			    "; with 'clogctl up --force %s' the clone takes the place of the "
			    "original, whose later writes are lost",
			    attempt->mirror->name);
		return UP_FAILED;
	}
	advise_repair(attempt);
	if (!plan_force(attempt, &forced, names, sizeof(names)))
		return UP_FAILED;
	if (!is_forced) {
		text_append(attempt->reason, sizeof(attempt->reason),
			    "; 'clogctl up --force %s' starts from %s, and loses the writes that "
			    "only other legs have",
			    attempt->mirror->name, names);
		return UP_FAILED;
	}
	attempt->start->has_forced = true;
	error = label_update_write(attempt->reading, &forced, LABEL_DISK_PATIENT_MS);
	if (error)
		return refuse(attempt, "cannot write the label of %s: %s", names, strerror(-error));
	warn(attempt, "forced to start from %s; what only other legs have is lost", names);
	return UP_AGAIN;
}

/* --- the labels --- */

static enum outcome check_twins(struct attempt *attempt)
{
	for (uint8_t place = 0; place < attempt->record.shape.count; place++) {
		const struct label_disk *twin;
		const struct label_disk *disk =
			label_scan_find(&attempt->list->scan, attempt->mirror->uuid,
					attempt->record.members[place].id, &twin);
		bool is_clone = twin && label_disk_is_clone(twin) && !label_disk_is_clone(disk);
		bool is_path = twin && *twin->hardware_id &&
			       strcmp(twin->hardware_id, disk->hardware_id) == 0;

		if (!twin || (is_clone && attempt->up->ignores_clones))
			continue;
		if (is_path && is_patient(attempt))
			return UP_AGAIN;
		return refuse(attempt, "%s and %s both have the label of leg %d: %s",
			      labelled_disk_name(disk->number).text,
			      labelled_disk_name(twin->number).text, place + 1,
			      is_path    ? "they are paths to one disk, so set up multipath"
			      : is_clone ? "the second is a clone; disconnect it, erase its label "
					   "with 'clogctl wipe', or use --force to ignore it"
					 : "one is a clone; disconnect it, or erase its label with "
					   "'clogctl wipe'");
	}
	return UP_GO_ON;
}

static enum outcome check_divergence(struct attempt *attempt)
{
	uint16_t diverged =
		label_places(&attempt->record, &attempt->reading->group, LABEL_DIVERGED);
	struct label_record daemons = attempt->record;

	if (!diverged)
		return UP_GO_ON;
	/* A forced record has to win over the daemon's as well. */
	if (label_file_follow_daemon(&daemons) &&
	    daemons.entry.epoch > attempt->record.entry.epoch && attempt->record.entry.epoch)
		attempt->record.entry.epoch = daemons.entry.epoch;
	look_at_disks(attempt);
	(void)refuse(
		attempt,
		"its legs have diverged: %s was used without the others, and they without it. "
		"Compare them ('clogctl examine' shows how); to keep that disk, wipe the others",
		labelled_disk_name(attempt->places[__builtin_ctz(diverged)].number).text);
	return refuse_or_force(attempt);
}

static bool is_destroyed(const char *uuid)
{
	struct disk_set set;
	uint32_t node;
	bool is_gone = disk_set_file_load(uuid, &set, &node) &&
		       disk_set_place_of(&set, LABELLED_DESTROYED) >= 0;

	disk_set_free(&set);
	return is_gone;
}

static enum outcome read_labels(struct attempt *attempt)
{
	const struct labelled_up *up = attempt->up;
	struct label_record *record = &attempt->record;
	const char *uuid = attempt->mirror->uuid;

	attempt->reading = labelled_list_read(attempt->list, uuid);
	*record = attempt->reading->newest;
	/* Nothing but clones. */
	for (size_t i = 0; i < attempt->reading->count && !record->generation; i++)
		*record = attempt->reading->disks[i].label.record;
	if (!record->generation && find_damaged(attempt))
		return refuse(attempt, "its labels are damaged: see 'clogctl repair --help'");
	if (!record->generation)
		return is_patient(attempt) ? UP_AGAIN
					   : refuse(attempt, "its labels cannot be read");
	(void)start_ask(uuid, record->shape.devices_id, 0, false, &attempt->answer);
	/* The nodes that use the mirror have the last word, and clogd judges the disks that they do not use. */
	if (attempt->answer.used_by_others && label_file_follow_daemon(record)) {
		label_reading_keep_in_use(attempt->reading, record);
		if (attempt->reading->newest.generation)
			*record = attempt->reading->newest;
	}
	if (attempt->mirror->owner == LABEL_OWN || attempt->answer.used_by_others || up->force)
		return UP_GO_ON;
	labelled_describe_owner(attempt->mirror, attempt->reason, sizeof(attempt->reason));
	text_append(attempt->reason, sizeof(attempt->reason),
		    "; if it is not in use elsewhere, 'clogctl up --force %s' takes it over", uuid);
	return UP_FAILED;
}

/* The first start advances the generation. Before it, not even a leg without a label can have gone on alone. */
static bool was_never_started(const struct label_record *record)
{
	return label_has_option(record, LABELLED_UNFINISHED) &&
	       record->generation <= LABEL_UPDATE_GENERATIONS;
}

static enum outcome store_record(struct attempt *attempt, enum outcome outcome)
{
	int error = label_file_store(&attempt->record);

	return error ? refuse(attempt, "cannot write to /run/clogd: %s", strerror(-error))
		     : outcome;
}

/* Other nodes may have seen a later label on a disk. The next attempt reads it again, for it may have got that just now. */
static enum outcome check_generations(struct attempt *attempt)
{
	const struct label_group *group = &attempt->reading->group;
	uint16_t before = label_places(&attempt->record, group, LABEL_ROLLED_BACK);

	label_add_generations(&attempt->record, attempt->answer.generations);
	if (label_places(&attempt->record, group, LABEL_ROLLED_BACK) != before)
		return store_record(attempt, UP_AGAIN);
	look_at_disks(attempt);
	return UP_GO_ON;
}

/* Older daemons neither know "trust" nor need it. */
static bool tell_daemon_to_trust(const char *uuid)
{
	return labelled_tell_daemon("trust", uuid) || labelled_tell_daemon("prove", uuid);
}

static enum outcome tell_daemon(struct attempt *attempt)
{
	struct label_record *record = &attempt->record;
	bool is_proof =
		label_is_proof(record, &attempt->reading->group) || was_never_started(record);

	if (store_record(attempt, UP_GO_ON) != UP_GO_ON)
		return UP_FAILED;
	if (!(attempt->start->has_forced
		      ? tell_daemon_to_trust(record->uuid)
		      : labelled_tell_daemon(is_proof ? "prove" : "learn", record->uuid)))
		return refuse(attempt, "clogd does not take its label: it may be an older version");
	if (is_destroyed(record->uuid)) {
		labelled_forget(record->uuid);
		return refuse(attempt, "it was destroyed: erase what is left with 'clogctl wipe'");
	}
	if (!label_file_follow_daemon(record))
		return is_overdue(attempt)
			       ? refuse(attempt, "clogd does not tell which disks it has")
			       : UP_AGAIN;
	(void)start_ask(record->uuid, record->shape.devices_id, 0, false, &attempt->answer);
	return UP_GO_ON;
}

/* --- whether it may start --- */

/* The daemon's refusals advise --force, which needs a leg to start from. */
static bool is_beyond_force(const struct attempt *attempt)
{
	struct label_record forced;
	char names[LABELLED_REASON_SIZE / 2];

	return attempt->answer.verdict == ANSWER_REFUSED && !attempt->answer.used_by_others &&
	       !places_with(attempt, FLAW_CLONE) &&
	       !plan_force(attempt, &forced, names, sizeof(names));
}

static enum outcome follow_answer(struct attempt *attempt)
{
	const struct start_answer *answer = &attempt->answer;

	if (answer->verdict == ANSWER_READY)
		return UP_GO_ON;
	if (answer->verdict == ANSWER_NONE)
		return refuse(attempt, "clogd does not answer");
	if (answer->verdict == ANSWER_WAITS ? !is_overdue(attempt) : is_patient(attempt))
		return UP_AGAIN;
	describe_flaws(attempt, answer->places_in_use, attempt->reason, sizeof(attempt->reason));
	text_append(attempt->reason, sizeof(attempt->reason), "%s%s", *attempt->reason ? "; " : "",
		    is_beyond_force(attempt) ? "no other leg has all data" : answer->reason);
	return answer->verdict == ANSWER_WAITS ? UP_FAILED : refuse_or_force(attempt);
}

/* The signature of the mirror's data on the leg in that place. False: it cannot be read. */
static bool read_signature(const struct attempt *attempt, uint8_t place,
			   struct disk_signature *signature)
{
	const struct label_disk *disk = attempt->places[place].disk;

	return disk_probe_signature(attempt->places[place].number,
				    disk ? disk->label.header.data_offset_bytes / 512 : 0,
				    attempt->record.shape.size_sectors, signature) == 0;
}

/*
 * A leg without a label shows that it was formatted only by differing from the others. Returns the places of those that differ from
 * `model`, which is a leg with a label if any is here.
 */
static uint16_t find_formatted(const struct attempt *attempt, uint8_t *model)
{
	struct legs_layout layout = label_record_layout(&attempt->record);
	uint16_t legs = legs_places_complete(&layout) & places_with(attempt, FLAW_NONE);
	uint16_t labelled =
		label_places(&attempt->record, &attempt->reading->group, LABEL_COMPLETE) & legs;
	struct disk_signature expected;
	struct disk_signature found;
	uint16_t formatted = 0;

	if (legs == labelled || __builtin_popcount(legs) < 2)
		return 0;
	*model = (uint8_t)__builtin_ctz(labelled ? labelled : legs);
	if (!read_signature(attempt, *model, &expected))
		return 0;
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if ((legs & ~labelled & ~PLACE_BIT(*model) & PLACE_BIT(place)) &&
		    read_signature(attempt, place, &found) &&
		    (strcmp(found.type, expected.type) != 0 ||
		     strcmp(found.uuid, expected.uuid) != 0))
			formatted |= PLACE_BIT(place);
	return formatted;
}

/*
 * Some damage shows only beside another complete leg, and while no node writes. A crash can look the same, but any complete leg is
 * a valid source then. Nothing shows once the leg is out of use, so the warning is given here.
 */
static enum outcome find_suspects(struct attempt *attempt)
{
	char text[LABELLED_REASON_SIZE] = "";
	uint16_t formatted;
	uint16_t erased;
	uint8_t model = 0;

	if (attempt->answer.used_by_others)
		return UP_GO_ON;
	formatted = find_formatted(attempt, &model);
	if (formatted && !attempt->places[model].disk && attempt->up->force)
		return UP_GO_ON;
	if (formatted && !attempt->places[model].disk)
		return refuse(
			attempt,
			"%s and %s have different signatures, so another program has formatted "
			"one of them: run 'clogctl up --force %s', and before you use the mirror "
			"'clogctl verify --copy-from DISK %s' with the intact disk",
			labelled_disk_name(attempt->places[model].number).text,
			labelled_disk_name(attempt->places[__builtin_ctz(formatted)].number).text,
			attempt->mirror->name, attempt->mirror->name);
	erased = label_find_erased_log(&attempt->record, &attempt->reading->group);
	if (erased)
		attempt->places[LEGS_LOG_PLACE].flaw = attempt->places[__builtin_ctz(erased)].flaw =
			FLAW_LOG_ERASED;
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (formatted & PLACE_BIT(place))
			attempt->places[place].flaw = FLAW_OVERWRITTEN;
	describe_flaws(attempt, formatted | erased, text, sizeof(text));
	if (*text && !attempt->start->has_named_suspects && !attempt->up->is_dry_run)
		warn(attempt, "%s; it goes out of use", text);
	attempt->start->has_named_suspects |= *text != '\0';
	return UP_GO_ON;
}

static enum outcome drop_lacking(struct attempt *attempt)
{
	uint16_t in_use = attempt->answer.places_in_use;
	uint16_t lacking = flawed_places(attempt) & in_use;
	uint16_t absent = places_with(attempt, FLAW_ABSENT);
	uint16_t lasting = places_with(attempt, FLAW_ROLLED_BACK) |
			   places_with(attempt, FLAW_OVERWRITTEN) |
			   places_with(attempt, FLAW_LOG_ERASED);
	struct legs_layout layout = label_record_layout(&attempt->record);

	if (!lacking)
		return UP_GO_ON;
	if ((lacking & ~lasting) && is_patient(attempt))
		return UP_AGAIN;
	describe_flaws(attempt, lacking, attempt->reason, sizeof(attempt->reason));
	/* This node would take another disk for that leg than the others. */
	if ((lacking & ~absent) && attempt->answer.used_by_others) {
		text_append(
			attempt->reason, sizeof(attempt->reason),
			", and other nodes use that leg: give this node the same disk, or take the "
			"leg out with 'clogctl leg %s fail %d'",
			attempt->mirror->name, __builtin_ctz(lacking & ~absent) + 1);
		return UP_FAILED;
	}
	if (!(legs_places_complete(&layout) & ~lacking)) {
		text_append(attempt->reason, sizeof(attempt->reason),
			    "; no other leg has all data%s",
			    lacking & ~lasting ? ": connect that disk" : "");
		return refuse_or_force(attempt);
	}
	if (attempt->up->is_dry_run)
		return UP_GO_ON;
	*attempt->reason = '\0';
	(void)start_ask(attempt->record.uuid, attempt->record.shape.devices_id,
			flawed_places(attempt), false, &attempt->answer);
	return attempt->answer.verdict == ANSWER_READY ? UP_AGAIN : follow_answer(attempt);
}

/* --- the devices --- */

static enum outcome map_disks(struct attempt *attempt, char devices[DISK_PLACES][DISK_NUMBER_SIZE],
			      struct table_request *request)
{
	const struct label_record *record = &attempt->record;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = record->members[place].id;
		enum flaw flaw = attempt->places[place].flaw;
		int error = 0;

		if (!(mirror_shape_places(&record->shape) & PLACE_BIT(place)))
			continue;
		/* clogd finds a disk that is left out here when that can be used. */
		if (label_is_id(id))
			error = label_member_map(record->name, id,
						 flaw == FLAW_TOO_SMALL || flaw == FLAW_OVERWRITTEN
							 ? NULL
							 : attempt->places[place].disk,
						 devices[place]);
		else if (flaw != FLAW_NONE)
			error = disk_placeholder(place, devices[place]);
		else
			memcpy(devices[place], attempt->places[place].number, DISK_NUMBER_SIZE);
		if (error)
			return refuse(attempt, "cannot use %s: %s",
				      labelled_disk_name(attempt->places[place].number).text,
				      error == -EBUSY ? "something else on this node has it open"
						      : strerror(-error));
		labelled_device_put(request, place, devices[place]);
	}
	return UP_GO_ON;
}

static int update_labels(const struct attempt *attempt, uint32_t layout_id)
{
	const struct labelled_up *up = attempt->up;
	const struct label_update update = {
		.layout_id = layout_id,
		.advances = layout_id && !attempt->answer.used_by_others &&
			    !attempt->start->has_advanced,
		.options = up->options,
		.cluster = &up->node.cluster,
		.timeout_ms = LABEL_DISK_PATIENT_MS,
	};
	int error = label_update(attempt->mirror->uuid, &update);

	attempt->start->has_advanced |= update.advances && !error;
	(void)labelled_tell_daemon("keep", attempt->mirror->uuid);
	return error;
}

/* A daemon that has started during a change of legs may need nodes that are away before it loads the next table. */
static void force_change(struct attempt *attempt)
{
	attempt->start->has_forced = tell_daemon_to_trust(attempt->mirror->uuid);
	if (attempt->start->has_forced)
		warn(attempt, "forced to go on without the absent nodes; what they wrote only to "
			      "other legs is lost");
}

/* A table that clogd has to change first is attached only afterwards. */
static enum outcome await_attached(struct attempt *attempt)
{
	uint64_t until_ms = clock_now_ms() + START_LIMIT_MS;

	for (;;) {
		(void)start_ask(attempt->mirror->uuid, attempt->record.shape.devices_id, 0, false,
				&attempt->answer);
		if (attempt->answer.used_here)
			return UP_DONE;
		if (attempt->answer.verdict == ANSWER_REFUSED && attempt->up->force &&
		    !attempt->start->has_forced)
			force_change(attempt);
		if (clock_now_ms() >= until_ms)
			return refuse(attempt,
				      "its device exists, but writes wait: see 'clogctl status %s'",
				      attempt->mirror->name);
		clock_pause_ms(ATTACH_MS);
	}
}

/* The table names all disks in their usual order. If the legs in use are others, clogd is about to replace it. */
static size_t count_readable_legs(const struct attempt *attempt)
{
	const struct legs_entry *entry = &attempt->record.entry;

	if (PLANTED(READ_ANY_LEG))
		return entry->layout.count ? entry->layout.count : 1;
	return legs_is_as_configured(entry) && legs_entry_was_used(entry) &&
			       !attempt->answer.first_leg
		       ? stack_readable_legs(entry)
		       : 1;
}

static enum outcome create_devices(struct attempt *attempt)
{
	char devices[DISK_PLACES][DISK_NUMBER_SIZE];
	struct table_request request;
	char line[TABLE_LINE_SIZE];
	int error;

	labelled_device_describe(&attempt->record, &request);
	if (attempt->up->is_nosync && !attempt->record.entry.epoch &&
	    !attempt->answer.used_by_others)
		request.sync = LOG_SYNC_NONE;
	if (map_disks(attempt, devices, &request) != UP_GO_ON)
		return UP_FAILED;
	table_line_put_first(&request, attempt->answer.first_leg);
	if (table_line(&request, line, sizeof(line), attempt->reason, sizeof(attempt->reason)))
		return UP_FAILED;
	error = update_labels(attempt, label_record_layout(&attempt->record).devices_id);
	if (error)
		(void)refuse(attempt, "cannot write its labels: %s", label_disk_error_text(error));
	else if ((error = labelled_device_create(attempt->mirror->name, line,
						 count_readable_legs(attempt))))
		(void)refuse(attempt, "the kernel or clogd refuses its table (%s): see their logs",
			     strerror(-error));
	if (error == -ENOPKG)
		return refuse(attempt,
			      "the kernel lacks the module dm-mirror or dm-delay: install "
			      "the kernel's modules, and run 'modprobe -a dm-mirror dm-delay'");
	/* Another node may have changed the legs meanwhile. */
	if (error)
		return is_patient(attempt) ? UP_AGAIN : UP_FAILED;
	return UP_DONE;
}

static enum outcome start_mirror(struct attempt *attempt)
{
	char flaws[LABELLED_REASON_SIZE] = "";
	enum outcome outcome;

	/* Beside other nodes, only the labels of the disks in use were read. */
	describe_flaws(attempt,
		       attempt->answer.used_by_others ? attempt->answer.places_in_use : UINT16_MAX,
		       flaws, sizeof(flaws));
	if (attempt->up->is_dry_run) {
		printf("%s would start%s%s\n", attempt->mirror->name, *flaws ? " although " : "",
		       flaws);
		return UP_DONE;
	}
	outcome = create_devices(attempt);
	if (outcome != UP_DONE) {
		(void)labelled_device_release_disks(attempt->mirror->name);
		return outcome;
	}
	outcome = await_attached(attempt);
	if (outcome == UP_DONE && *flaws)
		warn(attempt, "it starts although %s", flaws);
	return outcome;
}

static enum outcome take_steps(struct attempt *attempt)
{
	static enum outcome (*const steps[])(struct attempt * attempt) = {
		read_labels,   check_twins,   check_divergence, tell_daemon,  check_generations,
		follow_answer, find_suspects, drop_lacking,     start_mirror,
	};
	enum outcome outcome = UP_GO_ON;

	for (size_t i = 0; outcome == UP_GO_ON; i++)
		outcome = steps[i](attempt);
	return outcome;
}

static enum outcome confirm_running(struct attempt *attempt)
{
	const struct labelled_up *up = attempt->up;

	if (up->is_dry_run) {
		printf("%s is up already\n", attempt->mirror->name);
		return UP_DONE;
	}
	if (!label_file_load(attempt->mirror->uuid, &attempt->record))
		return refuse(attempt, "its device was not made by 'clogctl up'");
	/* Another node may have noted in the labels that the creation is finished. */
	if (label_options_apply(&up->options, &attempt->record) ||
	    label_has_option(&attempt->record, LABELLED_UNFINISHED))
		(void)update_labels(attempt, 0);
	return await_attached(attempt);
}

static enum outcome try_mirror(struct attempt *attempt)
{
	int lock = labelled_device_lock(attempt->mirror->name);
	int error = lock < 0 ? lock : labelled_device_find(attempt->mirror);
	enum outcome outcome;

	if (error == -ENXIO)
		outcome = take_steps(attempt);
	else if (error == -EEXIST)
		outcome = refuse(attempt, "another device has that name");
	else if (error)
		outcome = refuse(attempt, "%s",
				 error == -EBUSY ? "another command starts or stops it"
						 : strerror(-error));
	else
		outcome = confirm_running(attempt);
	if (outcome == UP_DONE && !attempt->up->is_dry_run)
		label_file_set_down(attempt->mirror->uuid, false);
	if (lock >= 0)
		close(lock);
	return outcome;
}

static void try_once(const struct labelled_up *up, const struct labelled_list *list,
		     uint64_t waited_ms, struct start *start)
{
	struct attempt attempt = {.up = up, .list = list, .start = start, .waited_ms = waited_ms};

	if (!start->begun_ms)
		start->begun_ms = clock_now_ms();
	attempt.mirror = labelled_list_find(list, start->word, attempt.reason);
	if (attempt.mirror)
		start->outcome = try_mirror(&attempt);
	else
		start->outcome = is_patient(&attempt) ? UP_AGAIN : UP_FAILED;
	if (start->outcome == UP_FAILED)
		(void)command_fail_to(up->command, "%s: %s",
				      attempt.mirror ? attempt.mirror->name : start->word,
				      attempt.reason);
	free(attempt.reading);
}

int labelled_up(const struct labelled_up *up, struct labelled_list *list, const char *const *words,
		size_t count)
{
	struct start *starts = memory_new(count + 1, sizeof(*starts));
	uint64_t begun_ms = clock_now_ms();
	bool has_said = !isatty(STDERR_FILENO);
	int status = CTL_FINE;

	for (size_t i = 0; i < count; i++)
		starts[i] = (struct start){.word = words[i], .outcome = UP_AGAIN};
	for (uint64_t waited_ms = 0;;) {
		const struct start *waiting = NULL;

		for (struct start *start = starts; start < starts + count; start++) {
			if (start->outcome == UP_AGAIN)
				try_once(up, list, waited_ms, start);
			if (start->outcome == UP_AGAIN)
				waiting = start;
			if (start->outcome == UP_FAILED)
				status = CTL_ATTENTION;
		}
		if (!waiting)
			break;
		if (!has_said)
			fprintf(stderr, "Waiting for the disks of %s, or for other nodes\n",
				waiting->word);
		has_said = true;
		clock_pause_ms(AGAIN_MS);
		waited_ms = clock_now_ms() - begun_ms;
		labelled_list_free(list);
		labelled_list_take(list);
		labelled_list_judge(list, &up->node.cluster);
	}
	free(starts);
	return status;
}
