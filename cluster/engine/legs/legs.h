/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Legs that fail and come back. This directory learns how the disks of this node's mirrors are doing, and agrees with the
 * other nodes on which of them to use. The result is the mirror's record (cluster/state/record/mirror_record.h).
 *
 *  1. Notice. After an error from the kernel, an event from device-mapper or an alarm from another node, a helper looks at
 *     the disks, and the node reports what fails there: its view (legs_views.c).
 *  2. Decide. When all attached nodes have reported, or after 1.5 s, the server proposes a change (legs_propose.c).
 *  3. Record. The change is ordered, and each node applies it to its record and saves that (legs_ordered.c).
 *  4. Apply. stack/ gives this node's device a table with the new legs.
 *
 * Only mirrors whose tables have a device-set number are changed: LVM's and others' are left to whoever made them.
 *
 * This header is for the other directories of the engine. The inputs are in legs_input.h, the status in legs_status.h.
 */
#ifndef CLOGD_CLUSTER_LEGS_H
#define CLOGD_CLUSTER_LEGS_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/nodelist.h"
#include "cluster/state/record/mirror_merge.h"

struct engine;
struct locallog;
struct instance;
struct regionlog;

/* --- a table, compared with the record --- */

/* All false if the mirror has no record. */
struct table_legs {
	bool are_agreed;   /* it has the record's layout, which all nodes use or are about to */
	bool are_outdated; /* it has another one, and is being changed or will be */
	/* The log is in memory because its device failed, and this is an administrator's table with another device. */
	bool has_new_log;

	/* The rest only if `are_agreed`. */
	bool is_only_one; /* there is nothing to copy to */
	bool is_split;    /* legs_is_split(): reads bypass the mirror */
	/*
	 * Writes need not wait for a resync. If a node writes to a region that another one is copying, the copy may leave old
	 * data on all legs but the first until it is repeated. That is harmless only while no other leg can be read or become
	 * the first, which is so where all others lack data anyway.
	 */
	bool writes_may_pass;
	/* Some node may fall back on a second leg, even if only the first one is trusted by now. A change of legs ends that. */
	bool has_second_leg;
	bool has_returning_leg; /* the regions that it lacks are not out of sync yet */
	bool needs_full_copy;   /* legs_need_full_copy() */
	bool log_was_in_memory; /* under the layout before, so the log device has missed marks */
	uint32_t former_id;     /* the number that the log device may still have */
};

/* `are_outdated` of this node's active table; false if there is none. */
bool legs_table_is_outdated(const struct engine *engine, const char *uuid);
struct table_legs legs_of_table(const struct engine *engine, const char *uuid,
				const struct logargs *table);
/*
 * Such a table has several legs with all data: they differ at most by writes that were never completed. It may have further
 * legs that lack data. The kernel copies from the first leg to all others, so a resync of those overwrites these too.
 */
bool legs_are_complete(const struct engine *engine, const char *uuid, uint32_t table_id);
/* How many legs of such a table, from the first on, a resync may copy from: all complete ones, or only the first. */
uint8_t legs_count_sources(const struct engine *engine, const char *uuid, uint32_t table_id);
/* The table is outdated, and other nodes may have used later legs already: it must not be used any more. */
bool legs_are_given_up(const struct engine *engine, const char *uuid, const struct logargs *table);
/* The layout with this number is agreed, and was chosen to follow the one in the replicated state. */
bool legs_are_next(const struct engine *engine, const char *uuid, uint32_t table_id);
/*
 * The administrator has given the mirror other devices while no other node had it: the table's number is unknown. Not for
 * a table that the kernel had under an earlier daemon, because that may be an old one.
 */
bool legs_are_new(const struct engine *engine, const char *uuid, const struct logargs *table);
/* The table's number is not one that clogd has chosen for other legs. */
bool legs_is_administrators(const struct engine *engine, const char *uuid,
			    const struct logargs *table);
/* This daemon looks at the legs of such a table, and reloads it when a leg that had an error works again. */
bool legs_are_watched(const struct engine *engine, const char *uuid, const struct logargs *table);
/* Reads go through the mirror, though only its first leg is known to have all data: no other leg may take over. */
bool legs_may_be_blank(const struct engine *engine, const char *uuid, const struct logargs *table);
/* There is another leg to copy to, and the kernel would copy from a leg that has all data. */
bool legs_may_copy(const struct engine *engine, const char *uuid, const struct logargs *table);
/* Neither the log device nor the state is known to have all marks: the first node that attaches resyncs everything. */
bool legs_log_is_in_doubt(const struct engine *engine, const char *uuid, uint32_t table_id);

