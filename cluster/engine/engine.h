/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One node's clogd without its I/O: kernel requests, ordered messages, views,
 * quorum, disk completions and time go in; replies, messages, disk jobs and
 * device requests come out through struct engine_ports. Deterministic: the
 * same calls give the same output. The daemon and the simulator run this code.
 *
 * Rules of the door:
 *  - every call carries the time, `now_ms`, of one monotonic clock;
 *  - ports only record or start what they are asked for: they never call back
 *    into the engine before the call that caused them has returned;
 *  - every disk job is completed exactly once, by engine_disk_done.
 */
#ifndef CLOGD_CLUSTER_ENGINE_H
#define CLOGD_CLUSTER_ENGINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/hangs/survey.h"
#include "cluster/engine/node/ports.h"
#include "cluster/group/view.h"
#include "cluster/state/fencings.h"
#include "cluster/state/nodelist.h"
#include "common/logargs.h"
#include "common/regionset.h"
#include "common/ulog.h"
#include "common/uuidmap.h"

struct engine;
struct label_generations;
struct legs_entry;

/* The defaults; node and join_seed stay 0. */
void engine_settings_init(struct engine_settings *settings);
/* Sets those that come from Corosync's configuration. */
void engine_settings_take_votes(struct engine_settings *settings, const struct group_votes *votes);

struct engine *engine_new(const struct engine_settings *settings, const struct engine_ports *ports,
			  uint64_t now_ms);
void engine_free(struct engine *engine);

/*
 * Takes over what an earlier daemon of this node has saved: before any input, and in the order of the kinds. A comparison may also
 * be one that this node's clogctl has kept (`node` 0). False: it is damaged.
 */
bool engine_recall(struct engine *engine, const struct saved *saved);

/* --- inputs --- */
void engine_request(struct engine *engine, uint64_t now_ms, const struct ulog_request *request);
void engine_message(struct engine *engine, uint64_t now_ms, uint32_t node, const void *bytes,
		    size_t size);
void engine_view(struct engine *engine, uint64_t now_ms, const struct view *view);
/* Both as in group.h. */
void engine_quorum(struct engine *engine, uint64_t now_ms, enum quorum quorum, uint64_t ring,
		   const uint32_t *nodes, size_t node_count);
void engine_arrived(struct engine *engine, uint64_t ring, const uint32_t *nodes, size_t node_count);
/* An administrator has changed Corosync's node list, or its rules for quorum. */
void engine_reconfigure(struct engine *engine, uint64_t now_ms, const struct group_votes *votes);
void engine_disconnected(struct engine *engine, uint64_t now_ms);
void engine_disk_done(struct engine *engine, uint64_t now_ms, const struct disk_result *result);
/*
 * Answer of change_device: 0; DEVICE_GONE; -EBUSY: somebody else has suspended the device or loaded a table; or another negative
 * errno. DEVICE_SUSPEND is refused with -EPERM if the system runs from the device, and with -EOPNOTSUPP if the mirror is split.
 */
void engine_device_changed(struct engine *engine, uint64_t now_ms, const char *uuid,
			   enum device_change_kind kind, int result);
/* Answer of flush_legs: 0, LEGS_WITHOUT_CACHE, or a negative errno. */
void engine_legs_flushed(struct engine *engine, uint64_t now_ms, const char *uuid, uint64_t serial,
			 int result);
/* Answer of read_label. */
void engine_label_read(struct engine *engine, uint64_t now_ms,
		       const struct label_read_result *result);
/* The kernel has reported an event of the labelled disk `id`. `may_have_lost_cache`: as after a restart of its array. */
void engine_disk_event(struct engine *engine, uint64_t now_ms, const char *id,
		       bool may_have_lost_cache);
/* Answer of repair_region; all zero if the helper has failed. */
void engine_region_repaired(struct engine *engine, uint64_t now_ms, const char *uuid,
			    const struct repair_result *result);
