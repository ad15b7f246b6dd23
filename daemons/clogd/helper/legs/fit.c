/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/legs/fit.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/disklog.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_node.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/disks/new_disk.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/sysfs.h"

/* Probes open a disk exclusively for an instant, and a command holds a new disk until the nodes have agreed to use it. */
#define CLAIM_PAUSE_MS   50
#define CLAIM_TRIES      3
#define CLAIM_TRIES_USED 20

struct needs {
	uint64_t sectors;
	uint32_t sector_bytes; /* at most; 0: any size will do */
	bool is_live;          /* the kernel has the disk open, so only its size still matters */
};

/* A disk that is gone has no size, and its probe has failed. */
static enum disk_obstacle judge_properties(const char *number, const struct needs *needs)
{
	uint64_t sectors = new_disk_sectors(&DISK_ROOTS, number);
	char folder[PATH_MAX];

	if (sectors && sectors < needs->sectors)
		return OBSTACLE_SMALL;
	if (!sectors || needs->is_live)
		return OBSTACLE_NONE;
	if (needs->sector_bytes &&
	    leg_disk_sector_bytes(LEG_DISK_SYSFS, number) > needs->sector_bytes)
		return OBSTACLE_SECTORS;
	(void)snprintf(folder, sizeof(folder), LEG_DISK_SYSFS "/%s", number);
	return sysfs_begins_with(folder, "ro", "1") ? OBSTACLE_READ_ONLY : OBSTACLE_NONE;
}

/* The device of a labelled disk keeps the size and the sectors that the disk had when it was mapped, so the disk itself decides. */
static enum disk_obstacle judge_labelled(const char *uuid, const char *id, const char *device,
					 struct needs needs)
{
	bool is_mapped_short = new_disk_sectors(&DISK_ROOTS, device) < needs.sectors;
	char mapped[DISK_NUMBER_SIZE];
	struct label_disk disk = {0};
	enum disk_obstacle obstacle;
	uint64_t offset_sectors;

	if (label_member_extent(id, disk.number, &offset_sectors))
		return OBSTACLE_NONE;
	needs.sectors += offset_sectors;
	obstacle = judge_properties(disk.number, &needs);
	if (needs.is_live)
		return obstacle;
	/* If the disk is enlarged again, its end may no longer have the zeros that its write map promises. */
	if (obstacle == OBSTACLE_SMALL) {
		memcpy(disk.label.header.id, id, DISK_ID_SIZE);
		(void)label_disk_void_map(&disk, LABEL_DISK_HURRIED_MS);
	}
	if (obstacle == OBSTACLE_NONE && is_mapped_short)
		(void)label_member_attach(uuid, id, NULL, mapped);
	return obstacle;
}

static bool is_in_a_table(const char *number)
{
	char pattern[PATH_MAX];
	glob_t holders = {0};
	bool is_found;

	(void)snprintf(pattern, sizeof(pattern), LEG_DISK_SYSFS "/%s/holders/dm-*", number);
	is_found = glob(pattern, GLOB_NOSORT, NULL, &holders) == 0;
	globfree(&holders);
	return is_found;
}

/* Device-mapper's tables can share a disk with each other, but not with a file system, MD, or a program that has it exclusively. */
static bool is_claimed(const char *number, int tries)
{
	for (; !is_in_a_table(number); clock_pause_ms(CLAIM_PAUSE_MS)) {
		int descriptor = device_node_open_number(number, O_RDONLY | O_EXCL | O_NONBLOCK);

		if (descriptor >= 0)
			close(descriptor);
		if (descriptor != -EBUSY)
			return false;
		if (--tries == 0)
			return true;
	}
	return false;
}

/* The legs in use may have smaller sectors than a leg that is missing. 0: the size is not known. */
static uint32_t find_sector_bytes(const struct mirror_shape *shape,
				  const struct legs_mirror *mirror)
{
	uint32_t live = leg_disk_mirror_sector_bytes(LEG_DISK_SYSFS, &mirror->live);
	uint32_t recorded =
		shape->devices_id == mirror->configured.devices_id ? shape->sector_bytes : 0;

	return recorded && live > recorded ? live : recorded;
}

static struct needs needs_of(const struct mirror_shape *shape, const struct legs_mirror *mirror,
			     uint8_t place)
{
	struct needs needs = {.is_live =
				      mirror->live_places & ~mirror->displaced & PLACE_BIT(place)};
	uint64_t length = needs.is_live ? mirror->table.length_sectors
					: mirror->disks.list.shape.size_sectors;
	uint64_t region_size = mirror_line_region_size(&mirror->configured);

	if (place != LEGS_LOG_PLACE) {
		needs.sectors = strtoull(mirror->configured.legs[place].offset, NULL, 10) + length;
		needs.sector_bytes = needs.is_live ? 0 : find_sector_bytes(shape, mirror);
	} else if (region_size) {
		needs.sectors =
			disklog_size_bytes((length + region_size - 1) / region_size, 512) / 512;
	}
	return needs;
}

static enum disk_obstacle judge_place(const struct legs_request *request,
				      const struct legs_mirror *mirror, uint8_t place, bool answers)
{
	const struct needs needs = needs_of(&request->record.disks.shape, mirror, place);
	const char *device = mirror->disks.numbers[place];
	const char *id = mirror->disks.list.ids[place];
	enum disk_obstacle obstacle;

	if (label_is_id(id))
		return place == LEGS_LOG_PLACE ? OBSTACLE_NONE
					       : judge_labelled(request->uuid, id, device, needs);
	obstacle = judge_properties(device, &needs);
	if (obstacle == OBSTACLE_NONE && answers && !needs.is_live &&
	    is_claimed(device, legs_uses(&request->layout, place) ? CLAIM_TRIES_USED : CLAIM_TRIES))
		return OBSTACLE_BUSY;
	return obstacle;
}

uint16_t fit_find_unfit(const struct legs_request *request, const struct legs_mirror *mirror,
			struct legs_finding findings[DISK_PLACES])
{
	const struct disk_list *list = &mirror->disks.list;
	uint16_t places = mirror_shape_places(&list->shape) &
			  (uint16_t) ~(list->absent | request->orders.offline);
	uint16_t unfit = 0;

	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct legs_finding *finding = &findings[place];
		enum disk_obstacle obstacle = OBSTACLE_NONE;

		if ((places & PLACE_BIT(place)) && !finding->is_silent)
			obstacle = judge_place(request, mirror, place, finding->works);
		if (obstacle == OBSTACLE_NONE)
			continue;
		finding->works = false;
		finding->obstacle = obstacle;
		unfit |= PLACE_BIT(place);
	}
	return unfit;
}
