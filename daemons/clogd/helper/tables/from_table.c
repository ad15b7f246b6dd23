/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/tables/from_table.h"

#include "daemons/clogd/helper/labelled/members.h"
#include "daemons/clogd/helper/tables/choose_disks.h"
#include "daemons/shared/tables/next_table.h"
#include "daemons/shared/tables/table_cache.h"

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

	mirror->agreed_sectors = 0;
	mirror->has_former_log = false;
	if (!next_table_load(uuid, mirror->configured.devices_id, &next))
		return;
	mirror->agreed_sectors = next_table_wanted_sectors(uuid, &request->record.disks, &next,
							   mirror->table.length_sectors);
	mirror->has_former_log = next.base_id != next.devices_id &&
				 mirror->live.devices_id == next.base_live_id &&
				 next.sources[LEGS_LOG_PLACE] != LEGS_LOG_PLACE;
	next_table_move_disks(uuid, &next);
}

/* A labelled mirror never shrinks. A node that was starting it while it grew has had no vote, and so has no next table. */
static void follow_growth(const struct mirror_shape *shape, struct legs_mirror *mirror)
{
	if (mirror->kind == MIRROR_LABELLED && shape->devices_id == mirror->configured.devices_id)
		mirror->agreed_sectors = shape->size_sectors;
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
	mirror_line_add_spares(&mirror->configured);
	/* "clogctl tune" may have changed it since that table was saved. */
	mirror->configured.type = mirror->live.type;
	follow_redefinition(request, mirror);
	follow_growth(&request->record.disks.shape, mirror);
	choose_disks(&DISK_ROOTS, request, mirror);
	if (mirror->disks.list.shape.size_sectors < mirror->agreed_sectors)
		mirror->disks.list.shape.size_sectors = mirror->agreed_sectors;
	return 0;
}

int from_table_describe(const struct legs_request *request, struct legs_mirror *mirror)
{
	int error = find_configured(request, mirror);

	if (!error && mirror->kind >= MIRROR_ADOPTED &&
	    members_attach(request->uuid, &request->record.disks, &mirror->disks.list))
		error = find_configured(request, mirror);
	return error;
}
