/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether this node may start a mirror: asked for the administrator before a table is made, and again when it is loaded. */
#include "cluster/engine/identity/identity_internal.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "common/disklog.h"
#include "common/planted.h"
#include "common/text_append.h"

#define NODES_TEXT_SIZE 128
/* From reading the labels until the table is loaded. */
#define LABELS_MS 60000

void identity_learn_label(struct engine *engine, const char *uuid, const struct disk_set *set,
			  const struct legs_entry *entry, bool is_proof)
{
	struct identity_mirror *mirror = identity_need_mirror(engine, uuid);
	bool agrees;

	/* The disks first, as they are saved when a mirror gets other ones. */
	if (identity_merge_set(engine, mirror, MERGE_FROM_LABEL, set) && identity_can_agree(engine))
		legs_tell_disks(engine, uuid);
	agrees = !entry || legs_learn_from_label(engine, uuid, entry);
	if (!is_proof)
		mirror->labels = LABELS_LEAVE_DOUBT;
	else
		mirror->labels = agrees ? LABELS_PROVE : LABELS_DISAGREE;
	mirror->labels_ms = engine->now_ms;
}

/* It is neither blank nor a log that this mirror may have written. */
static bool has_other_data(const char *uuid, const struct disklog_header *header)
{
	if (disklog_header_kind(header) == DISKLOG_VALID)
		return disklog_has_other_owner(header, uuid);
	return header->magic || header->version || header->region_count;
}

void identity_learn_from_log(struct engine *engine, const char *uuid, const struct logargs *table,
			     const struct disklog_header *header, bool has_record)
{
	bool was_used = header->devices_id && (has_record || legs_are_switched_on(engine)) &&
			disklog_header_kind(header) == DISKLOG_VALID &&
			header->owner == disklog_owner(uuid);

	if (!engine->ports.identify_disks || !table->devices_id)
		return;
	/* With other data on it, the device may only have the name of the log device, which this node cannot read then. */
	if (was_used || (has_other_data(uuid, header) && engine->identity &&
			 engine->identity->witness.role != WITNESS_YES))
		identity_need_mirror(engine, uuid)->has_history = true;
}

static bool were_labels_read(const struct identity_mirror *mirror)
{
	return mirror && mirror->labels != LABELS_UNREAD;
}

static bool do_labels_prove(const struct engine *engine, const char *uuid)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	return mirror && mirror->labels == LABELS_PROVE &&
	       engine->now_ms < mirror->labels_ms + LABELS_MS;
}

/* Other nodes may have changed the legs even if this one leaves them alone. A node that has lost its files would not know. */
static bool may_have_other_legs(const struct engine *engine, const char *uuid,
				const struct logargs *table)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	return legs_are_watched(engine, uuid, table) ||
	       (table->devices_id &&
		(engine->identity->witness.role != WITNESS_YES || (mirror && mirror->has_history)));
}

/* A table with `sync` declares its first leg to be the newest. One of a mirror in use gets the legs that are in use. */
static bool needs_witnesses(const struct engine *engine, const char *uuid,
			    const struct logargs *table)
{
	return engine->ports.identify_disks && engine->identity && table->sync != LOG_SYNC_FORCE &&
	       may_have_other_legs(engine, uuid, table) && !identity_is_in_use(engine, uuid) &&
	       !identity_is_used_here(engine, uuid) && !do_labels_prove(engine, uuid);
}

bool identity_is_early(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	return needs_witnesses(engine, uuid, table) && witness_judge(engine) == WITNESS_UNHEARD;
}

static void ask_for_nodes(const struct engine *engine, const char *uuid, bool is_labelled,
			  const char *cause, char *reason, size_t size)
{
	char nodes[NODES_TEXT_SIZE];

	if (witness_name_missing(engine, nodes, sizeof(nodes)))
		(void)snprintf(reason, size,
			       "%s, so only %s can tell which leg is the newest: start clogd there",
			       cause, nodes);
	else
		(void)snprintf(reason, size,
			       "%s, and too few nodes remember which leg is the newest: connect "
			       "any missing disk",
			       cause);
	text_append(reason, size,
		    ". If that is impossible, 'clogctl %s --force%s%s' goes on, and may lose "
		    "recent writes",
		    is_labelled ? "up" : "table", is_labelled ? " " : "", is_labelled ? uuid : "");
}

