/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/print/status_table.h"

#include <inttypes.h>
#include <string.h>

#include "common/diskbackup.h"
#include "common/printable.h"
#include "common/text_append.h"
#include "daemons/clogctl/print/legs_text.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/trouble.h"

#define CELL_SIZE 512 /* a path fits */
#define UUID_TAIL 32
#define INDENT    4 /* of a note's further lines */

enum column {
	COLUMN_NAME,
	COLUMN_SIZE,
	COLUMN_HEALTH,
	COLUMN_LEGS,
	COLUMN_PROGRESS,
	COLUMN_NODES,
	COLUMNS,
};

struct row {
	char cells[COLUMNS][CELL_SIZE];
	enum severity severity;
};

/* --- cells --- */

static void fill_name(char *cell, const struct log_status *log)
{
	const char *tail = printable_tail(log->uuid, UUID_TAIL);

	if (*log->name)
		text_append(cell, CELL_SIZE, "%s", log->title);
	else
		text_append(cell, CELL_SIZE, "%s%s", tail > log->uuid ? "..." : "", tail);
}

/* The gravest thing that is true of the mirror. The notes below the table explain it. */
static const char *health_of(const struct log_status *log)
{
	const char *disks = legs_text_summary(log);

	if (strcmp(log->state, "active") != 0)
		return log->state;
	if (log->writes_wait)
		return "waiting";
	if (log->hanging_count)
		return disks;
	if (log_is_degraded(log))
		return "degraded";
	if (log->resync_finishing)
		return "resyncing";
	if (strcmp(disks, "ok") != 0)
		return disks;
	return log_severity(log) == SEVERITY_FINE ? "healthy" : "warning";
}

/* Those that have all data, of all. */
static void fill_legs(char *cell, const struct log_status *log)
{
	size_t complete = 0, spares = 0;

	for (size_t i = 0; i < log->leg_count; i++) {
		complete += strcmp(log->legs[i].state, "in use") == 0;
		spares += strcmp(log->legs[i].state, "spare") == 0;
	}
	if (!log->leg_count)
		text_append(cell, CELL_SIZE, "-");
	else
		text_append(cell, CELL_SIZE, "%zu of %zu", complete, log->leg_count - spares);
	if (spares)
		text_append(cell, CELL_SIZE, ", %zu spare%s", spares, spares > 1 ? "s" : "");
}

static void fill_progress(char *cell, const struct log_status *log)
{
	char left[TEXT_NUMBER];

	if (log->in_sync == log->regions || log_lacks_leg(log)) {
		text_append(cell, CELL_SIZE, "-");
		return;
	}
	text_percent(cell, CELL_SIZE, log->in_sync, log->regions);
	if (log->resync_rate) {
		text_duration(left, sizeof(left), log_seconds_left(log, log->resync_rate));
		text_append(cell, CELL_SIZE, ", %s left", left);
	} else if (log->waits_for_fencing) {
		text_append(cell, CELL_SIZE, ", waits for fencing");
	}
}

static void fill_row(struct row *row, const struct log_status *log)
{
	memset(row, 0, sizeof(*row));
	row->severity = log_severity(log);
	fill_name(row->cells[COLUMN_NAME], log);
	if (log->regions)
		text_bytes(row->cells[COLUMN_SIZE], CELL_SIZE,
			   (log->regions - log->reserved_regions) * log->region_bytes);
	else
		text_append(row->cells[COLUMN_SIZE], CELL_SIZE, "-");
	text_append(row->cells[COLUMN_HEALTH], CELL_SIZE, "%s", health_of(log));
	fill_legs(row->cells[COLUMN_LEGS], log);
	fill_progress(row->cells[COLUMN_PROGRESS], log);
	text_ids(row->cells[COLUMN_NODES], CELL_SIZE, &log->attached);
}

/* --- the page --- */

static const struct row titles = {
	.cells = {"NAME", "SIZE", "HEALTH", "LEGS", "PROGRESS", "NODES"},
};

static void widen(int *widths, const struct row *row)
{
	for (int i = 0; i < COLUMNS; i++) {
		int width = (int)printable_width(row->cells[i]);

		if (width > widths[i])
			widths[i] = width;
	}
}

static const char *paint(enum severity severity)
{
	return severity == SEVERITY_CRITICAL ? TEXT_RED : TEXT_YELLOW;
}

static void print_row(const struct row *row, const int *widths, const struct status_look *look,
		      FILE *out)
{
	for (int i = 0; i < COLUMNS; i++) {
		bool painted = look->colour && row->severity != SEVERITY_FINE && i == COLUMN_HEALTH;

		fputs(painted ? paint(row->severity) : "", out);
		/* Nothing trails the last column. */
		text_pad(out, row->cells[i], i == COLUMNS - 1 ? 0 : widths[i]);
		fprintf(out, "%s%s", painted ? TEXT_PLAIN : "", i == COLUMNS - 1 ? "\n" : "  ");
	}
}

static void print_table(const struct status *status, const struct status_look *look, FILE *out)
{
	int widths[COLUMNS] = {0};
	struct row row;

	widen(widths, &titles);
	for (size_t i = 0; i < status->log_count; i++) {
		fill_row(&row, &status->logs[i]);
		widen(widths, &row);
	}
	print_row(&titles, widths, look, out);
	for (size_t i = 0; i < status->log_count; i++) {
		fill_row(&row, &status->logs[i]);
		print_row(&row, widths, look, out);
	}
}

