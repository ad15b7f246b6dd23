/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/redefine/leg_redefine.h"

#include <inttypes.h>
#include <string.h>

#include "daemons/clogctl/disks/disk_token.h"
#include "daemons/clogctl/legs/leg_name.h"
#include "daemons/clogctl/legs/verify_legs.h"
#include "daemons/clogctl/redefine/redefine.h"
#include "daemons/clogctl/redefine/redefine_label.h"

static struct redefine begin(const struct command *command, struct leg_request *request)
{
	return (struct redefine){
		.command = command,
		.log = request->log,
		.request = request,
		.parameter = request->is_spare ? "spares" : "legs",
		.overwrite = request->force ? OVERWRITE_ANYTHING : OVERWRITE_NOTHING,
		.is_dry_run = request->is_dry_run,
		.is_full_copy = request->is_full_copy,
		.timeout_s = REDEFINE_TIMEOUT_S,
	};
}

static void name_subject(struct redefine *redefine, uint32_t number)
{
	if (number == LEG_NAME_LOG)
		(void)snprintf(redefine->subject, sizeof(redefine->subject), "the log device");
	else
		(void)snprintf(redefine->subject, sizeof(redefine->subject), "leg %" PRIu32,
			       number);
}

/* Among the first `count` places, and the log device. Returns 0, or the exit status of a failure that has been reported. */
static int find_place(struct redefine *redefine, uint8_t count, uint8_t *place)
{
	const struct leg_request *request = redefine->request;
	const char *title = redefine->mirror.log->title;
	uint32_t number;
	int failed = leg_name_resolve(redefine->command, &redefine->mirror, request->leg, &number);

	*place = number == LEG_NAME_LOG ? LEGS_LOG_PLACE : (uint8_t)(number - 1);
	if (failed)
		return failed;
	if (number > count && number <= redefine->mirror.shape.count)
		return command_fail_to(
			redefine->command,
			"leg %" PRIu32
			" of %s is a spare: 'remove' it, then 'add --spare' the new disk",
			number, title);
	if (number > count)
		return command_fail_to(redefine->command,
				       "%s has no leg %" PRIu32 ": its legs are 1 to %d", title,
				       number, count);
	if (number == LEG_NAME_LOG && !redefine->mirror.shape.has_log)
		return command_fail_to(redefine->command,
				       "%s has no log device: its table was made without '--log'",
				       title);
	name_subject(redefine, number);
	return 0;
}

/* --- a change that the same command has made before, on this node or another --- */

/* The plan gets what was done, and this node the name that was given here for the new disk. */
static bool take_last(struct redefine *redefine, int place)
{
	const struct leg_request *request = redefine->request;
	const struct defined_mirror *mirror = &redefine->mirror;
	const char *paths[DISK_PLACES];

	memcpy(redefine->plan.redefinition.sources, mirror->last.sources, DISK_PLACES);
	if (place < 0)
		return true;
	redefine->plan.paths[place] = request->disk;
	for (int i = 0; i < DISK_PLACES; i++)
		paths[i] = i == place ? request->disk : mirror->paths.paths[i];
	if (!request->is_dry_run)
		(void)disk_set_file_store_paths(mirror->uuid, mirror->shape.devices_id, paths);
	return true;
}

static bool brought_one_disk(const struct defined_mirror *mirror)
{
	struct redefinition last = {.shape = mirror->shape};

	memcpy(last.sources, mirror->last.sources, DISK_PLACES);
	return __builtin_popcount(redefinition_new_places(&last)) == 1;
}

/* `word` may stand for the disk with this identity, which the last redefinition has removed. */
static bool has_just_left(const struct defined_mirror *mirror, const char *id, const char *word)
{
	for (uint8_t place = 0; place < LEGS_MAX && mirror->last.base_id; place++)
		if (strcmp(mirror->last.disks.list.ids[place], id) == 0 &&
		    defined_mirror_lost(mirror, place))
			return leg_name_place(mirror, word) < 0 || leg_name_has_left(mirror, word);
	return false;
}

/* The label of the new disk says which one it replaces. */
static bool is_replaced_by_label(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct defined_mirror *mirror = &redefine->mirror;
	int named = leg_name_place(mirror, request->leg);
	struct label label;
	int place;
	int old;

	if (!redefine_label_read(mirror, request->disk, &label) || !*label.header.replaces)
		return false;
	place = disk_set_place_of(&mirror->set, label.header.id);
	old = disk_set_place_of(&mirror->set, label.header.replaces);
	if (place < 0 || named == LEGS_LOG_PLACE ||
	    ((size_t)place < mirror->log->leg_count && !leg_is_in_use(&mirror->log->legs[place])))
		return false;
	if (old >= 0 && named == old)
		name_subject(redefine, (uint32_t)old + 1);
	redefine->plan.replaces = old >= 0 && named == old ? mirror->disks.list.ids[old] : NULL;
	return old >= 0 ? named == old : has_just_left(mirror, label.header.replaces, request->leg);
}

