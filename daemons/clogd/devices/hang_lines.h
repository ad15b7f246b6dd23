/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the lines that the helper prints for a survey (hang_child.h) into what the engine takes. */
#ifndef CLOGD_DAEMONS_HANG_LINES_H
#define CLOGD_DAEMONS_HANG_LINES_H

#include "daemons/clogd/devices/hang_watch.h"
#include "daemons/shared/disk_scan.h"

struct hang_lines {
	struct hang_survey survey;
	char (*queue_devices)[DISK_NUMBER_SIZE]; /* MAJOR:MINOR for each of its queues */
	bool wants_another;
};

/* Overwrites the text. Lines that make no sense are skipped. Of the settings it uses `place_of`. */
void hang_lines_parse(char *text, const struct hang_watch_settings *settings,
		      struct hang_lines *lines);
void hang_lines_free(struct hang_lines *lines);

#endif
