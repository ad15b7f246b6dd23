/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/legs/repair_io.h"

#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster/state/log/repair.h"
#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/probe/legs_probe.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/paths.h"

#define SECTOR_BYTES   512
#define UNIT_BYTES_MAX 4096
#define REPAIR_LOCK    PROCESS_RUN_DIR "/%s.repair"

struct open_legs {
	int descriptors[MIRROR_LEGS_MAX];
	uint64_t offsets[MIRROR_LEGS_MAX]; /* of the mirror's data, in sectors */
	uint64_t length_sectors;
};

static _Alignas(UNIT_BYTES_MAX) uint8_t buffer[REPAIR_PIECE_SECTORS * SECTOR_BYTES];

static off_t position(const struct open_legs *legs, uint8_t leg, struct sector_range range)
{
	return (off_t)((legs->offsets[leg] + range.first) * SECTOR_BYTES);
}

static bool read_leg(void *context, uint8_t leg, struct sector_range range)
{
	const struct open_legs *legs = context;
	size_t bytes = range.count * SECTOR_BYTES;

	return pread(legs->descriptors[leg], buffer, bytes, position(legs, leg, range)) ==
	       (ssize_t)bytes;
}

static bool write_leg(void *context, uint8_t leg, struct sector_range range)
{
	const struct open_legs *legs = context;
	size_t bytes = range.count * SECTOR_BYTES;

	return pwrite(legs->descriptors[leg], buffer, bytes, position(legs, leg, range)) ==
	       (ssize_t)bytes;
}

static bool leg_answers(void *context, uint8_t leg)
{
	const struct open_legs *legs = context;

	return legs_probe_can_read(legs->descriptors[leg], legs->offsets[leg],
				   legs->length_sectors);
}

/* To write a part of a physical sector, a disk has to read the rest of it. */
static uint32_t unit_sectors_of(int descriptor)
{
	unsigned int bytes = UNIT_BYTES_MAX;

	(void)ioctl(descriptor, BLKPBSZGET, &bytes);
	return (bytes < UNIT_BYTES_MAX ? bytes : UNIT_BYTES_MAX) / SECTOR_BYTES;
}

/* They stay open until the process ends. */
static int open_legs(const struct mirror_line *line, bool may_write, struct repair_legs *legs)
{
	struct open_legs *open = legs->context;

	for (; legs->count < line->leg_count; legs->count++) {
		const struct mirror_leg *leg = &line->legs[legs->count];
		int descriptor;
		uint32_t unit_sectors;

		descriptor = device_node_open_number(leg->device,
						     (may_write ? O_RDWR : O_RDONLY) | O_DIRECT);
		if (descriptor < 0)
			return descriptor;
		open->descriptors[legs->count] = descriptor;
		open->offsets[legs->count] = strtoull(leg->offset, NULL, 10);
		unit_sectors = unit_sectors_of(descriptor);
		if (unit_sectors > legs->unit_sectors)
			legs->unit_sectors = unit_sectors;
	}
	return 0;
}

/* Waits for the helper of an earlier daemon. Returns a descriptor. */
static int lock_repairs(const char *name)
{
	char path[sizeof(REPAIR_LOCK) + DEVICE_NAME_SIZE];
	int descriptor;
	int error;

	(void)snprintf(path, sizeof(path), REPAIR_LOCK, name);
	descriptor = open(path, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (descriptor >= 0 && flock(descriptor, LOCK_EX) == 0)
		return descriptor;
	error = -errno;
	if (descriptor >= 0)
		close(descriptor);
	return error;
}

/* With the lock held. `name`: the device with the mirror target. */
static int repair(const char *name, struct repair_task *task)
{
	struct open_legs open;
	struct repair_legs legs = {.context = &open,
				   .unit_sectors = 1,
				   .read = read_leg,
				   .write = write_leg,
				   .answers = leg_answers};
	struct repair_result result;
	struct dm_table table;
	struct mirror_line line;
	int error = dm_table_read(name, false, &table);

	if (!error)
		error = mirror_line_parse(table.parameters, &line);
	if (error)
		return error;
	if (line.devices_id != task->devices_id || task->complete > line.leg_count ||
	    task->region.first >= table.length_sectors)
		return -ESTALE;
	open.length_sectors = table.length_sectors;
	if (task->region.count > table.length_sectors - task->region.first)
		task->region.count = table.length_sectors - task->region.first;
	error = open_legs(&line, task->may_write, &legs);
	if (!error) {
		/* The mirror's writes wait for this process. */
		(void)mlockall(MCL_CURRENT);
		result = repair_region(task, &legs);
		helper_answer(&result, sizeof(result));
	}
	for (size_t i = 0; i < legs.count; i++)
		close(open.descriptors[i]);
	return error;
}

int repair_io_run(const struct helper_request *request)
{
	struct repair_task task = request->repair;
	struct legs_names names;
	bool is_split = false;
	int error = find_mirror_names(request->uuid, &names, &is_split);
	int lock = error ? error : lock_repairs(names.user);

	if (lock < 0)
		return lock;
	error = repair(is_split ? names.write : names.user, &task);
	close(lock);
	return error;
}
