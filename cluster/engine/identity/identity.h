/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether this node has the right disks for a mirror.
 *
 * The record of each mirror with a device-set number has its disk set (state/record/disk_set.h). The first table with
 * a new number defines it. Each later table is compared with it before it is attached, and so is each observation of the
 * legs.
 */
#ifndef CLOGD_CLUSTER_IDENTITY_H
#define CLOGD_CLUSTER_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"

struct disk_job;
struct disklog_header;
struct engine;
struct instance;
struct label_generations;
struct legs_entry;
struct logargs;
struct wire_op;

void identity_free(struct engine *engine);
/* What an earlier daemon has saved; before any input. */
void identity_recall_set(struct engine *engine, const char *uuid, const struct disk_set *set);
void identity_recall_witness(struct engine *engine, const void *bytes, size_t size);
void identity_recall_up_to_date_ring(struct engine *engine, uint64_t ring);
void identity_recall_generations(struct engine *engine, const char *uuid, const void *bytes,
				 size_t size);

/* That node has attached the mirror, or remembers that it has; so it has saved the changes of which it was told since. */
void identity_note_user(struct engine *engine, const char *uuid, uint32_t node);
/* This node has attached the mirror or forced its start, so no later generations of its labels matter. */
void identity_trust_generations(struct engine *engine, const char *uuid);

/* --- the other daemons --- */
/* To be called before each change of the membership, and so before anything is heard. */
void identity_begin(struct engine *engine);
/* Sends all that is known here, for a daemon that joins. If not all members can read it now, identity_follow() does. */
void identity_tell_all(struct engine *engine);
/* Every ordered operation. */
void identity_hear(struct engine *engine, uint32_t node, const struct wire_op *op);
/* That node was removed from the cluster. */
void identity_forget_node(struct engine *engine, uint32_t node);
/* To be called after each input. */
void identity_follow(struct engine *engine);

/* --- tables --- */
/* The header of the table's log device was read. */
void identity_learn_from_log(struct engine *engine, const char *uuid, const struct logargs *table,
			     const struct disklog_header *header, bool has_record);
/*
 * Whether the table may be loaded, by state/start/start_verdict.h. Fills `reason` unless that is NULL. `id_on_log` is from
 * legs_configured_on_log(). It is NULL if there is no log device, or if that has not been read: ask again then.
 */
enum start_verdict identity_judge_table(const struct engine *engine, const char *uuid,
					const struct logargs *table, const uint32_t *id_on_log,
					char *reason, size_t size);
/*
 * A table with `table_id` has the last disks that the members know, its log device names later ones (`id_on_log` is from
 * legs_configured_on_log()), and missing nodes may have had quorum by themselves.
 */
bool identity_log_is_later(const struct engine *engine, const char *uuid, uint32_t table_id,
			   uint32_t id_on_log);

enum identity_verdict {
	IDENTITY_PENDING,  /* ask again when identity_is_awaited() is false */
	IDENTITY_FITS,     /* nothing speaks against the table's disks */
	IDENTITY_WRONG,    /* identity_refusal() says why */
	IDENTITY_OUTDATED, /* its disks can no longer be checked: the mirror has others by now */
	IDENTITY_NOT_LIVE, /* it reconnects, but its device has another table */
};
/*
 * For the RESUME of a reconnect. A table that is being loaded, or was replaced, reconnects too, for example when its status is
 * read. Attaching it would tell the other nodes that this one has given up the legs of its live table.
 */
enum identity_verdict identity_check_live(struct engine *engine, const char *uuid,
					  struct instance *instance);
/* That function would now say IDENTITY_NOT_LIVE. */
bool identity_is_not_live(const struct engine *engine, const char *uuid,
			  const struct instance *instance);
/* For the RESUME of a table that is about to be attached. */
enum identity_verdict identity_check(struct engine *engine, const char *uuid,
				     struct instance *instance);
bool identity_is_awaited(const struct engine *engine, const struct instance *instance);
/* The answer of ports->identify_disks. */
void identity_identified(struct engine *engine, const char *uuid, int result,
			 const struct disk_list *list);
/* Why the mirror's table was last found wrong, naming the disk. Borrowed until the next input. */
const char *identity_refusal(const struct engine *engine, const char *uuid);

/* Fills in `set`, `node` and `may_search` of a job that opens the table's log device. */
void identity_guide_open(const struct engine *engine, const struct instance *instance,
			 struct disk_job *job);
/* The mirror has a disk set, and the members know its newest legs without reading its log device. */
bool identity_needs_no_log(const struct engine *engine, const char *uuid);

/* --- mirrors in use --- */
/* The record has other disks in its places. */
void identity_redefined(struct engine *engine, const char *uuid);
/* Adds the disks that are not the mirror's to those that are `failing` or `replaced`. */
void identity_judge_sight(struct engine *engine, const char *uuid, struct legs_sight *sight);
/* Fills in `id` and `verified`, and the `obstacle` of a disk that is not the mirror's. */
void identity_describe_legs(const struct engine *engine, const char *uuid,
			    struct engine_leg_status *legs, size_t count);
/* The identity of the log device, or "". Valid until the next input. */
const char *identity_of_log_device(const struct engine *engine, const char *uuid, bool *verified);

/* As engine_learn_label(). */
void identity_learn_label(struct engine *engine, const char *uuid, const struct disk_set *set,
			  const struct legs_entry *entry, bool is_proof);
/* As engine_learn_generations(). */
void identity_learn_generations(struct engine *engine, const char *uuid,
				const struct label_generations *generations);
/* The generation of the last record that is known to have reached the labelled disk `id`; 0: none is. */
uint64_t identity_generation(const struct engine *engine, const char *uuid, const char *id);
/* All nodes are to take that disk for rolled back, unless it has had a record of this generation. */
void identity_raise_generation(struct engine *engine, const char *uuid, const char *id,
			       uint64_t generation);
/* Has the labels of mirrors that were written get their next generation, where that is due. To be called about once a second. */
void identity_advance_labels(struct engine *engine);
/* As engine_start_mirror(). */
void identity_start(struct engine *engine, const char *uuid, uint32_t devices_id, uint16_t absent,
		    bool force, struct engine_start *answer);

#endif
