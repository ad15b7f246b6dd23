/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks of mirrors by the names that an administrator knows, for the status and the log; also while they are absent. */
#ifndef CLOGD_DAEMONS_DISK_NAMES_H
#define CLOGD_DAEMONS_DISK_NAMES_H

#include "daemons/clogd/control/status_json.h"
#include "daemons/clogd/store/leg_saves.h"

/*
 * A helper has found these devices for the mirror with this disk set. Fills in `devices`, and remembers the names for clogctl and
 * for later daemons.
 */
void disk_names_follow(struct leg_saves *saves, const struct disk_set *set,
		       const struct disk_devices *disks, struct leg_devices *devices);
/* Logs which legs go out of use or come back from one entry to the next. `devices` may be NULL. */
void disk_names_report_change(const struct leg_devices *devices, const struct legs_entry *former,
			      const struct legs_entry *entry);

#endif
