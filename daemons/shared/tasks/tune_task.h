/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What "clogctl tune" asks of all nodes: the JSON text of its task (cluster/state/record/proposal.h). */
#ifndef CLOGD_DAEMONS_TUNE_TASK_H
#define CLOGD_DAEMONS_TUNE_TASK_H

#define TUNE_TASK      "tune"
#define TUNE_TASK_UUID "uuid"
/* Booleans. One that is missing stays as it is. */
#define TUNE_TASK_SPREAD "spread"
#define TUNE_TASK_MODULE "module"

#endif
