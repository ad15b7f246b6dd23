/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where several legs have all data, any of them may take the place of the first. So a resync must never put old data over
 * a write, not even until the region is copied again. A MARK therefore waits while another node has one of its regions to
 * resync. That node gives the region back at once, or as soon as its kernel has copied it (recovery_yield.c), and does not
 * get it again while it is marked. If its daemon has ended or the node has failed, nobody knows when its copy ends: the MARK
 * waits until that daemon is back, or the node is fenced. After all daemons have ended, nobody knows which region a node copies
 * either, until it has suspended.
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

enum copywait {
	COPYWAIT_PASS,
	COPYWAIT_HOLD, /* ask again as time passes */
	/*
	 * Answer with an error, and reload the table. The kernel then holds the write without blocking the thread that
	 * reports its own copies, and the next table takes the write over.
	 */
	COPYWAIT_REFUSE,
};
/* What to do with a request whose marks are ordered. It came at `since_ms`. */
enum copywait copywait_judge(const struct engine *engine, const struct locallog *log,
			     const struct ulog_request *request, uint64_t since_ms);
/* A node without a daemon for whose copy a request waits; 0: none. */
uint32_t copywait_missing_node(const struct engine *engine, const struct locallog *log);

#endif
