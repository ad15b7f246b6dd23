/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds a mirror by its uuid: its devices, its table, and the administrator's. */
#include "daemons/clogd/helper/stack/legs_child_request.h"
#include "daemons/shared/labels/device_find.h"

#include <errno.h>

#include "daemons/clogd/helper/stack/legs_child_members.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/files/table_cache.h"
#include "daemons/shared/labels/label_member.h"

/* Undoes the word first:N, which puts another leg first while the usual one lacks data. */
static int put_in_order(const struct legs_mirror *mirror, struct dm_table *table)
{
	struct mirror_line line;
	int error;

	*table = mirror->table;
	if (!mirror->live.first_leg)
		return 0;
	error = mirror_line_parse(mirror->table.parameters, &line);
	if (error)
		return error;
	mirror_line_put_in_order(&line);
	return mirror_line_render(&line, line.devices_id, false, line.legs, line.leg_count,
				  table->parameters);
}

void legs_child_add_spares(struct mirror_line *line)
{
	for (size_t i = 0; i < line->spare_count; i++)
		line->legs[line->leg_count++] =
			(struct mirror_leg){.device = line->spares[i], .offset = "0"};
}

static int load_configured(const struct legs_request *request, struct legs_mirror *mirror)
{
	const struct disk_set *set = &request->record.disks;
	const char *uuid = request->uuid;
	int error =
		next_table_find_configured(uuid, request->configured_id, &mirror->configured_table);

	if (error && set->shape.devices_id == request->configured_id &&
	    next_table_derive(uuid, set, &mirror->table) == 0)
		error = next_table_find_configured(uuid, request->configured_id,
						   &mirror->configured_table);
	return error;
}

static void follow_redefinition(const struct legs_request *request, struct legs_mirror *mirror)
{
	const char *uuid = request->uuid;
	struct next_table next;

	mirror->redefined_sectors = 0;
	mirror->has_former_log = false;
	if (!next_table_load(uuid, mirror->configured.devices_id, &next))
		return;
	mirror->redefined_sectors = next_table_wanted_sectors(uuid, &request->record.disks, &next,
							      mirror->table.length_sectors);
	mirror->has_former_log = next.base_id != next.devices_id &&
				 mirror->live.devices_id == next.base_live_id &&
				 next.sources[LEGS_LOG_PLACE] != LEGS_LOG_PLACE;
	next_table_move_disks(uuid, &next);
	if (mirror->redefined_sectors && mirror->live.devices_id != next.base_live_id)
		legs_child_detach_former(&next);
}

/* A labelled mirror never shrinks. A node that was starting it while it grew has had no vote, and so has no next table. */
static void follow_growth(const struct mirror_shape *shape, struct legs_mirror *mirror)
{
	if (mirror->kind == MIRROR_LABELLED && shape->devices_id == mirror->configured.devices_id)
		mirror->redefined_sectors = shape->size_sectors;
}

/* The administrator's table is saved while it is live, because clogd's own tables name only the legs in use. */
static int find_configured(const struct legs_request *request, struct legs_mirror *mirror)
{
	int error;

	if (!request->configured_id || mirror->live.devices_id == request->configured_id) {
		error = put_in_order(mirror, &mirror->configured_table);
		if (!error)
			table_cache_store(request->uuid, &mirror->configured_table);
	} else {
		error = load_configured(request, mirror);
	}
	if (error)
		return error;
	error = mirror_line_parse(mirror->configured_table.parameters, &mirror->configured);
	if (error)
		return error;
	legs_child_add_spares(&mirror->configured);
	/* "clogctl tune" may have changed it since that table was saved. */
	mirror->configured.type = mirror->live.type;
	follow_redefinition(request, mirror);
	follow_growth(&request->record.disks.shape, mirror);
	legs_child_choose(&DISK_ROOTS, request, mirror);
	if (mirror->disks.list.shape.size_sectors < mirror->redefined_sectors)
		mirror->disks.list.shape.size_sectors = mirror->redefined_sectors;
	return 0;
}

int legs_child_find_names(const char *uuid, struct legs_names *names, bool *is_split)
{
	struct device_entry found;
	int error = device_dm_find(uuid, &found);

	return error ? error : split_names_find(found.name, names, is_split);
}

static enum mirror_kind find_kind(const char *uuid, const struct mirror_line *live)
{
	if (mirror_line_has_word(live, LOGARGS_LABELLED))
		return MIRROR_LABELLED;
	if (!live->devices_id)
		return MIRROR_PLAIN;
	return label_mirror_is_labelled(uuid) ? MIRROR_ADOPTED : MIRROR_NUMBERED;
}

int legs_child_find(const struct legs_request *request, struct legs_mirror *mirror)
{
	int error = legs_child_find_names(request->uuid, &mirror->names, &mirror->is_split);

	if (error)
		return error;
	mirror->name = mirror->is_split ? mirror->names.write : mirror->names.user;
	error = dm_table_read(mirror->name, false, &mirror->table);
	if (!error)
		error = mirror_line_parse(mirror->table.parameters, &mirror->live);
	if (error)
		return error;
	mirror->kind = find_kind(request->uuid, &mirror->live);
	error = find_configured(request, mirror);
	if (!error && mirror->kind >= MIRROR_ADOPTED &&
	    legs_child_attach_members(request->uuid, &request->record.disks, &mirror->disks.list))
		error = find_configured(request, mirror);
	return error;
}

int legs_child_remove(const char *name)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	return error || !state.exists ? error : dm_table_remove(name);
}

bool legs_child_is_abandoned(const struct legs_names *names)
{
	struct dm_state write;
	struct dm_state user;

	return dm_table_state(names->write, &write) == 0 && write.has_live &&
	       write.open_count == 0 && dm_table_state(names->user, &user) == 0 &&
	       !(write.suspended && user.exists);
}

bool legs_child_remove_abandoned(const char *name)
{
	struct legs_names names;
	bool is_split;

	if (split_names_find(name, &names, &is_split) < 0 || !is_split ||
	    !legs_child_is_abandoned(&names))
		return false;
	(void)legs_child_remove(names.write);
	(void)legs_child_remove(names.read);
	return true;
}
