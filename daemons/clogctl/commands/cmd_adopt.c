/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/clogctl/start/on_node.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_device.h"

static const struct option options[] = {
	{"dry-run", no_argument, NULL, 'n'},
	{NULL, 0, NULL, 0},
};

/* What the table says beside its disks. */
static bool read_table(const struct mirror_line *line, struct label_record *record)
{
	const char *log = mirror_line_log_device(line);

	for (size_t i = 0; i < line->log_count; i++) {
		const char *word = line->log[i];

		if (strcmp(word, "block_on_error") == 0)
			(void)label_set_option(record, LABELLED_BLOCK_ON_ERROR, true);
		else if (strcmp(word, "integrated_flush") == 0)
			(void)label_set_option(record, LABELLED_INTEGRATED_FLUSH, true);
		else if (word != log && !word[strspn(word, "0123456789")])
			record->region_size_sectors = (uint32_t)strtoul(word, NULL, 10);
	}
	for (size_t i = 0; i < line->leg_count; i++)
		if (strcmp(line->legs[i].offset, "0") != 0)
			return false;
	return true;
}

/* NULL: nothing speaks against it. */
static const char *find_obstacle(const struct mirror_line *line, struct label_record *record)
{
	struct legs_layout layout;

	if (!read_table(line, record))
		return "its legs do not begin at the first sector of their disks";
	if (!line->devices_id)
		return "its table has no device-set number, as 'clogctl table --devices-id' gives "
		       "it";
	if (!label_file_follow_daemon(record))
		return "clogd does not know its disks yet: try again when all nodes have joined";
	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (mirror_shape_places(&record->shape) & (1U << place) &&
		    !*record->members[place].id)
			return "one of its disks has no WWID, serial number or UUID of its own, by "
			       "which it could be found again";
	layout = label_record_layout(record);
	/* The log of a table that is not labelled does not keep what a missing leg has missed. */
	if (record->entry.epoch &&
	    (layout.complete < legs_wanted(&record->entry) || layout.log_in_memory))
		return "it is degraded or resyncing: try again when all its disks are in use";
	return NULL;
}

/* NULL: nothing speaks against it. */
static const char *check_name(const char *name)
{
	struct labelled_list list;
	bool is_taken;

	labelled_list_recall(&list);
	is_taken = labelled_list_has(&list, name);
	labelled_list_free(&list);
	return is_taken ? "a labelled mirror that is stopped has that name"
			: labelled_name_flaw(name);
}

static int adopt(const struct command *command, const char *name, bool is_dry_run)
{
	struct label_record record = {0};
	char region_size[16];
	struct mirror_line line;
	struct dm_table table;
	const char *obstacle = NULL;
	int error = labelled_device_read(name, &table, &line);

	if (error)
		return command_fail_to(command, "%s is not %s on this node", name,
				       error == -ENXIO ? "up" : "a cluster mirror");
	/* Once more, for nodes that have joined the cluster since. */
	if (!label_file_load(line.uuid, &record)) {
		(void)snprintf(record.uuid, sizeof(record.uuid), "%s", line.uuid);
		obstacle = check_name(name);
		if (!obstacle)
			obstacle = find_obstacle(&line, &record);
	}
	for (const char *at = line.uuid; *at && !obstacle; at++)
		if (*at < '!' || *at > '~')
			obstacle = "the UUID of its log is not plain ASCII";
	if (obstacle)
		return command_fail_to(command, "%s cannot be adopted: %s", name, obstacle);
	if (is_dry_run) {
		printf("All nodes would save the definition of %s\n", name);
		return CTL_FINE;
	}
	(void)snprintf(region_size, sizeof(region_size), "%u", record.region_size_sectors);
	return on_all_nodes(command, ON_NODE_REMEMBER,
			    (const char *[]){name, line.uuid, region_size, record.options}, 4);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct labelled_node node;
	bool is_dry_run = false;
	int status;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		if (option != 'n')
			return CTL_USAGE;
		is_dry_run = true;
	}
	if (argc - optind != 1)
		return command_fail(command, "name one mirror");
	status = labelled_need_root(command);
	if (!status)
		status = labelled_await_daemon(command_reporter(command), &node);
	return status ? status : adopt(command, labelled_plain_name(argv[optind]), is_dry_run);
}

const struct command adopt_command = {
	.name = "adopt",
	.arguments = "[--dry-run] NAME",
	.summary = "manage a running mirror like a labelled one from now on",
	.help = "Makes all nodes save the definition of a mirror that was started from a table.\n"
		"Nothing is copied, and no disk is written: the legs and the log device stay, and\n"
		"are found by their WWIDs. From then on 'clogctl up' and clogd-up.service start\n"
		"the mirror, and disks that replace its legs get labels.\n"
		"\n"
		"The mirror must be up on this node, with a device-set number and all its disks.\n"
		"Repeat the command for a node that was down, or is new.\n"
		"\n"
		"  --dry-run  only check\n"
		"\n"
		"Exit status: 0; 1 refused; 2 no daemon, or wrong usage.\n"
		"\n"
		"Example:\n"
		"  clogctl adopt mirror-1\n",
	.run = run,
};
