/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the parts of the engine share: the node, its connections, and its logs
 * (locallog.h). Private to what engine.h hides.
 */
#ifndef CLOGD_CLUSTER_NODE_H
#define CLOGD_CLUSTER_NODE_H

#include "cluster/engine/node/locallog.h"
#include "cluster/engine/node/nodes.h"
#include "cluster/engine/node/outbox.h"
#include "cluster/engine/node/ports.h"
#include "cluster/membership/membership.h"
#include "cluster/state/nodelist.h"
#include "cluster/state/record/wire_disks.h"
#include "cluster/state/replica/replica.h"
#include "common/uuidmap.h"

struct carried;   /* carried.c */
struct orphan;    /* tables/restart/orphan.c */
struct disk_wait; /* a job that is out; logdisk.c */
struct legs;      /* which legs mirrors use; legs/legs_internal.h */
struct identity;  /* which disks mirrors have; identity/identity_internal.h */
struct proposals; /* proposals/proposals.c */
struct watches;   /* regionwatch.c */
struct commands;  /* commands/commands_internal.h */

/* disk/label_check.c: the reads of all mirrors' labels. */
struct label_reads {
	uint64_t last_serial;      /* of a read or a ticket */
	size_t under_way;          /* of those that began since the last housekeeping */
	size_t next, mirrors_left; /* in the round through all mirrors that began then */
};

struct engine {
	struct engine_settings settings;
	struct engine_ports ports;
	uint64_t now_ms;
	uint64_t
		asked_ms; /* when the request came that is being served: earlier, if it starts over */
	uint64_t delivered_ms; /* when operations were last delivered */
	uint64_t awaited_ms; /* since when own messages are on their way, and none has come back */
	/* The daemon or Corosync has stood still, and nothing that was sent since has come back: deliveries may be old. */
	bool has_stalled;
	unsigned int sent_before; /* messages that were on their way when that was noticed */
	struct replica *replica;
	struct membership *membership;
	struct outbox *outbox;
	bool send_refused;
	enum quorum quorum;      /* as far as it can be relied on; split_brain.h */
	enum quorum quorum_said; /* by Corosync */
	uint64_t quorum_ring;
	uint64_t quorate_ring; /* the last one with quorum; 0: this daemon has seen none */
	struct nodes nodes;
	uint64_t ring_grew_ms; /* when Corosync's membership last became larger */
	uint64_t watched_ring; /* split_brain.c: the last one that a daemon of this node saw */
	uint64_t serving_ring; /* fenced.c: the last one in which this node was not frozen */
	bool was_fenced; /* this node, which therefore stays frozen until the daemon has ended */
	bool quorum_loss_said;
	struct uuidmap mirrors; /* mirror.h */
	bool may_have_empty_mirrors;
	bool may_change_devices; /* stack/reconciler_wanted.c: a change may be ready to begin */
	size_t reconnect_count, compared_count; /* of the mirrors that have such a part */
	struct locallog *logs;                  /* ascending by uuid */
	uint64_t logs_deadline_ms;              /* deadline.c: the logs', as of the last input */
	const struct locallog *touched;
	bool touched_all;
	struct disk_wait *jobs;
	struct label_reads label_reads;
	uint64_t tidy_tables_ms; /* when to look for those that are too old */
	struct orphan *orphans;
	uint64_t last_flush;         /* of any mirror's legs: its serial number */
	struct legs *legs;           /* NULL: it never had to do with any */
	struct identity *identity;   /* NULL: the same */
	struct proposals *proposals; /* NULL: the same */
	struct commands *commands;
	struct watches *watches; /* NULL: there are none */
	uint64_t
		last_watch; /* its number: never that of an earlier daemon's, whose watch has ended */
	struct carried *
		carried; /* own marks of an earlier daemon, over a change of the state; carried.c */
	uint64_t last_job;
	uint64_t slots_rest_ms; /* diskjob_slot_is_free() */
	uint64_t hangs_due_ms;  /* hangs_follow_time(); 0: never */
	uint64_t housekeeping_ms, wake_kernels_ms;
	bool quiescing;
	bool hands_back; /* requests go back to the kernel, for the next daemon */
	bool any_queued; /* some request waits for a state */
	uint64_t malformed_messages;
};

