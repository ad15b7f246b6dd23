/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What would be lost if a labelled leg that is out of use were taken back, and so overwritten from the other legs. */
#ifndef CLOGD_CLOGCTL_LEG_LOSS_H
#define CLOGD_CLOGCTL_LEG_LOSS_H

#include "daemons/clogctl/cli/guard.h"

/*
 * Reads the disk of the leg with that number, the first being 1, and tells the guard. False: the disk is in use on this node,
 * which has been reported. On the other nodes the daemons keep such a disk out of use.
 */
bool leg_loss_add(struct guard *guard, const struct log_status *log, uint32_t number);
/* Only for a leg of which the daemon reports `is_formatted`. */
void leg_loss_add_formatted(struct guard *guard, const struct log_status *log, uint32_t number);

#endif
