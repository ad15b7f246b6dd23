/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out which legs answer, for a quick look (legs/legs_quick.c). The log areas are open, so that takes one read for each. */
#ifndef CLOGD_CLUSTER_LOGPROBE_H
#define CLOGD_CLUSTER_LOGPROBE_H

struct disk_finished;
struct engine;

/* Begins those that are wanted. To be called after each input. */
void logprobe_follow(struct engine *engine);
void logprobe_ended(struct engine *engine, const struct disk_finished *job);

#endif
