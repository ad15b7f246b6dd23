/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one stored form of a labelled mirror that is not today's: version 0.2.0 kept the whole log in the log area of one leg, and
 * named that area as the log device. Version 1.0 still runs such a mirror. Today's daemon never uses that log device, and
 * `clogctl up` converts the record when no node uses the mirror. Values in, values out.
 */
#ifndef CLOGD_CLUSTER_LABEL_CONVERT_H
#define CLOGD_CLUSTER_LABEL_CONVERT_H

#include "cluster/state/label/label_verdict.h"

/* `log_id`: the identity in LEGS_LOG_PLACE. */
bool label_is_log_of_one_leg(const char *log_id);
/*
 * Gives such a mirror its log on all legs, under the next device-set number, as if the nodes had agreed on that and then stopped.
 * The first attach reads the copy that the one leg has, and resyncs everything if that copy is absent or in doubt.
 *
 * `record` must be known to be the newest. All nodes get the same result from it. `group`: the labels that can be read.
 */
void label_convert(struct label_record *record, const struct label_group *group);

#endif
