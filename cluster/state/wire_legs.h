/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What daemons tell each other of a mirror's legs: the body of OP_LEGS
 * (cluster/state/wire.h). It comes in the one order of all operations, and
 * changes nothing of the replicated state.
 */
#ifndef CLOGD_CLUSTER_WIRE_LEGS_H
#define CLOGD_CLUSTER_WIRE_LEGS_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/mirror_record.h"

enum legs_message_kind {
	LEGS_MESSAGE_VIEW = 1,   /* how the legs look from the sender's node */
	LEGS_MESSAGE_CHANGE = 2, /* the server has decided: all nodes use other legs */
	LEGS_MESSAGE_KNOWN = 3,  /* for daemons that were not there when it was decided */
	LEGS_MESSAGE_RESYNC_QUEUED =
		4, /* what the returned leg missed is out of sync by now: it came in an operation before this */
	LEGS_MESSAGE_OFFLINE =
		5, /* an administrator's word: which legs are not to be used, and which are to be taken back */
};

struct legs_message {
	enum legs_message_kind kind;
	struct legs_entry entry; /* CHANGE, KNOWN; SAID: its epoch */
	/* KNOWN: what was missed, owned; NULL: the sender does not know. */
	struct regionset *missed;
	uint64_t missed_from;
	/* VIEW */
	uint32_t table_id; /* devices_id of the live table there */
	uint8_t configured, spares;
	uint16_t failing; /* by place in the administrator's table */
	/* HELD: one leg */
	uint8_t place;
	bool held;
};

void legs_message_free(struct legs_message *news);
void legs_message_encode(const struct legs_message *news, struct bytes_buffer *buffer);
/* 0, or -EBADMSG with nothing to free. */
int legs_message_decode(const void *bytes, size_t size, struct legs_message *news);

#endif
