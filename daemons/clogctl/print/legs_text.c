/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/print/legs_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/text_append.h"
#include "daemons/clogctl/print/text.h"
#include "daemons/shared/disks/disk_name.h"

static void say_since(const struct leg_status *leg, char *text, size_t size)
{
	time_t since = (time_t)leg->since_s;
	struct tm parts;
	char stamp[32];

	if (!leg->since_s || !localtime_r(&since, &parts))
		return;
	(void)strftime(stamp, sizeof(stamp), "%Y-%m-%d %H:%M", &parts);
	text_append(text, size, " since %s", stamp);
}

/* Once it works again only those are known where it failed at first. */
static void say_why(const struct leg_status *leg, char *text, size_t size)
{
	const struct id_list *nodes = leg->failing_on.count ? &leg->failing_on : &leg->failed_on;
	char names[280];

	if (leg->taken_out) {
		text_append(text, size, ", taken out by hand");
		return;
	}
	text_nodes(names, sizeof(names), nodes);
	if (nodes->count)
		text_append(text, size, ", %s on %s", leg->failing_on.count ? "fails" : "failed",
			    names);
}

static void say_next(const struct log_status *log, size_t number, char *text, size_t size)
{
	const struct leg_status *leg = &log->legs[number - 1];
	char duration[TEXT_NUMBER];

	text_duration(duration, sizeof(duration), leg->returns_after_s);
	if (log->left_alone)
		text_append(text, size, "; " LEGS_TEXT_LEFT_ALONE);
	else if (leg->taken_out)
		text_append(text, size, "; clogd uses it again after 'clogctl leg %s return %zu'",
			    log->title, number);
	else if (leg->returns_after_s)
		text_append(text, size,
			    "; clogd uses it again when all nodes have reached it for %s",
			    duration);
	else
		text_append(text, size, "; clogd uses it again when all nodes reach it");
}

static void say_path(const struct leg_status *leg, char *text, size_t size)
{
	const struct disk_status *disk = &leg->disk;
	struct disk_text name = disk_name_text(disk->path, disk->wwid, disk->last_path);

	if (*name.text)
		text_append(text, size, "; %s %s",
			    *disk->path ? "on this node it is" : "its disk:", name.text);
}

/* A spare may well be out of use, but should work. */
static bool is_worth_telling(const struct leg_status *leg)
{
	return strcmp(leg->state, "not in use") == 0 || *leg->obstacle ||
	       (strcmp(leg->state, "spare") == 0 && leg->failing_on.count);
}

bool legs_text_failing(const struct log_status *log, char *text, size_t size)
{
	char nodes[280];

	*text = '\0';
	for (size_t i = 0; i < log->leg_count; i++) {
		const struct leg_status *leg = &log->legs[i];
		const struct id_list hanging = log_hanging_on(log, i + 1);
		bool fails = leg->failing_on.count;

		/* The daemon's reason tells of a leg that hangs, but not which disk that is. */
		if (!leg_is_in_use(leg) || !(fails || (hanging.count && *leg->disk.path)))
			continue;
		text_nodes(nodes, sizeof(nodes), fails ? &leg->failing_on : &hanging);
		text_append(text, size, "%sleg %zu of %zu %s on %s", *text ? "; " : "", i + 1,
			    log->leg_count, fails ? "fails" : "hangs", nodes);
		say_path(leg, text, size);
	}
	return *text;
}

static void say_unused(const struct log_status *log, size_t number, char *text, size_t size)
{
	const struct leg_status *leg = &log->legs[number - 1];
	bool is_spare = strcmp(leg->state, "spare") == 0;
	char bytes[TEXT_NUMBER];

	text_append(text, size, "leg %zu of %zu is %s", number, log->leg_count,
		    is_spare ? "a spare" : "not in use");
	if (*leg->obstacle) {
		text_append(text, size, ", and cannot be used: %s", leg->obstacle);
		return;
	}
	say_since(leg, text, size);
	say_why(leg, text, size);
	if (is_spare) {
		text_append(text, size, "; replace it");
		return;
	}
	text_bytes(bytes, sizeof(bytes), log->missed * log->region_bytes);
	text_append(text, size, ", and lacks %s", bytes);
	say_next(log, number, text, size);
	/* The daemon knows a labelled disk only by its label. */
	if (disk_has_label(&leg->disk) && !*leg->disk.path && !leg->taken_out)
		text_append(text, size, "; if the disk is connected, see 'clogctl examine'");
}

