/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which header "clogctl repair" gives a disk, or why it gives none. No I/O. */
#ifndef CLOGD_CLOGCTL_REPAIR_PLAN_H
#define CLOGD_CLOGCTL_REPAIR_PLAN_H

#include "daemons/shared/start/labelled_list.h"

struct repair_request {
	const char *path;
	struct label_disk disk; /* whose label is not intact */
	bool keeps_data;
	uint32_t leg;               /* from 1 on; 0: not given */
	uint64_t data_offset_bytes; /* 0: not given */
	/* Its mirror */
	struct label_record newest;
	const struct label_group *group; /* borrowed */
	bool is_up;
};

struct repair_plan {
	struct label_header header;
	uint8_t place;
	char text[LABELLED_REASON_SIZE]; /* what will happen, or the reason for a refusal */
};

/* False: it is refused. */
bool repair_plan(const struct repair_request *request, struct repair_plan *plan);

#endif