/* Answer of read_errors: 0, LEGS_HAD_ERRORS, or a negative errno. */
void engine_errors_read(struct engine *engine, uint64_t now_ms, const char *uuid, int result);
/* Answer of find_live: 1, 0 or a negative errno. */
void engine_live_found(struct engine *engine, uint64_t now_ms, const char *uuid, int result);
/* Answers of look_at_legs and of change_legs and use_legs: 0 or a negative errno. */
void engine_legs_seen(struct engine *engine, uint64_t now_ms, const char *uuid, int result,
		      const struct legs_sight *sight);
/* `ready_id`: the device is suspended, and a table with this number is loaded; 0: it is in use. */
void engine_legs_changed(struct engine *engine, uint64_t now_ms, const char *uuid, int result,
			 uint32_t ready_id);
/* Writes wait for legs to be dropped in place, which takes a moment. Routine work that takes the processor should wait. */
bool engine_is_hurried(const struct engine *engine);
/* The answers to ports->await_saves and ports->secure_labels. `devices_id`: of the layout. */
void engine_saves_ended(struct engine *engine, uint64_t now_ms, const char *uuid);
void engine_labels_secured(struct engine *engine, uint64_t now_ms, const char *uuid,
			   uint32_t devices_id, int result);
/*
 * Before each engine_legs_changed(): which step has failed and why, such as "cannot suspend m: Out of memory". "": none has, or the
 * result is one that the reconciler can explain, such as those of stack_result().
 */
void engine_note_change_cause(struct engine *engine, const char *uuid, const char *cause);
/* Answer of identify_disks: 0, -ENODATA if the live table has another number, or another negative errno. */
void engine_disks_identified(struct engine *engine, uint64_t now_ms, const char *uuid, int result,
			     const struct disk_list *list);
/*
 * An administrator is about to make a table with this number, and lacks the disks in the places `absent`. Those that are in
 * use are taken out of use on all nodes, if a leg with all data is left. `force`: he accepts that nodes which are away may
 * know better, and vouches for the foreign disks of the next table.
 */
void engine_start_mirror(struct engine *engine, uint64_t now_ms, const char *uuid,
			 uint32_t devices_id, uint16_t absent, bool force,
			 struct engine_start *answer);
/*
 * What the newest label of a mirror says, before engine_start_mirror(); it may be repeated. `entry` NULL: it has none yet.
 * `is_proof`: no later layout can have been used, so for a minute the mirror starts here without witnesses. Otherwise it
 * starts only if other nodes use it, or so many witnesses are present that one of them knows of every change.
 */
void engine_learn_label(struct engine *engine, uint64_t now_ms, const char *uuid,
			const struct disk_set *set, const struct legs_entry *entry, bool is_proof);
/* This node has written or read the labels of a mirror. All daemons are told, and engine_start_mirror() gives it back. */
void engine_learn_generations(struct engine *engine, uint64_t now_ms, const char *uuid,
			      const struct label_generations *generations);
/* The administrator has forced a start: the labels count, even if this node could not save how far they had got. */
void engine_trust_labels(struct engine *engine, const char *uuid);
/* Asks all nodes for something (proposals/proposals.h). The answer is PROPOSAL_VOTING, or PROPOSAL_REFUSED with a reason. */
void engine_propose(struct engine *engine, uint64_t now_ms, const char *uuid,
		    const struct proposal *proposal, struct proposal_status *answer);
/* Of this daemon's last proposal for the mirror, or of the last command's before it; PROPOSAL_NONE for any other. */
void engine_proposal_status(const struct engine *engine, const char *uuid, uint64_t serial,
			    struct proposal_status *status);
/* The answer to ports->prepare. Identities must be valid (state/record/disk_set.h). */
void engine_prepared(struct engine *engine, uint64_t now_ms, const char *uuid, uint64_t serial,
		     const struct vote *vote);
/*
 * An administrator takes a leg of a mirror out of use on all nodes, until he gives it back. The status tells when it has
 * come to that: engine_leg_status, and `changing` of the log.
 */
enum engine_offline engine_set_leg_offline(struct engine *engine, uint64_t now_ms, const char *uuid,
					   unsigned int place, bool offline);
