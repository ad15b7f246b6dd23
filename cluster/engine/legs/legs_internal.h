/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of this directory offer each other. Masks have a bit for each place in the administrator's table. */
#ifndef CLOGD_CLUSTER_LEGS_INTERNAL_H
#define CLOGD_CLUSTER_LEGS_INTERNAL_H

#include "cluster/engine/legs/watch.h"
#include "cluster/state/record/mirror_apply.h"
#include "cluster/state/record/mirror_merge.h"

struct instance;
struct legs_message;

/* The epoch in a change that leaves the legs as they are, and only raises the record's epoch. */
#define LEGS_EPOCH_COUNTS 0

#define LEGS_TURNS 2
struct legs_turn {
	char uuid[ULOG_UUID_SIZE];
	uint64_t until_ms;
};

struct legs {
	struct record_table records;
	uint64_t due_ms;   /* of the next pass */
	bool are_untold;   /* legs_tell_all() was called during a state exchange */
	bool any_returned; /* some watch may wait for the log device */
	/* Until then, other daemons may still tell this one what a leg has missed. */
	uint64_t news_until_ms;
	struct legs_turn turns[LEGS_TURNS]; /* legs_turns.c */
	/* legs_quick.c */
	bool wants_quick_looks;
	uint64_t hurry_until_ms;
};

/* --- legs_watch.c --- */
/* Makes it if there is none yet. */
struct legs *legs_need(struct engine *engine);
/* As record_table_next(). */
const struct mirror_record *legs_next_record(const struct engine *engine, size_t *cursor);
/* The legs that all nodes use. */
uint16_t legs_in_use(const struct engine *engine, const struct legs_watch *watch);
void legs_decide_now(struct engine *engine, struct legs_watch *watch);
/* NULL: none is attached. */
const struct instance *legs_active_table(const struct engine *engine, const char *uuid);
/* The table that is attached has the record's layout. */
bool legs_table_is_agreed(const struct engine *engine, const struct legs_watch *watch);
/* legs_want_check() for a record that may have another layout, which makes a reload needless. */
void legs_want_layout(struct engine *engine, struct legs_watch *watch);
/* The record was changed: has stack/ check a labelled mirror if that may read more or fewer of its legs now. */
void legs_want_reads(struct engine *engine, struct legs_watch *watch,
		     const struct legs_entry *entry);
/* Has stack/ load the same table again, so that the kernel forgets its errors and repeats the writes that it holds. */
void legs_want_reload(struct engine *engine, struct legs_watch *watch);

/* --- legs_record.c --- */
/* record_apply() and record_merge(), which also save the result. False: the operation was rejected. */
bool legs_apply(struct engine *engine, const char *uuid, const struct record_op *op);
struct merge_result legs_merge(struct engine *engine, const char *uuid,
			       const struct merge_input *theirs);
/* The record had that number since this daemon started. */
bool legs_had_id(const struct legs_watch *watch, uint32_t devices_id);
void legs_send_message(struct engine *engine, const char *uuid, const struct legs_message *message);
/* Sends the record to all daemons, with or without the missed regions. */
void legs_tell(struct engine *engine, const struct mirror_record *record, bool with_missed);
/* Replaces the record of all daemons. Legs that are not in use lack everything from then on. */
void legs_send_later(struct engine *engine, const char *uuid, const struct legs_entry *entry);

/* --- legs_query.c --- */
/* The nodes that have the mirror and have reported that the disk in this place fails. Returns how many there are. */
size_t legs_failing_on(const struct engine *engine, const struct legs_watch *watch, uint8_t place,
		       uint32_t nodes[VIEW_NODES_MAX]);

/* --- legs_turns.c --- */
/* This node is about to propose a change for which no write waits. False: other mirrors are changing, so it has to ask again. */
bool legs_take_turn(struct engine *engine, const char *uuid);

/* --- legs_quick.c --- */
/* The server waits for this node's view. `has_failed`: a write of this node has failed. */
void legs_want_quick_look(struct engine *engine, struct legs_watch *watch, bool has_failed);
/* The helper's last look can supply the rest of a view. */
bool legs_may_look_quickly(const struct engine *engine, const struct legs_watch *watch);
/* If it was not conclusive, the helper looks at once. */
void legs_quick_look_ended(struct engine *engine, struct legs_watch *watch, bool was_conclusive);

/* --- legs_views.c --- */
/* Tells all nodes which disks fail here, under the table with that number and so many legs and spares. */
void legs_send_view(struct engine *engine, struct legs_watch *watch, const struct legs_sight *sight,
		    uint16_t failing);
/* Starts the helper's look, if it is due. */
void legs_follow_looks(struct engine *engine, struct legs_watch *watch);
/* Has this node look at its disks at that time, and report its view even if that has not changed. */
void legs_report_view(struct engine *engine, struct legs_watch *watch, uint64_t when_ms);
void legs_hear_view(struct engine *engine, struct legs_watch *watch, uint32_t node,
		    const struct legs_message *message);
/* A disk in use fails: the server waits for new views of all nodes before it decides. */
void legs_raise_alarm(struct engine *engine, struct legs_watch *watch);
void legs_end_alarm(struct legs_watch *watch);
/* The record has other disks in its places, so what was found out about these is void. */
void legs_start_afresh(struct engine *engine, struct legs_watch *watch);
/* `of_table`: also how many legs and spares there are. */
void legs_forget_views(struct legs_watch *watch, bool of_table);

