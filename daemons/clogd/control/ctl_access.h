/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who may use the control socket: root and the daemon's own user, the members of one group like them, and those of another to read. */
#ifndef CLOGD_DAEMONS_CTL_ACCESS_H
#define CLOGD_DAEMONS_CTL_ACCESS_H

#include <stdbool.h>

#include "common/ctlproto.h"

struct ctl_access;

/*
 * Looks the groups and their members up, which may wait for a directory service:
 * to be called before the loop runs. Who joins a group later is let in after
 * a restart of the daemon. "root" or NULL means no group. NULL, with errno set.
 */
struct ctl_access *ctl_access_new(const char *group, const char *read_group);
void ctl_access_free(struct ctl_access *access);
bool ctl_access_has_groups(const struct ctl_access *access);
/* What the user at the other end of that socket may do. A refusal is logged, for which it takes the turn (turn.h). */
enum ctl_greeting ctl_access_check(struct ctl_access *access, int descriptor);

#endif
