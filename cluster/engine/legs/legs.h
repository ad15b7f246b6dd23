/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Legs that fail and come back. This room learns how the legs of this node's
 * mirrors do, agrees with the other nodes on which of them all should use, and
 * has the mirrors' tables changed.
 *
 *  1. Notice. The kernel reports a write that missed a leg, device-mapper an
 *     event, or another node its view: a helper looks at the legs
 *     (ports->look_at_legs), and the node says what it saw.
 *  2. Decide. When all attached nodes have said theirs, or after 1.5 s, the
 *     server orders a change (decide.h).
 *  3. Change. Each node loads a table with the other legs and suspends its
 *     device (ports->change_legs). What the kernel holds since the failure is
 *     kept for the new table.
 *  4. Go on. A node resumes (ports->use_legs) when no other one uses the old
 *     legs any more. So no node reads a leg that another one does not write.
 *
 * A daemon that is started anew in the middle finds the suspended device and
 * goes on with 4, for no process waits. Only mirrors are changed whose tables
 * have a number for their devices: LVM's and others' are left to who made them.
 */
#ifndef CLOGD_CLUSTER_LEGS_H
#define CLOGD_CLUSTER_LEGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/legs/decide.h"
#include "cluster/engine/node/ports.h"
#include "cluster/state/mirror_record.h"

struct engine;
struct instance;
struct legs;
struct logargs;
struct regionlog;
struct regionlog_attach;
struct wire_op;

void legs_free(struct engine *engine);

/* What an earlier daemon gave to ports->keep_legs; before any input. */
void legs_recall(struct engine *engine, const char *uuid, const void *bytes, size_t size);

/* --- what happens --- */
/* This node uses the log now, after a resume or a reconnect: its legs are looked at from here on. */
void legs_attached(struct engine *engine, const char *uuid, bool reconnects);
/* The kernel had an error of a leg: has them all looked at. */
void legs_had_error(struct engine *engine, const char *uuid);
/*
 * The log device also says which legs are in use, so that a node learns it that was away when they were changed, or a
 * cluster of such nodes. `block`: the log's first 512 bytes, to be written with the header of `state`, or as they were read
 * for a table.
 */
void legs_note_on_log(const struct engine *engine, const struct regionlog *state, uint8_t *block);
void legs_learn_from_log(struct engine *engine, const char *uuid, const struct logargs *table,
			 const uint8_t *block);
/* Answers of the helper: engine.h, engine_legs_seen and engine_legs_changed. */
void legs_seen(struct engine *engine, const char *uuid, int result, const struct legs_sight *sight);
void legs_changed(struct engine *engine, const char *uuid, int result, uint32_t ready_id);
/*
 * Whether this node's device is live: ports->find_live was asked, perhaps by somebody else. True: a table of it counts as
 * attached, and it is suspended.
 */
bool legs_live_found(struct engine *engine, const char *uuid, int result);
/* A table that is attached has sent a RESUME: what is being found may be from before. */
void legs_device_resumed(struct engine *engine, const char *uuid);
/*
 * A table that is not attached has sent a RESUME, and not to reconnect. If clogd is putting it into use, the former one is
 * suspended, although it may have looked live when it reconnected for a status.
 */
void legs_table_begins(struct engine *engine, const char *uuid, uint32_t table_id);
/*
 * This node's device was suspended, which ended its part in the log, and resumed with the same legs, without a part: the
 * others may not use other legs before it is suspended again. `luid`: of its table; 0: not known.
 */
void legs_go_on(struct engine *engine, const char *uuid, uint64_t luid);
/* This node's part in the log is said to be forgotten: what goes on without one is said again. */
void legs_part_forgotten(struct engine *engine, const char *uuid);
/* That is so, and the device was not suspended since. */
bool legs_go_on_without_part(const struct engine *engine, const char *uuid);
/* False: it was not so, or is so still, as the table is that of a second mirror with the UUID. */
bool legs_suspended(struct engine *engine, const char *uuid, uint64_t luid);
/* The table is destroyed: if it went on, the device has another one by now, whose RESUME was lost. */
void legs_table_destroyed(struct engine *engine, const char *uuid, uint64_t luid);
/* An administrator wants a leg not to be used, or to be taken back when it works. */
enum engine_hold legs_hold(struct engine *engine, const char *uuid, unsigned int place, bool held);
/* The log device has failed, or works again. A first attach or a snapshot may change that without an OP_HEALTH. */
void legs_log_health_changed(struct engine *engine, const char *uuid);
/* An OP_LEGS was ordered. */
void legs_heard(struct engine *engine, uint32_t node, const struct wire_op *op);
/* An operation was applied to a log: what it marked or found out of sync is missed by a leg that is not in use. */
void legs_operation_applied(struct engine *engine, const struct wire_op *op);
/* A node uses a table, as it was ordered: with `sync` and an unknown number it is an administrator's, with other legs. */
void legs_table_used(struct engine *engine, const char *uuid,
		     const struct regionlog_attach *attach);
