/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What version 0.2.0 has stored of a labelled mirror, made from what today's daemons have stored. */
#ifndef CLOGD_SIM_FORMER_FORMAT_H
#define CLOGD_SIM_FORMER_FORMAT_H

#include <stdint.h>

struct mirror;

/*
 * The labels and the nodes' files name the log area of `disk` as the log device, and the other disks have no log. No daemon may
 * run, and no node may have the mirror.
 */
void former_format_store(struct mirror *mirror, uint32_t disk);

#endif
