/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What one seed chooses: the cluster, its mirrors, the load and the faults it may meet. */
#ifndef CLOGD_SIM_SETTINGS_H
#define CLOGD_SIM_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "common/logargs.h"
#include "tests/sim/base/random.h"

#define NODES_MAX    16
#define MIRRORS_MAX  2
#define SET_LEGS_MAX 3
/* Not the mirror's. The disks before it are: its legs, a spare, and those that take their places. */
#define LEG_STRANGER      (SET_LEGS_MAX + 3)
#define LEG_DEVICES       (LEG_STRANGER + 1)
#define REGIONS_MAX       256
#define BLOCKS_PER_REGION 4
#define BLOCKS_MAX        (REGIONS_MAX * BLOCKS_PER_REGION)

enum fault_kind {
	FAULT_POWER_OFF,
	FAULT_DAEMON_KILL,
	FAULT_DAEMON_STOP, /* asked to stop, and started again */
	FAULT_DAEMON_PAUSE,
	FAULT_ALL_DAEMONS, /* all killed within a moment */
	FAULT_PARTITION,
	FAULT_COROSYNC, /* the node's corosync crashes, its kernel goes on */
	FAULT_SLOW_BUS,
	FAULT_NETLINK_LOSS,
	FAULT_SLOW_DISK,
	FAULT_BAD_DISK,
	FAULT_BAD_PATH, /* one node's path to one leg */
	FAULT_CYCLE,    /* suspend and resume */
	FAULT_RELOAD,
	FAULT_GROW,
	FAULT_REMOVE, /* remove the device, create it again */
	FAULT_STATUS,
	FAULT_JOIN_STORM,
	FAULT_BLACKOUT, /* power-off of all nodes */
	FAULT_SHRINK,
	FAULT_REPLACE,   /* the last leg, by another device, on all nodes */
	FAULT_SEGMENT,   /* other extents under a core log, on all nodes */
	FAULT_TWIN,      /* a second mirror with the same UUID */
	FAULT_VOTES,     /* those that were cut off become quorate, and the others are gone */
	FAULT_BAD_FLUSH, /* one node's flushes of one leg's cache */
	FAULT_OVERRUN,   /* a daemon stands still, and has no room for its kernel's requests */
	FAULT_LEG,       /* any leg, also the first, on one node or on all */
	FAULT_RECONNECT, /* a daemon ends, and the next one too, between its kernel's CTR and RESUME */
	FAULT_VANISH,    /* a disk, perhaps with the log device; it returns under another number */
	FAULT_NAMES, /* on one node the names of two disks are swapped, or one leads to a stranger */
	FAULT_EXCHANGE,   /* a disk for a blank one, perhaps while all nodes are off */
	FAULT_REINSTALL,  /* a node loses /var/lib/clogd */
	FAULT_FULL_STORE, /* that is full */
	FAULT_OTHER_SIZE, /* a node starts a mirror with another size */
	FAULT_REDEFINE,   /* a command on one node gives a mirror other disks, or a larger size */
	FAULT_ROLLBACK,   /* a labelled disk is restored from a snapshot, while all nodes are off */
	FAULT_LATE_LABEL, /* writes of labels stall, perhaps for longer than their timeout */
	FAULT_STEP,       /* the power fails at some step of a command or helper that uses labels */
	FAULT_SECTOR,     /* a block of a leg cannot be read until it is written */
	FAULT_HANG,       /* a leg has no path, and multipath queues its I/O */
	FAULT_FREEZE,     /* a machine stands still, perhaps with its clock */
	FAULT_KINDS,
};

/* What a node sees of its disks. */
enum identity_kind {
	IDENTITY_WWID,
	IDENTITY_SERIAL,       /* the same on all nodes that see such */
	IDENTITY_LOCAL_SERIAL, /* made up by this node's hypervisor */
	IDENTITY_NONE,
};

enum load_pattern { LOAD_RANDOM, LOAD_HOT, LOAD_SEQUENTIAL, LOAD_PATTERNS };

