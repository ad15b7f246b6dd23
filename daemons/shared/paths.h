/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Paths that clogd, its helper processes and clogctl have in common. */
#ifndef CLOGD_DAEMONS_PATHS_H
#define CLOGD_DAEMONS_PATHS_H

#ifndef PROCESS_RUN_DIR
#define PROCESS_RUN_DIR "/run/clogd"
#endif
#define PROCESS_BLACKBOX PROCESS_RUN_DIR "/blackbox" /* where the flight recorder is written */
/* For the name of a mirror: the lock of device_lock.h. */
#define PROCESS_TABLE_LOCK PROCESS_RUN_DIR "/%s.lock"
#define PROCESS_NODE_DIR   "/dev" /* device nodes that udev has not made yet: /run is mounted nodev */

/* Exists while the module dm-log-clogd is loaded. */
#define KERNEL_MODULE_PATH "/sys/module/dm_log_clogd"
/* The same for dm-clogd, which has the own target. */
#define KERNEL_TARGET_PATH "/sys/module/dm_clogd"
#define DM_CONTROL_PATH    "/dev/mapper/control"

#endif