/* --- legs_obstacles.c --- */
/* Returns the disks that answer, and count as failing on this node all the same. */
uint16_t legs_find_obstacles(struct engine *engine, struct legs_watch *watch,
			     const struct legs_sight *sight);
/* The disks in use have changed just now. Both masks have LEGS_LOG_BIT unless the log is in memory. */
void legs_disks_changed(const struct engine *engine, struct legs_watch *watch, uint16_t before,
			uint16_t after);
/* Writes to these have failed, although they can be read. */
void legs_disks_refuse_writes(struct engine *engine, struct legs_watch *watch, uint16_t places);
void legs_forget_obstacles(struct legs_watch *watch);
/* As engine_leg_status.obstacle. */
void legs_describe_obstacle(const struct engine *engine, const struct legs_watch *watch,
			    uint8_t place, char *text, size_t size);

/* --- legs_spares.c --- */
/* A leg is lost, and a spare could replace it. The record may be NULL. */
bool legs_need_spare(const struct mirror_record *record);
/* LEGS_SPARES_SHOW_DATA or 0, for this node's view. */
uint16_t legs_spares_seen(struct engine *engine, struct legs_watch *watch,
			  const struct legs_sight *sight);
void legs_spares_hear_view(struct engine *engine, struct legs_watch *watch,
			   struct legs_heard *heard, const struct legs_message *message);
/* This node has proposed to take a spare, or a change was ordered. */
void legs_spares_set_taking(struct legs_watch *watch, bool is_taking);
/* An administrator has asked for this disk, and so says that no other mirror has it. */
void legs_spares_vouch(struct legs_watch *watch, uint8_t place);
/* The record has another layout. */
void legs_spares_changed(struct engine *engine, struct legs_watch *watch);
void legs_spares_forget(struct legs_watch *watch);
/* To be called before anything is decided. */
void legs_spares_follow(struct engine *engine);
/* The spares that the mirror must not take on the evidence of this view. */
uint16_t legs_spares_in_doubt(const struct engine *engine, const struct legs_watch *watch,
			      const struct legs_heard *heard);
/* The uuid of another mirror that may have taken the disk in that place, which this one needs; or NULL. */
const char *legs_spares_competitor(const struct engine *engine, const struct legs_watch *watch,
				   uint8_t place);
/* The uuid of any other mirror that has taken a spare, or NULL. */
const char *legs_spares_other_taker(const struct engine *engine, const struct legs_watch *watch);

/* --- legs_propose.c --- */
/* Decides on the legs, if this node is the server. */
void legs_propose(struct engine *engine, struct legs_watch *watch);
/* No region is out of sync, up to the end of the longest table that any node has. */
bool legs_is_in_sync(const struct regionlog *state);
/* This node is the server, and its last message about the mirror is ordered or lost. */
bool legs_may_propose(const struct engine *engine, const struct legs_watch *watch);
void legs_proposal_sent(const struct engine *engine, struct legs_watch *watch);
void legs_proposal_ordered(struct legs_watch *watch);
/* An administrator has changed the record without raising its epoch, or the epoch has been raised since. */
void legs_set_needs_epoch(struct legs_watch *watch, bool needs_epoch);

/* --- legs_return.c --- */
/* Takes the next step towards the resync of a returned leg, if this node is the server. */
void legs_queue_resync(struct engine *engine, struct legs_watch *watch);
/* This daemon has just joined, and may be the server at once. It must not copy everything for want of news. */
void legs_await_missed(struct engine *engine);
/* The OP_FOUND with the missed regions was ordered. */
void legs_hear_found(struct engine *engine, struct legs_watch *watch);
void legs_hear_resync_queued(struct engine *engine, struct legs_watch *watch, uint64_t epoch);
void legs_forget_found(struct legs_watch *watch);

/* --- legs_offline.c --- */
void legs_hear_offline(struct engine *engine, struct legs_watch *watch, uint8_t place,
		       bool offline);

/* --- legs_status.c --- */
/* Tells ports->leg_went of the legs that were in use `before` and are not now. `seen`: this daemon saw the decision. */
void legs_report_dropped(struct engine *engine, const struct legs_watch *watch, uint16_t before,
			 bool seen);

/* --- legs_suspect.c --- */
/* The suspects that count as failing on this node, on which a look has found these legs `failing`. */
uint16_t legs_failing_suspects(const struct engine *engine, const struct legs_watch *watch,
			       uint16_t failing);
/* Forgets the suspects that no longer matter. Returns whether any is left. */
bool legs_keep_suspects(const struct engine *engine, struct legs_watch *watch);

/* --- legs_start.c --- */
/* Has the suspects taken out of use while this node stops the mirror, or has stopped it. To be repeated until they are. */
void legs_drop_suspects_at_stop(struct engine *engine, struct legs_watch *watch);

/* --- legs_log_areas.c --- */
/* The mirror's disks; all zero if they are not known. */
const struct disk_set *legs_known_disks(const struct engine *engine, const char *uuid);
/* Returns a view of this node with what its log areas add: legs that fail, and the log device if no leg is left for the log. */
uint16_t legs_judge_log_areas(const struct engine *engine, const char *uuid, uint16_t failing);

#endif
