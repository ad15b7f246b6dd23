/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this node does about a proposal before it votes (cluster/state/record/proposal.h). It runs in a helper process, which is
 * killed when the proposal's time is up.
 */
#ifndef CLOGD_DAEMONS_PREPARE_H
#define CLOGD_DAEMONS_PREPARE_H

struct helper_request;

/* HELPER_VOTE. Returns 0 or a negative errno. */
int prepare_vote(const struct helper_request *asked);

#endif
