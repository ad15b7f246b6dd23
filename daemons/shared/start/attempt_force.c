/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refusals that an administrator may overrule: the advice, and what --force does. */
#include <string.h>

#include "common/text_append.h"
#include "daemons/shared/start/attempt_internal.h"

static enum outcome accept_clones(struct attempt *attempt)
{
	attempt->start->has_accepted_clones = true;
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		const struct label_disk *disk =
			attempt_find_any(attempt->reading, attempt->record.members[place].id);
		struct label_header header;
		int error;

		if (attempt->places[place].flaw != FLAW_CLONE || !disk)
			continue;
		header = disk->label.header;
		memcpy(header.hardware_id, disk->hardware_id, DISK_ID_SIZE);
		error = label_disk_write_header(disk->number, &header);
		if (error)
			return attempt_refuse(attempt, "cannot change the label of %s: %s",
					      labelled_disk_name(disk->number).text,
					      label_disk_error_text(error));
		attempt_warn(attempt, "the clone %s is leg %d from now on",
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

const struct label_disk *attempt_find_damaged(const struct attempt *attempt)
{
	struct legs_layout layout = label_record_layout(&attempt->record);
	uint16_t places =
		attempt_places_with(attempt, FLAW_OVERWRITTEN) & legs_places_complete(&layout);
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
	const struct label_disk *disk = attempt_find_damaged(attempt);
	const size_t size = sizeof(attempt->reason);

	if (complete & ~attempt_flawed_places(attempt))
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
	else if (complete & attempt_places_with(attempt, FLAW_ABSENT))
		text_append(attempt->reason, size,
			    "; if the disk is here but has lost its label, see 'clogctl repair "
			    "--help'");
}

enum outcome attempt_refuse_or_force(struct attempt *attempt)
{
	const struct labelled_up *up = attempt->up;
	bool has_clones =
		attempt_places_with(attempt, FLAW_CLONE) && !attempt->start->has_accepted_clones;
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
		return attempt_refuse(attempt, "cannot write the label of %s: %s", names,
				      strerror(-error));
	attempt_warn(attempt, "forced to start from %s; what only other legs have is lost", names);
	return UP_AGAIN;
}

bool attempt_is_beyond_force(const struct attempt *attempt)
{
	struct label_record forced;
	char names[LABELLED_REASON_SIZE / 2];

	return attempt->answer.verdict == ANSWER_REFUSED && !attempt->answer.used_by_others &&
	       !attempt_places_with(attempt, FLAW_CLONE) &&
	       !plan_force(attempt, &forced, names, sizeof(names));
}
