/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLOGD_CLOGCTL_MANAGED_H
#define CLOGD_CLOGCTL_MANAGED_H

#include <stdbool.h>

#define MANAGED_CIB "/var/lib/pacemaker/cib/cib.xml"

/*
 * Whether ocf:clogd:mirror has a mirror of that name: it keeps its devices in a property of the cluster, which each node has
 * in a file, also while Pacemaker is stopped.
 */
bool managed_by_pacemaker(const char *cib, const char *name);

#endif
