/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/disk/logprobe.h"

#include "cluster/engine/disk/diskjob.h"
#include "cluster/engine/disk/logareas.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/node.h"

void logprobe_follow(struct engine *engine)
{
	struct locallog *log;

	for (size_t cursor = 0; (log = legs_next_quick_look(engine, &cursor));) {
		struct instance *table = log->active;
		struct disk_job job = {.kind = DISK_READ,
				       .handle = table->handle,
				       .length_bytes = table->block_bytes};

		if (table->is_probed)
			continue;
		table->is_probed = true;
		diskjob_start(engine, log, table, DISK_FOR_PROBE, &job);
	}
}

void logprobe_ended(struct engine *engine, const struct disk_finished *job)
{
	uint16_t working = 0;

	job->instance->is_probed = false;
	for (size_t i = 0; i < job->copy_count; i++) {
		const struct log_area *area = logareas_find(job->instance, job->copies[i].key);

		if (area)
			working |= legs_place_of(engine, job->log->uuid, area->leg);
	}
	if (job->instance == job->log->active)
		legs_quickly_seen(engine, job->log->uuid, working);
}
