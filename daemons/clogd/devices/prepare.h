/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this node does about a proposal before it votes (cluster/state/proposal.h). It runs in a helper process, which is
 * killed when the proposal's time is up.
 */
#ifndef CLOGD_DAEMONS_PREPARE_H
#define CLOGD_DAEMONS_PREPARE_H

#include <json-c/json.h>
#include <stdarg.h>
#include <stdio.h>

#include "cluster/state/proposal.h"

/*
 * The helper's words: PREPARE_ACTION UUID DIRECTORY SERIAL PROPOSAL (proposal_line.h). It prints PREPARE_ID PLACE IDENTITY for
 * each new disk that has one, and then PREPARE_AGREES, or PREPARE_REFUSES with the reason.
 */
#define PREPARE_ACTION  "prepare"
#define PREPARE_ID      "id"
#define PREPARE_AGREES  "agrees"
#define PREPARE_REFUSES "refuses"

struct prepare_request {
	const char *uuid;
	const char *node_directory; /* where device nodes may be made that /dev lacks */
	uint64_t serial;
	const struct proposal *proposal;
	struct json_object *json; /* its text; it comes from another node, and must be checked */
};

/* Returns whether this node agrees; if not, it gives the reason with vote_refuse(). It must not print. */
typedef bool prepare_function(const struct prepare_request *request, struct vote *vote);

/* Of prepare_tasks.c: the function for the member "task" of a PROPOSAL_TASK; NULL: there is none. */
prepare_function *prepare_find_task(const char *name);

/* `words`: those after PREPARE_ACTION. 0 or a negative errno. */
int prepare_main(char *const *words);

/* Returns false. */
__attribute__((format(printf, 2, 3))) static inline bool vote_refuse(struct vote *vote,
								     const char *format, ...)
{
	va_list values;

	va_start(values, format);
	(void)vsnprintf(vote->reason, sizeof(vote->reason), format, values);
	va_end(values);
	return false;
}

#endif
