/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/hazards.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/queue_limits.h"
#include "daemons/shared/disks/system_disk.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"

/* The file of a loop device may seem to be on that device, if it is mounted over the file's directory. */
#define LOOP_DEVICES_MAX 8

struct search {
	struct uuidmap *found;
	enum hazard hazard;
	char path[DISK_NAME_SIZE];
	const char *origin; /* the device from which the search has begun */
	const char *mountinfo;
	unsigned loop_devices;
};

static void add(const struct search *search, const char *device)
{
	char name[DEVICE_NAME_SIZE];
	struct device_hazards *hazards;

	if (!block_tree_read(device, "dm/name", name, sizeof(name)))
		return;
	legs_cut_suffix(name);
	hazards = uuidmap_find(search->found, name);
	if (!hazards) {
		hazards = memory_new(1, sizeof(*hazards));
		memcpy(hazards->name, name, sizeof(name));
		uuidmap_add(search->found, hazards->name, hazards);
	}
	memcpy(hazards->paths[search->hazard], search->path, sizeof(search->path));
}

/* --- what is stored on a mirror --- */

static void add_below_path(struct search *search, const char *path);

static bool add_as_store(void *context, const char *device)
{
	struct search *search = context;
	char below[PATH_MAX];

	add(search, device);
	/* A partition does not have its disk among its slaves, nor a loop device its file. */
	if (block_tree_read(device, "partition", below, sizeof(below)) &&
	    block_tree_read(device, "../dev", below, sizeof(below)))
		block_tree_down(below, search, add_as_store);
	if (block_tree_read(device, "loop/backing_file", below, sizeof(below)) &&
	    search->loop_devices++ < LOOP_DEVICES_MAX)
		add_below_path(search, below);
	return true;
}

static void add_below_path(struct search *search, const char *path)
{
	char device[DISK_NUMBER_SIZE];

	if (system_disk_of(search->mountinfo, path, device))
		block_tree_down(device, search, add_as_store);
}

static void add_stored(struct uuidmap *found, enum hazard hazard, const char *path,
		       const char *mountinfo)
{
	struct search search = {.found = found, .hazard = hazard, .mountinfo = mountinfo};

	(void)snprintf(search.path, sizeof(search.path), "%.*s", DISK_NAME_SIZE - 1, path);
	add_below_path(&search, path);
}

void hazards_add_swap(struct uuidmap *found, const char *swaps, const char *mountinfo)
{
	char line[PATH_MAX];
	FILE *file = fopen(swaps, "re");

	if (!file)
		return;
	while (fgets(line, sizeof(line), file)) {
		line[strcspn(line, " \t\n")] = '\0';
		if (*line == '/')
			add_stored(found, HAZARD_SWAP, line, mountinfo);
	}
	(void)fclose(file);
}

void hazards_add_state_directory(struct uuidmap *found, const char *path, const char *mountinfo)
{
	add_stored(found, HAZARD_STATE_DIRECTORY, path, mountinfo);
}

/* --- flushes --- */

/* Of a split mirror only the write device tells whether a leg has a cache. */
static bool add_if_cached(void *context, const char *device)
{
	if (block_tree_name_ends_with(device, LEGS_READ_SUFFIX))
		return false;
	if (queue_limits_has_cache(device) && !queue_limits_judge(device).is_split_top)
		add(context, device);
	return true;
}

static bool add_unless_origin(void *context, const char *device)
{
	const struct search *search = context;

	if (strcmp(device, search->origin) != 0)
		add(search, device);
	return true;
}

void hazards_add_lack_of_flush(struct uuidmap *found, const char *device)
{
	struct search search = {.found = found, .origin = device};
	char read_only[8];

	if (block_tree_read(device, "ro", read_only, sizeof(read_only)) && *read_only == '1')
		return;
	disk_name(&DISK_ROOTS, device, search.path);
	if (block_tree_name_ends_with(device, LEGS_READ_SUFFIX)) {
		search.hazard = HAZARD_NO_CACHE_CLAIMED;
		add(&search, device);
		return;
	}
	search.hazard = HAZARD_NO_FLUSH_ABOVE;
	block_tree_down(device, &search, add_if_cached);
	/* A mirror target may only seem to lack flushes, and is reloaded if it does. */
	if (block_tree_name_ends_with(device, LEGS_WRITE_SUFFIX))
		return;
	search.hazard = HAZARD_NO_FLUSH_BELOW;
	block_tree_up(device, &search, add_unless_origin);
}

/* --- volumes on a leg --- */

/* The UUIDs of clogd's own devices only look like LVM's. */
static bool is_volume(const char *device)
{
	char uuid[sizeof(DM_INTERNAL_UUID)];

	return block_tree_read(device, "dm/uuid", uuid, sizeof(uuid)) &&
	       strncmp(uuid, "LVM-", strlen("LVM-")) == 0 && strcmp(uuid, DM_INTERNAL_UUID) != 0;
}

static bool add_if_volume(void *context, const char *device)
{
	struct search *search = context;

	if (is_volume(device)) {
		disk_name(&DISK_ROOTS, device, search->path);
		add(search, search->origin);
	}
	return true;
}

static bool add_volumes_on(void *context, const char *leg)
{
	block_tree_holders(leg, context, add_if_volume);
	return true;
}

void hazards_add_bypass(struct uuidmap *found, const char *device)
{
	struct search search = {.found = found, .hazard = HAZARD_BYPASS, .origin = device};

	/* Sysfs does not tell which devices are mirrors. Volumes are left out, because they share their disks with each other. */
	if (!is_volume(device))
		block_tree_slaves(device, &search, add_volumes_on);
}
