/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An attempt reads the labels, hands the newest record to the daemon, and asks it which legs are in use. The daemon may know
 * better than the labels, from other nodes. Whatever is in the way may pass, so attempts are repeated for a while.
 */
#include "daemons/shared/start/labelled_up.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/label/label_convert.h"
#include "cluster/state/stack/stack.h"
#include "cluster/state/start/start_verdict.h"
#include "common/ctlproto.h"
#include "common/memory.h"
#include "common/planted.h"
#include "common/text_append.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disks/disk_claim.h"
#include "daemons/shared/disks/disk_placeholder.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/start/attempt_internal.h"
#include "daemons/shared/start/labelled_device.h"
#include "daemons/shared/start/labelled_expected.h"

#define AGAIN_MS  300
#define ATTACH_MS 50

/* Disks appear late at boot, and a path before its multipath device. */
static bool is_patient(const struct attempt *attempt)
{
	return attempt->waited_ms < START_PATIENCE_MS && !attempt->up->is_dry_run;
}

static bool is_overdue(const struct attempt *attempt)
{
	return clock_now_ms() - attempt->start->begun_ms >= START_LIMIT_MS;
}

/* The present activity has failed. That may pass, unlike a refusal. */
static enum outcome try_again(struct attempt *attempt, const char *why)
{
	(void)attempt_refuse(attempt, "cannot %s: %s", activity_text(), why);
	if (!is_patient(attempt))
		return UP_FAILED;
	if (!attempt->start->has_named_failure)
		attempt_warn(attempt, "%s; trying again", attempt->reason);
	attempt->start->has_named_failure = true;
	return UP_AGAIN;
}

/* --- the labels --- */

/*
 * Two devices with one label are in the way if they are paths to one disk, or if the mirror has no other disk here. Otherwise
 * their leg is left out. Sets `pair` to these devices.
 */
static enum start_twins find_twins(const struct attempt *attempt, const struct label_disk *pair[2])
{
	const struct label_scan *scan = &attempt->list->scan;
	size_t count;
	const struct label_disk *disks = label_scan_of_mirror(scan, attempt->mirror->uuid, &count);

	for (size_t i = 0; i < count; i++) {
		const char *id = disks[i].label.header.id;

		pair[0] = label_scan_find(scan, attempt->mirror->uuid, id, &pair[1]);
		if (pair[1] && !attempt->reading->count)
			return TWINS_ALIKE;
		if (pair[1] && label_disks_are_paths(pair[0], pair[1]) &&
		    !label_disk_is_clone(pair[0]) &&
		    label_record_place_of(&attempt->record, id) >= 0)
			return TWINS_PATHS;
	}
	return TWINS_NONE;
}

static enum outcome refuse_twins(struct attempt *attempt, enum start_twins twins,
				 const struct label_disk *const pair[2])
{
	assert(twins != TWINS_NONE);
	return attempt_refuse(
		attempt, "%s and %s both have the label of leg %d: %s",
		labelled_disk_name(pair[0]->number).text, labelled_disk_name(pair[1]->number).text,
		label_record_place_of(&attempt->record, pair[0]->label.header.id) + 1,
		twins == TWINS_PATHS ? "they are paths to one disk, so set up multipath"
				     : "nothing tells which is the clone; disconnect the clone, or "
				       "erase its label with 'clogctl wipe'");
}

static void name_clones(const struct attempt *attempt)
{
	const struct label_scan *scan = &attempt->list->scan;
	size_t count;
	const struct label_disk *disks = label_scan_of_mirror(scan, attempt->mirror->uuid, &count);

	for (size_t i = 0; i < count; i++) {
		const struct label_disk *original = label_scan_find_original(scan, &disks[i]);

		if (original)
			attempt_warn(attempt, "%s is a clone of %s, and is not used",
				     labelled_disk_name(disks[i].number).text,
				     labelled_disk_name(original->number).text);
	}
}

static enum outcome refuse_diverged(struct attempt *attempt, uint16_t diverged)
{
	struct label_record daemons = attempt->record;

	/* A forced record has to win over the daemon's as well. */
	if (label_file_follow_daemon(&daemons) &&
	    daemons.entry.epoch > attempt->record.entry.epoch && attempt->record.entry.epoch)
		attempt->record.entry.epoch = daemons.entry.epoch;
	attempt_look_at_disks(attempt);
	(void)attempt_refuse(
		attempt,
		"its legs have diverged: %s was used without the others, and they without it. "
		"Compare them ('clogctl examine' shows how); to keep that disk, wipe the others",
		labelled_disk_name(attempt->places[__builtin_ctz(diverged)].number).text);
	return attempt_refuse_or_force(attempt);
}

