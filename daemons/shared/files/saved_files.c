/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/saved_files.h"

#include <stdlib.h>
#include <sys/stat.h>

const char *saved_files_directory(bool is_needed)
{
	static const char usual[] = "/var/lib/clogd";
	const char *named = getenv("STATE_DIRECTORY");

	if (is_needed)
		(void)mkdir(named ? named : usual, 0700);
	return named ? named : usual;
}

const struct saved_file saved_files[SAVED_KINDS] = {
	[SAVED_ATTACHED] = {SAVED_IN_RUN_BY_UUID, .name = "attached"},
	[SAVED_UNATTENDED] = {SAVED_IN_RUN_BY_UUID, .name = "unattended"},
	[SAVED_ONE_LEG] = {SAVED_IN_RUN_BY_UUID, .name = "one-leg", .has_value = true},
	[SAVED_LIVE] = {SAVED_IN_RUN_BY_UUID, .name = "live", .has_value = true},
	[SAVED_LABELLED_TABLE] = {SAVED_IN_RUN_BY_UUID, .name = "read-bypass"},
	[SAVED_DROPPED] = {SAVED_IN_RUN_BY_UUID, .name = "dropped", .has_value = true},
	[SAVED_ERROR] = {SAVED_IN_RUN_BY_UUID, .name = "errors"},
	[SAVED_SUSPENDED] = {SAVED_IN_RUN_BY_UUID, .name = "held"},
	[SAVED_RECONNECTING] = {SAVED_IN_RUN_BY_UUID, .name = "reconnecting"},
	[SAVED_INTERRUPTED] = {SAVED_IN_RUN_BY_UUID, .name = "interrupted"},
	[SAVED_KNOWN_NODES] = {SAVED_IN_STATE, .name = "nodes"},
	[SAVED_LABEL] = {SAVED_IN_LEGS, .name = ".label"},
	[SAVED_SEEN_DISKS] = {SAVED_IN_LEGS, .name = ".names"},
	[SAVED_LEGS] = {SAVED_IN_LEGS, .name = "", .is_vital = true},
	[SAVED_OUTAGES] = {SAVED_IN_LEGS, .name = ".out"},
	[SAVED_COMPARISON] = {SAVED_IN_LEGS, .name = ".equal"},
	[SAVED_DEVICES] = {SAVED_IN_LEGS, .name = ".used"},
	[SAVED_DISK_SET] = {SAVED_IN_LEGS, .name = ".set", .is_vital = true},
	[SAVED_GENERATIONS] = {SAVED_IN_LEGS, .name = ".seen", .is_vital = true},
	[SAVED_WITNESS] = {SAVED_IN_LEGS, .name = ".node"},
	[SAVED_PREFERENCE] = {SAVED_IN_LEGS, .name = ".reads"},
	[SAVED_FENCINGS] = {SAVED_IN_STATE, .name = "fencings"},
	[SAVED_HEARD] = {SAVED_IN_RUN, .name = "unfenced", .has_value = true},
	[SAVED_SERVING_RING] = {SAVED_IN_RUN, .name = "ring", .has_value = true},
	[SAVED_UP_TO_DATE_RING] = {SAVED_IN_RUN, .name = "up-to-date", .has_value = true},
	[SAVED_FENCING_NODES] = {SAVED_IN_STATE, .name = "fencing-on"},
};