/*
 * What a leg that is back has missed is in the order up to this position, and the log device is to have it; 0: nothing is
 * waited for. Whoever knows the device says when it has.
 */
uint64_t legs_awaited_position(const struct engine *engine, const char *uuid);
void legs_are_on_log(struct engine *engine, const char *uuid);
/* The state is another's, so this node has not heard all that was written: it does not know what a leg missed, until it is told. */
void legs_lost_track(struct engine *engine);
/*
 * Before these become the nodes of the cluster. If some go and others come in one step, those may have had quorum together
 * meanwhile, and what they wrote was not counted here: a leg that is not in use lacks everything then.
 */
void legs_nodes_change(struct engine *engine, const uint32_t *nodes, size_t count);
/*
 * A quorum that had none of these nodes may have continued without its log devices. Nobody here would know, and the devices
 * cannot tell: legs_log_is_in_doubt() for each mirror that these nodes have.
 */
void legs_doubt_logs(struct engine *engine);
/* Tells all daemons what is known here of the legs of each mirror. */
void legs_tell_all(struct engine *engine);
/* This node has got the state: tells all daemons what is known here of legs, and how it sees them. */
void legs_tell_others(struct engine *engine);
/* Another daemon has got it: one tells it what is known, and each how it sees legs that are not in use. */
void legs_other_came(struct engine *engine);
/* That node's daemon has ended, and its kernel lives. To be called before the state forgets it. */
void legs_daemon_ends(struct engine *engine, uint32_t node);
/* Nodes may have left the cluster, or daemons have come. */
void legs_follow_nodes(struct engine *engine);

/*
 * This node is about to start the mirror, and the disks `absent` are not here: asks that they be taken out of use. To be
 * repeated until they are. False: no leg with all data would be left on this node.
 */
bool legs_start_without(struct engine *engine, const char *uuid, const struct mirror_shape *shape,
			uint16_t absent);
/* Orders that the legs which are out of use lack everything. */
void legs_forget_missed(struct engine *engine, const char *uuid);

/* --- what others ask --- */
/* The places of the administrator's table whose disks all nodes are to use, with that of the log device. */
uint16_t legs_places_used(const struct engine *engine, const char *uuid,
			  const struct mirror_shape *shape);
/* The places of its spares that have none of the mirror's data. */
uint16_t legs_empty_spares(const struct engine *engine, const char *uuid,
			   const struct mirror_shape *shape);
/* The table's number is not one that clogd has chosen for other legs. */
bool legs_is_administrators(const struct engine *engine, const char *uuid,
			    const struct logargs *table);
/* This daemon has the record of some mirror. */
bool legs_know_any(const struct engine *engine);
enum legs_verdict {
	LEGS_FIT,      /* the table has the legs that all nodes use */
	LEGS_OUTDATED, /* it has not, and must not be used */
};
/*
 * All daemons were gone, and some kernel went on that has not spoken since: with which legs is not known, so that a table
 * that is new must not be used beside it yet.
 */
bool legs_may_be_mixed(const struct engine *engine, const char *uuid, uint32_t table_id);
/*
 * All daemons have said what they know of the legs of this log, as far as that matters, and no kernel may have others: a
 * RESUME need not wait.
 */
bool legs_may_begin(const struct engine *engine, const char *uuid, const struct instance *instance);
/*
 * Why a table may not be loaded now, or NULL. Once it is resumed its kernel reads from its first leg, whatever the log
 * says: so that one must have all data, and this daemon must know it.
 */
const char *legs_why_not_load(const struct engine *engine, const char *uuid,
			      const struct logargs *table);
/* The last of it is not known yet. Soon it will be, unless there is no quorum or a daemon hangs. */
bool legs_are_unheard(const struct engine *engine, const char *uuid, const struct logargs *table);
/* The leg that the administrator's table with this number should name first: 0, unless that one lacks data. */
uint8_t legs_first(const struct engine *engine, const char *uuid, uint32_t table_id);
/*
 * The administrator has given the mirror other devices while no other node had it: its number is none that is known. Not to
 * be asked of a table that the kernel had under an earlier daemon, for that may be one of before.
 */
bool legs_are_new(const struct engine *engine, const char *uuid, const struct logargs *table);
/* clogd has suspended the mirror, and loaded its next table: the former one will not be live again. */
bool legs_have_next_table(const struct engine *engine, const char *uuid);
/* The table has not the legs that all nodes use: it is being changed, or will be. */
bool legs_are_outdated(const struct engine *engine, const char *uuid, const struct logargs *table);
/* Other nodes may have used those legs already: the table must not be used any more. */
bool legs_are_given_up(const struct engine *engine, const char *uuid, const struct logargs *table);
/* Asked of a table that is about to be used. An outdated one is changed soon. */
enum legs_verdict legs_judge(struct engine *engine, const char *uuid, const struct logargs *table);
/* The log is in memory because its device failed, and this is an administrator's table with another one. */
bool legs_has_new_log(const struct engine *engine, const char *uuid, const struct logargs *table);
/* All nodes use the legs of the table with this number, or are about to. */
bool legs_are_agreed(const struct engine *engine, const char *uuid, uint32_t table_id);
/* The same, and clogd has chosen them to follow the legs that the state speaks of. */
bool legs_are_next(const struct engine *engine, const char *uuid, uint32_t table_id);
/*
 * Writes need not wait for a resync under such a table. Where a node writes to a region that another one copies, the copy
 * may leave old data on all legs but the first, until it is made again. So no other leg may take the place of the first
 * meanwhile, and no read may use one: that is so where the others lack data anyway, and reads do not go through the mirror.
 */
