/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a leg its label back, after another program has written to the disk. The mirror's data is never written. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/size_text.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/cli/guard.h"
#include "daemons/clogctl/disks/claims.h"
#include "daemons/clogctl/labels/repair_plan.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/start/labelled_command.h"
#include "daemons/shared/client/start_ask.h"
#include "daemons/shared/disks/disk_probe.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_list.h"

static const struct option options[] = {
	{"keep-data", no_argument, NULL, 'k'},
	{"mirror", required_argument, NULL, 'm'},
	{"leg", required_argument, NULL, 'l'},
	{"data-offset", required_argument, NULL, 'o'},
	{"force", no_argument, NULL, 'f'},
	{"dry-run", no_argument, NULL, 'n'},
	{NULL, 0, NULL, 0},
};

struct repair {
	const struct command *command;
	const char *word; /* that names the mirror; NULL: the disk has to */
	bool force, is_dry_run;
	struct repair_request request;
	struct repair_plan plan;
	struct claims claims;
	struct label_reading *reading; /* owned */
};

static int parse_option(int option, struct repair *repair)
{
	struct repair_request *request = &repair->request;
	uint64_t sectors;

	request->keeps_data |= option == 'k';
	repair->force |= option == 'f';
	repair->is_dry_run |= option == 'n';
	if (option == 'm')
		repair->word = optarg;
	if (option == 'l' &&
	    (!text_parse_id(optarg, &request->leg) || !request->leg || request->leg > LEGS_MAX))
		return command_fail(repair->command, "--leg: '%s' is not a number from 1 to %d",
				    optarg, LEGS_MAX);
	if (option == 'o') {
		if (!size_parse_sectors(optarg, &sectors) || sectors < 4096 || sectors % 2048 ||
		    sectors > UINT32_MAX)
			return command_fail(
				repair->command,
				"--data-offset: '%s' is not a whole number of MiB, from 2M on",
				optarg);
		request->data_offset_bytes = sectors * 512;
	}
	return option == '?' ? CTL_USAGE : 0;
}

/* Reads the labels of the disk's mirror, and asks the daemon about it. */
static int survey(struct repair *repair, const struct labelled_list *list)
{
	struct repair_request *request = &repair->request;
	const char *word = repair->word ? repair->word : request->disk.label.header.uuid;
	char reason[LABELLED_REASON_SIZE];
	const struct labelled_mirror *mirror = labelled_list_find(list, word, reason);
	struct label_record daemons;
	struct start_answer answer;

	if (!*word)
		return command_fail_to(repair->command,
				       "nothing is left of a label on %s: give --mirror and --leg",
				       request->path);
	if (mirror && mirror->owner == LABEL_OTHER_CLUSTER)
		labelled_describe_owner(mirror, reason, sizeof(reason));
	if (!mirror || mirror->owner == LABEL_OTHER_CLUSTER)
		return command_fail_to(repair->command, "%s: %s", word, reason);
	repair->reading = labelled_list_read(list, mirror->uuid);
	request->group = &repair->reading->group;
	request->newest = repair->reading->newest;
	if (strcmp(request->disk.label.record.uuid, mirror->uuid) == 0 &&
	    label_record_is_newer(&request->disk.label.record, &request->newest))
		request->newest = request->disk.label.record;
	daemons = request->newest;
	if (label_file_follow_daemon(&daemons) && daemons.entry.epoch > request->newest.entry.epoch)
		request->newest = daemons;
	(void)start_ask(mirror->uuid, request->newest.shape.devices_id, 0, false, &answer);
	if (answer.verdict == ANSWER_NONE)
		return command_fail_to(repair->command, "clogd does not answer");
	request->is_up = answer.used_here || answer.used_by_others;
	return CTL_FINE;
}

/* As after a forced start, all other legs lack everything from now on. */
static int make_only_leg(struct repair *repair)
{
	struct label_reading *reading = repair->reading;
	const char *number = repair->request.disk.number;
	struct label_record record = repair->request.newest;
	size_t index = 0;
	int error;

	while (index < reading->count && strcmp(reading->disks[index].number, number) != 0)
		index++;
	if (index == DISK_PLACES)
		index--;
	memcpy(reading->disks[index].number, number, DISK_NUMBER_SIZE);
	reading->count += index == reading->count;
	label_reading_take(record.uuid, LABEL_DISK_PATIENT_MS, reading);
	label_force_leg(&record, &reading->group, repair->plan.place);
	error = label_update_write(reading, &record, LABEL_DISK_PATIENT_MS);
	if (!error)
		(void)labelled_tell_daemon("keep", record.uuid);
	return error;
}

