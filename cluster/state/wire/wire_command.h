/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The body of OP_COMMAND, by which the daemons agree on who runs a command of the administrator (engine/commands/commands.h). */
#ifndef CLOGD_CLUSTER_WIRE_COMMAND_H
#define CLOGD_CLUSTER_WIRE_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

#define COMMAND_TEXT_SIZE 512

enum command_topic {
	/* The event-command, about the operation's mirror: */
	TOPIC_DEGRADED,
	TOPIC_HANG,
	TOPIC_COMPARISON,
	/* About `node`, and without a UUID: */
	TOPIC_UNFENCED, /* the event-command */
	TOPIC_FENCE,    /* the fence-command */
	/* About the operation's mirror again. Only sent while all members can read OP_FENCING_SETTING, which is as old. */
	TOPIC_CRITICAL, /* the event-command */
	TOPIC_CRITICAL_HERE, /* no command: whether the mirror is critical on the sender (`value`), and why */
	TOPICS,
};

static inline bool command_topic_is_of_node(enum command_topic topic)
{
	return topic == TOPIC_UNFENCED || topic == TOPIC_FENCE;
}

enum command_step {
	COMMAND_BEGUN, /* the sender runs it, unless another node does already */
	COMMAND_SUCCEEDED,
	COMMAND_FAILED,
	COMMAND_STOPPED,
	COMMAND_KNOWN, /* for a daemon that has joined: this value was reported earlier */
	COMMAND_STEPS,
};

struct command_message {
	enum command_topic topic;
	enum command_step step;
	uint32_t node;
	uint64_t value; /* of an event: tells one trouble from the next; 0: the trouble has ended */
	char text[COMMAND_TEXT_SIZE]; /* an event's message, or the last words of a fence-command */
};

void command_message_encode(const struct command_message *message, struct bytes_buffer *buffer);
/* 0 or -EBADMSG. */
int command_message_decode(const void *bytes, size_t size, struct command_message *message);

#endif