struct mirror_settings {
	enum log_type type;
	enum log_sync sync;
	uint32_t region_size_sectors;
	uint32_t region_count;
	uint32_t leg_count;
	uint32_t block_bytes; /* of the log device */
	bool integrated_flush;
	bool handle_errors;
	bool block_on_error;
};

/* How a labelled mirror came about. Disks that have no label are called bare here. */
enum origin {
	ORIGIN_CREATED,
	ORIGIN_KEPT_DATA, /* its first leg is bare */
	ORIGIN_ADOPTED, /* all its first disks are, and it has a log device of its own. The run begins at its next start */
};

struct world;

struct settings {
	uint64_t seed;
	uint64_t chance; /* what all random numbers of the run start from */
	uint32_t node_count;
	uint32_t mirror_count;
	struct mirror_settings mirrors[MIRRORS_MAX];

	uint32_t window_regions;
	uint32_t state_piece_bytes;
	uint32_t snapshot_piece_bytes;
	uint32_t hold_ms;
	uint32_t mark_ahead_regions;
	bool window_adapts;
	uint32_t extent_regions; /* a power of two; 0: as by default, and kernels borrow none */
	uint32_t widen_after_writes;
	uint32_t recovery_batch;
	uint64_t resync_limit; /* bytes per second; 0: none */
	bool fencing;
	bool has_commands; /* clogd runs a fence-command and an event-command, and no cluster manager helps */
	bool two_node;      /* Corosync's: one of two is quorate, once it has seen the other */
	bool quorum_device; /* with as many votes as all nodes but one */
	uint32_t fence_per_mille; /* that a node to be fenced is, each time the manager looks */

	uint64_t bus_order_us;   /* until a sent message is ordered, typically */
	uint64_t bus_deliver_us; /* until a node has it then */
	uint32_t bus_outbox_max;
	uint32_t bus_again_per_mille;
	uint64_t first_quorum_us; /* from a joiner's view to what it hears of quorum */
	uint64_t late_join_us; /* at most, from a node's return to that of its clogd; 0: at once */
	bool absent_member;    /* Corosync names a process whose node is not in the ring */
	/* The sender may deliver what nobody else ever gets, as with Corosync ("agreed", not "safe" delivery). */
	bool bus_agreed_loss;
	/* A killed daemon's disk writes may still land. */
	bool late_disk_writes;
	bool log_has_room; /* for backups of the bitmap */
	/* Somebody else listens to the connector group: no -ESRCH while the daemon is away. */
	bool foreign_listener;
	bool lacks_anchor; /* clogd-anchor cannot be started at the first attempt */
	bool anchor_is_deaf; /* its buffer is full, which takes a day without a daemon: longer than any seed */

	uint32_t clients_per_node;
	uint64_t think_us;
	uint32_t write_per_mille;
	enum load_pattern pattern;
	uint32_t
		outage_factor; /* times the usual: how long log devices and paths to legs are bad */
	uint32_t slow_copy_per_mille; /* until the faults end, so many copies pause for seconds */
	uint64_t copy_pause_us;       /* between the read and the write of a recovery */
	uint64_t copy_stall_us;       /* the same, but always exactly so long; for stories */
	uint32_t leg_delay_us;
	bool volatile_legs;      /* with caches that lose what they have with their power */
	uint32_t sync_per_mille; /* of a client's calls that are fsync() */

	bool verifies; /* nodes compare the legs all the time */
	bool plants;   /* in the end a leg is changed past its mirror, and they must find it */
	bool compares_always; /* the replicas, after each message and not only some */
	/* tests/released: called when a lack of progress has been excused. */
	void (*blame_stall)(struct world *world);
	bool replaces_legs; /* clogd's setting replace-legs */
	uint32_t
		switched_off_s; /* it is off for daemons that start from then until all is healed; 0: never */

	enum identity_kind identities[NODES_MAX + 1];
	uint32_t raw_table_per_mille; /* that a mirror is started without clogctl */

