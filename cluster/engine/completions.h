/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disk jobs that have ended, each handed to whoever goes on with it. */
#ifndef CLOGD_CLUSTER_COMPLETIONS_H
#define CLOGD_CLUSTER_COMPLETIONS_H

struct disk_result;
struct engine;
struct instance;

void completions_take(struct engine *engine, const struct disk_result *result);
/* The table has dropped legs: ends the jobs that wait only for those. */
void completions_leave_dropped(struct engine *engine, const struct instance *table);

#endif
