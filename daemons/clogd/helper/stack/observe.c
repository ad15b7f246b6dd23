/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/observe.h"

#include <errno.h>
#include <string.h>

#include "daemons/clogd/helper/mirror/legs_mirror.h"
#include "daemons/shared/dm/split_mirror.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/stack/executor.h"

static struct stack_table describe(const char *uuid, const struct dm_table *table)
{
	struct stack_table described = {STACK_OTHER, .length_sectors = table->length_sectors};
	struct mirror_line line;

	if (strcmp(table->type, "delay") == 0)
		described.target = STACK_DELAY;
	if (strcmp(table->type, "mirror") != 0 || mirror_line_parse(table->parameters, &line) < 0 ||
	    strcmp(line.uuid, uuid) != 0)
		return described;
	described.target = STACK_MIRROR;
	described.devices_id = line.devices_id;
	described.is_own_target = mirror_line_is_of_target(table->parameters);
	described.spares = (uint8_t)line.spare_count;
	return described;
}

/* Writes wait while this runs, so it reads no table that is known already or decides nothing. */
static int observe_table(const struct legs_request *request, const struct legs_mirror *mirror,
			 enum stack_role role, bool loaded, struct stack_table *described)
{
	const char *name = executor_name(&mirror->names, role);
	struct dm_table table;
	int error;

	if (role == STACK_READ) {
		*described = loaded || mirror->kind != MIRROR_LABELLED
				     ? (struct stack_table){STACK_READS, .legs = 1}
				     : split_mirror_reads(&mirror->names, &mirror->live);
		return 0;
	}
	if (!loaded && strcmp(name, mirror->name) == 0) {
		*described = describe(request->uuid, &mirror->table);
		described->displaced = mirror->displaced;
		return 0;
	}
	error = dm_table_read(name, loaded, &table);
	/* A table of several targets has no type here, and so counts as STACK_OTHER. */
	if (error && error != -ENODATA)
		return error;
	*described = describe(request->uuid, &table);
	return 0;
}

static int observe_device(const struct legs_request *request, const struct legs_mirror *mirror,
			  enum stack_role role, struct stack_device *device)
{
	struct dm_state state;
	int error = dm_table_state(executor_name(&mirror->names, role), &state);

	if (error)
		return error;
	device->exists = state.exists;
	device->suspended = state.suspended;
	if (state.has_live)
		error = observe_table(request, mirror, role, false, &device->live);
	if (!error && state.has_loaded)
		error = observe_table(request, mirror, role, true, &device->loaded);
	return error;
}

static void choose_reads(const struct legs_request *request, struct stack_observed *observed)
{
	const struct own_record *record = &request->record;

	stack_choose_reads(observed, request->has_layout ? &request->layout : NULL, &record->entry,
			   record->has_preferred ? record->preferred : -1);
}

int observe_stack(const struct legs_request *request, const struct legs_mirror *mirror,
		  struct stack_observed *observed)
{
	int error = 0;

	*observed = (struct stack_observed){
		.is_changing = change_note_exists(request->uuid),
		.changing_sectors = change_note_sectors(request->uuid),
		.configured_id = mirror->configured.devices_id,
		.unusable = mirror->unusable,
		.reserved_sectors = mirror_line_reserved_sectors(&mirror->live),
	};
	/* A reload keeps the table as it is. */
	if (request->has_layout) {
		observed->agreed_sectors = mirror->agreed_sectors;
		observed->agreed_spares = (uint8_t)mirror->configured.spare_count;
	}
	for (enum stack_role role = STACK_TOP; !error && role < STACK_ROLES; role++)
		error = observe_device(request, mirror, role, &observed->devices[role]);
	if (mirror->kind == MIRROR_LABELLED)
		choose_reads(request, observed);
	return error;
}

bool observe_has_wrong_form(const struct legs_request *request, const struct legs_mirror *mirror)
{
	struct stack_observed observed;
	struct stack_wanted wanted;

	if (!request->has_layout || mirror->live.devices_id != request->layout.devices_id)
		return false;
	if (mirror->kind != MIRROR_LABELLED)
		return (mirror->is_split && !legs_is_split(&request->layout)) ||
		       mirror->table.length_sectors < mirror->agreed_sectors;
	if (observe_stack(request, mirror, &observed))
		return false;
	wanted = stack_wanted(&request->layout, &observed);
	return !stack_has_wanted_form(&wanted, &observed);
}
