/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Everything about one log, a line a subject. */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "common/printable.h"
#include "common/text_append.h"
#include "daemons/clogctl/print/legs_text.h"
#include "daemons/clogctl/print/status_table.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/clogctl/print/trouble.h"
#include "daemons/shared/dm/mirror_line.h"

#define LINE_SIZE 1024
#define INDENT    16 /* of what is said of a subject */
#define GAP       2  /* behind the name of a disk */

#define UNNUMBERED_RISKS                                                                           \
	"clogd neither takes a failed disk out of use nor recognizes a wrong one, and a node may " \
	"read old data after a leg has failed"

/* Where the lines go, and how wide they may be. */
struct page {
	FILE *out;
	const struct status_look *look;
};

static void print_subject(const struct page *page, const char *subject, const char *text)
{
	fprintf(page->out, "  %-13s ", subject);
	text_fold(page->out, text, INDENT, INDENT, page->look->width);
	fputc('\n', page->out);
}

/* "128 regions (64.0 MiB)" */
static void append_regions(char *text, const struct log_status *log, uint64_t regions)
{
	char bytes[TEXT_NUMBER];

	text_bytes(bytes, sizeof(bytes), regions * log->region_bytes);
	text_append(text, LINE_SIZE, "%" PRIu64 " region%s (%s)", regions, regions == 1 ? "" : "s",
		    bytes);
}

static void print_state(const struct log_status *log, const struct page *page)
{
	enum severity severity = log_severity(log);
	char text[LINE_SIZE] = "";

	if (page->look->colour)
		text_append(text, sizeof(text), "%s",
			    severity == SEVERITY_FINE      ? TEXT_GREEN
			    : severity == SEVERITY_WARNING ? TEXT_YELLOW
							   : TEXT_RED);
	text_append(text, sizeof(text), "%s%s%s%s", log->state,
		    page->look->colour ? TEXT_PLAIN : "", *log->reason ? ": " : "", log->reason);
	print_subject(page, "state", text);
}

static void print_log_device(const struct log_status *log, const struct page *page)
{
	char text[LINE_SIZE] = "";

	if (log->log_in_memory) {
		print_subject(page, "log",
			      log->log_on_legs
				      ? "in memory, because it could not be kept on the legs"
				      : "in memory, because the log device failed");
		return;
	}
	if (!*log->device) {
		print_subject(page, "log",
			      strcmp(log->type, "clustered-core") == 0
				      ? "in memory (clustered-core)"
				      : "not known on this node yet");
		return;
	}
	if (log->log_on_legs)
		text_append(text, sizeof(text), "on the legs%s",
			    log->device_is_dead ? ", and cannot be written to all" : "");
	else
		text_append(text, sizeof(text), "on %s, which is %s (%s)", log_device_name(log),
			    log->device_is_dead ? "DEAD" : "alive", log->type);
	if (log->writer)
		text_append(text, sizeof(text), ", written by node %" PRIu64, log->writer);
	print_subject(page, "log", text);
}

static const char *path_of(const struct disk_status *disk)
{
	return disk->is_absent ? "(absent)" : disk->path;
}

static size_t path_width(const struct log_status *log)
{
	size_t widest = log->log_on_legs ? 0 : printable_width(path_of(&log->log_disk));

	for (size_t i = 0; i < log->leg_count; i++) {
		size_t width = printable_width(path_of(&log->legs[i].disk));

		if (width > widest)
			widest = width;
	}
	return widest;
}

/* The names make a column of their own, except on a node that does not know them. */
static void print_disk(const struct page *page, const char *subject, const char *path, size_t width,
		       const char *text)
{
	int start = width ? (int)width + GAP : 0;
	bool is_roomy = start <= page->look->width / 3;

	fprintf(page->out, "  %-13s ", subject);
	text_pad(page->out, path, start);
	text_fold(page->out, text, INDENT + start, INDENT + (is_roomy ? start : GAP),
		  page->look->width);
	fputc('\n', page->out);
}