static enum outcome refuse_stranger(struct attempt *attempt)
{
	labelled_describe_owner(attempt->mirror, attempt->reason, sizeof(attempt->reason));
	text_append(attempt->reason, sizeof(attempt->reason),
		    "; if it is not in use elsewhere, 'clogctl up --force %s' takes it over",
		    attempt->mirror->uuid);
	return UP_FAILED;
}

static struct start_question begin_question(const struct attempt *attempt, enum start_stage stage)
{
	return (struct start_question){
		.stage = stage,
		.is_forced = attempt->up->force,
		.mirror = {.is_in_use = attempt->answer.used_by_others,
			   .places_in_use = attempt->answer.places_in_use},
		.seen.may_be_late = is_patient(attempt),
	};
}

static enum outcome check_labels(struct attempt *attempt)
{
	struct start_question question = begin_question(attempt, START_LABELS_READ);
	const struct label_disk *pair[2] = {NULL};

	question.seen.has_record = attempt->record.generation;
	question.seen.has_damaged_label = attempt_find_damaged(attempt);
	question.seen.is_own = attempt->mirror->owner == LABEL_OWN;
	question.seen.twins = find_twins(attempt, pair);
	question.seen.diverged =
		label_places(&attempt->record, &attempt->reading->group, LABEL_DIVERGED);
	switch (start_decide(&question)) {
	case START_RULE_NONE:
		return UP_GO_ON;
	case START_RULE_DISK_IS_LATE:
		return UP_AGAIN;
	case START_RULE_LABELS_DAMAGED:
		return attempt_refuse(attempt,
				      "its labels are damaged: see 'clogctl repair --help'");
	case START_RULE_NOT_OURS:
		return refuse_stranger(attempt);
	case START_RULE_TWINS:
		return refuse_twins(attempt, question.seen.twins, pair);
	case START_RULE_DIVERGED:
		return refuse_diverged(attempt, question.seen.diverged);
	default:
		return attempt_refuse(attempt, "its labels cannot be read");
	}
}

static enum outcome read_labels(struct attempt *attempt)
{
	struct label_record *record = &attempt->record;
	const char *uuid = attempt->mirror->uuid;
	size_t count;
	const struct label_disk *disks = label_scan_of_mirror(&attempt->list->scan, uuid, &count);

	attempt->reading = labelled_list_read(attempt->list, uuid);
	*record = attempt->reading->newest;
	/* Nothing but clones. */
	for (size_t i = 0; i < attempt->reading->count && !record->generation; i++)
		*record = attempt->reading->disks[i].label.record;
	/* Nothing but disks that cannot be told from their clones. The record only serves to say that. */
	for (size_t i = 0; i < count && !attempt->reading->count && !record->generation; i++)
		if (disks[i].label.kind == LABEL_VALID)
			*record = disks[i].label.record;
	if (!record->generation)
		return UP_GO_ON;
	(void)start_ask(uuid, record->shape.devices_id, 0, false, &attempt->answer);
	/* The nodes that use the mirror have the last word, and clogd judges the disks that they do not use. */
	if (attempt->answer.used_by_others && label_file_follow_daemon(record)) {
		label_reading_keep_in_use(attempt->reading, record);
		if (attempt->reading->newest.generation)
			*record = attempt->reading->newest;
	}
	return UP_GO_ON;
}

/* The first start advances the generation. Before it, not even a leg without a label can have gone on alone. */
static bool was_never_started(const struct label_record *record)
{
	return label_has_option(record, LABELLED_UNFINISHED) &&
	       record->generation <= LABEL_UPDATE_GENERATIONS;
}

static enum outcome store_record(struct attempt *attempt, enum outcome outcome)
{
	int error;

	activity_begin("write to " PROCESS_RUN_DIR);
	error = label_file_store(&attempt->record);
	return error ? try_again(attempt, strerror(-error)) : outcome;
}

/* Other nodes may have seen a later label on a disk. The next attempt reads it again, for it may have got that just now. */
static enum outcome check_generations(struct attempt *attempt)
{
	const struct label_group *group = &attempt->reading->group;
	uint16_t before = label_places(&attempt->record, group, LABEL_ROLLED_BACK);

