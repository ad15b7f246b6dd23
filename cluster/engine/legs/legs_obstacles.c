/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks that answer, but must not be used. This node reports them as failing. */
#include "cluster/engine/legs/legs_internal.h"

#include <errno.h>
#include <stdio.h>

#include "cluster/engine/node/node.h"
#include "cluster/state/label/label.h"

/* A disk that returns is written to at once: it gets what it missed, or the log. */
#define ON_TRIAL_MS 60000

#define FAILED_RETURNS_MAX 12 /* centuries, and no overflow */

#define TEXT_SIZE 256

#define ERASE "its data is no longer needed, erase it with 'blkdiscard -zf'"

static const char *const texts[] = {
	[OBSTACLE_NONE] = "",
	[OBSTACLE_BUSY] = "it is mounted, or belongs to another mirror or device",
	[OBSTACLE_DATA] = ("it is not empty, and may belong to another mirror; if " ERASE),
	[OBSTACLE_SECTORS] = "its sectors are larger than the mirror's; replace it",
	[OBSTACLE_UNEXAMINED] = "clogd has not read yet what is on it",
	[OBSTACLE_SMALL] = "it is too small for the mirror; enlarge and rescan it, or replace it",
	[OBSTACLE_READ_ONLY] = "it is read-only",
};

/*
 * The disks whose content would be lost if they were put into use: all but the legs in use, and missing legs that are
 * still the same disks.
 */
static uint16_t would_be_overwritten(const struct engine *engine, const struct legs_watch *watch,
				     const struct legs_sight *sight)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t all = (uint16_t)((1U << sight->configured) - 1);
	uint16_t own;

	if (!record)
		return all & (uint16_t) ~(all >> sight->spares);
	own = (uint16_t)(((1U << record->entry.configured) - 1) & ~legs_stale_places(record) &
			 ~sight->replaced);
	return (uint16_t)((all & ~own & ~legs_places_in_use(&record->entry.layout)) |
			  (record->entry.layout.log_in_memory ? LEGS_LOG_BIT : 0));
}

static bool has_label(const struct engine *engine, const struct legs_watch *watch, uint8_t place)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return record && label_is_id(disk_set_id_at(&record->disks, place, ""));
}

static void report(struct engine *engine, const struct legs_watch *watch, uint8_t place,
		   bool is_replaced, const char *text)
{
	const char *name = node_log_name(watch->uuid);

	if (place == LEGS_LOG_PLACE)
		node_report(engine, REPORT_WARNING, "%s: the log device is not used again: %s",
			    name, text);
	else if (is_replaced && !has_label(engine, watch, place))
		node_report(engine, REPORT_WARNING,
			    "%s: another disk is in the place of leg %u, and cannot be used: %s",
			    name, place + 1, text);
	else
		node_report(engine, REPORT_WARNING, "%s: leg %u cannot be used: %s", name,
			    place + 1, text);
}

static bool awaits_retry(const struct engine *engine, const struct legs_watch *watch, uint8_t place)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	if (!record || engine->now_ms >= watch->disks[place].retry_ms)
		return false;
	return place == LEGS_LOG_PLACE ? record->entry.layout.log_in_memory
				       : !legs_uses(&record->entry.layout, place) &&
						 !(record->entry.readd & (1U << place));
}

static void describe_retry(const struct engine *engine, const struct legs_disk *disk, char *text,
			   size_t size)
{
	(void)snprintf(text, size, "it can be read, but %s; clogd tries again in %llu min",
		       disk->was_refused
			       ? "the kernel refused a table with it, see the kernel's log"
			       : "writes to it failed",
		       (unsigned long long)(disk->retry_ms - engine->now_ms + 59999) / 60000);
}

/*
 * Only the mirror can find out whether a disk takes writes, and each try pauses it twice. So the time until the next one
 * grows fourfold, without a limit.
 */
static void postpone(struct engine *engine, struct legs_watch *watch, uint16_t places,
		     bool was_refused)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct legs_disk *disk = &watch->disks[place];
		char text[TEXT_SIZE];

		if (!(places & (1U << place)) || engine->now_ms < disk->retry_ms)
			continue;
		if (!disk->returned_ms || engine->now_ms > disk->returned_ms + ON_TRIAL_MS) {
			disk->failed_returns = 0;
			continue;
		}
		if (disk->failed_returns < FAILED_RETURNS_MAX)
			disk->failed_returns++;
		disk->returned_ms = 0;
		disk->was_refused = was_refused;
		disk->retry_ms = engine->now_ms + ((uint64_t)engine->settings.return_after_ms
						   << 2 * disk->failed_returns);
		describe_retry(engine, disk, text, sizeof(text));
		report(engine, watch, place, false, text);
	}
}

void legs_disks_refuse_writes(struct engine *engine, struct legs_watch *watch, uint16_t places)
{
	postpone(engine, watch, places, false);
}

/*
 * The kernel has refused the table with the agreed legs, and the look shows no reason. Writes wait on all nodes, so the legs that
 * this table adds are blamed. They lack data, and so nothing is lost if that is wrong.
 */
