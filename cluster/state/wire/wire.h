/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the daemons tell each other. Little endian, versioned, length-checked.
 *
 * A message is: u32 magic, u8 version, u8 kind, u16 0, then the kind's body.
 * WIRE_OPS carries ordered operations on logs one after the other, each with a
 * u32 length before it; a receiver skips none: an operation it cannot read
 * makes the whole message malformed. docs/formats.md says how they are used.
 */
#ifndef CLOGD_CLUSTER_WIRE_H
#define CLOGD_CLUSTER_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/log/regionlog.h"
#include "common/bytes.h"
#include "common/comparison.h"

#define WIRE_MAGIC       0x676f6c63U /* "clog" */
#define WIRE_VERSION_MIN 1           /* of the protocol this daemon can speak */
#define WIRE_VERSION_MAX 1
#define WIRE_REGIONS_MAX 4096 /* in one operation */

enum wire_kind {
	WIRE_HELLO = 1,
	WIRE_SNAPSHOT_BEGIN = 2,
	WIRE_SNAPSHOT_DATA = 3,
	WIRE_OPS = 4,
	WIRE_EXCHANGE = 5,
};

enum wire_op_kind {
	OP_ATTACH = 1,
	OP_RELEASE =
		2, /* the node has no marks any more, and writes the log device until OP_DETACH */
	OP_DETACH = 3,
	OP_FORGET = 4,
	OP_UPDATE = 5,  /* marks and clears */
	OP_WORK = 6,    /* regions that were copied or not, and how many more the node asks for */
	OP_WANT = 7,    /* the node waits to write regions that are out of sync */
	OP_UNSYNC = 8,  /* writes of the node may have missed a leg */
	OP_WRITTEN = 9, /* the log device holds everything up to a position */
	OP_HEALTH = 10, /* the log device has failed, or works again */
	OP_REJOIN = 11, /* a node that was partitioned says what it may be writing */
	OP_EXPECT = 12, /* nodes whose kernels may hold marks that no daemon remembers */
	OP_FOUND = 13,  /* regions to be copied for a reason that the state does not show */
	/* Of nodes, not of a log: */
	OP_NODE_DOWN = 14,   /* a node without a daemon left the cluster */
	OP_DAEMON_GONE = 15, /* a node is there, its daemon is not */
	OP_FENCED = 16,      /* a lost node cannot write any more */
	OP_FOUNDED = 17,     /* the state that was founded anew is known to be the latest, or not */
	/* Of a log again: */
	OP_STATE =
		18, /* a piece of the state that the next ATTACH brings; of nothing: there will be none */
	/* Of a node: */
	OP_PRESENT =
		19, /* the sender's daemon has the state, and has said what its kernel may hold */
	/* Of a log again: */
	OP_REPLACE = 20, /* after DETACH: the node will go on with another table */
	OP_LEGS =
		21, /* what daemons tell each other of a mirror's legs (wire_legs.h); changes no state */
	OP_DEVICES =
		22, /* the devices that the next ATTACH names have the data of those that the log had */
	OP_COMPARED =
		23, /* what the last comparison of the legs has found (engine/node/comparisons.h); changes no state */
	/* Of a log, or of all with the uuid "": */
	OP_LIMIT =
		24, /* an administrator limits how fast daemons have it copied; changes no state */
	/* Of a log again: */
	OP_SLOT = 25,      /* the node wants to use its slot on the log device */
	OP_SLOT_READ = 26, /* what the slot of a dead node or daemon names */
	/* Of a log, or of the sender with the uuid "": */
	OP_DISKS = 27, /* which disks a mirror has (wire_disks.h); changes no state */
	/* Of a log again: */
	OP_PROPOSAL = 28, /* proposals and votes (wire_proposal.h); changes no state */
	/* OP_LEGS with LEGS_MESSAGE_KNOWN, for when a member leaves legs alone and so does not take that operation. */
	OP_RECORD = 29,
	OP_HANGS = 30, /* which disks hang on the sender's node (engine/hangs/); changes no state */
	OP_GENERATIONS =
		31, /* what the labels have reached (label_generations.h); changes no state */
	/* Of a node: */
	OP_WAS_FENCED = 32, /* it was fenced earlier (engine/peers/fenced.h); changes no state */
	/* Of a log again: */
	OP_HOLD = 33, /* a node that was partitioned still has a table, resumed or not */
	/* The sender has applied all up to a position; with position 0 it asks the others to say so. Changes no state. */
	OP_RECEIPT = 34,
	/* Of nodes: */
	OP_UNSEEN =
		35, /* a log device names them, and their daemons have not reported (engine/peers/unseen.h) */
	/* Of a log again. Only in messages: an OP_UPDATE whose regions are written as runs, and which is decoded as OP_UPDATE. */
	OP_UPDATE_RUNS = 36,
	/* Of nodes. Only in messages: it counts as OP_FENCED, or as OP_WAS_FENCED if it comes late (engine/peers/fenced.h). */
	OP_CONFIRMED = 37,
	/* Of a node: whether a killed daemon's writes are under way there (engine/peers/old_writes.h). Changes no state. */
	OP_OLD_WRITES = 38,
	/* Of a log, or of a node with the uuid "": who runs a command (wire_command.h). Changes no state. */
	OP_COMMAND = 39,
	/* Of a log again. Only in messages: an OP_ATTACH that brings the unwritten regions, and which is decoded as OP_ATTACH. */
	OP_ATTACH_MAP = 40,
	/* Of a node: whether it has `fencing = on` (engine/peers/fencing_setting.h). Changes no state. */
	OP_FENCING_SETTING = 41,
	/* Of a log again (engine/tables/in_place.h). The sender's table reads only the legs of the next layout. Changes no state. */
	OP_OFFER = 42,
	OP_DROP = 43, /* the nodes that have offered that layout use it now, and stay attached */
};
#define OP_KIND_MAX OP_DROP

