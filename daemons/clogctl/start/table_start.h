/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the administrator's table into the one with which the mirror starts on this node: carries out start_plan.h. */
#ifndef CLOGD_CLOGCTL_TABLE_START_H
#define CLOGD_CLOGCTL_TABLE_START_H

#include "cluster/state/start/start_plan.h"
#include "daemons/clogctl/tables/table_line.h"
#include "daemons/shared/disks/disk_name.h"

#define TABLE_START_PATH_SIZE DISK_NAME_SIZE

struct table_start {
	struct start_plan plan; /* its text has the warnings, or the reason of a refusal */
	uint32_t named_id;
	const char *names[DISK_PLACES];                 /* the administrator's, by place */
	char paths[DISK_PLACES][TABLE_START_PATH_SIZE]; /* of the devices that replace them */
};

/*
 * The devices of `request` have only their paths. They are looked up and, like the device-set number, the size and the first
 * leg, corrected; then they point into `start`. May wait for START_LIMIT_MS, have the cluster take absent disks out of use, and
 * create placeholders. False: there is to be no table.
 */
bool table_start_prepare(struct table_request *request, bool force, struct table_start *start);
/* For a table that is printed: tells the daemon's helper under which names missing disks may return. */
void table_start_keep_names(const struct table_request *request, const struct table_start *start);

#endif
