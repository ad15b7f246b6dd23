/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/stack/reload.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "daemons/clogd/helper/stack/change.h"
#include "daemons/shared/disks/split_names.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/dm/dm.h"
#include "daemons/shared/files/change_note.h"
#include "daemons/shared/stack/executor.h"

static int check_idle(const char *name)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	return error || (state.has_live && !state.suspended && !state.has_loaded) ? error : -EBUSY;
}

static int check_mirror_idle(const struct device_entry *entry, const struct legs_names *names,
			     bool is_split)
{
	int error = change_note_exists(entry->uuid) ? -EBUSY : check_idle(entry->name);

	return error || !is_split ? error : check_idle(names->user);
}

int reload_with_locks(const struct device_entry *entry, reload_function *function,
		      const void *context)
{
	struct legs_names names;
	bool is_split;
	int error = split_names_find(entry->name, &names, &is_split);
	int top_lock;
	int write_lock;

	/* A change of legs must find the locks free for its second half, for which writes wait. */
	if (error || change_note_exists(entry->uuid))
		return error ? error : -EBUSY;
	top_lock = device_lock_open(names.user);
	if (top_lock < 0)
		return top_lock;
	write_lock = device_lock_open(names.write);
	error = write_lock < 0 ? write_lock : check_mirror_idle(entry, &names, is_split);
	if (!error)
		error = function(context, entry, &names, is_split);
	if (write_lock >= 0)
		close(write_lock);
	close(top_lock);
	return error;
}

struct tuning {
	const struct own_record *record;
	bool uses_module;
};

/* A labelled mirror gets the own target, unless the node still has the modules of a release without one. */
static int choose_log(const struct mirror_line *line, bool uses_module, const char **type)
{
	int error = uses_module && mirror_line_has_word(line, LOGARGS_LABELLED)
			    ? dm_table_find_target(DM_OWN_TARGET)
			    : -ENOPKG;

	*type = uses_module ? MIRROR_LOG_OF_MODULE : MIRROR_LOG_OF_KERNEL;
	if (!error)
		*type = MIRROR_LOG_OF_TARGET;
	return error == -ENOPKG ? 0 : error;
}

static int change_kernel_log(const void *context, const struct device_entry *entry,
			     const struct legs_names *names, bool is_split)
{
	const struct tuning *tuning = context;
	const struct legs_request request = {.uuid = entry->uuid, .record = *tuning->record};
	struct mirror_line line;
	struct dm_table table;
	const char *type;
	int error = dm_table_read(entry->name, false, &table);

	(void)names, (void)is_split;
	if (!error)
		error = mirror_line_parse(table.parameters, &line);
	if (!error)
		error = choose_log(&line, tuning->uses_module, &type);
	if (error)
		return error;
	if (strcmp(line.type, type) == 0)
		return 0;
	/* The kernel would forget an error that clogd has yet to act on. */
	if (device_dm_errors(entry))
		return -EBUSY;
	if (mirror_line_is_of_target(table.parameters) || strcmp(type, MIRROR_LOG_OF_TARGET) == 0)
		return change_form(&request, tuning->uses_module);
	line.type = type;
	error = mirror_line_render(&line, line.devices_id, false, line.legs, line.leg_count,
				   table.parameters);
	return error ? error : executor_renew(entry->name, STACK_GOAL_RELOAD, &table);
}

int reload_with_module(const struct device_entry *entry, const struct own_record *record,
		       bool uses_module)
{
	return reload_with_locks(entry, change_kernel_log, &(struct tuning){record, uses_module});
}
