/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What this node knows of the disks of a mirror that is active here: the daemon's status, and its record or table. */
#ifndef CLOGD_CLOGCTL_DEFINED_MIRROR_H
#define CLOGD_CLOGCTL_DEFINED_MIRROR_H

#include "daemons/clogctl/cli/command.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/dm/legs_plan.h"
#include "daemons/shared/files/disk_set_file.h"

/* It must not be copied: `line` points into itself. */
struct defined_mirror {
	struct status status;
	const struct log_status *log;
	bool has_labels;

	/* The rest is filled by defined_mirror_read(). */
	char uuid[ULOG_UUID_SIZE]; /* as it is, where the status has it printable */
	struct legs_names names;
	bool is_from_record; /* it is labelled, and so are all its disks */
	/* The administrator's table; the live table for a mirror that is from its record. */
	struct mirror_line line;
	/* The size is the agreed one, which the table may not have yet. */
	struct mirror_shape shape;
	struct disk_set set;
	/* A foreign disk counts as absent. A labelled one has the identity of its label, and the number of the disk itself. */
	struct disk_devices disks;
	struct disk_paths paths;
	/* The redefinition that has given the mirror its number; `base_id` 0: this node knows of none. */
	struct {
		uint32_t base_id;
		uint8_t sources[DISK_PLACES]; /* as in struct redefinition */
		/* Those that the mirror had before. Of a labelled disk only the identity counts. */
		struct disk_devices disks;
	} last;
};

/*
 * `word`: what people call it. If its tables are changing, this first waits up to `limit_ms` for the end of that. 0, or the exit
 * status of a failure that has been reported; then there is nothing to free.
 */
int defined_mirror_ask(const struct command *command, const char *word, uint64_t limit_ms,
		       struct defined_mirror *mirror);
/* Needs root. No disk is opened. 0 or a negative errno. */
int defined_mirror_read(struct defined_mirror *mirror);
void defined_mirror_free(struct defined_mirror *mirror);

/* The place to which `last` has brought the disk of this name, or -1. */
int defined_mirror_got(const struct defined_mirror *mirror, const char *path);
/* Whether `last` has removed the disk that had this place. */
bool defined_mirror_lost(const struct defined_mirror *mirror, uint8_t former_place);

#endif
