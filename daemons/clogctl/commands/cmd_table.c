/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/size_text.h"
#include "daemons/clogctl/cli/command.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/start/table_start.h"
#include "daemons/clogctl/tables/table_doubts.h"
#include "daemons/clogctl/tables/table_line.h"
#include "daemons/shared/dm/mirror_line.h"
#include "daemons/shared/paths.h"

#define REASON_SIZE 512

enum {
	OPTION_UUID = 256,
	OPTION_LOG,
	OPTION_REGION_SIZE,
	OPTION_SIZE,
	OPTION_SYNC,
	OPTION_NOSYNC,
	OPTION_BLOCK_ON_ERROR,
	OPTION_INTEGRATED_FLUSH,
	OPTION_DEVICES_ID,
	OPTION_KERNEL_LOG,
	OPTION_SPARE,
	OPTION_FORCE,
	OPTION_END,
};

static const struct option options[] = {
	{"uuid", required_argument, NULL, OPTION_UUID},
	{"log", required_argument, NULL, OPTION_LOG},
	{"region-size", required_argument, NULL, OPTION_REGION_SIZE},
	{"size", required_argument, NULL, OPTION_SIZE},
	{"sync", no_argument, NULL, OPTION_SYNC},
	{"nosync", no_argument, NULL, OPTION_NOSYNC},
	{"block-on-error", no_argument, NULL, OPTION_BLOCK_ON_ERROR},
	{"integrated-flush", no_argument, NULL, OPTION_INTEGRATED_FLUSH},
	{"devices-id", required_argument, NULL, OPTION_DEVICES_ID},
	{"kernel-log", required_argument, NULL, OPTION_KERNEL_LOG},
	{"spare", required_argument, NULL, OPTION_SPARE},
	{"force", no_argument, NULL, OPTION_FORCE},
	{NULL, 0, NULL, 0},
};

/* Which options have been seen. */
struct given {
	const char *values[OPTION_END - OPTION_UUID]; /* the last one of each option */
	char conflict[REASON_SIZE]; /* an option has two different values; or "" */
	bool force;
};

struct verdict {
	const struct command *command;
	bool force;
	bool is_refused;
};

static int parse_size(const struct command *command, const char *name, const char *text,
		      uint64_t *sectors)
{
	if (size_parse_sectors(text, sectors) && *sectors)
		return 0;
	return command_fail(command,
			    "--%s: '%s' is not a whole number of 512-byte sectors: give a number "
			    "of sectors, or a size with " SIZE_UNITS,
			    name, text);
}

static int parse_devices_id(const struct command *command, const char *text, uint32_t *number)
{
	if (text_parse_id(text, number))
		return 0;
	return command_fail(command, "--devices-id: '%s' is not a number from 1 to %" PRIu32, text,
			    UINT32_MAX);
}

static int set_sync(const struct command *command, enum log_sync sync,
		    struct table_request *request)
{
	if (request->sync != LOG_SYNC_DEFAULT && request->sync != sync)
		return command_fail(command, "'--sync' and '--nosync' exclude each other");
	request->sync = sync;
	return 0;
}

static int set_kernel_log(const struct command *command, const char *name,
			  struct table_request *request)
{
	request->keeps_marks = strcmp(name, MIRROR_LOG_OF_MODULE) == 0;
	if (request->keeps_marks || strcmp(name, MIRROR_LOG_OF_KERNEL) == 0)
		return 0;
	return command_fail(command, "--kernel-log: '%s' is neither clogd nor userspace", name);
}

static int add_spare(const struct command *command, const char *path, struct table_request *request)
{
	if (request->spare_count == TABLE_LEGS_MAX)
		return command_fail(command, "a mirror has at most %d legs and spares",
				    TABLE_LEGS_MAX);
	request->spares[request->spare_count++].path = path;
	return 0;
}

