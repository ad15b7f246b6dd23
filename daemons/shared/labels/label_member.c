/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/labels/label_member.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/disk_name.h"
#include "daemons/shared/dm/dm.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_scan.h"

#define NAME_DIGITS 8

bool label_mirror_is_labelled(const char *uuid)
{
	struct label_record record;

	return label_file_load(uuid, &record);
}

/* --- names --- */

/* The stand-in for the log device. */
static bool is_log(const char *id)
{
	return strchr(id, '/');
}

static bool make_name(const char *mirror, const char *id, char name[DEVICE_NAME_SIZE])
{
	return snprintf(name, DEVICE_NAME_SIZE, "%s-%s-%.*s", mirror, is_log(id) ? "log" : "disk",
			NAME_DIGITS, id + strlen(LABEL_ID_PREFIX)) < DEVICE_NAME_SIZE;
}

/* -ENXIO: there is no device with that identity. */
static int ask_device(const char *id, char name[DEVICE_NAME_SIZE], struct dm_info *info)
{
	char uuid[DISK_ID_DM_UUID_SIZE];
	struct dm_task *task;
	int error = -ENOMEM;

	if (!label_is_id(id))
		return -ENXIO;
	disk_id_to_dm_uuid(id, uuid);
	task = dm_task_create(DM_DEVICE_INFO);
	if (task && dm_task_set_uuid(task, uuid))
		error = dm_call_run(task);
	if (!error && !(dm_task_get_info(task, info) && info->exists))
		error = -ENXIO;
	if (!error)
		(void)snprintf(name, DEVICE_NAME_SIZE, "%s", dm_task_get_name(task));
	dm_call_free(task);
	return error;
}

static int find_device(const char *id, char name[DEVICE_NAME_SIZE])
{
	struct dm_info info;

	return ask_device(id, name, &info);
}

int label_member_find_devices(const struct disk_list *list, struct disk_devices *devices)
{
	*devices = (struct disk_devices){.list.shape = list->shape};
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		char name[DEVICE_NAME_SIZE];
		struct dm_info info;
		int error = ask_device(list->ids[place], name, &info);

		if (error && error != -ENXIO)
			return error;
		if (error || !info.live_table) {
			devices->list.absent |=
				mirror_shape_places(&list->shape) & PLACE_BIT(place);
			continue;
		}
		memcpy(devices->list.ids[place], list->ids[place], DISK_ID_SIZE);
		(void)snprintf(devices->numbers[place], DISK_NUMBER_SIZE, "%u:%u", info.major,
			       info.minor);
	}
	return 0;
}

/* --- devices --- */

static struct dm_table make_table(const char *id, const struct label_disk *disk)
{
	struct dm_table table = {.type = "linear"};
	const struct label_header *header = disk ? &disk->label.header : NULL;
	uint64_t offset;

	if (is_log(id) || !header || disk->sectors <= header->data_offset_bytes / 512)
		return (struct dm_table){.type = "error", .length_sectors = LEGS_NOTHING_SECTORS};
	offset = header->data_offset_bytes / 512;
	table.length_sectors = disk->sectors - offset;
	(void)snprintf(table.parameters, sizeof(table.parameters), "%s %" PRIu64, disk->number,
		       offset);
	return table;
}

/* Also finishes what an earlier attempt has begun. A table that stayed loaded would keep its disk from counting as free. */
static int load(const char *name, const char *id, const struct label_disk *disk,
		char device[DISK_NUMBER_SIZE])
{
	struct dm_table wanted = make_table(id, disk);
	struct dm_table live;
	struct dm_state state;
	int error = dm_table_state(name, &state);

	if (error)
		return error;
	memcpy(device, state.number, DISK_NUMBER_SIZE);
	if (!state.suspended && !state.has_loaded && dm_table_read(name, false, &live) == 0 &&
	    live.length_sectors == wanted.length_sectors &&
	    strcmp(live.parameters, wanted.parameters) == 0)
		return 0;
	error = dm_table_load(name, &wanted);
	return error ? error : dm_table_resume(name, true);
}

int label_member_map(const char *name, const char *id, const struct label_disk *disk,
		     char device[DISK_NUMBER_SIZE])
{
	char uuid[DISK_ID_DM_UUID_SIZE];
	char own_name[DEVICE_NAME_SIZE];
	int error = find_device(id, own_name);

	if (error == -ENXIO) {
		if (!label_is_id(id) || !make_name(name, id, own_name))
			return -EINVAL;
		disk_id_to_dm_uuid(id, uuid);
		error = dm_call_create_internal_as(dm_call_by_name(DM_DEVICE_CREATE, own_name),
						   uuid);
	}
	return error ? error : load(own_name, id, disk, device);
}

