/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the mirrors that are critical on this node for a reason that has no event of its own, and tells the engine. */
#ifndef CLOGD_DAEMONS_TROUBLES_H
#define CLOGD_DAEMONS_TROUBLES_H

#include "common/uuidmap.h"

struct runtime;

/* Once the engine exists. Fills runtime->troubles every few seconds. */
void troubles_watch(struct runtime *runtime);
/* Adds a struct expected_mirror to the empty `missing`, which owns it, for each mirror that should run here and does not. */
void troubles_find_missing(const struct runtime *runtime, struct uuidmap *missing);

#endif
