/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guard of the kernel's reconnects (`guard_reconnect` in cluster/engine/node/ports.h): a process, clogd-standby, that
 * listens to the kernel beside the daemon while any reconnect is open, and a note in /run for each of them.
 *
 * When the daemon ends, the standby answers the RESUME of these reconnects, removes their notes, and ends too. The kernel
 * then begins its reconnect anew. A note that is left means that both processes died. The standby's anchor
 * (daemons/clogd/kernel/anchor.h) then makes the kernel wait for the next daemon.
 */
#ifndef CLOGD_DAEMONS_STANDBY_H
#define CLOGD_DAEMONS_STANDBY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "daemons/clogd/kernel/netlink.h"
#include "daemons/clogd/store/run_state.h"

/* All zero: no reconnect is open. */
struct standby {
	size_t open_count;
	pid_t pid;                  /* 0: there is no process */
	int lifeline;               /* with a process: it takes over when this is closed */
	struct ulog_request anchor; /* the latest CTR of its anchor; all zero: none */
	bool has_anchor;
	uint64_t retry_ms; /* without one: when the process may be replaced, by clock_now_ms() */
};

/*
 * Before this daemon listens to the kernel. Waits for the standby of the last daemon, for a few seconds at most. Then saves
 * SAVED_INTERRUPTED for each log whose reconnect is still open.
 */
void standby_note_interrupted(void);

/* False, which is logged: the note cannot be stored, or the anchor cannot be started, for lack of memory say. */
bool standby_open(struct standby *standby, const char *uuid);
void standby_close(struct standby *standby, struct netlink *netlink, const char *uuid);
/* Takes the CTR of any anchor, and ends those that are not needed any more. */
void standby_hear_anchor(struct standby *standby, struct netlink *netlink,
			 const struct ulog_request *request);
/* When the daemon does not listen any more: lets the process finish the reconnects that are open, and waits for it. */
void standby_take_over(struct standby *standby);

#endif
