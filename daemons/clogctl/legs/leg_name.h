/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Legs as people name them: by their number, or by any name of their disk. */
#ifndef CLOGD_CLOGCTL_LEG_NAME_H
#define CLOGD_CLOGCTL_LEG_NAME_H

#include "daemons/clogctl/legs/defined_mirror.h"

#define LEG_NAME_LOG 0 /* instead of the number of a leg: the log device */

/*
 * `word` is a number, "log", or a disk: any path to it, its name in /dev or /dev/mapper, MAJOR:MINOR, one of the paths of a
 * multipath device, or its WWID (disk_id_is_named()). A disk that is gone also goes by the name that it had last, or when the
 * mirror started. Because a disk may hang, it is read only if nothing else can tell, and with a time limit. The first leg is 1,
 * and spares follow the legs; a number is not checked against the mirror. Returns 0, or the exit status of a failure that has
 * been reported.
 */
int leg_name_find(const struct command *command, const char *log, const char *word,
		  uint32_t *number);
/* The same for a mirror that has been read. */
int leg_name_resolve(const struct command *command, const struct defined_mirror *mirror,
		     const char *word, uint32_t *number);
/* The place of the one disk that the word names, or -1. It reports nothing. */
int leg_name_place(const struct defined_mirror *mirror, const char *word);
/* The disk in that place, for messages: its path and WWID, or what is known of it if it is absent. */
struct disk_text leg_name_text(const struct defined_mirror *mirror, uint8_t place);
/* For a disk that is to join a mirror: its path if `word` is its WWID, else `word`. */
const char *leg_name_new_disk(const char *word, char path[DISK_NAME_SIZE]);
/* Only for a number or "log". */
bool leg_name_parse(const char *word, uint32_t *number);
/* The word named a disk before the mirror's last redefinition, which has removed it. */
bool leg_name_has_left(const struct defined_mirror *mirror, const char *word);

#endif