static void print_disks(const struct log_status *log, const struct page *page)
{
	size_t width = path_width(log);
	char text[LINE_SIZE];

	print_subject(page, "disks", legs_text_summary(log));
	for (size_t i = 0; i < log->leg_count; i++) {
		char subject[TEXT_NUMBER + sizeof("leg ")];

		(void)snprintf(subject, sizeof(subject), "leg %zu", i + 1);
		legs_text_leg(log, i + 1, text, sizeof(text));
		print_disk(page, subject, path_of(&log->legs[i].disk), width, text);
	}
	if (!log_lists_log_device(log) || log->log_on_legs)
		return;
	legs_text_log_device(log, text, sizeof(text));
	print_disk(page, "log device", path_of(&log->log_disk), width, text);
}

/* A mirror that was created with --keep-data has one leg without a label, and is protected like any labelled one. */
static bool lacks_labels(const struct log_status *log)
{
	for (size_t i = 0; i < log->leg_count; i++)
		if (disk_has_label(&log->legs[i].disk))
			return false;
	return log->leg_count > 0;
}

/* These are choices of the administrator and no faults, so they do not change the exit status. */
static void print_unprotected(const struct node_status *node, const struct log_status *log,
			      const struct page *page)
{
	bool is_unnumbered = log->attached.count && !log->devices_id;
	bool is_lvms = strncmp(log->uuid, "LVM-", strlen("LVM-")) == 0;
	char no_flush[LINE_SIZE];
	const struct {
		bool is_so;
		const char *text;
	} gaps[] = {
		{is_unnumbered && is_lvms,
		 "LVM's table has no device-set number, so " UNNUMBERED_RISKS
		 ". Replace failed disks with 'lvconvert --repair', or move the data to a mirror "
		 "of linear volumes, made with 'clogctl table --devices-id 1'"},
		{is_unnumbered && !is_lvms,
		 "the table has no device-set number, so " UNNUMBERED_RISKS
		 ". Stop the mirror on all nodes, and start it with 'clogctl table --devices-id "
		 "1'"},
		{log->devices_id && log->left_alone,
		 "clogd does not take failed disks out of use, so writes may wait for them. Set "
		 "'replace-legs = on' on all nodes"},
		{!node->fencing && (node->members.count > 1 || !node->quorate),
		 "without fencing, a partitioned node may still write while the others resync. Set "
		 "up fencing, and set 'fencing = on' on all nodes"},
		{strcmp(log->type, "clustered-core") == 0 && !log->log_in_memory,
		 "without a log device, everything is resynced after the mirror was stopped on all "
		 "nodes. Add one with 'clogctl table --log'"},
		{log->lacks_backup && (node->members.count > 1 || !node->quorate),
		 "this node cannot keep a backup of the log, so a late write of a failed node may "
		 "hide dirty regions. It needs at most 32 nodes in corosync.conf, 'slots = on', "
		 "and a log device that is smaller than the mirror and has 384 KiB more than the "
		 "log needs"},
		{log->devices_id && lacks_labels(log),
		 "the legs have no labels, so some failures can lose completed writes. Use a "
		 "mirror "
		 "of 'clogctl create', or run 'clogctl adopt' and replace the legs"},
		{node->corosync_lacks_key, STATUS_NO_KEY},
		{node->lacks_io_uring, STATUS_NO_IO_URING},
		{*log->hazards.no_flush_below, no_flush},
		{*log->hazards.no_cache_claimed,
		 "the kernel lacks the module dm-log-writes or dm-zero, so a device on this mirror "
		 "will pass no flushes on to a leg with a write cache that comes later. Install "
		 "them, and stop and start the mirror"},
	};

	(void)snprintf(
		no_flush, sizeof(no_flush),
		"%s passes no flushes on, but a disk below it has a write cache. Unless that "
		"survives a power failure, reload the device ('multipath -r' for a multipath "
		"device)",
		log->hazards.no_flush_below);
	for (size_t i = 0; i < sizeof(gaps) / sizeof(gaps[0]); i++)
		if (gaps[i].is_so)
			print_subject(page, "unprotected", gaps[i].text);
}

