/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/engine/tables/outdated.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/engine/identity/identity.h"
#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/livetable.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/peers.h"
#include "cluster/engine/stack/reconciler.h"
#include "common/memory.h"

/* Whoever changes the tables of all nodes may be about to change this one. */
#define SUSPEND_AFTER_MS 2000
#define AGAIN_MS         1000
#define AFTER_ERROR_MS   5000

struct outdated {
	char uuid[ULOG_UUID_SIZE];
	/* With which devices this node used the log last (0: it never did), and how often all nodes had changed them then. */
	uint32_t used_id;
	uint64_t changeovers;
	/* The device is suspended with a table of this number, or is about to be; 0: it is not. */
	uint32_t suspended_id;
	bool has_other_disks; /* that table has the right number, but not the mirror's disks */
	bool is_unsure; /* an earlier daemon has asked for the suspend, or somebody else is changing the device */
	uint64_t refused_ms; /* since when its table is refused; 0: it is not */
	uint64_t again_ms;   /* not to be tried before */
};

static struct outdated *find(const struct engine *engine, const char *uuid)
{
	return mirror_find(engine, uuid)->outdated;
}

static struct outdated *need(struct engine *engine, const char *uuid)
{
	struct outdated *known = find(engine, uuid);

	if (known)
		return known;
	known = memory_new(1, sizeof(*known));
	ulog_uuid_copy(known->uuid, uuid);
	mirror_need(engine, known->uuid)->outdated = known;
	return known;
}

void outdated_recall_devices(struct engine *engine, const char *uuid, uint32_t devices_id,
			     uint64_t changeovers)
{
	struct outdated *known;

	if (strlen(uuid) >= ULOG_UUID_SIZE)
		return;
	known = need(engine, uuid);
	known->used_id = devices_id;
	known->changeovers = changeovers;
}

void outdated_recall_suspended(struct engine *engine, const char *uuid, uint32_t devices_id,
			       bool has_other_disks)
{
	struct outdated *known;

	if (strlen(uuid) >= ULOG_UUID_SIZE)
		return;
	known = need(engine, uuid);
	known->suspended_id = devices_id;
	known->has_other_disks = has_other_disks;
	known->is_unsure = true;
}

static void set_suspended(struct engine *engine, struct outdated *known, uint32_t devices_id)
{
	const uint32_t numbers[] = {devices_id, 1};

	if (known->suspended_id == devices_id)
		return;
	known->suspended_id = devices_id;
	node_save(engine, (struct saved){SAVED_SUSPENDED, known->uuid, .numbers = numbers,
					 .count = devices_id ? 1U + known->has_other_disks : 0});
}

static void save_used(const struct engine *engine, const struct outdated *known)
{
	uint8_t bytes[SAVED_DEVICES_BYTES];

	saved_devices_encode((struct saved_devices){known->used_id, known->changeovers}, bytes);
	node_save(engine, (struct saved){SAVED_DEVICES, known->uuid, .bytes = bytes,
					 .size = sizeof(bytes)});
}

/* Its device has another table, or is gone. */
static void begin_anew(struct engine *engine, struct outdated *known)
{
	reconciler_withdraw_lasting(engine, known->uuid);
	known->refused_ms = known->again_ms = 0;
	known->has_other_disks = false;
	set_suspended(engine, known, 0);
}

void outdated_attached(struct engine *engine, const struct locallog *log)
{
	const struct regionlog *state = locallog_state(engine, log);
	uint32_t devices_id = log->active->args.devices_id;
	struct outdated *known = find(engine, log->uuid);

	/* A table that is only loaded may reconnect as well. */
	if ((!known && !devices_id) ||
	    (log->active->reconnect && livetable_is_another(engine, log->uuid, log->active->luid)))
		return;
	known = need(engine, log->uuid);
	/* A kernel reconnects also in the middle of the suspend that was asked for: follow_suspended() ends that. */
	if (!log->active->reconnect || known->suspended_id != devices_id)
		begin_anew(engine, known);
	if (known->used_id == devices_id && known->changeovers == state->changeovers)
		return;
	known->used_id = devices_id;
	known->changeovers = state->changeovers;
	save_used(engine, known);
}

