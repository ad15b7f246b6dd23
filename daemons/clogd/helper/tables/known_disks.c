/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/tables/known_disks.h"

#include <string.h>

#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/tables/table_cache.h"

static bool is_there(const struct leg_disk *disk)
{
	return disk->sequence || disk->id[0];
}

/* Changes when the mirror is made anew or gets other devices; 0 on kernels that do not count disks. */
static uint64_t identify_mirror(const char *name, uint32_t devices_id)
{
	struct dm_state state;
	struct leg_disk device;

	if (dm_table_state(name, &state) < 0 || !state.exists)
		return 0;
	leg_disk_identify(LEG_DISK_SYSFS, state.number, &device);
	return device.sequence ? device.sequence << 32 | devices_id : 0;
}

/* Under another device number it takes proof. */
static bool is_known_disk(const struct leg_disk *known, const struct leg_disk *now)
{
	if (strcmp(known->device, now->device) == 0)
		return leg_disk_is_same(known, now);
	return leg_disk_has_id(now, known->id);
}

/* The disks of a mirror that was made anew or reloaded are whatever its table says. */
static bool is_named_anew(const struct leg_disk *known, const struct leg_disk *now,
			  const struct legs_places *places, uint16_t place, bool was_live)
{
	bool is_renumbered = strcmp(known->device, now->device) != 0;

	if ((places->doubtful | places->foreign) & place)
		return false;
	if (was_live)
		return is_renumbered && (places->live & place);
	return (places->agreed & place) || (is_renumbered && !is_known_disk(known, now));
}

void known_disks_find(const char *uuid, const char *name, const struct mirror_line *configured,
		      const struct legs_places *places, struct known_disks *disks)
{
	uint64_t this_mirror = identify_mirror(name, configured->devices_id);

	*disks = (struct known_disks){.count = configured->leg_count, .foreign = places->foreign};
	table_cache_load_disks(uuid, disks->known, disks->count);
	for (size_t i = 0; i < disks->count; i++) {
		struct leg_disk *known = &disks->known[i];
		struct leg_disk *now = &disks->now[i];
		uint16_t place = (uint16_t)(1U << i);
		bool was_live = this_mirror && known->mirror == this_mirror;

		leg_disk_identify(LEG_DISK_SYSFS, configured->legs[i].device, now);
		if (places->misdirected & place)
			known->replaced = true;
		if (!is_there(now) || (places->skipped & place))
			continue;
		if (is_named_anew(known, now, places, place, was_live))
			*known = *now;
		if (!is_known_disk(known, now) || (places->foreign & place)) {
			disks->strangers |= place;
			continue;
		}
		memcpy(known->device, now->device, sizeof(known->device));
		if (places->live & places->agreed & place) {
			*known = *now;
			known->digest = LEG_DISK_NOT_READ;
			known->mirror = this_mirror;
		}
	}
}

uint16_t known_disks_take(const char *uuid, struct known_disks *disks,
			  const struct legs_finding *findings)
{
	uint16_t replaced = disks->strangers;

	for (size_t i = 0; i < disks->count; i++) {
		uint16_t place = (uint16_t)(1U << i);

		if (!(disks->strangers & place)) {
			disks->known[i].digest = findings[i].digest;
		} else if (findings[i].obstacle == OBSTACLE_NONE && !(disks->foreign & place)) {
			disks->known[i] = disks->now[i];
			disks->known[i].replaced = true;
		}
		if (disks->known[i].replaced)
			replaced |= place;
	}
	table_cache_store_disks(uuid, disks->known, disks->count);
	return replaced;
}
