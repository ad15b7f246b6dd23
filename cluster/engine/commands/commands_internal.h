/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of this directory keep, and offer each other. */
#ifndef CLOGD_CLUSTER_COMMANDS_INTERNAL_H
#define CLOGD_CLUSTER_COMMANDS_INTERNAL_H

#include "cluster/engine/node/node.h"

#define FENCINGS_KEPT 16

/* Who runs a command. All zero: nobody. */
struct claim {
	uint32_t runner;
	uint64_t serial;   /* of this node's run, while that lasts */
	uint64_t again_ms; /* this node does not begin before */
};

/* events.c: one topic of one mirror or node. The values are those of struct command_message. */
struct event {
	struct claim claim;
	uint64_t reported; /* by any node */
	uint64_t running;  /* what this node is reporting */
	uint64_t seen;     /* by this node, when it last looked */
	/* `seen` has changed since it was last equal to `reported`. So nodes that disagree do not correct each other for ever. */
	bool is_due;
};

/* For each node that has been in the ring, or has had to be fenced. */
struct fence_target {
	uint32_t node;
	uint64_t awaited_ms; /* events.c: since when; 0: it is not */
	struct event event;
	/* fence.c */
	struct claim claim;
	unsigned int failures; /* of this node's runs, in a row */
	bool has_succeeded;    /* this node's run, and that is not confirmed yet */
	char words[COMMAND_TEXT_SIZE];
	/* fence_history.c */
	uint64_t counts_from_ms; /* a fencing until then has ended an earlier life of the node */
	uint64_t ask_ms;         /* when to read the history again; UINT64_MAX: it is being read */
};

struct commands {
	uint64_t due_ms;
	uint64_t last_serial;
	uint64_t
		quorate_ms; /* since when Corosync has not denied quorum; 0: it has not granted it since */
	struct fence_target *targets; /* owned */
	size_t target_count;
	/* Messages that could not be ordered, for this node to hear. */
	struct unsent {
		char uuid[ULOG_UUID_SIZE];
		struct command_message message;
	} * unsent; /* owned */
	size_t unsent_count;

	/* fence.c */
	uint64_t split_ms; /* since when the other half of the cluster is missing; 0: it is not */
	struct engine_fencing fencings[FENCINGS_KEPT];
	size_t fencing_count;

	/* fence_history.c: any missing node may have been running until then, unseen by this daemon. UINT64_MAX without quorum. */
	uint64_t history_counts_from_ms;

	/* events.c */
	uint64_t
		informed_ms; /* until then the other nodes may still be telling this one how things stand */
	unsigned int running_events;
	bool is_mute;          /* the event-command could not deliver anything at present */
	uint64_t inquorate_ms; /* since when this node has had no quorum; 0: it has quorum */
	struct event quorum;   /* of this node alone: no other node hears of it */
};

/* --- claims.c --- */
/* This node has quorum, and what it sends now counts. */
bool claims_may_begin(const struct engine *engine);
/* `uuid` is "" for a topic about a node. */
void claims_send(struct engine *engine, const char *uuid, const struct command_message *message);
/* Sends a COMMAND_BEGUN, unless a node runs that command or it is too early. Returns whether it has. */
bool claims_try(struct engine *engine, struct claim *claim, const char *uuid,
		const struct command_message *message);
/* Fills in the serial number. */
void claims_run(struct engine *engine, struct claim *claim, struct engine_command command);
/* NULL: there are VIEW_NODES_MAX others. Valid until the next call. */
struct fence_target *claims_need_target(struct engine *engine, uint32_t node);

/* --- fence.c --- */
/* Something waits for that node to be fenced, it is away, and it has had time to come. */
bool fence_is_due(const struct engine *engine, uint32_t node);
void fence_follow(struct engine *engine);
void fence_hear(struct engine *engine, uint32_t origin, const struct command_message *message);
/* False: that is no run of the fence-command which still counts. */
bool fence_ended(struct engine *engine, uint64_t serial, bool has_succeeded, const char *words);
/* Of a daemon that has left; 0: of all, this one included. */
void fence_drop_claims(struct engine *engine, uint32_t runner);
void fence_tell_joiner(struct engine *engine);

/* --- critical.c --- */
void critical_hear(struct engine *engine, uint32_t origin, const char *uuid,
		   const struct command_message *message);
void critical_follow_joiner(struct engine *engine);
/* Sets the value and the text of the message, or leaves them if it cannot tell. */
void critical_judge(const struct engine *engine, const char *uuid, struct command_message *now);

/* --- fence_history.c --- */
void fence_history_follow(struct engine *engine);

/* --- events.c, with the meanings of fence.c --- */
void events_follow(struct engine *engine);
void events_hear(struct engine *engine, uint32_t origin, const char *uuid,
		 const struct command_message *message);
void events_ended(struct engine *engine, uint64_t serial, bool has_succeeded, const char *words);
void events_drop_claims(struct engine *engine, uint32_t runner);
void events_tell_joiner(struct engine *engine);

#endif