/* Nothing that is ordered now is certain to hold: no request that depends on it is answered. */
bool node_is_frozen(const struct engine *engine);
/* Fencing is in effect: this node has `fencing = on`, or knows of another node that has (peers/fencing_setting.h). */
bool node_waits_for_fencing(const struct engine *engine);
/* That node is in Corosync's membership, with or without a daemon. */
bool node_sees(const struct engine *engine, uint32_t node);
/* How many are. 0 while this daemon is not connected to Corosync. */
uint32_t node_ring_size(const struct engine *engine);
/* It is missing from the cluster, and its daemon is not known to have ended before. */
bool node_may_be_partitioned(const struct engine *engine, uint32_t node);
/* It is in Corosync's node list, or that list is not known. */
bool node_is_configured(const struct engine *engine, uint32_t node);
/* The nodes with NODE_KNOWN, without those that have left Corosync's node list: these would never report again. */
struct nodelist node_list_known(const struct engine *engine);
/* So many nodes have one in common with any earlier quorum. */
bool node_is_majority(const struct engine *engine, uint32_t count);
void node_report(struct engine *engine, enum report_level level, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* For the next daemon. */
void node_save(const struct engine *engine, struct saved saved);
/* The same; it takes over the buffer. */
void node_save_bytes(const struct engine *engine, enum saved_kind kind, const char *uuid,
		     struct bytes_buffer *buffer);
/* What the state says of this node's part in a log; NULL: it has none. */
const struct regionlog_node *node_own_part(const struct engine *engine, const char *uuid);
/* Some member lacks the capability for that kind (wire.h), or this daemon is not connected. False during a state exchange. */
bool node_some_cannot_read(const struct engine *engine, enum wire_op_kind kind);
/* Begins a flush of that mirror's legs (ports.h). Returns its serial number, which is never 0. */
uint64_t node_flush_legs(struct engine *engine, const char *uuid);
/*
 * Puts an operation in the order; of a log it gets the uuid (NULL: it has what it needs). Frees what the op holds. One that
 * some member cannot read (wire.h) is lost, but no other one with it.
 */
void node_send(struct engine *engine, struct locallog *log, struct wire_op *op);
/* The same of one that nobody waits for: unless something else is sent before, its message leaves at `due_ms`. */
void node_send_by(struct engine *engine, struct locallog *log, struct wire_op *op, uint64_t due_ms);
/* An operation that has nothing but its kind and a ticket. */
void node_send_simple(struct engine *engine, struct locallog *log, enum wire_op_kind kind,
		      uint64_t ticket);
/* The same of a log that this node may have no table of. */
void node_send_of(struct engine *engine, const char *uuid, enum wire_op_kind kind);
/* An operation whose body is encoded already; takes over the buffer. `uuid` may be "". */
void node_send_bytes(struct engine *engine, const char *uuid, enum wire_op_kind kind,
		     struct bytes_buffer *body);
void node_send_disks(struct engine *engine, const char *uuid, const struct disks_message *message);
/* Tells the cluster that these regions are out of sync. `log` is NULL where this node has no table of it. */
void node_send_unsynced(struct engine *engine, struct locallog *log, const char *uuid,
			const struct regionset *regions);
/* What messages call a log: its uuid, or only the tail of one of LVM's, which are long and say nothing. */
const char *node_log_name(const char *uuid);

/*
 * An input is about this log, or may be about any: what time means to it is looked at anew when the input is done
 * (deadline.h).
 */
void node_touch_log(struct engine *engine, struct locallog *log);
void node_touch_all(struct engine *engine);
void node_log_is_gone(struct engine *engine, const struct locallog *log);

#endif
