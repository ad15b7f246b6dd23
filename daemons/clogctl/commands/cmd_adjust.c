/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <inttypes.h>
#include <string.h>

#include "cluster/state/label/label.h"
#include "common/size_text.h"
#include "daemons/clogctl/legs/leg_name.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/redefine/redefine.h"

#define SIZE_OF_LEGS  UINT64_MAX
#define TIMEOUT_MAX_S 3600

enum {
	OPTION_DEVICES_ID = 256,
	OPTION_LOG,
	OPTION_SPARE,
	OPTION_SIZE,
	OPTION_BLOCK_ON_ERROR,
	OPTION_INTEGRATED_FLUSH,
	OPTION_FORCE,
	OPTION_TIMEOUT,
	OPTION_DRY_RUN,
};

static const struct option options[] = {
	{"devices-id", required_argument, NULL, OPTION_DEVICES_ID},
	{"log", required_argument, NULL, OPTION_LOG},
	{"spare", required_argument, NULL, OPTION_SPARE},
	{"size", required_argument, NULL, OPTION_SIZE},
	{"block-on-error", no_argument, NULL, OPTION_BLOCK_ON_ERROR},
	{"integrated-flush", no_argument, NULL, OPTION_INTEGRATED_FLUSH},
	{"force", no_argument, NULL, OPTION_FORCE},
	{"timeout", required_argument, NULL, OPTION_TIMEOUT},
	{"dry-run", no_argument, NULL, OPTION_DRY_RUN},
	{NULL, 0, NULL, 0},
};

struct wanted {
	const char *legs[LEGS_MAX];
	size_t leg_count;
	const char *spares[LEGS_MAX];
	size_t spare_count;
	const char *log;       /* NULL: none */
	uint64_t size_sectors; /* 0: as it is */
	struct mirror_switches switches;
	char paths[LEGS_MAX + 1][DISK_NAME_SIZE]; /* of the disks that were named by their WWIDs */
};

/* --- the plan --- */

/* The present place of the disk with this name, or DISK_IS_NEW. An absent disk is known by the name that it had. */
static uint8_t find_source(const struct defined_mirror *mirror, const char *path)
{
	char number[DISK_NUMBER_SIZE];
	bool exists = disk_scan_resolve(path, number);

	for (uint8_t place = 0; place < DISK_PLACES; place++)
		if (exists ? strcmp(mirror->disks.numbers[place], number) == 0
			   : strcmp(mirror->paths.paths[place], path) == 0)
			return mirror_shape_places(&mirror->shape) & (1U << place) ? place
										   : DISK_IS_NEW;
	return DISK_IS_NEW;
}

/* A leg cannot become the log device, or the reverse. As a new disk it is refused with that reason. */
static bool put_disk(struct redefine *redefine, uint8_t place, const char *path)
{
	struct redefine_plan *plan = &redefine->plan;
	uint8_t source = find_source(&redefine->mirror, path);

	if ((place == LEGS_LOG_PLACE) != (source == LEGS_LOG_PLACE))
		source = DISK_IS_NEW;
	if (source != DISK_IS_NEW && memchr(plan->redefinition.sources, source, DISK_PLACES))
		return redefine_plan_refuse(plan, "%s is named twice, or under two names", path);
	plan->redefinition.sources[place] = source;
	plan->paths[place] = source == DISK_IS_NEW ? path : NULL;
	return true;
}

/* A log that is on one of the labelled legs needs no option, and stays. */
static bool keeps_log_area(const struct redefine *redefine, const struct wanted *wanted)
{
	return !wanted->log &&
	       label_is_id(disk_set_id_at(&redefine->mirror.set, LEGS_LOG_PLACE, LABEL_ID_PREFIX));
}

static bool has_log(const struct redefine *redefine, const struct wanted *wanted)
{
	return wanted->log || keeps_log_area(redefine, wanted);
}

static bool put_legs_and_log(struct redefine *redefine, const struct wanted *wanted)
{
	struct redefinition *redefinition = &redefine->plan.redefinition;

	memset(redefinition->sources, DISK_IS_NEW, DISK_PLACES);
	redefinition->shape.has_log = has_log(redefine, wanted);
	if (keeps_log_area(redefine, wanted))
		redefinition->sources[LEGS_LOG_PLACE] = LEGS_LOG_PLACE;
	for (uint8_t place = 0; place < wanted->leg_count; place++)
		if (!put_disk(redefine, place, wanted->legs[place]))
			return false;
	if (redefinition->sources[0] == DISK_IS_NEW)
		return redefine_plan_refuse(&redefine->plan,
					    "the first leg is new and would be copied over the "
					    "others, name one in use first: %s",
					    wanted->legs[0]);
	return !wanted->log || put_disk(redefine, LEGS_LOG_PLACE, wanted->log);
}

