/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's part in proposals: the verbs of the control socket (verbs.h), and the engine's port `prepare`. */
#ifndef CLOGD_DAEMONS_PROPOSALS_H
#define CLOGD_DAEMONS_PROPOSALS_H

#include "cluster/state/record/proposal.h"

struct runtime;

/* `words`: what follows the verb. */
void proposals_verb_propose(struct runtime *runtime, uint64_t call, const char *words);
void proposals_verb_status(struct runtime *runtime, uint64_t call, const char *words);
/* Starts a helper process (helper/vote/prepare.h), and gives its vote to the engine. `context` is the runtime. */
void proposals_prepare(void *context, const char *uuid, uint64_t serial,
		       const struct proposal *proposal);

#endif