/* What an UPDATE without regions says of a node's slot. */
enum slot_news {
	SLOT_NO_NEWS = 0,
	SLOT_ENDED = 1, /* regionlog_end_slot() */
	SLOT_LOST = 2,  /* regionlog_slot_lost() */
};

/*
 * A cluster is upgraded node by node. Each kind of operation after OP_KIND_BASE is a capability with a bit of its own. A new field
 * of an old kind therefore gets a new kind. Daemons name their capabilities in HELLO, and membership_capabilities() is what all
 * members have in common. How to use a kind that the last release lacks:
 *
 *  - It is ordered only while all members have wire_capability(kind); node_send() sees to that. Be able to do without: a daemon
 *    of the last release may join at any time.
 *  - What was sent before such a daemon came is ordered before its snapshot, so that daemon is given the outcome. Only out of
 *    another partition can the operation reach such a daemon that has the state. There nobody applies it
 *    (wire_common_ops_bytes()), and the sender, whose state is replaced, says anew what its kernel holds.
 *  - It may lead only to states that the snapshot of the last release expresses. What more a feature has to know is each node's
 *    own, and is said again by whoever knows it.
 *
 * A daemon with `replace-legs = off` says so by leaving out the capability for OP_LEGS.
 */
#define OP_KIND_BASE OP_REPLACE
/* What version 1.0 always sends: OP_DEVICES to OP_ATTACH_MAP, and the two highest bits. A daemon that lacks any is refused. */
#define WIRE_REQUIRED_CAPABILITIES UINT32_C(0xc00ffffe)
#define WIRE_CAPABILITIES \
	(WIRE_REQUIRED_CAPABILITIES | ((UINT32_C(1) << (OP_KIND_MAX - OP_KIND_BASE)) - 1))
/* The capability that a daemon needs to read this kind; 0: none. */
uint32_t wire_capability(uint8_t kind);
/*
 * The size in bytes of the operations up to the first one that needs more than `capabilities`. Nobody applies that operation
 * and those behind it, because a daemon that cannot read it drops them too.
 */
size_t wire_common_ops_bytes(const void *bytes, size_t size, uint32_t capabilities);