/*
 * In a new cluster nobody is a witness, and there is nothing to remember. Nodes that owe their quorum to a quorum device or to
 * two_node cannot tell that from having been reinstalled. Nor can a minority of the daemons, unless a blank log device shows it.
 */
static bool seems_new_cluster(const struct engine *engine, const struct identity_mirror *mirror,
			      const struct logargs *table)
{
	return table->type == LOG_TYPE_DISK && witness_are_most_nodes_up(engine) &&
	       !witness_is_any_present(engine) && !legs_know_any(engine) &&
	       !(mirror && (mirror->set->generation || mirror->has_history));
}

/* Without labels, nothing on the disks shows that other nodes have given up a leg together with the log device. */
static bool lacks_witnesses(const struct engine *engine, const char *uuid,
			    const struct logargs *table)
{
	return needs_witnesses(engine, uuid, table) &&
	       (witness_judge(engine) == WITNESS_LACKING ||
		(!table->labelled && witness_may_be_outdated(engine, uuid)));
}

static bool must_ask_for_witnesses(const struct engine *engine, const char *uuid,
				   const struct logargs *table, char *reason, size_t size)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	if (!lacks_witnesses(engine, uuid, table) || seems_new_cluster(engine, mirror, table))
		return false;
	ask_for_nodes(engine, uuid, table->labelled,
		      witness_may_be_outdated(engine, uuid)
			      ? "other nodes may have used it alone, and it has no labels"
			      : "a node is new or has lost its files in /var/lib/clogd",
		      reason, size);
	return true;
}

static bool is_former(const struct engine *engine, const struct identity_mirror *mirror,
		      const struct logargs *table, char *reason, size_t size)
{
	const struct regionlog *state = replica_find(engine->replica, mirror->uuid);

	/* When a node fails to follow a replacement, the others go back to the table that they had. */
	if (!disk_set_is_former(mirror->set, table->devices_id) || table->sync == LOG_SYNC_FORCE ||
	    PLANTED(ANY_NUMBER) ||
	    (state && regionlog_others_have_devices(state, 0) &&
	     legs_configured_id(engine, mirror->uuid, state->devices_id) == table->devices_id))
		return false;
	(void)snprintf(reason, size,
		       "its device-set number is outdated, because a disk was replaced: use "
		       "'--devices-id %" PRIu32 "' and the present disks",
		       mirror->set->shape.devices_id);
	return true;
}

/* With two nodes or a quorum device, the missing nodes may have given the mirror other disks, and changed its legs since. */
static bool may_be_later_id(const struct engine *engine, const struct identity_mirror *mirror,
			    uint32_t devices_id)
{
	return mirror->set->shape.devices_id && devices_id &&
	       !disk_set_knows_number(mirror->set, devices_id) &&
	       witness_judge(engine) != WITNESS_PROVEN;
}

bool identity_log_is_later(const struct engine *engine, const char *uuid, uint32_t table_id,
			   uint32_t id_on_log)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	/* The record may be from that very log device, and then leads from this table to the later number. */
	return mirror && may_be_later_id(engine, mirror, id_on_log) &&
	       (table_id == mirror->set->shape.devices_id ||
		legs_configured_id(engine, uuid, table_id) == mirror->set->shape.devices_id) &&
	       !identity_is_in_use(engine, uuid);
}

/* Missing nodes may have given the mirror the number that the table or the log device has. */
static bool has_unknown_id(const struct engine *engine, const struct identity_mirror *mirror,
			   const struct logargs *table, uint32_t id_on_log, char *reason,
			   size_t size)
{
	const char *uuid = mirror->uuid;

	if (!needs_witnesses(engine, uuid, table) || identity_is_forced(engine, mirror))
		return false;
	if (id_on_log != table->devices_id && legs_is_administrators(engine, uuid, table) &&
	    may_be_later_id(engine, mirror, table->devices_id)) {
		ask_for_nodes(engine, uuid, table->labelled,
			      "the nodes here do not know this device-set number", reason, size);
		return true;
	}
	if (!identity_log_is_later(engine, uuid, table->devices_id, id_on_log))
		return false;
	(void)snprintf(reason, size,
		       "its log device shows that a disk was replaced while this node was away: "
		       "start clogd on the other nodes, or use '--devices-id %" PRIu32
		       "' and the present disks",
		       id_on_log);
	return true;
}

