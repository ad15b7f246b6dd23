/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A proposal (cluster/state/record/proposal.h) as a line of text: that is how it gets from clogctl to the daemon.
 *
 * clogctl hands it over in a file under /run/clogd. A request on the control socket would be too short for it, and may come
 * from a user who must not be able to overwrite disks.
 */
#ifndef CLOGD_DAEMONS_PROPOSAL_LINE_H
#define CLOGD_DAEMONS_PROPOSAL_LINE_H

#include "cluster/state/record/proposal.h"

/* `ticket` tells the files of several commands apart. 0 or a negative errno. */
int proposal_line_store(const char *uuid, uint32_t ticket, const struct proposal *proposal);
/* False: there is no such file, or it makes no sense. */
bool proposal_line_load(const char *uuid, uint32_t ticket, struct proposal *proposal);
void proposal_line_remove(const char *uuid, uint32_t ticket);

#endif