static void print_size(const struct log_status *log, const struct page *page)
{
	char region[TEXT_NUMBER];
	char text[LINE_SIZE] = "";

	text_bytes(region, sizeof(region), log->region_bytes);
	append_regions(text, log, log->regions - log->reserved_regions);
	text_append(text, sizeof(text), ", each %s (%" PRIu64 " sectors)", region,
		    log->region_bytes / SECTOR_BYTES);
	if (log->reserved_regions)
		text_append(text, sizeof(text), ", and %" PRIu64 " in reserve",
			    log->reserved_regions);
	print_subject(page, "size", text);
}

static void print_sync(const struct log_status *log, const struct page *page)
{
	char rate[TEXT_NUMBER];
	char left[TEXT_NUMBER];
	char limit[TEXT_NUMBER];
	char text[LINE_SIZE];

	if (log_lacks_leg(log)) {
		legs_text_in_use(log, text, sizeof(text));
		print_subject(page, "in sync", text);
		return;
	}
	text_percent(text, sizeof(text), log->in_sync, log->regions);
	if (log->in_sync < log->regions) {
		text_append(text, sizeof(text), ", left to resync: ");
		append_regions(text, log, log->regions - log->in_sync);
	}
	print_subject(page, "in sync", text);
	if (log->resync_finishing)
		print_subject(page, "resyncing",
			      "finishing: the mirror still depends on its first leg");
	if (log->in_sync == log->regions ||
	    (!log->recovering.count && !log->resync_limit && !log->resync_rate))
		return;
	*text = '\0';
	for (size_t i = 0; i < log->recovering.count; i++)
		text_append(text, sizeof(text), "%snode %" PRIu64 " from region %" PRIu64,
			    i ? ", " : "", log->recovering.entries[i].node,
			    log->recovering.entries[i].regions);
	if (log->resync_rate) {
		text_bytes(rate, sizeof(rate), log->resync_rate);
		text_duration(left, sizeof(left), log_seconds_left(log, log->resync_rate));
		text_append(text, sizeof(text), "%s%s/s, %s left", *text ? ", " : "", rate, left);
	}
	if (log->resync_limit) {
		text_bytes(limit, sizeof(limit), log->resync_limit);
		text_append(text, sizeof(text), "%slimit %s/s", *text ? ", " : "", limit);
	}
	print_subject(page, "resyncing", text);
}

static void print_written(const struct log_status *log, const struct page *page)
{
	uint64_t regions = log->regions - log->reserved_regions;
	uint64_t written = log->regions - log->unwritten;
	char text[LINE_SIZE], percent[TEXT_NUMBER];

	if (!log->has_write_map)
		return;
	written = written < regions ? written : regions;
	text_bytes(text, sizeof(text), written * log->region_bytes);
	text_percent(percent, sizeof(percent), written, regions);
	text_append(text, sizeof(text), " (%s); only that is copied and compared", percent);
	print_subject(page, "written", text);
}

/* What is marked is copied again when who marked it dies. */
static void print_marked(const struct log_status *log, const struct page *page)
{
	struct node_regions most = log_most_marked(log);
	char text[LINE_SIZE] = "";

	append_regions(text, log, log->dirty);
	for (size_t i = 0; i < log->marked.count; i++)
		text_append(text, sizeof(text), "%snode %" PRIu64 ": %" PRIu64, i ? ", " : "; ",
			    log->marked.entries[i].node, log->marked.entries[i].regions);
	print_subject(page, "dirty", text);
	if (!log->dirty)
		return;
	*text = '\0';
	append_regions(text, log, most.regions);
	text_append(text, sizeof(text), " to resync if node %" PRIu64 " crashed now", most.node);
	if (log->marked.count > 1) {
		text_append(text, sizeof(text), ", ");
		append_regions(text, log, log->dirty);
		text_append(text, sizeof(text), " if all did");
	}
	print_subject(page, "crash cost", text);
}

static void print_window(const struct node_status *node, const struct log_status *log,
			 const struct page *page)
{
	char text[LINE_SIZE] = "";

	if (!node->window_regions) {
		print_subject(page, "retained",
			      "none: a region is clean as soon as its writes have ended");
		return;
	}
	text_append(text, sizeof(text), "%" PRIu64 " on this node; up to ", log->retained);
	append_regions(text, log, log->window_regions ? log->window_regions : node->window_regions);
	text_append(text, sizeof(text),
		    " stay dirty for %" PRIu64 ".%" PRIu64 " s after their last write",
		    node->hold_ms / 1000, node->hold_ms % 1000 / 100);
	print_subject(page, "retained", text);
}

