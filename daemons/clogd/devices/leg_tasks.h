/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the engine asks about the legs of this node's mirrors (cluster/engine/node/ports.h),
 * done by helper processes (helper_actions.h) that threads wait for, in batches (batch.h).
 */
#ifndef CLOGD_DAEMONS_LEG_TASKS_H
#define CLOGD_DAEMONS_LEG_TASKS_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/engine/node/ports.h"
#include "cluster/state/record/mirror_record.h"
#include "daemons/clogd/devices/batch.h"
#include "daemons/clogd/devices/helper_actions.h"
#include "daemons/clogd/process/workers.h"
#include "daemons/clogd/store/leg_saves.h"
#include "daemons/shared/disks/disk_scan.h"

/* The owner sets the members before `batch`, and then calls leg_tasks_init(). */
struct leg_tasks {
	struct workers *workers; /* borrowed; answers come from its dispatch */
	struct leg_saves
		*saves; /* borrowed; a table is changed only after pending saves have ended */
	const struct own_records *records; /* borrowed */
	void *context;
	/* Answers, as engine_disks_identified, engine_legs_seen and engine_legs_changed take them. */
	void (*identified)(void *context, const char *uuid, int result,
			   const struct disk_list *list);
	void (*seen)(void *context, const char *uuid, int result, const struct legs_sight *sight);
	void (*changed)(void *context, const char *uuid, int result,
			const struct helper_legs *answer);
	/* As engine_labels_secured() takes it. */
	void (*secured)(void *context, const char *uuid, uint32_t devices_id, int result);
	/* The end of HELPER_ADVANCE. The record in /run says how far it has come. */
	void (*advanced)(void *context, const char *uuid, int result);
	/* As engine_region_repaired() takes it. */
	void (*repaired)(void *context, const char *uuid, const struct repair_result *result);
	/* Before an answer that tells of disks: which devices they are. */
	void (*located)(void *context, const char *uuid, const struct disk_devices *disks);

	struct batch batch, label_batch;
	char description[ENGINE_CAUSE_SIZE];
};

void leg_tasks_init(struct leg_tasks *tasks);

/*
 * For the actions on a mirror's legs. `layout`: NULL for the administrator's table; `orders`: only for HELPER_LOOK, as the port has it. One answer comes for each call.
 * A change that depends on a save which has failed ends with the error of that save.
 */
void leg_tasks_start(struct leg_tasks *tasks, enum helper_action action, const char *uuid,
		     uint32_t configured_id, const struct legs_layout *layout,
		     struct legs_orders orders);
/* After each input: starts the helpers whose turn it is. Returns when to call it at the latest; UINT64_MAX: never. */
uint64_t leg_tasks_follow(struct leg_tasks *tasks);
/* As the port describe_change. */
const char *leg_tasks_describe_change(struct leg_tasks *tasks, const char *uuid);
/* As the port repair_region. One answer comes for each call. */
void leg_tasks_repair(const struct leg_tasks *tasks, const char *uuid,
		      const struct repair_task *task);

#endif
