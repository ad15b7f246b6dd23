/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The actions of the helper process on a mirror's device (helper_actions.h). Each returns 0 or a negative errno. */
#ifndef CLOGD_DAEMONS_DEVICE_ACTIONS_H
#define CLOGD_DAEMONS_DEVICE_ACTIONS_H

struct helper_request;

int device_actions_run(const struct helper_request *request);
int device_actions_flush(const struct helper_request *request);
int device_actions_list(const struct helper_request *request);

/*
 * Before the helper suspends a mirror. Blocks all signals, because one makes the kernel abandon the suspend: dm-mirror
 * has stopped its recovery by then and does not restart it, and the next suspend waits forever. So whoever stops the daemon
 * must spare the helper (KillMode in the unit). Also locks its memory, because its code may be stored on the mirror.
 */
void device_actions_protect(void);

#endif
