/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the helper for legs does about labels. For a mirror that has none, these functions do nothing. */
#ifndef CLOGD_DAEMONS_LEG_LABELS_H
#define CLOGD_DAEMONS_LEG_LABELS_H

#include "daemons/clogd/helper/mirror/legs_mirror.h"
#include "daemons/clogd/helper/probe/legs_probe.h"

/* As in struct legs_sight. */
struct label_findings {
	uint16_t replaced, changed;
};

/* Writes the requested layout into the labels. 0 if it may be resumed, or a negative errno. */
int leg_labels_secure(const struct legs_request *request);
/* After a change of the record that needed no new table, such as the end of the first copy. */
void leg_labels_refresh(const struct legs_request *request);
/*
 * Writes them with their next generation, so that a snapshot from before shows as one. 0 or a negative errno; -EUCLEAN: a leg in
 * use has been overwritten or rolled back, so the legs need a look.
 */
int leg_labels_advance(const struct legs_request *request);
/*
 * Corrects what the probes have found: whether a labelled disk may be overwritten follows from its label, not from its data.
 * Also looks for disks that have vanished.
 */
struct label_findings leg_labels_judge(const struct legs_request *request,
				       const struct legs_mirror *mirror, uint16_t in_use,
				       struct legs_finding findings[DISK_PLACES]);

#endif