static uint16_t find_refused(const struct engine *engine, const struct legs_watch *watch,
			     const struct legs_sight *sight)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	const struct legs_layout *layout = record ? &record->entry.layout : NULL;
	const struct table_change *change = &watch->change;
	bool is_about_a_disk = (change->error == -EINVAL && !*change->refusal) ||
			       change->error == -EROFS || change->error == -EACCES;

	if (!layout || !is_about_a_disk || change->tried_id != layout->devices_id ||
	    sight->table_id == layout->devices_id || (sight->failing & legs_in_use(engine, watch)))
		return 0;
	return legs_places_in_use(layout) & (uint16_t)~legs_places_complete(layout);
}

/* A missing leg that has shrunk has lost its end, also if it is enlarged again. So the regions that it has missed are not enough. */
static void follow_shrunk(struct engine *engine, const struct legs_watch *watch,
			  const struct legs_sight *sight)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t missing;

	if (!record || !legs_any_missing(record) || !record->missed_from)
		return;
	missing = sight->unfit & (uint16_t) ~(would_be_overwritten(engine, watch, sight) |
					      legs_places_in_use(&record->entry.layout));
	for (uint8_t place = 0; place < LEGS_MAX; place++)
		if ((missing & PLACE_BIT(place)) && sight->obstacles[place] == OBSTACLE_SMALL) {
			legs_send_later(engine, watch->uuid, &record->entry);
			return;
		}
}

uint16_t legs_find_obstacles(struct engine *engine, struct legs_watch *watch,
			     const struct legs_sight *sight)
{
	uint16_t broken = sight->failing & (uint16_t)~sight->unfit;
	uint16_t examined = (would_be_overwritten(engine, watch, sight) | sight->unfit) &
			    (uint16_t) ~(broken | watch->look.skipped);
	uint16_t failing = find_refused(engine, watch, sight);

	postpone(engine, watch, failing, true);
	follow_shrunk(engine, watch, sight);
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct legs_disk *disk = &watch->disks[place];
		uint16_t bit = (uint16_t)(1U << place);
		enum disk_obstacle obstacle =
			examined & bit ? sight->obstacles[place] : OBSTACLE_NONE;
		bool is_new;

		/* Somebody may be repairing it, and the next look that succeeds tells when that is done. */
		if (broken & bit)
			*disk = (struct legs_disk){0};
		is_new = obstacle != disk->obstacle;
		disk->obstacle = obstacle;
		if (is_new && obstacle != OBSTACLE_NONE && obstacle != OBSTACLE_UNEXAMINED) {
			char text[TEXT_SIZE];

			legs_describe_obstacle(engine, watch, place, text, sizeof(text));
			report(engine, watch, place, sight->replaced & bit, text);
		}
		if (obstacle != OBSTACLE_NONE || awaits_retry(engine, watch, place))
			failing |= bit;
	}
	return failing;
}

void legs_disks_changed(const struct engine *engine, struct legs_watch *watch, uint16_t before,
			uint16_t after)
{
	for (uint8_t place = 0; place < DISK_PLACES; place++) {
		struct legs_disk *disk = &watch->disks[place];

		if (before & ~after & PLACE_BIT(place))
			disk->dropped_ms = engine->now_ms;
		if (after & ~before & PLACE_BIT(place)) {
			disk->returned_ms = engine->now_ms;
			disk->retry_ms = 0;
			disk->is_erasable = false;
		}
	}
}

void legs_describe_obstacle(const struct engine *engine, const struct legs_watch *watch,
			    uint8_t place, char *text, size_t size)
{
	const struct legs_disk *disk = &watch->disks[place];
	const char *competitor =
		disk->obstacle == OBSTACLE_NONE && !(watch->look.failing & (1U << place))
			? legs_spares_competitor(engine, watch, place)
			: NULL;
	const char *taker =
		disk->obstacle == OBSTACLE_DATA ? legs_spares_other_taker(engine, watch) : NULL;
	const char *name = engine->ports.name_mirror
				   ? engine->ports.name_mirror(engine->ports.context, watch->uuid)
				   : watch->uuid;

	/* Erasing it would only remove its label. */
	if (disk->obstacle == OBSTACLE_DATA && has_label(engine, watch, place))
		(void)snprintf(text, size,
			       "it has diverged, and may have writes that the other legs lack; "
			       "'clogctl leg %s return %u' overwrites it",
			       name, place + 1);
	else if (disk->obstacle == OBSTACLE_SIGNATURE)
		(void)snprintf(
			text, size,
			"another program has formatted it, see 'clogctl examine'; if nothing "
			"needs that data, 'clogctl leg %s return %u' overwrites it",
			name, place + 1);
	else if (taker)
		(void)snprintf(text, size,
			       "it is not empty, and may be the spare that mirror %s has taken; if "
			       "it is not, and " ERASE,
			       node_log_name(taker));
	else if (competitor)
		(void)snprintf(text, size,
			       "mirror %s has taken a spare, which may be this disk; if it is not, "
			       "run 'clogctl leg %s return %u'",
			       node_log_name(competitor), name, place + 1);
	else if (awaits_retry(engine, watch, place))
		describe_retry(engine, disk, text, size);
	else
		(void)snprintf(text, size, "%s", texts[disk->obstacle]);
}

void legs_forget_obstacles(struct legs_watch *watch)
{
	for (size_t place = 0; place < DISK_PLACES; place++)
		watch->disks[place] = (struct legs_disk){0};
}
