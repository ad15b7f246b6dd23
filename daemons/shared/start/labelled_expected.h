/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which labelled mirrors should run on this node. A mirror should run if this node remembers it, if a command has tried to start it
 * here since the boot, or if other nodes use it and it is new to this node. It need not run if its creation is unfinished, if
 * Pacemaker starts it, if it was destroyed, or if "clogctl down" was the last command for it since the boot.
 *
 * All these facts are files in /run/clogd, so no function here waits for a disk.
 */
#ifndef CLOGD_DAEMONS_LABELLED_EXPECTED_H
#define CLOGD_DAEMONS_LABELLED_EXPECTED_H

#include "common/uuidmap.h"
#include "daemons/shared/start/labelled_list.h"

struct expected_mirror {
	char uuid[ULOG_UUID_SIZE];
	char name[LABEL_NAME_SIZE];
	enum { EXPECTED_UNTRIED, EXPECTED_STARTED, EXPECTED_FAILED } attempt; /* the last one */
	char reason[LABELLED_REASON_SIZE]; /* to be shown if the mirror does not run */
};

/* Whether the mirror with this record should run, if it is this cluster's. */
bool labelled_is_expected(const struct label_record *record);
/*
 * Adds a struct expected_mirror for each to `found`, which is empty, and owns them. `starts_at_boot` is false where
 * clogd-up.service is not in charge: then it is not enough that the node remembers a mirror.
 */
void labelled_expected_list(bool starts_at_boot, struct uuidmap *found);

/* An attempt to start the mirror has ended. `failure` NULL: the mirror runs. */
void labelled_expected_note_attempt(const struct labelled_mirror *mirror, const char *failure);
/* Other nodes use the labelled mirror with this UUID. */
void labelled_expected_note_user(const char *uuid);
/* "clogctl down" for mirrors that this node has no record of. `word`: a name or a UUID; NULL: all. */
void labelled_expected_dismiss(const char *word);
/* Removes what the functions above have noted. */
void labelled_expected_forget(const char *uuid);

#endif
