/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the daemon whether this node may start a mirror. */
#ifndef CLOGD_DAEMONS_START_ASK_H
#define CLOGD_DAEMONS_START_ASK_H

#include "cluster/state/start/start_answer.h"

/*
 * `absent`: the places that the mirror is to do without. False: the daemon has rejected the question as malformed. The verdict
 * is ANSWER_NONE then, as it is without a daemon.
 */
bool start_ask(const char *uuid, uint32_t devices_id, uint16_t absent, bool force,
	       struct start_answer *answer);

#endif