static void print_verified(const struct log_status *log, const struct page *page)
{
	const struct verified_status *verified = &log->verified;
	time_t ended = (time_t)verified->ended_s;
	struct tm parts;
	char text[LINE_SIZE] = "";

	if (!verified->regions || !localtime_r(&ended, &parts))
		return;
	if (verified->ended_s)
		(void)strftime(text, sizeof(text), "%Y-%m-%d %H:%M", &parts);
	else
		text_append(text, sizeof(text), "not all regions yet");
	text_append(text, sizeof(text), ", by node %" PRIu64 ": ", verified->node);
	if (verified->differing || verified->unproven || verified->unreadable)
		text_append(text, sizeof(text),
			    "%" PRIu64 " region%s, %" PRIu64 " not proven, %" PRIu64 " unreadable",
			    verified->differing, verified->differing == 1 ? " differs" : "s differ",
			    verified->unproven, verified->unreadable);
	else
		text_append(text, sizeof(text), "the legs are equal");
	print_subject(page, "verified", text);
}

static void print_some_troubles(const struct trouble *troubles, size_t count,
				const struct page *page)
{
	bool colour = page->look->colour;

	for (size_t i = 0; i < count; i++) {
		fprintf(page->out, "  %s",
			!colour                                     ? ""
			: troubles[i].severity == SEVERITY_CRITICAL ? TEXT_RED
								    : TEXT_YELLOW);
		text_fold(page->out, troubles[i].text, 2, 4, page->look->width);
		fprintf(page->out, "%s\n", colour ? TEXT_PLAIN : "");
	}
}

/* With those of the node, which count for the exit status too. */
static void print_troubles(const struct status *status, const struct log_status *log,
			   const struct page *page)
{
	struct trouble troubles[TROUBLES_MAX];

	for (size_t i = 0; i < status->node.missing_count; i++) {
		if (strcmp(status->node.missing[i].uuid, log->uuid) != 0)
			continue;
		missing_trouble(&status->node.missing[i], troubles);
		print_some_troubles(troubles, 1, page);
	}
	print_some_troubles(troubles, log_troubles(log, troubles), page);
	print_some_troubles(troubles, node_troubles(status, troubles), page);
}

static void print_counters(const struct log_status *log, FILE *out)
{
	fputs("  counters since clogd started on this node:\n", out);
	for (size_t i = 0; i < log->counters.count; i++)
		fprintf(out, "    %-20s %" PRIu64 "\n", log->counters.entries[i].name,
			log->counters.entries[i].value);
}

void status_print_log(const struct status *status, const struct log_status *log,
		      const struct status_look *look, FILE *out)
{
	const struct page page = {out, look};
	char nodes[280];

	fprintf(out, "%s\n", log->title);
	print_subject(&page, "uuid", log->uuid);
	print_state(log, &page);
	print_size(log, &page);
	print_sync(log, &page);
	print_disks(log, &page);
	print_log_device(log, &page);
	if (strcmp(log->kernel_log, MIRROR_LOG_OF_MODULE) == 0)
		print_subject(&page, "kernel", "uses the module dm-log-clogd: fewer requests");
	else if (strcmp(log->kernel_log, MIRROR_LOG_OF_TARGET) == 0)
		print_subject(&page, "kernel", "uses the module dm-clogd, which mirrors by itself");
	else if (log->is_module_advised)
		print_subject(&page, "kernel",
			      "this node's writes would be faster with the kernel module: "
			      "see 'clogctl tune --help'");
	if (log->spreads_reads)
		print_subject(&page, "reads", "spread over the legs");
	text_ids(nodes, sizeof(nodes), &log->attached);
	print_subject(&page, "active on", nodes);
	print_written(log, &page);
	print_marked(log, &page);
	print_window(&status->node, log, &page);
	print_verified(log, &page);
	print_unprotected(&status->node, log, &page);
	print_troubles(status, log, &page);
	if (log->counters.count)
		print_counters(log, out);
}
