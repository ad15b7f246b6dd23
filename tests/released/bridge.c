/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Between the simulator and released daemons. The simulator calls engine_*() as ever; the linker leads these calls here
 * (wrap-options), and those for a released daemon go on to its core.
 *
 * Structs are copied by the names of the members that the release has, so a new member, port or call of today's engine needs
 * nothing here: a released daemon does without it.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/state/label/label_generations.h"
#include "cluster/state/record/mirror_record.h"
#include "common/memory.h"
#include "tests/released/mixed.h"

#define LIST_MAX 64 /* entries of a list in a status */

static struct released *running;

struct released *released_of(const struct engine *engine)
{
	struct released *released = running;

	while (released && released->stand_in != engine)
		released = released->next;
	return released;
}

/* --- types --- */

#define SAME_VALUE(name) \
	static_assert((int)(name) == (int)(RELEASED_##name), #name " has changed: translate it");

MEMBERS_OF_disk_job_kind(SAME_VALUE);
MEMBERS_OF_log_type(SAME_VALUE);
MEMBERS_OF_quorum(SAME_VALUE);
MEMBERS_OF_report_level(SAME_VALUE);
MEMBERS_OF_ulog_type(SAME_VALUE);
MEMBERS_OF_view_change(SAME_VALUE);
MEMBERS_OF_engine_offline(SAME_VALUE);
MEMBERS_OF_engine_limit(SAME_VALUE);
MEMBERS_OF_device_change_kind(SAME_VALUE);
MEMBERS_OF_start_verdict(SAME_VALUE);

/* Later versions add kinds at the end, so the number of kinds may differ. */
#define SAME_KIND(name)                                                               \
	static_assert((int)(name) == (int)(RELEASED_##name) || (name) == SAVED_KINDS, \
		      #name " has changed: translate it");
MEMBERS_OF_saved_kind(SAME_KIND);

#define COPY_MEMBER(name)                                                                          \
	static_assert(sizeof(to->name) == sizeof(from->name), #name " has changed: translate it"); \
	memcpy(&to->name, &from->name, sizeof(to->name));

/* For structs that are passed on as they are. */
#define SAME_SIZE(type)                                                      \
	static_assert(sizeof(struct type) == sizeof(struct released_##type), \
		      #type " has changed: translate it")

/* Defines old_TYPE() or new_TYPE(), which return `to`, or NULL for NULL. Members that point to structs are the caller's job. */
#define CONVERSION(function, to_type, from_type, members)                                 \
	static struct to_type *function(struct to_type *to, const struct from_type *from) \
	{                                                                                 \
		if (!from)                                                                \
			return NULL;                                                      \
		memset(to, 0, sizeof(*to));                                               \
		members(COPY_MEMBER);                                                     \
		return to;                                                                \
	}
#define TO_OLD(type) CONVERSION(old_##type, released_##type, type, MEMBERS_OF_##type)
#define TO_NEW(type) CONVERSION(new_##type, type, released_##type, MEMBERS_OF_##type)

/* A converted copy that lasts until the end of the block. */
#define OLD(type, from) old_##type(&(struct released_##type){0}, from)
#define NEW(type, from) new_##type(&(struct type){0}, from)

TO_OLD(comparison);
TO_OLD(disk_list);
TO_OLD(disk_result);
TO_OLD(disk_set);
TO_OLD(engine_settings);
TO_OLD(hang_survey);
TO_OLD(legs_entry);
TO_OLD(legs_sight);
TO_OLD(proposal);
TO_OLD(repair_result);
TO_OLD(saved);
TO_OLD(ulog_request);
TO_OLD(view);
TO_OLD(vote);

TO_NEW(comparison);
TO_NEW(disk_job);
TO_NEW(engine_command);
TO_NEW(engine_counter);
TO_NEW(engine_fencing);
TO_NEW(engine_instance_status);
TO_NEW(engine_leg_status);
TO_NEW(engine_log_status);
TO_NEW(engine_marks);
TO_NEW(engine_recovering);
TO_NEW(engine_start);
TO_NEW(engine_status);
TO_NEW(legs_layout);
TO_NEW(legs_orders);
TO_NEW(proposal);
TO_NEW(proposal_status);
TO_NEW(repair_task);
TO_NEW(saved);
TO_NEW(ulog_reply);

SAME_SIZE(disk_set_id);
SAME_SIZE(hang_mirror);
SAME_SIZE(hang_queue);
SAME_SIZE(hang_use);
SAME_SIZE(label_generations);

/* --- ports: from the released daemon into today's world --- */

static const struct engine_ports *ports_of(const void *context)
{
	const struct released *released = running;

	while (released->ports.context != context)
		released = released->next;
	return &released->ports;
}

static void port_reply(void *context, const struct released_ulog_reply *reply)
{
	ports_of(context)->reply(context, NEW(ulog_reply, reply));
}

static void port_disk(void *context, const struct released_disk_job *job)
{
	ports_of(context)->disk(context, NEW(disk_job, job));
}

static void port_report(void *context, enum released_report_level level, const char *text)
{
	ports_of(context)->report(context, (enum report_level)level, text);
}

static void port_repair_region(void *context, const char *uuid,
			       const struct released_repair_task *task)
{
	ports_of(context)->repair_region(context, uuid, NEW(repair_task, task));
}

static void port_run_command(void *context, const struct released_engine_command *command)
{
	ports_of(context)->run_command(context, NEW(engine_command, command));
}

static void port_look_at_legs(void *context, const char *uuid, uint32_t configured_id,
			      const struct released_legs_layout *layout,
			      struct released_legs_orders orders)
{
	ports_of(context)->look_at_legs(context, uuid, configured_id, NEW(legs_layout, layout),
					*NEW(legs_orders, &orders));
}

static void port_change_legs(void *context, const char *uuid, uint32_t configured_id,
			     const struct released_legs_layout *layout)
{
	ports_of(context)->change_legs(context, uuid, configured_id, NEW(legs_layout, layout));
}

static void port_use_legs(void *context, const char *uuid, uint32_t configured_id,
			  const struct released_legs_layout *layout)
{
	ports_of(context)->use_legs(context, uuid, configured_id, NEW(legs_layout, layout));
}

static void port_prepare(void *context, const char *uuid, uint64_t serial,
			 const struct released_proposal *proposal)
{
	ports_of(context)->prepare(context, uuid, serial, NEW(proposal, proposal));
}

static void port_change_device(void *context, const char *uuid,
			       struct released_device_change change)
{
	ports_of(context)->change_device(
		context, uuid,
		(struct device_change){(enum device_change_kind)change.kind, change.devices_id});
}

static void port_save(void *context, const struct released_saved *saved)
{
	ports_of(context)->save(context, NEW(saved, saved));
}

WRAP(bool, engine_recall, struct engine *engine, const struct saved *saved)
{
	struct released *released = released_of(engine);

	if (!released)
		return __real_engine_recall(engine, saved);
	/* A kind that was added later is in a file that the release does not look for. */
	return (int)saved->kind >= RELEASED_SAVED_KINDS ||
	       released_engine_recall(released->engine, OLD(saved, saved));
}

/* --- all ports --- */

/* A port whose type is the same in both versions is called directly. */
#define SHARE_PORT(name) \
	to.name = _Generic(from->name, __typeof__(to.name) : from->name, default : NULL);
#define TRANSLATE_PORT(name) to.name = from->name ? port_##name : NULL
#define CHECK_PORT(name)     assert(!to.name == !from->name);

static struct released_engine_ports old_ports(const struct engine_ports *from)
{
	struct released_engine_ports to;

	MEMBERS_OF_engine_ports(SHARE_PORT);
	TRANSLATE_PORT(reply);
	TRANSLATE_PORT(disk);
	TRANSLATE_PORT(report);
	TRANSLATE_PORT(look_at_legs);
	TRANSLATE_PORT(change_legs);
	TRANSLATE_PORT(use_legs);
	TRANSLATE_PORT(prepare);
	TRANSLATE_PORT(change_device);
	TRANSLATE_PORT(save);
	TRANSLATE_PORT(repair_region);
	TRANSLATE_PORT(run_command);
	MEMBERS_OF_engine_ports(CHECK_PORT);
	return to;
}

/* --- start and end --- */

static void report_nothing(void *context, enum report_level level, const char *text)
{
	(void)context;
	(void)level;
	(void)text;
}

WRAP(struct engine *, engine_new, const struct engine_settings *settings,
     const struct engine_ports *ports, uint64_t now_ms)
{
	struct released_engine_ports released_ports = old_ports(ports);
	struct released *released;

	if (!mixed_starts_released(settings))
		return __real_engine_new(settings, ports, now_ms);
	released = memory_new(1, sizeof(*released));
	*released = (struct released){.ports = *ports, .settings = *settings, .next = running};
	released->stand_in = __real_engine_new(
		settings, &(struct engine_ports){.report = report_nothing}, now_ms);
	running = released;
	released->engine =
		released_engine_new(OLD(engine_settings, settings), &released_ports, now_ms);
	ports->report(ports->context, REPORT_INFO,
		      "this daemon is of the release " RELEASED_COMMIT);
	return released->stand_in;
}

WRAP(void, engine_free, struct engine *engine)
{
	struct released *released = released_of(engine);
	struct released **link = &running;

	if (released) {
		released_engine_free(released->engine);
		while (*link != released)
			link = &(*link)->next;
		*link = released->next;
		free(released);
	}
	__real_engine_free(engine);
}

/* --- calls: from today's world into the released daemon --- */

#define EACH(...) __VA_ARGS__
#define PASS_ON(result, name, self, parameters, arguments, old_arguments)                     \
	WRAP(result, name, self, EACH parameters)                                             \
	{                                                                                     \
		struct released *released = released_of(engine);                              \
                                                                                              \
		if (released)                                                                 \
			return (result)released_##name(released->engine, EACH old_arguments); \
		return __real_##name(engine, EACH arguments);                                 \
	}
/* `arguments` for today's engine, `old_arguments` for the released one. */
#define TRANSLATE(result, name, parameters, arguments, old_arguments) \
	PASS_ON(result, name, struct engine *engine, parameters, arguments, old_arguments)
/* A call that both versions take alike. */
#define FORWARD(result, name, parameters, arguments) \
	TRANSLATE(result, name, parameters, arguments, arguments)
/* The same with a constant engine. */
#define QUERY(result, name, parameters, arguments) \
	PASS_ON(result, name, const struct engine *engine, parameters, arguments, arguments)
/* The answer of a port that has only a result. */
#define FORWARD_RESULT(name) \
	FORWARD(void, name, (uint64_t now_ms, const char *uuid, int result), (now_ms, uuid, result))

FORWARD(void, engine_disconnected, (uint64_t now_ms), (now_ms))
FORWARD(int, engine_fenced, (uint64_t now_ms, uint32_t node), (now_ms, node))
FORWARD(void, engine_tick, (uint64_t now_ms), (now_ms))
FORWARD(bool, engine_quiesce, (uint64_t now_ms), (now_ms))
FORWARD(void, engine_hand_back, (uint64_t now_ms), (now_ms))
TRANSLATE(void, engine_request, (uint64_t now_ms, const struct ulog_request *request),
	  (now_ms, request), (now_ms, OLD(ulog_request, request)))
TRANSLATE(void, engine_disk_done, (uint64_t now_ms, const struct disk_result *result),
	  (now_ms, result), (now_ms, OLD(disk_result, result)))
TRANSLATE(void, engine_quorum,
	  (uint64_t now_ms, enum quorum quorum, uint64_t ring, const uint32_t *nodes, size_t count),
	  (now_ms, quorum, ring, nodes, count),
	  (now_ms, (enum released_quorum)quorum, ring, nodes, count))

TRANSLATE(void, engine_device_changed,
	  (uint64_t now_ms, const char *uuid, enum device_change_kind kind, int result),
	  (now_ms, uuid, kind, result),
	  (now_ms, uuid, (enum released_device_change_kind)kind, result))

TRANSLATE(void, engine_view, (uint64_t now_ms, const struct view *view), (now_ms, view),
	  (now_ms, OLD(view, view)))
FORWARD(void, engine_message, (uint64_t now_ms, uint32_t node, const void *bytes, size_t size),
	(now_ms, node, bytes, size))
FORWARD_RESULT(engine_errors_read)
FORWARD_RESULT(engine_live_found)
FORWARD(void, engine_legs_changed,
	(uint64_t now_ms, const char *uuid, int result, uint32_t ready_id),
	(now_ms, uuid, result, ready_id))
FORWARD(void, engine_leg_failed, (uint64_t now_ms, const char *uuid), (now_ms, uuid))
FORWARD(enum engine_offline, engine_set_leg_offline,
	(uint64_t now_ms, const char *uuid, unsigned int place, bool offline),
	(now_ms, uuid, place, offline))
FORWARD(enum engine_limit, engine_limit_resync, (uint64_t now_ms, const char *uuid, uint64_t rate),
	(now_ms, uuid, rate))
FORWARD(int, engine_watch_region,
	(uint64_t now_ms, const char *uuid, uint32_t region, uint64_t *watch),
	(now_ms, uuid, region, watch))
FORWARD(int, engine_end_watch, (uint64_t now_ms, uint64_t watch, uint64_t call),
	(now_ms, watch, call))
TRANSLATE(int, engine_compared,
	  (uint64_t now_ms, const char *uuid, const struct comparison *comparison),
	  (now_ms, uuid, comparison), (now_ms, uuid, OLD(comparison, comparison)))
TRANSLATE(void, engine_legs_seen,
	  (uint64_t now_ms, const char *uuid, int result, const struct legs_sight *sight),
	  (now_ms, uuid, result, sight), (now_ms, uuid, result, OLD(legs_sight, sight)))

WRAP(int, engine_resync_regions, struct engine *engine, uint64_t now_ms, const char *uuid,
     const struct regionset *regions)
{
	struct released *released = released_of(engine);
	struct released_regionset *old_regions;
	int result;

	if (!released)
		return __real_engine_resync_regions(engine, now_ms, uuid, regions);
	old_regions = released_regionset_new();
	for (uint64_t region = regionset_next(regions, 0); region != REGION_NONE;
	     region = regionset_next(regions, region + 1))
		released_regionset_add(old_regions, (uint32_t)region);
	result = released_engine_resync_regions(released->engine, now_ms, uuid, old_regions);
	released_regionset_free(old_regions);
	return result;
}

QUERY(bool, legs_are_complete, (const char *uuid, uint32_t table_id), (uuid, table_id))
QUERY(bool, legs_is_missed, (const char *uuid, uint32_t region), (uuid, region))

/* The simulator asks this only to learn of a drop in place, which the release cannot order. */
WRAP(struct table_legs, legs_of_table, const struct engine *engine, const char *uuid,
     const struct logargs *table)
{
	return released_of(engine) ? (struct table_legs){0}
				   : __real_legs_of_table(engine, uuid, table);
}

TRANSLATE(void, engine_disks_identified,
	  (uint64_t now_ms, const char *uuid, int result, const struct disk_list *list),
	  (now_ms, uuid, result, list), (now_ms, uuid, result, OLD(disk_list, list)))

WRAP(void, engine_start_mirror, struct engine *engine, uint64_t now_ms, const char *uuid,
     uint32_t devices_id, uint16_t absent, bool force, struct engine_start *answer)
{
	struct released_engine_start old_answer;

	if (!released_of(engine)) {
		__real_engine_start_mirror(engine, now_ms, uuid, devices_id, absent, force, answer);
		return;
	}
	released_engine_start_mirror(released_of(engine)->engine, now_ms, uuid, devices_id, absent,
				     force, &old_answer);
	new_engine_start(answer, &old_answer);
}

FORWARD(void, engine_arrived, (uint64_t ring, const uint32_t *nodes, size_t count),
	(ring, nodes, count))
FORWARD(void, engine_trust_labels, (const char *uuid), (uuid))
FORWARD(void, engine_legs_flushed, (uint64_t now_ms, const char *uuid, uint64_t serial, int result),
	(now_ms, uuid, serial, result))
TRANSLATE(void, engine_learn_generations,
	  (uint64_t now_ms, const char *uuid, const struct label_generations *generations),
	  (now_ms, uuid, generations), (now_ms, uuid, (const void *)generations))
TRANSLATE(void, engine_disks_surveyed, (uint64_t now_ms, struct hang_survey *survey),
	  (now_ms, survey), (now_ms, OLD(hang_survey, survey)))

WRAP(void, engine_propose, struct engine *engine, uint64_t now_ms, const char *uuid,
     const struct proposal *proposal, struct proposal_status *answer)
{
	struct released_proposal_status old_answer;

	if (!released_of(engine)) {
		__real_engine_propose(engine, now_ms, uuid, proposal, answer);
		return;
	}
	released_engine_propose(released_of(engine)->engine, now_ms, uuid, OLD(proposal, proposal),
				&old_answer);
	new_proposal_status(answer, &old_answer);
}

TRANSLATE(void, engine_prepared,
	  (uint64_t now_ms, const char *uuid, uint64_t serial, const struct vote *vote),
	  (now_ms, uuid, serial, vote), (now_ms, uuid, serial, OLD(vote, vote)))
TRANSLATE(void, engine_learn_label,
	  (uint64_t now_ms, const char *uuid, const struct disk_set *set,
	   const struct legs_entry *entry, bool is_proof),
	  (now_ms, uuid, set, entry, is_proof),
	  (now_ms, uuid, OLD(disk_set, set), OLD(legs_entry, entry), is_proof))

WRAP(void, engine_proposal_status, const struct engine *engine, const char *uuid, uint64_t serial,
     struct proposal_status *status)
{
	struct released_proposal_status old_status;

	if (!released_of(engine)) {
		__real_engine_proposal_status(engine, uuid, serial, status);
		return;
	}
	released_engine_proposal_status(released_of(engine)->engine, uuid, serial, &old_status);
	new_proposal_status(status, &old_status);
}

FORWARD(void, engine_command_ended,
	(uint64_t now_ms, uint64_t serial, bool has_succeeded, const char *words),
	(now_ms, serial, has_succeeded, words))
FORWARD(void, engine_note_replaced_legs, (const char *uuid, uint32_t devices_id, uint16_t places),
	(uuid, devices_id, places))
TRANSLATE(void, engine_region_repaired,
	  (uint64_t now_ms, const char *uuid, const struct repair_result *result),
	  (now_ms, uuid, result), (now_ms, uuid, OLD(repair_result, result)))

/* --- what can be seen --- */

WRAP(uint64_t, engine_deadline_ms, const struct engine *engine)
{
	struct released *released = released_of(engine);

	return released ? released_engine_deadline_ms(released->engine)
			: __real_engine_deadline_ms(engine);
}

QUERY(uint64_t, engine_digest, (uint64_t * position), (position))

/* Converts the list `from->list` into the array `list`, and points `to->list` there. */
#define NEW_LIST(type, list, count)                             \
	do {                                                    \
		assert(from->count <= LIST_MAX);                \
		for (size_t i = 0; i < from->count; i++)        \
			new_##type(&(list)[i], &from->list[i]); \
		to->list = list;                                \
	} while (0)

/* The lists are good until the next call. */
WRAP(void, engine_status, const struct engine *engine, struct engine_status *to)
{
	static struct engine_counter counters[LIST_MAX];
	static struct engine_fencing fencings[LIST_MAX];
	struct released *released = released_of(engine);
	struct released_engine_status *from = &(struct released_engine_status){0};

	if (!released) {
		__real_engine_status(engine, to);
		return;
	}
	released_engine_status(released->engine, from);
	new_engine_status(to, from);
	NEW_LIST(engine_counter, counters, counter_count);
	NEW_LIST(engine_fencing, fencings, fencing_count);
	to->settings = &released->settings;
}

struct visit {
	void *context;
	void (*log)(void *context, const struct engine_log_status *log);
};

static void visit_released(void *context, const struct released_engine_log_status *from)
{
	const struct visit *visit = context;
	struct engine_log_status *to = NEW(engine_log_status, from);
	struct engine_instance_status instances[LIST_MAX];
	struct engine_recovering recovering[LIST_MAX];
	struct engine_counter counters[LIST_MAX];
	struct engine_marks marked[LIST_MAX];
	struct engine_leg_status legs[LIST_MAX];

	NEW_LIST(engine_leg_status, legs, leg_count);
	to->comparison = NEW(comparison, from->comparison);
	NEW_LIST(engine_instance_status, instances, instance_count);
	NEW_LIST(engine_recovering, recovering, recovering_count);
	NEW_LIST(engine_counter, counters, counter_count);
	NEW_LIST(engine_marks, marked, marked_count);
	visit->log(visit->context, to);
}

WRAP(void, engine_status_logs, const struct engine *engine, void *context,
     void (*visit)(void *context, const struct engine_log_status *log))
{
	struct released *released = released_of(engine);

	if (released)
		released_engine_status_logs(released->engine, &(struct visit){context, visit},
					    visit_released);
	else
		__real_engine_status_logs(engine, context, visit);
}
