/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The helper process of limits_watch.h. It loads the tables of devices once more, from the bottom up, so that the kernel works
 * out their queue limits again. It touches only mirrors with a log of clogd's, and the devices that clogd has made for them.
 */
#ifndef CLOGD_DAEMONS_LIMITS_CHILD_H
#define CLOGD_DAEMONS_LIMITS_CHILD_H

/* HELPER_LIMITS. Returns 0 or a negative errno; -EBUSY: a mirror is being changed, or a leg has had an error. */
int limits_child_update(char *const *words);

#endif
