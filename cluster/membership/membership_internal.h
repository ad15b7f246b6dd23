/* SPDX-License-Identifier: GPL-2.0-or-later */
/* membership.c (views, snapshots, quorum) calls state_exchange.c (who has the state), and both call standing.c. */
#ifndef CLOGD_CLUSTER_MEMBERSHIP_INTERNAL_H
#define CLOGD_CLUSTER_MEMBERSHIP_INTERNAL_H

#include "cluster/membership/membership.h"
#include "cluster/membership/transfer.h"
#include "cluster/state/nodelist.h"

struct member {
	uint32_t node;
	bool counted; /* answered the state exchange that goes on */
	bool vouching; /* was no further behind than the last quorum it took part in, when the state was founded anew */
	bool merged; /* came from another partition after the last state exchange had ended */
	enum hello_state state;
	uint64_t join_id;
	uint64_t lineage, era;
	uint64_t position;
	uint8_t version_min, version_max;
	uint32_t capabilities;
	bool is_too_old; /* its HELLO lacks some of WIRE_REQUIRED_CAPABILITIES */
};

struct membership {
	uint32_t node;
	struct membership_ports ports;
	uint64_t join_id;
	bool has_state; /* live, or once was */
	bool live;
	bool cut_off;  /* since the state was certain, others may have gone on without this node */
	bool outdated; /* others have gone on, or may have: its state may be behind theirs */
	bool parted;   /* nodes were lost, or all, and no quorum of the rest is known yet */
	struct nodelist lost;    /* since quorum was certain last, or the state was founded */
	struct nodelist arrived; /* from other rings, since quorum was certain last */
	uint64_t arrived_ring;   /* of the last of them */
	size_t configured_count;
	enum quorum quorum;
	uint64_t ring; /* of the last certain quorum, and its nodes */
	uint32_t quorate[VIEW_NODES_MAX];
	size_t quorate_count;
	struct nodelist named; /* by quorum, ever */
	bool went_on;          /* nothing was frozen once */
	bool refused;          /* quorum, since then */
	bool majority_refused; /* since they went on */
	size_t most_refused;   /* nodes in one ring, since then */
	bool took_over;        /* a state that others had gone on with */
	uint64_t
		era; /* the ring of the last quorum found after nodes were lost; 0: never had one */
	uint64_t proven_era;  /* the same, before the present state was founded */
	bool owes_era;        /* the state was proven, and this node did not know its quorum then */
	bool is_exchanging;   /* not all members have said hello yet */
	bool answered_live;   /* this one did, in the last state exchange */
	uint64_t exchange_id; /* 0: not called yet */
	uint64_t decided_id;  /* of the last state exchange that came to its end */
	uint64_t exchange_count;
	uint8_t version;
	uint32_t capabilities; /* common to those of the last decision who are still there */
	struct member members[VIEW_NODES_MAX];
	uint32_t nodes[VIEW_NODES_MAX];
	size_t member_count;
	struct nodelist accepted; /* the members that are not too old, in the same order */
	bool must_leave;          /* as the last state exchange has found */
	struct transfer_in *incoming;
	struct transfer_out *outgoing;
};

/* --- standing.c --- */
struct member *membership_find(const struct membership *membership, uint32_t node);
/* After a change of the members, or of what is known of their age. */
void membership_update_accepted(struct membership *membership);
bool membership_was_in_last_quorum(const struct membership *membership, uint32_t node);
/*
 * Whether lost nodes may have been quorate without this one, although this node has never heard that it lacked quorum.
 * `nodes` are those of the ring, or the members while quorum has not named the ring.
 */
bool membership_others_may_have_had_quorum(const struct membership *membership,
					   const uint32_t *nodes, size_t count);
void membership_become_live(struct membership *membership);
/* What this node has is not the cluster's state. */
void membership_step_down(struct membership *membership);
void membership_begin_era(struct membership *membership);
/* The era of what this node knows. Of a founded state that nobody has gone on with, it is that of what it was founded on. */
uint64_t membership_known_era(const struct membership *membership);

/* --- state_exchange.c --- */
/* Quorum is certain: a new era when it was found again after nodes were lost. */
void exchange_count_quorum(struct membership *membership);
/* Asks everybody; the lowest member does it. */
void exchange_start(struct membership *membership);
/* Asks everybody, whoever else may. */
void exchange_call(struct membership *membership);
void exchange_say_hello(struct membership *membership, bool unasked);
/* The lowest member that has the live state, as far as hellos tell; 0 for none. */
uint32_t exchange_lowest_live(const struct membership *membership);
/* What all members speak and are able to, once all have said so. */
void exchange_agree(struct membership *membership);
/* The server: snapshots for those that lack the state. */
void exchange_serve(struct membership *membership);

#endif
