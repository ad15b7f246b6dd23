/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps two commands from creating mirrors with the same name, also on different nodes. Each command announces the name on its own
 * node, and then has all nodes check it. The cluster runs such checks one after the other, so the first one wins. A claim ends
 * with its process, and so never stands in the way of repeating a command that was killed.
 *
 * A command that enlarges a mirror claims its UUID in the same way, with any word of its own for `uuid`.
 *
 * `directory` is PROCESS_RUN_DIR. `uuid`: of the mirror to be, which tells the commands apart.
 */
#ifndef CLOGD_DAEMONS_NAME_CLAIM_H
#define CLOGD_DAEMONS_NAME_CLAIM_H

#include <stdbool.h>

/* Returns a descriptor, which holds the claim; -EBUSY: another command on this node has one; or another negative errno. */
int name_claim_announce(const char *directory, const char *name, const char *uuid);
/* On each node. False: the check of another command, which runs here, has come first. */
bool name_claim_check(const char *directory, const char *name, const char *uuid);

#endif
