/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/tables/table_survey.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/record/mirror_record.h"
#include "common/disklog.h"
#include "common/printable.h"
#include "daemons/shared/client/client.h"
#include "daemons/shared/dm/legs_plan.h"
#include "daemons/shared/files/legs_file.h"

#define TIMEOUT_MS 3000 /* for the disks, and again for the daemon */

struct search {
	const struct table_request *request;
	struct table_survey *survey;
	bool has_record; /* this node has used the mirror with this number */
};

static const struct table_disk *log_disk(const struct search *search)
{
	return search->request->log.path ? &search->survey->disks[search->survey->count - 1] : NULL;
}

/* A table without a number matches any. */
static bool is_our_number(const struct search *search, uint64_t devices_id)
{
	return !logargs_devices_differ((uint32_t)devices_id, search->request->devices_id);
}

/* --- what clogd has saved --- */

/* False: it is damaged, or about other devices. */
static bool take_legs(struct search *search, const void *bytes, size_t size)
{
	struct legs_entry entry;

	if (!legs_entry_load(bytes, size, &entry) || !is_our_number(search, entry.configured_id))
		return false;
	if (!legs_is_as_configured(&entry))
		search->survey->legs_changed = true;
	if (legs_log_lacks_marks(&entry))
		search->survey->log_in_memory = true;
	return true;
}

static void take_legs_record(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct search *search = context;

	if (strcmp(uuid, search->request->uuid) == 0 && take_legs(search, bytes, size))
		search->has_record = true;
}

/* It begins with the device-set number. */
static void take_devices_record(void *context, const char *uuid, const void *bytes, size_t size)
{
	struct search *search = context;
	struct bytes_reader reader;

	bytes_reader_init(&reader, bytes, size);
	if (strcmp(uuid, search->request->uuid) == 0 &&
	    is_our_number(search, bytes_get_u32(&reader)))
		search->has_record = true;
}

/* After clogd has changed the legs, the header has a number that clogd chose, and the note has the administrator's. */
static bool log_knows_mirror(struct search *search, const uint8_t *sector)
{
	struct disklog_header header;
	size_t size;
	const uint8_t *note = disklog_note_decode(sector, &size);

	disklog_header_decode(sector, &header);
	if (disklog_header_kind(&header) != DISKLOG_VALID ||
	    (header.owner && header.owner != disklog_owner(search->request->uuid)))
		return false;
	return (note && take_legs(search, note, size)) || is_our_number(search, header.devices_id);
}

/* A record outlives its mirror. So a log device that is in use and can be read has the last word. */
static bool was_used(struct search *search)
{
	const struct table_disk *log = log_disk(search);

	legs_file_load(SAVED_LEGS, search, take_legs_record);
	legs_file_load(SAVED_DEVICES, search, take_devices_record);
	if (!log || log->probe.error)
		return search->has_record;
	return log_knows_mirror(search, log->probe.first_sector) || search->survey->log_in_memory ||
	       (search->survey->legs_changed && search->request->first_leg);
}

/* --- what runs --- */

static const struct log_status *find_log(const struct status *status, const char *uuid)
{
	char printable[ULOG_UUID_SIZE * PRINTABLE_GROWTH];

	printable_copy(printable, sizeof(printable), uuid);
	for (size_t i = 0; i < status->log_count; i++)
		if (strcmp(status->logs[i].uuid, printable) == 0)
			return &status->logs[i];
	return NULL;
}

static void take_status(const struct search *search, const struct log_status *log)
{
	struct table_survey *survey = search->survey;

	if (!log->attached.count && !log->instances)
		return;
	if (log->regions)
		survey->used_bytes = (log->regions - 1) * log->region_bytes + 1;
	if (!is_our_number(search, log->devices_id))
		return;
	survey->is_in_use = true;
	survey->is_live = log->instances && strcmp(log->state, "active") == 0;
	survey->log_in_memory |= log->log_in_memory;
	for (size_t i = 0; i < log->leg_count; i++)
		if ((strcmp(log->legs[i].state, "in use") == 0) != (i < search->request->leg_count))
			survey->legs_changed = true;
}

static void find_log_user(const struct search *search, const struct status *status,
			  const struct log_status *own)
{
	const struct table_disk *log = log_disk(search);
	struct disklog_header header;

	if (!log)
		return;
	disklog_header_decode(log->probe.first_sector, &header);
	for (const struct log_status *other = status->logs;
	     other < status->logs + status->log_count; other++)
		if (other != own && other->attached.count &&
		    disklog_owner(other->uuid) == header.owner)
			(void)snprintf(search->survey->log_user, sizeof(search->survey->log_user),
				       "%s", other->title);
}

