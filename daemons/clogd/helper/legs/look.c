/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/legs/look.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/state/label/label.h"
#include "cluster/state/stack/stack.h"
#include "common/text_append.h"
#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/labelled/leg_labels.h"
#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/clogd/helper/legs/fit.h"
#include "daemons/clogd/helper/legs/identify.h"
#include "daemons/clogd/helper/probe/leg_errors.h"
#include "daemons/clogd/helper/probe/legs_probe.h"
#include "daemons/clogd/helper/probe/multipath.h"
#include "daemons/clogd/helper/stack/abandoned.h"
#include "daemons/clogd/helper/stack/find.h"
#include "daemons/clogd/helper/stack/observe.h"
#include "daemons/clogd/helper/tables/known_disks.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/disks/block_tree.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/split_mirror.h"
#include "daemons/shared/files/change_note.h"

struct kernel_status {
	char letters[MIRROR_LETTERS_SIZE];
	bool is_resyncing;
};

static bool read_status(const char *name, struct kernel_status *status)
{
	struct dm_table line;

	if (dm_table_status(name, &line) || !mirror_line_letters(line.parameters, status->letters))
		return false;
	status->is_resyncing = mirror_line_is_resyncing(line.parameters);
	return true;
}

/* Returns legs_sight.errors, and adds legs_sight.read_errors to `of_reads`. */
static uint16_t read_errors(const struct legs_request *request, const struct legs_mirror *mirror,
			    uint16_t *of_reads)
{
	/* Without a layout the first resync has not ended, and only the first leg is complete. */
	size_t complete = request->has_layout ? request->layout.complete : 1;
	uint16_t errors = 0;
	struct kernel_status status;

	if (!read_status(mirror->name, &status))
		return 0;
	for (size_t i = 0; i < mirror->live.leg_count && status.letters[i]; i++) {
		int place = mirror->place_of_leg[i];

		if (place < 0 ||
		    !leg_errors_count(status.letters, i, complete, status.is_resyncing))
			continue;
		errors |= (uint16_t)(1U << place);
		if (leg_errors_are_of_reads(status.letters, i))
			*of_reads |= (uint16_t)(1U << place);
	}
	return errors;
}

/* The kernel may have given the number of a leg that is gone to one of the mirror's own devices. */
static bool is_own_device(const struct legs_mirror *mirror, const char *device)
{
	const char *names[] = {mirror->names.user, mirror->names.read, mirror->names.write};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct dm_state state;

		if (dm_table_state(names[i], &state) == 0 && state.exists &&
		    strcmp(state.number, device) == 0)
			return true;
	}
	return false;
}

static struct legs_places find_places(const struct legs_request *request,
				      const struct legs_mirror *mirror)
{
	uint16_t legs = mirror->live_places & (uint16_t) ~(1U << LEGS_LOG_PLACE);

	return (struct legs_places){
		.live = legs & (uint16_t)~mirror->displaced,
		.agreed = request->has_layout ? legs_places_in_use(&request->layout) : legs,
		.skipped = request->orders.offline | mirror->disks.list.absent,
		.doubtful = mirror->doubtful,
		/* The engine judges those in use: it may accept the identities that a running node has. */
		.foreign = mirror->foreign & (uint16_t)~legs,
		.misdirected = mirror->misdirected,
	};
}

/* The live table has the agreed layout, but another device than the right one in these places. */
static uint16_t find_displaced(const struct legs_request *request, const struct legs_mirror *mirror)
{
	bool is_agreed =
		!request->has_layout || mirror->live.devices_id == request->layout.devices_id;

	return is_agreed ? mirror->displaced : 0;
}

static uint16_t find_spares(const struct legs_mirror *mirror)
{
	size_t count = mirror->configured.leg_count;

	return (uint16_t)((1U << count) - (1U << (count - mirror->configured.spare_count)));
}

