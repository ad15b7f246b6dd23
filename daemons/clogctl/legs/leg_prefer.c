/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/legs/leg_prefer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/clogctl/legs/leg_name.h"

static int tell_daemon(const struct command *command, const struct log_status *log, uint32_t number)
{
	char line[CTL_LINE_SIZE];
	struct answer answer;
	int error;

	(void)snprintf(line, sizeof(line), "prefer %" PRIu32 " %s", number, log->uuid);
	error = client_ask(line, &answer);
	if (error)
		return command_fail_ask(error);
	if (answer.status != CTL_FINE)
		(void)command_fail_to(command, "%s: %s", log->title, answer.text);
	else if (number)
		printf("This node reads leg %" PRIu32 " of %s whenever the mirror is in sync.\n"
		       "After another node has died, it goes back to the first leg within a "
		       "moment. "
		       "Until then, or while\nclogd does not run here, nodes may disagree about "
		       "blocks whose writes that node had not completed.\n",
		       number, log->title);
	else
		printf("This node reads the first leg of %s.\n", log->title);
	free(answer.text);
	return (int)answer.status;
}

int leg_prefer_run(const struct command *command, const char *log, const char *leg)
{
	char word[CTL_LINE_SIZE];
	char *words[] = {word};
	uint32_t number = 0;
	struct status status;
	int failed;

	if (strcmp(leg, "none") != 0) {
		failed = leg_name_find(command, log, leg, &number);
		if (failed)
			return failed;
		if (number == LEG_NAME_LOG)
			return command_fail(command,
					    "'%s' is the log device: name a leg, or 'none'", leg);
	}
	(void)snprintf(word, sizeof(word), "%s", log);
	failed = command_ask_logs(command, COMMAND_BRIEF, words, 1, &status);
	if (failed)
		return failed;
	failed = tell_daemon(command, &status.logs[0], number);
	status_free(&status);
	return failed;
}