/* A spare whose name is unchanged stays, like a leg under the present number. */
static bool keeps_spare(const struct redefine *redefine, uint8_t place, const char *path)
{
	const struct defined_mirror *mirror = &redefine->mirror;

	return redefine->devices_id == mirror->shape.devices_id && place < mirror->shape.count &&
	       strcmp(mirror->paths.paths[place], path) == 0 &&
	       !memchr(redefine->plan.redefinition.sources, place, DISK_PLACES);
}

static bool put_spares(struct redefine *redefine, const struct wanted *wanted)
{
	struct redefinition *redefinition = &redefine->plan.redefinition;
	struct mirror_shape *shape = &redefinition->shape;
	char number[DISK_NUMBER_SIZE];

	shape->count = (uint8_t)wanted->leg_count;
	memset(redefinition->sources + shape->count, DISK_IS_NEW, LEGS_MAX - shape->count);
	for (size_t i = 0; i < wanted->spare_count; i++) {
		const char *path = wanted->spares[i];

		if (keeps_spare(redefine, shape->count, path))
			redefinition->sources[shape->count] = shape->count;
		else if (find_source(&redefine->mirror, path) == DISK_IS_NEW &&
			 !disk_scan_resolve(path, number))
			continue;
		else if (!put_disk(redefine, shape->count, path))
			return false;
		shape->count++;
	}
	shape->spares = (uint8_t)(shape->count - wanted->leg_count);
	return true;
}

/* A labelled mirror gets them from its labels at each start. */
static bool put_switches(struct redefine *redefine, struct mirror_switches wanted)
{
	struct mirror_switches *planned = &redefine->plan.switches;

	if (!redefine->mirror.is_from_record)
		*planned = wanted;
	return (wanted.block_on_error <= planned->block_on_error &&
		wanted.integrated_flush <= planned->integrated_flush) ||
	       redefine_plan_refuse(&redefine->plan,
				    "a labelled mirror cannot be given --block-on-error or "
				    "--integrated-flush: leave these out");
}

/* Under the present number, a name that leads to another disk or to none is no wish for a change. */
static int make_plan(struct redefine *redefine)
{
	const struct wanted *wanted = redefine->request;
	const struct mirror_shape *present = &redefine->mirror.shape;
	bool keeps_legs = redefine->devices_id == present->devices_id &&
			  wanted->leg_count == (size_t)(present->count - present->spares) &&
			  has_log(redefine, wanted) == present->has_log;
	uint64_t sectors = wanted->size_sectors;

	if (!put_switches(redefine, wanted->switches) ||
	    (!keeps_legs && !put_legs_and_log(redefine, wanted)) || !put_spares(redefine, wanted))
		return CTL_ATTENTION;
	if (sectors == SIZE_OF_LEGS)
		sectors = redefine_largest_size(redefine);
	return !sectors || redefine_plan_grow(&redefine->plan, sectors) ? 0 : CTL_ATTENTION;
}

/* --- the command line --- */

static int set_size(const struct command *command, struct wanted *wanted)
{
	wanted->size_sectors = SIZE_OF_LEGS;
	if (strcmp(optarg, "max") == 0 ||
	    (size_parse_sectors(optarg, &wanted->size_sectors) && wanted->size_sectors))
		return 0;
	return command_fail(command,
			    "--size: '%s' is not 'max', a number of 512-byte sectors, or a size "
			    "with " SIZE_UNITS,
			    optarg);
}

static int set_number(const struct command *command, const char *name, uint32_t most,
		      uint32_t *number)
{
	if (text_parse_id(optarg, number) && *number <= most)
		return 0;
	return command_fail(command, "--%s: '%s' is not a number from 1 to %" PRIu32, name, optarg,
			    most);
}

