/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells an administrator which disks hang, and what would end the wait. */
#ifndef CLOGD_CLUSTER_HANGS_HANG_TEXT_H
#define CLOGD_CLUSTER_HANGS_HANG_TEXT_H

#include "cluster/engine/hangs/survey.h"

#define HANG_TEXT_SIZE 512

/* Both append to the string in text[size]. "leg 2 and the log device hang on nodes 1, 3" */
void hang_text_disks(char *text, size_t size, uint16_t places, const uint32_t *nodes, size_t count);
/* Half a sentence. While this node `is_frozen`, that is why a mirror's disks are not handled. */
void hang_text_cause(char *text, size_t size, enum hang_cause cause, bool is_frozen);

#endif