	label_add_generations(&attempt->record, attempt->answer.generations);
	if (label_places(&attempt->record, group, LABEL_ROLLED_BACK) != before)
		return store_record(attempt, UP_AGAIN);
	attempt_look_at_disks(attempt);
	return UP_GO_ON;
}

static enum outcome tell_daemon(struct attempt *attempt)
{
	struct label_record *record = &attempt->record;
	bool is_proof =
		label_is_proof(record, &attempt->reading->group) || was_never_started(record);
	enum outcome outcome = store_record(attempt, UP_GO_ON);

	if (outcome != UP_GO_ON)
		return outcome;
	activity_begin("give clogd its label");
	if (!labelled_tell_daemon(attempt->start->has_forced ? "trust"
				  : is_proof                 ? "prove"
							     : "learn",
				  record->uuid))
		return try_again(attempt, "clogd does not take it, or has ended");
	if (labelled_is_destroyed(record->uuid)) {
		labelled_forget(record->uuid);
		return attempt_refuse(attempt,
				      "it was destroyed: erase what is left with 'clogctl wipe'");
	}
	if (!label_file_follow_daemon(record))
		return is_overdue(attempt)
			       ? attempt_refuse(attempt, "clogd does not tell which disks it has")
			       : UP_AGAIN;
	(void)start_ask(record->uuid, record->shape.devices_id, 0, false, &attempt->answer);
	return UP_GO_ON;
}

/* --- whether it may start --- */

static enum outcome follow_answer(struct attempt *attempt)
{
	const struct start_answer *answer = &attempt->answer;

	if (answer->verdict == ANSWER_READY)
		return UP_GO_ON;
	if (answer->verdict == ANSWER_NONE)
		return try_again(attempt, "clogd does not answer");
	if (answer->verdict == ANSWER_WAITS ? !is_overdue(attempt) : is_patient(attempt))
		return UP_AGAIN;
	attempt_describe_flaws(attempt, answer->places_in_use, attempt->reason,
			       sizeof(attempt->reason));
	text_append(attempt->reason, sizeof(attempt->reason), "%s%s", *attempt->reason ? "; " : "",
		    attempt_is_beyond_force(attempt) ? "no other leg has all data"
						     : answer->reason);
	return answer->verdict == ANSWER_WAITS ? UP_FAILED : attempt_refuse_or_force(attempt);
}

/* After the daemon has said that the record is the newest. The next attempt finds the converted one among this node's files. */
static enum outcome convert_record(struct attempt *attempt)
{
	if (!label_is_log_of_one_leg(attempt->record.members[LEGS_LOG_PLACE].id) ||
	    attempt->answer.used_by_others)
		return UP_GO_ON;
	if (is_overdue(attempt))
		return attempt_refuse(attempt, "clogd does not take its converted label");
	label_convert(&attempt->record, &attempt->reading->group);
	if (!attempt->up->is_dry_run)
		return store_record(attempt, UP_AGAIN);
	attempt_look_at_disks(attempt);
	return UP_GO_ON;
}

/*
 * Some damage shows only beside another complete leg, and while no node writes. A crash can look the same, but any complete leg is
 * a valid source then. Nothing shows once the leg is out of use, so the warning is given here.
 */
static void note_suspects(struct attempt *attempt, uint16_t formatted)
{
	uint16_t erased = label_find_erased_log(&attempt->record, &attempt->reading->group);
	char text[LABELLED_REASON_SIZE] = "";

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if ((formatted | erased) & PLACE_BIT(place))
			attempt->places[place].flaw =
				formatted & PLACE_BIT(place) ? FLAW_OVERWRITTEN : FLAW_LOG_ERASED;
	if (attempt->start->has_named_suspects || attempt->up->is_dry_run)
		return;
	attempt_describe_flaws(attempt, formatted | erased, text, sizeof(text));
	if (*text)
		attempt_warn(attempt, "%s; it goes out of use", text);
	attempt->start->has_named_suspects = *text;
}

static enum outcome refuse_formatted(struct attempt *attempt, uint8_t one, int other)
{
	return attempt_refuse(
		attempt,
		"%s and %s have different signatures, so another program has formatted "
		"one of them: run 'clogctl up --force %s', and before you use the mirror "
		"'clogctl verify --copy-from DISK %s' with the intact disk",
		labelled_disk_name(attempt->places[one].number).text,
		labelled_disk_name(attempt->places[other].number).text, attempt->mirror->name,
		attempt->mirror->name);
}

static enum outcome refuse_lacking(struct attempt *attempt, const struct start_question *question,
				   enum start_rule rule)
{
	uint16_t lacking = question->absent & question->mirror.places_in_use;

