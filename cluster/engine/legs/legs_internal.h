/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to the files legs*.c: what is under way for one mirror. legs.h tells the story. */
#ifndef CLOGD_CLUSTER_LEGS_INTERNAL_H
#define CLOGD_CLUSTER_LEGS_INTERNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/legs/decide.h"
#include "cluster/engine/node/ports.h"
#include "cluster/state/mirror_apply.h"
#include "cluster/state/mirror_merge.h"
#include "cluster/state/nodelist.h"
#include "common/logargs.h"

struct engine;
struct legs_message;
struct regionlog;

#define LEGS_NEVER    UINT64_MAX
#define LEGS_AGAIN_MS 1000 /* between two tries to change a table */
#define LEGS_PAST_IDS 16
/* A kernel whose log is unknown here tries again after 2 s (drivers/md/dm-log-userspace-base.c). */
#define LEGS_RECONNECT_MS 3000

/*
 * The epoch in a change that leaves the legs as they are. Older daemons take it for a change like any other, and come to
 * the same: they count changes themselves.
 */
#define LEGS_EPOCH_COUNTS 0

struct legs_heard {
	struct legs_view view;
	uint8_t configured; /* in the table there */
	uint64_t heard_ms;
	uint64_t starting_until_ms; /* the view counts until then even if that node has no table */
	uint8_t early_views; /* so many more may be from before another mirror wrote to its spare */
};

/* A disk of a mirror, beyond whether it answers; owned by legs_obstacles.c. */
struct legs_disk {
	enum disk_obstacle obstacle; /* at the last look, if it matters */
	uint64_t returned_ms;   /* when it was put into use; 0: long ago, or it has failed since */
	uint8_t failed_returns; /* in a row: it could be read, and writes failed at once */
	uint64_t retry_ms;      /* after these it counts as failing until then */
};

/* Owned by legs_spares.c. Bits are places. */
struct legs_spares {
	uint16_t
		show_data; /* this mirror has taken them, and a node has seen that they are not empty */
	uint16_t vouched_for; /* an administrator has said that no other mirror has them */
	bool is_taking; /* this node has ordered that one is used, and that has not come back */
};

/* Nodes whose daemon ended while their mirror was suspended; owned by legs_unattended.c. */
struct legs_unattended {
	struct nodelist nodes; /* in the cluster, and still without a daemon */
	uint32_t next_id;      /* of the table that all of them had loaded; 0: there is none */
	uint64_t until_ms;     /* a mirror that was resumed has met its next daemon by then */
};

struct legs_watch {
	char uuid[ULOG_UUID_SIZE];

	/* --- how this node sees the legs --- */
	bool looking;     /* the helper was asked */
	uint64_t look_ms; /* when to ask it next */
	bool look_is_old; /* since it was asked, the table was being changed */
	uint64_t
		renewed_ms; /* when this node last loaded its table anew, for errors that had passed; 0: never */
	bool asked;         /* others wait for what this node sees */
	uint16_t untouched; /* legs that the last look left out */
	uint16_t failing;   /* at the last look, or with errors that have not passed */
	struct legs_disk disks[LEGS_SIGHT_PLACES];

	/*
	 * Numbers of layouts that clogd has changed to, also where no table has used them. Somebody else's resume may put into
	 * use what was loaded for one of them long ago.
	 */
	uint32_t past_ids[LEGS_PAST_IDS];
	size_t last_past_id;
	uint32_t
		replaced_id; /* of the administrator's table before the present one; 0: not known */

	/* --- how all nodes see them --- */
	uint8_t configured, spares; /* as in struct legs_entry; 0: not known */
	uint32_t present_id;        /* of the tables in use, as the last view had it */
	struct legs_heard *heard;   /* ascending by node */
	size_t heard_count;
	uint64_t
		alarm_ms; /* when a leg that is in use, or the log device, was first said to fail; LEGS_NEVER: none does */
	uint64_t decide_ms; /* when there may be something to decide */
	uint64_t sent_ms;   /* when this node ordered its last change; 0: it is through */
	uint64_t lost_ms;   /* since when fewer legs are in use than wanted; 0: there are enough */
	uint64_t
		unsynced_ms; /* since when this node has seen regions out of sync; 0: there are none */
	uint64_t unsynced; /* how many there were then */
	bool hopeless;     /* no leg with all data works: said once */
	/*
	 * Where in the order a leg that is back was said to lack what it missed, and the log's generation then; 0: nowhere.
	 * Until the log device has it, the end of the log would undo it.
	 */
	uint64_t found_at, found_generation;
	bool found_is_kept;
	bool uncounted;    /* an administrator's word changed the record, and not its epoch yet */
	bool log_in_doubt; /* legs_doubt_logs(), until a node attaches */
	uint64_t start_again_ms; /* legs_start_without() sends nothing before that */
	struct legs_unattended unattended;
	struct legs_spares shared;

