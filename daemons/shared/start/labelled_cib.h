/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether Pacemaker starts a mirror. At boot it does not run yet, so its saved configuration is read. */
#ifndef CLOGD_DAEMONS_LABELLED_CIB_H
#define CLOGD_DAEMONS_LABELLED_CIB_H

#include <stdbool.h>

#define LABELLED_CIB "/var/lib/pacemaker/cib/cib.xml"

/* The file has a resource ocf:clogd:mirror with that parameter `name`. */
bool labelled_cib_has(const char *path, const char *name);

#endif
