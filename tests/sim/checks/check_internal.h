/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the checkers remember. */
#ifndef CLOGD_SIM_CHECK_INTERNAL_H
#define CLOGD_SIM_CHECK_INTERNAL_H

#include "tests/sim/settings.h"

#define DIGEST_SLOTS   4096
#define ANSWERED_SLOTS 64

struct digest_slot {
	uint64_t entry_id;
	uint64_t history;
	uint64_t position;
	uint64_t digest;
	uint32_t node;
};

/* For exposure.c. Excuses and nodes are sets of bits. */
struct region_exposure {
	uint32_t excuses;             /* until the region is sound */
	uint32_t unfenced_writers;    /* nodes, each until it is back */
	uint32_t interrupted_writers; /* the same */
	uint32_t expired;             /* the excuses that ended last */
	uint64_t expired_us;          /* when they did */
};

struct mirror_exposure {
	struct region_exposure regions[REGIONS_MAX];

	uint32_t know_of_leg; /* absent nodes, which alone know that a leg was given up */
	uint64_t untold_us;   /* when all of them were last seen to be absent */
};

struct node_exposure {
	uint32_t excuses;     /* for what it marks and writes */
	uint32_t strangers;   /* nodes that do not know of that */
	bool is_left_behind;  /* it is cut off without fencing, and others have noticed */
	bool has_lost_daemon; /* since it was cut off */
};

struct checks {
	struct mirror_exposure mirrors[MIRRORS_MAX];
	struct node_exposure nodes[NODES_MAX + 1];
	uint32_t excuses;    /* that apply to everything */
	uint64_t leg_errors; /* their count when a reconnect was last interrupted */
	struct digest_slot digests[DIGEST_SLOTS];
	struct {
		uint32_t power_epoch;
		uint32_t seq;
		uint32_t daemon_epoch;
	} answered[NODES_MAX + 1][ANSWERED_SLOTS];
	uint32_t overdue_ticks[NODES_MAX + 1];
};

#endif