/* One operation. It owns its arrays and sets; wire_op_free() frees them. */
struct wire_op {
	enum wire_op_kind kind;
	char uuid[ULOG_UUID_SIZE]; /* "" for those of nodes, and LIMIT of all logs */
	uint64_t ticket; /* the sender's, given back to it at delivery; 0 when nobody waits */
	struct regionlog_attach
		attach; /* DEVICES, HOLD: only devices_id and type. OFFER, DROP: devices_id */
	uint32_t *
		regions; /* UPDATE: marked; WORK: recovered; WANT, UNSYNC, SLOT_READ; EXPECT, FOUNDED, DROP: nodes */
	uint32_t region_count;
	uint32_t *others; /* UPDATE: cleared; WORK: failed */
	uint32_t other_count;
	uint32_t want;       /* WORK: regions to be handed out, at most WIRE_REGIONS_MAX */
	uint64_t position;   /* WRITTEN, RECEIPT */
	bool failed;         /* HEALTH */
	bool pending;        /* OLD_WRITES */
	bool is_on;          /* FENCING_SETTING */
	bool leaves_one_leg; /* DROP */
	uint32_t former_id;  /* DROP: the device-set number until now */
	uint32_t node;       /* those of nodes; SLOT_READ, and with `slot_news` */
	uint64_t ring;       /* WAS_FENCED, CONFIRMED: as in struct fencing */
	bool doubtful;       /* FOUNDED: others may have gone on */
	uint64_t first, end; /* STATE: all that was read of these regions is in attach.unsynced */
	struct regionset *marked; /* REJOIN, FOUND; both say the count of regions in `attach` */
	struct regionset *primary_only; /* REJOIN */
	bool absent;                    /* REJOIN: for a kernel that has not met this daemon */
	uint8_t *bytes;                 /* LEGS, DISKS */
	uint32_t byte_count;
	struct comparison comparison; /* COMPARED */
	uint64_t rate;                /* LIMIT: bytes per second; 0: none */
	struct diskslots slots;       /* SLOT */
	enum slot_news slot_news;     /* UPDATE */
};

void wire_op_free(struct wire_op *op);
/*
 * The regions of the set from `from` on, ascending, at most WIRE_REGIONS_MAX: an array for an operation to own. NULL
 * with a count of 0: there are none.
 */
uint32_t *wire_op_regions(const struct regionset *set, uint64_t from, uint32_t *count);

/* This OP_UPDATE takes fewer bytes as OP_UPDATE_RUNS. */
bool wire_op_is_shorter_in_runs(const struct wire_op *op);

/* Starts a message in an empty buffer. */
void wire_begin(struct bytes_buffer *buffer, enum wire_kind kind, uint8_t version);
/* 0 with the kind and the reader at the body, or -EBADMSG (not ours, cut off), -EPROTO (a version we do not speak). */
int wire_open(struct bytes_reader *reader, enum wire_kind *kind);

/* Appends one operation, with its length, to a WIRE_OPS message. */
void wire_op_encode(const struct wire_op *op, struct bytes_buffer *buffer);
/* The next operation; 0, or -EBADMSG with nothing to free. */
int wire_op_decode(struct bytes_reader *reader, struct wire_op *op);

enum hello_state {
	HELLO_FRESH = 0,    /* knows nothing */
	HELLO_OUTDATED = 1, /* knew the state up to `position`; others have gone on since */
	HELLO_STALE = 2,    /* knew the state up to `position`, was cut off since */
	HELLO_LIVE = 3,     /* has the state */
};
struct wire_hello {
	uint8_t version_min, version_max;
	enum hello_state state;
	uint64_t join_id;
	uint64_t
		lineage; /* drawn when its state was founded: live ones that differ did not come from each other */
	uint64_t
		era; /* ring of the last quorum found after nodes were lost, as far as this state goes; 0: it never had quorum */
	uint64_t position;
	uint64_t
		exchange; /* the state exchange that this answers; with `unasked`, the last one that was decided */
	bool unasked; /* sent because the sender's state has changed, not for a state exchange */
	uint32_t capabilities; /* its WIRE_CAPABILITIES */
};
void wire_hello_encode(const struct wire_hello *hello, struct bytes_buffer *buffer);
/* Each wire_*_decode() reads the body after wire_open(); 0 or -EBADMSG. */
int wire_hello_decode(struct bytes_reader *reader, struct wire_hello *hello);

/* Asks all members for a HELLO. The number is random, so that no older HELLO can be taken for an answer. */
void wire_exchange_encode(uint64_t exchange, struct bytes_buffer *buffer);
int wire_exchange_decode(struct bytes_reader *reader, uint64_t *exchange);

/* A snapshot of the state at the delivery of this message follows, for that join of that node. */
struct wire_snapshot_begin {
	uint32_t joiner;
	uint64_t join_id;
	uint64_t transfer_id;
};
void wire_snapshot_begin_encode(const struct wire_snapshot_begin *begin,
				struct bytes_buffer *buffer);
int wire_snapshot_begin_decode(struct bytes_reader *reader, struct wire_snapshot_begin *begin);

struct wire_snapshot_data {
	uint32_t joiner;
	uint64_t transfer_id;
	uint32_t index; /* from 0 */
	bool last;
	const uint8_t *bytes; /* the caller's; after decoding, part of the message */
	uint32_t size;
};
void wire_snapshot_data_encode(const struct wire_snapshot_data *data, struct bytes_buffer *buffer);
int wire_snapshot_data_decode(struct bytes_reader *reader, struct wire_snapshot_data *data);

#endif
