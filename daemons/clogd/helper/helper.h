/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The helper process (devices/device_helper.h says why there is one). */
#ifndef CLOGD_DAEMONS_HELPER_H
#define CLOGD_DAEMONS_HELPER_H

/* Its main(), reached by HELPER_OPTION; never by hand. The exit status is an errno. */
int helper_main(int argc, char **argv);

#endif
