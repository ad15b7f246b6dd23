/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ports through which the engine acts on its surroundings, its settings, and the types that these share with engine.h.
 */
#ifndef CLOGD_CLUSTER_PORTS_H
#define CLOGD_CLUSTER_PORTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/group/view.h"
#include "cluster/state/fencings.h"
#include "cluster/state/log/repair.h"
#include "cluster/state/nodelist.h"
#include "cluster/state/record/disk_set.h"
#include "cluster/state/record/proposal.h"
#include "cluster/state/saved.h"
#include "cluster/state/start/start_verdict.h"
#include "cluster/state/wire/wire_command.h"
#include "common/comparison.h"
#include "common/device_gone.h"
#include "common/ulog.h"

enum disk_job_kind {
	DISK_OPEN, /* path, or MAJOR:MINOR; result: handle >= 0, size_bytes, block_bytes, major, minor */
	DISK_READ,  /* result: bytes read (== length) */
	DISK_WRITE, /* result: bytes written (== length), and on stable storage */
	DISK_CLOSE, /* no completion */
};

/* Offsets and lengths are multiples of the device's block_bytes. */
struct disk_job {
	uint64_t id; /* the engine's, given back in the completion */
	enum disk_job_kind kind;
	int handle;         /* all but OPEN */
	const char *device; /* OPEN; borrowed for the call only */
	uint64_t offset_bytes;
	uint32_t length_bytes; /* at most DISK_JOB_BYTES_MAX */
	const uint8_t *data;   /* WRITE; borrowed for the call only: the port copies */
	const char *uuid; /* OPEN: of the log that the device is for; borrowed for the call only */
	/*
	 * OPEN, unless NULL; borrowed for the call only. `device` may have gone to another disk since the table was made: open
	 * the one that disk_set_choose_log() gives for `node`, or fail with -ENXIO. A disk that was found under another name
	 * counts only if `may_search`.
	 */
	const struct disk_set *set;
	uint32_t node;
	bool may_search;
	/* OPEN: `device` is the identity of a labelled leg of this node. Open its log area. */
	bool is_log_area;
	/* READ, WRITE: the offset is within the write map of that leg (common/diskmap.h). Fails on any other device. */
	bool is_in_map;
};
#define DISK_JOB_BYTES_MAX (256U * 1024U)

struct disk_result {
	uint64_t id;
	int64_t result;        /* per kind above, or negative errno */
	const uint8_t *data;   /* READ; borrowed */
	uint64_t size_bytes;   /* OPEN from here on */
	uint32_t block_bytes;  /* unit of direct I/O: 512 .. 4096 */
	uint32_t major, minor; /* of the device; 0:0 for a plain file */
	bool is_stand_in;      /* by its identity (state/label/label.h): the log is on the legs */
};

/* A direct read from the label of the disk that is below a leg now. The pointers are borrowed for the call only. */
struct label_read {
	uint64_t serial; /* not 0 */
	const char *uuid;
	const char *disk;      /* the identity of a labelled leg of that mirror */
	uint64_t offset_bytes; /* from the start of the disk */
	uint32_t length_bytes;
};

#define DISK_LINKS_MAX 32
/* The working connections to a disk with a volatile cache. One that was lost and made again has another ID. */
struct disk_links {
	uint32_t ids[DISK_LINKS_MAX];
	size_t count;
};

struct label_read_result {
	uint64_t serial;
	const char *uuid;     /* borrowed */
	const uint8_t *bytes; /* borrowed: as many as were asked for; NULL: they cannot be read */
	struct disk_links links; /* just before the read, if that was at offset 0 */
};

/* What an operator hears about. `text` is one finished line without a newline. */
enum report_level {
	REPORT_ERROR = 3,
	REPORT_WARNING = 4,
	REPORT_NOTICE = 5,
	REPORT_INFO = 6,
	REPORT_DEBUG = 7,
};

