/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/wire_legs.h"

#include <errno.h>

#include "common/logargs.h"

void legs_message_free(struct legs_message *news)
{
	regionset_free(news->missed);
	news->missed = NULL;
}

void legs_message_encode(const struct legs_message *news, struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, (uint8_t)news->kind);
	switch (news->kind) {
	case LEGS_MESSAGE_VIEW:
		bytes_put_u32(buffer, news->table_id);
		bytes_put_u8(buffer, legs_pack_count(news->configured, news->spares));
		bytes_put_u16(buffer, news->failing);
		break;
	case LEGS_MESSAGE_CHANGE:
		legs_entry_encode(&news->entry, buffer);
		break;
	case LEGS_MESSAGE_KNOWN:
		legs_entry_encode(&news->entry, buffer);
		bytes_put_u8(buffer, news->missed != NULL);
		bytes_put_u64(buffer, news->missed_from);
		if (news->missed)
			regionset_encode(news->missed, buffer);
		break;
	case LEGS_MESSAGE_OFFLINE:
		bytes_put_u8(buffer, news->place);
		bytes_put_u8(buffer, news->held);
		break;
	case LEGS_MESSAGE_RESYNC_QUEUED:
		bytes_put_u64(buffer, news->entry.epoch);
		break;
	}
}

static void get_view(struct bytes_reader *reader, struct legs_message *news)
{
	news->table_id = bytes_get_u32(reader);
	if (!legs_unpack_count(bytes_get_u8(reader), &news->configured, &news->spares))
		reader->failed = true;
	news->failing = bytes_get_u16(reader);
	if (news->table_id == 0 || LEGS_PLACES(news->failing) >> news->configured)
		reader->failed = true;
}

static void get_known(struct bytes_reader *reader, struct legs_message *news)
{
	bool knows;

	legs_entry_decode(reader, &news->entry);
	knows = bytes_get_u8(reader) != 0;
	news->missed_from = bytes_get_u64(reader);
	if (knows && !reader->failed)
		news->missed = regionset_decode(reader, LOGARGS_REGIONS_MAX);
}

int legs_message_decode(const void *bytes, size_t size, struct legs_message *news)
{
	struct bytes_reader reader;
	uint8_t kind;

	bytes_reader_init(&reader, bytes, size);
	kind = bytes_get_u8(&reader);
	*news = (struct legs_message){.kind = (enum legs_message_kind)kind};
	switch (kind) {
	case LEGS_MESSAGE_VIEW:
		get_view(&reader, news);
		break;
	case LEGS_MESSAGE_CHANGE:
		legs_entry_decode(&reader, &news->entry);
		break;
	case LEGS_MESSAGE_KNOWN:
		get_known(&reader, news);
		break;
	case LEGS_MESSAGE_OFFLINE:
		news->place = bytes_get_u8(&reader);
		news->held = bytes_get_u8(&reader) != 0;
		reader.failed = reader.failed || news->place >= LEGS_MAX;
		break;
	case LEGS_MESSAGE_RESYNC_QUEUED:
		news->entry.epoch = bytes_get_u64(&reader);
		break;
	default:
		return -EBADMSG;
	}
	if (bytes_reader_done(&reader))
		return 0;
	legs_message_free(news);
	return -EBADMSG;
}
