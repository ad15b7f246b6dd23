/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The device of a mirror that users open. Unlike clogd's internal devices it gets links from udev. Errors are negative errno values. */
#ifndef CLOGD_DAEMONS_DM_TOP_H
#define CLOGD_DAEMONS_DM_TOP_H

#include <stdbool.h>
#include <stdint.h>

/* Without a table. */
int dm_top_create(const char *name);
/* Puts its first table into use. The caller passes `cookie` to dm_top_await_udev(), also after a failure. */
int dm_top_start(const char *name, uint32_t *cookie);
/* Frees the cookie, which may be 0. With `is_stuck`, udev cannot finish, and is not waited for. */
void dm_top_await_udev(uint32_t cookie, bool is_stuck);
/* Returns when its links are gone. */
int dm_top_remove(const char *name);

#endif