/* Why a disk that answers must not be overwritten, or cannot be part of a table. */
enum disk_obstacle {
	OBSTACLE_NONE,
	OBSTACLE_BUSY,    /* it is mounted, or part of another device */
	OBSTACLE_DATA,    /* it is not empty, and its data is not known to be this mirror's */
	OBSTACLE_SECTORS, /* its sectors are larger than the mirror's */
	OBSTACLE_SIGNATURE, /* it has the mirror's label, and another program has formatted it since */
	OBSTACLE_UNEXAMINED,
	OBSTACLE_SMALL,
	OBSTACLE_READ_ONLY,
};

/* What an administrator has ordered for single legs, a bit each. */
struct legs_orders {
	uint16_t offline; /* taken out of use: they are not probed */
	uint16_t
		erasable; /* returned although OBSTACLE_SIGNATURE was reported: they get their labels back */
};

/* How the legs of one mirror look from this node. Bits are places in the administrator's table, the first is 0. */
struct legs_sight {
	uint32_t
		table_id; /* devices_id of the live table; 0: it has none, and its legs are left alone */
	uint8_t configured;   /* legs and spares in the administrator's table */
	uint8_t spares;       /* of them */
	uint16_t failing;     /* they do not answer, or answer with errors */
	uint16_t unfit;       /* of these: the kernel would refuse them, and `obstacles` says why */
	uint16_t silent;      /* of these: their only fault is that they do not answer */
	uint16_t errors;      /* the kernel had errors of them under its present table */
	uint16_t read_errors; /* of these: only reads have failed, as they do at a bad sector */
	bool is_changing; /* this daemon or an earlier one has begun a change of legs, and not finished it */
	/* Not in use, and another disk than when they were: it lacks everything. */
	uint16_t replaced;
	uint16_t
		changed; /* in use, and found to be other disks: their devices fail all I/O from now on */
	uint16_t
		may_be_empty; /* spares on which no data was seen, whether they are in use or not */
	enum disk_obstacle obstacles[DISK_PLACES];
	/* The devices that disk_set_choose() leads to, strangers included. Without a device-set number: they are not known. */
	struct disk_list disks;
};
/* A leg of the administrator's table. */
struct engine_leg_status {
	const char *state; /* in use, copying (in use, and lacks data), not in use, spare */
	uint32_t failing_on[VIEW_NODES_MAX]; /* nodes, ascending */
	size_t failing_count;
	bool offline;     /* an administrator has taken it out of use */
	bool is_replaced; /* its successor is complete, but it stays because another leg is not */
	/* Not in use: how long it has to work on all nodes until it is taken back; 0: it is as soon as it works. */
	uint64_t patience_ms;
	char obstacle
		[256]; /* why this node does not use the disk although it answers, with advice; or "" */
	bool is_formatted; /* that is OBSTACLE_SIGNATURE, and nobody has allowed erasing the disk */
	char id[DISK_ID_SIZE]; /* an identity under which the cluster knows the disk; or "" */
	bool verified;         /* this node's disk has one of these */
	bool is_preferred;     /* by this node, for reading */
	bool is_read;          /* it is, and this node reads it now */
};
#define ENGINE_REASON_SIZE 512
#define ENGINE_CAUSE_SIZE  256
/* Whether this node may start a mirror, and how. */
struct engine_start {
	enum start_verdict verdict;
	enum start_rule rule; /* that has decided it */
	uint8_t first_leg;    /* the place of the leg that the table has to name first */
	/* Those whose disks the table needs, with LEGS_LOG_PLACE; 0: the number has no disk set. */
	uint16_t places_in_use;
	bool used_by_others, used_here;
	bool lacks_nodes; /* some are absent that could tell which leg is the newest */
	uint64_t generations[LEGS_MAX];  /* that the label in each place is known to have reached */
	char reason[ENGINE_REASON_SIZE]; /* unless it is ready: why, and what to do */
};
/* What becomes of an administrator's order to take a leg out of use, or back. */
enum engine_offline {
	ENGINE_OFFLINE_ORDERED,
	ENGINE_OFFLINE_NO_LEG,        /* the mirror has no such leg */
	ENGINE_OFFLINE_LAST,          /* no other leg that may be used has all data */
	ENGINE_OFFLINE_OFF,           /* this daemon leaves legs alone */
	ENGINE_OFFLINE_OFF_ELSEWHERE, /* another one does, or just joins */
	ENGINE_OFFLINE_OTHERS_MIRROR, /* its table has no number for its devices: LVM's, say */
	ENGINE_OFFLINE_FIRST_COPY, /* nothing is known of its legs until they have been in sync */
	ENGINE_OFFLINE_NO_QUORUM,
};
/* Where an administrator's limit for copying holds. */
enum engine_limit {
	ENGINE_LIMIT_EVERYWHERE,
	ENGINE_LIMIT_HERE, /* there is no quorum, or some daemon just joins */
	ENGINE_LIMIT_NO_LOG,
};
struct legs_layout; /* state/record/mirror_record.h */

