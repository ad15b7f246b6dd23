/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/hangs/hangs.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/engine/hangs/give_up.h"
#include "cluster/engine/hangs/hang_text.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/legs/legs_silent.h"
#include "cluster/engine/legs/watch.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "common/memory.h"
#include "common/text_append.h"

#define REPORT_AFTER_MS 2000 /* multipath is often without a path for a moment */
/* Reports are repeated and expire, so that they need not be tracked through changes of the membership. */
#define REPEAT_MS 5000
#define EXPIRE_MS 20000

/* What hangs on one node. */
struct report {
	uint32_t node;
	uint16_t places;
	enum hang_cause cause;
	bool is_stalled; /* hang_holds_mirror() */
	uint64_t told_ms;
};

struct hang {
	char uuid[ULOG_UUID_SIZE];
	struct report *reports; /* ascending by node, with this one; each has a place */
	size_t report_count;

	/* Of this node. */
	uint16_t hanging; /* at the last survey, even if only for a moment */
	uint16_t given_up;
	bool may_give_up; /* as in struct hang_case */
	uint64_t since_ms[DISK_PLACES];
	bool has_other_leg;
	uint64_t other_leg_ms; /* since when one has answered */
	bool is_surveyed;      /* only within hangs_surveyed() */
};

static struct hang *need_hang(struct engine *engine, const char *uuid)
{
	struct hang *hang = mirror_find(engine, uuid)->hang;

	if (!hang) {
		hang = memory_new(1, sizeof(*hang));
		ulog_uuid_copy(hang->uuid, uuid);
		mirror_need(engine, hang->uuid)->hang = hang;
	}
	return hang;
}

static void free_hang(struct engine *engine, struct hang *hang)
{
	free(hang->reports);
	MIRROR_FREE_PART(engine, hang->uuid, hang);
}

void hangs_free(struct engine *engine)
{
	struct hang *hang;

	FOR_EACH_PART(engine, hang, hang)
		free_hang(engine, hang);
}

/* --- reports --- */

static bool is_current(const struct engine *engine, const struct report *report)
{
	return report->node == engine->settings.node ||
	       (engine->now_ms < report->told_ms + EXPIRE_MS &&
		membership_is_member(engine->membership, report->node));
}

static struct report own_report(const struct engine *engine, const struct hang *hang)
{
	for (size_t i = 0; i < hang->report_count; i++)
		if (hang->reports[i].node == engine->settings.node)
			return hang->reports[i];
	return (struct report){0};
}

static void tell_legs(struct engine *engine, const struct hang *hang)
{
	struct legs_hangs hangs = {.here = own_report(engine, hang).places,
				   .until_ms = engine->now_ms + EXPIRE_MS};

	for (size_t i = 0; i < hang->report_count; i++)
		hangs.anywhere |= hang->reports[i].places;
	legs_note_hangs(engine, hang->uuid, hangs);
}

/* Replaces that node's report. Frees the hang if nothing is left of it. */
static void take_report(struct engine *engine, struct hang *hang, const struct report *report)
{
	size_t count = 0;
	size_t at = 0;

	for (size_t i = 0; i < hang->report_count; i++)
		if (hang->reports[i].node != report->node && is_current(engine, &hang->reports[i]))
			hang->reports[count++] = hang->reports[i];
	if (report->places) {
		hang->reports = memory_resize(hang->reports, (count + 1) * sizeof(*report));
		while (at < count && hang->reports[at].node < report->node)
			at++;
		memmove(&hang->reports[at + 1], &hang->reports[at],
			(count++ - at) * sizeof(*report));
		hang->reports[at] = *report;
	}
	hang->report_count = count;
	tell_legs(engine, hang);
	if (count == 0 && !hang->hanging)
		free_hang(engine, hang);
}

static void send_report(struct engine *engine, const char *uuid, const struct report *report)
{
	struct bytes_buffer buffer = {0};

	if (node_is_frozen(engine))
		return;
	bytes_put_u16(&buffer, report->places);
	bytes_put_u8(&buffer, (uint8_t)report->cause);
	bytes_put_u8(&buffer, report->is_stalled);
	node_send_bytes(engine, uuid, OP_HANGS, &buffer);
}

/* Later versions may append to the message, and know more causes. */
void hangs_heard(struct engine *engine, uint32_t node, const struct wire_op *op)
{
	struct report report = {.node = node, .told_ms = engine->now_ms};
	struct bytes_reader reader;
	uint8_t cause;

	bytes_reader_init(&reader, op->bytes, op->byte_count);
	report.places = bytes_get_u16(&reader);
	cause = bytes_get_u8(&reader);
	report.cause = cause < HANG_CAUSES ? (enum hang_cause)cause : HANG_IN_DRIVER;
	report.is_stalled = bytes_get_u8(&reader) != 0;
	if (reader.failed ||
	    report.places != (LEGS_PLACES(report.places) | (report.places & LEGS_LOG_BIT)))
		engine->malformed_messages++;
	else if (node != engine->settings.node)
		take_report(engine, need_hang(engine, op->uuid), &report);
}

