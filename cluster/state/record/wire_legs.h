/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What daemons tell each other of a mirror's legs: the body of OP_LEGS
 * (cluster/state/wire/wire.h). It comes in the one order of all operations, and
 * changes nothing of the replicated state.
 */
#ifndef CLOGD_CLUSTER_WIRE_LEGS_H
#define CLOGD_CLUSTER_WIRE_LEGS_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/record/mirror_record.h"

enum legs_message_kind {
	LEGS_MESSAGE_VIEW = 1,   /* which disks fail on the sender's node */
	LEGS_MESSAGE_CHANGE = 2, /* the server has decided on other legs */
	LEGS_MESSAGE_KNOWN = 3,  /* the sender's record, for daemons that missed a change */
	/* An earlier operation has put the regions that a returned leg missed out of sync. */
	LEGS_MESSAGE_RESYNC_QUEUED = 4,
	LEGS_MESSAGE_OFFLINE = 5, /* an administrator takes a leg out of use, or wants it back */
};

struct legs_message {
	enum legs_message_kind kind;
	struct legs_entry entry; /* CHANGE, KNOWN; RESYNC_QUEUED: only its epoch */
	/* KNOWN: what was missed, owned; NULL: the sender does not know. */
	struct regionset *missed;
	uint64_t missed_from;
	/* VIEW */
	uint32_t
		table_id; /* devices_id of the live table there, or of the layout that is about to replace it */
	uint8_t configured, spares;
	uint16_t failing; /* by place in the administrator's table */
	/* OFFLINE */
	uint8_t place;
	bool offline;
};

void legs_message_free(struct legs_message *message);
void legs_message_encode(const struct legs_message *message, struct bytes_buffer *buffer);
/* 0, or -EBADMSG with nothing to free. */
int legs_message_decode(const void *bytes, size_t size, struct legs_message *message);

#endif