/* The next table then only replaces that one, as when clogd changes the legs. Refusing it would leave the mirror suspended. */
static bool has_table_of_size(const struct engine *engine, const char *uuid,
			      uint64_t length_sectors)
{
	const struct locallog *log = locallog_find(engine, uuid);

	for (const struct instance *table = log ? log->instances : NULL; table; table = table->next)
		if (table->state != INSTANCE_OPENING &&
		    table->args.length_sectors == length_sectors)
			return true;
	return false;
}

/* Nodes that use the mirror may reload it with another size one after the other. A node that joins has to have one of these. */
static bool has_other_size(const struct engine *engine, const struct identity_mirror *mirror,
			   const struct logargs *table, char *reason, size_t size)
{
	const struct regionlog *state = replica_find(engine->replica, mirror->uuid);

	if (table->devices_id != mirror->set->shape.devices_id ||
	    table->length_sectors == mirror->set->shape.size_sectors ||
	    !identity_is_in_use(engine, mirror->uuid) ||
	    identity_is_used_here(engine, mirror->uuid) ||
	    has_table_of_size(engine, mirror->uuid, table->length_sectors) ||
	    table->region_size_sectors != state->region_size_sectors || PLANTED(ANY_SIZE))
		return false;
	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].region_count == table->region_count ||
		    (state->nodes[i].attached && !state->nodes[i].region_count))
			return false;
	(void)snprintf(reason, size,
		       "it has %" PRIu64
		       " sectors, and the other nodes use the mirror with %" PRIu64
		       ": start it with that size, then resize it on all nodes",
		       table->length_sectors, mirror->set->shape.size_sectors);
	return true;
}

bool identity_refuses_load(const struct engine *engine, const char *uuid,
			   const struct logargs *table, const uint32_t *id_on_log, char *reason,
			   size_t size)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	if (identity_is_early(engine, uuid, table)) {
		(void)snprintf(reason, size,
			       "clogd has not heard from the other nodes yet: try again");
		return true;
	}
	if (must_ask_for_witnesses(engine, uuid, table, reason, size))
		return true;
	if (!mirror)
		return false;
	if (table->devices_id && (is_former(engine, mirror, table, reason, size) ||
				  has_other_size(engine, mirror, table, reason, size)))
		return true;
	return (id_on_log || table->type == LOG_TYPE_CORE) &&
	       has_unknown_id(engine, mirror, table, id_on_log ? *id_on_log : 0, reason, size);
}

static enum start_verdict say(struct engine_start *answer, enum start_verdict verdict,
			      const char *reason)
{
	(void)snprintf(answer->reason, sizeof(answer->reason), "%s", reason);
	return verdict;
}

/*
 * Two quorums need not share a node if there are two nodes, or a quorum device. The log device then tells of changes that
 * the nodes here have missed, unless it is not going to be read.
 */
static bool lacks_proof(const struct engine *engine, const char *uuid, uint16_t present)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	if (identity_is_in_use(engine, uuid) || present & LEGS_LOG_BIT ||
	    do_labels_prove(engine, uuid))
		return false;
	return witness_judge(engine) != WITNESS_PROVEN ||
	       (were_labels_read(mirror) && !witness_knows_mirror(engine, mirror));
}

bool identity_needs_no_log(const struct engine *engine, const char *uuid)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	return mirror && mirror->set->shape.devices_id && !lacks_proof(engine, uuid, 0);
}

static enum start_verdict start_without(struct engine *engine, const struct identity_mirror *mirror,
					uint16_t absent, bool force, struct engine_start *answer)
{
	if (!legs_are_switched_on(engine) || legs_are_left_alone(engine) ||
	    node_some_cannot_read(engine, OP_DISKS))
		return say(answer, START_REFUSED,
			   "a disk in use is missing, and cannot be taken out of use while a node "
			   "has 'replace-legs = off' or an older clogd");
	if (!force &&
	    lacks_proof(engine, mirror->uuid, answer->places_in_use & (uint16_t)~absent)) {
		ask_for_nodes(engine, mirror->uuid, were_labels_read(mirror),
			      "a disk in use is missing, and no log device can be read",
			      answer->reason, sizeof(answer->reason));
		return START_REFUSED;
	}
	if (!legs_start_without(engine, mirror->uuid, &mirror->set->shape, absent))
		return say(
			answer, START_REFUSED,
			"no leg that has all data is present on this node: connect one, or, if it "
			"is lost for good, start from an outdated leg as the manual describes");
	return say(answer, START_WAITS,
		   "the other nodes have not taken the missing disk out of use yet: see "
		   "'clogctl status' there");
}