static int carry_out(struct repair *repair)
{
	const struct repair_request *request = &repair->request;
	const struct repair_plan *plan = &repair->plan;
	struct guard guard = {.command = repair->command, .is_forced = repair->force};
	int error;

	if (labelled_need_unused(repair->command, request->path, request->disk.number, true))
		return CTL_ATTENTION;
	if (repair->is_dry_run) {
		printf("%s\n", plan->text);
		return CTL_FINE;
	}
	guard_add_loss(&guard, "%s", plan->text);
	if (!guard_allows(&guard))
		return CTL_ATTENTION;
	if (!claims_take(&repair->claims))
		return command_fail_to(repair->command, "%s", repair->claims.reason);
	error = label_disk_restore(&request->disk, &plan->header,
				   request->newest.shape.size_sectors, request->keeps_data);
	if (!error && request->keeps_data)
		error = make_only_leg(repair);
	if (error)
		return command_fail_to(repair->command, "cannot write the label of %s: %s",
				       request->path, label_disk_error_text(error));
	printf("%s is leg %d of %s again", request->path, plan->place + 1, plan->header.name);
	if (!request->is_up)
		printf("; start that with 'clogctl up %s'", plan->header.name);
	putchar('\n');
	return CTL_FINE;
}

/* Without a header nothing proves that the right disk was named, so the administrator is told what it has. */
static void find_signature(struct repair_request *request)
{
	struct disk_probe probe;

	disk_probe_all(&request->path, 1, LABEL_DISK_PATIENT_MS, &probe);
	if (strcmp(probe.signature.type, DISK_CONTENT_LABEL) != 0)
		memcpy(request->disk.signature, probe.signature.type,
		       sizeof(request->disk.signature));
}

static int repair_disk(struct repair *repair, const struct labelled_node *node)
{
	struct repair_request *request = &repair->request;
	struct labelled_list list;
	int status;

	(void)claims_add(&repair->claims, request->path, request->disk.number, CLAIM_TO_OVERWRITE);
	if (!claims_survey(&repair->claims))
		return command_fail_to(repair->command, "%s", repair->claims.reason);
	label_disk_read(&request->disk, 1, LABEL_DISK_PATIENT_MS);
	if (request->disk.error)
		return command_fail_to(repair->command, "cannot read %s: %s", request->path,
				       label_disk_error_text(request->disk.error));
	if (request->disk.label.kind == LABEL_VALID && !request->disk.label.is_overwritten) {
		printf("The label of %s is intact\n", request->path);
		return CTL_FINE;
	}
	if (*label_file_find_unlabelled(request->disk.hardware_id, "").name)
		return command_fail_to(repair->command,
				       "%s is a mirror's leg that has no label: its data begins at "
				       "its first sector",
				       request->path);
	if (request->disk.label.kind != LABEL_VALID)
		find_signature(request);
	labelled_list_take(&list);
	labelled_list_judge(&list, &node->cluster);
	status = survey(repair, &list);
	labelled_list_free(&list);
	if (status)
		return status;
	return repair_plan(request, &repair->plan)
		       ? carry_out(repair)
		       : command_fail_to(repair->command, "%s", repair->plan.text);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct repair *repair = memory_new(1, sizeof(*repair));
	struct labelled_node node;
	struct labelled_name name;
	int status = 0;
	int option;

	repair->command = repair->claims.command = command;
	while (!status && (option = command_option(command, argc, argv, options)) != -1)
		status = parse_option(option, repair);
	if (!status && argc - optind != 1)
		status = command_fail(command, "name one disk");
	if (!status)
		status = labelled_need_root(command);
	if (!status)
		status = labelled_resolve(command, argv[optind], repair->request.disk.number);
	if (!status)
		status = labelled_await_daemon(command_reporter(command), &node);
	if (!status) {
		name = labelled_disk_name(repair->request.disk.number);
		repair->request.path = name.text;
		status = repair_disk(repair, &node);
		claims_release(&repair->claims);
	}
	free(repair->reading);
	free(repair);
	return status;
}

const struct command repair_command = {
	.name = "repair",
	.arguments = "[--keep-data] [OPTION]... DISK",
	.summary = "restore a label that another program has damaged",
	.help = "Erases the partition table or superblock that another program has put on a leg,\n"
		"and writes the leg's label again. It does not write the mirror's data. The leg\n"
		"then gets a full copy from an intact one.\n"
		"\n"
		"  --keep-data         if no complete leg is intact: the data on DISK becomes\n"
		"                      the mirror's, and the other legs get a copy of it\n"
		"  --mirror NAME       needed if nothing is left of the label\n"
		"  --leg NUMBER        needed if none of its three headers is left\n"
		"  --data-offset SIZE  needed then too, unless it follows from the sizes\n"
		"  --force             do not ask; needed without a terminal\n"
		"  --dry-run           only check, and say what would be done\n"
		"\n"
		"Exit status: 0 the label is intact now; 1 refused; 2 no daemon, or wrong usage.\n"
		"\n"
		"Example:\n"
		"  clogctl repair --keep-data /dev/mapper/mpatha\n",
	.run = run,
};
