/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/cli/propose.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/text_append.h"
#include "daemons/shared/client/json_read.h"
#include "daemons/shared/clock.h"
#include "daemons/shared/files/proposal_line.h"

#define POLL_MS  50
#define AGAIN_MS 500
#define QUIET_MS 2000  /* before it says for whom it waits */
#define GRACE_MS 15000 /* beyond the timeout, for the daemons to cancel the proposal */

#define NODES_SIZE 256

struct attempt {
	const char *uuid;
	const struct proposal *proposal;
	struct json_object *status; /* the daemon's last answer; owned */
	struct propose_refusal *refusal;
};

static int refuse(struct propose_refusal *refusal, int exit_status, const char *text)
{
	(void)snprintf(refusal->text, sizeof(refusal->text), "%.*s", (int)strcspn(text, "\n"),
		       text);
	return exit_status;
}

static bool is(const struct attempt *attempt, const char *state)
{
	return strcmp(json_string(attempt->status, "state"), state) == 0;
}

static int ask(struct attempt *attempt, const char *verb, uint64_t number)
{
	char line[CTL_LINE_SIZE];
	struct answer answer;
	int failed = 0;
	int error;

	(void)snprintf(line, sizeof(line), "%s %" PRIu64 " %s", verb, number, attempt->uuid);
	error = client_ask(line, &answer);
	json_object_put(attempt->status);
	attempt->status = NULL;
	if (error)
		return refuse(attempt->refusal, CTL_USAGE, client_error_text(error));
	if (answer.status == CTL_FINE)
		attempt->status = json_tokener_parse(answer.text);
	else
		failed = refuse(attempt->refusal, CTL_ATTENTION, answer.text);
	free(answer.text);
	return failed;
}

static int hand_over(struct attempt *attempt)
{
	uint32_t ticket = (uint32_t)getpid();
	int error = proposal_line_store(attempt->uuid, ticket, attempt->proposal);
	int failed;

	if (error == -EACCES)
		return refuse(attempt->refusal, CTL_USAGE, "only root may do this");
	if (error) {
		(void)snprintf(attempt->refusal->text, sizeof(attempt->refusal->text),
			       "the request cannot be written to /run/clogd: %s", strerror(-error));
		return CTL_ATTENTION;
	}
	failed = ask(attempt, "propose", ticket);
	proposal_line_remove(attempt->uuid, ticket);
	return failed;
}

static void say_awaited(const struct attempt *attempt, char said[NODES_SIZE])
{
	struct json_object *awaited = json_member(attempt->status, "waiting");
	char nodes[NODES_SIZE] = "";

	for (size_t i = 0; i < json_length(awaited); i++)
		text_append(nodes, sizeof(nodes), "%s%" PRIu64, i ? "," : "",
			    json_object_get_uint64(json_at(awaited, i)));
	if (*nodes && strcmp(nodes, said) != 0 && isatty(STDERR_FILENO))
		fprintf(stderr, "Waiting for node%s %s\n", strchr(nodes, ',') ? "s" : "", nodes);
	memcpy(said, nodes, NODES_SIZE);
}

static int await_votes(struct attempt *attempt)
{
	uint64_t serial = json_number(attempt->status, "serial");
	uint64_t begun_ms = clock_now_ms();
	char said[NODES_SIZE] = "";
	int failed = 0;

	while (!failed && is(attempt, "voting")) {
		uint64_t waited_ms = clock_now_ms() - begun_ms;

		if (waited_ms > attempt->proposal->timeout_ms + GRACE_MS)
			return refuse(attempt->refusal, CTL_ATTENTION,
				      "the cluster does not decide");
		if (waited_ms > QUIET_MS)
			say_awaited(attempt, said);
		clock_pause_ms(POLL_MS);
		failed = ask(attempt, "proposal", serial);
	}
	return failed;
}

static int try_once(struct attempt *attempt)
{
	struct propose_refusal *refusal = attempt->refusal;
	int failed = hand_over(attempt);

	if (failed)
		return failed;
	*refusal = (struct propose_refusal){.is_uncertain = true};
	failed = await_votes(attempt);
	if (failed)
		return failed;
	if (!is(attempt, "accepted") && !is(attempt, "refused"))
		return refuse(refusal, CTL_ATTENTION, "clogd no longer knows how the nodes voted");
	refusal->is_uncertain = false;
	if (is(attempt, "accepted"))
		return CTL_FINE;
	if (json_number(attempt->status, "refused_by"))
		text_append(refusal->text, sizeof(refusal->text), "node %" PRIu64 ": ",
			    json_number(attempt->status, "refused_by"));
	text_append(refusal->text, sizeof(refusal->text), "%s",
		    json_string(attempt->status, "reason"));
	return CTL_ATTENTION;
}

int propose(const char *uuid, const struct proposal *proposal, struct propose_refusal *refusal)
{
	struct attempt attempt = {.uuid = uuid, .proposal = proposal, .refusal = refusal};
	uint64_t until_ms = clock_now_ms() + proposal->timeout_ms;
	int failed;

	*refusal = (struct propose_refusal){0};
	while ((failed = try_once(&attempt)) && json_flag(attempt.status, "is_transient") &&
	       clock_now_ms() < until_ms)
		clock_pause_ms(AGAIN_MS);
	json_object_put(attempt.status);
	return failed;
}

bool propose_set_text(struct proposal *proposal, struct json_object *json,
		      struct propose_refusal *refusal)
{
	const char *text = json_object_to_json_string_ext(
		json, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE);

	if (strlen(text) >= sizeof(proposal->text)) {
		*refusal = (struct propose_refusal){.text = "the names of the disks are too long"};
		return false;
	}
	memcpy(proposal->text, text, strlen(text) + 1);
	return true;
}

int propose_task(const struct command *command, const char *uuid, struct json_object *task,
		 uint32_t timeout_s)
{
	struct proposal proposal = {.kind = PROPOSAL_TASK, .timeout_ms = timeout_s * 1000};
	struct propose_refusal refusal;
	int failed = propose_set_text(&proposal, task, &refusal)
			     ? propose(uuid, &proposal, &refusal)
			     : CTL_ATTENTION;

	if (failed)
		(void)command_fail_to(command, "%s", refusal.text);
	return failed;
}
