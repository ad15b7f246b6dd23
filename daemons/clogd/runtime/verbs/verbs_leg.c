/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb "leg": an administrator takes a leg out of use, or back. */
#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "daemons/clogd/process/log.h"
#include "daemons/clogd/runtime/loop/runtime_state.h"
#include "daemons/clogd/runtime/verbs/verbs.h"

static const char *const refusals[] = {
	[ENGINE_OFFLINE_NO_LEG] = "the mirror has no such leg",
	[ENGINE_OFFLINE_LAST] =
		"this is the only complete leg in use. Wait until another one is complete",
	[ENGINE_OFFLINE_OFF] = "this node has 'replace-legs = off'. Set it to 'on' in the "
			       "configuration of all nodes, and restart clogd",
	[ENGINE_OFFLINE_OFF_ELSEWHERE] =
		"a node has replace-legs off, or is just joining. All nodes need "
		"'replace-legs = on'",
	[ENGINE_OFFLINE_OTHERS_MIRROR] =
		"the mirror's table has no device-set number, without which "
		"clogd cannot change its "
		"legs. For LVM's mirrors, use lvconvert",
	[ENGINE_OFFLINE_FIRST_COPY] =
		"the nodes have not agreed on its legs yet. They do so a moment after it has been "
		"in sync once, if its table has handle_errors",
	[ENGINE_OFFLINE_NO_QUORUM] = "the cluster has no quorum. Try again when it has",
};

static void answer(struct runtime *runtime, uint64_t call, enum ctl_status status, const char *text)
{
	ctl_server_answer(runtime->ctl, call, status, memory_string(text));
}

/* "fail 2 UUID" */
void verbs_leg(struct runtime *runtime, uint64_t call, const char *words)
{
	enum engine_offline result = ENGINE_OFFLINE_NO_QUORUM;
	char what[8] = "";
	char text[256];
	unsigned int leg = 0;
	int length = 0;
	bool offline;

	(void)sscanf(words, "%7s %u %n", what, &leg, &length);
	offline = strcmp(what, "fail") == 0;
	if (!length || !leg || !words[length] || (!offline && strcmp(what, "return") != 0)) {
		answer(runtime, call, CTL_USAGE,
		       "leg: fail or return, a number and a uuid are wanted\n");
		return;
	}
	if (runtime->engine)
		result = engine_set_leg_offline(runtime->engine, runtime_now_ms(runtime),
						words + length, leg - 1, offline);
	if (result != ENGINE_OFFLINE_ORDERED) {
		(void)snprintf(text, sizeof(text), "leg %u stays as it is: %s\n", leg,
			       refusals[result]);
		answer(runtime, call, CTL_ATTENTION, text);
		return;
	}
	log_notice("an administrator takes leg %u of %s %s", leg, log_name(words + length),
		   offline ? "out of use" : "back into use");
	(void)snprintf(text, sizeof(text),
		       offline ? "leg %u is taken out of use\n"
			       : "leg %u is used again as soon as it works\n",
		       leg);
	answer(runtime, call, CTL_FINE, text);
	runtime_after_input(runtime);
}
