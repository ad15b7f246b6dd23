/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Suspends, resumes and reloads that other parts of the engine want. They take turns with each other and with changes of legs,
 * so a helper that finds a device busy has met an administrator, or the helper of an earlier daemon.
 */
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/stack/reconciler_internal.h"
#include "common/memory.h"

#define KIND(kind) (1U << (kind))
#define LASTING    (KIND(DEVICE_SUSPEND) | KIND(DEVICE_RESUME))
#define BRIEF      (KIND(DEVICE_RELOAD) | KIND(DEVICE_SUSPEND_RESUME))

struct wanted_changes {
	char uuid[ULOG_UUID_SIZE];
	unsigned int waiting; /* KIND() of each change that has not begun */
	unsigned int running; /* of the one that has; 0: none */
	uint32_t devices_id;  /* for a DEVICE_SUSPEND or DEVICE_RESUME that waits */
};

void reconciler_want(struct engine *engine, const char *uuid, struct device_change change)
{
	struct mirror *mirror = mirror_need(engine, uuid);

	if (!mirror->wanted) {
		mirror->wanted = memory_new(1, sizeof(*mirror->wanted));
		ulog_uuid_copy(mirror->wanted->uuid, uuid);
	}
	mirror->wanted->waiting |= KIND(change.kind);
	if (device_change_is_lasting(change.kind))
		mirror->wanted->devices_id = change.devices_id;
	engine->may_change_devices = true;
}

void reconciler_withdraw_lasting(struct engine *engine, const char *uuid)
{
	struct wanted_changes *wanted = mirror_find(engine, uuid)->wanted;

	if (!wanted)
		return;
	wanted->waiting &= ~LASTING;
	if (!wanted->waiting && !wanted->running)
		MIRROR_FREE_PART(engine, uuid, wanted);
}

bool reconciler_wants_lasting(const struct engine *engine, const char *uuid)
{
	const struct wanted_changes *wanted = mirror_find(engine, uuid)->wanted;

	return wanted && (wanted->waiting | wanted->running) & LASTING;
}

bool reconciler_has_wanted(const struct engine *engine, const char *uuid)
{
	return mirror_find(engine, uuid)->wanted;
}

bool reconciler_is_making_wanted(const struct engine *engine, const char *uuid)
{
	const struct wanted_changes *wanted = mirror_find(engine, uuid)->wanted;

	return wanted && wanted->running;
}

static void begin_next(struct engine *engine, struct wanted_changes *wanted)
{
	struct device_change change = {.kind = DEVICE_SUSPEND};

	while (!(wanted->waiting & KIND(change.kind)))
		change.kind++;
	if (device_change_is_lasting(change.kind))
		change.devices_id = wanted->devices_id;
	wanted->running = KIND(change.kind);
	/* A reload suspends and resumes as well. */
	wanted->waiting &= ~(change.kind == DEVICE_RELOAD ? BRIEF : wanted->running);
	engine->ports.change_device(engine->ports.context, wanted->uuid, change);
}

void reconciler_begin_wanted(struct engine *engine)
{
	struct wanted_changes *wanted;

	if (!engine->may_change_devices)
		return;
	engine->may_change_devices = false;
	FOR_EACH_PART(engine, wanted, wanted) {
		const struct legs_watch *watch = legs_find_watch(engine, wanted->uuid);

		if (!wanted->running && !(watch && legs_helper_is_running(watch)))
			begin_next(engine, wanted);
	}
}

bool reconciler_device_changed(struct engine *engine, const char *uuid,
			       enum device_change_kind kind)
{
	struct wanted_changes *wanted = mirror_find(engine, uuid)->wanted;
	bool is_repeated;

	if (!wanted)
		return true;
	/* It may have suspended the device before the reason for the later wish arose. Only the last result counts. */
	is_repeated = (KIND(kind) & BRIEF) && (wanted->waiting & BRIEF);
	if (is_repeated)
		wanted->waiting |= KIND(kind);
	wanted->running = 0;
	if (wanted->waiting)
		engine->may_change_devices = true;
	else
		MIRROR_FREE_PART(engine, uuid, wanted);
	if (legs_find_watch(engine, uuid))
		legs_wake(engine);
	return !is_repeated;
}
