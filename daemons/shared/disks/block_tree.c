/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/disks/block_tree.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/disks/leg_disk.h"
#include "daemons/shared/sysfs.h"

#define FOLDER_SIZE 512

/* The devices that are yet to be visited. */
struct pending {
	char (*devices)[DISK_NUMBER_SIZE];
	size_t count;
};

static void add(struct pending *pending, const char *device)
{
	pending->devices = memory_resize(pending->devices, (pending->count + 1) * DISK_NUMBER_SIZE);
	(void)snprintf(pending->devices[pending->count++], DISK_NUMBER_SIZE, "%s", device);
}

bool block_tree_read(const char *device, const char *attribute, char *line, size_t size)
{
	char folder[FOLDER_SIZE];

	(void)snprintf(folder, sizeof(folder), LEG_DISK_SYSFS "/%s", device);
	return sysfs_read_line(folder, attribute, line, size);
}

bool block_tree_name_ends_with(const char *device, const char *end)
{
	char name[FOLDER_SIZE];

	return block_tree_read(device, "dm/name", name, sizeof(name)) &&
	       strlen(name) >= strlen(end) && strcmp(name + strlen(name) - strlen(end), end) == 0;
}

bool block_tree_is_suspended(const char *device)
{
	char line[8];

	return block_tree_read(device, "dm/suspended", line, sizeof(line)) && line[0] == '1';
}

/* The devices that the folder links to, if the name of the link has that prefix. */
static void add_listed(struct pending *pending, const char *path, const char *prefix)
{
	char attribute[FOLDER_SIZE];
	char number[DISK_NUMBER_SIZE];
	const struct dirent *entry;
	DIR *folder = opendir(path);

	if (!folder)
		return;
	while ((entry = readdir(folder))) {
		(void)snprintf(attribute, sizeof(attribute), "%s/dev", entry->d_name);
		if (entry->d_name[0] != '.' &&
		    strncmp(entry->d_name, prefix, strlen(prefix)) == 0 &&
		    sysfs_read_line(path, attribute, number, sizeof(number)))
			add(pending, number);
	}
	(void)closedir(folder);
}

/* `links`: "slaves" or "holders". */
static void add_linked(struct pending *pending, const char *device, const char *links)
{
	char path[FOLDER_SIZE];

	(void)snprintf(path, sizeof(path), LEG_DISK_SYSFS "/%s/%s", device, links);
	add_listed(pending, path, "");
}

static void visit_and_free(struct pending *pending, void *context, block_visit_fn *visit)
{
	for (size_t i = 0; i < pending->count; i++)
		(void)visit(context, pending->devices[i]);
	free(pending->devices);
}

static void walk(const char *first, const char *links, void *context, block_visit_fn *visit)
{
	struct pending pending = {0};
	char device[DISK_NUMBER_SIZE];

	add(&pending, first);
	while (pending.count) {
		memcpy(device, pending.devices[--pending.count], sizeof(device));
		if (visit(context, device))
			add_linked(&pending, device, links);
	}
	free(pending.devices);
}

/* The kernel has no partitions of its own on device-mapper devices: those of a multipath device are linear devices. */
void block_tree_down(const char *device, void *context, block_visit_fn *visit)
{
	walk(device, "slaves", context, visit);
}

void block_tree_up(const char *device, void *context, block_visit_fn *visit)
{
	walk(device, "holders", context, visit);
}

void block_tree_slaves(const char *device, void *context, block_visit_fn *visit)
{
	struct pending slaves = {0};

	add_linked(&slaves, device, "slaves");
	visit_and_free(&slaves, context, visit);
}

void block_tree_holders(const char *device, void *context, block_visit_fn *visit)
{
	struct pending holders = {0};

	add_linked(&holders, device, "holders");
	visit_and_free(&holders, context, visit);
}

void block_tree_mapped(void *context, block_visit_fn *visit)
{
	struct pending mapped = {0};

	add_listed(&mapped, "/sys/block", "dm-");
	visit_and_free(&mapped, context, visit);
}

bool block_tree_has_holder(const char *device)
{
	struct pending holders = {0};

	add_linked(&holders, device, "holders");
	free(holders.devices);
	return holders.count > 0;
}

bool block_tree_is_holder(const char *holder, const char *device)
{
	struct pending holders = {0};
	bool is_found = false;

	add_linked(&holders, device, "holders");
	for (size_t i = 0; i < holders.count; i++)
		is_found = is_found || strcmp(holders.devices[i], holder) == 0;
	free(holders.devices);
	return is_found;
}
