/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task of "clogctl tune" (tasks/tune_task.h). A node on which the mirror is not up has nothing to do. */
#ifndef CLOGD_DAEMONS_PREPARE_TUNE_H
#define CLOGD_DAEMONS_PREPARE_TUNE_H

#include "daemons/clogd/helper/vote/prepare_request.h"

prepare_function prepare_tune;

#endif