/* Answer of flush_legs: there was nothing to flush, and will not be soon. */
#define LEGS_WITHOUT_CACHE 1
/* Answer of read_errors. */
#define LEGS_HAD_ERRORS 1

/* A change of a mirror's device that leaves its legs as they are. No suspend flushes. */
struct device_change {
	/* In the order in which they are made if several are wanted. */
	enum device_change_kind {
		DEVICE_SUSPEND, /* and leave it so, because its table is outdated */
		DEVICE_RESUME,  /* after that */
		/* Suspend and resume it with the same table loaded again, so that the kernel forgets the errors of its legs. */
		DEVICE_RELOAD,
		/* Without a new table: the kernel only forgets what it was told of the log. */
		DEVICE_SUSPEND_RESUME,
	} kind;
	/* For the first two: the device-set number of the table that is meant. Any other table counts as DEVICE_GONE. */
	uint32_t devices_id;
};

/* The change leaves the device suspended, or ends such a suspend. */
static inline bool device_change_is_lasting(enum device_change_kind kind)
{
	return kind == DEVICE_SUSPEND || kind == DEVICE_RESUME;
}

/* One run of the administrator's fence-command or event-command. All pointers are borrowed for the call. */
struct engine_command {
	uint64_t serial; /* not 0 */
	uint32_t limit_ms;
	uint32_t node; /* that is to be fenced, or that the event is about; 0: it is about `uuid` */
	const char *event; /* its name; NULL: this is the fence-command */
	const char *uuid;
	const char *message;
};

/* A mirror that is critical on this node, for a reason that has no event of its own. */
struct engine_critical {
	char uuid[ULOG_UUID_SIZE];
	char reason[COMMAND_TEXT_SIZE];
};

/* One run of the fence-command, on any node. Times are this node's. */
struct engine_fencing {
	uint32_t node, runner;
	enum command_step state; /* COMMAND_BEGUN while it runs */
	uint64_t begun_ms, ended_ms;
	char words
		[COMMAND_TEXT_SIZE]; /* the last that the command has printed, or why it was stopped */
};

