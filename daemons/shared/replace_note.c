/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/replace_note.h"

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

#include "daemons/shared/atomic_file.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/device_lock.h"

#define ENDING    ".replace"
#define NOTE_SIZE (MIRROR_LINE_SIZE + 64)
#define OTHERS_MS 10000 /* the other nodes begin within seconds of this one */

struct note {
	uint64_t changeovers;
	uint64_t until_ms; /* the other nodes may follow */
	struct replace_mirror mirror;
	char parameters[MIRROR_LINE_SIZE];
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

/* --- the command --- */

/* A note that a killed command has left is unlocked, and is replaced. */
int replace_note_write(const char *directory, const struct replace_mirror *mirror,
		       const char *parameters, uint64_t changeovers, uint64_t limit_ms)
{
	char path[PATH_MAX];
	char text[NOTE_SIZE];
	int former;
	int descriptor;

	if (path_of(directory, mirror->names.user, path))
		return -ENAMETOOLONG;
	former = open_locked(path);
	if (former < 0 && former != -ENOENT)
		return former;
	(void)snprintf(text, sizeof(text), "%" PRIu64 " %" PRIu64 " %d %s\n", changeovers,
		       clock_now_ms() + limit_ms + OTHERS_MS, mirror->is_split, parameters);
	descriptor = atomic_file_write_locked(path, text, strlen(text), ATOMIC_FILE_SHARED);
	if (former >= 0)
		close(former);
	return descriptor;
}

void replace_note_remove(const char *directory, const struct replace_mirror *mirror)
{
	char path[PATH_MAX];

	if (path_of(directory, mirror->names.user, path) == 0)
		(void)unlink(path);
}

/* --- clogd --- */

/* Fills an empty note. */
static int parse(const char *text, const char *name, struct note *note)
{
	int split = 0;
	int length = 0;

	if (sscanf(text, "%" SCNu64 " %" SCNu64 " %d %n", &note->changeovers, &note->until_ms,
		   &split, &length) != 3 ||
	    length == 0)
		return -EINVAL;
	(void)snprintf(note->parameters, sizeof(note->parameters), "%.*s",
		       (int)strcspn(text + length, "\n"), text + length);
	if (mirror_line_parse(note->parameters, &note->line))
		return -EINVAL;
	if (legs_names_of(name, &note->mirror.names, &note->mirror.is_split))
		return -EINVAL;
	note->mirror.is_split = split != 0;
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

	return dm_table_read(note->mirror.names.user, loaded, &table) == 0 &&
			       mirror_line_parse(table.parameters, &line) == 0
		       ? line.devices_id
		       : 0;
}

/*
 * The command may have been killed before it removed the lower devices. The lock keeps clogd from creating them
 * meanwhile.
 */
static int clean_up(const struct note *note)
{
	int lock = device_lock_open(note->mirror.names.user);
	int error = 0;

	if (lock < 0)
		return lock == -EBUSY ? -EAGAIN : lock;
	if (devices_of(note, false) == note->line.devices_id)
		error = replace_mirror_go_on(&note->mirror);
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
	int error = dm_table_state(note->mirror.names.user, &state);

	if (error || !state.exists)
		return error;
	if (!state.suspended && !state.has_loaded)
		return clean_up(note);
	if (state.suspended && have_others_gone_on(note, cluster) &&
	    devices_of(note, true) == note->line.devices_id)
		error = replace_mirror_go_on(&note->mirror);
	else if (state.suspended && clock_now_ms() < note->until_ms)
		return -EAGAIN;
	else
		error = replace_mirror_go_back(&note->mirror, note->parameters);
	/* clogd itself may be changing it now, and will resume it. */
	if (!error && state.suspended && dm_table_state(note->mirror.names.user, &state) == 0 &&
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
