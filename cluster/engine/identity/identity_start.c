/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects what state/start/start_verdict.h needs to know of a mirror and the cluster, and does what that decides. */
#include "cluster/engine/identity/identity_internal.h"

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"
#include "common/diskbackup.h"
#include "common/disklog.h"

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

	if (!table->devices_id)
		return;
	/* With other data on it, the device may only have the name of the log device, which this node cannot read then. */
	if (was_used || (has_other_data(uuid, header) && engine->identity &&
			 engine->identity->witness.role != WITNESS_YES))
		identity_need_mirror(engine, uuid)->has_history = true;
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
static bool have_others_another_size(const struct engine *engine,
				     const struct start_question *question)
{
	const struct regionlog *state = replica_find(engine->replica, question->uuid);
	const struct mirror_shape *shape = &question->mirror.disks->shape;
	const struct logargs *table = question->table;

	if (!table->devices_id || table->devices_id != shape->devices_id ||
	    table->length_sectors == shape->size_sectors || !question->mirror.is_in_use ||
	    question->mirror.is_used_here ||
	    has_table_of_size(engine, question->uuid, table->length_sectors) ||
	    table->region_size_sectors != state->region_size_sectors)
		return false;
	for (size_t i = 0; i < state->node_count; i++)
		if (state->nodes[i].region_count == table->region_count ||
		    (state->nodes[i].attached && !state->nodes[i].region_count))
			return false;
	return true;
}

static void add_witnesses(const struct engine *engine, struct start_question *question)
{
	question->cluster.witnesses = witness_judge(engine);
	question->cluster.is_witness = engine->identity->witness.role == WITNESS_YES;
	question->cluster.has_witness = witness_is_any_present(engine);
	question->cluster.are_most_nodes_up = witness_are_most_nodes_up(engine);
	question->cluster.knows_any_mirror = legs_know_any(engine);
	question->cluster.missing = witness_list_missing(engine);
	question->mirror.may_have_run_elsewhere = witness_may_be_outdated(engine, question->uuid);
}

static void add_mirror(const struct engine *engine, const struct identity_mirror *mirror,
		       struct start_question *question)
{
	question->is_forced = identity_is_forced(engine, mirror);
	question->mirror.disks = mirror->set;
	if (mirror->set->shape.devices_id == question->table->devices_id)
		question->mirror.places_in_use =
			legs_places_used(engine, mirror->uuid, &mirror->set->shape);
	question->mirror.has_history = mirror->has_history;
	question->mirror.has_user = witness_count_users(engine, mirror) > 0;
	question->mirror.have_most_nodes_used_it = witness_knows_mirror(engine, mirror);
	question->mirror.labels = mirror->labels;
	question->mirror.are_labels_recent = engine->now_ms < mirror->labels_ms + LABELS_MS;
	question->mirror.may_lack_generations = mirror->may_lack_generations;
}

static bool lacks_backup_block(const struct engine_settings *settings)
{
	return settings->configured.count > DISKBACKUP_NODES &&
	       diskbackup_block_of(settings->node, settings->configured.nodes,
				   settings->configured.count) < 0;
}

/* At the stage START_LOADED. It borrows from the engine and the arguments. */
static struct start_question ask(const struct engine *engine, const char *uuid,
				 const struct logargs *table)
{
	static const struct disk_set unknown;
	const struct identity_mirror *mirror = identity_find_mirror(engine, uuid);
	const struct regionlog *state = replica_find(engine->replica, uuid);
	struct start_question question = {
		.stage = START_LOADED,
		.uuid = uuid,
		.table = table,
		.cluster.is_frozen = node_is_frozen(engine),
		.cluster.lacks_backup_block = lacks_backup_block(&engine->settings),
		.cluster.can_drop_disks = !legs_are_left_alone(engine),
		.mirror.disks = &unknown,
		.mirror.is_in_use = identity_is_in_use(engine, uuid),
		.mirror.is_used_here = identity_is_used_here(engine, uuid),
		.mirror.is_watched = legs_are_watched(engine, uuid, table),
		.mirror.are_legs_unheard = legs_are_unheard(engine, uuid, table),
		.mirror.awaits_former_table = legs_await_former_table(engine, uuid, table),
		.is_administrators = legs_is_administrators(engine, uuid, table),
		.configured_id = legs_configured_id(engine, uuid, table->devices_id),
		.first_leg_lacks_data = legs_first_lacks_data(engine, uuid, table),
		.others_have_its_number =
			state && regionlog_others_have_devices(state, 0) &&
			legs_configured_id(engine, uuid, state->devices_id) == table->devices_id,
	};

	if (engine->identity)
		add_witnesses(engine, &question);
	if (mirror)
		add_mirror(engine, mirror, &question);
	question.others_have_another_size = have_others_another_size(engine, &question);
	return question;
}

