/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the helper for legs does about labels. For a mirror that has none, these functions do nothing. */
#ifndef CLOGD_DAEMONS_LEGS_CHILD_LABEL_H
#define CLOGD_DAEMONS_LEGS_CHILD_LABEL_H

#include "daemons/clogd/helper/probe/legs_probe.h"
#include "daemons/clogd/helper/stack/legs_child_request.h"

/* As in struct legs_sight. */
struct label_findings {
	uint16_t replaced, changed;
};

/* Writes the requested layout into the labels. 0 if it may be resumed, or a negative errno. */
int legs_child_secure_labels(const struct legs_request *request);
/* After a change of the record that needed no new table, such as the end of the first copy. */
void legs_child_refresh_labels(const struct legs_request *request);
/*
 * Writes them with their next generation, so that a snapshot from before shows as one. 0 or a negative errno; -EUCLEAN: a leg in
 * use has been overwritten or rolled back, so the legs need a look.
 */
int legs_child_advance_labels(const struct legs_request *request);
/*
 * Corrects what the probes have found: whether a labelled disk may be overwritten follows from its label, not from its data.
 * Also looks for disks that have vanished.
 */
struct label_findings legs_child_judge_labels(const struct legs_request *request,
					      const struct legs_mirror *mirror, uint16_t in_use,
					      struct legs_finding findings[DISK_PLACES]);

#endif