void outdated_table_gone(struct engine *engine, const char *uuid)
{
	struct outdated *known = find(engine, uuid);

	if (known)
		begin_anew(engine, known);
}

/* The state cannot show that nodes which are away have replaced the devices, but the log device can. */
static bool is_log_later(const struct engine *engine, const char *uuid, uint32_t devices_id)
{
	const struct locallog *log = locallog_find(engine, uuid);

	for (const struct instance *instance = log ? log->instances : NULL; instance;
	     instance = instance->next)
		if (identity_log_is_later(engine, uuid, devices_id, instance->later_id))
			return true;
	return false;
}

/* Or are changing to them. */
static bool have_others_the_same(const struct engine *engine, const char *uuid, uint32_t devices_id)
{
	const struct regionlog *state = replica_find(engine->replica, uuid);

	return (state && state->devices_id == devices_id) ||
	       legs_are_next(engine, uuid, devices_id);
}

bool outdated_stays_refused(const struct engine *engine, const struct locallog *log,
			    const struct instance *instance)
{
	const struct outdated *known = find(engine, log->uuid);

	return known && instance->reconnect && instance->args.devices_id &&
	       known->suspended_id == instance->args.devices_id &&
	       !have_others_the_same(engine, log->uuid, known->suspended_id);
}

/* This node had these devices when it used the log last, and others have taken other ones; or all have changed since. */
static bool is_outdated(const struct engine *engine, const struct outdated *known,
			const struct instance *instance)
{
	const struct regionlog *state = replica_find(engine->replica, known->uuid);
	uint32_t devices_id = instance->args.devices_id;

	if (known->suspended_id == devices_id || instance->later_id)
		return true;
	return known->used_id && state && !legs_are_next(engine, known->uuid, devices_id) &&
	       regionlog_has_other_devices(state, engine->settings.node, devices_id) &&
	       (devices_id == known->used_id || state->changeovers > known->changeovers);
}

/* Live, as its kernel was not suspended since it was refused. */
static struct instance *find_refused(const struct locallog *log)
{
	struct instance *instance = log->instances;

	while (instance && ((instance->refused != ATTACH_OTHER_DEVICES &&
			     instance->refused != ATTACH_OTHER_DISKS) ||
			    instance->is_left_suspended))
		instance = instance->next;
	return instance;
}

static void ask(struct engine *engine, struct outdated *known, bool suspended)
{
	known->is_unsure = false;
	known->again_ms = engine->now_ms + AGAIN_MS;
	reconciler_want(engine, known->uuid,
			(struct device_change){suspended ? DEVICE_SUSPEND : DEVICE_RESUME,
					       known->suspended_id});
}

static bool stays_outdated(const struct engine *engine, struct outdated *known,
			   const struct instance *instance)
{
	/* Legs that clogd itself has changed it changes here as well, if it knows the disks. */
	if ((legs_of_table(engine, known->uuid, &instance->args).are_outdated &&
	     !is_log_later(engine, known->uuid, instance->args.devices_id)) ||
	    !is_outdated(engine, known, instance))
		return false;
	if (known->refused_ms == 0)
		known->refused_ms = engine->now_ms;
	return engine->now_ms >= known->refused_ms + SUSPEND_AFTER_MS;
}

static void follow_table(struct engine *engine, const struct locallog *log)
{
	const struct instance *instance = find_refused(log);
	struct outdated *known;

	if (!instance)
		return;
	known = need(engine, log->uuid);
	if (reconciler_wants_lasting(engine, known->uuid))
		return;
	known->has_other_disks = instance->refused == ATTACH_OTHER_DISKS;
	if (!(known->has_other_disks || stays_outdated(engine, known, instance)) ||
	    engine->now_ms < known->again_ms)
		return;
	/* Should this daemon end now, the next one knows. */
	set_suspended(engine, known, instance->args.devices_id);
	ask(engine, known, true);
}

/* The others have gone back to its devices, or clogd gives it their legs, and does that to none that others have suspended. */
static bool may_go_on(const struct engine *engine, const struct outdated *known)
{
	const struct logargs table = {.devices_id = known->suspended_id};

	if (known->has_other_disks || is_log_later(engine, known->uuid, known->suspended_id))
		return false;
	return have_others_the_same(engine, known->uuid, known->suspended_id) ||
	       legs_of_table(engine, known->uuid, &table).are_outdated;
}