	attempt_describe_flaws(attempt, lacking, attempt->reason, sizeof(attempt->reason));
	if (rule == START_RULE_NO_COMPLETE_LEG) {
		text_append(attempt->reason, sizeof(attempt->reason),
			    "; no other leg has all data%s",
			    lacking & ~question->seen.spoilt ? ": connect that disk" : "");
		return attempt_refuse_or_force(attempt);
	}
	text_append(attempt->reason, sizeof(attempt->reason),
		    ", and other nodes use that leg: give this node the same disk, or take the "
		    "leg out with 'clogctl leg %s fail %d'",
		    attempt->mirror->name, __builtin_ctz(lacking & question->seen.present) + 1);
	return UP_FAILED;
}

static enum outcome drop_lacking(struct attempt *attempt)
{
	if (attempt->up->is_dry_run)
		return UP_GO_ON;
	(void)start_ask(attempt->record.uuid, attempt->record.shape.devices_id,
			attempt_flawed_places(attempt), false, &attempt->answer);
	return attempt->answer.verdict == ANSWER_READY ? UP_AGAIN : follow_answer(attempt);
}

static enum outcome check_disks(struct attempt *attempt)
{
	struct start_question question = begin_question(attempt, START_DISKS_SEEN);
	struct legs_layout layout = label_record_layout(&attempt->record);
	uint8_t model = 0;
	uint16_t formatted =
		attempt->answer.used_by_others ? 0 : attempt_find_formatted(attempt, &model);
	enum start_rule rule;

	question.seen.is_undecided = formatted && !attempt->places[model].disk;
	if (!attempt->answer.used_by_others && !question.seen.is_undecided)
		note_suspects(attempt, formatted);
	question.absent = attempt_flawed_places(attempt);
	/* A clone changes nothing: the node starts as if the leg were absent. */
	question.seen.present = (uint16_t) ~(attempt_places_with(attempt, FLAW_ABSENT) |
					     attempt_places_with(attempt, FLAW_CLONE) |
					     attempt_places_with(attempt, FLAW_TWINS));
	question.seen.spoilt = attempt_places_with(attempt, FLAW_ROLLED_BACK) |
			       attempt_places_with(attempt, FLAW_OVERWRITTEN) |
			       attempt_places_with(attempt, FLAW_LOG_ERASED);
	question.seen.complete = legs_places_complete(&layout);
	rule = start_decide(&question);
	switch (rule) {
	case START_RULE_NONE:
		return UP_GO_ON;
	case START_RULE_DISK_IS_LATE:
		return UP_AGAIN;
	case START_RULE_SIGNATURES_DIFFER:
		return refuse_formatted(attempt, model, __builtin_ctz(formatted));
	case START_RULE_DROP_ABSENT:
		return drop_lacking(attempt);
	default:
		return refuse_lacking(attempt, &question, rule);
	}
}

/*
 * A command that erases labels has made sure that no node uses the mirror. Its writes may wait in a path's queue for any time, and
 * would then take the legs from the running mirror.
 */
static enum outcome check_claims(struct attempt *attempt)
{
	for (uint8_t place = 0; place < LEGS_MAX && !attempt->answer.used_by_others; place++) {
		const struct label_disk *disk = attempt->places[place].disk;
		struct disk_claim claim;

		if (!disk || !(attempt->answer.places_in_use & PLACE_BIT(place)) ||
		    !disk_claim_find_eraser(disk->number, &claim))
			continue;
		if (!attempt->up->force)
			return attempt_refuse(
				attempt,
				"'clogctl %s' on %s has begun to erase the label of %s. If that "
				"command has ended, and the mirror is to stay, use --force",
				claim.command, claim.host, labelled_disk_name(disk->number).text);
		if (!attempt->up->is_dry_run)
			(void)disk_claim_void(disk->number, &claim);
	}
	return UP_GO_ON;
}

/* --- the devices --- */

static bool is_left_out(enum flaw flaw)
{
	return flaw == FLAW_OVERWRITTEN || flaw == FLAW_TOO_SMALL || flaw == FLAW_LARGE_SECTORS ||
	       flaw == FLAW_READ_ONLY;
}

static enum outcome map_disks(struct attempt *attempt, char devices[DISK_PLACES][DISK_NUMBER_SIZE])
{
	const struct label_record *record = &attempt->record;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		const char *id = record->members[place].id;
		enum flaw flaw = attempt->places[place].flaw;
		int error = 0;