/* For the status: under the layout with that number, these places have legs that stay although their successors are complete. */
void engine_note_replaced_legs(struct engine *engine, const char *uuid, uint32_t devices_id,
			       uint16_t places);
/* This node prefers to read the disk with this identity (stack/preference.h); "": none. */
void engine_prefer_disk(struct engine *engine, uint64_t now_ms, const char *uuid, const char *id);
/* What the mirror's labels say: nodes that prefer no disk read different legs, or all read the first. */
void engine_spread_reads(struct engine *engine, uint64_t now_ms, const char *uuid, bool is_spread);

/*
 * An administrator limits how fast a log is copied by all nodes together, as settings->resync_limit does, which this
 * replaces for all logs (uuid ""). Daemons that start later go by their settings.
 */
enum engine_limit engine_limit_resync(struct engine *engine, uint64_t now_ms, const char *uuid,
				      uint64_t bytes_per_second);
/* The kernel had an error of a leg of that mirror, which it may not tell the log of. */
void engine_leg_failed(struct engine *engine, uint64_t now_ms, const char *uuid);
/*
 * All disks that hang on this node. To be repeated every few seconds as long as there are any. Sets `release` of the
 * survey's queues.
 */
void engine_disks_surveyed(struct engine *engine, uint64_t now_ms, struct hang_survey *survey);
/*
 * An administrator or the cluster manager says that this node is fenced. 0; -ENOENT: no log waits for that node, or it is
 * there; -EAGAIN: this daemon has not joined the others yet.
 */
int engine_fenced(struct engine *engine, uint64_t now_ms, uint32_t node);
/* Answers ask_fence_history. `fenced_ms`: when the cluster manager last fenced the node; 0: never, or not known. */
void engine_fence_history_read(struct engine *engine, uint64_t now_ms, uint32_t node,
			       uint64_t fenced_ms);
/*
 * For the event-command; to be repeated every few seconds. `critical` has a struct engine_critical for each such mirror, and is
 * borrowed. `is_mute`: this node's event-command could not deliver anything now, so other nodes are to run theirs.
 */
void engine_report_trouble(struct engine *engine, uint64_t now_ms, const struct uuidmap *critical,
			   bool is_mute);
/* The answer to ports->run_command. `words`: one printable line, the last that it has printed, or why it could not run. */
void engine_command_ended(struct engine *engine, uint64_t now_ms, uint64_t serial,
			  bool has_succeeded, const char *words);
/*
 * For whoever compares the legs of a mirror in use (regionwatch.h): has any node written a region while it was read? 0 with
 * the watch's number; -ENOENT: this node does not use the mirror; -EBUSY: the region is marked; -ENODATA: it is out of sync;
 * -EAGAIN: nobody can tell now, for lack of quorum, of the log device, or of word from a node.
 */
int engine_watch_region(struct engine *engine, uint64_t now_ms, const char *uuid, uint32_t region,
			uint64_t *watch);
/* The region has been read. 0: the port `watched` answers, with `call`, which is not 0; -EBUSY: it was written; -ENOENT: there is no such watch any more. */
int engine_end_watch(struct engine *engine, uint64_t now_ms, uint64_t watch, uint64_t call);
/* The legs differ there: all nodes take these regions for out of sync, and copy them. 0, -ENOENT or -EAGAIN, as above. */
int engine_resync_regions(struct engine *engine, uint64_t now_ms, const char *uuid,
			  const struct regionset *regions);
/*
 * This node has compared the legs, or a part of them: then `regions` are fewer than the log has. All daemons are told.
 * `node` is left to the engine. 0, or -ENOSPC: it is one log too many (comparisons.h).
 */
int engine_compared(struct engine *engine, uint64_t now_ms, const char *uuid,
		    const struct comparison *comparison);
/* Time passes; also tries what -EAGAIN refused. Call it no later than engine_deadline_ms. */
void engine_tick(struct engine *engine, uint64_t now_ms);
/* When engine_tick is wanted at the latest; UINT64_MAX for never. */
uint64_t engine_deadline_ms(const struct engine *engine);
/*
 * Asked to stop: lets go of what is retained and writes the logs out. True when
 * nothing is left to wait for; call again after each input until then.
 */
