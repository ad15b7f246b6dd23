/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/shared/client/start_ask.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/shared/client/client.h"
#include "daemons/shared/client/json_read.h"

static void parse_answer(const char *text, struct start_answer *answer)
{
	struct json_object *json = json_tokener_parse(text);
	const char *verdict = json_string(json, "verdict");
	struct json_object *generations = json_member(json, "generations");

	*answer = (struct start_answer){
		.verdict = strcmp(verdict, "ready") == 0     ? ANSWER_READY
			   : strcmp(verdict, "waits") == 0   ? ANSWER_WAITS
			   : strcmp(verdict, "refused") == 0 ? ANSWER_REFUSED
							     : ANSWER_NONE,
		.first_leg = (uint8_t)json_number(json, "first_leg"),
		.places_in_use = (uint16_t)json_number(json, "places_in_use"),
		.used_by_others = json_flag(json, "used_by_others"),
		.used_here = json_flag(json, "used_here"),
	};
	for (size_t place = 0; place < LEGS_MAX && place < json_length(generations); place++)
		answer->generations[place] = json_object_get_uint64(json_at(generations, place));
	(void)snprintf(answer->reason, sizeof(answer->reason), "%s", json_string(json, "reason"));
	json_object_put(json);
}

bool start_ask(const char *uuid, uint32_t devices_id, uint16_t absent, bool force,
	       struct start_answer *answer)
{
	char question[CTL_LINE_SIZE];
	struct answer reply;

	*answer = (struct start_answer){.verdict = ANSWER_NONE};
	(void)snprintf(question, sizeof(question), "start %" PRIu32 " %u %d %s", devices_id, absent,
		       force, uuid);
	if (client_ask(question, &reply))
		return true;
	if (reply.status == CTL_FINE)
		parse_answer(reply.text, answer);
	free(reply.text);
	return reply.status == CTL_FINE;
}
