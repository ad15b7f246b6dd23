/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the helper's answer to HELPER_HANG_SURVEY into what the engine takes. */
#ifndef CLOGD_DAEMONS_HANG_FINDINGS_H
#define CLOGD_DAEMONS_HANG_FINDINGS_H

#include "common/bytes.h"
#include "daemons/clogd/devices/helper_actions.h"

struct hang_findings {
	struct hang_survey survey;
	char (*queue_devices)[DISK_NUMBER_SIZE]; /* MAJOR:MINOR for each of its queues */
	bool wants_another;
};

/* `place_of` and its context are those of struct hang_watch_settings. */
void hang_findings_read(const struct bytes_buffer *answer, void *context,
			uint8_t (*place_of)(void *context, const char *uuid, const char *device),
			struct hang_findings *found);
void hang_findings_free(struct hang_findings *found);

#endif