static void log_report(struct engine *engine, const struct hang *hang, const struct report *report)
{
	char text[HANG_TEXT_SIZE] = "";

	if (!report->places) {
		node_report(engine, REPORT_NOTICE, "%s: no disk in use hangs any more",
			    node_log_name(hang->uuid));
		return;
	}
	hang_text_disks(text, sizeof(text), report->places, &report->node, 1);
	text_append(text, sizeof(text), ": ");
	hang_text_cause(text, sizeof(text), report->cause, node_is_frozen(engine));
	node_report(engine, REPORT_WARNING, "%s: %s", node_log_name(hang->uuid), text);
}

/* May free the hang. */
static void publish(struct engine *engine, struct hang *hang, struct report report)
{
	struct report before = own_report(engine, hang);
	bool is_news =
		report.places != before.places || (report.places && report.cause != before.cause);

	report.node = engine->settings.node;
	report.told_ms = before.told_ms;
	if (is_news)
		log_report(engine, hang, &report);
	if (is_news || (report.places && (report.is_stalled != before.is_stalled ||
					  engine->now_ms >= before.told_ms + REPEAT_MS))) {
		report.told_ms = engine->now_ms;
		send_report(engine, hang->uuid, &report);
	}
	take_report(engine, hang, &report);
}

/* --- a survey --- */

/* A daemon that has just started may not have seen the administrator's table yet. */
static void find_places(const struct mirror_record *record, struct hang_mirror *mirror)
{
	const struct legs_layout *layout =
		record && record->entry.layout.devices_id == mirror->table_id
			? &record->entry.layout
			: NULL;

	for (size_t i = 0; i < mirror->disk_count; i++)
		if (mirror->disks[i].place == HANG_PLACE_UNKNOWN)
			mirror->disks[i].place =
				layout && i < layout->count ? layout->places[i] : (uint8_t)i;
}

static uint16_t places_of(const struct hang_mirror *mirror, uint16_t disks)
{
	uint16_t places = 0;

	for (size_t i = 0; i < mirror->disk_count; i++)
		if (disks & (1U << i))
			places |= (uint16_t)(1U << mirror->disks[i].place);
	return places;
}

static void start_clocks(const struct engine *engine, struct hang *hang,
			 const struct hang_mirror *mirror, bool has_other_leg)
{
	uint16_t before = hang->hanging;

	hang->hanging = 0;
	for (size_t i = 0; i < mirror->disk_count; i++) {
		const struct hang_disk *disk = &mirror->disks[i];

		if (disk->answer != HANG_DISK_HANGS)
			continue;
		hang->hanging |= (uint16_t)(1U << disk->place);
		if (!(before & (1U << disk->place)))
			hang->since_ms[disk->place] = engine->now_ms > disk->waited_ms
							      ? engine->now_ms - disk->waited_ms
							      : 0;
	}
	/* After an outage of all storage the arrays return one by one, and the last one gets the whole timeout. */
	if (has_other_leg && !hang->has_other_leg)
		hang->other_leg_ms = before ? engine->now_ms : 0;
	hang->has_other_leg = has_other_leg;
}

static uint16_t hanging_for(const struct engine *engine, const struct hang *hang, uint64_t ms)
{
	uint16_t places = 0;

	for (unsigned int place = 0; place < DISK_PLACES; place++)
		if (engine->now_ms >= hang->since_ms[place] + ms)
			places |= (uint16_t)(1U << place);
	return places & hang->hanging;
}

/* For a disk that hangs. */
static uint64_t overdue_ms(const struct engine *engine, const struct hang *hang, unsigned int place)
{
	uint64_t since_ms = hang->since_ms[place];

	return (since_ms > hang->other_leg_ms ? since_ms : hang->other_leg_ms) +
	       engine->settings.disk_timeout_ms;
}

static uint16_t timed_out(const struct engine *engine, const struct hang *hang)
{
	uint16_t places = 0;

	for (unsigned int place = 0; place < DISK_PLACES; place++)
		if (engine->now_ms >= overdue_ms(engine, hang, place))
			places |= (uint16_t)(1U << place);
	return places & hang->hanging;
}

static bool shows_dropped(const struct engine *engine, const char *uuid)
{
	const struct locallog *log = locallog_find(engine, uuid);

	return log && instance_shows_dropped(log->active);
}

