/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the legs of one mirror, at a pace that leaves its users alone, and prints what differs. */
#ifndef CLOGD_CLOGCTL_VERIFY_LOG_H
#define CLOGD_CLOGCTL_VERIFY_LOG_H

#include <json-c/json.h>
#include <stdbool.h>
#include <stdint.h>

#include "daemons/clogctl/answers/status.h"

struct command;

struct verify_options {
	const struct command *command; /* in whose name questions are asked */
	uint64_t limit;                /* bytes a second of each leg; 0: half of the time */
	bool copies;                   /* in the end the right leg is copied over what differs */
	bool is_forced;                /* even if most legs agree against `source` */
	bool reads_unwritten;          /* also what the write map calls so */
	const char *source; /* that leg, as the administrator has named it; NULL: by the majority */
	uint64_t end_ms;    /* of the monotonic clock: stop then; UINT64_MAX: never */
	struct json_object *all; /* print nothing, and add an object for the mirror here; or NULL */
};

/* What ends a program ends the comparison instead, at a place where it can be continued. Before the first. */
void verify_log_catch_signals(bool are_caught);
uint64_t verify_log_now_ms(void);
/* Returns the exit status: CTL_FINE when all was compared, and is equal. */
int verify_log(const struct log_status *log, const struct verify_options *options);

#endif