		if (!(mirror_shape_places(&record->shape) & PLACE_BIT(place)))
			continue;
		activity_begin("use %s", labelled_disk_name(attempt->places[place].number).text);
		/* clogd finds a disk that is left out here when that can be used. */
		if (label_is_id(id))
			error = label_member_map(record->name, id,
						 is_left_out(flaw) ? NULL
								   : attempt->places[place].disk,
						 devices[place]);
		else if (flaw != FLAW_NONE)
			error = disk_placeholder(place, devices[place]);
		else
			memcpy(devices[place], attempt->places[place].number, DISK_NUMBER_SIZE);
		if (error == -EBUSY)
			return attempt_refuse(attempt,
					      "cannot %s: something else on this node has it open",
					      activity_text());
		if (error)
			return try_again(attempt, strerror(-error));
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
	int error;

	activity_begin("write its labels");
	error = label_update(attempt->mirror->uuid, &update);
	attempt->start->has_advanced |= update.advances && !error;
	(void)labelled_tell_daemon("keep", attempt->mirror->uuid);
	return error;
}

/* A daemon that has started during a change of legs may need nodes that are away before it loads the next table. */
static void force_change(struct attempt *attempt)
{
	attempt->start->has_forced = labelled_tell_daemon("trust", attempt->mirror->uuid);
	if (attempt->start->has_forced)
		attempt_warn(attempt,
			     "forced to go on without the absent nodes; what they wrote only to "
			     "other legs is lost");
}

/* A table that clogd has to change first is attached only afterwards. */
static enum outcome await_attached(struct attempt *attempt)
{
	uint64_t until_ms = clock_now_ms() + START_LIMIT_MS;

	activity_begin("have clogd accept its table");
	for (;;) {
		(void)start_ask(attempt->mirror->uuid, attempt->record.shape.devices_id, 0, false,
				&attempt->answer);
		if (attempt->answer.used_here)
			return UP_DONE;
		if (attempt->answer.verdict == ANSWER_REFUSED && attempt->up->force &&
		    !attempt->start->has_forced)
			force_change(attempt);
		if (clock_now_ms() >= until_ms)
			return attempt_refuse(
				attempt,
				"its device exists, but writes wait: see 'clogctl status %s'",
				attempt->mirror->name);
		clock_pause_ms(ATTACH_MS);
	}
}

/* The table names all disks in their usual order. If the legs in use are others, clogd is about to replace it. */
static uint8_t count_readable_legs(const struct attempt *attempt)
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
	struct labelled_start start = {
		.record = &attempt->record,
		.disks.list.shape = attempt->record.shape,
		.first_leg = attempt->answer.first_leg,
		.readable_legs = count_readable_legs(attempt),
		.is_nosync = attempt->up->is_nosync && !attempt->record.entry.epoch &&
			     !attempt->answer.used_by_others,
	};
	enum outcome outcome = map_disks(attempt, start.disks.numbers);
	int error;

	if (outcome != UP_GO_ON)
		return outcome;
	error = update_labels(attempt, label_record_layout(&attempt->record).devices_id);
	if (error)
		(void)attempt_refuse(attempt, "cannot write its labels: %s",
				     label_disk_error_text(error));
	else if ((error = labelled_device_create(attempt->mirror->name, &start)) == -EINVAL)
		(void)attempt_refuse(attempt,
				     "the kernel or clogd refuses its table (%s): see their logs",
				     strerror(-error));
	else if (error && error != -ENOPKG)
		(void)try_again(attempt, strerror(-error));
	if (error == -ENOPKG)
		return attempt_refuse(
			attempt, "the kernel lacks the module dm-mirror or dm-delay: install "
				 "the kernel's modules, and run 'modprobe -a dm-mirror dm-delay'");
	/* Another node may have changed the legs meanwhile. That is most likely just after all have stopped waiting for a disk. */
	if (error)
		return attempt->waited_ms < START_LIMIT_MS ? UP_AGAIN : UP_FAILED;
	return UP_DONE;
}

static enum outcome start_mirror(struct attempt *attempt)
{
	char flaws[LABELLED_REASON_SIZE] = "";
	enum outcome outcome;

