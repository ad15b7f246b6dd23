/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb "start": "clogctl table" asks whether this node may start a mirror, and with which disks. */
#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/control/json_add.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/clogd/runtime/verbs/verbs.h"

static char *make_answer(const struct engine_start *start)
{
	static const char *const verdicts[] = {
		[START_READY] = "ready",
		[START_WAITS] = "waits",
		[START_REFUSED] = "refused",
	};
	struct json_object *object = json_object_new_object();
	struct json_object *generations = json_object_new_array();
	struct bytes_buffer text = {0};

	for (size_t place = 0; place < LEGS_MAX; place++)
		json_object_array_add(generations,
				      json_object_new_uint64(start->generations[place]));
	json_add_string(object, "verdict", verdicts[start->verdict]);
	json_add_string(object, "rule", start_rule_name(start->rule));
	json_add_number(object, "first_leg", start->first_leg);
	json_add_number(object, "places_in_use", start->places_in_use);
	json_add_bool(object, "used_by_others", start->used_by_others);
	json_add_bool(object, "used_here", start->used_here);
	json_add(object, "generations", generations);
	json_add_string(object, "reason", start->reason);
	json_append(&text, object);
	bytes_put_u8(&text, '\0');
	return (char *)text.data;
}

/* "5 32769 0 UUID" */
void verbs_start(struct runtime *runtime, uint64_t call, const char *words)
{
	struct engine_start start = {.verdict = START_WAITS,
				     .rule = START_RULE_FROZEN,
				     .reason = "clogd waits for Corosync"};
	unsigned long long devices_id = 0;
	unsigned int absent = 0;
	unsigned int force = 0;
	int length = 0;

	(void)sscanf(words, "%10llu %5u %1u %n", &devices_id, &absent, &force, &length);
	if (!length || words[length - 1] != ' ' || !words[length] ||
	    strlen(words + length) >= ULOG_UUID_SIZE || !devices_id || devices_id > UINT32_MAX ||
	    absent > UINT16_MAX || force > 1) {
		ctl_server_answer(runtime->ctl, call, CTL_USAGE,
				  memory_string(
					  "start: a device-set number, a mask of absent disks, "
					  "0 or 1 for force, and a uuid are required\n"));
		return;
	}
	if (runtime->engine) {
		engine_start_mirror(runtime->engine, runtime_now_ms(runtime), words + length,
				    (uint32_t)devices_id, (uint16_t)absent, force, &start);
		runtime_after_input(runtime);
	}
	ctl_server_answer(runtime->ctl, call, CTL_FINE, make_answer(&start));
}