/* For want of the daemon's word: a device that holds two of the disks, or that clogd has put below a mirror. */
static const char *guess_name(const struct table_survey *survey)
{
	for (size_t i = 0; i < survey->count; i++)
		for (size_t j = 0; j < survey->disks[i].users.holder_count; j++) {
			const char *holder = survey->disks[i].users.holders[j];

			if (strstr(holder, LEGS_WRITE_SUFFIX))
				return holder;
			for (size_t other = 0; other < i; other++)
				if (disk_users_include(&survey->disks[other].users, holder))
					return holder;
		}
	return "";
}

static void mark_members(struct table_survey *survey, const char *name)
{
	struct legs_names names;
	bool is_split;
	bool has_names = legs_names_of(name, &names, &is_split) == 0;

	for (struct table_disk *disk = survey->disks; disk < survey->disks + survey->count; disk++)
		disk->in_mirror = disk_users_include(&disk->users, name) ||
				  (has_names && disk_users_include(&disk->users, names.write));
}

void table_survey_find_mirror(const struct table_request *request, const struct status *status,
			      struct table_survey *survey)
{
	struct search search = {.request = request, .survey = survey};
	const struct log_status *log = status ? find_log(status, request->uuid) : NULL;

	survey->exists = was_used(&search);
	if (log)
		take_status(&search, log);
	survey->exists |= survey->is_in_use;
	/* Only a mirror that clogd knows starts without a disk. */
	for (size_t i = 0; i < survey->count; i++)
		survey->exists |= survey->disks[i].device->is_placeholder;
	if (status)
		find_log_user(&search, status, log);
	if (log && *log->name)
		mark_members(survey, log->name);
	else if (!status || (log && log->instances))
		mark_members(survey, guess_name(survey));
}

/* --- the disks --- */

/* A spare may not exist, and the log may have no device. */
static void add_disk(struct table_survey *survey, enum table_role role,
		     const struct table_device *device)
{
	struct table_disk *disk = &survey->disks[survey->count];

	if (role != TABLE_LEG && !device->number)
		return;
	survey->count++;
	disk->role = role;
	disk->device = device;
	if (device->is_placeholder)
		return;
	disk_extent_find(LEG_DISK_SYSFS, device->number, &disk->extent);
	disk_users_find(LEG_DISK_SYSFS, "/proc/self/mountinfo", device->number, &disk->users);
}

static void probe_disks(struct table_survey *survey)
{
	const char *paths[TABLE_DISKS_MAX] = {0};
	struct disk_probe probes[TABLE_DISKS_MAX];
	const struct disk_probe *next = probes;
	size_t count = 0;

	for (size_t i = 0; i < survey->count; i++)
		if (!survey->disks[i].device->is_placeholder)
			paths[count++] = survey->disks[i].device->path;
	disk_probe_all(paths, count, TIMEOUT_MS, probes);
	for (struct table_disk *disk = survey->disks; disk < survey->disks + survey->count; disk++)
		disk->probe = disk->device->is_placeholder ? (struct disk_probe){.error = -ENXIO}
							   : *next++;
}

static bool ask_status(struct status *status)
{
	struct answer answer;
	int error = client_ask_at(CTL_SOCKET, TIMEOUT_MS, "status brief", &answer);

	if (error)
		return false;
	error = status_parse(answer.text, status);
	free(answer.text);
	return !error;
}

void table_survey_take(const struct table_request *request, struct table_survey *survey)
{
	struct status status;
	bool has_status;

	*survey = (struct table_survey){0};
	for (size_t i = 0; i < request->leg_count; i++)
		add_disk(survey, TABLE_LEG, &request->legs[i]);
	for (size_t i = 0; i < request->spare_count; i++)
		add_disk(survey, TABLE_SPARE, &request->spares[i]);
	add_disk(survey, TABLE_LOG, &request->log);
	probe_disks(survey);
	/* After the disks: another node may be starting the mirror, and whatever it has written by now is then accounted for. */
	has_status = ask_status(&status);
	table_survey_find_mirror(request, has_status ? &status : NULL, survey);
	if (has_status)
		status_free(&status);
	for (struct table_disk *disk = survey->disks; disk < survey->disks + survey->count; disk++)
		disk->is_claimed = !survey->exists && !disk->users.holder_count &&
				   disk_is_claimed(disk->device->path);
}
