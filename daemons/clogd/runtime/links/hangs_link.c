/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/links/hangs_link.h"

#include <string.h>

#include "daemons/clogd/control/status_json.h"
#include "daemons/clogd/devices/helper_waits.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"

static uint8_t place_among(const struct leg_devices *devices, const char *device)
{
	for (uint8_t place = 0; devices && place < DISK_PLACES; place++)
		if (strcmp(devices->numbers[place], device) == 0)
			return place;
	return HANG_PLACE_UNKNOWN;
}

static uint8_t place_of(void *context, const char *uuid, const char *device)
{
	const struct uuidmap *mirrors = &((struct runtime *)context)->leg_devices;
	uint8_t place = HANG_PLACE_UNKNOWN;

	if (uuid)
		return place_among(uuidmap_find(mirrors, uuid), device);
	for (size_t i = 0; i < mirrors->count && place == HANG_PLACE_UNKNOWN; i++)
		place = place_among(uuidmap_at(mirrors, i), device);
	return place;
}

static void surveyed(void *context, struct hang_survey *survey)
{
	struct runtime *runtime = context;

	engine_disks_surveyed(runtime->engine, runtime_now_ms(runtime), survey);
}

static void tick(void *data)
{
	struct runtime *runtime = data;
	qb_loop_timer_handle ignored;

	turn_take();
	if (runtime->engine && !runtime->stopping && !engine_is_hurried(runtime->engine))
		hang_watch_tick(runtime->hang_watch);
	helper_waits_log();
	turn_give();
	if (qb_loop_timer_add(runtime->loop, QB_LOOP_LOW, HANG_WATCH_TICK_MS * 1000ULL * 1000,
			      runtime, tick, &ignored))
		log_error("no timer, so disks that hang are not noticed");
}

void hangs_link_init(struct runtime *runtime)
{
	runtime->hang_watch = hang_watch_new(&(struct hang_watch_settings){
		.workers = runtime->workers,
		.context = runtime,
		.place_of = place_of,
		.surveyed = surveyed,
	});
	tick(runtime);
}