int label_member_remap(const char *id, const struct label_disk *disk)
{
	char device[DISK_NUMBER_SIZE];
	char name[DEVICE_NAME_SIZE];
	int error = find_device(id, name);

	if (error)
		return error == -ENXIO ? 0 : error;
	return load(name, id, disk, device);
}

int label_member_extent(const char *id, char disk[DISK_NUMBER_SIZE], uint64_t *offset_sectors)
{
	char name[DEVICE_NAME_SIZE];
	struct dm_table table;
	int error = find_device(id, name);

	*disk = '\0';
	if (error)
		return error;
	if (dm_table_read(name, false, &table) ||
	    sscanf(table.parameters, "%23s %" SCNu64, disk, offset_sectors) != 2)
		return -ENXIO;
	return 0;
}

int label_member_disk(const char *id, char disk[DISK_NUMBER_SIZE])
{
	uint64_t offset_sectors;

	return label_member_extent(id, disk, &offset_sectors);
}

/* `number` NULL: the disk below the device. */
static int read_member(const char *id, const char *number, struct label_disk *disk)
{
	int error = number ? 0 : label_member_disk(id, disk->number);

	if (error)
		return error;
	if (number)
		(void)snprintf(disk->number, sizeof(disk->number), "%s", number);
	label_disk_read(disk, 1, LABEL_DISK_PATIENT_MS);
	if (disk->error)
		return disk->error;
	return label_disk_is(disk, id) ? 0 : -ESTALE;
}

int label_member_attach(const char *uuid, const char *id, const char *disk,
			char device[DISK_NUMBER_SIZE])
{
	struct label_record record;
	struct label_disk member;
	int error;

	if (is_log(id))
		return label_file_load(uuid, &record)
			       ? label_member_map(record.name, id, NULL, device)
			       : -ENODATA;
	error = read_member(id, disk, &member);
	if (!error && strcmp(member.label.header.uuid, uuid) != 0)
		error = -ESTALE;
	return error ? error : label_member_map(member.label.header.name, id, &member, device);
}

int label_member_detach(const char *id)
{
	char name[DEVICE_NAME_SIZE];
	int error = find_device(id, name);

	if (!error)
		error = dm_table_remove(name);
	return error == -ENXIO ? 0 : error;
}

/* The name must be the one that the device's own identity gives, or it may be somebody else's. -ENXIO: it is no such device. */
static int check_member(const char *mirror, const char *device)
{
	struct dm_task *task;
	char name[DEVICE_NAME_SIZE];
	char id[DISK_ID_SIZE] = "";
	int error;

	if (strncmp(device, mirror, strlen(mirror)) != 0 || device[strlen(mirror)] != '-')
		return -ENXIO;
	task = dm_call_by_name(DM_DEVICE_INFO, device);
	error = dm_call_run(task);
	if (!error)
		disk_id_make(DISK_ID_DM_UUID, dm_task_get_uuid(task), 0, id);
	dm_call_free(task);
	/* -EIO is not from the kernel: libdevmapper rejects a device whose name or UUID it cannot decode. */
	if (error && error != -EIO)
		return error;
	return label_is_id(id) && make_name(mirror, id, name) && strcmp(name, device) == 0 ? 0
											   : -ENXIO;
}

/* Linux 5.13 and later list only the devices whose names begin with the one given. Older kernels list all. */
static struct dm_task *list_devices(const char *mirror)
{
	char prefix[DEVICE_NAME_SIZE];

	(void)snprintf(prefix, sizeof(prefix), "%s-", mirror);
	return dm_call_by_name(DM_DEVICE_LIST, prefix);
}

/* Returns the number of devices, or the last error. */
static int visit_members(const char *mirror, int (*visit)(const char *name, void *context),
			 void *context)
{
	struct dm_task *task = list_devices(mirror);
	int error = dm_call_run(task);
	const struct dm_names *names = error ? NULL : dm_task_get_names(task);
	int count = 0;

	while (names && names->dev) {
		int result = check_member(mirror, names->name);

		count += !result;
		if (!result && visit)
			result = visit(names->name, context);
		error = result && result != -ENXIO ? result : error;
		names = names->next ? (const void *)((const char *)names + names->next) : NULL;
	}
	dm_call_free(task);
	return error ? error : count;
}

static int remove_member(const char *member, void *context)
{
	(void)context;
	return dm_table_remove(member);
}

