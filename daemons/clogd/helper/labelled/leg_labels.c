/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/labelled/leg_labels.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/shared/activity.h"
#include "daemons/shared/files/label_file.h"
#include "daemons/shared/labels/label_member.h"
#include "daemons/shared/labels/label_scan.h"
#include "daemons/shared/labels/label_update.h"

static bool follow_daemon(const struct legs_request *request, struct label_record *record)
{
	return label_follow(record, &request->record.disks, &request->record.entry);
}

static int update_labels(const struct legs_request *request, const struct label_update *update)
{
	struct label_record record;

	if (!label_file_load(request->uuid, &record))
		return -ENODATA;
	if (!follow_daemon(request, &record) && update->layout_id)
		return -EBUSY;
	return label_update_from(&record, update);
}

int leg_labels_secure(const struct legs_request *request)
{
	const struct label_update update = {.layout_id = request->layout.devices_id,
					    .timeout_ms = LABEL_DISK_HURRIED_MS};

	activity_begin("write its labels");
	return request->has_layout && label_mirror_is_labelled(request->uuid)
		       ? update_labels(request, &update)
		       : 0;
}

void leg_labels_refresh(const struct legs_request *request)
{
	(void)update_labels(request, &(struct label_update){.timeout_ms = LABEL_DISK_HURRIED_MS});
}

int leg_labels_advance(const struct legs_request *request)
{
	const struct label_update update = {
		.advances = true, .checks_legs = true, .timeout_ms = LABEL_DISK_HURRIED_MS};

	return update_labels(request, &update);
}

/* --- the look --- */

struct look {
	const struct legs_request *request;
	const struct disk_list *list;
	struct legs_finding *findings;
	uint16_t in_use;
	struct label_reading reading; /* of the legs in use */
	struct label_record newest;   /* of those, with the daemon's layout */
	uint16_t lost;                /* places whose disk is to be searched for */
	struct label_findings found;
};

/* A disk that only fails stays where it is: a scan could find a device below it, and bypass it. */
static bool has_vanished(int error)
{
	return error == -ENXIO || error == -ENODEV || error == -ENOMEDIUM;
}

static const struct label_disk *find_read(const struct label_reading *reading, const char *number)
{
	for (size_t i = 0; i < reading->count; i++)
		if (strcmp(reading->disks[i].number, number) == 0)
			return &reading->disks[i];
	return NULL;
}

/* An array can put another LUN, or an earlier state of this one, behind a device that is open. */
static void judge_used(struct look *look, uint8_t place)
{
	const char *id = look->list->ids[place];
	char number[DISK_NUMBER_SIZE];
	const struct label_disk *disk =
		label_member_disk(id, number) ? NULL : find_read(&look->reading, number);

	if (!disk || has_vanished(disk->error))
		look->lost |= PLACE_BIT(place);
	if (!disk || disk->error)
		return;
	if (!label_disk_is(disk, id) || label_disk_is_clone(disk) ||
	    !label_is_target(&look->newest, &disk->label))
		look->findings[place].works = false;
	/* The last complete leg is never dropped, and any other not at once. Until then I/O must not reach somebody else's volume. */
	if (!label_disk_is(disk, id)) {
		look->found.changed |= PLACE_BIT(place);
		(void)label_member_remap(id, NULL);
	}
}

static void judge_unused(struct look *look, uint8_t place)
{
	struct legs_finding *finding = &look->findings[place];
	const char *id = look->list->ids[place];
	struct label_disk disk = {0};
	enum label_state state;

	disk.error = label_member_disk(id, disk.number);
	if (!disk.error)
		label_disk_read(&disk, 1, LABEL_DISK_HURRIED_MS);
	if (disk.error || !label_disk_is(&disk, id) || label_disk_is_clone(&disk) ||
	    disk.label.is_overwritten) {
		finding->works = false;
		if (disk.error && !has_vanished(disk.error))
			return;
		look->lost |= PLACE_BIT(place);
		(void)label_member_remap(id, NULL);
		return;
	}
	state = label_judge(&look->newest, &disk.label);
	if (state == LABEL_ROLLED_BACK || state == LABEL_DIVERGED ||
	    label_has_lost_log(&disk.label.record, &disk.label))
		look->found.replaced |= PLACE_BIT(place);
	/* It has writes that no other leg has, which only an administrator may give up. */
	if (state == LABEL_DIVERGED && !(look->newest.entry.readd & PLACE_BIT(place)))
		finding->obstacle = OBSTACLE_DATA;
	/* The write map of a diverged disk lacks the writes that were made with the log in memory. */
	else if (disk.is_busy ||
		 (state == LABEL_DIVERGED && label_disk_void_map(&disk, LABEL_DISK_HURRIED_MS)))
		finding->works = false;
	else if (finding->obstacle == OBSTACLE_UNEXAMINED && state != LABEL_NO_MEMBER)
		finding->obstacle = OBSTACLE_NONE;
}

/*
 * A disk that is out of use, and was overwritten, gets its label back and then a full copy. But a signature means that somebody
 * has data there, and may still be writing from another host: then the disk stays free until an administrator gives it back.
 */