struct engine_ports {
	void *context;
	void (*reply)(void *context, const struct ulog_reply *reply);
	/* As group_send(): 0, -EAGAIN, -ENOTCONN. After -EAGAIN the engine tries again at engine_tick. */
	int (*send)(void *context, const void *bytes, size_t size);
	void (*disk)(void *context, const struct disk_job *job);
	/* Answered by engine_label_read, in any order. NULL: the legs in use are taken to stay the same disks. */
	void (*read_label)(void *context, const struct label_read *read);
	/*
	 * Do that to this node's device with the log `uuid`. Answered by engine_device_changed. The engine never has two of these
	 * under way for one mirror, nor one beside change_legs or use_legs.
	 */
	void (*change_device)(void *context, const char *uuid, struct device_change change);
	/*
	 * Flush the caches that the legs of this node's device with the log may lose with their power. Answered by
	 * engine_legs_flushed with the same `serial`, in any order. NULL: the legs are taken to have none.
	 */
	void (*flush_legs)(void *context, const char *uuid, uint64_t serial);
	/*
	 * Read whether the kernel had errors of legs that it writes to, under the present table of this node's device with the
	 * log. Answered by engine_errors_read. NULL: nobody can.
	 */
	void (*read_errors)(void *context, const char *uuid);
	/*
	 * Run repair_region() on the legs of this node's device with the log, after any such run of an earlier daemon has ended.
	 * Answered by engine_region_repaired.
	 */
	void (*repair_region)(void *context, const char *uuid, const struct repair_task *task);
	/*
	 * Counts what device-mapper told of any device of this node: an error of a leg is among it, some microseconds late.
	 * 0, or NULL: that is not known, and errors are read.
	 */
	uint64_t (*events)(void *context);
	/*
	 * Find whether any device of this node is live, and not suspended, with a table of that log. Answered by
	 * engine_live_found. NULL: nobody can.
	 */
	void (*find_live)(void *context, const char *uuid);
	/* Make the kernel's worker of that device run once (a read is enough), so that it asks for work. No answer. */
	void (*wake_device)(void *context, const char *uuid);
	void (*report)(void *context, enum report_level level, const char *text);
	/* What an administrator calls that mirror in a command; valid until the next call of a port. Without it: its UUID. */
	const char *(*name_mirror)(void *context, const char *uuid);
	/* The answer to engine_end_watch(): `quiet`: no node has written the region since its watch began. */
	void (*watched)(void *context, uint64_t call, bool quiet);
	/* Keep it for the next daemon of this node, which passes it to engine_recall(). NULL: nothing is kept. */
	void (*save)(void *context, const struct saved *saved);
	/*
	 * Legs of mirrors. Each call is about this node's device that has the log; `layout` are the legs that all nodes should
	 * use, NULL for the administrator's, whose table has the number `configured_id`.
	 *
	 * look_at_legs is answered by engine_legs_seen, the others by engine_legs_changed: change_legs loads a table with
	 * these legs (without a layout: the same one, anew) and suspends the device, use_legs resumes it.
	 */
	void (*look_at_legs)(void *context, const char *uuid, uint32_t configured_id,
			     const struct legs_layout *layout, struct legs_orders orders);
	void (*change_legs)(void *context, const char *uuid, uint32_t configured_id,
			    const struct legs_layout *layout);
	void (*use_legs)(void *context, const char *uuid, uint32_t configured_id,
			 const struct legs_layout *layout);
	/*
	 * For the module's own target, which drops legs without a table (tables/in_place.h). NULL: no table has that target.
	 *
	 * wake_target has it ask for orders, and has no answer. can_save: no save has failed, and the next is likely to work.
	 * await_saves: false if all that was saved of the mirror is on stable storage, or has failed; otherwise engine_saves_ended follows.
	 * secure_labels writes the layout to the labels as use_legs does, and is answered by engine_labels_secured.
	 */
	void (*wake_target)(void *context, const char *uuid);
	bool (*can_save)(void *context, const char *uuid);
	bool (*await_saves)(void *context, const char *uuid);
	void (*secure_labels)(void *context, const char *uuid, uint32_t configured_id,
			      const struct legs_layout *layout);
	/*
	 * For the status: what change_legs or use_legs waits for, such as "clogd's helper to suspend m". Valid until the next call. The port
	 * and its result may be NULL.
	 */
	const char *(*describe_change)(void *context, const char *uuid);
	/*
	 * From now on the read device of this labelled mirror is to try the leg in that place first; -1: the first leg.
	 * change_legs follows. Needed only by those who call engine_prefer_disk() or engine_spread_reads().
	 */
	void (*prefer_leg)(void *context, const char *uuid, int place);
	/*
	 * A leg went out of use, for it failed on these nodes, or (count 0) an administrator took it out. `nodes` NULL: that
	 * was while this daemon was away. For the status only. NULL: nobody wants to know.
	 */
	void (*leg_went)(void *context, const char *uuid, uint8_t place, const uint32_t *nodes,
			 size_t count);
	/*
	 * The RESUME of this node's device waits: read which disks its table names, in their usual order and without I/O to
	 * them. Answered by engine_disks_identified.
	 * Whatever a call starts chooses disks by the SAVED_DISK_SET that was saved before it.
	 */
	void (*identify_disks)(void *context, const char *uuid, uint32_t devices_id);
	/* Write the labels of this node's mirror with their next generation; engine_learn_generations() follows if that succeeds. */
	void (*advance_labels)(void *context, const char *uuid);
	/* Do this node's part of a proposal. Answered by engine_prepared, and not before this call has returned. */
	void (*prepare)(void *context, const char *uuid, uint64_t serial,
			const struct proposal *proposal);
	/* End the daemon, and let none start until this node is rebooted (peers/fenced.h). NULL: it only stays frozen. */
	void (*fenced)(void *context);
	/* End the daemon, because a daemon older than 1.0 has the cluster's state. NULL: it only stays frozen. */
	void (*leave)(void *context);
	/*
	 * While it is open, the kernel's RESUME in a reconnect of that log must find a listener and get its answer, even if this
	 * daemon ends. Where that fails after all, the next daemon recalls SAVED_INTERRUPTED. False: the reconnect
	 * cannot be opened. NULL: nobody guards it.
	 */
	bool (*guard_reconnect)(void *context, const char *uuid, bool is_open);
	/* Whether an earlier daemon's write to any log device may still be under way. NULL: none outlives its daemon. */
	bool (*has_old_writes)(void *context);
	/*
	 * Both are needed only if the settings name a command. Each run is answered by engine_command_ended(), at the latest a few
	 * seconds after its limit. One that was stopped may be answered too.
	 */
	void (*run_command)(void *context, const struct engine_command *command);
	void (*stop_command)(void *context, uint64_t serial);
	/* Asks the cluster manager when it last fenced the node. Answered by engine_fence_history_read. NULL: there is none. */
	void (*ask_fence_history)(void *context, uint32_t node);
};