/* --- whether a table may be loaded and resumed (legs_admit.c) --- */

/* It is the administrator's table, and its first leg is not complete. */
bool legs_first_lacks_data(const struct engine *engine, const char *uuid,
			   const struct logargs *table);
/* This daemon does not know yet which legs are complete. It soon will, unless there is no quorum or a daemon hangs. */
bool legs_are_unheard(const struct engine *engine, const char *uuid, const struct logargs *table);
/*
 * An earlier table of this node may still be writing, for all the cluster knows. Housekeeping settles that while the node has no
 * table, so that the others need not wait for it.
 */
bool legs_await_former_table(const struct engine *engine, const char *uuid,
			     const struct logargs *table);
/* A RESUME need not wait: all daemons that matter have sent their records, and no kernel may have other legs. */
bool legs_may_begin(const struct engine *engine, const char *uuid, const struct instance *instance);
/* Nodes that may still read the former legs, although the replicated state does not show it. There are none without fencing. */
struct legs_readers {
	enum legs_readers_kind {
		READERS_NONE,
		READERS_UNHEARD,  /* their daemons have not reported since all were gone */
		READERS_UNFENCED, /* they have failed, and may only be partitioned */
	} kind;
	struct nodelist nodes;
};
/* Those for whom the first use of the agreed legs has to wait. If there are both kinds, the unheard ones. */
struct legs_readers legs_find_readers(const struct engine *engine, const char *uuid);
/* There are some, and the table has the agreed legs. It must not be attached, whoever resumes it: that would end the wait of all nodes. */
bool legs_await_readers(const struct engine *engine, const char *uuid, const struct logargs *table);
/* All daemons were gone, and another node's kernel has continued with unknown legs: no new table may be used beside it. */
bool legs_may_be_mixed(const struct engine *engine, const char *uuid, uint32_t table_id);
/*
 * This table has the latest legs, and was resumed unknown to any daemon while other nodes may have the former ones. It has no
 * marks yet, and waits for those nodes like any new table.
 */
bool legs_are_resumed_early(const struct engine *engine, const char *uuid,
			    const struct instance *instance);
/* For a table that is about to be used. False: its legs are given up. Any outdated table is changed soon. */
bool legs_admit(struct engine *engine, const char *uuid, const struct logargs *table);

/* --- the mirror --- */

/* The number of the administrator's table, which all tools go by; `present_id` if that is not the record's. */
uint32_t legs_configured_id(const struct engine *engine, const char *uuid, uint32_t present_id);
/* The leg that the administrator's table with this number should name first: 0, unless that one lacks data. */
uint8_t legs_first(const struct engine *engine, const char *uuid, uint32_t table_id);
/* The places of the administrator's table whose disks all nodes are to use, with that of the log device. */
uint16_t legs_places_used(const struct engine *engine, const char *uuid,
			  const struct mirror_shape *shape);
/* The places of its spares that have none of the mirror's data. */
uint16_t legs_empty_spares(const struct engine *engine, const char *uuid,
			   const struct mirror_shape *shape);
bool legs_log_is_in_memory(const struct engine *engine, const char *uuid);
/* The mirror is known to have run: its first resync has ended, or its legs were changed. */
bool legs_have_history(const struct engine *engine, const char *uuid);
/* A node reports that a leg in use fails, so the leg is probably about to be dropped. */
bool legs_are_failing(const struct engine *engine, const char *uuid);
/* Some leg is not in use, or has just come back, and the regions that it misses are tracked. */
bool legs_are_missing_writes(const struct engine *engine, const char *uuid);
/* That leg lacks this region, or may. */
bool legs_is_missed(const struct engine *engine, const char *uuid, uint32_t region);
/* And the tables in use have that leg: it is back and its resync is not queued yet, or it is about to be dropped. */
bool legs_may_lack(const struct engine *engine, const char *uuid, uint32_t region);
/* The daemons know the disks of that mirror, and take one that fails out of use. */
bool legs_are_handled(const struct engine *engine, const char *uuid);

