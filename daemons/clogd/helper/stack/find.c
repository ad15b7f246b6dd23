/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/find.h"

#include <string.h>

#include "daemons/clogd/helper/labelled/from_record.h"
#include "daemons/clogd/helper/tables/from_table.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/labels/device_find.h"
#include "daemons/shared/labels/label_member.h"

int find_mirror_names(const char *uuid, struct legs_names *names, bool *is_split)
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

int find_mirror(const struct legs_request *request, struct legs_mirror *mirror)
{
	int error;

	memset(mirror, 0, sizeof(*mirror));
	error = find_mirror_names(request->uuid, &mirror->names, &mirror->is_split);
	if (error)
		return error;
	mirror->name = mirror->is_split ? mirror->names.write : mirror->names.user;
	error = dm_table_read(mirror->name, false, &mirror->table);
	if (!error)
		error = mirror_line_parse(mirror->table.parameters, &mirror->live);
	if (error)
		return error;
	mirror->kind = find_kind(request->uuid, &mirror->live);
	error = from_record_describe(request, mirror);
	mirror->is_from_record = error != -EMEDIUMTYPE;
	return mirror->is_from_record ? error : from_table_describe(request, mirror);
}
