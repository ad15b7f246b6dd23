/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of a labelled mirror's mirror target, as its record calls for it. Values in, values out. */
#ifndef CLOGD_DAEMONS_RECORD_LINE_H
#define CLOGD_DAEMONS_RECORD_LINE_H

#include "cluster/state/label/label.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/dm/mirror_line.h"

/* What stays the same when the mirror gets other legs. */
struct record_settings {
	const char *uuid;
	uint64_t region_size_sectors;
	struct mirror_switches switches;
	bool has_reserve; /* see LOGARGS_RESERVE */
	const char *
		log_type; /* MIRROR_LOG_OF_KERNEL or MIRROR_LOG_OF_MODULE; each node decides that for itself */
};

/* At a start. Both borrow the UUID and the log's type. */
struct record_settings record_settings_of_label(const struct label_record *record,
						const char *log_type);
/* Afterwards the kernel has them. */
struct record_settings record_settings_of_table(const struct mirror_line *live);

/* The line with all disks, whose legs end with the spares. It borrows from `disks` and the settings' texts. */
void record_line_make(const struct record_settings *settings, const struct disk_devices *disks,
		      struct mirror_line *line);

#endif