int label_member_detach_all(const char *name)
{
	int count = visit_members(name, remove_member, NULL);

	return count < 0 ? count : 0;
}

int label_member_count(const char *name)
{
	return visit_members(name, NULL, NULL);
}

static bool take_unless_internal(void *user, const char *holder)
{
	char name[DEVICE_NAME_SIZE];
	struct dm_state state;

	if (block_tree_read(holder, "dm/name", name, sizeof(name)) &&
	    dm_table_state(name, &state) == 0 && state.exists && !state.is_internal)
		memcpy(user, name, sizeof(name));
	return false;
}

static int find_user_of(const char *member, void *user)
{
	struct dm_state state;

	if (dm_table_state(member, &state) == 0 && state.exists)
		block_tree_holders(state.number, user, take_unless_internal);
	return 0;
}

void label_member_find_user(const char *name, char user[DEVICE_NAME_SIZE])
{
	(void)visit_members(name, find_user_of, user);
}

/* --- disks that come and go --- */

int label_member_create(const char *uuid, const char *disk, uint64_t size_sectors,
			const char *replaces, char id[DISK_ID_SIZE], char *reason, size_t size)
{
	struct label_disk member = {0};
	struct label_record record;
	struct label_header header;
	char name[DISK_NAME_SIZE];
	int error;

	disk_name(&DISK_ROOTS, disk, name);
	if (!label_file_load(uuid, &record)) {
		(void)snprintf(reason, size, "the mirror has no labels");
		return -ENODATA;
	}
	label_disk_new_header(disk, &header);
	label_lay_out(size_sectors, record.region_size_sectors, &header);
	memcpy(header.name, record.name, sizeof(header.name));
	memcpy(header.uuid, record.uuid, sizeof(header.uuid));
	(void)snprintf(header.replaces, sizeof(header.replaces), "%s", replaces);
	(void)snprintf(member.number, sizeof(member.number), "%s", disk);
	label_disk_read(&member, 1, LABEL_DISK_PATIENT_MS);
	if (!member.error && label_room_sectors(&header, member.sectors,
						record.region_size_sectors) < size_sectors) {
		(void)snprintf(reason, size,
			       "%s has %" PRIu64 " sectors; the mirror and its label need %" PRIu64,
			       name, member.sectors, size_sectors + header.data_offset_bytes / 512);
		return -ENOSPC;
	}
	error = member.error ? member.error : label_disk_format(disk, &header, false);
	if (error)
		(void)snprintf(reason, size, "cannot label %s: %s", name,
			       label_disk_error_text(error));
	memcpy(id, header.id, DISK_ID_SIZE);
	return error;
}

int label_member_find(const char *uuid, const char *id, char disk[DISK_NUMBER_SIZE], char *reason,
		      size_t size)
{
	char names[2][DISK_NAME_SIZE];
	const struct label_disk *found;
	const struct label_disk *twin;
	struct label_scan scan;
	int error = 0;

	label_scan_take(LABEL_SCAN_ALL, LABEL_DISK_PATIENT_MS, &scan);
	found = label_scan_find(&scan, uuid, id, &twin);
	if (!found) {
		(void)snprintf(reason, size, "this node does not see the disk");
		error = -ENXIO;
	} else if (label_disk_is_clone(found)) {
		disk_name(&DISK_ROOTS, found->number, names[0]);
		(void)snprintf(reason, size, "this node sees only %s, a clone of the disk",
			       names[0]);
		error = -ENXIO;
	} else if (twin) {
		disk_name(&DISK_ROOTS, found->number, names[0]);
		disk_name(&DISK_ROOTS, twin->number, names[1]);
		(void)snprintf(reason, size, "%s and %s have the same label", names[0], names[1]);
		error = -ENOTUNIQ;
	} else {
		memcpy(disk, found->number, DISK_NUMBER_SIZE);
	}
	label_scan_free(&scan);
	return error;
}

int label_member_room(const char *uuid, const char *id, uint64_t *sectors)
{
	struct label_record record;
	struct label_disk disk;
	int error = label_file_load(uuid, &record) ? read_member(id, NULL, &disk) : -ENODATA;

	if (!error)
		*sectors = label_room_sectors(&disk.label.header, disk.sectors,
					      record.region_size_sectors);
	return error;
}

int label_member_replaces(const char *id, char old[DISK_ID_SIZE])
{
	struct label_disk disk;
	int error = read_member(id, NULL, &disk);

	if (!error)
		memcpy(old, disk.label.header.replaces, DISK_ID_SIZE);
	return error;
}
