/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The helper process of limits_watch.h. It loads the tables of devices once more, from the bottom up, so that the kernel works
 * out their queue limits again. It touches only mirrors with a log of clogd's, and the devices that clogd has made for them.
 *
 * No mirror may take discards (legs_plan.h says why). The tables of a split mirror refuse them. A mirror target that is used
 * directly has no means to, so the helper switches them off in sysfs, which lasts until the device gets another table.
 */
#ifndef CLOGD_DAEMONS_LIMITS_H
#define CLOGD_DAEMONS_LIMITS_H

struct helper_request;

/* HELPER_LIMITS. Returns 0 or a negative errno; -EBUSY: a mirror is being changed, or a leg has had an error. */
int limits_update(const struct helper_request *request);

#endif
