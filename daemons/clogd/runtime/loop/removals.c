/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/loop/removals.h"

#include <assert.h>
#include <stdlib.h>

#include "common/memory.h"

struct queued_reply {
	struct queued_reply *next;
	uint64_t since_ms;
	struct ulog_reply reply;
};

struct helpers {
	char uuid[ULOG_UUID_SIZE];
	unsigned int count;
};

void removals_helper_begins(struct removals *removals, const char *uuid)
{
	struct helpers *helpers = uuidmap_find(&removals->helpers, uuid);

	if (!helpers) {
		helpers = memory_new(1, sizeof(*helpers));
		ulog_uuid_copy(helpers->uuid, uuid);
		uuidmap_add(&removals->helpers, helpers->uuid, helpers);
	}
	helpers->count++;
}

void removals_helper_ended(struct removals *removals, const char *uuid)
{
	struct helpers *helpers = uuidmap_find(&removals->helpers, uuid);

	assert(helpers);
	if (--helpers->count == 0)
		free(uuidmap_remove(&removals->helpers, uuid));
}

void removals_reply(struct removals *removals, const struct ulog_reply *reply, uint64_t now_ms)
{
	struct queued_reply *queued;

	if (reply->type != ULOG_DTR && !(reply->type == ULOG_CTR && reply->error)) {
		removals->send(removals->context, reply);
		return;
	}
	queued = memory_new(1, sizeof(*queued));
	*queued = (struct queued_reply){removals->queued, now_ms, *reply};
	removals->queued = queued;
}

/* Helpers of a mirror that stays come and go all the time, and are not waited for. 0: nothing is open any more. */
static uint64_t waits_until_ms(const struct removals *removals, const struct queued_reply *queued)
{
	const char *uuid = queued->reply.uuid;
	bool is_closing = removals->is_closing(removals->context, uuid);

	if (removals->has_table(removals->context, uuid))
		return is_closing ? queued->since_ms + REMOVALS_RELOAD_WAIT_MS : 0;
	if (is_closing || uuidmap_find(&removals->helpers, uuid))
		return queued->since_ms + REMOVALS_WAIT_MS;
	return 0;
}

uint64_t removals_follow(struct removals *removals, uint64_t now_ms)
{
	uint64_t deadline_ms = UINT64_MAX;

	for (struct queued_reply **at = &removals->queued; *at;) {
		struct queued_reply *queued = *at;
		uint64_t until_ms = waits_until_ms(removals, queued);

		if (now_ms < until_ms) {
			deadline_ms = until_ms < deadline_ms ? until_ms : deadline_ms;
			at = &queued->next;
			continue;
		}
		*at = queued->next;
		removals->send(removals->context, &queued->reply);
		free(queued);
	}
	return deadline_ms;
}

void removals_end(struct removals *removals)
{
	(void)removals_follow(removals, UINT64_MAX);
	uuidmap_clear(&removals->helpers, free);
}
