/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon calls device-mapper only through a child process. Suspending a mirror, reading from it and even listing its
 * table sleep in the kernel until a clogd has answered the mirror's requests. A thread that sleeps there would keep a
 * killed daemon's sockets open: the kernel would wait for answers that never come, and no other daemon could start. The
 * child has none of our descriptors, and finishes by itself. So a device that it has suspended is resumed even if the
 * daemon has died.
 */
#ifndef CLOGD_DAEMONS_DEVICE_HELPER_H
#define CLOGD_DAEMONS_DEVICE_HELPER_H

#include "daemons/shared/device_dm.h"

enum device_action {
	DEVICE_CYCLE,
	DEVICE_RENEW,
	DEVICE_SUSPEND,
	DEVICE_RESUME,
	DEVICE_WAKE,
	DEVICE_ERRORS,
	DEVICE_LIVE
};

/*
 * These start the child and wait for it, so they must not run in the main loop. They return 0 or a negative errno.
 * `entry` has the log's uuid and, if its name is set, the device's last known number. `word` is the last argument; see
 * below.
 */
int device_helper_run(enum device_action action, const struct device_entry *entry,
		      const char *word);
/* Fills an empty list, as device_dm_scan(). */
int device_helper_list(struct device_list *list);

#define DEVICE_HELPER_WORDS_MAX 256
/* Runs the child with these words, ended by NULL, and takes each line that it prints, with its newline, if `take` is set. */
int device_helper_ask(const char *const *words, void *into,
		      void (*take)(void *into, const char *line));

#define DEVICE_HELPER_OPTION "--device-helper"
#define DEVICE_HELPER_CYCLE  "cycle" /* UUID MAJOR:MINOR|- DIRECTORY */
#define DEVICE_HELPER_RENEW  "renew" /* the same */
#define DEVICE_HELPER_SUSPEND \
	"hold" /* UUID MAJOR:MINOR|- NUMBER-OF-DEVICES; ends as devices_settings.suspended tells */
#define DEVICE_HELPER_RESUME "release" /* the same */
#define DEVICE_HELPER_WAKE   "wake"    /* as cycle */
#define DEVICE_HELPER_ERRORS "errors"  /* the same; ends as device_dm_errors() */
#define DEVICE_HELPER_LIVE \
	"live" /* the same; EEXIST: a device that is not suspended has that log */
#define DEVICE_HELPER_FLUSH \
	"flush" /* as cycle, then legs that are known; prints lines: MAJOR:MINOR of the mirror, of its legs */
#define DEVICE_HELPER_LIST "list" /* prints lines: MAJOR MINOR NAME UUID */

/*
 * For the child, before it suspends a mirror. Blocks all signals, because one makes the kernel abandon the suspend: dm-mirror
 * has stopped its recovery by then and does not restart it, and the next suspend waits forever. So whoever stops the daemon
 * must spare the child (KillMode in the unit). Also locks its memory, because its code may be stored on the mirror.
 */
void device_child_protect(void);

/* The child's main(), reached by `clogd --device-helper …`; never by hand. The exit status is an errno. */
int device_child_main(int argc, char **argv);

#endif
