/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper process (devices/device_helper.h says why there is one). */
#ifndef CLOGD_DAEMONS_HELPER_H
#define CLOGD_DAEMONS_HELPER_H

#include "common/bytes.h"

/* Serves one request, whose words follow the program's name and HELPER_OPTION. `answer` may be NULL. 0 or a negative errno. */
int helper_run(int argc, char **argv, struct bytes_buffer *answer);

#endif
