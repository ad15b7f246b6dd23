/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares the disks of a table with the mirror's before the table is attached. The kernel does not tell its log which legs
 * it has, and shows them only when the table is being resumed. So the RESUME waits while a helper reads them.
 */
#include "cluster/engine/identity/identity_internal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/planted.h"

/* Whoever resumes the device cannot be interrupted. The disks are compared again as soon as the table is attached. */
#define ANSWER_MS 10000
/* From 'clogctl table --force' until its table is resumed. */
#define FORCE_MS 60000

#define REFUSAL_SIZE 512
#define ADVICE       "; writes wait until the mirror has a table made by 'clogctl table'"

static bool is_overdue(const struct engine *engine, const struct instance *instance)
{
	return engine->now_ms >= instance->disk_check_ms + ANSWER_MS;
}

bool identity_is_awaited(const struct engine *engine, const struct instance *instance)
{
	return (instance->disk_check == DISK_CHECK_ASKED ||
		instance->disk_check == DISK_CHECK_PROPOSED) &&
	       !is_overdue(engine, instance);
}

static void move_on(struct engine *engine, const char *uuid, enum disk_check from,
		    enum disk_check to)
{
	const struct locallog *log = locallog_find(engine, uuid);

	for (struct instance *instance = log ? log->instances : NULL; instance;
	     instance = instance->next)
		if (instance->disk_check == from)
			instance->disk_check = to;
}

void identity_identified(struct engine *engine, const char *uuid, int result,
			 const struct disk_list *list)
{
	struct identity_mirror *mirror = identity_need_mirror(engine, uuid);

	/* A table that was removed may have left an answer of its own on the way. */
	if (mirror->identifying == 0 || --mirror->identifying > 0)
		return;
	free(mirror->table);
	mirror->table = result == 0 ? memory_copy(list, sizeof(*list)) : NULL;
	mirror->has_other_table = result == -ENODATA;
	move_on(engine, uuid, DISK_CHECK_ASKED, DISK_CHECK_IDENTIFIED);
}

void identity_change_ordered(struct engine *engine, const char *uuid)
{
	move_on(engine, uuid, DISK_CHECK_PROPOSED, DISK_CHECK_IDENTIFIED);
}

const char *identity_refusal(const struct engine *engine, const char *uuid)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	return mirror && mirror->refusal ? mirror->refusal : "";
}

static bool is_known(const struct identity_mirror *mirror, const struct logargs *table)
{
	return mirror && mirror->set->shape.devices_id == table->devices_id;
}

/* Another node has other devices, so the table is refused whatever its disks are, and must not define the set. */
static bool is_too_soon(const struct engine *engine, const char *uuid, const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return state &&
	       regionlog_has_other_devices(state, engine->settings.node, table->devices_id) &&
	       legs_configured_id(engine, uuid, state->devices_id) != table->devices_id;
}

/* clogd's own tables for other legs have numbers of their own, and are made from the set. */
static bool needs_check(const struct engine *engine, const char *uuid,
			const struct instance *instance)
{
	const struct logargs *table = &instance->args;

	if (!table->devices_id)
		return false;
	return is_known(identity_find_mirror(engine, uuid), table) ||
	       (!instance->reconnect && legs_is_administrators(engine, uuid, table) &&
		!is_too_soon(engine, uuid, table));
}

static void name_place(char *text, size_t size, int place)
{
	if (place == LEGS_LOG_PLACE)
		(void)snprintf(text, size, "the log device");
	else
		(void)snprintf(text, size, "leg %d", place + 1);
}

static void describe_wrong(const struct disk_set *set, const struct disk_list *list, uint8_t place,
			   char *reason)
{
	const char *id = list->ids[place];
	int real_place = disk_set_place_of(set, id);
	char name[24];
	char real_name[24];

	name_place(name, sizeof(name), place);
	name_place(real_name, sizeof(real_name), real_place);
	if (real_place >= 0)
		(void)snprintf(reason, REFUSAL_SIZE,
			       "%s of this table is %s of the mirror (%s)" ADVICE, name, real_name,
			       id);
	else
		(void)snprintf(
			reason, REFUSAL_SIZE,
			"%s of this table is another disk (%s) than the mirror's (%s)" ADVICE, name,
			id, disk_set_id_at(set, place, id));
}

/* The disks that this table could read or write. One that clogd is about to replace only reads its first leg. */
static uint16_t places_at_risk(const struct engine *engine, const char *uuid,
			       const struct logargs *table, const struct mirror_shape *shape)
{
	uint16_t places =
		legs_places_used(engine, uuid, shape) | (uint16_t)(1U << table->first_leg);
	struct mirror_shape without_spares = *shape;

	without_spares.count -= shape->spares;
	return legs_are_given_up(engine, uuid, table)
		       ? places
		       : places | mirror_shape_places(&without_spares);
}

bool identity_is_forced(const struct engine *engine, const struct identity_mirror *mirror)
{
	return mirror->forced_ms && engine->now_ms < mirror->forced_ms + FORCE_MS;
}

