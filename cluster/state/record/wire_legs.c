/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/record/wire_legs.h"

#include <errno.h>

#include "common/logargs.h"

void legs_message_free(struct legs_message *message)
{
	regionset_free(message->missed);
	message->missed = NULL;
}

void legs_message_encode(const struct legs_message *message, struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, (uint8_t)message->kind);
	switch (message->kind) {
	case LEGS_MESSAGE_VIEW:
		bytes_put_u32(buffer, message->table_id);
		bytes_put_u8(buffer, legs_pack_count(message->configured, message->spares));
		bytes_put_u16(buffer, message->failing);
		break;
	case LEGS_MESSAGE_CHANGE:
		legs_entry_encode(&message->entry, buffer);
		break;
	case LEGS_MESSAGE_KNOWN:
		legs_entry_encode(&message->entry, buffer);
		bytes_put_u8(buffer, message->missed != NULL);
		bytes_put_u64(buffer, message->missed_from);
		if (message->missed)
			regionset_encode(message->missed, buffer);
		break;
	case LEGS_MESSAGE_OFFLINE:
		bytes_put_u8(buffer, message->place);
		bytes_put_u8(buffer, message->offline);
		break;
	case LEGS_MESSAGE_RESYNC_QUEUED:
		bytes_put_u64(buffer, message->entry.epoch);
		break;
	}
}

static void get_view(struct bytes_reader *reader, struct legs_message *message)
{
	message->table_id = bytes_get_u32(reader);
	if (!legs_unpack_count(bytes_get_u8(reader), &message->configured, &message->spares))
		reader->failed = true;
	message->failing = bytes_get_u16(reader);
	if (message->table_id == 0 || LEGS_PLACES(message->failing) >> message->configured)
		reader->failed = true;
}

static void get_known(struct bytes_reader *reader, struct legs_message *message)
{
	bool knows;

	legs_entry_decode(reader, &message->entry);
	knows = bytes_get_u8(reader) != 0;
	message->missed_from = bytes_get_u64(reader);
	if (knows && !reader->failed)
		message->missed = regionset_decode(reader, LOGARGS_REGIONS_MAX);
}

int legs_message_decode(const void *bytes, size_t size, struct legs_message *message)
{
	struct bytes_reader reader;
	uint8_t kind;

	bytes_reader_init(&reader, bytes, size);
	kind = bytes_get_u8(&reader);
	*message = (struct legs_message){.kind = (enum legs_message_kind)kind};
	switch (kind) {
	case LEGS_MESSAGE_VIEW:
		get_view(&reader, message);
		break;
	case LEGS_MESSAGE_CHANGE:
		legs_entry_decode(&reader, &message->entry);
		break;
	case LEGS_MESSAGE_KNOWN:
		get_known(&reader, message);
		break;
	case LEGS_MESSAGE_OFFLINE:
		message->place = bytes_get_u8(&reader);
		message->offline = bytes_get_u8(&reader) != 0;
		reader.failed = reader.failed || message->place >= LEGS_MAX;
		break;
	case LEGS_MESSAGE_RESYNC_QUEUED:
		message->entry.epoch = bytes_get_u64(&reader);
		break;
	default:
		return -EBADMSG;
	}
	if (bytes_reader_done(&reader))
		return 0;
	legs_message_free(message);
	return -EBADMSG;
}
