/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/leg_replace.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/text_append.h"
#include "daemons/clogctl/commands/managed.h"
#include "daemons/clogctl/commands/replace_change.h"
#include "daemons/clogctl/commands/replace_disk.h"
#include "daemons/clogctl/commands/replace_offers.h"
#include "daemons/clogctl/commands/replace_plan.h"
#include "daemons/clogctl/commands/replace_status.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/disk_set_file.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/replace_mirror.h"

#define MEET_MS   1000
#define SURE      3
#define OTHERS_MS 600000 /* for the administrator to give the command on the other nodes */
#define SUSPEND_S 30     /* for all nodes to suspend the mirror, while its writes wait */

#define TEXT_SIZE         1024
#define PATH_IN_TABLE_MAX 128 /* the kernel has room for 331 characters of the log's words */

struct replacement {
	const struct command *command;
	size_t place; /* of the leg, or REPLACE_LOG_PLACE */
	char title[CTL_LINE_SIZE];

	struct replace_status status;
	struct replace_mirror mirror;
	struct replace_disk disk;
	struct replace_plan plan;
	struct replace_offers offers;
	unsigned int complete; /* meetings, one after the other, at which no node was missing */
};

static volatile sig_atomic_t interrupted;

static void interrupt(int number)
{
	(void)number;
	interrupted = 1;
}

static void catch_signals(void)
{
	struct sigaction action = {.sa_handler = interrupt};
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};

	interrupted = 0;
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		(void)sigaction(numbers[i], &action, NULL);
}

/* --- may it be? --- */

static bool is_log(const struct replacement *replacement)
{
	return replacement->place == REPLACE_LOG_PLACE;
}

static int refuse(const struct replacement *replacement, const char *reason)
{
	if (is_log(replacement))
		return command_fail_to(replacement->command,
				       "%s: the log device stays as it is: %s", replacement->title,
				       reason);
	return command_fail_to(replacement->command, "%s: leg %zu stays as it is: %s",
			       replacement->title, replacement->place + 1, reason);
}

/* Where clogd cannot keep the log in memory, the mirror has failed with its log device. */
static bool is_in_use(const struct replacement *replacement)
{
	return replace_status_is(&replacement->status, "active") ||
	       (is_log(replacement) && replace_status_is(&replacement->status, "failed"));
}

static bool has(const struct id_list *list, uint64_t id)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->ids[i] == id)
			return true;
	return false;
}

/* Those whose daemon was restarted are there, and suspend the mirror like the others. */
static bool any_may_write_unseen(const struct log_status *log)
{
	for (size_t i = 0; i < log->unheard.count; i++)
		if (!has(&log->attached, log->unheard.ids[i]))
			return true;
	return log->lost.count > 0;
}

static int check_log(const struct replacement *replacement)
{
	const struct log_status *log = replacement->status.log;
	char reason[TEXT_SIZE];

	if (!replacement->status.status.node.quorate)
		return refuse(replacement, "this node has no quorum");
	if (managed_by_pacemaker(MANAGED_CIB, log->name)) {
		(void)snprintf(reason, sizeof(reason),
			       "Pacemaker manages the mirror: change the parameter '%s' of its "
			       "resource. If it does not any more, delete the cluster property "
			       "clogd-devices-%s first",
			       is_log(replacement) ? "log" : "legs", log->name);
		return refuse(replacement, reason);
	}
	if (!is_in_use(replacement)) {
		(void)snprintf(reason, sizeof(reason), "the mirror is %s here%s%s", log->state,
			       *log->reason ? ": " : "", log->reason);
		return refuse(replacement, reason);
	}
	if (!replacement->status.devices_id)
		return refuse(
			replacement,
			"the mirror's table has no device-set number, by which clogd would "
			"refuse a node with the old disk: LVM manages it, or it needs a table "
			"with '--devices-id'");
	if (any_may_write_unseen(log))
		return refuse(replacement,
			      "a missing node may still be writing to it: 'clogctl status' shows "
			      "what to do");
	return 0;
}

static int refuse_number(const struct replacement *replacement)
{
	return command_fail_to(replacement->command, "%s has no leg %zu: its legs are 1 to %zu",
			       replacement->title, replacement->place + 1,
			       replacement->mirror.configured.leg_count);
}