/* A leg that has gone out of use since may be replaced by its own disk. */
static bool is_replaced(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct defined_mirror *mirror = &redefine->mirror;
	int place = defined_mirror_got(mirror, request->disk);

	if (mirror->has_labels && place != LEGS_LOG_PLACE)
		return is_replaced_by_label(redefine);
	if (place < 0 || !brought_one_disk(mirror) || !leg_name_has_left(mirror, request->leg))
		return false;
	return ((size_t)place >= mirror->log->leg_count ||
		leg_is_in_use(&mirror->log->legs[place])) &&
	       take_last(redefine, place);
}

static bool is_added(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct mirror_shape *shape = &redefine->mirror.shape;
	int place = defined_mirror_got(&redefine->mirror, request->disk);

	return place >= 0 && place < shape->count && brought_one_disk(&redefine->mirror) &&
	       (place >= shape->count - shape->spares) == request->is_spare &&
	       take_last(redefine, place);
}

/* A number means the present legs, unless these have changed since the command began. */
static bool is_removed(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct defined_mirror *mirror = &redefine->mirror;
	struct label label;
	int place = leg_name_place(mirror, request->leg);

	if (place == LEGS_LOG_PLACE)
		return false;
	if (place < 0 && redefine_label_relation(mirror, request->leg, &label) == RELATION_STRAY)
		return true;
	if (mirror->last.disks.list.shape.count <= mirror->shape.count ||
	    (redefine->has_leg_number && mirror->last.base_id != redefine->first_id))
		return false;
	return leg_name_has_left(mirror, request->leg) && take_last(redefine, -1);
}

/* --- plans --- */

/* A mirror that was adopted may keep a log device of its own. */
static bool plan_labelled_log(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct defined_mirror *mirror = &redefine->mirror;
	const char *log = mirror->disks.list.ids[LEGS_LOG_PLACE];
	int place = leg_name_place(mirror, request->disk);
	struct new_disk disk;

	if (label_is_stand_in(log))
		return true;
	if (place >= 0 && place < mirror->shape.count &&
	    label_is_id(mirror->disks.list.ids[place])) {
		redefine->plan.redefinition.sources[LEGS_LOG_PLACE] = DISK_IS_NEW;
		return true;
	}
	if (label_is_id(log) || (disk_token_describe(request->disk, &disk) && !*disk.id))
		return redefine_plan_refuse(
			&redefine->plan,
			"a labelled mirror keeps its log on the legs that have a label: name one");
	return redefine_plan_replace(&redefine->plan, mirror->log, LEGS_LOG_PLACE, request->disk);
}

/* A leg that has all data stays until the new one is complete. clogd removes it then. */
static bool plan_labelled_leg(struct redefine *redefine, uint8_t place)
{
	const struct leg_request *request = redefine->request;
	const struct log_status *log = redefine->mirror.log;
	const char *id = disk_set_id_at(&redefine->mirror.set, place, LABEL_ID_PREFIX);

	redefine->plan.replaces = id;
	if (place >= log->leg_count || strcmp(log->legs[place].state, "in use") == 0)
		return redefine_plan_add(&redefine->plan, log, request->disk, false);
	return redefine_plan_replace(&redefine->plan, log, place, request->disk);
}

/* For a leg that leaves at once. */
static bool may_give_up(struct redefine *redefine, uint8_t place)
{
	char reason[VERIFY_LEGS_REASON_SIZE];

	return !verify_legs_is_needed(redefine->mirror.log, place, reason, sizeof(reason)) ||
	       redefine_plan_refuse(&redefine->plan, "%s", reason);
}

static int plan_replace(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct mirror_shape *shape = &redefine->mirror.shape;
	uint8_t place;
	int failed = find_place(redefine, shape->count - shape->spares, &place);
	bool is_made;

	if (failed)
		return failed;
	if (!redefine->mirror.has_labels)
		is_made = may_give_up(redefine, place) &&
			  redefine_plan_replace(&redefine->plan, redefine->mirror.log, place,
						request->disk);
	else
		is_made = place == LEGS_LOG_PLACE ? plan_labelled_log(redefine)
						  : plan_labelled_leg(redefine, place);
	return is_made ? 0 : CTL_ATTENTION;
}

static int plan_add(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;

	return redefine_plan_add(&redefine->plan, redefine->mirror.log, request->disk,
				 request->is_spare)
		       ? 0
		       : CTL_ATTENTION;
}

