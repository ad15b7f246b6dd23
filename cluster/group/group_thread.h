/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A thread for calls that wait for Corosync, which may hang. It reports to the daemon's loop through a socket pair. */
#ifndef CLOGD_CLUSTER_GROUP_THREAD_H
#define CLOGD_CLUSTER_GROUP_THREAD_H

#include <stddef.h>

/*
 * Calls `run` in a new thread, with one end of a pair of packet sockets that is closed when it returns. Returns the other end,
 * or a negative errno. Nobody waits for the thread. With `stack_bytes` 0 it gets the daemon's small default stack.
 */
int group_thread_start(void (*run)(void *argument, int report), void *argument, size_t stack_bytes);

#endif