bool legs_writes_may_pass(const struct engine *engine, const char *uuid, uint32_t table_id);
/* Such a table has several legs, and each has all data: they differ at most by writes that were never completed. */
bool legs_are_complete(const struct engine *engine, const char *uuid, uint32_t table_id);
/* False: such a table has a leg that lacks data, or only one leg. Reads do not go through the mirror then. */
bool legs_have_all(const struct engine *engine, const char *uuid, uint32_t table_id);
/*
 * Reads go through the mirror, though only its first leg was ever known to have all data: no other
 * one takes its place then, whatever fails.
 */
bool legs_may_be_blank(const struct engine *engine, const char *uuid, const struct logargs *table);
/*
 * The tables in use may have a leg that lacks this region, though the log calls it in sync: a leg that is back, before it
 * was said what it missed, or one that all are about to give up.
 */
bool legs_may_lack(const struct engine *engine, const char *uuid, uint32_t region);
/* A node reports that a leg in use fails, so the leg is probably about to be dropped. */
bool legs_are_failing(const struct engine *engine, const char *uuid);
/* Some leg is not in use, or has just come back, and what it misses is counted. */
bool legs_are_missing_writes(const struct engine *engine, const char *uuid);
/* Some leg lacks this region, or may: it was written while the leg was not in use. */
bool legs_is_missed(const struct engine *engine, const char *uuid, uint32_t region);
/* This daemon looks at the legs of such a table, and has it loaded anew when one works again that had an error. */
bool legs_are_watched(const struct engine *engine, const char *uuid, const struct logargs *table);
/* This daemon takes part in decisions on legs. */
bool legs_are_switched_on(const struct engine *engine);
/* Some member does not: nothing is taken out of use, or back. False while that is not known. */
bool legs_are_left_alone(const struct engine *engine);
/* The daemons know the disks of that mirror, and take one that fails out of use. */
bool legs_are_handled(const struct engine *engine, const char *uuid);
/* Only one leg is in use, so there is nothing to copy to. */
bool legs_is_only_one(const struct engine *engine, const char *uuid, uint32_t table_id);
/* There is another leg to copy to, and the table's first leg is known to have all data. */
bool legs_may_copy(const struct engine *engine, const char *uuid, const struct logargs *table);
/* The layout before this table's had the log in memory: the log device has missed what was marked since. */
bool legs_log_was_in_memory(const struct engine *engine, const char *uuid, uint32_t table_id);
/* Neither the log device nor the state is known to have all marks: the first node that attaches has everything resynced. */
bool legs_log_is_in_doubt(const struct engine *engine, const char *uuid, uint32_t table_id);
/* The number that the log device may still have for the devices of such a table; 0: none but the table's own. */
uint32_t legs_former_id(const struct engine *engine, const char *uuid, uint32_t table_id);

/* Fills at most LEGS_MAX entries, and how many regions a leg that is not in use lacks. Returns how many legs there are. */
size_t legs_status(const struct engine *engine, const char *uuid, struct engine_leg_status *legs,
		   uint64_t *missed);
/* The nodes whose tables do not have the legs yet that all are to use. Returns how many there are. */
size_t legs_changing(const struct engine *engine, const char *uuid, uint32_t nodes[VIEW_NODES_MAX]);
bool legs_log_is_in_memory(const struct engine *engine, const char *uuid);
/* The nodes on which the log device fails, of those that have said so. Returns how many there are. */
size_t legs_log_fails_on(const struct engine *engine, const char *uuid,
			 uint32_t nodes[VIEW_NODES_MAX]);
/*
 * Why writes wait for a leg, or the log device, that fails and stays in use, as far as nodes have said how they see them:
 * LEGS_NONE_WORKS on this node, or LEGS_CANNOT_REMEMBER, with the node that cannot. Else LEGS_STAY.
 */
enum legs_reason legs_stuck(const struct engine *engine, const char *uuid, uint32_t *node);
/* The number of the administrator's table, which all tools go by; `present_id` where there is no other. */
uint32_t legs_configured_id(const struct engine *engine, const char *uuid, uint32_t present_id);

/* --- time --- */
/* Does what is due; to be called after each input. */
void legs_follow(struct engine *engine);
uint64_t legs_deadline_ms(const struct engine *engine);

#endif