static void reclaim(struct look *look, uint8_t place, const struct label_disk *disk)
{
	const struct label *label = &disk->label;
	bool is_wanted = look->newest.entry.readd & PLACE_BIT(place);
	enum disk_obstacle obstacle = OBSTACLE_NONE;

	if (label_record_is_newer(&label->record, &look->newest))
		return;
	if (*disk->signature && !(look->request->orders.erasable & PLACE_BIT(place)))
		obstacle = OBSTACLE_SIGNATURE;
	else if (!is_wanted && label_judge(&look->newest, label) == LABEL_DIVERGED)
		obstacle = OBSTACLE_DATA;
	else if (disk->is_busy || label_member_remap(label->header.id, disk) == -EBUSY)
		obstacle = OBSTACLE_BUSY;
	else
		(void)label_disk_restore(disk, &label->header, look->newest.shape.size_sectors,
					 false);
	look->found.replaced |= PLACE_BIT(place);
	if (obstacle != OBSTACLE_NONE)
		look->findings[place] = (struct legs_finding){.works = true, .obstacle = obstacle};
}

/*
 * A node starts without the legs that are out of use, and the others may take one back before this node's first look. Its probe
 * has then failed only because it had no disk yet.
 */
static void map_used(struct look *look, uint8_t place, const struct label_disk *disk)
{
	const char *id = look->list->ids[place];
	char number[DISK_NUMBER_SIZE];
	bool had_no_disk = label_member_disk(id, number) != 0;

	if (label_member_remap(id, disk) == 0 && had_no_disk)
		look->findings[place].works = true;
}

/* The next look probes what this one finds. */
static void search(struct look *look)
{
	struct label_scan scan;

	label_scan_take(LABEL_SCAN_FREE, LABEL_DISK_HURRIED_MS, &scan);
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		const char *id = look->list->ids[place];
		const struct label_disk *twin;
		const struct label_disk *disk =
			label_scan_find(&scan, look->request->uuid, id, &twin);

		if (!(look->lost & PLACE_BIT(place)) || !disk || label_disk_is_clone(disk) ||
		    (twin && !label_disk_is_clone(twin)))
			continue;
		if (!(look->in_use & PLACE_BIT(place)) && disk->label.is_overwritten)
			reclaim(look, place, disk);
		else if (!(look->in_use & PLACE_BIT(place)))
			(void)label_member_remap(id, disk);
		else if (label_is_target(&look->newest, &disk->label))
			map_used(look, place, disk);
	}
	label_scan_free(&scan);
}

static void judge(struct look *look, uint16_t places)
{
	if (!label_file_load(look->request->uuid, &look->newest) ||
	    !follow_daemon(look->request, &look->newest) ||
	    look->newest.shape.devices_id != look->list->shape.devices_id)
		return;
	label_reading_take_members(&look->newest, places & look->in_use, LABEL_DISK_HURRIED_MS,
				   &look->reading);
	look->newest = look->reading.newest;
	if (!follow_daemon(look->request, &look->newest))
		return;
	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		if (!(places & PLACE_BIT(place)))
			continue;
		if (look->in_use & PLACE_BIT(place))
			judge_used(look, place);
		else if (!(look->request->orders.offline & PLACE_BIT(place)))
			judge_unused(look, place);
		else /* so that it can be disconnected */
			(void)label_member_remap(look->list->ids[place], NULL);
	}
	if (look->lost)
		search(look);
}

/*
 * Writes wait until the failing leg is dropped, and labels can be read afterwards. A node that does not use the present legs
 * yet may not get one dropped, and has to find its disk.
 */
static bool is_urgent(const struct look *look, const struct legs_mirror *mirror)
{
	const struct legs_request *request = look->request;
	bool any_fails = false;
	bool can_go_on = false;

	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		if (!(look->in_use & PLACE_BIT(place)))
			continue;
		if (!look->findings[place].works)
			any_fails = true;
		else if (request->has_layout ? legs_is_complete(&request->layout, place) : !place)
			can_go_on = true;
	}
	return any_fails && can_go_on && !mirror->state.suspended &&
	       (!request->has_layout || request->layout.devices_id == mirror->live.devices_id);
}

struct label_findings leg_labels_judge(const struct legs_request *request,
				       const struct legs_mirror *mirror, uint16_t in_use,
				       struct legs_finding findings[DISK_PLACES])
{
	uint16_t places = 0;
	struct label_findings found = {0};
	struct look *look;

	for (uint8_t place = 0; place < LEGS_MAX; place++) {
		struct legs_finding *finding = &findings[place];

		if (!label_is_id(mirror->disks.list.ids[place]))
			continue;
		finding->has_data = false;
		if (finding->obstacle == OBSTACLE_NONE || finding->obstacle == OBSTACLE_DATA)
			finding->obstacle = OBSTACLE_UNEXAMINED;
		places |= PLACE_BIT(place);
	}
	if (!places)
		return found;
	look = memory_new(1, sizeof(*look));
	look->request = request;
	look->list = &mirror->disks.list;
	look->findings = findings;
	look->in_use = in_use;
	if (!is_urgent(look, mirror))
		judge(look, places);
	found = look->found;
	free(look);
	return found;
}
