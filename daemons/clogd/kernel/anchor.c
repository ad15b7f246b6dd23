/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Without libdevmapper, which cannot be called by two threads at once. */
#include "daemons/clogd/kernel/anchor.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "daemons/shared/paths.h"

#define START_MS 2000

struct anchor {
	pid_t owner;
	int report;  /* takes one int: 0, or a negative errno */
	int control; /* of device-mapper */
	bool is_heard;
};

struct call {
	struct dm_ioctl header;
	struct dm_target_spec target;
	char arguments[ULOG_UUID_SIZE + 32];
};

static void make_uuid(pid_t owner, char uuid[ULOG_UUID_SIZE])
{
	(void)snprintf(uuid, ULOG_UUID_SIZE, NETLINK_ANCHOR_PREFIX "-%d", (int)owner);
}

bool anchor_belongs_to(const struct ulog_request *request, pid_t owner)
{
	char uuid[ULOG_UUID_SIZE];

	make_uuid(owner, uuid);
	return strcmp(request->uuid, uuid) == 0;
}

void anchor_release(struct netlink *netlink, const struct ulog_request *request)
{
	netlink_refuse(netlink, request, -ECANCELED);
}

/* --- the process, which must not log --- */

/* The log of a mirror is constructed before its legs are looked at, so the table needs none. */
static int call(const struct anchor *anchor, unsigned long command)
{
	struct call call = {
		.header = {.version = {DM_VERSION_MAJOR},
			   .data_size = sizeof(call),
			   .data_start = sizeof(call.header),
			   .target_count = command == DM_TABLE_LOAD},
		.target = {.length = 8, .target_type = "mirror"},
	};
	char uuid[ULOG_UUID_SIZE];

	make_uuid(anchor->owner, uuid);
	(void)snprintf(call.arguments, sizeof(call.arguments), "userspace 3 %s none 8", uuid);
	(void)snprintf(call.header.name, sizeof(call.header.name), "clogd-anchor-%d",
		       (int)anchor->owner);
	return ioctl(anchor->control, command, &call) ? -errno : 0;
}

/* The removal takes the device's name away at once, and then waits for the load. So a killed anchor leaves no device. */
static _Noreturn void report_and_remove(const struct anchor *anchor, int result)
{
	(void)!write(anchor->report, &result, sizeof(result));
	(void)call(anchor, DM_DEV_REMOVE);
	_exit(EXIT_SUCCESS);
}

static void *load(void *context)
{
	report_and_remove(context, call(context, DM_TABLE_LOAD));
}

static void hear(void *context, const struct ulog_request *request)
{
	struct anchor *anchor = context;

	anchor->is_heard |= anchor_belongs_to(request, anchor->owner);
}

static _Noreturn void run(struct anchor *anchor)
{
	struct netlink_settings settings = {.buffer_bytes = NETLINK_BUFFER_MAX,
					    .is_for_anchor = true,
					    .context = anchor,
					    .anchor = hear};
	struct netlink *netlink;
	pthread_t loader;
	int error;

	(void)prctl(PR_SET_NAME, "clogd-anchor");
	/* Its owner's socket and locks must go with its owner. */
	anchor->report = dup2(anchor->report, 0);
	closefrom(1);
	anchor->control = open(DM_CONTROL_PATH, O_RDWR | O_CLOEXEC);
	if (anchor->control < 0)
		report_and_remove(anchor, -errno);
	error = netlink_open_for_child(&settings, &netlink);
	if (!error)
		error = call(anchor, DM_DEV_CREATE);
	if (!error)
		error = -pthread_create(&loader, NULL, load, anchor);
	while (!error && !anchor->is_heard) {
		(void)poll(&(struct pollfd){.fd = netlink_descriptor(netlink), .events = POLLIN}, 1,
			   -1);
		netlink_drain(netlink);
	}
	report_and_remove(anchor, error);
}

/* --- its owner --- */

static int await_report(int descriptor)
{
	int result;

	if (poll(&(struct pollfd){.fd = descriptor, .events = POLLIN}, 1, START_MS) <= 0)
		return -ETIMEDOUT;
	return read(descriptor, &result, sizeof(result)) == sizeof(result) ? result : -ESRCH;
}

int anchor_start(void)
{
	struct anchor anchor = {.owner = getpid()};
	int ends[2];
	int error;
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC))
		return -errno;
	anchor.report = ends[1];
	pid = fork();
	if (pid == 0)
		run(&anchor);
	error = pid < 0 ? -errno : 0;
	close(ends[1]);
	if (!error)
		error = await_report(ends[0]);
	close(ends[0]);
	return error;
}
