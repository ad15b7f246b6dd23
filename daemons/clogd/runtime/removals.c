/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/runtime/removals.h"

#include <assert.h>
#include <stdlib.h>

#include "common/memory.h"

struct held_reply {
	struct held_reply *next;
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
	struct held_reply *held;

	if (reply->type != ULOG_DTR && !(reply->type == ULOG_CTR && reply->error)) {
		removals->send(removals->context, reply);
		return;
	}
	held = memory_new(1, sizeof(*held));
	*held = (struct held_reply){removals->held, now_ms, *reply};
	removals->held = held;
}

/* Helpers of a mirror that stays come and go all the time, and are not waited for. 0: nothing is open any more. */
static uint64_t waits_until_ms(const struct removals *removals, const struct held_reply *held)
{
	const char *uuid = held->reply.uuid;
	bool is_closing = removals->is_closing(removals->context, uuid);

	if (removals->has_table(removals->context, uuid))
		return is_closing ? held->since_ms + REMOVALS_RELOAD_WAIT_MS : 0;
	if (is_closing || uuidmap_find(&removals->helpers, uuid))
		return held->since_ms + REMOVALS_WAIT_MS;
	return 0;
}

uint64_t removals_follow(struct removals *removals, uint64_t now_ms)
{
	uint64_t deadline_ms = UINT64_MAX;

	for (struct held_reply **at = &removals->held; *at;) {
		struct held_reply *held = *at;
		uint64_t until_ms = waits_until_ms(removals, held);

		if (now_ms < until_ms) {
			deadline_ms = until_ms < deadline_ms ? until_ms : deadline_ms;
			at = &held->next;
			continue;
		}
		*at = held->next;
		removals->send(removals->context, &held->reply);
		free(held);
	}
	return deadline_ms;
}

void removals_end(struct removals *removals)
{
	(void)removals_follow(removals, UINT64_MAX);
	uuidmap_clear(&removals->helpers, free);
}
