/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Has the volatile write caches of mirrors' legs flushed, by helper processes that threads wait for. A mirror that is being
 * removed cannot be asked for its legs any more: then they are those that its last flush found.
 */
#ifndef CLOGD_DAEMONS_LEG_FLUSH_H
#define CLOGD_DAEMONS_LEG_FLUSH_H

#include <stdint.h>

#include "daemons/clogd/process/workers.h"

struct leg_flush_known;

struct leg_flush {
	struct workers *workers; /* borrowed; answers come from its dispatch */
	void *context;
	/* As engine_legs_flushed takes it. */
	void (*flushed)(void *context, const char *uuid, uint64_t serial, int result);
	struct leg_flush_known *known; /* its own; NULL at first */
};

/* One answer comes for each call. */
void leg_flush_start(struct leg_flush *flush, const char *uuid, uint64_t serial);
void leg_flush_free(struct leg_flush *flush); /* what it holds */

#endif