static struct legs_probe probe_of_leg(const struct legs_mirror *mirror,
				      const struct known_disks *disks, size_t place, bool is_unused)
{
	const struct mirror_leg *leg = &mirror->configured.legs[place];
	bool is_stranger = disks->strangers & (1U << place);
	struct legs_probe probe = {
		.offset_sectors = strtoull(leg->offset, NULL, 10),
		.length_sectors = mirror->table.length_sectors,
		.is_unused = is_unused,
		.is_held = is_unused && mirror_line_is_of_target(mirror->table.parameters) &&
			   block_tree_is_holder(mirror->state.number, leg->device),
		.has_label = label_is_id(mirror->disks.list.ids[place]),
		.is_spare = find_spares(mirror) & (1U << place),
		.digest = is_stranger ? 0 : disks->known[place].digest,
		.leg_offset_sectors = strtoull(mirror->live.legs[0].offset, NULL, 10),
	};

	if (!is_stranger || !is_own_device(mirror, leg->device))
		text_append(probe.device, sizeof(probe.device), "%s", leg->device);
	text_append(probe.leg_in_use, sizeof(probe.leg_in_use), "%s", mirror->live.legs[0].device);
	return probe;
}

#define LOG_PROBE_SECTORS 16

static void probe_disks(const struct legs_request *request, const struct legs_mirror *mirror,
			const struct known_disks *disks, uint16_t in_use,
			struct legs_finding findings[DISK_PLACES])
{
	struct legs_probe probes[DISK_PLACES] = {0};
	struct legs_probe *log = &probes[LEGS_LOG_PLACE];
	uint32_t sector_bytes = leg_disk_mirror_sector_bytes(LEG_DISK_SYSFS, &mirror->live);

	for (size_t i = 0; i < LEGS_LOG_PLACE; i++) {
		if (i < disks->count)
			probes[i] = probe_of_leg(mirror, disks, i, !(in_use & (1U << i)));
		probes[i].is_skipped = i >= disks->count || (request->orders.offline & (1U << i));
	}
	*log = (struct legs_probe){
		.is_skipped = !mirror->disks.list.shape.has_log ||
			      label_is_stand_in(mirror->disks.list.ids[LEGS_LOG_PLACE]),
		.length_sectors = LOG_PROBE_SECTORS,
		.is_unused = request->layout.log_in_memory,
		.devices_id = mirror->configured.devices_id,
	};
	memcpy(log->device, mirror->disks.numbers[LEGS_LOG_PLACE], sizeof(log->device));
	ulog_uuid_copy(log->log_of, request->uuid);
	for (size_t i = 0; i < DISK_PLACES; i++)
		probes[i].is_known_to_hang =
			!probes[i].is_skipped && multipath_holds_io_of(probes[i].device);
	legs_probe_all(probes, DISK_PLACES, findings);
	for (size_t i = 0; i < disks->count; i++)
		if (!probes[i].is_skipped && probes[i].is_unused &&
		    leg_disk_sector_bytes(LEG_DISK_SYSFS, probes[i].device) > sector_bytes)
			findings[i].obstacle = OBSTACLE_SECTORS;
	if (log->is_skipped)
		findings[LEGS_LOG_PLACE].obstacle = OBSTACLE_NONE;
}

/* A new table would make the kernel try a leg again that it has stopped reading for a good reason. */
static bool needs_other_tables(const struct legs_request *request, const struct legs_mirror *mirror,
			       uint16_t failing)
{
	return !(mirror->kind == MIRROR_LABELLED && failing &&
		 split_mirror_reads(&mirror->names, NULL).had_errors) &&
	       observe_has_wrong_form(request, mirror);
}

