/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which legs a mirror should use, from what the nodes see of them. Only
 * computes; one node, the server, asks, and orders what comes out for all.
 */
#ifndef CLOGD_CLUSTER_LEGS_DECIDE_H
#define CLOGD_CLUSTER_LEGS_DECIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/mirror_record.h"

/* One node's view. Bits are places in the administrator's table. */
struct legs_view {
	uint32_t node;
	uint16_t failing; /* errors, or no answer */
	bool is_assumed;  /* that node has not spoken yet */
	uint64_t good_ms; /* since when nothing but what is in `failing` failed there */
};

struct legs_question {
	uint64_t now_ms;
	uint32_t return_after_ms, spare_after_ms; /* as in struct engine_settings */
	uint32_t present_id;                      /* of the tables in use */
	uint32_t configured_id;
	uint8_t configured, spares;
	/* NULL: the administrator's table is in use, and only its first leg is known to have all data. */
	const struct mirror_record *record;
	bool in_sync;     /* no region is out of sync */
	uint64_t lost_ms; /* how long a leg has been missing that nobody took out */
	uint64_t
		copy_ms; /* how long it will have taken until that is so again, as far as can be said */
	bool log_failed; /* the log device cannot be written, or keeps a node from writing */
	bool log_is_unreachable; /* some node cannot read it, and so can load no table that has it */
	bool is_changing;        /* no node has used the present layout yet */
	/* A node has the mirror and no daemon: after a change, all writes would wait for it. */
	bool daemon_is_missing;
	const struct legs_view *views;
	size_t view_count; /* at least 1 */
};

enum legs_reason {
	LEGS_STAY,
	LEGS_DROP,      /* a leg failed */
	LEGS_TAKE_BACK, /* a leg that was not in use works again */
	LEGS_SPARE,     /* a spare takes the place of a leg that has been missing for long */
	/* A leg never had the data, and reads may still use any: from here on they go past the mirror, and writes need not wait. */
	LEGS_SPLIT,
	LEGS_COMPLETE, /* all have it now */
	LEGS_LOG_DROP, /* the log device failed: the log goes on in memory */
	LEGS_LOG_BACK, /* it works again */
	/*
	 * The first leg, or the log device, would have to go, and some node could not remember it: after a power failure of
	 * all it would be taken for good.
	 */
	LEGS_CANNOT_REMEMBER,
	LEGS_NONE_WORKS, /* no leg that has all data works anywhere: nothing can be done about that here */
};

/* Fills `change` unless the answer is to stay as it is, or that none works. */
enum legs_reason legs_decide(const struct legs_question *question, struct legs_entry *change);

/* How long a leg must have worked on all nodes before it is taken back. */
uint64_t legs_patience_ms(uint32_t return_after_ms, uint8_t returns);

#endif
