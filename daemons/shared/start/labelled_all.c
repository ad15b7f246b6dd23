/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/start/labelled_all.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/text_append.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/start/labelled_cib.h"
#include "daemons/shared/start/labelled_expected.h"

/* Disks that were given to something else may keep the remains of a label for years. */
static bool is_abandoned(const struct labelled_mirror *mirror)
{
	return !mirror->is_intact && !mirror->is_remembered;
}

void labelled_all_leave_to_pacemaker(const struct labelled_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct labelled_mirror *mirror = &list->mirrors[i];
		struct label_reading *reading = labelled_list_read(list, mirror->uuid);

		if (label_has_option(&reading->newest, LABELLED_BY_PACEMAKER) ||
		    labelled_cib_has(LABELLED_CIB, mirror->name))
			label_file_set_down(mirror->uuid, true);
		free(reading);
	}
}

bool labelled_all_any_for_boot(const struct labelled_list *list)
{
	bool is_found = false;

	for (size_t i = 0; i < list->count && !is_found; i++) {
		struct label_reading *reading = labelled_list_read(list, list->mirrors[i].uuid);

		is_found = reading->newest.generation && labelled_is_expected(&reading->newest) &&
			   !is_abandoned(&list->mirrors[i]);
		free(reading);
	}
	return is_found;
}

static bool is_wanted(const struct labelled_up *up, const struct labelled_list *list,
		      const struct labelled_mirror *mirror)
{
	struct label_reading *reading = labelled_list_read(list, mirror->uuid);
	bool is_started = !up->is_boot || labelled_is_expected(&reading->newest);
	char reason[LABELLED_REASON_SIZE] = "";

	if (is_abandoned(mirror))
		text_append(reason, sizeof(reason), "all its labels here are damaged");
	else if (mirror->owner != LABEL_OWN)
		labelled_describe_owner(mirror, reason, sizeof(reason));
	else if (!reading->newest.generation)
		text_append(reason, sizeof(reason), "only clones of its disks are here");
	if (*reason)
		reporter_say(up->reporter, REPORTER_WARNING, "%s is left alone: %s", mirror->name,
			     reason);
	if (*reason && is_started && mirror->is_remembered && !up->is_dry_run)
		labelled_expected_note_attempt(mirror, reason);
	free(reading);
	return is_started && !*reason;
}

/* By their names, so that one that is ambiguous is refused. */
char **labelled_all_choose(const struct labelled_up *up, const struct labelled_list *list,
			   size_t *count)
{
	char **names = memory_new(list->count + 1, sizeof(*names));

	*count = 0;
	for (size_t i = 0; i < list->count; i++) {
		const struct labelled_mirror *mirror = &list->mirrors[i];
		char reason[LABELLED_REASON_SIZE];
		const struct labelled_mirror *chosen =
			labelled_list_find(list, mirror->name, reason);

		if ((!chosen || chosen == mirror) &&
		    (!*count || strcmp(names[*count - 1], mirror->name) != 0) &&
		    is_wanted(up, list, mirror))
			names[(*count)++] = memory_string(mirror->name);
	}
	return names;
}
