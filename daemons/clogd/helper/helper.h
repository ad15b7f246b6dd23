/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper process (devices/device_helper.h says why there is one). */
#ifndef CLOGD_DAEMONS_HELPER_H
#define CLOGD_DAEMONS_HELPER_H

#include "common/bytes.h"

#define HELPER_OPTION "--device-helper"

/* Serves the request in a packet (devices/helper_packet.h). 0 or a negative errno. */
int helper_run(void *packet, size_t size, struct bytes_buffer *answer);
/* The same without a daemon, to try out a sandbox. `action` is a name from lists of processes, of one that takes only a uuid. */
int helper_run_by_name(const char *action, const char *uuid);

#endif
