/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A child that is being started has copies of all the daemon's descriptors until it has closed them. A device that the daemon
 * closes in that moment stays open. For any thread.
 */
#ifndef CLOGD_DAEMONS_DESCRIPTORS_H
#define CLOGD_DAEMONS_DESCRIPTORS_H

/* Around the start of a child, which must have closed its copies at the second call. */
void descriptors_lend(void);
void descriptors_returned(void);

/* Closes it, and waits until no child has a copy. */
void descriptors_close(int descriptor);

#endif
