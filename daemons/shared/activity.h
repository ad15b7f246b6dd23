/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this process is doing for a mirror, such as "suspend data-clogd-write". Any system call can fail or hang, and then this text
 * tells the administrator which one has. Not thread safe.
 */
#ifndef CLOGD_DAEMONS_ACTIVITY_H
#define CLOGD_DAEMONS_ACTIVITY_H

#define ACTIVITY_SIZE 192

/* The text follows "cannot" or "waits to". It lasts until the next call. */
void activity_begin(const char *format, ...) __attribute__((format(printf, 1, 2)));
void activity_end(void);
/* "" between activities. */
const char *activity_text(void);
/* `show` gets each new text, and makes it known outside this thread. */
void activity_show_with(void (*show)(const char *text));

#endif