enum start_verdict identity_judge_table(const struct engine *engine, const char *uuid,
					const struct logargs *table, const uint32_t *id_on_log,
					char *reason, size_t size)
{
	struct start_question question = ask(engine, uuid, table);
	enum start_rule rule;

	if (id_on_log) {
		question.stage = START_LOG_READ;
		question.id_on_log = *id_on_log;
	}
	rule = start_decide(&question);
	if (reason)
		start_explain(rule, &question, reason, size);
	return start_verdict_of(rule);
}

bool identity_log_is_later(const struct engine *engine, const char *uuid, uint32_t table_id,
			   uint32_t id_on_log)
{
	const struct logargs table = {.devices_id = table_id};
	struct start_question question;

	if (!id_on_log)
		return false;
	question = ask(engine, uuid, &table);
	question.id_on_log = id_on_log;
	return start_log_is_later(&question);
}

bool identity_needs_no_log(const struct engine *engine, const char *uuid)
{
	const struct logargs table = {0};
	const struct start_question question = ask(engine, uuid, &table);

	return start_needs_no_log(&question);
}

/* What clogctl needs to make the table. */
static void describe(const struct engine *engine, const struct start_question *question,
		     struct engine_start *answer)
{
	const struct identity_mirror *mirror = identity_find_mirror(engine, question->uuid);
	const struct regionlog *state = replica_find(engine->replica, question->uuid);
	const struct disk_set *disks = question->mirror.disks;

	answer->first_leg = legs_first(engine, question->uuid, question->table->devices_id);
	answer->used_here = question->mirror.is_used_here;
	answer->used_by_others =
		state && regionlog_others_have_devices(state, engine->settings.node);
	answer->lacks_nodes = question->cluster.missing.count > 0;
	answer->places_in_use = question->mirror.places_in_use;
	if (!mirror || disks->shape.devices_id != question->table->devices_id)
		return;
	for (uint8_t place = 0; place < disks->shape.count; place++)
		answer->generations[place] = label_generations_find(
			&mirror->generations, disk_set_id_at(disks, place, LABEL_ID_PREFIX));
}

void identity_start(struct engine *engine, const char *uuid, uint32_t devices_id, uint16_t absent,
		    bool force, struct engine_start *answer)
{
	struct identity_mirror *mirror = identity_find_mirror(engine, uuid);
	bool is_known = mirror && mirror->set->shape.devices_id == devices_id;
	bool is_labelled = (mirror && mirror->labels != LABELS_UNREAD) ||
			   (is_known && label_is_on_disks(mirror->set));
	const struct logargs table = {
		.devices_id = devices_id,
		.kind = is_labelled ? MIRROR_LABELLED : MIRROR_NUMBERED,
		.type = is_known && !mirror->set->shape.has_log ? LOG_TYPE_CORE : LOG_TYPE_DISK};
	struct start_question question = ask(engine, uuid, &table);
	enum start_rule rule;

	question.stage = START_ASKED;
	question.absent = absent;
	question.is_forced = force;
	rule = start_decide(&question);
	*answer = (struct engine_start){0};
	describe(engine, &question, answer);
	if (force && mirror && (rule == START_RULE_NONE || rule > START_RULE_WITNESSES_UNHEARD))
		mirror->forced_ms = engine->now_ms;
	if (rule == START_RULE_OVERRULE)
		witness_overrule(engine);
	if (rule == START_RULE_DROP_ABSENT &&
	    !legs_start_without(engine, uuid, &question.mirror.disks->shape, absent))
		rule = START_RULE_NO_COMPLETE_LEG;
	answer->rule = rule;
	answer->verdict = start_verdict_of(rule);
	start_explain(rule, &question, answer->reason, sizeof(answer->reason));
}