static const char *quorum_words(const struct node_status *node)
{
	if (node->quorate)
		return "quorate";
	return node->other_half.count ? "half of the cluster, waiting for fencing" : "NOT quorate";
}

void status_print_node(const struct status *status, bool colour, FILE *out)
{
	const struct node_status *node = &status->node;
	char members[CELL_SIZE];

	if (!node->id) {
		fprintf(out, "clogd %s: waiting for Corosync\n", node->version);
		return;
	}
	text_ids(members, sizeof(members), &node->members);
	fprintf(out, "node %" PRIu64 ", clogd %s: %s%s%s, members %s\n", node->id, node->version,
		!colour         ? ""
		: node->quorate ? TEXT_GREEN
				: TEXT_RED,
		quorum_words(node), colour ? TEXT_PLAIN : "", members);
}

static void print_node_notes(const struct status *status, const struct status_look *look, FILE *out)
{
	struct trouble troubles[TROUBLES_MAX];
	size_t count = node_troubles(status, troubles);

	for (size_t i = 0; i < count; i++) {
		if (troubles[i].in_table)
			continue;
		fprintf(out, "\n%s", look->colour ? paint(troubles[i].severity) : "");
		text_fold(out, troubles[i].text, 0, INDENT, look->width);
		fprintf(out, "%s\n", look->colour ? TEXT_PLAIN : "");
	}
}

static void print_setting_note(const struct node_status *node, const struct status_look *look,
			       FILE *out)
{
	char nodes[280] = "";
	char text[512];

	if (!node->fencing_kept_on_by.count)
		return;
	text_nodes(nodes, sizeof(nodes), &node->fencing_kept_on_by);
	(void)snprintf(text, sizeof(text),
		       "'fencing = off' has no effect until it is also set on %s", nodes);
	fputc('\n', out);
	text_fold(out, text, 0, INDENT, look->width);
	fputc('\n', out);
}

/* Those of a node that is back are of no interest any more. */
static void print_attempts(const struct node_status *node, const struct status_look *look,
			   FILE *out)
{
	const char *before = "\n";

	for (size_t i = 0; i < node->attempt_count; i++) {
		const struct fence_attempt *attempt = &node->attempts[i];
		char age[TEXT_NUMBER];
		char text[1024];

		if (id_list_has(&node->members, attempt->node))
			continue;
		text_duration(age, sizeof(age), attempt->age_s);
		(void)snprintf(text, sizeof(text),
			       "fencing of node %" PRIu64 " by node %" PRIu64
			       ", begun %s ago: %s%s%s",
			       attempt->node, attempt->run_by, age, attempt->state,
			       *attempt->output ? ": " : "", attempt->output);
		fputs(before, out);
		text_fold(out, text, 0, INDENT, look->width);
		fputc('\n', out);
		before = "";
	}
}

static void print_io_uring_note(const struct node_status *node, const struct status_look *look,
				FILE *out)
{
	if (!node->lacks_io_uring)
		return;
	fputc('\n', out);
	text_fold(out, "unprotected: " STATUS_NO_IO_URING, 0, INDENT, look->width);
	fputc('\n', out);
}

static void print_note(const char *name, const struct trouble *trouble,
		       const struct status_look *look, FILE *out)
{
	fprintf(out, "%s%s:%s ", look->colour ? paint(trouble->severity) : "", name,
		look->colour ? TEXT_PLAIN : "");
	text_fold(out, trouble->text, (int)printable_width(name) + 2, INDENT, look->width);
	fputc('\n', out);
}

/* What the table says already, that a log is being copied, is not said again. */
static void print_notes(const struct status *status, const struct status_look *look, FILE *out)
{
	struct trouble troubles[TROUBLES_MAX];
	size_t printed = 0;

	for (size_t i = 0; i < status->node.missing_count; i++) {
		missing_trouble(&status->node.missing[i], troubles);
		fputs(printed++ ? "" : "\n", out);
		print_note(status->node.missing[i].name, troubles, look, out);
	}
	for (size_t i = 0; i < status->log_count; i++) {
		size_t count = log_troubles(&status->logs[i], troubles);

		for (size_t j = 0; j < count; j++) {
			if (troubles[j].in_table)
				continue;
			fputs(printed++ ? "" : "\n", out);
			print_note(status->logs[i].title, &troubles[j], look, out);
		}
	}
}

void status_print_warnings(const struct node_status *node, const struct status_look *look,
			   FILE *out)
{
	char too_many[256];
	const char *const warnings[] = {
		node->corosync_lacks_key ? "warning: " STATUS_NO_KEY : NULL,
		node->configured_nodes > DISKBACKUP_NODES ? too_many : NULL,
	};

	(void)snprintf(too_many, sizeof(too_many),
		       "warning: corosync.conf has %" PRIu64
		       " nodes, but only the %d with the lowest IDs can start mirrors",
		       node->configured_nodes, DISKBACKUP_NODES);
	for (size_t i = 0; i < sizeof(warnings) / sizeof(warnings[0]); i++) {
		if (!warnings[i])
			continue;
		text_fold(out, warnings[i], 0, INDENT, look->width);
		fputc('\n', out);
	}
}

void status_print(const struct status *status, const struct status_look *look, FILE *out)
{
	status_print_node(status, look->colour, out);
	if (status->log_count)
		print_table(status, look, out);
	else
		fputs("no mirrors\n", out);
	print_notes(status, look, out);
	print_node_notes(status, look, out);
	print_attempts(&status->node, look, out);
	print_setting_note(&status->node, look, out);
	print_io_uring_note(&status->node, look, out);
}
