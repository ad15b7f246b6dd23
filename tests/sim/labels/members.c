/* SPDX-License-Identifier: GPL-2.0-or-later */
/* daemons/shared/labels/label_member.h, on the devices that shared/san.h has for a labelled mirror. */
#include <errno.h>
#include <string.h>

#include "daemons/shared/labels/label_member.h"
#include "tests/sim/labels/disks.h"
#include "tests/sim/labels/process.h"
#include "tests/sim/node/node.h"
#include "tests/sim/shared/disk.h"
#include "tests/sim/shared/mirror.h"
#include "tests/sim/world.h"

/* NULL: this node has no device with that identity. */
static struct san_member *find(const char *id)
{
	const struct process *process = process_current();

	return san_find_member(&process->mirror->san, process->node->id, id);
}

bool label_mirror_is_labelled(const char *uuid)
{
	(void)uuid;
	return true;
}

int label_member_remap(const char *id, const struct label_disk *disk)
{
	struct san_member *member = find(id);

	if (member)
		member->path = disk ? san_parse_number(disk->number) : 0;
	return 0;
}

int label_member_map(const char *name, const char *id, const struct label_disk *disk,
		     char device[DISK_NUMBER_SIZE])
{
	const struct process *process = process_current();

	(void)name;
	snprintf(device, DISK_NUMBER_SIZE, "%u:%u", DISK_MAJOR,
		 san_need_member(&process->mirror->san, process->node->id, id));
	return label_member_remap(id, disk);
}

int label_member_disk(const char *id, char disk[DISK_NUMBER_SIZE])
{
	const struct san_member *member = find(id);

	*disk = '\0';
	if (!member || !member->path)
		return -ENXIO;
	snprintf(disk, DISK_NUMBER_SIZE, "%u:%u", DISKS_MAJOR, member->path);
	return 0;
}

int label_member_replaces(const char *id, char old[DISK_ID_SIZE])
{
	struct label_disk disk;
	int error = label_member_disk(id, disk.number);

	if (error)
		return error;
	label_disk_read(&disk, 1, LABEL_DISK_PATIENT_MS);
	if (!label_disk_is(&disk, id))
		return disk.error ? disk.error : -ESTALE;
	memcpy(old, disk.label.header.replaces, DISK_ID_SIZE);
	return 0;
}

int label_member_count(const char *name)
{
	const struct process *process = process_current();
	int count = 0;

	(void)name;
	for (uint32_t disk = 0; disk < LEG_DEVICES; disk++)
		count += process->mirror->san.members[process->node->id][disk].serial != 0;
	return count;
}
