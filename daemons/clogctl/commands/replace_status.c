/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogctl/commands/replace_status.h"

#include <stdlib.h>
#include <string.h>

#include "daemons/clogctl/answers/json_read.h"
#include "daemons/shared/clock.h"

#define LOOK_MS   250
#define SETTLE_MS 10000 /* for clogd to take, or to refuse, a table that was resumed */

static void take_log(struct replace_status *status, const struct log_status *log)
{
	struct json_object *logs = json_member(status->status.json, "logs");

	status->log = log;
	for (size_t i = 0; i < json_length(logs); i++) {
		struct json_object *object = json_at(logs, i);

		if (strcmp(json_string(object, "uuid"), log->uuid) != 0)
			continue;
		status->devices_id = (uint32_t)json_number(object, "devices_id");
		status->changeovers = json_number(object, "changeovers");
	}
}

void replace_status_begin(struct replace_status *status)
{
	take_log(status, &status->status.logs[0]);
}

bool replace_status_look(struct replace_status *status)
{
	struct answer answer;
	struct status heard;
	const struct log_status *log = NULL;

	if (client_ask("status brief", &answer))
		return false;
	if (status_parse(answer.text, &heard)) {
		free(answer.text);
		return false;
	}
	free(answer.text);
	for (size_t i = 0; i < heard.log_count; i++)
		if (strcmp(heard.logs[i].uuid, status->uuid) == 0)
			log = &heard.logs[i];
	if (!log) {
		status_free(&heard);
		return false;
	}
	status_free(&status->status);
	status->status = heard;
	take_log(status, log);
	return true;
}

bool replace_status_is(const struct replace_status *status, const char *state)
{
	return strcmp(status->log->state, state) == 0;
}

bool replace_status_is_taken(struct replace_status *status)
{
	for (unsigned int waited_ms = 0; waited_ms < SETTLE_MS; waited_ms += LOOK_MS) {
		if (replace_status_look(status) && replace_status_is(status, "refused"))
			return false;
		if (replace_status_is(status, "active"))
			break;
		clock_pause_ms(LOOK_MS);
	}
	return true;
}
