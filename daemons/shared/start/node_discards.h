/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How much a node has discarded through a mirror. Only its kernel knows that, and counts from the creation of the device.
 *
 * Other nodes ask with the task ON_NODE_CHECK_DISCARDS. A vote has no room for a result, so the task checks that one node has
 * discarded nothing, and that node's refusal has the amount.
 */
#ifndef CLOGD_DAEMONS_NODE_DISCARDS_H
#define CLOGD_DAEMONS_NODE_DISCARDS_H

#include <stdint.h>

#include "daemons/shared/start/reporter.h"

/* Of that block device here; 0 if the kernel does not say. */
uint64_t node_discards_bytes(unsigned int major_number, unsigned int minor_number);
/* The task. Nodes with another ID agree. Needs device_dm_init(). Returns the exit status; a failure has been reported. */
int node_discards_check(struct reporter reporter, const char *node_id, const char *uuid);
/* The bytes that a refusal of the task names; 0 if it has another reason. */
uint64_t node_discards_parse(const char *refusal);

#endif