	bool has_labels;        /* all mirrors are labelled ones */
	enum origin origin;     /* of these */
	bool begins_on_one_leg; /* with their logs, in the labels that version 0.2 has stored */
	bool has_thin_disks; /* commands have the disks zero themselves, and give them write maps */
	uint32_t unzeroed_per_mille; /* of these, that fail to */
	uint32_t spares;             /* for the legs of each mirror */
	bool keeps_marks;            /* kernels have the module dm-log-clogd */
	uint32_t own_target_nodes;   /* bits: labelled mirrors have the module's own target there */
	uint32_t slot_after_writes;  /* 0: log devices have no room for slots */

	/* Recorded seeds: the first leg does not begin to fail while the legs differ, nor a log device without handle_errors. */
	bool has_mild_faults;
	uint32_t hurt_s;
	uint64_t fault_interval_us;          /* between two faults, typically */
	uint32_t fault_weights[FAULT_KINDS]; /* 0: not in this seed */
	uint32_t netlink_loss_per_mille;     /* while that fault is on */
};

/*
 * A seed below PLAIN_SEEDS draws its features: more than half of them have all that is recommended (fencing, slots, and clogd
 * replaces legs and log devices that fail), and the others some of it.
 *
 * A larger seed names its features by the bits below. These are for replaying recorded seeds, and so keep the milder faults
 * that they were recorded with: see has_mild_faults and bus_agreed_loss.
 */
#define PLAIN_SEEDS (UINT64_C(1) << 46) /* none of the features */
/* Seeds from here on have mirrors whose legs clogd replaces. */
#define LEGS_SEEDS (UINT64_C(1) << 50)
/* Those with this bit, too; and log devices that fail. */
#define LOG_SEEDS (UINT64_C(1) << 51)
/* Those with this bit, too; and nodes that compare the legs. */
#define COMPARED_SEEDS (UINT64_C(1) << 52)
/* Those with this bit, too; and an administrator who sets replace-legs = off for a while. */
#define SWITCHED_SEEDS (UINT64_C(1) << 48)
/* Those with this bit have kernels with the module dm-log-clogd. */
#define KEPT_SEEDS (UINT64_C(1) << 49)
/* Those with this bit have log devices with slots. */
#define SLOT_SEEDS (UINT64_C(1) << 47)
/*
 * Any seed below PLAIN_SEEDS with this bit added has labelled mirrors, and draws the rest. Without the bit it has none, so that
 * a seed that was recorded before keeps its meaning.
 */
#define LABEL_SEEDS (UINT64_C(1) << 53)
/* With one of these bits as well, the mirrors were created with --keep-data, or adopted. */
#define KEPT_DATA_SEEDS (UINT64_C(1) << 54)
#define ADOPTED_SEEDS   (UINT64_C(1) << 55)
/* With this one instead, they are on thin disks, and the part that clients use grows slowly. */
#define THIN_SEEDS (UINT64_C(1) << 56)
/* With this one as well, all that is recommended is certain, and not drawn. */
#define RECOMMENDED_SEEDS (UINT64_C(1) << 57)
/* With this one as well, all nodes or some have the module's own target. */
#define TARGET_SEEDS (UINT64_C(1) << 58)

/*
 * The seed that a run of fresh seeds uses for this number. Two of three have labelled mirrors and all that is recommended. The
 * others draw their features, and a fifth of them have labels. Half of the labelled ones have the own target.
 */
uint64_t settings_fresh_seed(uint64_t number);
/* The cluster has all that the promise in docs/reliability.md rests on. */
bool settings_have_full_promise(const struct settings *settings);
/* Everything from the seed. */
void settings_draw(struct settings *settings, uint64_t seed);
/* A calm cluster of `node_count` nodes with one mirror of 64 regions, for scenarios. */
void settings_calm(struct settings *settings, uint64_t seed, uint32_t node_count,
		   enum log_type type);
void settings_describe(const struct settings *settings, FILE *out);
const char *fault_name(enum fault_kind kind);

#endif
