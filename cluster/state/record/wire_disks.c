/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/record/wire_disks.h"

#include <errno.h>

/* One byte says both: 0 is no witness, and 1 a witness that may have missed a change. */
#define UP_TO_DATE_WITNESS 2

void disks_message_free(struct disks_message *message)
{
	disk_set_free(&message->set);
}

void disks_message_encode(const struct disks_message *message, struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, (uint8_t)message->kind);
	switch (message->kind) {
	case DISKS_CHANGE:
		bytes_put_u16(buffer, message->places);
		disk_set_encode(&message->set, buffer);
		break;
	case DISKS_KNOWN:
		disk_set_encode(&message->set, buffer);
		break;
	case DISKS_OFFER:
		bytes_put_u16(buffer, message->places);
		disk_list_encode(&message->list, buffer);
		break;
	case DISKS_WITNESS:
		bytes_put_u8(buffer,
			     message->is_up_to_date ? UP_TO_DATE_WITNESS : message->is_witness);
		bytes_put_u8(buffer, (uint8_t)message->nodes.count);
		for (uint32_t i = 0; i < message->nodes.count; i++)
			bytes_put_u32(buffer, message->nodes.nodes[i]);
		break;
	case DISKS_OVERRULE:
	case DISKS_USED:
		break;
	}
}

static void get_witness(struct bytes_reader *reader, struct disks_message *message)
{
	uint8_t role = bytes_get_u8(reader);
	uint8_t count = bytes_get_u8(reader);

	message->is_witness = role != 0;
	message->is_up_to_date = role == UP_TO_DATE_WITNESS;
	for (uint8_t i = 0; i < count; i++)
		nodelist_add(&message->nodes, bytes_get_u32(reader));
	if (message->nodes.count != count || nodelist_has(&message->nodes, 0))
		reader->failed = true;
}

int disks_message_decode(const void *bytes, size_t size, bool has_uuid,
			 struct disks_message *message)
{
	struct bytes_reader reader;
	uint8_t kind;

	bytes_reader_init(&reader, bytes, size);
	kind = bytes_get_u8(&reader);
	if (kind < DISKS_CHANGE || kind > DISKS_USED ||
	    has_uuid == (kind == DISKS_WITNESS || kind == DISKS_OVERRULE))
		return -EBADMSG;
	*message = (struct disks_message){.kind = (enum disks_message_kind)kind};
	if (kind == DISKS_CHANGE || kind == DISKS_OFFER)
		message->places = bytes_get_u16(&reader);
	if (kind == DISKS_CHANGE || kind == DISKS_KNOWN)
		disk_set_decode(&reader, &message->set);
	else if (kind == DISKS_OFFER)
		disk_list_decode(&reader, &message->list);
	else if (kind == DISKS_WITNESS)
		get_witness(&reader, message);
	if (bytes_reader_done(&reader))
		return 0;
	disks_message_free(message);
	return -EBADMSG;
}