bool legs_text(const struct log_status *log, char *text, size_t size)
{
	*text = '\0';
	for (size_t i = 0; i < log->leg_count; i++) {
		if (!is_worth_telling(&log->legs[i]))
			continue;
		text_append(text, size, "%s", *text ? "; " : "");
		say_unused(log, i + 1, text, size);
		say_path(&log->legs[i], text, size);
	}
	return *text;
}

static void say_lacking(const struct log_status *log, const struct leg_status *leg, char *text,
			size_t size)
{
	char bytes[TEXT_NUMBER];

	text_bytes(bytes, sizeof(bytes), leg->lacking_regions * log->region_bytes);
	if (leg->lacking_regions)
		text_append(text, size, ", lacks %s", bytes);
}

/* Whether a disk that is out of use is the right one is settled before it is used again. */
static void say_identity(const struct log_status *log, const struct disk_status *disk, bool in_use,
			 char *text, size_t size)
{
	/* The identity is the WWID unless the disk has a label. */
	const char *wwid = disk_has_label(disk) ? disk->wwid : disk->id;

	if (*wwid)
		text_append(text, size, ", %s", wwid);
	if (!*disk->path && *disk->last_path)
		text_append(text, size, ", last seen as %s", disk->last_path);
	if (disk->is_unverified && in_use && !disk->is_absent && strcmp(log->state, "active") == 0)
		text_append(text, size, "; clogd cannot verify this node's disk: %s",
			    *disk->id ? "it has no identity of that kind"
				      : "it has no WWID or serial number");
}

static void say_hanging(const struct log_status *log, size_t number, char *text, size_t size)
{
	struct id_list hanging = log_hanging_on(log, number);
	char nodes[280];

	text_nodes(nodes, sizeof(nodes), &hanging);
	if (hanging.count)
		text_append(text, size, ", hangs on %s", nodes);
}

static void say_preference(const struct leg_status *leg, char *text, size_t size)
{
	if (leg->preferred && *leg->preferred)
		text_append(text, size, ", preferred%s",
			    strcmp(leg->preferred, "read") == 0 ? " and read"
								: " but not read now");
}

void legs_text_leg(const struct log_status *log, size_t number, char *text, size_t size)
{
	const struct leg_status *leg = &log->legs[number - 1];

	(void)snprintf(text, size, "%s", leg->state);
	say_lacking(log, leg, text, size);
	say_why(leg, text, size);
	say_hanging(log, number, text, size);
	say_preference(leg, text, size);
	say_identity(log, &leg->disk, leg_is_in_use(leg), text, size);
}

const char *legs_text_log_state(const struct log_status *log)
{
	return log->log_in_memory ? "not in use" : log->device_is_dead ? "failed" : "in use";
}

void legs_text_log_device(const struct log_status *log, char *text, size_t size)
{
	char nodes[280];

	(void)snprintf(text, size, "%s", legs_text_log_state(log));
	text_nodes(nodes, sizeof(nodes), &log->log_failing_on);
	if (log->log_failing_on.count)
		text_append(text, size, ", fails on %s", nodes);
	say_hanging(log, 0, text, size);
	say_identity(log, &log->log_disk, !log->log_in_memory, text, size);
}

const char *legs_text_summary(const struct log_status *log)
{
	if (log->hanging_count)
		return "hanging";
	if (log_is_degraded(log))
		return log_is_resyncing(log) ? "degraded,resyncing" : "degraded";
	if (log_is_resyncing(log))
		return "resyncing";
	if (!log->regions)
		return "-";
	if (log->in_sync < log->regions)
		return "unsynced";
	return log->verified.differing ? "differ" : "ok";
}

void legs_text_in_use(const struct log_status *log, char *text, size_t size)
{
	(void)snprintf(text, size, "only %zu of %zu legs", log_legs_in_use(log), log->leg_count);
}