static bool find_wrong(const struct engine *engine, const struct identity_mirror *mirror,
		       const struct logargs *table, char *reason)
{
	const struct disk_set *set = mirror->set;
	const struct disk_list *list = mirror->table;
	uint32_t node = engine->settings.node;
	uint16_t wrong = disk_set_matching(set, node, list, DISK_MISPLACED);

	if (!identity_is_forced(engine, mirror))
		wrong |= disk_set_matching(set, node, list, DISK_FOREIGN);
	wrong &= places_at_risk(engine, mirror->uuid, table, &list->shape);
	if (wrong) {
		describe_wrong(set, list, (uint8_t)__builtin_ctz(wrong), reason);
		return true;
	}
	if (list->shape.sector_bytes <= set->shape.sector_bytes || !set->shape.sector_bytes ||
	    identity_is_forced(engine, mirror))
		return false;
	(void)snprintf(reason, REFUSAL_SIZE,
		       "a leg of this table has sectors of %" PRIu32
		       " bytes, and the mirror has %" PRIu32
		       "; writes wait until the table is replaced",
		       list->shape.sector_bytes, set->shape.sector_bytes);
	return true;
}

/*
 * A table may name other spares under the same number, as long as they have none of the mirror's data. That of a node which
 * joins others may not: one wrong name there would have all nodes overwrite a stranger. Nor may any table where the other nodes
 * could not recognize the new spare; that changes when all of them offer one.
 */
static uint16_t new_spares(const struct engine *engine, const struct identity_mirror *mirror)
{
	const struct regionlog *state = replica_find(engine->replica, mirror->uuid);
	const struct disk_list *list = mirror->table;
	uint32_t node = engine->settings.node;
	uint16_t spares = legs_empty_spares(engine, mirror->uuid, &list->shape);

	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if (disk_set_has_local_ids(mirror->set, place))
			spares &= (uint16_t)~PLACE_BIT(place);
	if (state && regionlog_others_have_devices(state, node) &&
	    !identity_is_used_here(engine, mirror->uuid))
		return 0;
	return spares & (disk_set_matching(mirror->set, node, list, DISK_FOREIGN) |
			 disk_set_matching(mirror->set, node, list, DISK_MISPLACED));
}

/* Suspended or lost nodes count too, and so do those whose size the state does not know. */
static bool may_be_longer_elsewhere(const struct engine *engine, const char *uuid,
				    const struct logargs *table)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	for (size_t i = 0; state && i < state->node_count; i++) {
		const struct regionlog_node *other = &state->nodes[i];

		if (other->node != engine->settings.node &&
		    (!other->region_count || other->region_count > table->region_count))
			return true;
	}
	return false;
}

static bool learn(struct engine *engine, const struct identity_mirror *mirror,
		  const struct logargs *table)
{
	const struct mirror_shape *known = &mirror->set->shape;
	struct disk_list list = *mirror->table;
	uint16_t replaced;

	if (!is_known(mirror, table))
		return identity_propose(engine, mirror, &list, 0, 0);
	/*
	 * While nodes load a larger table one after the other, the mirror has the larger size. Only an administrator's table
	 * shrinks it, not one that clogd derives from it or from labels.
	 */
	if (list.shape.size_sectors < known->size_sectors &&
	    (table->kind == MIRROR_LABELLED || legs_are_being_changed(engine, mirror->uuid) ||
	     may_be_longer_elsewhere(engine, mirror->uuid, table)))
		list.shape.size_sectors = known->size_sectors;
	if (list.shape.sector_bytes < known->sector_bytes)
		list.shape.sector_bytes = known->sector_bytes;
	replaced = new_spares(engine, mirror);
	identity_hide_unused(engine, mirror, replaced, &list);
	return identity_propose(engine, mirror, &list, replaced,
				identity_is_forced(engine, mirror) ? UINT16_MAX : 0);
}

static enum identity_verdict conclude(struct identity_mirror *mirror, struct instance *instance,
				      const char *refusal)
{
	free(mirror->table);
	mirror->table = NULL;
	mirror->forced_ms = 0;
	instance->disk_check = refusal ? DISK_CHECK_DUE : DISK_CHECK_PASSED;
	if (!refusal)
		return IDENTITY_FITS;
	free(mirror->refusal);
	mirror->refusal = memory_string(refusal);
	return IDENTITY_WRONG;
}

static enum identity_verdict judge(struct engine *engine, struct identity_mirror *mirror,
				   struct instance *instance)
{
	const struct logargs *table = &instance->args;
	char reason[REFUSAL_SIZE];

	if (!mirror->table || mirror->table->shape.devices_id != table->devices_id ||
	    instance->disk_check == DISK_CHECK_ASKED) {
		node_report(engine, instance->reconnect ? REPORT_INFO : REPORT_WARNING,
			    "%s: cannot read which disks its table has",
			    node_log_name(mirror->uuid));
		return conclude(mirror, instance, NULL);
	}
	if (is_known(mirror, table) && !PLANTED(ANY_DISKS) &&
	    find_wrong(engine, mirror, table, reason))
		return conclude(mirror, instance, reason);
	if (instance->reconnect || is_overdue(engine, instance) ||
	    !needs_check(engine, mirror->uuid, instance) || !learn(engine, mirror, table))
		return conclude(mirror, instance, NULL);
	if (!mirror->set->generation)
		witness_note_new_mirror(engine);
	/* Another node may define the set first, with other disks. */
	instance->disk_check = DISK_CHECK_PROPOSED;
	return IDENTITY_PENDING;
}

