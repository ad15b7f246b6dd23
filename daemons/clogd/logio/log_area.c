/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of the leg's device (labels/label_member.h) names the disk, and where its data begins. That is where the log area ends.
 * The ioctl is made by hand, because libdevmapper is not safe to use from threads.
 */
#include "daemons/clogd/logio/log_area.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/dm-ioctl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/paths.h"

struct table_answer {
	struct dm_ioctl head;
	struct dm_target_spec target;
	char parameters[128];
};

static int read_table(const char *id, struct table_answer *answer)
{
	int control = open(DM_CONTROL_PATH, O_RDWR | O_CLOEXEC);
	char uuid[DISK_ID_DM_UUID_SIZE];
	int error;

	if (control < 0)
		return -errno;
	*answer = (struct table_answer){.head = {.version = {4, 0, 0},
						 .data_size = sizeof(*answer) - 1,
						 .flags = DM_STATUS_TABLE_FLAG}};
	disk_id_to_dm_uuid(id, uuid);
	memcpy(answer->head.uuid, uuid, strnlen(uuid, sizeof(answer->head.uuid) - 1));
	error = ioctl(control, DM_TABLE_STATUS, answer) < 0 ? -errno : 0;
	close(control);
	return error;
}

int log_area_find(const char *id, struct log_area_place *place)
{
	struct table_answer answer = {0};
	uint64_t data_sectors;
	int error = read_table(id, &answer);

	if (error)
		return error;
	if (answer.head.target_count != 1 ||
	    answer.head.data_start != offsetof(struct table_answer, target) ||
	    strcmp(answer.target.target_type, "linear") != 0 ||
	    sscanf(answer.parameters, "%u:%u %" SCNu64, &place->major_number, &place->minor_number,
		   &data_sectors) != 3 ||
	    data_sectors * 512 <= LABEL_LOG_OFFSET)
		return -ENXIO;
	place->map_offset_bytes = LABEL_MAP_OFFSET;
	place->offset_bytes = LABEL_LOG_OFFSET;
	place->size_bytes = data_sectors * 512 - LABEL_LOG_OFFSET;
	return 0;
}
