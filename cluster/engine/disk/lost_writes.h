/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Labelled legs in use that may lack writes although none has failed. Those writes are in regions that are still dirty, because a
 * mark ends only after a flush and a check of the labels (marks/unflushed.h).
 *
 * Such a leg is dropped like one that has failed, and gets the dirty regions when it returns. If no complete leg would be left,
 * the dirty regions are resynced instead, so that the legs are at least equal.
 */
#ifndef CLOGD_CLUSTER_LOST_WRITES_H
#define CLOGD_CLUSTER_LOST_WRITES_H

#include <stdint.h>

struct engine;

enum loss {
	LOSS_OTHER_DISK,
	LOSS_ROLLED_BACK,
	LOSS_OF_CACHE, /* the leg has a volatile cache, and its array may have restarted */
};

/* `places`: of legs in use, as PLACE_BIT(). */
void lost_writes_found(struct engine *engine, const char *uuid, uint16_t places, enum loss loss);

#endif
