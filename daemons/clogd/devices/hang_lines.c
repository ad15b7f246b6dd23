/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/hang_lines.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/devices/hang_child.h"

_Static_assert(ULOG_UUID_SIZE == 129 && DISK_NUMBER_SIZE == 24, "the widths below");

static void take_mirror(struct hang_survey *survey, const char *line)
{
	struct hang_mirror mirror = {0};
	int flags[3];

	if (sscanf(line, HANG_LINE_MIRROR " %128s %" SCNu32 " %d %d %d", mirror.uuid,
		   &mirror.table_id, &flags[0], &flags[1], &flags[2]) != 5)
		return;
	mirror.reads_one_leg = flags[0];
	mirror.is_suspended = flags[1];
	mirror.is_stalled = flags[2];
	survey->mirrors =
		memory_resize(survey->mirrors, (survey->mirror_count + 1) * sizeof(mirror));
	survey->mirrors[survey->mirror_count++] = mirror;
}

static void take_disk(struct hang_mirror *mirror, const struct hang_watch_settings *settings,
		      const char *line)
{
	char device[DISK_NUMBER_SIZE];
	unsigned int answer;
	unsigned int cause;
	uint32_t waited_ms;
	int is_log;
	int had_errors;

	if (sscanf(line, HANG_LINE_DISK " %23s %d %u %u %" SCNu32 " %d", device, &is_log, &answer,
		   &cause, &waited_ms, &had_errors) != 6 ||
	    mirror->disk_count >= LEGS_MAX + (size_t)(is_log != 0) || answer > HANG_DISK_HANGS ||
	    cause > HANG_IN_MULTIPATH)
		return;
	mirror->disks[mirror->disk_count++] = (struct hang_disk){
		.place = is_log ? LEGS_LOG_PLACE
				: settings->place_of(settings->context, mirror->uuid, device),
		.answer = (enum hang_answer)answer,
		.cause = (enum hang_cause)cause,
		.waited_ms = waited_ms,
		.had_errors = had_errors,
	};
}

static size_t need_queue(struct hang_lines *lines, const char device[DISK_NUMBER_SIZE])
{
	struct hang_survey *survey = &lines->survey;
	size_t count = survey->queue_count;

	for (size_t i = 0; i < count; i++)
		if (strcmp(lines->queue_devices[i], device) == 0)
			return i;
	survey->queues = memory_resize(survey->queues, (count + 1) * sizeof(*survey->queues));
	survey->queues[count] = (struct hang_queue){0};
	lines->queue_devices = memory_resize(lines->queue_devices, (count + 1) * DISK_NUMBER_SIZE);
	memcpy(lines->queue_devices[count], device, DISK_NUMBER_SIZE);
	return survey->queue_count++;
}

static void take_queue(struct hang_lines *lines, const struct hang_mirror *mirror, const char *line)
{
	struct hang_survey *survey = &lines->survey;
	char device[DISK_NUMBER_SIZE] = "";
	struct hang_use use;

	if (sscanf(line, HANG_LINE_QUEUE " %23s", device) != 1 || mirror->disk_count == 0)
		return;
	use = (struct hang_use){survey->mirror_count - 1, mirror->disk_count - 1,
				need_queue(lines, device)};
	survey->uses = memory_resize(survey->uses, (survey->use_count + 1) * sizeof(use));
	survey->uses[survey->use_count++] = use;
}

/* A disk that its mirror does not use at present is open only for clogd's own probes. */
static void take_user(struct hang_survey *survey, const struct hang_watch_settings *settings,
		      const char *line)
{
	char device[DISK_NUMBER_SIZE];

	if (sscanf(line, HANG_LINE_USER " %23s", device) == 1 && survey->use_count &&
	    settings->place_of(settings->context, NULL, device) == HANG_PLACE_UNKNOWN)
		survey->queues[survey->uses[survey->use_count - 1].queue].has_other_user = true;
}

void hang_lines_parse(char *text, const struct hang_watch_settings *settings,
		      struct hang_lines *lines)
{
	struct hang_survey *survey = &lines->survey;

	*lines = (struct hang_lines){0};
	while (text) {
		const char *line = strsep(&text, "\n");

		lines->wants_another = lines->wants_another || strcmp(line, HANG_LINE_AGAIN) == 0;
		take_mirror(survey, line);
		if (survey->mirror_count == 0)
			continue;
		take_disk(&survey->mirrors[survey->mirror_count - 1], settings, line);
		take_queue(lines, &survey->mirrors[survey->mirror_count - 1], line);
		take_user(survey, settings, line);
	}
}

void hang_lines_free(struct hang_lines *lines)
{
	free(lines->survey.mirrors);
	free(lines->survey.queues);
	free(lines->survey.uses);
	free(lines->queue_devices);
}
