/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What tables/ keeps of a log. */
#ifndef CLOGD_CLUSTER_TABLES_LOG_H
#define CLOGD_CLUSTER_TABLES_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/node/locallog.h"
#include "cluster/state/nodelist.h"

struct statepieces;

/* What other nodes have to do before an attach that has come to a halt begins anew. */
enum attach_wait {
	ATTACH_WAIT_NONE,
	ATTACH_WAIT_PIECES,  /* another node sends the state, and will attach first */
	ATTACH_WAIT_READERS, /* legs_await_readers() */
	ATTACH_WAIT_MEMBERS, /* until it is known whether all daemons keep write maps */
};

struct tables {
	/* Of the table that is attached, or about to be. */
	uint64_t attach_ticket, release_ticket;
	enum attach_wait attach_wait;
	uint64_t ending_ms;   /* since when POSTSUSPEND waits for WAIT_REST; 0: it does not */
	uint64_t released_ms; /* when the end of its marks was ordered */
	bool opaque; /* its kernel may write or copy regions that the state does not name, until it suspends */
	struct statepieces *pieces;

	/* unmarked.c: what refused tables may have written, and is still to be copied; and its way to the others. */
	struct regionset *unmarked;
	uint32_t unmarked_region_size; /* sectors: they are numbered by it */
	uint64_t unmarked_ticket;      /* 0: not under way */
	uint64_t unmarked_told_ms;     /* 0: not since the last such write */
	/* interrupted.c: the table that reconnected is gone, and `unmarked` has got all regions once more. */
	bool has_queued_last_resync;

	uint64_t live_gone; /* it was live last, and is destroyed; 0: none is */

	/* newtable.c */
	bool has_ended;        /* a table of this node, under this daemon */
	struct nodelist ahead; /* nodes that have taken a new table since */

	/* logfailure.c: the log device, as last seen */
	bool has_failed;
	uint64_t failed_ms;
};

#endif
