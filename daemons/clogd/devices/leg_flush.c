/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/leg_flush.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/node/ports.h"
#include "common/memory.h"
#include "daemons/clogd/devices/device_helper.h"
#include "daemons/shared/dm/mirror_line.h"

struct leg_flush_known {
	struct leg_flush_known *next;
	char uuid[ULOG_UUID_SIZE];
	struct helper_flushed devices;
};

struct task {
	struct work work; /* first */
	struct lane lane;
	struct leg_flush *flush;
	struct helper_request request;
	uint64_t serial;
	struct helper_flushed found;
	int result;
};

static void run(struct work *work)
{
	struct task *task = (struct task *)work;

	task->result = device_helper_ask_one(&task->request, &task->found, sizeof(task->found));
	if (task->result == -ENODATA)
		task->result = LEGS_WITHOUT_CACHE;
}

static struct leg_flush_known **find(struct leg_flush *flush, const char *uuid)
{
	struct leg_flush_known **at = &flush->known;

	while (*at && strcmp((*at)->uuid, uuid) != 0)
		at = &(*at)->next;
	return at;
}

/* One that was not found any more is forgotten. */
static void remember(struct leg_flush *flush, const struct task *task)
{
	struct leg_flush_known **at = find(flush, task->request.uuid);
	struct leg_flush_known *known = *at;

	if (task->found.legs.count == 0) {
		if (known)
			*at = known->next;
		free(known);
		return;
	}
	if (!known) {
		known = *at = memory_new(1, sizeof(*known));
		ulog_uuid_copy(known->uuid, task->request.uuid);
	}
	known->devices = task->found;
}

static void done(struct work *work)
{
	struct task *task = (struct task *)work;

	remember(task->flush, task);
	task->flush->flushed(task->flush->context, task->request.uuid, task->serial, task->result);
	free(task);
}

void leg_flush_start(struct leg_flush *flush, const char *uuid, uint64_t serial)
{
	struct task *task = memory_new(1, sizeof(*task));
	const struct leg_flush_known *known = *find(flush, uuid);

	task->flush = flush;
	task->serial = serial;
	task->request.action = HELPER_FLUSH;
	ulog_uuid_copy(task->request.uuid, uuid);
	if (known)
		task->request.device.known = known->devices;
	task->work.run = run;
	task->work.done = done;
	workers_submit(flush->workers, &task->lane, &task->work);
}

void leg_flush_free(struct leg_flush *flush)
{
	while (flush->known) {
		struct leg_flush_known *known = flush->known;

		flush->known = known->next;
		free(known);
	}
}