static int set_option(const struct command *command, int option, struct table_request *request)
{
	switch (option) {
	case OPTION_UUID:
		request->uuid = optarg;
		return 0;
	case OPTION_LOG:
		request->log.path = optarg;
		return 0;
	case OPTION_REGION_SIZE:
		return parse_size(command, "region-size", optarg, &request->region_size_sectors);
	case OPTION_SIZE:
		return parse_size(command, "size", optarg, &request->size_sectors);
	case OPTION_SYNC:
		return set_sync(command, LOG_SYNC_FORCE, request);
	case OPTION_NOSYNC:
		return set_sync(command, LOG_SYNC_NONE, request);
	case OPTION_BLOCK_ON_ERROR:
		request->block_on_error = true;
		return 0;
	case OPTION_INTEGRATED_FLUSH:
		request->integrated_flush = true;
		return 0;
	case OPTION_DEVICES_ID:
		return parse_devices_id(command, optarg, &request->devices_id);
	case OPTION_KERNEL_LOG:
		return set_kernel_log(command, optarg, request);
	case OPTION_SPARE:
		return add_spare(command, optarg, request);
	case OPTION_FORCE:
		return 0;
	default:
		return CTL_USAGE;
	}
}

static void note_option(int option, struct given *given)
{
	const struct option *known = options;
	const char **value = &given->values[option - OPTION_UUID];

	while (known->val != option)
		known++;
	if (option == OPTION_FORCE)
		given->force = true;
	if (!known->has_arg || option == OPTION_SPARE)
		return;
	if (*value && strcmp(*value, optarg) != 0)
		(void)snprintf(given->conflict, sizeof(given->conflict),
			       "'--%s' is given twice, as '%s' and as '%s'", known->name, *value,
			       optarg);
	*value = optarg;
}

static int add_legs(const struct command *command, char **paths, int count,
		    struct table_request *request)
{
	if (count > TABLE_LEGS_MAX)
		return command_fail(command, "a mirror has 2 to %d legs, not %d", TABLE_LEGS_MAX,
				    count);
	for (int i = 0; i < count; i++)
		request->legs[i].path = paths[i];
	request->leg_count = (size_t)count;
	return 0;
}

static void say_refusal(void *context, const struct table_doubt *doubt)
{
	struct verdict *verdict = context;

	if (!doubt->advice || verdict->force)
		return;
	verdict->is_refused = true;
	(void)command_fail_to(verdict->command, "%s: %s, or use --force", doubt->cause,
			      doubt->advice);
}

static void say_warning(void *context, const struct table_doubt *doubt)
{
	const struct verdict *verdict = context;

	(void)command_fail_to(verdict->command, "warning: %s", doubt->cause);
}

/* Warnings come only with a table: the resource agent takes the first line for the reason of a refusal. */
static bool is_accepted(const struct command *command, const struct table_request *request,
			const struct given *given)
{
	struct verdict verdict = {.command = command, .force = given->force};
	struct table_survey survey;
	struct table_doubt conflict = {.cause = given->conflict};

	table_survey_take(request, &survey);
	if (*given->conflict && !survey.exists)
		conflict.advice = "give it once";
	say_refusal(&verdict, &conflict);
	table_doubts_find(request, &survey, &verdict, say_refusal);
	if (verdict.is_refused)
		return false;
	if (*given->conflict)
		say_warning(&verdict, &conflict);
	table_doubts_find(request, &survey, &verdict, say_warning);
	for (size_t i = 0; i < request->spare_count; i++)
		if (!request->spares[i].number)
			(void)command_fail_to(command,
					      "spare '%s' does not exist, and cannot be used",
					      request->spares[i].path);
	return true;
}

static void say_corrections(const struct command *command, const char *lines)
{
	for (const char *end; (end = strchr(lines, '\n')); lines = end + 1)
		(void)command_fail_to(command, "warning: %.*s", (int)(end - lines), lines);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct table_request request = {.region_size_sectors = TABLE_REGION_SIZE,
					.keeps_marks = access(KERNEL_MODULE_PATH, F_OK) == 0};
	struct given given = {0};
	struct table_start start;
	char line[TABLE_LINE_SIZE];
	char reason[REASON_SIZE];
	int failed;
	int option;

	while ((option = command_option(command, argc, argv, options)) != -1) {
		failed = set_option(command, option, &request);
		if (failed)
			return failed;
		note_option(option, &given);
	}
	if (!request.uuid)
		return command_fail(command, "'--uuid' is missing: a name that is the same on all "
					     "nodes and used by no other mirror");
	failed = add_legs(command, argv + optind, argc - optind, &request);
	if (failed)
		return failed;
	if (!table_start_prepare(&request, given.force, &start)) {
		(void)command_fail_to(command, "%s", start.plan.text);
		return CTL_USAGE;
	}
	if (table_line(&request, line, sizeof(line), reason, sizeof(reason)))
		return command_fail(command, "%s", reason);
	if (!is_accepted(command, &request, &given))
		return CTL_USAGE;
	say_corrections(command, start.plan.text);
	if (!request.devices_id)
		(void)command_fail_to(
			command,
			"warning: without '--devices-id', clogd neither handles failed disks nor "
			"notices a wrong or outdated one, so completed writes can be lost: add "
			"'--devices-id 1' on all nodes, or use 'clogctl create'");
	table_start_keep_names(&request, &start);
	printf("%s\n", line);
	return CTL_FINE;
}

