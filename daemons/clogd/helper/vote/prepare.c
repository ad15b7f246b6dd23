/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/helper/vote/prepare.h"

#include <string.h>
#include <unistd.h>

#include "common/printable.h"
#include "daemons/clogd/devices/helper_answer.h"
#include "daemons/clogd/helper/vote/prepare_label.h"
#include "daemons/clogd/helper/vote/prepare_redefine.h"
#include "daemons/clogd/helper/vote/prepare_tune.h"
#include "daemons/shared/tasks/claim_task.h"
#include "daemons/shared/tasks/label_task.h"
#include "daemons/shared/tasks/redefine_text.h"
#include "daemons/shared/tasks/tune_task.h"

/* What a command can ask of all nodes. */
static const struct {
	const char *name;
	prepare_function *run;
} tasks[] = {
	{REDEFINE_TASK_CHECK, prepare_check_disks},
	{REDEFINE_TASK_AWAIT, prepare_await_table},
	{REDEFINE_TASK_RELEASE, prepare_release_disks},
	{LABEL_TASK_ON_NODE, prepare_start_or_stop},
	{LABEL_TASK_CHECK, prepare_check_creation},
	{CLAIM_TASK, prepare_find_claimant},
	{TUNE_TASK, prepare_tune},
	{NULL, NULL},
};

static prepare_function *find_task(const char *name)
{
	size_t i = 0;

	while (tasks[i].name && strcmp(tasks[i].name, name) != 0)
		i++;
	return tasks[i].run;
}

static bool dispatch(const struct prepare_request *request, struct vote *vote)
{
	const char *name = json_object_get_string(json_object_object_get(request->json, "task"));
	prepare_function *task = name ? find_task(name) : NULL;

	if (request->proposal->kind == PROPOSAL_REDEFINE)
		return prepare_redefine(request, vote);
	if (!task)
		return vote_refuse(vote, "its clogd does not know the task '%s': upgrade it",
				   name ? name : "");
	return task(request, vote);
}

int prepare_vote(const struct helper_request *asked)
{
	struct helper_vote answer = {0};
	struct vote *vote = &answer.vote;
	struct prepare_request request = {.uuid = asked->uuid,
					  .serial = asked->serial,
					  .proposal = asked->proposal,
					  .record = &asked->record,
					  .has_staged_table = &answer.has_staged_table};
	char reason[VOTE_REASON_SIZE];

	(void)alarm(asked->proposal->timeout_ms / 1000 + 1);
	request.json = json_tokener_parse(asked->proposal->text);
	vote->agrees = json_object_is_type(request.json, json_type_object)
			       ? dispatch(&request, vote)
			       : vote_refuse(vote, "its clogd cannot read the request");
	json_object_put(request.json);
	printable_copy(reason, sizeof(reason), vote->agrees ? "" : vote->reason);
	memcpy(vote->reason, reason, sizeof(reason));
	helper_answer(&answer, sizeof(answer));
	return 0;
}
