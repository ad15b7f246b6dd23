/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The lower devices of a split mirror are abandoned when somebody has removed the top device, or has given it another table. They
 * would go on resyncing, even under a new mirror on the same legs.
 */
#ifndef CLOGD_DAEMONS_ABANDONED_H
#define CLOGD_DAEMONS_ABANDONED_H

#include "daemons/shared/dm/legs_plan.h"

bool abandoned_check(const struct legs_names *names);
void abandoned_remove(const struct legs_names *names);

#endif