/* The mirror has got other disks since the table was loaded, and the set no longer says which ones that table should have. */
static bool is_too_late(const struct engine *engine, const char *uuid,
			const struct instance *instance)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);

	return mirror && !instance->reconnect &&
	       disk_set_is_former(mirror->set, instance->args.devices_id) &&
	       legs_of_table(engine, uuid, &instance->args).are_outdated;
}

static enum identity_verdict ask(struct engine *engine, struct identity_mirror *mirror,
				 struct instance *instance)
{
	instance->disk_check = DISK_CHECK_ASKED;
	instance->disk_check_ms = engine->now_ms;
	mirror->identifying++;
	engine->ports.identify_disks(engine->ports.context, mirror->uuid,
				     instance->args.devices_id);
	return IDENTITY_PENDING;
}

enum identity_verdict identity_check(struct engine *engine, const char *uuid,
				     struct instance *instance)
{
	struct identity_mirror *mirror;

	if (instance->disk_check == DISK_CHECK_PASSED)
		return IDENTITY_FITS;
	if (is_too_late(engine, uuid, instance))
		return IDENTITY_OUTDATED;
	if (instance->disk_check == DISK_CHECK_DUE && !needs_check(engine, uuid, instance))
		return IDENTITY_FITS;
	if (identity_is_awaited(engine, instance))
		return IDENTITY_PENDING;
	mirror = identity_need_mirror(engine, uuid);
	if (instance->disk_check != DISK_CHECK_DUE)
		return judge(engine, mirror, instance);
	return ask(engine, mirror, instance);
}

/* The table that was live last may have been replaced by the attached one while no daemon ran. */
static bool may_not_be_live(const struct engine *engine, const char *uuid,
			    const struct instance *instance)
{
	const struct instance *attached = locallog_find(engine, uuid)->active;

	return instance->args.devices_id && instance_is_reconnecting(instance) &&
	       (livetable_was_another(engine, uuid, instance->luid) ||
		(attached &&
		 logargs_devices_differ(attached->args.devices_id, instance->args.devices_id)));
}

bool identity_is_not_live(const struct engine *engine, const char *uuid,
			  const struct instance *instance)
{
	return instance->disk_check == DISK_CHECK_IDENTIFIED &&
	       may_not_be_live(engine, uuid, instance) &&
	       identity_find_mirror(engine, uuid)->has_other_table;
}

enum identity_verdict identity_check_live(struct engine *engine, const char *uuid,
					  struct instance *instance)
{
	if (identity_is_not_live(engine, uuid, instance)) {
		instance->disk_check = DISK_CHECK_DUE;
		return IDENTITY_NOT_LIVE;
	}
	if (!may_not_be_live(engine, uuid, instance))
		return IDENTITY_FITS;
	if (instance->disk_check == DISK_CHECK_DUE)
		return ask(engine, identity_need_mirror(engine, uuid), instance);
	return identity_is_awaited(engine, instance) ? IDENTITY_PENDING : IDENTITY_FITS;
}

/*
 * A table that is being loaded is compared at its RESUME, where the administrator may vouch for another disk. But a reload
 * repeats the name that the attached table has for its log device, however old that is.
 */
static bool has_fresh_name(const struct engine *engine, const char *uuid,
			   const struct instance *instance)
{
	const struct instance *active = locallog_find(engine, uuid)->active;

	return instance->state == INSTANCE_OPENING && !instance->reconnect &&
	       !(active && active->args.devices_id == instance->args.devices_id &&
		 strcmp(active->args.device, instance->args.device) == 0);
}

void identity_guide_open(const struct engine *engine, const struct instance *instance,
			 struct disk_job *job)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, job->uuid);
	const struct logargs *table = &instance->args;
	bool is_outdated;
	bool is_of_set;

	if (!mirror || !mirror->set->shape.has_log || !mirror->set->id_count ||
	    has_fresh_name(engine, job->uuid, instance) || PLANTED(LOG_BY_NUMBER))
		return;
	is_outdated = legs_of_table(engine, job->uuid, table).are_outdated;
	/* The layout before the present one may be from before the log device was replaced. */
	is_of_set = legs_configured_id(engine, job->uuid, table->devices_id) ==
			    mirror->set->shape.devices_id &&
		    !disk_set_is_former(mirror->set, table->devices_id) &&
		    (!is_outdated || table->devices_id == mirror->set->shape.devices_id);
	if (!is_of_set && !is_outdated)
		return;
	job->set = mirror->set;
	job->node = engine->settings.node;
	/* Until the others have spoken, the saved set may have a log device that was replaced since. */
	job->may_search = is_of_set && witness_judge(engine) != WITNESS_UNHEARD;
}