bool engine_quiesce(struct engine *engine, uint64_t now_ms);
/*
 * The last input but requests: those that are queued, and later ones, go back to
 * the kernel, which asks the next daemon 2 s later. Unanswered it would be 15 s.
 */
void engine_hand_back(struct engine *engine, uint64_t now_ms);

/* --- what can be seen --- */
struct engine_instance_status {
	uint64_t luid;
	const char *state; /* "inactive", "active", "suspended" */
};
struct engine_recovering {
	uint32_t node;
	uint64_t region;
};
struct engine_marks {
	uint32_t node;
	uint64_t regions; /* would be copied again if this node died now */
};
struct engine_counter {
	const char *name; /* snake_case */
	uint64_t value;
};
struct engine_log_status {
	const char *uuid;
	enum log_type type;
	const char *state; /* active, joining, suspended, frozen, failed */
	const char
		*reason; /* for an operator: why it is not active, half a sentence; "" when it is */
	/* Of a log that is in use here: `reason` says for what. Not while tables change, which takes a moment. */
	bool writes_wait;
	uint32_t region_size_sectors;
	uint32_t reserved_regions; /* at the end, and not part of the device that users see */
	uint64_t regions;
	uint64_t in_sync;
	bool has_write_map;
	uint64_t unwritten;       /* by that map */
	uint64_t dirty;           /* marked anywhere, retained included */
	uint64_t retained;        /* of this node */
	uint32_t window_regions;  /* how many it may retain */
	const uint32_t *attached; /* node ids, ascending */
	size_t attached_count;
	uint32_t writer;      /* 0: none */
	uint32_t devices_id;  /* of the nodes that have it (logargs.h) */
	uint64_t changeovers; /* grows when no node has the devices any more that it had */
	const struct engine_recovering *recovering;
	size_t recovering_count;
	uint64_t resync_limit; /* as this node keeps to it, in bytes per second; 0: none */
	/* Of all nodes together, over the last seconds, in bytes per second; 0: nothing gets in sync, or it is not known. */
	uint64_t resync_rate;
	bool spreads_reads;
	/* This node's kernel has sent requests so often that the module dm-log-clogd would make its writes faster. */
	bool would_gain_by_module;
	const char *device; /* of the log; "" for core */
	char health;        /* 'A' or 'D' */
	const struct engine_instance_status *instances;
	size_t instance_count;
	const struct engine_counter *counters;
	size_t counter_count;
	const struct engine_marks *marked; /* of the nodes that have marks, ascending by node */
	size_t marked_count;
	bool waits_for_fencing;
	const uint32_t *lost; /* the dead nodes whose fencing is waited for, ascending */
	size_t lost_count;
	/* Nodes whose kernels may hold marks that no daemon knows, ascending: until they have suspended, nobody else copies. */
	const uint32_t *unheard;
	size_t unheard_count;
	/* None where clogd has never handled the legs of this mirror, or does not know them yet. */
	const struct engine_leg_status *legs;
	size_t leg_count;
	bool degraded;         /* not all legs, or not the log device, are in use with all data */
	bool resync_finishing; /* all regions are in sync, but no other leg can replace the first yet */
	bool left_alone; /* no disk is taken out of use, or back: some node has `replace-legs = off` */
	uint64_t missed; /* regions that a leg that is not in use lacks */
	/* Of the log device, as `id` and `verified` of a leg. */
	const char *log_id;
	bool log_verified;
	bool log_lacks_backup; /* this node could not keep a backup of the bitmap there */
	bool log_on_legs;      /* its log device is a stand-in */
	/* The daemons keep the log in memory, for its device failed: on these nodes it still does. */
	bool log_in_memory;
	const uint32_t *log_failing_on;
	size_t log_failing_count;
	uint64_t log_in_memory_ms; /* for how long; 0: that is not known */
	/* Nodes whose tables do not have the legs yet that all are to use, ascending. */
	const uint32_t *changing;
	size_t changing_count;
	uint64_t changing_ms; /* for how long there have been such nodes */
	/* What the change of this node's table waits for, half a sentence; NULL: nothing. */
	const char *change_waits_for;
	/* The resync cannot end, because no complete leg can read these. Count 0: none are known. */
	struct sector_range lost_sectors;
	bool repairs_sectors; /* a resync takes from another leg what the first one cannot read */
	const struct comparison *comparison; /* the last one, of any node; NULL: none is known */
	bool sizes_differ;                   /* the attached nodes have tables of different sizes */
	bool resting;                        /* ticks pass it over until an input is about it */
};
struct engine_status {
	uint32_t node;
	uint16_t protocol;
	bool quorate; /* for certain */
	bool joined;  /* state is that of the cluster */
	const uint32_t *members;
	size_t member_count;
	struct nodelist
		other_half; /* may be quorate as well as this half of a cluster: it waits for their fencing */
	struct nodelist unfenced;    /* have failed: legs do not change until they are fenced */
	struct nodelist dropped_out; /* were lost while their daemons ran, and are not back */
	struct nodelist fencing_on;  /* the other nodes that have `fencing = on` */
	struct nodelist too_old; /* whose daemons are refused, because they are older than 1.0 */
	uint64_t ring;           /* Corosync's */
	struct fencings fenced;  /* confirmed, and their daemons are not back */
	const struct engine_fencing
		*fencings; /* the last runs of the fence-command, the oldest first */
	size_t fencing_count;
	uint64_t now_ms;                       /* of the last input */
	const struct engine_counter *counters; /* of the node */
	size_t counter_count;
	const struct engine_settings *settings;
};
void engine_status(const struct engine *engine, struct engine_status *status);
/* Each log, ordered by uuid; everything is borrowed for the call. */
void engine_status_logs(const struct engine *engine, void *context,
			void (*visit)(void *context, const struct engine_log_status *log));