/* The legs of the record are among those of the surveyed table, or are about to replace these. */
static bool precedes_record(const struct engine *engine, const struct mirror_record *record,
			    const struct hang_mirror *mirror)
{
	return record && (record->entry.previous_id == mirror->table_id ||
			  shows_dropped(engine, mirror->uuid));
}

/* The disks of that table which the cluster has dropped since. */
static uint16_t dropped_from(const struct engine *engine, const struct mirror_record *record,
			     const struct hang_mirror *mirror)
{
	if (!precedes_record(engine, record, mirror))
		return 0;
	return (uint16_t)(~legs_places_in_use(&record->entry.layout) &
			  ~(record->entry.layout.log_in_memory ? 0 : LEGS_LOG_BIT));
}

/* Those of them that the own target has dropped in place already. */
static uint16_t left_behind(const struct engine *engine, const struct hang_mirror *mirror)
{
	return shows_dropped(engine, mirror->uuid)
		       ? dropped_from(engine, legs_find_record(engine, mirror->uuid), mirror)
		       : 0;
}

static uint16_t find_overdue(const struct engine *engine, const struct hang *hang,
			     const struct mirror_record *record, const struct hang_mirror *mirror)
{
	uint16_t places = timed_out(engine, hang);
	uint16_t disks = 0;

	/* A leg that may lack writes is dropped even if it answers again, and must not answer the reads that wait for it. */
	places |= hang->hanging & legs_suspects(engine, mirror->uuid);
	/* A disk that the cluster has dropped keeps all nodes waiting until this one can change its table. */
	places |= hang->hanging & dropped_from(engine, record, mirror);
	for (size_t i = 0; i < mirror->disk_count; i++)
		if (places & (1U << mirror->disks[i].place))
			disks |= (uint16_t)(1U << i);
	return disks;
}

static bool is_held_elsewhere(const struct engine *engine, const struct hang *hang)
{
	for (size_t i = 0; i < hang->report_count; i++) {
		const struct report *report = &hang->reports[i];

		if (report->node != engine->settings.node && is_current(engine, report) &&
		    report->is_stalled && report->cause != HANG_IN_MULTIPATH)
			return true;
	}
	return false;
}

static struct hang_case open_case(struct engine *engine, struct hang_mirror *mirror)
{
	const struct mirror_record *record = legs_find_record(engine, mirror->uuid);
	const uint16_t left = left_behind(engine, mirror);
	struct hang *hang = need_hang(engine, mirror->uuid);
	struct hang_case facts = {
		.is_handled = mirror->table_id && legs_are_switched_on(engine) &&
			      legs_can_agree(engine) && !node_is_frozen(engine),
		.all_are_complete = record && !record->entry.only_first_leg_valid &&
				    (mirror->table_id == record->entry.layout.devices_id ||
				     precedes_record(engine, record, mirror)),
		.has_log_on_legs = legs_have_log(engine, mirror->uuid),
		.is_held_elsewhere = is_held_elsewhere(engine, hang),
	};

	hang->is_surveyed = true;
	find_places(record, mirror);
	for (size_t i = 0; i < mirror->disk_count; i++)
		mirror->disks[i].had_errors |= left & 1U << mirror->disks[i].place;
	start_clocks(engine, hang, mirror, hang_has_other_leg(mirror, &facts));
	facts.overdue = find_overdue(engine, hang, record, mirror);
	return facts;
}

static void give_up(struct engine *engine, struct hang *hang, uint16_t places)
{
	uint16_t fresh = places & (uint16_t)~hang->given_up;
	char text[HANG_TEXT_SIZE] = "";

	if (fresh) {
		hang_text_disks(text, sizeof(text), fresh, &engine->settings.node, 1);
		node_report(engine, REPORT_WARNING, "%s: %s, and another leg answers: giving up",
			    node_log_name(hang->uuid), text);
	}
	hang->given_up = places;
	legs_give_up(engine, hang->uuid, places);
}

/* Surveys are seconds apart, so the timeout does not wait for the next one. */
static void plan_timeout(struct engine *engine, const struct hang *hang)
{
	for (unsigned int place = 0; hang->may_give_up && place < DISK_PLACES; place++) {
		uint64_t due_ms = overdue_ms(engine, hang, place);

		if (hang->hanging & ~hang->given_up & 1U << place &&
		    (!engine->hangs_due_ms || due_ms < engine->hangs_due_ms))
			engine->hangs_due_ms = due_ms;
	}
}

