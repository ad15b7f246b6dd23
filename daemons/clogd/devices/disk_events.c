/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/disk_events.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cluster/state/label/label.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/disk_id.h"
#include "daemons/shared/disks/disk_scan.h"
#include "daemons/shared/sysfs.h"
#include "daemons/shared/write_cache.h"

#define KERNEL_GROUP  1
#define MESSAGE_BYTES 4000 /* more than UEVENT_BUFFER_SIZE of Linux and a path */
/* For the events of thousands of paths at once. The kernel takes only what it needs of that. */
#define BUFFER_BYTES (64 << 20)
#define CHANGE       "change@"

int disk_events_open(void)
{
	const struct sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = KERNEL_GROUP};
	const int bytes = BUFFER_BYTES;
	int descriptor = socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
				NETLINK_KOBJECT_UEVENT);
	int error;

	if (descriptor < 0)
		return -errno;
	(void)setsockopt(descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes));
	if (bind(descriptor, (const struct sockaddr *)&address, sizeof(address)) == 0)
		return descriptor;
	error = -errno;
	close(descriptor);
	return error;
}

static bool has_word(const char *message, size_t size, const char *word)
{
	for (const char *at = message; at < message + size; at += strlen(at) + 1)
		if (strcmp(at, word) == 0)
			return true;
	return false;
}

/* The words are those of scsi_evt_emit(), dm_path_uevent() and nvme_change_uevent() in Linux. */
enum disk_event disk_events_classify(const char *message, size_t size)
{
	if (!size || message[size - 1] || strncmp(message, CHANGE, strlen(CHANGE)) != 0)
		return DISK_EVENT_NONE;
	if (has_word(message, size, "SDEV_UA=POWER_ON_RESET_OCCURRED") ||
	    has_word(message, size, "DM_NR_VALID_PATHS=0") ||
	    has_word(message, size, "NVME_EVENT=connected"))
		return DISK_EVENT_RESTART;
	return has_word(message, size, "SUBSYSTEM=block") ||
			       has_word(message, size, "SUBSYSTEM=scsi") ||
			       has_word(message, size, "SUBSYSTEM=nvme")
		       ? DISK_EVENT_CHANGE
		       : DISK_EVENT_NONE;
}

struct ascent {
	enum disk_event event;
	void *context;
	disk_event_fn *happened;
};

/* The device that maps the data of a labelled disk has the disk's identity (labels/label_member.h). */
static bool visit(void *context, const char *device)
{
	const struct ascent *ascent = context;
	char uuid[DISK_ID_DM_UUID_SIZE];
	char id[DISK_ID_SIZE] = "";

	if (block_tree_read(device, "dm/uuid", uuid, sizeof(uuid)))
		disk_id_make(DISK_ID_DM_UUID, uuid, 0, id);
	if (!label_is_id(id))
		return true;
	ascent->happened(ascent->context, id,
			 ascent->event == DISK_EVENT_RESTART && write_cache_is_volatile(device));
	return false;
}

static void visit_matches(const char *folder, const char *pattern, struct ascent *ascent)
{
	char path[PATH_MAX];
	glob_t found;

	if (snprintf(path, sizeof(path), "%s/%s", folder, pattern) >= (int)sizeof(path) ||
	    glob(path, GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char number[DISK_NUMBER_SIZE];

		*strrchr(found.gl_pathv[i], '/') = '\0';
		if (sysfs_read_line(found.gl_pathv[i], "dev", number, sizeof(number)))
			block_tree_up(number, ascent, visit);
	}
	globfree(&found);
}

static void visit_subsystem(const char *controller, struct ascent *ascent)
{
	char pattern[PATH_MAX];
	glob_t found;

	(void)snprintf(pattern, sizeof(pattern), "/sys/class/nvme-subsystem/*%s", controller);
	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return;
	*strrchr(found.gl_pathv[0], '/') = '\0';
	visit_matches(found.gl_pathv[0], "nvme*/ro", ascent);
	visit_matches(found.gl_pathv[0], "nvme*/*/ro", ascent);
	globfree(&found);
}

/* Visits the block devices that belong to the device of an event. They and their partitions have the attribute "ro". */
static void follow(const char *devpath, struct ascent *ascent)
{
	const char *name = strrchr(devpath, '/');
	char folder[PATH_MAX];
	char line[8];

	(void)snprintf(folder, sizeof(folder), "/sys%s", devpath);
	if (sysfs_read_line(folder, "ro", line, sizeof(line))) {
		visit_matches(folder, "ro", ascent);
		visit_matches(folder, "*/ro", ascent);
	} else if (name && strncmp(name, "/nvme", strlen("/nvme")) == 0) {
		/* With the kernel's own multipath, the namespaces are in the controller's subsystem. */
		visit_matches(folder, "nvme*/ro", ascent);
		visit_matches(folder, "nvme*/*/ro", ascent);
		visit_subsystem(name, ascent);
	} else {
		visit_matches(folder, "block/*/ro", ascent);
		visit_matches(folder, "block/*/*/ro", ascent);
	}
}

void disk_events_take(int descriptor, void *context, disk_event_fn *happened)
{
	char message[MESSAGE_BYTES];

	for (;;) {
		struct sockaddr_nl sender = {0};
		socklen_t length = sizeof(sender);
		ssize_t size = recvfrom(descriptor, message, sizeof(message), 0,
					(struct sockaddr *)&sender, &length);
		struct ascent ascent = {.context = context, .happened = happened};

		if (size < 0)
			return;
		ascent.event = disk_events_classify(message, (size_t)size);
		if (ascent.event != DISK_EVENT_NONE && sender.nl_pid == 0)
			follow(message + strlen(CHANGE), &ascent);
	}
}
