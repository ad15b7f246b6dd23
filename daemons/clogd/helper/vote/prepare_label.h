/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What each node does for the tasks of shared/tasks/label_task.h and claim_task.h. */
#ifndef CLOGD_DAEMONS_PREPARE_LABEL_H
#define CLOGD_DAEMONS_PREPARE_LABEL_H

#include "daemons/clogd/helper/vote/prepare_request.h"

prepare_function prepare_start_or_stop;
prepare_function prepare_check_creation;
prepare_function prepare_find_claimant;

#endif