/* Lists the nodes on which that mirror's disk in this place hangs, ascending, and returns how many there are. */
size_t engine_hanging_nodes(const struct engine *engine, const char *uuid, uint8_t place,
			    uint32_t nodes[VIEW_NODES_MAX]);
/* This node's kernel has a table of that log, live or not, as far as this daemon knows. */
bool engine_has_table(const struct engine *engine, const char *uuid);
/* Ordered events seen so far. */
uint64_t engine_position(const struct engine *engine);
/*
 * Digests of the replicated state, of all logs and of one (0 when the cluster does not know it); equal
 * on two joined nodes at the same position. They take time in proportion to the state.
 */
uint64_t engine_digest(const struct engine *engine, uint64_t *position);
uint64_t engine_log_digest(const struct engine *engine, const char *uuid);

/*
 * Where to continue reading a mirror: returns the first region from `from` on that may have been written, and sets `end` behind the
 * run of such regions. Without a write map that is all of them, up to REGION_NONE.
 */
uint64_t engine_next_written(const struct engine *engine, const char *uuid, uint64_t from,
			     uint64_t *end);

/* The regions of a log, counted by cells of equal length (the last may be shorter). */
#define ENGINE_MAP_CELLS_MAX 4096
struct engine_map_cell {
	uint64_t unsynced;
	uint64_t recovering; /* of them, handed out to be copied */
	uint64_t dirty;      /* marked anywhere, retained included */
	uint64_t retained;   /* of this node */
};
struct engine_map {
	uint32_t region_size_sectors;
	uint64_t regions;
	uint64_t cell_regions; /* in each cell but the last */
	size_t cell_count;
	struct engine_map_cell cells[ENGINE_MAP_CELLS_MAX];
};
/* At most `cells_max` cells, 1 .. ENGINE_MAP_CELLS_MAX. 0, or -ENOENT when the cluster knows no such log. */
int engine_map(const struct engine *engine, const char *uuid, size_t cells_max,
	       struct engine_map *map);

#endif
