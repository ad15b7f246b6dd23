/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's side: the connector socket on which dm-log-userspace asks and is
 * answered. Datagrams of the kernel only; each is decoded and either handed on
 * or refused here.
 *
 * Requests get lost when the socket's buffer is full. The kernel takes that for
 * -ESRCH, no server (netlink_broadcast, with one listener): CTR, DTR, RESUME,
 * PRESUSPEND and POSTSUSPEND it never sends again, and goes on as if they had
 * been answered or, for CTR, refused. For others it reconnects, two seconds
 * later. The socket tells afterwards, and not which: `lost`.
 */
#ifndef CLOGD_DAEMONS_NETLINK_H
#define CLOGD_DAEMONS_NETLINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/ulog.h"

struct netlink;

/*
 * A request occupies up to about 2.5 KiB of the buffer, of which the kernel gives
 * twice as much as it is asked for. While the daemon is held up each thread of the
 * kernel that waits repeats its request every 15 seconds. So this holds what
 * several threads of each of a thousand mirrors send in a minute: by then a
 * watchdog has restarted a daemon that hangs. Only what is used takes memory.
 */
#define NETLINK_BUFFER_DEFAULT (32U * 1024 * 1024)
#define NETLINK_BUFFER_MAX     (512U * 1024 * 1024)

/* By then the kernel has repeated an unanswered request, however late its timer is. */
#define NETLINK_REPEATED_MS (ULOG_REPEAT_MS + 3000)

/* Begins the log UUID in the CTR of an anchor (anchor.h). The socket's filter compares it in words of four bytes. */
#define NETLINK_ANCHOR_PREFIX "clogd#anchor"

struct netlink_settings {
	uint32_t buffer_bytes;
	bool is_for_anchor; /* only RESUME and the CTR of anchors are taken: nobody empties the buffer */
	bool realtime;      /* the thread has process_hurry() */
	uint64_t overruns; /* those that were counted before */
	void *context;
	/* In a thread of its own, which has the turn (turn.h). May be NULL. */
	void (*request)(void *context, const struct ulog_request *request);
	/* Likewise, in place of `request`: the CTR of an anchor. */
	void (*anchor)(void *context, const struct ulog_request *request);
	/* Likewise: some never came, and what has come is dealt with. What is known of the kernel's tables may be wrong. */
	void (*lost)(void *context);
};

struct netlink_counters {
	uint64_t requests; /* good ones that want an answer */
	/* Of these, CTR: one for each table of a mirror, and for each reconnect. */
	uint64_t constructors;
	uint64_t malformed;
	uint64_t foreign;  /* not from the kernel, or not about logs */
	uint64_t overruns; /* times the kernel said that requests were lost */
	uint64_t replies;
	uint64_t replies_lost; /* the kernel had no memory for them */
};

/*
 * Whether the kernel could be served, without serving it yet: 0, -EPERM without
 * CAP_NET_ADMIN and CAP_SYS_ADMIN, -EPROTONOSUPPORT when the kernel has no
 * connector, other negative errnos.
 */
int netlink_probe(void);
/* Sets *netlink, or returns as netlink_probe(). From here on the kernel finds a log server, and requests come. */
int netlink_open(const struct netlink_settings *settings, struct netlink **netlink);
/*
 * The same for a forked process, which must neither log nor take the turn: there is no thread and no `lost`. Requests come
 * from netlink_drain(), when the descriptor is readable.
 */
int netlink_open_for_child(const struct netlink_settings *settings, struct netlink **netlink);
int netlink_descriptor(const struct netlink *netlink);
/* The kernel finds no log server any more; what it has sent is still answered. */
void netlink_stop_listening(struct netlink *netlink);
/* Ends the thread; what is left comes from netlink_drain(). Not while the caller has the turn. */
void netlink_stop(struct netlink *netlink);
/* After netlink_stop(): takes what has come, in the caller's thread, which has the turn. */
void netlink_drain(struct netlink *netlink);
void netlink_close(struct netlink *netlink); /* after netlink_stop(); NULL is allowed */

/* Answers the kernel, if it waits for that. By whoever has the turn. */
void netlink_reply(struct netlink *netlink, const struct ulog_reply *reply);
/* The same with an error, a negative errno. */
void netlink_refuse(struct netlink *netlink, const struct ulog_request *request, int error);
const struct netlink_counters *netlink_counters(const struct netlink *netlink);

#endif
