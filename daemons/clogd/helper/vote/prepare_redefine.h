/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a node votes on other disks or a larger size for a mirror. These are the tasks of daemons/shared/tasks/redefine_text.h. */
#ifndef CLOGD_DAEMONS_PREPARE_REDEFINE_H
#define CLOGD_DAEMONS_PREPARE_REDEFINE_H

#include "daemons/clogd/helper/vote/prepare_request.h"

/* Finds and checks the disks, and stages the next table (daemons/shared/tables/next_table.h). It loads and suspends nothing. */
prepare_function prepare_redefine;
prepare_function prepare_check_disks;
prepare_function prepare_await_table;
prepare_function prepare_release_disks;

#endif
