/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the functions that prepare for a proposal (prepare.h) are given. */
#ifndef CLOGD_DAEMONS_PREPARE_REQUEST_H
#define CLOGD_DAEMONS_PREPARE_REQUEST_H

#include <json-c/json.h>

#include "cluster/state/record/proposal.h"
#include "daemons/clogd/store/own_records.h"

struct prepare_request {
	const char *uuid;
	uint64_t serial;
	const struct own_record *record; /* of the mirror with that uuid, when the vote began */
	const struct proposal *proposal;
	struct json_object *json; /* its text; it comes from another node, and must be checked */
	bool *has_staged_table;   /* of the answer */
};

/* Returns whether this node agrees; if not, it gives the reason with vote_refuse(). It must not print. */
typedef bool prepare_function(const struct prepare_request *request, struct vote *vote);

#endif