/*
 * An earlier daemon has suspended the device, and the state may still count on its writes. Only another suspend would end that,
 * so the other nodes would wait for ever, and so would the next table here.
 */
static void end_former_part(struct engine *engine, struct outdated *known)
{
	const struct regionlog_node *own = node_own_part(engine, known->uuid);
	const struct locallog *log = locallog_find(engine, known->uuid);

	if (!own || !regionlog_may_write(own) || (log && log->instances))
		return;
	known->again_ms = engine->now_ms + AGAIN_MS;
	peers_unsync_own(engine, known->uuid);
	node_send_of(engine, known->uuid, OP_DETACH);
}

static void follow_suspended(struct engine *engine, struct outdated *known)
{
	bool may_resume;

	if (!known->suspended_id || reconciler_wants_lasting(engine, known->uuid) ||
	    engine->now_ms < known->again_ms)
		return;
	may_resume = may_go_on(engine, known);
	if (may_resume || known->is_unsure)
		ask(engine, known, !may_resume);
	else
		end_former_part(engine, known);
}

void outdated_follow(struct engine *engine)
{
	struct outdated *known;

	if (node_is_frozen(engine))
		return;
	for (const struct locallog *log = engine->logs; log; log = log->next)
		if (!log->resting)
			follow_table(engine, log);
	FOR_EACH_PART(engine, outdated, known)
		follow_suspended(engine, known);
}

static const char *cause(const struct outdated *known)
{
	return known->has_other_disks ? "its table does not have the mirror's disks"
				      : "the other nodes have replaced devices of its table";
}

static const char *remedy(const struct outdated *known)
{
	return known->has_other_disks ? "'clogctl table' makes" : "they have";
}

static void is_suspended(struct engine *engine, const struct outdated *known)
{
	const struct locallog *log = locallog_find(engine, known->uuid);
	struct instance *instance = log ? find_refused(log) : NULL;

	/* Somebody has resumed it with another table meanwhile. */
	if (!known->suspended_id)
		return;
	if (instance)
		instance->is_left_suspended = true;
	node_report(engine, REPORT_ERROR,
		    "%s: suspended, because %s, and it would read old data: load the table that %s",
		    node_log_name(known->uuid), cause(known), remedy(known));
}

static void is_not_suspended(struct engine *engine, struct outdated *known, int error)
{
	/* Whoever is changing its table will not take long. */
	known->is_unsure = error == -EBUSY;
	if (known->is_unsure || !known->suspended_id)
		return;
	set_suspended(engine, known, 0);
	if (error == DEVICE_GONE)
		return;
	known->again_ms = error == -EPERM || error == -EOPNOTSUPP ? UINT64_MAX
								  : engine->now_ms + AFTER_ERROR_MS;
	node_report(
		engine, REPORT_ERROR,
		"%s: %s, and it reads old data: load the table that %s. It is not suspended: %s",
		node_log_name(known->uuid), cause(known), remedy(known),
		error == -EPERM        ? "this system runs from it"
		: error == -EOPNOTSUPP ? "a leg is not in use"
				       : strerror(-error));
}

void outdated_answered(struct engine *engine, const char *uuid, enum device_change_kind kind,
		       int result)
{
	struct outdated *known = find(engine, uuid);
	bool asked = kind == DEVICE_SUSPEND;

	if (!known)
		return;
	if (asked && result == 0)
		is_suspended(engine, known);
	else if (asked)
		is_not_suspended(engine, known, result);
	else if (result == 0 || result == DEVICE_GONE)
		outdated_table_gone(engine, uuid);
}

const char *outdated_reason(const struct engine *engine, const char *uuid)
{
	const struct outdated *known = find(engine, uuid);

	if (!known || !known->suspended_id)
		return NULL;
	/* An earlier daemon may have found that. */
	if (known->has_other_disks)
		return *identity_refusal(engine, uuid)
			       ? identity_refusal(engine, uuid)
			       : "this table does not have the mirror's disks; the mirror is "
				 "suspended until it has a table made by 'clogctl table'";
	return "the other nodes have replaced devices of this table; the mirror is suspended until "
	       "it has their table";
}