int look_at_disks(const struct legs_request *request, struct helper_legs *answer)
{
	struct legs_sight *sight = &answer->sight;
	struct legs_mirror mirror;
	struct legs_finding findings[DISK_PLACES];
	struct known_disks disks;
	struct legs_places places;
	uint16_t failing;
	uint16_t silent = 0;
	uint16_t displaced;
	uint16_t to_reload;
	struct label_findings labels;
	int error;

	activity_begin("find its devices and disks");
	error = find_mirror(request, &mirror);
	if (error)
		return error;
	if (abandoned_check(&mirror.names))
		return HELPER_ABANDONED;
	if (dm_table_state(mirror.name, &mirror.state))
		mirror.state = (struct dm_state){0};
	if (mirror.live.devices_id == request->layout.devices_id)
		members_detach_former(&request->record);
	places = find_places(request, &mirror);
	disks = (struct known_disks){.count = mirror.configured.leg_count};
	if (!mirror.is_from_record)
		known_disks_find(request->uuid, mirror.names.user, &mirror.configured, &places,
				 &disks);
	/* Before the probes, or a leg that fails in between would seem to work again. A later error causes another look. */
	sight->errors = read_errors(request, &mirror, &sight->read_errors);
	activity_begin("probe its disks");
	probe_disks(request, &mirror, &disks, places.live | places.agreed, findings);
	sight->unfit = fit_find_unfit(request, &mirror, findings);
	activity_begin("read its labels");
	labels = leg_labels_judge(request, &mirror, places.live | places.agreed, findings);
	/* A disk that has another WWID while it is in use has none of the data. */
	failing = (disks.strangers & places.agreed) | mirror.misdirected;
	sight->may_be_empty = find_spares(&mirror);
	for (size_t i = 0; i < DISK_PLACES; i++) {
		sight->obstacles[i] = findings[i].obstacle;
		if (findings[i].is_silent && !(failing & (1U << i)))
			silent |= (uint16_t)(1U << i);
		if (!findings[i].works)
			failing |= (uint16_t)(1U << i);
		if (findings[i].has_data)
			sight->may_be_empty &= (uint16_t) ~(1U << i);
	}
	displaced = find_displaced(request, &mirror);
	to_reload = stack_legs_to_reload(&request->layout, displaced, failing);
	failing |= displaced & (uint16_t)~to_reload;
	sight->table_id = mirror.live.devices_id;
	sight->configured = (uint8_t)disks.count;
	sight->spares = (uint8_t)mirror.configured.spare_count;
	sight->failing = failing;
	sight->silent = silent & (uint16_t)~displaced;
	sight->replaced = labels.replaced;
	if (!mirror.is_from_record)
		sight->replaced |= known_disks_take(request->uuid, &disks, findings);
	sight->changed = labels.changed;
	sight->is_changing = to_reload || change_note_exists(request->uuid) ||
			     needs_other_tables(request, &mirror, failing & places.live);
	identify_tell_disks(&mirror.disks, mirror.unusable, &answer->disks);
	return 0;
}

static bool needs_look(const struct device_entry *entry)
{
	struct kernel_status status;
	struct legs_names names;
	bool is_split;

	if (split_names_find(entry->name, &names, &is_split))
		is_split = false;
	if (is_split && abandoned_check(&names)) {
		abandoned_remove(&names);
		return false;
	}
	return change_note_exists(entry->uuid) ||
	       (read_status(entry->name, &status) && status.letters[strspn(status.letters, "A")]) ||
	       (is_split && split_mirror_reads(&names, NULL).had_errors);
}

/*
 * Lists the mirrors that have a leg with any status but A (alive), because the kernel may hold writes even after a transient
 * error. Also those that an earlier daemon has suspended in order to change their legs.
 */
int look_list_errors(const struct helper_request *request)
{
	const char *const *names = request->names;
	struct device_list list = {0};
	int error = *names ? device_dm_scan_named(names, &list) : device_dm_scan(&list);

	for (size_t i = 0; i < list.count; i++)
		if (needs_look(&list.entries[i]))
			helper_answer(&list.entries[i], sizeof(list.entries[i]));
	device_list_free(&list);
	return error;
}
