/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/hang_findings.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

static struct hang_mirror *add_mirror(struct hang_survey *survey, const struct hang_mirror *mirror)
{
	survey->mirrors =
		memory_resize(survey->mirrors, (survey->mirror_count + 1) * sizeof(*mirror));
	survey->mirrors[survey->mirror_count] = *mirror;
	return &survey->mirrors[survey->mirror_count++];
}

static size_t need_queue(struct hang_findings *found, const char device[DISK_NUMBER_SIZE])
{
	struct hang_survey *survey = &found->survey;
	size_t count = survey->queue_count;

	for (size_t i = 0; i < count; i++)
		if (strcmp(found->queue_devices[i], device) == 0)
			return i;
	survey->queues = memory_resize(survey->queues, (count + 1) * sizeof(*survey->queues));
	survey->queues[count] = (struct hang_queue){0};
	found->queue_devices = memory_resize(found->queue_devices, (count + 1) * DISK_NUMBER_SIZE);
	memcpy(found->queue_devices[count], device, DISK_NUMBER_SIZE);
	return survey->queue_count++;
}

static void add_queue(struct hang_findings *found, const struct hang_mirror *mirror,
		      const char *device)
{
	struct hang_survey *survey = &found->survey;
	struct hang_use use = {survey->mirror_count - 1, mirror->disk_count - 1,
			       need_queue(found, device)};

	survey->uses = memory_resize(survey->uses, (survey->use_count + 1) * sizeof(use));
	survey->uses[survey->use_count++] = use;
}

void hang_findings_read(const struct bytes_buffer *answer, void *context,
			uint8_t (*place_of)(void *context, const char *uuid, const char *device),
			struct hang_findings *found)
{
	const struct helper_hang *hangs = (const void *)answer->data;
	struct hang_survey *survey = &found->survey;
	struct hang_mirror *mirror = NULL;

	*found = (struct hang_findings){0};
	for (size_t i = 0; i < answer->size / sizeof(*hangs); i++) {
		struct helper_hang hang = hangs[i];
		bool is_log = hang.disk.place == LEGS_LOG_PLACE;

		found->wants_another |= hang.kind == HELPER_HANG_AGAIN;
		if (hang.kind == HELPER_HANG_MIRROR)
			mirror = add_mirror(survey, &hang.mirror);
		if (!mirror)
			continue;
		if (hang.kind == HELPER_HANG_DISK &&
		    mirror->disk_count < LEGS_MAX + (size_t)is_log) {
			if (!is_log)
				hang.disk.place = place_of(context, mirror->uuid, hang.device);
			mirror->disks[mirror->disk_count++] = hang.disk;
		}
		if (hang.kind == HELPER_HANG_QUEUE && mirror->disk_count)
			add_queue(found, mirror, hang.device);
		/* A disk that its mirror does not use at present is open only for clogd's own probes. */
		if (hang.kind == HELPER_HANG_USER && survey->use_count &&
		    place_of(context, NULL, hang.device) == HANG_PLACE_UNKNOWN)
			survey->queues[survey->uses[survey->use_count - 1].queue].has_other_user =
				true;
	}
}

void hang_findings_free(struct hang_findings *found)
{
	free(found->survey.mirrors);
	free(found->survey.queues);
	free(found->survey.uses);
	free(found->queue_devices);
}
