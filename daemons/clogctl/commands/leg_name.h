/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Legs as people name them: by their number, or by their device on this node. */
#ifndef CLOGD_CLOGCTL_LEG_NAME_H
#define CLOGD_CLOGCTL_LEG_NAME_H

#include "daemons/clogctl/commands/command.h"

#define LEG_NAME_LOG 0 /* instead of the number of a leg: the log device */

/*
 * `word` is a number, "log", or a device: any path to it, its name in /dev or /dev/mapper, MAJOR:MINOR, or one of the paths
 * of a multipath device. The device is not opened, because it may hang. The first leg is 1, and spares follow the legs; a
 * number is not checked against the mirror. Returns 0, or the exit status of a failure that has been reported.
 */
int leg_name_find(const struct command *command, char *log, const char *word, uint32_t *number);

#endif
