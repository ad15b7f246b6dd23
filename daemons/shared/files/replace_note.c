/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/files/replace_note.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "daemons/shared/clock.h"
#include "daemons/shared/dm/device_lock.h"
#include "daemons/shared/dm/dm_table.h"
#include "daemons/shared/dm/legs_plan.h"

#define ENDING    ".replace"
#define NOTE_SIZE (MIRROR_LINE_SIZE + 64)

struct note {
	uint64_t changeovers;
	uint64_t until_ms; /* the other nodes may follow */
	struct legs_names names;
	bool is_split;
	struct mirror_line line;
};

static int path_of(const char *directory, const char *name, char path[PATH_MAX])
{
	return snprintf(path, PATH_MAX, "%s/%s" ENDING, directory, name) < PATH_MAX ? 0
										    : -ENAMETOOLONG;
}

/* -EBUSY: somebody has the lock, or another note is there now. */
static int open_locked(const char *path)
{
	int descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	struct stat ours;
	struct stat there;

	if (descriptor < 0)
		return -errno;
	if (flock(descriptor, LOCK_EX | LOCK_NB) == 0 && fstat(descriptor, &ours) == 0 &&
	    stat(path, &there) == 0 && ours.st_ino == there.st_ino)
		return descriptor;
	close(descriptor);
	return -EBUSY;
}

/* Fills an empty note. */
static int parse(char *text, const char *name, struct note *note)
{
	int split = 0;
	int length = 0;

	text[strcspn(text, "\n")] = '\0';
	if (sscanf(text, "%" SCNu64 " %" SCNu64 " %d %n", &note->changeovers, &note->until_ms,
		   &split, &length) != 3 ||
	    length == 0 || mirror_line_parse(text + length, &note->line) ||
	    legs_names_of(name, &note->names, &note->is_split))
		return -EINVAL;
	note->is_split = split != 0;
	return 0;
}

static int read_note(int descriptor, const char *name, struct note *note)
{
	char text[NOTE_SIZE];
	ssize_t size = pread(descriptor, text, sizeof(text) - 1, 0);

	if (size < 0)
		return -errno;
	text[size] = '\0';
	return parse(text, name, note);
}

static void visit_note(int directory, const char *file, void *context,
		       void (*visit)(void *context, const char *name, const char *uuid))
{
	char name[DEVICE_NAME_SIZE];
	size_t length = strlen(file);
	size_t ending = strlen(ENDING);
	struct note note = {0};
	int descriptor;

	if (length <= ending || length - ending >= sizeof(name) ||
	    strcmp(file + length - ending, ENDING) != 0)
		return;
	(void)snprintf(name, sizeof(name), "%.*s", (int)(length - ending), file);
	descriptor = openat(directory, file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (descriptor < 0)
		return;
	if (read_note(descriptor, name, &note) == 0)
		visit(context, name, note.line.uuid);
	close(descriptor);
}

void replace_note_find(const char *directory, void *context,
		       void (*visit)(void *context, const char *name, const char *uuid))
{
	DIR *files = opendir(directory);
	const struct dirent *file;

	while (files && (file = readdir(files)))
		visit_note(dirfd(files), file->d_name, context, visit);
	if (files)
		(void)closedir(files);
}

static uint32_t devices_of(const struct note *note, bool loaded)
{
	struct dm_table table;
	struct mirror_line line;

	return dm_table_read(note->names.user, loaded, &table) == 0 &&
			       mirror_line_parse(table.parameters, &line) == 0
		       ? line.devices_id
		       : 0;
}

static int resume_if_suspended(const char *name, bool is_internal)
{
	struct dm_state state;
	int error = dm_table_state(name, &state);

	return error || !state.suspended ? error : dm_table_resume(name, is_internal);
}

static int go_on(const struct note *note)
{
	int error = resume_if_suspended(note->names.user, false);

	if (error || !note->is_split)
		return error;
	/* The reconciler does that too, perhaps at the same time. */
	(void)dm_table_remove(note->names.write);
	(void)dm_table_remove(note->names.read);
	return 0;
}

/* The reconciler is changing the mirror, and will resume it. */
static bool is_changed_by_others(const struct note *note)
{
	struct dm_state state;

	if (note->is_split && dm_table_state(note->names.write, &state) == 0 && state.has_loaded)
		return true;
	return dm_table_state(note->names.user, &state) == 0 && state.has_loaded &&
	       devices_of(note, true) != note->line.devices_id;
}

/* The lower device is resumed first, because the top one sends its writes there. */
static int go_back(const struct note *note)
{
	int error;

	if (is_changed_by_others(note))
		return 0;
	error = dm_table_clear(note->names.user);
	if (!error && note->is_split)
		error = resume_if_suspended(note->names.write, true);
	return error ? error : resume_if_suspended(note->names.user, false);
}

/*
 * The command may have been killed before it removed the lower devices. The lock keeps clogd from creating them
 * meanwhile.
 */
static int clean_up(const struct note *note)
{
	int lock = device_lock_open(note->names.user);
	int error = 0;

	if (lock < 0)
		return lock == -EBUSY ? -EAGAIN : lock;
	if (devices_of(note, false) == note->line.devices_id)
		error = go_on(note);
	close(lock);
	return error;
}

/* When all daemons have ended, the next ones count changeovers from 0. Then only a new device-set number tells. */
static bool have_others_gone_on(const struct note *note, struct replace_cluster cluster)
{
	return cluster.changeovers > note->changeovers ||
	       (cluster.devices_id == note->line.devices_id &&
		cluster.devices_id != devices_of(note, false));
}

static int end(const struct note *note, struct replace_cluster cluster, uint32_t *devices_id)
{
	struct dm_state state;
	int error = dm_table_state(note->names.user, &state);

	if (error || !state.exists)
		return error;
	if (!state.suspended && !state.has_loaded)
		return clean_up(note);
	if (state.suspended && have_others_gone_on(note, cluster) &&
	    devices_of(note, true) == note->line.devices_id)
		error = go_on(note);
	else if (state.suspended && clock_now_ms() < note->until_ms)
		return -EAGAIN;
	else
		error = go_back(note);
	/* clogd itself may be changing it now, and will resume it. */
	if (!error && state.suspended && dm_table_state(note->names.user, &state) == 0 &&
	    !state.suspended)
		*devices_id = devices_of(note, false);
	return error;
}

int replace_note_end(const char *directory, const char *name, struct replace_cluster cluster,
		     uint32_t *devices_id)
{
	char path[PATH_MAX];
	struct note note = {0};
	int descriptor;
	int error;

	*devices_id = 0;
	if (path_of(directory, name, path))
		return -ENAMETOOLONG;
	descriptor = open_locked(path);
	if (descriptor < 0)
		return descriptor == -EBUSY ? -EAGAIN : descriptor;
	error = read_note(descriptor, name, &note);
	if (!error)
		error = end(&note, cluster, devices_id);
	if (!error)
		(void)unlink(path);
	close(descriptor);
	return error;
}