	/* Beside other nodes, only the labels of the disks in use were read. */
	attempt_describe_flaws(attempt,
			       attempt->answer.used_by_others ? attempt->answer.places_in_use
							      : UINT16_MAX,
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
	if (outcome == UP_DONE)
		name_clones(attempt);
	if (outcome == UP_DONE && *flaws)
		attempt_warn(attempt, "it starts although %s", flaws);
	return outcome;
}

static enum outcome take_steps(struct attempt *attempt)
{
	static const struct {
		enum outcome (*take)(struct attempt *attempt);
		const char *activity;
	} steps[] = {
		{read_labels, "read its labels"},
		{check_labels, "check its labels"},
		{tell_daemon, "check its labels"},
		{check_generations, "check its labels"},
		{follow_answer, "ask clogd whether it may start"},
		{convert_record, "convert its labels"},
		{check_disks, "check its disks"},
		{check_claims, "check its disks"},
		{start_mirror, "check its disks"},
	};
	enum outcome outcome = UP_GO_ON;

	for (size_t i = 0; outcome == UP_GO_ON; i++) {
		activity_begin("%s", steps[i].activity);
		outcome = steps[i].take(attempt);
	}
	return outcome;
}

static enum outcome confirm_running(struct attempt *attempt)
{
	const struct labelled_device_name name = labelled_device_name(attempt->mirror->name);
	const struct labelled_up *up = attempt->up;

	if (strcmp(name.text, attempt->mirror->name) != 0)
		attempt_warn(attempt, "its device has been renamed to %s", name.text);
	if (up->is_dry_run) {
		printf("%s is up already\n", attempt->mirror->name);
		return UP_DONE;
	}
	if (!label_file_load(attempt->mirror->uuid, &attempt->record))
		return attempt_refuse(attempt, "its device was not made by 'clogctl up'");
	/* Another node may have noted in the labels that the creation is finished. */
	if (label_options_apply(&up->options, &attempt->record) ||
	    label_has_option(&attempt->record, LABELLED_UNFINISHED))
		(void)update_labels(attempt, 0);
	return await_attached(attempt);
}

/* `lock` as labelled_device_lock() has returned it. */
static enum outcome try_with_lock(struct attempt *attempt, int lock)
{
	int error = lock < 0 ? lock : labelled_device_find(attempt->mirror);
	enum outcome outcome;

	if (error == -ENXIO)
		outcome = take_steps(attempt);
	else if (error == -EEXIST)
		outcome = attempt_refuse(attempt, "another device has that name");
	else if (error)
		outcome = error == -EBUSY
				  ? attempt_refuse(attempt, "another command starts or stops it")
				  : try_again(attempt, strerror(-error));
	else
		outcome = confirm_running(attempt);
	/* The command that has the lock notes whether the mirror should run. */
	if (outcome != UP_AGAIN && !attempt->up->is_dry_run && lock != -EBUSY)
		labelled_expected_note_attempt(attempt->mirror,
					       outcome == UP_FAILED ? attempt->reason : NULL);
	return outcome;
}

/* udev runs "up --boot" for events of the disks, also for those of a stop. So the mirror may have been stopped since it was chosen. */
static enum outcome try_mirror(struct attempt *attempt)
{
	int lock = labelled_device_lock(attempt->mirror->name);
	enum outcome outcome = attempt->up->is_boot && label_file_is_down(attempt->mirror->uuid)
				       ? UP_DONE
				       : try_with_lock(attempt, lock);

	if (lock >= 0)
		labelled_device_unlock(lock);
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
		(void)reporter_fail(up->reporter, "%s: %s",
				    attempt.mirror ? attempt.mirror->name : start->word,
				    attempt.reason);
	free(attempt.reading);
}

int labelled_up_once(const struct labelled_up *up, const struct labelled_list *list,
		     const char *word)
{
	struct start start = {.word = word};

	try_once(up, list, 0, &start);
	if (start.outcome == UP_AGAIN)
		return -EAGAIN;
	return start.outcome == UP_FAILED ? CTL_ATTENTION : CTL_FINE;
}

int labelled_up(const struct labelled_up *up, struct labelled_list *list, const char *const *words,
		size_t count)
{
	struct start *starts = memory_new(count + 1, sizeof(*starts));
	uint64_t begun_ms = clock_now_ms();
	bool has_said = false;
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
			reporter_say(up->reporter, REPORTER_PROGRESS,
				     "Waiting for the disks of %s, or for other nodes",
				     waiting->word);
		has_said = true;
		activity_end();
		clock_pause_ms(AGAIN_MS);
		waited_ms = clock_now_ms() - begun_ms;
		labelled_list_free(list);
		labelled_list_take(list);
		labelled_list_judge(list, &up->node.cluster);
	}
	activity_end();
	free(starts);
	return status;
}
