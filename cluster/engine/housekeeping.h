/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What is checked twice a second. Each daemon has silent kernels suspended. The server also turns what is known outside the
 * order into ordered operations: nodes without a daemon, and fencing that nobody waits for.
 */
#ifndef CLOGD_CLUSTER_HOUSEKEEPING_H
#define CLOGD_CLUSTER_HOUSEKEEPING_H

#include <stdbool.h>
#include <stdint.h>

struct engine;

void housekeeping_run(struct engine *engine);
/* For an event that writes wait for: the next run is due at once. */
void housekeeping_make_due(struct engine *engine);
bool housekeeping_is_due(const struct engine *engine);
uint64_t housekeeping_deadline(const struct engine *engine);

#endif
