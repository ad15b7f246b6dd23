/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The clogctl of 1.0 reads some members of a log under other names, and would take a mirror without them for unused. It meets
 * this daemon after a downgrade of the package. So the control socket has both names, and users get only the documented one.
 */
#ifndef CLOGD_DAEMONS_STATUS_ALIASES_H
#define CLOGD_DAEMONS_STATUS_ALIASES_H

#include <json-c/json.h>

/* To the object of one log, which has all its members. */
void status_aliases_add(struct json_object *log);
/* From all logs of a status. */
void status_aliases_remove(struct json_object *status);

#endif
