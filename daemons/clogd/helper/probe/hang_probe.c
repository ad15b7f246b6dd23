/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/probe/hang_probe.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/disk_work.h"
#include "daemons/shared/dm/device_dm.h"
#include "daemons/shared/dm/dm_table.h"

#define BLOCK_BYTES 4096

static bool can_be_read(const char *device)
{
	int descriptor = device_node_open_number(device, O_RDONLY | O_DIRECT);

	return descriptor >= 0 &&
	       pread(descriptor, disk_work_memory(BLOCK_BYTES), BLOCK_BYTES, 0) > 0;
}

static uint16_t read_errors(const char *mirror)
{
	char letters[MIRROR_LETTERS_SIZE];
	struct dm_table status;
	uint16_t errors = 0;
	int error = dm_table_status(mirror, &status);

	device_dm_finish();
	if (error || !mirror_line_letters(status.parameters, letters))
		return 0;
	for (size_t i = 0; i < MIRROR_LEGS_MAX && letters[i]; i++)
		if (letters[i] != 'A' && letters[i] != 'r')
			errors |= (uint16_t)(1U << i);
	return errors;
}

static int run(const char *device, const void *request, void *result)
{
	const char *mirror = request;
	struct hang_result *found = result;

	found->has_ended = true;
	if (*mirror)
		found->legs_with_errors = read_errors(mirror);
	else
		found->works = can_be_read(device);
	return 0;
}

int hang_probe_all(struct hang_probe *probes, size_t count)
{
	const struct disk_work work = {run, sizeof(probes->mirror), sizeof(probes->result),
				       HANG_PROBE_MS};
	struct disk_task *tasks = memory_new(count + 1, sizeof(*tasks));
	int error = 0;

	for (size_t i = 0; i < count; i++)
		tasks[i] = (struct disk_task){.disk = probes[i].device,
					      .request = probes[i].mirror,
					      .result = &probes[i].result};
	disk_work_run(&work, tasks, count);
	for (size_t i = 0; i < count && !error; i++)
		error = tasks[i].error == -ETIMEDOUT ? 0 : tasks[i].error;
	free(tasks);
	return error;
}
