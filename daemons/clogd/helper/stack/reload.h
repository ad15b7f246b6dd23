/* SPDX-License-Identifier: GPL-2.0-or-later */
/* New tables with the same legs, for devices that are in use. They give way to any other change. Errors are negative errno values. */
#ifndef CLOGD_DAEMONS_RELOAD_H
#define CLOGD_DAEMONS_RELOAD_H

#include "daemons/shared/dm/legs_plan.h"

struct own_record;

/* `entry` has the mirror target. */
typedef int reload_function(const void *context, const struct device_entry *entry,
			    const struct legs_names *names, bool is_split);
/* Calls the function while the mirror's devices are locked and idle. -EBUSY: they are not. */
int reload_with_locks(const struct device_entry *entry, reload_function *function,
		      const void *context);
/* Makes the mirror use the kernel module, or stop using it. -EINVAL: the kernel does not have it. */
int reload_with_module(const struct device_entry *entry, const struct own_record *record,
		       bool uses_module);

#endif
