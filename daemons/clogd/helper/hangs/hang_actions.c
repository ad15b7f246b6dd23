/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/hangs/hang_actions.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/hangs/survey.h"
#include "common/memory.h"
#include "common/uuidmap.h"
#include "daemons/clogd/devices/hang_watch.h"
#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/devices/io_stalls.h"
#include "daemons/clogd/helper/probe/hang_probe.h"
#include "daemons/clogd/helper/probe/multipath.h"
#include "daemons/clogd/helper/stack/device_actions.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/disks/probe_limit.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/split_mirror.h"

/* What is known of a block device. Many mirrors may share it, so nothing is asked twice. */
struct device {
	char number[DISK_NUMBER_SIZE];
	bool is_stalled;
	bool is_disk; /* of a live table */
	bool is_asked, holds_io;
	bool is_held; /* a disk, and a multipath device below it holds its I/O */
	bool has_users_listed;
	struct hang_probe *probe; /* NULL: it is not probed */
};

struct mirror {
	const struct device_entry *entry;
	struct device *device;
	uint32_t table_id;
	struct device *disks[MIRROR_LEGS_MAX + 1]; /* the legs, and then the log device */
	size_t leg_count, disk_count;
	bool is_suspect;
};

struct survey {
	struct uuidmap devices; /* by their numbers */
	struct mirror *mirrors;
	size_t mirror_count;
	struct hang_probe *probes;
	size_t probe_count;
};

static struct device *need_device(struct survey *survey, const char *number)
{
	struct device *device = uuidmap_find(&survey->devices, number);

	if (!device) {
		device = memory_new(1, sizeof(*device));
		(void)snprintf(device->number, sizeof(device->number), "%s", number);
		uuidmap_add(&survey->devices, device->number, device);
	}
	return device;
}

static bool holds_io(struct device *device)
{
	if (!device->is_asked)
		device->holds_io = multipath_holds_io(device->number);
	device->is_asked = true;
	return device->holds_io;
}

/* --- what lies below a disk --- */

struct descent {
	struct survey *survey;
	enum hang_cause cause; /* the highest so far: I/O waits in the upper layers first */
};

static enum hang_cause cause_in_driver(const char *number)
{
	static const struct {
		const char *part; /* of the device's path in sysfs */
		enum hang_cause cause;
	} kinds[] = {
		{"/session", HANG_IN_ISCSI},
		{"/rport-", HANG_IN_FIBRE_CHANNEL},
		{"/nvme", HANG_IN_NVME},
		{"/target", HANG_IN_SCSI},
	};
	char link[sizeof(LEG_DISK_SYSFS) + DISK_NUMBER_SIZE];
	char path[PATH_MAX];

	(void)snprintf(link, sizeof(link), LEG_DISK_SYSFS "/%s", number);
	if (!realpath(link, path))
		return HANG_IN_DRIVER;
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (strstr(path, kinds[i].part))
			return kinds[i].cause;
	return HANG_IN_DRIVER;
}

static bool note_cause(void *context, const char *number)
{
	struct descent *descent = context;
	enum hang_cause cause = cause_in_driver(number);

	if (block_tree_is_suspended(number))
		cause = HANG_IN_SUSPENDED;
	if (holds_io(need_device(descent->survey, number)))
		cause = HANG_IN_MULTIPATH;
	if (cause > descent->cause)
		descent->cause = cause;
	return cause != HANG_IN_MULTIPATH;
}

/* Where the disk's I/O waits, if it does. */
static enum hang_cause find_cause(struct survey *survey, const struct device *disk)
{
	struct descent descent = {survey, HANG_IN_DRIVER};

	block_tree_down(disk->number, &descent, note_cause);
	return descent.cause;
}

/* --- the mirrors --- */

static void add_disk(struct survey *survey, struct mirror *mirror, const char *number)
{
	struct device *disk = need_device(survey, number);

	if (!disk->is_disk)
		disk->is_held = find_cause(survey, disk) == HANG_IN_MULTIPATH;
	disk->is_disk = true;
	mirror->disks[mirror->disk_count++] = disk;
	/* Only clogd can give up a disk for which no application waits, and only in the mirrors that it handles. */
	if (disk->is_held || disk->is_stalled || (mirror->table_id && probe_limit_is_stuck(number)))
		mirror->is_suspect = true;
}

/* A mirror that cannot be read is left out, and so counts as a foreign user of its disks. */
static void add_mirror(struct survey *survey, const struct device_entry *entry)
{
	struct mirror *mirror = &survey->mirrors[survey->mirror_count];
	char number[DISK_NUMBER_SIZE];
	struct dm_table table;
	struct mirror_line line;

	if (dm_table_read(entry->name, false, &table) || mirror_line_parse(table.parameters, &line))
		return;
	survey->mirror_count++;
	(void)snprintf(number, sizeof(number), "%u:%u", entry->major_number, entry->minor_number);
	*mirror = (struct mirror){.entry = entry,
				  .device = need_device(survey, number),
				  .table_id = line.devices_id,
				  .leg_count = line.leg_count};
	mirror->is_suspect = mirror->device->is_stalled;
	for (size_t i = 0; i < line.leg_count; i++)
		add_disk(survey, mirror, line.legs[i].device);
	/* A table has the administrator's word for the log device, which may be a path. */
	if (mirror_line_log_device(&line) &&
	    disk_scan_resolve(mirror_line_log_device(&line), number))
		add_disk(survey, mirror, number);
}

static void add_probe(struct survey *survey, struct device *device, const char *mirror_name)
{
	if (device->probe)
		return;
	device->probe = &survey->probes[survey->probe_count++];
	device->probe->device = device->number;
	(void)snprintf(device->probe->mirror, sizeof(device->probe->mirror), "%s", mirror_name);
}

