/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdlib.h>

#include "common/memory.h"
#include "daemons/clogctl/labels/examine_report.h"
#include "daemons/clogctl/start/labelled_command.h"

static const struct option options[] = {
	{"json", no_argument, NULL, 'j'},
	{NULL, 0, NULL, 0},
};

static int report(const struct label_disk *named, size_t count, bool as_json)
{
	struct label_cluster cluster;
	struct labelled_list list;
	struct json_object *found;
	int status = CTL_FINE;

	(void)labelled_read_cluster(&cluster);
	labelled_list_take(&list);
	labelled_list_judge(&list, &cluster);
	found = examine_report(&list, count ? named : NULL, count);
	if (as_json)
		puts(json_object_to_json_string_ext(found, JSON_C_TO_STRING_NOSLASHESCAPE));
	else
		examine_report_print(found, stdout);
	json_object_put(found);
	labelled_list_free(&list);
	for (size_t i = 0; i < count; i++)
		if (named[i].label.kind != LABEL_VALID)
			status = CTL_ATTENTION;
	return status;
}

static int run(const struct command *command, int argc, char **argv)
{
	struct label_disk *named;
	bool as_json = false;
	size_t count;
	int status;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option != 'j')
			return CTL_USAGE;
		as_json = true;
	}
	status = labelled_need_root(command);
	count = (size_t)(argc - optind);
	named = memory_new(count + 1, sizeof(*named));
	for (size_t i = 0; i < count && !status; i++)
		status = labelled_resolve(command, argv[(size_t)optind + i], named[i].number);
	if (!status) {
		label_disk_read(named, count, LABEL_DISK_PATIENT_MS);
		status = report(named, count, as_json);
	}
	free(named);
	return status;
}

const struct command examine_command = {
	.name = "examine",
	.arguments = "[--json] [DISK...]",
	.summary = "show the labels of disks, and which leg is the newest",
	.help = "Reads the labels of all disks of this node, and shows the mirrors that they\n"
		"belong to: for each leg whether it has all data, and where its data begins.\n"
		"With DISK, only those disks are shown. Needs no daemon, and changes nothing.\n"
		"\n"
		"  --json  print JSON; clogctl-json(7) lists the members\n"
		"\n"
		"Exit status: 0; 1 a DISK has no valid label; 2 wrong usage.\n"
		"\n"
		"Example:\n"
		"  clogctl examine /dev/sdb\n",
	.run = run,
};
