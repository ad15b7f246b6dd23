/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The body of OP_PROPOSAL (wire.h). */
#ifndef CLOGD_CLUSTER_WIRE_PROPOSAL_H
#define CLOGD_CLUSTER_WIRE_PROPOSAL_H

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/record/proposal.h"

enum proposal_message_kind {
	PROPOSAL_MESSAGE_OPEN = 1,
	PROPOSAL_MESSAGE_VOTE = 2,
	PROPOSAL_MESSAGE_TIMEOUT = 3,
	/* A change of the membership has cancelled a redefinition, and the sender still has quorum (RECORD_ABANDON). */
	PROPOSAL_MESSAGE_ABANDON = 4,
};

struct proposal_message {
	enum proposal_message_kind kind;
	uint64_t serial; /* not 0 */
	/* OPEN, ABANDON */
	struct proposal proposal;
	/* The same two, of a redefinition */
	uint64_t generation;      /* of the disk set that it is based on */
	struct legs_entry change; /* the entry that the record is to have */
	/* VOTE */
	struct vote vote;
	bool has_prepared; /* false: the sender has not got the mirror, and has checked nothing */
	bool is_transient;
};

void proposal_message_encode(const struct proposal_message *message, struct bytes_buffer *buffer);
/* 0 or -EBADMSG. */
int proposal_message_decode(const void *bytes, size_t size, struct proposal_message *message);

#endif
