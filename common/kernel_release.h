/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the release of a Linux kernel, as "uname -r" prints it, tells of its mirror target. */
#ifndef CLOGD_COMMON_KERNEL_RELEASE_H
#define CLOGD_COMMON_KERNEL_RELEASE_H

#include <stdbool.h>

#define KERNEL_RELEASE_REMEDY "Linux 6.18.50, 7.2.4 or 7.3 and later, or one before 6.18"

/*
 * Since 6.18 the block layer passes direct I/O from a misaligned buffer on, and the mirror crashes when a leg refuses it. Linux
 * commits 62dc37a819a5 and 47a5e62f3987 mend that. A vendor's kernel may have them although its release is earlier.
 */
bool kernel_release_crashes_in_mirror(const char *release);

#endif