static int make_plan(struct replacement *replacement)
{
	char reason[TEXT_SIZE];
	int error = replace_mirror_find(replacement->status.uuid, replacement->status.devices_id,
					&replacement->mirror);

	if (error) {
		(void)snprintf(reason, sizeof(reason), "its table cannot be read: %s",
			       strerror(-error));
		return refuse(replacement, reason);
	}
	if (is_log(replacement) && !mirror_line_log_device(&replacement->mirror.configured))
		return command_fail_to(replacement->command,
				       "%s has no log device: its table was made without '--log'",
				       replacement->title);
	if (!is_log(replacement) && replacement->place >= replacement->mirror.configured.leg_count)
		return refuse_number(replacement);
	if (replace_plan_make(replacement->status.log, replacement->mirror.configured.leg_count,
			      replacement->status.devices_id, replacement->place,
			      &replacement->plan, reason, sizeof(reason)))
		return refuse(replacement, reason);
	if (!replace_mirror_has_leg(&replacement->mirror, replacement->plan.source))
		return refuse(replacement,
			      "the leg that would be copied to the others has failed on this node");
	replacement->offers.own.plan =
		replace_plan_hash(&replacement->plan, replacement->status.uuid);
	return 0;
}

static int check(struct replacement *replacement, const char *device)
{
	char reason[TEXT_SIZE];
	int failed = check_log(replacement);

	if (!failed)
		failed = make_plan(replacement);
	if (failed)
		return failed;
	return replace_disk_open(device, &replacement->mirror.configured, replacement->plan.place,
				 replacement->mirror.table.length_sectors,
				 replacement->status.log->region_bytes,
				 replacement->mirror.sector_bytes, &replacement->disk, reason,
				 sizeof(reason))
		       ? refuse(replacement, reason)
		       : 0;
}

/* --- the other nodes --- */

/* How many members come before this node. */
static size_t own_place(const struct replacement *replacement)
{
	const struct node_status *node = &replacement->status.status.node;
	size_t place = 0;

	for (size_t i = 0; i < node->members.count; i++)
		place += node->members.ids[i] < node->id;
	return place;
}

/* "", or those that have the mirror, and on which the command was not given. */
static void find_missing(const struct replacement *replacement, char *text, size_t size)
{
	const struct id_list *attached = &replacement->status.log->attached;
	struct id_list missing = {calloc(attached->count + 1, sizeof(*missing.ids)), 0};

	*text = '\0';
	for (size_t i = 0; missing.ids && i < attached->count; i++)
		if (attached->ids[i] != replacement->status.status.node.id &&
		    !replace_offers_has(&replacement->offers, attached->ids[i]))
			missing.ids[missing.count++] = attached->ids[i];
	if (missing.count)
		text_nodes(text, size, &missing);
	free(missing.ids);
}

/* The next start of the mirror would use the old disk. */
static void say_table(const struct replacement *replacement)
{
	char legs[TEXT_SIZE] = "";

	for (size_t i = 0; i < replacement->mirror.configured.leg_count; i++) {
		size_t former = replace_plan_former(&replacement->plan, i);

		text_append(legs, sizeof(legs), "%s", i ? ", " : "");
		if (former == replacement->plan.place)
			text_append(legs, sizeof(legs), "%s", replacement->disk.path);
		else
			text_append(legs, sizeof(legs), "the present leg %zu", former + 1);
	}
	printf("Now change the unit that creates %s at boot: '--devices-id %" PRIu32 "'",
	       replacement->title, replacement->plan.devices_id);
	if (is_log(replacement))
		printf(" and '--log %s'", replacement->disk.path);
	printf(", and these legs: %s\n", legs);
}

static int give_up(struct replacement *replacement, const char *reason)
{
	replace_offers_withdraw(&replacement->offers, own_place(replacement));
	return refuse(replacement, reason);
}

/* A node that suspends the mirror for a moment is missing nowhere then. But those that have begun count as changing. */
static bool may_begin(struct replacement *replacement, const char *missing)
{
	if (*missing || replacement->status.log->changing.count > 0)
		replacement->complete = 0;
	else
		replacement->complete++;
	return replacement->complete >= SURE || replace_offers_begun(&replacement->offers);
}

/* Until all can change, or another node has seen that. */
static int wait_for_offers(struct replacement *replacement)
{
	char missing[TEXT_SIZE] = "";
	char said[TEXT_SIZE] = "";
	char reason[2 * TEXT_SIZE];

	for (unsigned int waited_ms = 0; waited_ms < OTHERS_MS; waited_ms += MEET_MS) {
		if (interrupted)
			return give_up(replacement, "interrupted");
		if (replace_offers_meet(&replacement->offers, own_place(replacement))) {
			(void)snprintf(reason, sizeof(reason), "%s cannot be read and written",
				       replacement->disk.path);
			return refuse(replacement, reason);
		}
		find_missing(replacement, missing, sizeof(missing));
		if (is_in_use(replacement) && may_begin(replacement, missing))
			return 0;
		if (*missing && strcmp(missing, said) != 0)
			printf("Waiting for %s: give the same command there, with the name that "
			       "the "
			       "same disk has there\n",
			       missing);
		(void)fflush(stdout);
		memcpy(said, missing, sizeof(said));
		clock_pause_ms(MEET_MS);
		/* While clogd changes the legs itself, it is as it was. */
		if (replace_status_look(&replacement->status) && is_in_use(replacement) &&
		    make_plan(replacement)) {
			replace_offers_withdraw(&replacement->offers, own_place(replacement));
			return CTL_ATTENTION;
		}
	}
	(void)snprintf(reason, sizeof(reason),
		       "the command was not given on %s, or names another disk there", missing);
	return give_up(replacement, reason);
}