const struct command table_command = {
	.name = "table",
	.arguments = "--uuid UUID [--log DEVICE] [OPTION]... LEG LEG...",
	.summary = "print the device-mapper table of a mirror",
	.help = "Prints the table for 'dmsetup create'. The first leg is copied to the others.\n"
		"UUID, sizes and the order of the legs must be the same on all nodes; device\n"
		"names may differ. A mirror of 'clogctl create' is safer than any table, and one\n"
		"without '--devices-id' is the least safe: the command warns of that.\n"
		"\n"
		"For a new mirror, the devices must exist, differ and be large enough. A disk is\n"
		"also refused if it is in use, if its data would be overwritten or truncated, or\n"
		"if it seems to be in the wrong place.\n"
		"\n"
		"If clogd knows the device-set number, the table is corrected, with a warning:\n"
		"disks are found by their identity, a complete leg comes first, and the size is\n"
		"that of the other nodes. If a disk stays absent for 10 seconds and a complete\n"
		"leg is here, all nodes stop using that disk, and the mirror starts without it.\n"
		"\n"
		"  --uuid UUID         name of the log: the same on all nodes, used by no other\n"
		"                      mirror; 1 to 128 bytes without blanks or backslashes\n"
		"  --log DEVICE        keep the log on DEVICE; otherwise it is in memory,\n"
		"                      and lost when the mirror is stopped on all nodes\n"
		"  --devices-id NUMBER device-set number: stands for these legs and log device.\n"
		"                      Nodes whose number differs are refused. Without it, clogd\n"
		"                      does not handle failed disks\n"
		"  --spare DEVICE      replaces a leg that has been missing for a minute;\n"
		"                      may be repeated, and needs '--devices-id'\n"
		"  --region-size SIZE  a power of two, at least 2 sectors; default 1024 (512K)\n"
		"  --size SIZE         size of the mirror; default: that of the smallest leg\n"
		"  --nosync            treat the legs as equal: no initial resync\n"
		"  --sync              resync everything, whatever the log says\n"
		"  --block-on-error    while the log device fails, hold writes in clogd, not in\n"
		"                      the kernel: they resume when the device works again\n"
		"  --integrated-flush  fewer requests from the kernel to clogd\n"
		"  --kernel-log TYPE   clogd: that of the module dm-log-clogd, the default where\n"
		"                      it is loaded; userspace: the kernel's own\n"
		"  --force             print the table even if it may destroy data or serve old\n"
		"                      data; use it for one start, and never leave it in a unit\n"
		"\n"
		"SIZE is a number of 512-byte sectors, or of bytes with K, M, G or T (powers of\n"
		"1024: 512K, 512k and 512KiB are the same).\n"
		"\n"
		"Do not pipe the output into dmsetup: when a device is refused, dmsetup would get\n"
		"an empty table and wait forever.\n"
		"\n"
		"Exit status: 0; 2 a device or a value is refused, with the reason.\n"
		"\n"
		"Examples:\n"
		"  table=$(clogctl table --uuid mirror-1 --devices-id 1 --log /dev/vg/log \\\n"
		"      /dev/vg/leg-a /dev/vg/leg-b) && dmsetup create mirror-1 --table \"$table\"\n"
		"  clogctl table --uuid mirror-2 --devices-id 1 --region-size 2M \\\n"
		"      /dev/vg/a /dev/vg/b\n",
	.run = run,
};
