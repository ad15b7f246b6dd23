/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/print/watch_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/printable.h"
#include "common/text_append.h"
#include "daemons/clogctl/print/legs_text.h"
#include "daemons/clogctl/print/status_table.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/trouble.h"

#define NAME_MAX_WIDTH 24
#define BAR_MIN        12
#define BAR_MAX        42
#define PERCENT_WIDTH  7 /* behind the bar, with a blank */
#define NAME_MIN_WIDTH 8
#define FIXED_WIDTH    57 /* of all but the name and the bar */
#define FRAME_LINES    4  /* node, empty, titles, and the shell's line below */
#define NOTE_INDENT    4

void watch_bar(char *text, size_t size, int width, uint64_t part, uint64_t whole)
{
	int cells = width - 2;
	int full = 0;

	if (whole)
		full = part >= whole ? cells : (int)((double)part / (double)whole * cells);
	if (full == cells && part < whole)
		full = cells - 1;
	*text = '\0';
	text_append(text, size, "[");
	for (int i = 0; i < cells; i++)
		text_append(text, size, "%c", i < full ? '#' : '.');
	text_append(text, size, "]");
}

static void describe_rate(char *rate, char *left, size_t size, const struct log_status *log,
			  const struct rates *rates)
{
	struct log_rate of = rates_of(rates, log->uuid);

	/* The daemon has watched the resync for longer than this program. */
	if (log->resync_rate) {
		of.known = true;
		of.sync_bytes_per_second = log->resync_rate;
		of.seconds_left = log_seconds_left(log, log->resync_rate);
	}
	(void)snprintf(rate, size, "-");
	(void)snprintf(left, size, "-");
	if (!of.known || log->in_sync >= log->regions || log_lacks_leg(log))
		return;
	text_bytes(rate, size, of.sync_bytes_per_second);
	text_append(rate, size, "/s");
	if (of.sync_bytes_per_second)
		text_duration(left, size, of.seconds_left);
}

/* --- the page --- */

/* A name that is too long loses its beginning: the end tells UUIDs apart. */
static void print_title(const struct log_status *log, int width, FILE *out)
{
	const char *title = log->title;
	bool fits = printable_width(title) <= (size_t)width;

	fputs(fits ? "" : "..", out);
	text_pad(out, fits ? title : printable_tail(title, (size_t)width - 2),
		 fits ? width : width - 2);
}

static void describe_progress(char *text, size_t size, int bar_width, const struct log_status *log)
{
	char percent[TEXT_NUMBER];

	if (log_lacks_leg(log)) {
		legs_text_in_use(log, text, size);
		return;
	}
	watch_bar(text, size, bar_width, log->in_sync, log->regions);
	text_percent(percent, sizeof(percent), log->in_sync, log->regions);
	text_append(text, size, " %*s", PERCENT_WIDTH - 1, percent);
}

/* An active mirror is not necessarily a good one. */
static const char *state_word(const struct log_status *log)
{
	if (strcmp(log->state, "active") != 0)
		return log->state;
	return log_is_resyncing(log) ? "resyncing" : log_is_degraded(log) ? "degraded" : log->state;
}

static void print_row(const struct watch_page *page, const struct log_status *log,
		      const struct rates *rates, int name_width, int bar_width, FILE *out)
{
	struct log_rate of = rates_of(rates, log->uuid);
	enum severity severity = log_severity(log);
	const char *paint = severity == SEVERITY_CRITICAL  ? TEXT_RED
			    : severity == SEVERITY_WARNING ? TEXT_YELLOW
							   : TEXT_GREEN;
	char progress[BAR_MAX + TEXT_NUMBER];
	char rate[TEXT_NUMBER];
	char left[TEXT_NUMBER];

	describe_progress(progress, sizeof(progress), bar_width, log);
	describe_rate(rate, left, sizeof(rate), log, rates);
	print_title(log, name_width, out);
	fprintf(out, "  %s%-9s %-*s%s %12s %11s %6" PRIu64 " %5.0f\n", page->colour ? paint : "",
		state_word(log), bar_width + PERCENT_WIDTH, progress,
		page->colour ? TEXT_PLAIN : "", rate, left, log->dirty, of.requests_per_second);
}

static int compare_worst(const void *one, const void *other)
{
	const struct log_status *a = one;
	const struct log_status *b = other;
	int order = (int)log_severity(b) - (int)log_severity(a);

	return order ? order : strcmp(a->title, b->title);
}

/* In the order of the status where all fit, else the worst first. A copy, owned by the caller. */
static struct log_status *order_logs(const struct status *status, size_t rows)
{
	size_t bytes = status->log_count * sizeof(*status->logs);
	struct log_status *logs = memory_copy(status->logs, bytes);

	if (rows < status->log_count)
		qsort(logs, status->log_count, sizeof(*logs), compare_worst);
	return logs;
}

static int clamp(int value, int least, int most)
{
	return value < least ? least : value > most ? most : value;
}

static int name_width_for(const struct watch_page *page, const struct status *status)
{
	int width = (int)strlen("NAME");

	for (size_t i = 0; i < status->log_count; i++) {
		int length = (int)printable_width(status->logs[i].title);

		if (length > width)
			width = length;
	}
	return clamp(width, NAME_MIN_WIDTH,
		     clamp(page->width - FIXED_WIDTH - BAR_MIN, NAME_MIN_WIDTH, NAME_MAX_WIDTH));
}

