/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdlib.h>
#include <string.h>

#include "daemons/clogctl/cli/guard.h"
#include "daemons/clogctl/disks/claims.h"
#include "daemons/clogctl/start/on_node.h"
#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/files/label_file.h"

#define AGAIN_MS 100

static const struct option options[] = {
	{"force", no_argument, NULL, 'f'},
	{"dry-run", no_argument, NULL, 'n'},
	{NULL, 0, NULL, 0},
};

struct destruction {
	const struct command *command;
	bool force, is_dry_run;
	struct label_reading *reading;
	struct label_record record;
};

/* A node whose daemon does not run has not been asked to stop. */
static int await_unused(const struct destruction *destruction)
{
	const struct label_record *record = &destruction->record;
	uint64_t until_ms = clock_now_ms() + START_PATIENCE_MS;
	struct start_answer answer;

	for (;;) {
		(void)start_ask(record->uuid, record->shape.devices_id, 0, false, &answer);
		if (answer.verdict != ANSWER_NONE && !answer.used_here && !answer.used_by_others)
			return CTL_FINE;
		if (clock_now_ms() >= until_ms)
			return command_fail_to(destruction->command,
					       "%s is stopped, but a node may still use it: see "
					       "'clogctl status'",
					       record->name);
		clock_pause_ms(AGAIN_MS);
	}
}

/* Otherwise a node that is down now would start it at its next boot, from the disks that have no label. */
static int announce_end(const struct destruction *destruction)
{
	struct label_record last = destruction->record;
	struct disk_set set;

	label_record_get_set(&last, &set);
	set.shape.devices_id = disk_set_next_number(&set, last.shape.devices_id);
	disk_set_add_former(&set, last.shape.devices_id);
	set.generation++;
	label_record_put_set(&last, &set);
	disk_set_free(&set);
	last.entry = (struct legs_entry){0};
	memset(last.members, 0, sizeof(last.members));
	memcpy(last.members[0].id, LABELLED_DESTROYED, sizeof(LABELLED_DESTROYED));
	if (label_file_store(&last) || !labelled_tell_daemon("learn", last.uuid))
		return command_fail_to(destruction->command, "clogd does not take note of it");
	return CTL_FINE;
}

static int erase_labels(const struct destruction *destruction)
{
	const struct label_reading *reading = destruction->reading;
	const struct label_record *record = &destruction->record;
	int status = CTL_FINE;

	for (size_t i = 0; i < reading->count && !status; i++) {
		const struct label_disk *disk = &reading->disks[i];
		int error = label_reading_find(reading, disk->label.header.id)
				    ? label_disk_erase(disk->number, disk->label.header.id)
				    : 0;

		if (error)
			status = command_fail_to(destruction->command,
						 "cannot erase the label of %s: %s",
						 labelled_disk_name(disk->number).text,
						 label_disk_error_text(error));
	}
	for (uint8_t place = 0; place < record->shape.count; place++)
		if (label_is_id(record->members[place].id) &&
		    !label_reading_find(reading, record->members[place].id))
			(void)command_fail_to(
				destruction->command,
				"warning: leg %d (%s) is not here: if it still has its label, "
				"erase that with 'clogctl wipe'",
				place + 1, labelled_absent_name(record, place).text);
	return status;
}

/* A node may start the mirror again while this command waits for a disk, so it asks once more when it has the claims. */
static int claim_and_erase(const struct destruction *destruction)
{
	const struct label_reading *reading = destruction->reading;
	struct claims claims = {.command = destruction->command};
	int status;

	for (size_t i = 0; i < reading->count; i++) {
		const struct label_disk *disk = &reading->disks[i];

		if (label_reading_find(reading, disk->label.header.id))
			(void)claims_add(&claims, labelled_disk_name(disk->number).text,
					 disk->number,
					 *disk->signature ? CLAIM_ONLY_CHECK : CLAIM_TO_OVERWRITE);
	}
	status = await_unused(destruction);
	if (!status && !(claims_survey(&claims) && claims_take(&claims)))
		status = command_fail_to(destruction->command, "%s", claims.reason);
	if (!status)
		status = await_unused(destruction);
	if (!status)
		status = erase_labels(destruction);
	claims_release(&claims);
	return status;
}

static int destroy(const struct destruction *destruction)
{
	const struct command *command = destruction->command;
	const struct label_record *record = &destruction->record;
	const char *uuid = record->uuid;
	struct guard guard = {.command = command, .is_forced = destruction->force};
	int status;

	if (!record->generation)
		return command_fail_to(
			command, "only clones of its disks, or damaged labels, are here: erase "
				 "each with 'clogctl wipe'");
	status = on_all_nodes(command, ON_NODE_CHECK_DOWN, &uuid, 1);
	if (status)
		return status;
	if (destruction->is_dry_run) {
		printf("%s would be stopped on all nodes, and %zu labels erased\n", record->name,
		       destruction->reading->group.count);
		return CTL_FINE;
	}
	guard_add_loss(&guard, "%s will be removed from all nodes, and its data lost",
		       record->name);
	if (!guard_allows(&guard))
		return CTL_ATTENTION;
	status = on_all_nodes(command, ON_NODE_DOWN, &uuid, 1);
	if (!status)
		status = claim_and_erase(destruction);
	if (!status && label_record_place_of(record, LABELLED_DESTROYED) < 0)
		status = announce_end(destruction);
	return status ? status : on_all_nodes(command, ON_NODE_FORGET, &uuid, 1);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct destruction destruction = {.command = command};
	char reason[LABELLED_REASON_SIZE];
	const struct labelled_mirror *mirror;
	struct labelled_list list;
	struct labelled_node node;
	int status;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option == '?')
			return CTL_USAGE;
		destruction.force |= option == 'f';
		destruction.is_dry_run |= option == 'n';
	}
	if (argc - optind != 1)
		return command_fail(command, "name one mirror");
	status = labelled_need_root(command);
	if (!status)
		status = labelled_await_daemon(command_reporter(command), &node);
	if (status)
		return status;
	labelled_list_take(&list);
	labelled_list_judge(&list, &node.cluster);
	mirror = labelled_list_find(&list, argv[optind], reason);
	if (mirror && mirror->owner != LABEL_OWN) {
		labelled_describe_owner(mirror, reason, sizeof(reason));
		status = command_fail_to(command,
					 "%s: %s; destroy it where it is used, or erase each label "
					 "with 'clogctl wipe'",
					 argv[optind], reason);
	} else if (mirror) {
		destruction.reading = labelled_list_read(&list, mirror->uuid);
		destruction.record = destruction.reading->newest;
		(void)label_file_follow_daemon(&destruction.record);
		status = destroy(&destruction);
	} else {
		status = command_fail_to(command, "%s: %s", argv[optind], reason);
	}
	free(destruction.reading);
	labelled_list_free(&list);
	return status;
}

const struct command destroy_command = {
	.name = "destroy",
	.arguments = "[--force] [--dry-run] NAME",
	.summary = "remove a labelled mirror for good",
	.help = "Stops the mirror on all nodes, and erases the labels of its disks, which are\n"
		"then free for other uses. It is refused while the mirror is open on any node.\n"
		"Disks without labels, as after 'create --keep-data' or 'adopt', are not "
		"written.\n"
		"\n"
		"  --force    do not ask; needed without a terminal\n"
		"  --dry-run  only check, and say what would be done\n"
		"\n"
		"Exit status: 0; 1 refused; 2 no daemon, or wrong usage.\n"
		"\n"
		"Example:\n"
		"  clogctl destroy data\n",
	.run = run,
};
