/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A note that clogd has begun to change a mirror's devices. While it exists, a suspended device or a loaded table may be clogd's
 * doing, which clogd has to finish. It is a file (mirror_file.h), because a daemon or its helper can die in the middle.
 */
#ifndef CLOGD_DAEMONS_CHANGE_NOTE_H
#define CLOGD_DAEMONS_CHANGE_NOTE_H

#include <stdbool.h>
#include <stdint.h>

/* `sectors`: the length of the longest table that the change may load; 0: unknown. */
void change_note_begin(const char *uuid, uint64_t sectors);
void change_note_end(const char *uuid);
bool change_note_exists(const char *uuid);
uint64_t change_note_sectors(const char *uuid);
/* Any mirror has a note. */
bool change_note_any(void);

#endif
