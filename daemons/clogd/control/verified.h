/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `clogctl verify` tells of its results. It keeps them in files too: what it found while no daemon was there is in these. */
#ifndef CLOGD_DAEMONS_VERIFIED_H
#define CLOGD_DAEMONS_VERIFIED_H

#include "common/comparison.h"
#include "common/ulog.h"

/* "ENDED REGIONS DIFFERING UNPROVEN UNREADABLE DISCARDED UUID". 0 or -EINVAL. */
int verified_parse(const char *text, char uuid[ULOG_UUID_SIZE], struct comparison *comparison);
/* What the files in the directory "verify" of saved_files_directory() say. */
void verified_load(void *context, void (*take)(void *context, const char *uuid,
					       const struct comparison *comparison));

#endif
