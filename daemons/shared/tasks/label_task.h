/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the commands for labelled mirrors ask of all nodes: the JSON texts of their tasks (cluster/state/record/proposal.h). */
#ifndef CLOGD_DAEMONS_LABEL_TASK_H
#define CLOGD_DAEMONS_LABEL_TASK_H

#include <json-c/json.h>

#include "cluster/state/label/label.h"
#include "daemons/shared/disks/new_disk.h"

/* Each node starts or stops mirrors (start/node_task.h). */
#define LABEL_TASK_ON_NODE "clogctl"

/* Each node checks that it can have a new mirror on these disks. */
#define LABEL_TASK_CHECK "check-creation"

struct label_task_check {
	char name[LABEL_NAME_SIZE];
	char claim[ULOG_UUID_SIZE]; /* the UUID for name_claim_check(); "": none is made */
	struct label_task_disk {
		struct new_disk disk;
		bool is_kept; /* it keeps its data, and gets no token */
		bool has_signature;
	} disks[LEGS_MAX];
	size_t count;
};

/* The caller owns the result. */
struct json_object *label_task_check_encode(const struct label_task_check *check);
/* False: it makes no sense. */
bool label_task_check_decode(struct json_object *json, struct label_task_check *check);

#endif