/* --- the change --- */

/* By its path, as in the administrator's table: it stays the same when the disk comes back under another number. */
static const char *name_in_table(const struct replacement *replacement)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789/._-+:=@";
	const char *path = replacement->disk.path;

	return is_log(replacement) && *path == '/' && strlen(path) <= PATH_IN_TABLE_MAX &&
			       !path[strspn(path, plain)]
		       ? path
		       : replacement->disk.number;
}

/* A disk that has no identity, or is absent now, is found again only by its name. Names are kept for each number. */
static void keep_names(const struct replacement *replacement)
{
	const struct replace_plan *plan = &replacement->plan;
	const char *names[DISK_PLACES];
	struct disk_paths former;

	disk_set_file_load_paths(replacement->status.uuid, replacement->status.devices_id, &former);
	for (size_t place = 0; place < DISK_PLACES; place++) {
		size_t from = replace_plan_former(plan, place);

		names[place] = from == plan->place ? replacement->disk.path : former.paths[from];
	}
	if (is_log(replacement))
		names[LEGS_LOG_PLACE] = replacement->disk.path;
	(void)disk_set_file_store_paths(replacement->status.uuid, plan->devices_id, names);
}

static int change(struct replacement *replacement)
{
	char parameters[MIRROR_LINE_SIZE];
	char reason[TEXT_SIZE];
	int error = replace_plan_table(&replacement->plan, &replacement->mirror.configured,
				       name_in_table(replacement), parameters);

	if (!error)
		error = replace_change(&replacement->mirror, parameters, &replacement->status,
				       SUSPEND_S, PROCESS_RUN_DIR);
	if (error) {
		replace_change_reason(error, SUSPEND_S, reason, sizeof(reason));
		return refuse(replacement, reason);
	}
	if (replace_status_is_taken(&replacement->status))
		return CTL_FINE;
	return command_fail_to(replacement->command, "%s: clogd refuses the new table: %s",
			       replacement->title, replacement->status.log->reason);
}

static int replace(struct replacement *replacement)
{
	int failed;

	say_table(replacement);
	replacement->offers.descriptor = replacement->disk.descriptor;
	replacement->offers.own.node = (uint32_t)replacement->status.status.node.id;
	replacement->offers.own.beat = (uint64_t)time(NULL) << 16;
	catch_signals();
	failed = wait_for_offers(replacement);
	if (failed)
		return failed;
	replacement->offers.own.begun = true;
	(void)replace_offers_meet(&replacement->offers, own_place(replacement));
	/* Nothing must come there from here on but what the mirror writes. */
	close(replacement->disk.descriptor);
	keep_names(replacement);
	failed = change(replacement);
	if (!failed && is_log(replacement))
		printf("%s has the log of %s now, and everything is being resynced\n",
		       replacement->disk.path, replacement->title);
	else if (!failed)
		printf("%s is a leg of %s now, and everything is being copied to it\n",
		       replacement->disk.path, replacement->title);
	if (!failed)
		printf("udev keeps hiding the old disk. To use it otherwise, erase it and run "
		       "'clogd-disks release DISK'\n");
	return failed;
}

int leg_replace_run(const struct command *command, const char *log, size_t place,
		    const char *device)
{
	struct replacement replacement = {.command = command, .place = place};
	struct replace_status *status = &replacement.status;
	char *words[] = {status->uuid};
	int failed;

	(void)snprintf(status->uuid, sizeof(status->uuid), "%s", log);
	failed = command_ask_logs(command, COMMAND_BRIEF, words, 1, &status->status);
	if (failed)
		return failed;
	replace_status_begin(status);
	(void)snprintf(replacement.title, sizeof(replacement.title), "%s", status->log->title);
	(void)snprintf(status->uuid, sizeof(status->uuid), "%s", status->log->uuid);
	failed = check(&replacement, device);
	if (!failed)
		failed = replace(&replacement);
	status_free(&status->status);
	return failed;
}
