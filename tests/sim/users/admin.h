/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What administrators, LVM and the daemon's own helper do to devices; each in a thread of its node. */
#ifndef CLOGD_SIM_ADMIN_H
#define CLOGD_SIM_ADMIN_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;
struct mapped_device;
struct node;

/* Makes the device, trying again until the daemon takes it. */
void admin_create(struct node *node, uint32_t mirror);
/* Removes it; with `again`, makes it again after some time. */
void admin_remove(struct node *node, uint32_t mirror, bool again);
/* From a fiber. False: it stays open. */
bool admin_remove_device(struct mapped_device *device);
/* Suspends it for a while. */
void admin_cycle(struct node *node, uint32_t mirror, bool noflush);
/* dmsetup resume; from a fiber that has the device's lock. */
void admin_resume(struct mapped_device *device);
/* Loads the newest table and takes it into use. Where clogd replaces legs, clogctl makes it, whatever clogd is doing. */
void admin_reload(struct node *node, uint32_t mirror);
/* dmsetup status */
void admin_status(struct node *node, uint32_t mirror);
/* `renew`: with the same table loaded anew. */
void admin_cycle_for_daemon(struct daemon *daemon, const char *uuid, bool renew);
/* Is it live, and not suspended? */
void admin_find_live_for_daemon(struct daemon *daemon, const char *uuid);
/* Suspends it for good, or resumes it, if it has these devices. */
void admin_hold_for_daemon(struct daemon *daemon, const char *uuid, uint32_t devices_id, bool held);
void admin_flush_legs_for_daemon(struct daemon *daemon, const char *uuid, uint64_t serial);
void admin_wake(struct node *node, const char *uuid);

#endif