static int plan_remove(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	uint8_t place;
	int failed = find_place(redefine, redefine->mirror.shape.count, &place);

	if (failed)
		return failed;
	if (place == LEGS_LOG_PLACE)
		return command_fail_to(redefine->command,
				       "'%s' is the log device, not a leg: it can only be replaced",
				       request->leg);
	if (!request->force && !may_give_up(redefine, place))
		return CTL_ATTENTION;
	return redefine_plan_remove(&redefine->plan, redefine->mirror.log, place) ? 0
										  : CTL_ATTENTION;
}

/* --- the result --- */

/* The unit knows nothing of the change, so its legs are still numbered as before. */
static void say_unit(const struct redefine *redefine)
{
	const struct redefine_plan *plan = &redefine->plan;
	const struct mirror_shape *shape = &plan->redefinition.shape;

	printf("Now change the unit that creates %s at boot: '--devices-id %" PRIu32 "'",
	       redefine->mirror.log->title, shape->devices_id);
	if (plan->paths[LEGS_LOG_PLACE])
		printf(" and '--log %s'", plan->paths[LEGS_LOG_PLACE]);
	for (uint8_t place = 0; place < shape->count; place++) {
		if (place == 0)
			printf(", and these legs: ");
		else
			printf(place == shape->count - shape->spares ? "; as spares: " : ", ");
		if (plan->paths[place])
			printf("%s", plan->paths[place]);
		else
			printf("the present leg %d", plan->redefinition.sources[place] + 1);
	}
	printf("\n");
}

static void say_log(const struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct defined_mirror *mirror = &redefine->mirror;

	if (label_has_log_on_legs(&mirror->set) && redefine->was_done)
		printf("%s has its log on all legs: there is nothing to do\n", mirror->log->title);
	else if (redefine->plan.paths[LEGS_LOG_PLACE] || redefine->was_done)
		printf("%s has the log of %s now\n", request->disk, mirror->log->title);
	else
		printf("%s has its log on all legs now\n", mirror->log->title);
}

static void say_result(const struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	const struct defined_mirror *mirror = &redefine->mirror;
	const char *title = mirror->log->title;
	int old = redefine->plan.replaces ? disk_set_place_of(&mirror->set, redefine->plan.replaces)
					  : -1;
	bool is_log = redefine->plan.paths[LEGS_LOG_PLACE] ||
		      (request->disk && request->leg &&
		       leg_name_place(mirror, request->leg) == LEGS_LOG_PLACE);

	if (!mirror->has_labels)
		say_unit(redefine);
	if (is_log)
		say_log(redefine);
	else if (request->is_spare)
		printf("%s is a spare of %s now\n", request->disk, title);
	else if (request->disk)
		printf("%s is a leg of %s now, and %s is being copied to it\n", request->disk,
		       title, redefine->has_zeroed ? "what was written" : "everything");
	else
		printf("%s is no longer part of %s on any node\n",
		       *redefine->subject ? redefine->subject : request->leg, title);
	if (old >= 0 && memchr(redefine->plan.redefinition.sources, old, DISK_PLACES))
		printf("%s stays in use until then, and clogd removes it by itself: 'clogctl watch "
		       "%s' shows the progress\n",
		       redefine->subject, title);
	else if (request->leg && !mirror->has_labels)
		printf("udev keeps hiding the old disk. To use it otherwise, erase it and run "
		       "'clogd-disks release DISK'\n");
	else if (request->leg && !is_log)
		printf("To use the old disk otherwise, run 'clogctl wipe DISK'\n");
}

static int run(struct redefine *redefine)
{
	const struct leg_request *request = redefine->request;
	uint32_t number;
	int failed;

	if (request->leg && leg_name_parse(request->leg, &number)) {
		name_subject(redefine, number);
		if (number == LEG_NAME_LOG)
			redefine->parameter = "log";
		else
			redefine->has_leg_number = true;
	}
	failed = redefine_run(redefine);
	if (failed)
		return failed;
	if (!request->is_dry_run)
		say_result(redefine);
	else if (redefine->was_done)
		printf("%s has been changed like that already\n", redefine->mirror.log->title);
	defined_mirror_free(&redefine->mirror);
	return CTL_FINE;
}

int leg_redefine_replace(const struct command *command, struct leg_request *request)
{
	struct redefine redefine = begin(command, request);

	redefine.is_done = is_replaced;
	redefine.make_plan = plan_replace;
	return run(&redefine);
}

int leg_redefine_add(const struct command *command, struct leg_request *request)
{
	struct redefine redefine = begin(command, request);

	redefine.is_done = is_added;
	redefine.make_plan = plan_add;
	return run(&redefine);
}

int leg_redefine_remove(const struct command *command, struct leg_request *request)
{
	struct redefine redefine = begin(command, request);

	redefine.is_done = is_removed;
	redefine.make_plan = plan_remove;
	return run(&redefine);
}