	/* --- this node's table --- */
	bool renew; /* load it anew as it is */
	bool log_failed; /* since the last change: its kernel may hold writes until it has another table */
	bool change_wanted; /* it may have other legs than the record says */
	bool changing;      /* the helper is about it */
	bool was_changing; /* that was begun before, say by an earlier daemon, and is not done yet */
	uint64_t change_ms;  /* not before that */
	uint32_t busy_tries; /* in a row, at which somebody else was about the device */
	uint32_t
		ready_id; /* the device is suspended, with a table of this number loaded; 0: it is not */
	uint64_t give_up_ms;    /* when to say next that its devices are given up */
	uint64_t probe_ms;      /* when to find out next whether this node has heard everything */
	bool live_but_detached; /* its device is live, with a table that has no part in the log */
	uint64_t live_luid;     /* that table; 0: not known */
	uint64_t go_on_ms;      /* when to say so again, if nobody knows */
	bool may_be_suspended;  /* its table has reconnected, perhaps only for a status */
	bool finding;           /* whether its device is live */
	bool find_is_old;       /* since that was asked, the device was resumed */
	uint64_t find_ms;       /* when to ask that next */
	uint32_t seen_id;       /* of the table that it had at the last look */
	uint32_t
		live_id; /* and was live with: no node has changed to other legs since; 0: not known */
};

struct legs {
	struct record_table records;
	struct uuidmap watches;
	uint64_t due_ms; /* when a watch wants to be looked at */
	bool are_untold; /* legs_tell_all() was called while not all could hear it */
	bool any_found;  /* some watch may wait for the log device */
};

/* --- legs_watch.c --- */
/* Made when there is none yet. */
struct legs *legs_need(struct engine *engine);
struct legs_watch *legs_need_watch(struct engine *engine, const char *uuid);
/* NULL: there is none. */
struct legs_watch *legs_find_watch(const struct engine *engine, const char *uuid);
const struct mirror_record *legs_find_record(const struct engine *engine, const char *uuid);
/* The watches are looked at when this input is done, not only when their time has come. */
void legs_wake(struct engine *engine);
/* This daemon keeps that mirror's table in line with its record. Switched off, only where the administrator's would not do. */
bool legs_are_followed(const struct engine *engine, const char *uuid);
/* All daemons know OP_LEGS, and are switched on. */
bool legs_can_agree(const struct engine *engine);
/* Has the helper look at the legs at that time, or earlier where that was planned. */
void legs_look_at(struct engine *engine, struct legs_watch *watch, uint64_t when_ms);
/* Has this node's table changed, as soon as that may be. */
void legs_want_change(struct engine *engine, struct legs_watch *watch);
/*
 * The device is live. If clogd had suspended it for other legs, and somebody else has resumed it with the former ones, the
 * change is made again, or two such nodes would wait for each other.
 */
void legs_undo_ready(struct engine *engine, struct legs_watch *watch);
void legs_send_message(struct engine *engine, const char *uuid, const struct legs_message *news);
/* This replaces the record of all daemons, older ones too. Legs that are not in use lack everything from then on. */
void legs_send_later(struct engine *engine, const char *uuid, const struct legs_entry *entry);
/* The mirror's tables had that number, or were to have it, since this daemon started. */
bool legs_had_id(const struct legs_watch *watch, uint32_t devices_id);
void legs_note_id(struct legs_watch *watch, uint32_t devices_id);
/* The log device may lack marks, so its next user rewrites it. That is saved. */
void legs_distrust_log(struct engine *engine, const char *uuid);
/* All of them, ascending by uuid; NULL after the last one. */
struct legs_watch *legs_watch_at(const struct engine *engine, size_t index);
const struct mirror_record *legs_record_at(const struct engine *engine, size_t index);
/* record_apply() and record_merge(), which also save the result. False: the operation was rejected. */
bool legs_apply(struct engine *engine, const char *uuid, const struct record_op *op);
struct merge_result legs_merge(struct engine *engine, const char *uuid,
			       const struct merge_input *theirs);

