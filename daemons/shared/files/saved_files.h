/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which file holds each kind of saved state. The names are released. */
#ifndef CLOGD_DAEMONS_SAVED_FILES_H
#define CLOGD_DAEMONS_SAVED_FILES_H

#include "cluster/state/saved.h"

struct saved_file {
	enum {
		/* Text with one number a line (clogd/store/run_state.h): */
		SAVED_IN_RUN_BY_UUID, /* `name` is a directory in /run/clogd, with a file for each mirror */
		SAVED_IN_RUN,         /* `name` is in /run/clogd */
		SAVED_IN_STATE, /* `name` is in saved_files_directory() */
		/* Bytes (legs_file.h): */
		SAVED_IN_LEGS, /* `name` is the end of the file's name */
	} place;
	const char *name;
	bool has_value; /* it comes before the numbers, as two of them, the upper half first */
	bool is_vital; /* a node that has lost it does not know which legs are the newest (clogd/store/legs_index.h) */
};

extern const struct saved_file saved_files[SAVED_KINDS];

/* For all that lasts over reboots: $STATE_DIRECTORY (systemd's StateDirectory=), or /var/lib/clogd. With `is_needed` it is made. */
const char *saved_files_directory(bool is_needed);

#endif