/*
 * A read from a multipath device without paths would tell nothing new, and leave a process behind. What matters
 * then is whether the other legs have had errors.
 */
static void plan_probes(struct survey *survey, const struct mirror *mirror)
{
	for (size_t i = 0; i < mirror->disk_count; i++)
		if (mirror->disks[i]->is_held)
			add_probe(survey, mirror->device, mirror->entry->name);
		else
			add_probe(survey, mirror->disks[i], "");
}

/* --- the answer --- */

/* A disk may also answer reads while its writes hang. */
static enum hang_answer answer_of(const struct device *disk)
{
	if (disk->is_held || !disk->probe->result.has_ended || disk->is_stalled)
		return HANG_DISK_HANGS;
	return disk->probe->result.works ? HANG_DISK_ANSWERS : HANG_DISK_FAILS;
}

/* The survey begins when a stall has lasted for a while, and then waits for its probes. */
static uint32_t find_waited_ms(const struct mirror *mirror, const struct device *disk)
{
	if (disk->is_held)
		return mirror->device->is_stalled ? HANG_PROBE_MS : 0;
	return (disk->is_stalled ? IO_STALLS_INTERVALS * HANG_WATCH_TICK_MS : 0) +
	       (disk->probe->result.has_ended ? 0 : HANG_PROBE_MS);
}

static void tell(struct helper_hang hang, const char *device)
{
	(void)snprintf(hang.device, sizeof(hang.device), "%s", device);
	helper_answer(&hang, sizeof(hang));
}

/* A device with another one above it is claimed by that, so only the topmost ones can be mounted. */
static bool tell_user(void *context, const char *number)
{
	char name[DEVICE_NAME_SIZE];
	struct dm_state state;

	if (need_device(context, number)->is_disk)
		return false;
	if (!block_tree_has_holder(number) &&
	    (!block_tree_read(number, "dm/name", name, sizeof(name)) ||
	     dm_table_state(name, &state) < 0 || state.open_count > 0))
		tell((struct helper_hang){.kind = HELPER_HANG_USER}, number);
	return true;
}

static bool tell_queue(void *context, const char *number)
{
	struct device *device = need_device(context, number);

	if (!holds_io(device))
		return true;
	tell((struct helper_hang){.kind = HELPER_HANG_QUEUE}, number);
	if (!device->has_users_listed)
		block_tree_up(number, context, tell_user);
	device->has_users_listed = true;
	return false;
}

static void tell_mirror(struct survey *survey, const struct mirror *mirror)
{
	const struct hang_probe *status = mirror->device->probe;
	struct helper_hang hang = {.kind = HELPER_HANG_MIRROR};
	struct legs_names names;
	bool is_split = false;
	bool hangs = false;

	for (size_t i = 0; i < mirror->disk_count; i++)
		hangs = hangs || answer_of(mirror->disks[i]) == HANG_DISK_HANGS;
	if (!hangs)
		return;
	(void)split_names_find(mirror->entry->name, &names, &is_split);
	ulog_uuid_copy(hang.mirror.uuid, mirror->entry->uuid);
	hang.mirror.table_id = mirror->table_id;
	hang.mirror.reads_one_leg = is_split && split_mirror_reads(&names, NULL).legs < 2;
	hang.mirror.is_suspended = block_tree_is_suspended(mirror->device->number);
	hang.mirror.is_stalled = mirror->device->is_stalled;
	tell(hang, "");
	hang.kind = HELPER_HANG_DISK;
	for (size_t i = 0; i < mirror->disk_count; i++) {
		const struct device *disk = mirror->disks[i];

		hang.disk = (struct hang_disk){
			.place = i < mirror->leg_count ? HANG_PLACE_UNKNOWN : LEGS_LOG_PLACE,
			.answer = answer_of(disk),
			.cause = find_cause(survey, disk),
			.waited_ms = find_waited_ms(mirror, disk),
			.had_errors = status && status->result.legs_with_errors & (1U << i),
		};
		tell(hang, disk->number);
		block_tree_down(disk->number, survey, tell_queue);
	}
}

int hang_actions_survey(const struct helper_request *request)
{
	struct device_list list = {0};
	struct survey survey = {0};
	int restore_error = multipath_restore();
	int error = device_dm_scan(&list);

	for (const char *const *stalled = request->names; *stalled; stalled++)
		need_device(&survey, *stalled)->is_stalled = true;
	survey.mirrors = memory_new(list.count + 1, sizeof(*survey.mirrors));
	for (size_t i = 0; i < list.count; i++)
		add_mirror(&survey, &list.entries[i]);
	survey.probes = memory_new(survey.devices.count, sizeof(*survey.probes));
	for (size_t i = 0; i < survey.mirror_count; i++)
		if (survey.mirrors[i].is_suspect)
			plan_probes(&survey, &survey.mirrors[i]);
	if (!error)
		error = hang_probe_all(survey.probes, survey.probe_count);
	for (size_t i = 0; !error && i < survey.mirror_count; i++)
		if (survey.mirrors[i].is_suspect)
			tell_mirror(&survey, &survey.mirrors[i]);
	if (restore_error)
		tell((struct helper_hang){.kind = HELPER_HANG_AGAIN}, "");
	free(survey.probes);
	free(survey.mirrors);
	uuidmap_clear(&survey.devices, free);
	device_list_free(&list);
	return error;
}

int hang_actions_release(const struct helper_request *request)
{
	size_t count = 0;

	while (request->names[count])
		count++;
	device_actions_protect();
	return multipath_release(request->names, count);
}
