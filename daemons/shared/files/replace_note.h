/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The clogctl of earlier releases changed a mirror's table itself to replace a disk, and left a note for clogd meanwhile. If
 * all its processes were killed while the mirror was suspended, clogd ends the change. It knows that by a lock on the
 * note, which the kernel releases with the last of them.
 *
 * A note is the file NAME.replace with the line
 *     CHANGEOVERS UNTIL SPLIT PARAMETERS
 * that is, how many changeovers there were; when the other nodes will have followed or gone back, in milliseconds of the
 * monotonic clock; 1 if clogd had put devices below the mirror (legs_plan.h), else 0; and the new table's parameters.
 */
#ifndef CLOGD_DAEMONS_REPLACE_NOTE_H
#define CLOGD_DAEMONS_REPLACE_NOTE_H

#include <stdint.h>

/* Calls `visit` for each note, locked or not, with the mirror's name and the UUID of its log. */
void replace_note_find(const char *directory, void *context,
		       void (*visit)(void *context, const char *name, const char *uuid));

/* What the daemon knows of the mirror's log; all 0 if it knows nothing. */
struct replace_cluster {
	uint64_t changeovers;
	uint32_t devices_id; /* of the nodes that have the mirror */
};

/*
 * For the helper process: finishes or undoes the change as the command would have, and removes the note. Returns 0 and
 * the device-set number that is in use then (0 if there was nothing to do); -EAGAIN if the command is still running or
 * other nodes may yet follow; or another negative errno.
 */
int replace_note_end(const char *directory, const char *name, struct replace_cluster cluster,
		     uint32_t *devices_id);

#endif
