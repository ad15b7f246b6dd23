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

#include "common/bytes.h"
#include "daemons/clogd/devices/helper_actions.h"

/* These wait for the child, so they must not run in the main loop. They return 0 or a negative errno. */

/* Appends what the child answers, also if it fails. */
int device_helper_ask(const struct helper_request *request, struct bytes_buffer *answer);
/* For an answer of one struct, which stays as it is if the child gives none. */
int device_helper_ask_one(const struct helper_request *request, void *answer, size_t size);
/* Fills an empty list, as device_dm_scan(). */
int device_helper_list(struct device_list *list);

#endif