/* How many logs get a row: one line is kept to say how many do not. */
static size_t rows_for(const struct watch_page *page, size_t logs)
{
	size_t room = page->height > FRAME_LINES + 1 ? (size_t)(page->height - FRAME_LINES) : 1;

	return logs <= room ? logs : room - (room > 1 ? 1 : 0);
}

/* "NAME: what is wrong", in as many lines as it takes. Returns how many, or 0 when there is no room for them. */
static int print_note(const struct watch_page *page, const char *title, const char *text, int room,
		      FILE *out)
{
	char *note = NULL;
	size_t size = 0;
	int lines = 1;
	FILE *stream = open_memstream(&note, &size);

	if (!stream)
		return 0;
	fprintf(stream, "%s: ", title);
	text_fold(stream, text, (int)printable_width(title) + 2, NOTE_INDENT, page->width);
	(void)fclose(stream);
	for (const char *at = note; *at; at++)
		lines += *at == '\n';
	if (lines <= room)
		fprintf(out, "%s\n", note);
	free(note);
	return lines <= room ? lines : 0;
}

/* Below the rows, what they do not show. */
static void print_notes(const struct watch_page *page, const struct log_status *logs, size_t count,
			int room, FILE *out)
{
	bool first = true;

	for (size_t i = 0; i < count; i++) {
		struct trouble troubles[TROUBLES_MAX];
		size_t trouble_count = log_troubles(&logs[i], troubles);

		for (size_t j = 0; j < trouble_count && room > 1; j++) {
			if (troubles[j].in_table)
				continue;
			if (first)
				fputc('\n', out);
			room -= first;
			first = false;
			room -= print_note(page, logs[i].title, troubles[j].text, room, out);
		}
	}
}

void watch_print_page(const struct watch_page *page, const struct status *status,
		      const struct rates *rates, FILE *out)
{
	int name_width = name_width_for(page, status);
	int bar_width = clamp(page->width - name_width - FIXED_WIDTH, BAR_MIN, BAR_MAX);
	size_t rows = rows_for(page, status->log_count);
	struct log_status *logs;

	status_print_node(status, page->colour, out);
	if (!status->log_count) {
		fputs("no mirrors\n", out);
		return;
	}
	fprintf(out, "\n%-*s  %-9s %-*s %12s %11s %6s %5s\n", name_width, "NAME", "STATE",
		bar_width + PERCENT_WIDTH, "IN SYNC", "RESYNC RATE", "TIME LEFT", "DIRTY", "REQ/s");
	logs = order_logs(status, rows);
	for (size_t i = 0; i < rows; i++)
		print_row(page, &logs[i], rates, name_width, bar_width, out);
	if (rows < status->log_count)
		fprintf(out, "and %zu more, none in a worse state\n", status->log_count - rows);
	else
		print_notes(page, logs, rows, page->height - FRAME_LINES - (int)rows, out);
	free(logs);
}

/* --- lines --- */

void watch_line(char *text, size_t size, const struct log_status *log, const struct rates *rates)
{
	struct trouble troubles[TROUBLES_MAX];
	size_t count = log_troubles(log, troubles);
	char share[TEXT_NUMBER];
	char nodes[280];
	char rate[TEXT_NUMBER];
	char left[TEXT_NUMBER];

	if (log_lacks_leg(log))
		legs_text_in_use(log, share, sizeof(share));
	else
		text_percent(share, sizeof(share), log->in_sync, log->regions);
	text_nodes(nodes, sizeof(nodes), &log->attached);
	describe_rate(rate, left, sizeof(rate), log, rates);
	(void)snprintf(text, size, "%s: %s, %s in sync", log->title, log->state, share);
	if (*rate != '-')
		text_append(text, size, ", %s", rate);
	if (*left != '-')
		text_append(text, size, ", %s left", left);
	text_append(text, size, ", %s%s", log->attached.count ? "on " : "on no node",
		    log->attached.count ? nodes : "");
	/* What the line itself says already is not said again. */
	for (size_t i = 0; i < count; i++)
		if (!troubles[i].in_table)
			text_append(text, size, "; %s", troubles[i].text);
	if (log_is_degraded(log) || log_is_resyncing(log))
		text_append(text, size, "; %s", legs_text_summary(log));
}

static void add_nodes(char *text, size_t size, const struct id_list *nodes)
{
	char ids[280];

	text_ids(ids, sizeof(ids), nodes);
	text_append(text, size, " %s", ids);
}

void watch_key(char *text, size_t size, const struct log_status *log)
{
	uint64_t percent =
		log->regions ? (uint64_t)((double)log->in_sync / (double)log->regions * 100) : 0;

	(void)snprintf(text, size, "%s %s %s %d%d%d%d%d %" PRIu64 " %d %" PRIu64, log->name,
		       log->state, log->reason, log->device_is_dead, log->log_in_memory,
		       log->writes_wait, log->waits_for_fencing, log_severity(log), percent,
		       log->in_sync < log->regions, log->verified.differing);
	text_append(text, size, " %d %s", log->sizes_differ, log->change_waits_for);
	add_nodes(text, size, &log->attached);
	add_nodes(text, size, &log->lost);
	add_nodes(text, size, &log->unheard);
	add_nodes(text, size, &log->changing);
	add_nodes(text, size, &log->log_failing_on);
	for (size_t i = 0; i < log->hanging_count; i++)
		add_nodes(text, size, &log->hanging[i].nodes);
	for (size_t i = 0; i < log->leg_count; i++) {
		text_append(text, size, " %s", log->legs[i].state);
		add_nodes(text, size, &log->legs[i].failing_on);
	}
}