#define ENGINE_WINDOW_MAX (1U << 20) /* regions */
/* Between two looks at a disk that is not in use: for less than that, nobody can tell that it works or is missing. */
#define ENGINE_LOOK_AT_LEGS_MS 5000

struct engine_settings {
	uint32_t node; /* own id, not 0 */
	uint32_t
		configured_nodes; /* how many the cluster has, also those that are down; 0: not known */
	struct nodelist configured; /* the IDs of these, as far as they are known */
	bool half_may_be_quorate;   /* with two_node, a tie-breaker or a quorum device */
	bool minority_may_be_quorate; /* fewer than half of them: by a quorum device, or by unequal votes */
	uint32_t loss_notice_ms; /* how long Corosync takes to miss a node */
	uint64_t ring_formed_ms; /* when Corosync formed the ring in which this daemon starts */
	bool breaks_ties;        /* two halves are never quorate at once */
	/* differs between two starts of a daemon (join ids are drawn from it) */
	uint64_t join_seed;
	uint32_t window_regions;     /* retained marks a log and node: 0 retains nothing */
	bool window_adapts;          /* that is a limit only where writes wait for a resync */
	uint32_t crash_resync_ms;    /* or more, as many as are resynced in this time */
	uint32_t hold_ms;            /* a retained mark is let go after this */
	uint32_t mark_ahead_regions; /* 0: none */
	uint32_t extent_sectors;     /* the most that one first write marks; a power of two */
	uint32_t widen_after_writes; /* busy_limits.burst in marks/busy.h */
	uint32_t
		slot_after_writes; /* first writes in a row, until the node uses its slot; 0: never */
	bool log_devices_are_shared; /* other data may follow the bitmap, unless the mirror is labelled */
	uint32_t recovery_batch; /* regions handed out at once, 1 .. 1024 */
	uint64_t resync_limit;   /* of a log on all nodes together, in bytes per second; 0: none */
	bool fencing; /* this node's setting; node_waits_for_fencing() tells what is in effect */
	bool has_fence_command, has_event_command;
	uint32_t fence_timeout_ms; /* for one run of the fence-command */
	/*
	 * No node decides on other legs while this one is a member. What was decided before still holds: a leg that is out of use
	 * lacks data.
	 */
	bool leaves_legs_alone;
	/* These two count on the node that decides for all. */
	uint32_t return_after_ms; /* how long a disk must work again after its first failure */
	uint32_t spare_after_ms;  /* how long a leg is missing before a spare is used; not 0 */
	uint32_t disk_timeout_ms; /* how long a disk may hang on this node; 0: for ever */
	/* A log's state is ordered in pieces of this size when it is larger; at least 32. */
	uint32_t state_piece_bytes;
	uint32_t snapshot_piece_bytes; /* of what a daemon that joins is sent, in one message */
};

#endif