void hangs_follow_time(struct engine *engine)
{
	struct hang *hang;

	if (!engine->hangs_due_ms || engine->now_ms < engine->hangs_due_ms)
		return;
	engine->hangs_due_ms = 0;
	FOR_EACH_PART(engine, hang, hang) {
		hang->may_give_up = hang->may_give_up && !node_is_frozen(engine) &&
				    !is_held_elsewhere(engine, hang);
		if (hang->may_give_up)
			give_up(engine, hang, hang->given_up | timed_out(engine, hang));
		plan_timeout(engine, hang);
	}
}

static void close_case(struct engine *engine, const struct hang_mirror *mirror,
		       const struct hang_case *facts)
{
	struct hang *hang = need_hang(engine, mirror->uuid);

	hang->is_surveyed = false;
	hang->may_give_up = facts->may_give_up;
	give_up(engine, hang, places_of(mirror, facts->given_up));
	plan_timeout(engine, hang);
	publish(engine, hang,
		(struct report){.places = hanging_for(engine, hang, REPORT_AFTER_MS),
				.cause = facts->cause != HANG_IN_MULTIPATH &&
							 !(hang->hanging &
							   ~left_behind(engine, mirror))
						 ? HANG_LEFT_BEHIND
						 : facts->cause,
				.is_stalled = hang_holds_mirror(mirror)});
}

static void end_others(struct engine *engine)
{
	struct hang *hang;

	FOR_EACH_PART(engine, hang, hang) {
		if (hang->is_surveyed)
			continue;
		hang->hanging = 0;
		hang->has_other_leg = hang->may_give_up = false;
		give_up(engine, hang, 0);
		publish(engine, hang, (struct report){0});
	}
}

void hangs_surveyed(struct engine *engine, struct hang_survey *survey)
{
	struct hang_case *cases = memory_new(survey->mirror_count + 1, sizeof(*cases));

	for (size_t i = 0; i < survey->mirror_count; i++)
		cases[i] = open_case(engine, &survey->mirrors[i]);
	end_others(engine);
	hang_give_up(survey, cases, engine->settings.disk_timeout_ms == 0);
	for (size_t i = 0; i < survey->mirror_count; i++)
		close_case(engine, &survey->mirrors[i], &cases[i]);
	free(cases);
}

/* --- the status --- */

bool hangs_any_here(const struct engine *engine, const char *uuid)
{
	const struct hang *hang = mirror_find(engine, uuid)->hang;

	return hang && hang->hanging;
}

bool hangs_hold_writes(const struct engine *engine, const char *uuid)
{
	const struct hang *hang = mirror_find(engine, uuid)->hang;

	for (size_t i = 0; hang && i < hang->report_count; i++)
		if (hang->reports[i].cause != HANG_LEFT_BEHIND &&
		    is_current(engine, &hang->reports[i]))
			return true;
	return false;
}

size_t hangs_nodes(const struct engine *engine, const char *uuid, uint8_t place, uint32_t *nodes)
{
	const struct hang *hang = mirror_find(engine, uuid)->hang;
	size_t count = 0;

	for (size_t i = 0; hang && i < hang->report_count && count < VIEW_NODES_MAX; i++)
		if (hang->reports[i].places & (1U << place) &&
		    is_current(engine, &hang->reports[i]))
			nodes[count++] = hang->reports[i].node;
	return count;
}

/* Lists the nodes on which the same disks hang as in that report. 0: an earlier report has them. */
static size_t group_of(const struct engine *engine, const struct hang *hang, size_t first,
		       uint32_t nodes[VIEW_NODES_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < hang->report_count && count < VIEW_NODES_MAX; i++) {
		if (hang->reports[i].places != hang->reports[first].places ||
		    !is_current(engine, &hang->reports[i]))
			continue;
		if (i < first)
			return 0;
		nodes[count++] = hang->reports[i].node;
	}
	return count;
}

bool hangs_describe(const struct engine *engine, const char *uuid, char *text, size_t size)
{
	const struct hang *hang = mirror_find(engine, uuid)->hang;
	enum hang_cause cause = HANG_IN_MULTIPATH;

	text[0] = '\0';
	for (size_t i = 0; hang && i < hang->report_count; i++) {
		const struct report *report = &hang->reports[i];
		uint32_t nodes[VIEW_NODES_MAX];
		size_t count = group_of(engine, hang, i, nodes);

		if (!is_current(engine, report))
			continue;
		if (count && text[0])
			text_append(text, size, "; ");
		if (count)
			hang_text_disks(text, size, report->places, nodes, count);
		/* What does not end by itself matters most. */
		if (cause == HANG_IN_MULTIPATH)
			cause = report->cause;
	}
	if (!text[0])
		return false;
	text_append(text, size, ": ");
	hang_text_cause(text, size, cause, node_is_frozen(engine));
	return true;
}
