/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where several legs have all data, any of them may take the place of the first. So a resync must never put old data over
 * a write, not even until the region is copied again. A MARK therefore waits while another node has one of its regions to
 * resync. That node gives the region back at once, or as soon as its kernel has copied it (recovery_yield.c), and does not
 * get it again while it is marked.
 */
#ifndef CLOGD_CLUSTER_COPYWAIT_H
#define CLOGD_CLUSTER_COPYWAIT_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct locallog;
struct ulog_request;

/* Whether that rule holds for the active table. */
bool copywait_applies(const struct engine *engine, const struct locallog *log);
/* Must the answer to a request wait, whose marks are ordered? It came at `since_ms`. Ask again as time passes. */
bool copywait_holds(const struct engine *engine, const struct locallog *log,
		    const struct ulog_request *request, uint64_t since_ms);

#endif
