/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/labelled_all.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogctl/commands/labelled_cib.h"
#include "daemons/shared/label_file.h"

static bool is_for_boot(const struct label_record *record)
{
	return !label_has_option(record, LABELLED_UNFINISHED) &&
	       !label_has_option(record, LABELLED_BY_PACEMAKER) &&
	       !label_file_is_down(record->uuid) && !labelled_cib_has(LABELLED_CIB, record->name);
}

bool labelled_all_any_for_boot(const struct labelled_list *list)
{
	bool is_found = false;

	for (size_t i = 0; i < list->count && !is_found; i++) {
		struct label_reading *reading = labelled_list_read(list, list->mirrors[i].uuid);

		is_found = reading->newest.generation && is_for_boot(&reading->newest);
		free(reading);
	}
	return is_found;
}

/* A SAN may show this node the disks of other clusters, and clones. */
static bool is_wanted(const struct labelled_up *up, const struct labelled_list *list,
		      const struct labelled_mirror *mirror, bool is_boot)
{
	struct label_reading *reading = labelled_list_read(list, mirror->uuid);
	const struct label_record *record = &reading->newest;
	bool is_own = record->generation && strcmp(record->cluster, up->node.cluster) == 0;
	bool is_started = is_own && (!is_boot || is_for_boot(record));

	if (!is_own)
		(void)command_fail_to(up->command, "warning: %s is left alone: %s", mirror->name,
				      record->generation ? "it belongs to another cluster"
							 : "only clones of its disks are here");
	free(reading);
	return is_started;
}

/* By their names, so that one that is ambiguous is refused. */
char **labelled_all_choose(const struct labelled_up *up, const struct labelled_list *list,
			   bool is_boot, size_t *count)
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
		    is_wanted(up, list, mirror, is_boot))
			names[(*count)++] = memory_string(mirror->name);
	}
	return names;
}
