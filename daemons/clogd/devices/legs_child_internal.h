/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to the helper process for legs: what it was asked, and the mirror that it finds. */
#ifndef CLOGD_DAEMONS_LEGS_CHILD_INTERNAL_H
#define CLOGD_DAEMONS_LEGS_CHILD_INTERNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/mirror_record.h"
#include "daemons/shared/dm_table.h"
#include "daemons/shared/legs_plan.h"
#include "daemons/shared/mirror_line.h"

struct legs_request {
	const char *uuid;
	const char *node_directory;
	bool has_layout;
	uint32_t configured_id;
	struct legs_layout layout;
	uint16_t held; /* an administrator has these legs: not to be touched */
};

/* What the helper finds. */
struct legs_mirror {
	struct legs_names names;
	bool is_split;
	const char *name; /* of the device that is the mirror: names.user or names.write */
	struct dm_table table;
	struct mirror_line live;
	struct dm_table configured_table;
	struct mirror_line
		configured; /* as the administrator made it; its legs end with the spares */
};

/* --- legs_child_find.c --- */
/* 0 or a negative errno; -ENODATA: the administrator's table is not in use, and was not kept. */
int legs_child_find(const struct legs_request *request, struct legs_mirror *mirror);
/* The mirror has the wanted legs, and reads still go past it although all of them are complete. */
bool legs_child_is_to_be_joined(const struct legs_request *request,
				const struct legs_mirror *mirror);
/* Removes a device, if there is one of this name. */
int legs_child_remove(const char *name);
/*
 * Somebody removed the users' device, or gave it a table of his own, and what clogd had put below it is left. It would go on
 * copying, under a mirror that is made anew on the same legs. While clogd changes the legs itself it is suspended, and the
 * users' device is there. False: it is not so.
 */
bool legs_child_remove_abandoned(const char *mirror);

/* --- what the helper is called for (legs_child.h); each 0 or a negative errno --- */
int legs_child_look(const struct legs_request *request);
int legs_child_errors(void);
int legs_child_change(const struct legs_request *request);
int legs_child_use(const struct legs_request *request);

#endif
