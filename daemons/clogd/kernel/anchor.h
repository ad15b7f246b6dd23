/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clogd-anchor: a process that keeps a listening socket open even if it is killed.
 *
 * The kernel repeats an unanswered RESUME for as long as any socket takes it, and otherwise gives it up. A killed process keeps
 * its sockets until it returns from its system call. So the anchor loads a dummy mirror table, whose CTR no daemon answers: the
 * kernel waits for that uninterruptibly, and repeats it for as long as the anchor's own socket listens (dm_consult_userspace()
 * in drivers/md/dm-log-userspace-transfer.c). The anchor ends when its CTR is refused. The kernel logs that as an error.
 */
#ifndef CLOGD_DAEMONS_ANCHOR_H
#define CLOGD_DAEMONS_ANCHOR_H

#include <stdbool.h>
#include <sys/types.h>

#include "daemons/clogd/kernel/netlink.h"

/*
 * Forks an anchor, which belongs to the calling process; that must have no other threads. Returns 0 when it cannot be killed any
 * more, or a negative errno, within two seconds. After -ETIMEDOUT it may still come.
 */
int anchor_start(void);
/* Is the anchor that has caused this CTR that of this process? */
bool anchor_belongs_to(const struct ulog_request *request, pid_t owner);
/* Ends the anchor whose latest CTR that is. */
void anchor_release(struct netlink *netlink, const struct ulog_request *request);

#endif
