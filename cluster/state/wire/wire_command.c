/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/wire/wire_command.h"

#include <errno.h>
#include <string.h>

void command_message_encode(const struct command_message *message, struct bytes_buffer *buffer)
{
	bytes_put_u8(buffer, (uint8_t)message->topic);
	bytes_put_u8(buffer, (uint8_t)message->step);
	bytes_put_u32(buffer, message->node);
	bytes_put_u64(buffer, message->value);
	bytes_put_raw(buffer, message->text, strlen(message->text));
}

int command_message_decode(const void *bytes, size_t size, struct command_message *message)
{
	struct bytes_reader reader;
	uint8_t topic;
	uint8_t step;

	*message = (struct command_message){0};
	bytes_reader_init(&reader, bytes, size);
	topic = bytes_get_u8(&reader);
	step = bytes_get_u8(&reader);
	message->node = bytes_get_u32(&reader);
	message->value = bytes_get_u64(&reader);
	if (reader.failed || topic >= TOPICS || step >= COMMAND_STEPS ||
	    command_topic_is_of_node(topic) != (message->node != 0) ||
	    bytes_left(&reader) >= COMMAND_TEXT_SIZE ||
	    memchr(reader.at, '\0', bytes_left(&reader)))
		return -EBADMSG;
	message->topic = (enum command_topic)topic;
	message->step = (enum command_step)step;
	memcpy(message->text, reader.at, bytes_left(&reader));
	return 0;
}
