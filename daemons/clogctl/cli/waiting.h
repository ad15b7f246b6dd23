/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the administrator what a command waits for, if one of its activities (activity.h) takes long. */
#ifndef CLOGD_CLOGCTL_WAITING_H
#define CLOGD_CLOGCTL_WAITING_H

/* Holds for the rest of this process, and for those that it forks. */
void waiting_begin(void);

#endif
