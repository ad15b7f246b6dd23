/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the group reports: its ordered membership changes, quorum and configuration. Node ids are Corosync's, never 0. */
#ifndef CLOGD_CLUSTER_VIEW_H
#define CLOGD_CLUSTER_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define VIEW_NODES_MAX 64

enum view_change {
	VIEW_JOINED,
	VIEW_LEFT,     /* the daemon left by itself */
	VIEW_PROCDOWN, /* the daemon died; its node and kernel live on */
	VIEW_NODEDOWN, /* the node is gone, or cut off */
};

struct view {
	uint32_t members[VIEW_NODES_MAX]; /* after the change, ascending */
	size_t member_count;
	struct {
		uint32_t node;
		enum view_change change;
		bool with_ring; /* joined, and not by itself: its node's ring and ours became one */
	} changes[2 * VIEW_NODES_MAX];
	size_t change_count;
	/*
	 * Not a change of the group in the order, but what its ring says of members that were named before: it only puts
	 * right who is one, and counts for nothing else.
	 */
	bool corrects;
};

/*
 * What is known of quorum. UNSURE from the moment a node was lost or found until
 * the quorum of that new membership is known: nothing may change meanwhile.
 */
enum quorum { QUORUM_NO, QUORUM_YES, QUORUM_UNSURE };

#define VIEW_NAME_SIZE 128

/* How the cluster is configured. All zero: not known. */
struct group_votes {
	uint32_t nodes;               /* also those that were down */
	uint32_t ids[VIEW_NODES_MAX]; /* of these; 0: not known */
	bool half_suffices;           /* half of them can be quorate */
	bool minority_suffices;       /* fewer than half of them can be quorate */
	bool breaks_ties; /* at most one of two halves is, by a quorum device or a tie-breaker */
	bool lacks_key;   /* Corosync takes messages from any host that reaches it */
	uint32_t
		loss_notice_ms; /* how long it takes to miss a node: the timeouts token and consensus */
	char names[VIEW_NODES_MAX]
		  [VIEW_NAME_SIZE]; /* of `ids`, or else their addresses; "": not known */
};

#endif
