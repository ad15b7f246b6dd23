/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/legs_link.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/memory.h"
#include "daemons/clogd/devices/helper_actions.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/process/process.h"
#include "daemons/clogd/runtime/links/disk_names.h"
#include "daemons/clogd/runtime/links/labels.h"
#include "daemons/clogd/runtime/links/repairs.h"
#include "daemons/clogd/runtime/links/saved_link.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/shared/files/disk_set_file.h"
#include "daemons/shared/paths.h"
#include "daemons/shared/tables/next_table.h"

/* --- ports --- */

static const struct legs_orders no_orders;

static void port_look(void *context, const char *uuid, uint32_t configured_id,
		      const struct legs_layout *layout, struct legs_orders orders)
{
	struct runtime *runtime = context;

	removals_helper_begins(&runtime->removals, uuid);
	leg_tasks_start(&runtime->legs, HELPER_LOOK, uuid, configured_id, layout, orders);
}

static void port_change(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	leg_tasks_start(&((struct runtime *)context)->legs, HELPER_CHANGE, uuid, configured_id,
			layout, no_orders);
}

static void port_use(void *context, const char *uuid, uint32_t configured_id,
		     const struct legs_layout *layout)
{
	leg_tasks_start(&((struct runtime *)context)->legs, HELPER_USE, uuid, configured_id, layout,
			no_orders);
}

static void port_wake_target(void *context, const char *uuid)
{
	int descriptor = open(KERNEL_TARGET_PATH "/parameters/wake", O_WRONLY | O_CLOEXEC);

	(void)context;
	/* The engine tries again while the target does not ask. */
	if (descriptor < 0)
		return;
	(void)!write(descriptor, uuid, strlen(uuid));
	close(descriptor);
}

static bool port_can_save(void *context, const char *uuid)
{
	struct runtime *runtime = context;

	return !runtime->run_files.unwritten && !leg_saves_error(runtime->leg_saves, uuid) &&
	       legs_file_works();
}

struct saves_wait {
	struct runtime *runtime;
	char uuid[ULOG_UUID_SIZE];
};

static void saves_ended(void *context)
{
	struct saves_wait *wait = context;

	engine_saves_ended(wait->runtime->engine, runtime_now_ms(wait->runtime), wait->uuid);
	free(wait);
}

static bool port_await_saves(void *context, const char *uuid)
{
	struct runtime *runtime = context;
	struct saves_wait *wait;

	if (!leg_saves_hold_up(runtime->leg_saves, uuid))
		return false;
	wait = memory_new(1, sizeof(*wait));
	wait->runtime = runtime;
	ulog_uuid_copy(wait->uuid, uuid);
	leg_saves_await(runtime->leg_saves, uuid, saves_ended, wait);
	return true;
}

static void port_secure(void *context, const char *uuid, uint32_t configured_id,
			const struct legs_layout *layout)
{
	struct runtime *runtime = context;

	removals_helper_begins(&runtime->removals, uuid);
	leg_tasks_start(&runtime->legs, HELPER_SECURE, uuid, configured_id, layout, no_orders);
}

static const char *port_describe(void *context, const char *uuid)
{
	return leg_tasks_describe_change(&((struct runtime *)context)->legs, uuid);
}

static void port_prefer(void *context, const char *uuid, int place)
{
	own_records_prefer(&((struct runtime *)context)->records, uuid, place);
}

static void port_identify(void *context, const char *uuid, uint32_t devices_id)
{
	leg_tasks_start(&((struct runtime *)context)->legs, HELPER_IDENTIFY, uuid, devices_id, NULL,
			no_orders);
}

static void port_advance(void *context, const char *uuid)
{
	struct runtime *runtime = context;

	removals_helper_begins(&runtime->removals, uuid);
	leg_tasks_start(&runtime->legs, HELPER_ADVANCE, uuid, 0, NULL, no_orders);
}

static void port_repair(void *context, const char *uuid, const struct repair_task *task)
{
	struct runtime *runtime = context;

	removals_helper_begins(&runtime->removals, uuid);
	leg_tasks_repair(&runtime->legs, uuid, task);
}

static void port_went(void *context, const char *uuid, uint8_t place, const uint32_t *nodes,
		      size_t count)
{
	struct runtime *runtime = context;
	struct outages *outages = &runtime->outages;
	struct outage outage = {.place = place, .since_s = (uint64_t)time(NULL)};

	ulog_uuid_copy(outage.uuid, uuid);
	while (nodes && outage.node_count < count && outage.node_count < OUTAGE_NODES_MAX) {
		outage.nodes[outage.node_count] = nodes[outage.node_count];
		outage.node_count++;
	}
	if (nodes)
		outages_add(outages, &outage);
	else
		outages_drop(outages, uuid, place);
	saved_link_save_outages(runtime, uuid);
}

