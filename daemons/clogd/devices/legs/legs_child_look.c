/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What fails of a mirror: each leg and the log device is tried, and the kernel is asked for its errors. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "daemons/clogd/devices/legs/leg_errors.h"
#include "daemons/clogd/devices/legs/legs_child_internal.h"
#include "daemons/clogd/devices/legs/legs_kept.h"
#include "daemons/clogd/devices/legs/legs_probe.h"

static bool is_same_leg(const struct mirror_leg *one, const struct mirror_leg *other)
{
	return strcmp(one->device, other->device) == 0 && strcmp(one->offset, other->offset) == 0;
}

/* Where a leg of the live table stands in the administrator's; -1: it is a device of ours. */
static int place_of(const struct legs_mirror *mirror, const struct mirror_leg *leg)
{
	for (size_t i = 0; i < mirror->configured.leg_count; i++)
		if (is_same_leg(&mirror->configured.legs[i], leg))
			return (int)i;
	return -1;
}

static bool read_letters(const char *name, char letters[MIRROR_LETTERS_SIZE])
{
	struct dm_table status;

	return dm_table_status(name, &status) == 0 &&
	       mirror_line_letters(status.parameters, letters);
}

static uint16_t read_errors(const struct legs_request *request, const struct legs_mirror *mirror)
{
	/* Until the first copy is done nobody has said which. */
	size_t complete = request->has_layout ? request->layout.complete : 1;
	uint16_t errors = 0;
	char letters[MIRROR_LETTERS_SIZE];

	if (!read_letters(mirror->name, letters))
		return 0;
	for (size_t i = 0; i < mirror->live.leg_count && letters[i]; i++) {
		int place = place_of(mirror, &mirror->live.legs[i]);

		if (place >= 0 && leg_errors_count(letters, i, complete))
			errors |= (uint16_t)(1U << place);
	}
	return errors;
}

static uint16_t find_used(const struct legs_mirror *mirror)
{
	uint16_t used = 0;

	for (size_t i = 0; i < mirror->live.leg_count; i++) {
		int place = place_of(mirror, &mirror->live.legs[i]);

		if (place >= 0)
			used |= (uint16_t)(1U << place);
	}
	return used;
}

/* The kernel may have given the number of a leg that is gone to one of the mirror's own devices. */
static bool is_own_device(const struct legs_mirror *mirror, const char *device)
{
	const char *names[] = {mirror->names.user, mirror->names.read, mirror->names.write};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct dm_state state;

		if (dm_table_state(names[i], &state) == 0 && state.exists &&
		    strcmp(state.number, device) == 0)
			return true;
	}
	return false;
}

/* A kernel that lost its log device still says where it is, by number or by path. */
static bool find_log_device(const struct legs_mirror *mirror, char number[24])
{
	const char *device = mirror_line_log_device(&mirror->configured);
	struct stat status;

	if (!device || (*device == '/' && stat(device, &status) < 0))
		return false;
	if (*device == '/')
		(void)snprintf(number, 24, "%u:%u", major(status.st_rdev), minor(status.st_rdev));
	else
		(void)snprintf(number, 24, "%s", device);
	return true;
}

#define LOG_PROBE_SECTORS 16

int legs_child_look(const struct legs_request *request)
{
	struct legs_mirror mirror;
	struct legs_probe probes[MIRROR_LEGS_MAX + 1];
	struct legs_disks disks;
	char log[24];
	size_t count;
	uint16_t used;
	uint16_t failing;
	uint16_t replaced;
	uint16_t others;
	int error = legs_child_find(request, &mirror);

	if (error || legs_child_remove_abandoned(mirror.name))
		return error;
	count = mirror.configured.leg_count;
	used = find_used(&mirror);
	legs_disks_find(request->uuid, &mirror, used, request->held, &disks);
	for (size_t i = 0; i < count; i++) {
		bool stranger = disks.strangers & (1U << i);

		probes[i] = (struct legs_probe){
			.device = mirror.configured.legs[i].device,
			.offset_sectors = strtoull(mirror.configured.legs[i].offset, NULL, 10),
			.length_sectors = mirror.table.length_sectors,
			.writes = !(used & (1U << i)),
			.leg_in_use = stranger ? mirror.live.legs[0].device : NULL,
			.leg_offset_sectors = strtoull(mirror.live.legs[0].offset, NULL, 10),
			.is_held = request->held & (1U << i),
		};
		if (stranger && is_own_device(&mirror, probes[i].device))
			probes[i].device = "";
	}
	probes[count] =
		(struct legs_probe){.device = log,
				    .length_sectors = LOG_PROBE_SECTORS,
				    .writes = request->layout.log_in_memory,
				    .log_of = request->layout.log_in_memory ? request->uuid : NULL,
				    .devices_id = mirror.configured.devices_id};
	failing = legs_probe_all(probes, count + find_log_device(&mirror, log),
				 request->node_directory, &others);
	replaced = legs_disks_take(request->uuid, &disks, failing);
	if (failing >> count)
		failing = (uint16_t)((failing & ((1U << count) - 1)) | 1U << LEGS_LOG_PLACE);
	if (others >> count)
		replaced |= 1U << LEGS_LOG_PLACE;
	printf("%" PRIu32 " %zu %zu %u %u %d %u\n", mirror.live.devices_id, count,
	       mirror.configured.spare_count, failing, read_errors(request, &mirror),
	       legs_kept_is_changing(request->uuid) || legs_child_is_to_be_joined(request, &mirror),
	       replaced);
	return fflush(stdout) ? -EIO : 0;
}

/*
 * Any letter but A: after an error that has passed, too, the kernel may hold writes. And what an earlier daemon has
 * suspended for other legs.
 */
int legs_child_errors(void)
{
	struct device_list list = {0};
	int error = device_dm_scan(&list);

	for (size_t i = 0; i < list.count; i++) {
		char letters[MIRROR_LETTERS_SIZE];

		if (!legs_child_remove_abandoned(list.entries[i].name) &&
		    (legs_kept_is_changing(list.entries[i].uuid) ||
		     (read_letters(list.entries[i].name, letters) &&
		      letters[strspn(letters, "A")])))
			printf("%s\n", list.entries[i].uuid);
	}
	device_list_free(&list);
	return fflush(stdout) ? -EIO : error;
}
