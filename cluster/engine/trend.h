/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For the status and the window: how fast a log gets in sync, and since when it is not as it should be. */
#ifndef CLOGD_CLUSTER_TREND_H
#define CLOGD_CLUSTER_TREND_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct locallog;

/* To be called twice a second, for as long as it returns true. */
bool trend_follow(const struct engine *engine, struct locallog *log);
/* Of all nodes together over the last seconds; 0: nothing gets in sync, or it is not known. */
uint64_t trend_bytes_per_second(const struct engine *engine, const struct locallog *log);
/* For some seconds since this daemon started, writes have spent much time on requests. */
bool trend_would_gain_by_module(const struct locallog *log);
/* For how long the legs have been changing; 0: they are not. */
uint64_t trend_changing_ms(const struct engine *engine, const struct locallog *log);
/* For how long the log has been in memory, because its device failed; 0: it is not, or that is not known. */
uint64_t trend_in_memory_ms(const struct engine *engine, const struct locallog *log);

#endif
