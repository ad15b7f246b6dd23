/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/record/wire_proposal.h"

#include <errno.h>

#include "cluster/state/record/redefine.h"

static void put_proposal(struct bytes_buffer *buffer, const struct proposal_message *message)
{
	const struct redefinition *redefinition = &message->proposal.redefinition;

	bytes_put_u8(buffer, (uint8_t)message->proposal.kind);
	bytes_put_u32(buffer, message->proposal.timeout_ms);
	bytes_put_text(buffer, message->proposal.text);
	if (message->proposal.kind != PROPOSAL_REDEFINE)
		return;
	bytes_put_u32(buffer, redefinition->base_id);
	mirror_shape_encode(&redefinition->shape, buffer);
	bytes_put_raw(buffer, redefinition->sources, DISK_PLACES);
	bytes_put_u8(buffer, redefinition->has_labels);
	bytes_put_u64(buffer, message->generation);
	legs_entry_encode(&message->change, buffer);
}

static void get_proposal(struct bytes_reader *reader, struct proposal_message *message)
{
	struct redefinition *redefinition = &message->proposal.redefinition;
	uint8_t kind = bytes_get_u8(reader);

	message->proposal.kind = kind == PROPOSAL_TASK ? PROPOSAL_TASK : PROPOSAL_REDEFINE;
	message->proposal.timeout_ms = bytes_get_u32(reader);
	bytes_get_text(reader, message->proposal.text, PROPOSAL_TEXT_SIZE);
	if (kind == PROPOSAL_TASK && message->kind == PROPOSAL_MESSAGE_OPEN)
		return;
	redefinition->base_id = bytes_get_u32(reader);
	mirror_shape_decode(reader, &redefinition->shape);
	for (size_t place = 0; place < DISK_PLACES; place++)
		redefinition->sources[place] = bytes_get_u8(reader);
	redefinition->has_labels = bytes_get_u8(reader) != 0;
	message->generation = bytes_get_u64(reader);
	legs_entry_decode(reader, &message->change);
	if (kind != PROPOSAL_REDEFINE || !redefinition_is_valid(redefinition) ||
	    message->change.configured_id != redefinition->shape.devices_id ||
	    message->change.configured != redefinition->shape.count ||
	    message->change.spares != redefinition->shape.spares)
		reader->failed = true;
}

static void put_vote(struct bytes_buffer *buffer, const struct proposal_message *message)
{
	bytes_put_u8(buffer, message->vote.agrees);
	bytes_put_u8(buffer, message->has_prepared);
	bytes_put_u8(buffer, message->is_transient);
	bytes_put_text(buffer, message->vote.reason);
	for (size_t place = 0; place < DISK_PLACES; place++)
		bytes_put_string(buffer, message->vote.ids[place]);
}

static void get_vote(struct bytes_reader *reader, struct proposal_message *message)
{
	message->vote.agrees = bytes_get_u8(reader) != 0;
	message->has_prepared = bytes_get_u8(reader) != 0;
	message->is_transient = bytes_get_u8(reader) != 0;
	bytes_get_text(reader, message->vote.reason, VOTE_REASON_SIZE);
	for (size_t place = 0; place < DISK_PLACES; place++)
		disk_id_decode(reader, message->vote.ids[place]);
}

void proposal_message_encode(const struct proposal_message *message, struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, (uint8_t)message->kind);
	bytes_put_u64(buffer, message->serial);
	if (message->kind == PROPOSAL_MESSAGE_VOTE)
		put_vote(buffer, message);
	else if (message->kind != PROPOSAL_MESSAGE_TIMEOUT)
		put_proposal(buffer, message);
}

int proposal_message_decode(const void *bytes, size_t size, struct proposal_message *message)
{
	struct bytes_reader reader;
	uint8_t kind;

	bytes_reader_init(&reader, bytes, size);
	kind = bytes_get_u8(&reader);
	if (kind < PROPOSAL_MESSAGE_OPEN || kind > PROPOSAL_MESSAGE_ABANDON)
		return -EBADMSG;
	*message = (struct proposal_message){.kind = (enum proposal_message_kind)kind,
					     .serial = bytes_get_u64(&reader)};
	if (kind == PROPOSAL_MESSAGE_VOTE)
		get_vote(&reader, message);
	else if (kind != PROPOSAL_MESSAGE_TIMEOUT)
		get_proposal(&reader, message);
	return bytes_reader_done(&reader) && message->serial ? 0 : -EBADMSG;
}