/* --- legs_ordered.c --- */
/* What is known here, to all daemons; `with_missed`: also what a leg has missed. */
void legs_tell(struct engine *engine, const struct mirror_record *record, bool with_missed);

/* --- legs_views.c --- */
/* A bit for each place whose leg the tables of all nodes have. */
uint16_t legs_in_use(const struct engine *engine, const struct legs_watch *watch);
/* NULL: that node has not said what fails there. */
const struct legs_heard *legs_find_heard(const struct legs_watch *watch, uint32_t node);
/* The nodes that have the mirror and have said that the disk in this place fails. Returns how many there are. */
size_t legs_failing_on(const struct engine *engine, const struct legs_watch *watch, uint8_t place,
		       uint32_t nodes[VIEW_NODES_MAX]);
/* A node has said what fails there. */
void legs_hear_view(struct engine *engine, struct legs_watch *watch, uint32_t node,
		    const struct legs_message *news);
/* Has the helper look, when it is time. */
void legs_follow_looks(struct engine *engine, struct legs_watch *watch);

/* --- legs_obstacles.c: disks that answer, and are not to be used all the same; bits are places --- */
/* Returns those that count as failing on this node. */
uint16_t legs_find_obstacles(struct engine *engine, struct legs_watch *watch,
			     const struct legs_sight *sight);
/* These were put into use just now. */
void legs_disks_returned(const struct engine *engine, struct legs_watch *watch, uint16_t places);
/* Writes to these have failed, although they can be read. */
void legs_disks_refuse_writes(struct engine *engine, struct legs_watch *watch, uint16_t places);
/* As engine_leg_status.obstacle. */
void legs_describe_obstacle(const struct engine *engine, const struct legs_watch *watch,
			    uint8_t place, char *text, size_t size);

/* --- legs_spares.c: mirrors that may share a spare --- */
/* LEGS_SPARES_SHOW_DATA or 0, for this node's view. */
uint16_t legs_spares_seen(struct engine *engine, struct legs_watch *watch,
			  const struct legs_sight *sight);
void legs_spares_hear_view(struct engine *engine, struct legs_watch *watch,
			   struct legs_heard *heard, const struct legs_message *news);
/* The mirror has other legs. */
void legs_spares_changed(struct engine *engine, struct legs_watch *watch);
/* To be called before anything is decided. */
void legs_spares_follow(struct engine *engine);
/* The places that the mirror must not take on the word of this view. */
uint16_t legs_spares_in_doubt(const struct engine *engine, const struct legs_watch *watch,
			      const struct legs_heard *heard);
/* The uuid of another mirror that may have taken the disk in that place, which this one needs; or NULL. */
const char *legs_spares_rival(const struct engine *engine, const struct legs_watch *watch,
			      uint8_t place);
/* The uuid of any other mirror that has taken a spare, or NULL. */
const char *legs_spares_other_taker(const struct engine *engine, const struct legs_watch *watch);

/* --- legs_went.c --- */
/* Tells the status of the legs that were in use `before`, and are not any more. `seen`: when that was decided, this daemon was there. */
void legs_report_dropped(struct engine *engine, const struct legs_watch *watch, uint16_t before,
			 bool seen);

/* --- legs_hold.c: legs that an administrator has taken out of use --- */
void legs_hear_held(struct engine *engine, struct legs_watch *watch, uint8_t place, bool held);
/*
 * Has all count the record as later than it was: else a node that was away while an administrator said which legs to use
 * would take what it knows itself for the latest. Only where no change of legs follows, which does that as well.
 */
void legs_order_count(struct engine *engine, struct legs_watch *watch);
void legs_hear_count(struct engine *engine, struct legs_watch *watch,
		     const struct legs_entry *entry);

/* --- legs_propose.c: does something on the server only --- */
void legs_propose(struct engine *engine, struct legs_watch *watch);
/* Has what a leg missed copied to it, when it is back. */
void legs_say_missed(struct engine *engine, struct legs_watch *watch);

/* --- legs_table.c --- */
/* Has the table changed or the device resumed, when that may be. */
void legs_follow_table(struct engine *engine, struct legs_watch *watch);

/* This node's device goes on without a part in the log, and the others do not know it, or not any more. */
bool legs_must_say_live(const struct engine *engine, const struct legs_watch *watch);

/* --- legs_unattended.c --- */
/* Such a node may be reading other legs than this table has, which no node uses yet. */
bool legs_wait_for_unattended(const struct engine *engine, const struct legs_watch *watch,
			      uint32_t table_id);

#endif
