/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_down.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/shared/activity.h"
#include "daemons/shared/client/client.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/start/labelled_device.h"
#include "daemons/shared/start/labelled_expected.h"
#include "daemons/shared/start/labelled_node.h"

#define RECALL_MS 1000

/* After this node's last write, so that a snapshot of a disk from before that has an older generation. */
static void advance_labels(struct reporter reporter, const struct labelled_mirror *mirror)
{
	const struct label_update update = {.advances = true, .timeout_ms = LABEL_DISK_HURRIED_MS};
	int error;

	activity_begin("write its labels");
	error = label_update(mirror->uuid, &update);
	if (error)
		reporter_say(reporter, REPORTER_WARNING, "%s: cannot write its labels: %s",
			     mirror->name, label_disk_error_text(error));
	(void)labelled_tell_daemon("keep", mirror->uuid);
}

static int refuse_open(struct reporter reporter, const char *name)
{
	return reporter_fail(
		reporter,
		"%s is in use: unmount it, deactivate its volume group, or close what has it open",
		name);
}

/* Somebody else may have removed the device, and left what is below it. If that is unknown, the mirror counts as up. */
static int take_down(struct reporter reporter, const struct labelled_mirror *mirror, bool exists)
{
	bool was_up = exists || label_member_count(mirror->name) != 0;
	int error = was_up ? labelled_device_remove(mirror->name) : 0;

	if (error == -EBUSY && labelled_device_is_open(mirror->name))
		return refuse_open(reporter, mirror->name);
	if (error)
		return reporter_fail(reporter, "%s cannot be removed: %s", mirror->name,
				     strerror(-error));
	label_file_set_down(mirror->uuid, true);
	if (!was_up)
		return CTL_FINE;
	advance_labels(reporter, mirror);
	/* A read from a disk that hangs keeps its device open. Nothing writes to it any more. */
	error = labelled_device_release_disks(mirror->name);
	if (error)
		reporter_say(reporter, REPORTER_WARNING, "%s: its disks cannot be released yet: %s",
			     mirror->name, strerror(-error));
	return CTL_FINE;
}

static bool exists(const char *name)
{
	struct dm_state state;

	return dm_table_state(name, &state) == 0 && state.exists;
}

/* Without a daemon the kernel would wait forever, even to show the table. */
static int need_daemon(struct reporter reporter)
{
	struct answer answer;
	int error = client_ask("log-level", &answer);

	if (error)
		return reporter_no_daemon(reporter, error);
	free(answer.text);
	return 0;
}

/* `is_found`: its device exists. */
static int stop_mirror(struct reporter reporter, const struct labelled_mirror *mirror,
		       bool is_dry_run, bool *is_found)
{
	int status = exists(labelled_device_name(mirror->name).text) ? need_daemon(reporter) : 0;
	int lock;
	int error;

	if (status)
		return status;
	lock = labelled_device_lock(mirror->name);
	if (lock < 0)
		return reporter_fail(reporter, "%s: %s", mirror->name,
				     lock == -EBUSY ? "another command starts or stops it"
						    : strerror(-lock));
	error = labelled_device_find(mirror);
	*is_found |= !error;
	if (error && error != -ENXIO && error != -EEXIST)
		status = reporter_fail(reporter, "%s: cannot %s: %s", mirror->name, activity_text(),
				       strerror(-error));
	else if (is_dry_run && !error && labelled_device_is_open(mirror->name))
		status = refuse_open(reporter, mirror->name);
	else if (is_dry_run && !error)
		printf("%s would be stopped\n", mirror->name);
	else if (!is_dry_run && error != -EEXIST)
		status = take_down(reporter, mirror, !error);
	labelled_device_unlock(lock);
	return status;
}

static bool has_uuid(const struct labelled_list *list, const char *word)
{
	for (size_t i = 0; i < list->count; i++)
		if (strcmp(list->mirrors[i].uuid, word) == 0)
			return true;
	return false;
}

/* `word` NULL: all. A UUID wins over a name, as in labelled_list_find(). Several mirrors may have had the same name. */
static int stop_matching(struct reporter reporter, const struct labelled_list *list,
			 const char *word, bool is_dry_run)
{
	const char *name = word ? labelled_plain_name(word) : "";
	bool is_uuid = word && has_uuid(list, word);
	bool is_found = false;
	int status = CTL_FINE;

	for (size_t i = 0; i < list->count; i++) {
		const struct labelled_mirror *mirror = &list->mirrors[i];

		if (!word || strcmp(is_uuid ? mirror->uuid : mirror->name, name) == 0) {
			int failed = stop_mirror(reporter, mirror, is_dry_run, &is_found);

			status = failed ? failed : status;
		}
	}
	if (!is_dry_run)
		labelled_expected_dismiss(word);
	if (word && !status && !is_found && exists(name))
		return reporter_fail(reporter,
				     "%s is not a labelled mirror: remove it with dmsetup, or "
				     "run 'clogctl adopt' first",
				     name);
	return status;
}

/* A mirror that is left out of the list would stay up unnoticed. */
static void recall_patiently(struct labelled_list *list)
{
	uint64_t until_ms;

	activity_begin("read " PROCESS_RUN_DIR);
	labelled_list_recall(list);
	/* From now on, so that a slow first read gets a second try too. */
	until_ms = clock_now_ms() + RECALL_MS;
	while (!list->is_whole && clock_pause_before(until_ms)) {
		labelled_list_free(list);
		labelled_list_recall(list);
	}
}

int labelled_down(struct reporter reporter, const char *const *words, size_t count, bool is_dry_run)
{
	struct labelled_list list;
	int status = CTL_FINE;

	recall_patiently(&list);
	if (!count)
		status = stop_matching(reporter, &list, NULL, is_dry_run);
	for (size_t i = 0; i < count; i++) {
		int failed = stop_matching(reporter, &list, words[i], is_dry_run);

		status = failed ? failed : status;
	}
	if (!list.is_whole)
		status = reporter_fail(reporter, "cannot read all files in " PROCESS_RUN_DIR
						 ", so a mirror may still be up");
	activity_end();
	labelled_list_free(&list);
	return status;
}