/* --- its disks --- */

/* As record_table_disks(). */
const struct disk_set *legs_disks(struct engine *engine, const char *uuid);
/* RECORD_SET_DISKS and record_merge(), which also save the result. True: the record has these disks now. */
bool legs_change_disks(struct engine *engine, const char *uuid, const struct disk_set *disks);
bool legs_merge_disks(struct engine *engine, const char *uuid, enum merge_source source,
		      const struct disk_set *disks);
/* Sends them, if any are known. All daemons have to read OP_DISKS. */
void legs_tell_disks(struct engine *engine, const char *uuid);

/* --- this daemon --- */

/* It takes part in decisions on legs. */
bool legs_are_switched_on(const struct engine *engine);
/* The last state exchange has found a member with `replace-legs = off`, and no other one is under way. */
bool legs_are_off_on_any_node(const struct engine *engine);
/* Some member does not, so nothing is taken out of use, or back. False while that is not known. */
bool legs_are_left_alone(const struct engine *engine);
/* It has the record of some mirror. */
bool legs_know_any(const struct engine *engine);
/* The table is the agreed one, and has a leg that does not count as complete yet. */
bool legs_are_being_filled(const struct engine *engine, const char *uuid,
			   const struct logargs *table);
/* This node flushes the legs after a resync, and declares them complete: the lowest one that uses the mirror. */
bool legs_ends_resyncs(const struct engine *engine, const struct regionlog *state);
/* clogd's helper is loading or resuming a table of the mirror on this node. */
bool legs_are_being_changed(const struct engine *engine, const char *uuid);
/* The mirror is longer than all tables that are attached, so no resync reaches its end. */
bool legs_are_partly_used(const struct engine *engine, const struct regionlog *state);

/* The record's entry, or that of a new mirror. It has no leg if the disks are not known, or are not those of the entry. */
struct legs_entry legs_known_entry(const struct engine *engine, const char *uuid);

/* --- quick looks: legs_quick.c and legs_views.c --- */

/* As legs_had_error(), and writes wait until the leg is dropped. */
void legs_write_failed(struct engine *engine, const char *uuid);
/* Iterates over the logs whose active table's legs are to be read now. NULL at the end. `*cursor` starts at 0. */
struct locallog *legs_next_quick_look(struct engine *engine, size_t *cursor);
/* The legs in these places have answered, and the others have failed. */
void legs_quickly_seen(struct engine *engine, const char *uuid, uint16_t working);
/* A step was made towards dropping a leg in place. What that mirror can do without waits until the node has no such work. */
void legs_hurry(struct engine *engine, const char *uuid);
bool legs_are_hurried(const struct engine *engine, const char *uuid);
bool legs_are_any_hurried(const struct engine *engine);

/* --- what other directories have found out --- */

/* Has the helper look at the disks, because the kernel had an error of a leg or a disk may be another one. */
void legs_had_error(struct engine *engine, const char *uuid);
/* The log device has failed, or works again. A first attach or a snapshot may change that without an OP_HEALTH. */
void legs_log_health_changed(struct engine *engine, const char *uuid);
/*
 * The log device has a copy of the record, for nodes that were away when it changed. During a change that copy has the next
 * layout, and the header and the bitmap still have the former one. `block` is the log's first 512 bytes, to be written
 * with the header of `state`.
 */
void legs_note_on_log(const struct engine *engine, const struct regionlog *state, uint8_t *block);
/* `block` was read for a table. Returns the epoch of the copy if it and the bitmap have the table's layout, else 0. */
uint64_t legs_learn_from_log(struct engine *engine, const char *uuid, const struct logargs *table,
			     const uint8_t *block);
/* With what that has returned: a full resync has begun, and the log device may not know of it. */
bool legs_log_is_behind(const struct engine *engine, const char *uuid, uint64_t epoch_on_log);
/* The number of the administrator's table that such a block shows; 0: it does not tell. */
uint32_t legs_configured_on_log(const struct engine *engine, const char *uuid,
				const uint8_t *block);
/*
 * Returns the record if the regions that its legs miss are to stay dirty on the log of this table; otherwise NULL. On a log device
 * they do only while a labelled mirror has one leg in use, because the header of a log device does not say what its bits stand for.
 */