/* Labels that prove everything else cannot tell that all of them were rolled back. */
static bool are_generations_unheard(const struct engine *engine,
				    const struct identity_mirror *mirror)
{
	return were_labels_read(mirror) && !identity_is_in_use(engine, mirror->uuid) &&
	       witness_judge(engine) == WITNESS_UNHEARD;
}

/* Only for labels that were read, and a mirror that this node does not have yet. */
static bool may_labels_be_outdated(const struct engine *engine,
				   const struct identity_mirror *mirror, char *reason, size_t size)
{
	/* A log that is on a leg is as old as that leg. */
	if (lacks_proof(engine, mirror->uuid, 0)) {
		ask_for_nodes(engine, mirror->uuid, true,
			      mirror->labels == LABELS_DISAGREE
				      ? "its labels differ from the state in /var/lib/clogd"
				      : "a leg is missing that may have a newer label",
			      reason, size);
		return true;
	}
	if (!mirror->may_lack_generations || witness_count_users(engine, mirror) > 0 ||
	    identity_is_in_use(engine, mirror->uuid))
		return false;
	(void)snprintf(reason, size,
		       "clogd could not save its state in /var/lib/clogd, or read it back, so it "
		       "cannot tell whether the legs were restored from a snapshot");
	return true;
}

static enum start_verdict start(struct engine *engine, const char *uuid, uint32_t devices_id,
				uint16_t absent, bool force, struct engine_start *answer)
{
	struct identity_mirror *mirror = identity_find_mirror(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);
	bool is_known = mirror && mirror->set->shape.devices_id == devices_id;
	struct logargs table = {.devices_id = devices_id,
				.labelled = were_labels_read(mirror) ||
					    (is_known && label_is_on_disks(mirror->set)),
				.type = is_known && !mirror->set->shape.has_log ? LOG_TYPE_CORE
										: LOG_TYPE_DISK};

	answer->first_leg = legs_first(engine, uuid, devices_id);
	answer->used_here = identity_is_used_here(engine, uuid);
	answer->used_by_others =
		state && regionlog_others_have_devices(state, engine->settings.node);
	if (is_known)
		answer->places_in_use = legs_places_used(engine, uuid, &mirror->set->shape);
	for (uint8_t place = 0; is_known && place < mirror->set->shape.count; place++)
		answer->generations[place] = label_generations_find(
			&mirror->generations, disk_set_id_at(mirror->set, place, LABEL_ID_PREFIX));
	if (node_is_frozen(engine))
		return say(answer, START_WAITS,
			   "clogd has no quorum, or has not joined the cluster yet");
	if (legs_are_unheard(engine, uuid, &table) || identity_is_early(engine, uuid, &table) ||
	    are_generations_unheard(engine, mirror))
		return say(answer, START_WAITS,
			   "clogd has not heard from the other nodes yet which legs have all data");
	if (force && mirror)
		mirror->forced_ms = engine->now_ms;
	/* Also in what seems a new cluster: the table is not known yet, and may have no log device to show that. */
	if (force && lacks_witnesses(engine, uuid, &table)) {
		witness_overrule(engine);
		return say(answer, START_WAITS, "the other nodes have not answered yet");
	}
	if (must_ask_for_witnesses(engine, uuid, &table, answer->reason, sizeof(answer->reason)))
		return START_REFUSED;
	if (were_labels_read(mirror) && !force && !answer->used_here &&
	    may_labels_be_outdated(engine, mirror, answer->reason, sizeof(answer->reason)))
		return START_REFUSED;
	if (is_known && (absent & answer->places_in_use))
		return start_without(engine, mirror, absent, force, answer);
	return START_READY;
}

void identity_start(struct engine *engine, const char *uuid, uint32_t devices_id, uint16_t absent,
		    bool force, struct engine_start *answer)
{
	*answer = (struct engine_start){0};
	answer->verdict = start(engine, uuid, devices_id, absent, force, answer);
}