void legs_link_ports(struct engine_ports *ports)
{
	ports->look_at_legs = port_look;
	ports->change_legs = port_change;
	ports->use_legs = port_use;
	ports->wake_target = port_wake_target;
	ports->can_save = port_can_save;
	ports->await_saves = port_await_saves;
	ports->secure_labels = port_secure;
	ports->describe_change = port_describe;
	ports->prefer_leg = port_prefer;
	ports->identify_disks = port_identify;
	ports->advance_labels = port_advance;
	ports->repair_region = port_repair;
	ports->leg_went = port_went;
}

/* --- answers --- */

static void identified(void *context, const char *uuid, int result, const struct disk_list *list)
{
	struct runtime *runtime = context;

	engine_disks_identified(runtime->engine, runtime_now_ms(runtime), uuid, result, list);
}

static void located(void *context, const char *uuid, const struct disk_devices *disks)
{
	struct runtime *runtime = context;
	struct leg_devices *devices = uuidmap_find(&runtime->leg_devices, uuid);

	if (!engine_has_table(runtime->engine, uuid))
		return;
	if (!devices) {
		devices = memory_new(1, sizeof(*devices));
		ulog_uuid_copy(devices->uuid, uuid);
		uuidmap_add(&runtime->leg_devices, devices->uuid, devices);
	}
	disk_names_follow(runtime->leg_saves, &own_records_find(&runtime->records, uuid)->disks,
			  disks, devices);
}

void legs_link_table_removed(struct runtime *runtime, const char *uuid)
{
	if (!runtime->engine || engine_has_table(runtime->engine, uuid))
		return;
	free(uuidmap_remove(&runtime->leg_devices, uuid));
	next_table_remove(uuid);
	disk_set_file_forget_former(uuid);
	repairs_forget(runtime, uuid);
}

static void seen(void *context, const char *uuid, int result, const struct legs_sight *sight)
{
	struct runtime *runtime = context;

	removals_helper_ended(&runtime->removals, uuid);
	if (result == HELPER_ABANDONED)
		error_watch_check_all(runtime->error_watch);
	if (result == 0)
		repairs_follow(runtime, uuid, sight);
	if (result == 0 && sight->table_id && sight->silent)
		hang_watch_suspect(runtime->hang_watch);
	engine_legs_seen(runtime->engine, runtime_now_ms(runtime), uuid,
			 result == HELPER_ABANDONED ? DEVICE_GONE : result, sight);
	labels_helper_ended(runtime, uuid);
}

static void changed(void *context, const char *uuid, int result, const struct helper_legs *answer)
{
	struct runtime *runtime = context;

	devices_changed(runtime->devices);
	engine_note_change_cause(runtime->engine, uuid, answer->cause);
	engine_legs_changed(runtime->engine, runtime_now_ms(runtime), uuid, result,
			    answer->ready_id);
	if (result == -ESTALE)
		labels_catch_up(runtime, uuid);
	labels_helper_ended(runtime, uuid);
}

static void secured(void *context, const char *uuid, uint32_t devices_id, int result)
{
	struct runtime *runtime = context;

	removals_helper_ended(&runtime->removals, uuid);
	engine_labels_secured(runtime->engine, runtime_now_ms(runtime), uuid, devices_id, result);
}

static void advanced(void *context, const char *uuid, int result)
{
	struct runtime *runtime = context;

	removals_helper_ended(&runtime->removals, uuid);
	if (result == -EUCLEAN)
		engine_leg_failed(runtime->engine, runtime_now_ms(runtime), uuid);
	labels_helper_ended(runtime, uuid);
}

static void repaired(void *context, const char *uuid, const struct repair_result *result)
{
	struct runtime *runtime = context;

	removals_helper_ended(&runtime->removals, uuid);
	engine_region_repaired(runtime->engine, runtime_now_ms(runtime), uuid, result);
}

static void failed(void *context, const char *uuid)
{
	struct runtime *runtime = context;

	engine_leg_failed(runtime->engine, runtime_now_ms(runtime), uuid);
}

static void flushed(void *context, const char *uuid, uint64_t serial, int result)
{
	struct runtime *runtime = context;

	removals_helper_ended(&runtime->removals, uuid);
	engine_legs_flushed(runtime->engine, runtime_now_ms(runtime), uuid, serial, result);
}

void legs_link_init(struct runtime *runtime)
{
	runtime->leg_flush = (struct leg_flush){
		.workers = runtime->workers,
		.context = runtime,
		.flushed = flushed,
	};
	runtime->leg_saves = leg_saves_new(runtime->workers, PROCESS_RUN_DIR "/unsaved");
	runtime->legs = (struct leg_tasks){
		.workers = runtime->workers,
		.saves = runtime->leg_saves,
		.records = &runtime->records,
		.context = runtime,
		.identified = identified,
		.located = located,
		.seen = seen,
		.changed = changed,
		.secured = secured,
		.advanced = advanced,
		.repaired = repaired,
	};
	leg_tasks_init(&runtime->legs);
	runtime->error_watch = error_watch_new(&(struct error_watch_settings){
		.workers = runtime->workers,
		.control = runtime->dm_events,
		.context = runtime,
		.failed = failed,
	});
}