const struct mirror_record *legs_missed_on_log(const struct engine *engine, const char *uuid,
					       const struct instance *table);
/* Changes when the record has got missed regions from elsewhere than the ordered operations. */
uint64_t legs_missed_serial(const struct engine *engine, const char *uuid);
/* The log was read for such a table: its bitmap shows them for the record of `epoch`, and has `region_count` regions. */
void legs_learn_missed(struct engine *engine, const char *uuid, const struct instance *table,
		       uint64_t epoch, const struct regionset *dirty, uint64_t region_count);
/* That of the record, if the table has its layout; otherwise 0. */
uint64_t legs_epoch_of_table(const struct engine *engine, const char *uuid,
			     const struct logargs *table);
/* That of the record beside this header of a log; 0: it has none. Only daemons that may change legs write one. */
uint64_t legs_header_epoch(const char *uuid, const uint8_t *block);
/*
 * The epoch of the record, if nothing has happened to it since this header was written, except that legs were dropped; otherwise
 * 0. No node has written under the later layout then, whatever device-set number the header has.
 */
uint64_t legs_epoch_if_current(const struct engine *engine, const char *uuid, const uint8_t *block);

/* A leg whose log area is in use. */
struct leg_with_log {
	const char *id; /* valid until the next input */
	bool is_complete;
};
/* The record tells to which legs the table writes. It does not for a table that clogd has made for a former layout. */
bool legs_are_known(const struct engine *engine, const char *uuid, const struct logargs *table);
/* For a table that has its log on the legs. Returns how many there are. Some may be left out unless legs_are_known(). */
size_t legs_with_log(const struct engine *engine, const char *uuid, const struct logargs *table,
		     struct leg_with_log legs[LEGS_MAX]);
/* The record has the disk with that identity in use. */
bool legs_use_disk(const struct engine *engine, const char *uuid, const char *id);
/* A node has reported that the disk with that identity hangs. */
bool legs_disk_hangs(const struct engine *engine, const char *uuid, const char *id);
/* The PLACE_BIT() of the disk with that identity; 0: it is not the mirror's. */
uint16_t legs_place_of(const struct engine *engine, const char *uuid, const char *id);
/* The reverse, for a labelled leg. Valid until the next input. */
const char *legs_label_at(const struct engine *engine, const char *uuid, uint8_t place);
/* The same for the first leg in use; "" if it has no label. */
const char *legs_label_of_first(const struct engine *engine, const char *uuid);
/* The places of the legs in use that have a label, and of those that are known to have all data. */
uint16_t legs_labelled_in_use(const struct engine *engine, const char *uuid);
uint16_t legs_complete_places(const struct engine *engine, const char *uuid);
/*
 * The labelled legs in these places may lack writes to dirty regions, so they are to be dropped even if they work. The
 * next look reports that. `has_restarted`: they lack only what was not flushed. False: no complete leg would be left, so none is a suspect any more.
 */
bool legs_suspect(struct engine *engine, const char *uuid, uint16_t places, bool has_restarted);
/* The places of such legs that are still in use. */
uint16_t legs_suspects(const struct engine *engine, const char *uuid);
/* This node's table is outdated, and may still have such a leg that was dropped. */
bool legs_had_suspects(const struct engine *engine, const char *uuid);
/* By the mirror's present disks. */
bool legs_have_log(const struct engine *engine, const char *uuid);
/*
 * Merges the entry of the newest label. True: the record has that layout now, or one that was to follow it, or another change
 * of the same layout that trusts no further disk.
 */
bool legs_learn_from_label(struct engine *engine, const char *uuid, const struct legs_entry *entry);
/*
 * This node is about to start the mirror, and the disks `absent` are not here: asks that they be taken out of use. To be
 * repeated until they are. False: no leg with all data would be left on this node.
 */
bool legs_start_without(struct engine *engine, const char *uuid, const struct mirror_shape *shape,
			uint16_t absent);
/*
 * An earlier daemon could not save some change. It has used such a change only if the first leg stayed the same, so no other
 * leg of the recalled records counts as complete until the mirror is found in sync.
 */
void legs_distrust_saved(struct engine *engine);
/* Orders that the legs which are out of use lack everything. */
void legs_forget_missed(struct engine *engine, const char *uuid);

#endif