static int set_option(struct redefine *redefine, struct wanted *wanted, int option)
{
	switch (option) {
	case OPTION_DEVICES_ID:
		return set_number(redefine->command, "devices-id", UINT32_MAX,
				  &redefine->devices_id);
	case OPTION_TIMEOUT:
		return set_number(redefine->command, "timeout", TIMEOUT_MAX_S,
				  &redefine->timeout_s);
	case OPTION_SIZE:
		return set_size(redefine->command, wanted);
	case OPTION_LOG:
		wanted->log = optarg;
		return 0;
	case OPTION_SPARE:
		if (wanted->spare_count < LEGS_MAX)
			wanted->spares[wanted->spare_count++] = optarg;
		return 0;
	case OPTION_BLOCK_ON_ERROR:
		wanted->switches.block_on_error = true;
		return 0;
	case OPTION_INTEGRATED_FLUSH:
		wanted->switches.integrated_flush = true;
		return 0;
	case OPTION_FORCE:
		redefine->overwrite = OVERWRITE_ANYTHING;
		return 0;
	case OPTION_DRY_RUN:
		redefine->is_dry_run = true;
		return 0;
	default:
		return CTL_USAGE;
	}
}

static void find_paths(struct wanted *wanted, char **legs)
{
	char(*path)[DISK_NAME_SIZE] = wanted->paths;

	for (size_t i = 0; i < wanted->leg_count; i++)
		wanted->legs[i] = leg_name_new_disk(legs[i], *path++);
	for (size_t i = 0; i < wanted->spare_count; i++)
		wanted->spares[i] = leg_name_new_disk(wanted->spares[i], *path++);
	if (wanted->log)
		wanted->log = leg_name_new_disk(wanted->log, *path);
}

static int run(const struct command *command, int argc, char **argv)
{
	struct wanted wanted = {0};
	struct redefine redefine = {.command = command,
				    .request = &wanted,
				    .make_plan = make_plan,
				    .overwrite = OVERWRITE_UNKNOWN_DATA,
				    .timeout_s = REDEFINE_TIMEOUT_S};
	int failed = 0;
	int option;

	while (!failed && (option = command_option(command, argc, argv, options)) != -1)
		failed = set_option(&redefine, &wanted, option);
	if (failed)
		return failed;
	if (argc - optind < 3)
		return command_fail(command,
				    "expected the name of a mirror, and at least two legs");
	redefine.log = argv[optind];
	wanted.leg_count = (size_t)(argc - optind - 1);
	if (wanted.leg_count + wanted.spare_count > LEGS_MAX)
		return command_fail(command, "a mirror has at most %d legs and spares", LEGS_MAX);
	find_paths(&wanted, argv + optind + 1);
	failed = redefine_run(&redefine);
	if (failed)
		return failed;
	if (!redefine.was_done && !redefine.is_dry_run)
		redefine_describe(&redefine);
	defined_mirror_free(&redefine.mirror);
	return CTL_FINE;
}

const struct command adjust_command = {
	.name = "adjust",
	.arguments = "NAME [--log DEVICE] [OPTION]... LEG LEG...",
	.summary = "give a mirror that is in use exactly these disks, on all nodes",
	.help = "Compares a mirror that is active on this node with the disks and options that\n"
		"are given, and changes it on all nodes if they differ. It prints what it has\n"
		"changed. It may be repeated, and run on several nodes at once. The resource\n"
		"agent uses it; by hand, 'leg' and 'grow' are simpler.\n"
		"\n"
		"The first leg must have all data. Disks that stay keep theirs, and everything is\n"
		"copied to a new leg. A new disk must be unused on all nodes, and must not have a\n"
		"signature or the log of another mirror.\n"
		"\n"
		"  --log DEVICE        the log device; without one the log is in memory, or stays\n"
		"                      on the legs of a labelled mirror\n"
		"  --spare DEVICE      a spare; may be repeated. A new one that does not exist is\n"
		"                      left out\n"
		"  --size SIZE|max     enlarge it to SIZE, or to the size of the smallest leg\n"
		"  --devices-id NUMBER the device-set number after a change, unless the mirror\n"
		"                      has had it; by default the next one. If it is the present\n"
		"                      number, the legs and the log device stay as they are\n"
		"  --block-on-error    as for 'table'; not for a labelled mirror\n"
		"  --integrated-flush  as for 'table'; not for a labelled mirror\n"
		"  --force             overwrite a new disk whatever is on it\n"
		"  --timeout SECONDS   how long to wait for the other nodes at each step;\n"
		"                      default 30\n"
		"  --dry-run           check on all nodes and print what would change, but change\n"
		"                      nothing\n"
		"\n"
		"Exit status: 0 the mirror is as given; data may still be copied; 1 refused, with\n"
		"the reason, or not done yet; 2 no daemon, no such mirror, or wrong usage.\n"
		"\n"
		"Examples:\n"
		"  clogctl adjust mirror-1 --log /dev/vg/log-2 /dev/vg/leg-a /dev/vg/leg-c\n",
	.run = run,
};
