/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads Pacemaker's history of fencings for the engine. Times are the engine's, in milliseconds since this node has booted. */
#ifndef CLOGD_DAEMONS_PACEMAKER_LINK_H
#define CLOGD_DAEMONS_PACEMAKER_LINK_H

#include <stdint.h>

/* The engine's port ask_fence_history; the context is the runtime. */
void pacemaker_link_ask(void *context, uint32_t node);
/* When Corosync formed its present ring on this node, which has the ID `node`. The present time if that cannot be found out. */
uint64_t pacemaker_link_ring_formed_ms(uint32_t node);

#endif
