/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The body of OP_COMMAND. */
#include "tests/unit/unit.h"

#include <errno.h>

#include "cluster/state/wire/wire_command.h"
#include "common/memory.h"

#define HEAD_BYTES 14

/* From exactly as many bytes, so that the sanitizers see each one too many. */
static int decode(const struct bytes_buffer *buffer, size_t size, struct command_message *message)
{
	uint8_t *copy = memory_new(1, size ? size : 1);
	int result;

	memcpy(copy, buffer->data, size);
	result = command_message_decode(copy, size, message);
	free(copy);
	return result;
}

/* `more` bytes of that value follow the message. */
static int decode_with(struct command_message sent, size_t more, uint8_t value)
{
	struct bytes_buffer buffer = {0};
	struct command_message got;
	int result;

	command_message_encode(&sent, &buffer);
	for (size_t i = 0; i < more; i++)
		bytes_put_u8(&buffer, value);
	result = decode(&buffer, buffer.size, &got);
	if (result == 0) {
		assert_int_equal(got.topic, sent.topic);
		assert_int_equal(got.step, sent.step);
		assert_int_equal(got.node, sent.node);
		assert_int_equal(got.value, sent.value);
		assert_int_equal(strlen(got.text), strlen(sent.text) + more);
		assert_memory_equal(got.text, sent.text, strlen(sent.text));
	}
	bytes_free(&buffer);
	return result;
}

static void each_message_comes_back_as_it_was(void **state)
{
	(void)state;
	for (enum command_topic topic = 0; topic < TOPICS; topic++)
		for (enum command_step step = 0; step < COMMAND_STEPS; step++) {
			const struct command_message message = {
				topic, step, command_topic_is_of_node(topic) ? 0xf1020304 : 0,
				0xf102030405060708, "two\nlines"};

			assert_int_equal(decode_with(message, 0, 0), 0);
		}
}

/* The text is all that is left, so only the head can be found to be cut. */
static void a_truncated_head_is_refused(void **state)
{
	struct bytes_buffer buffer = {0};
	struct command_message message = {TOPIC_HANG, .value = 1};

	(void)state;
	command_message_encode(&message, &buffer);
	assert_int_equal(buffer.size, HEAD_BYTES);
	for (size_t size = 0; size <= HEAD_BYTES; size++)
		assert_int_equal(decode(&buffer, size, &message), size < HEAD_BYTES ? -EBADMSG : 0);
	bytes_free(&buffer);
}

static void a_text_must_fit_and_have_no_null_byte(void **state)
{
	const struct command_message message = {TOPIC_HANG, .text = "a"};

	(void)state;
	assert_int_equal(decode_with(message, COMMAND_TEXT_SIZE - 2, 'a'), 0);
	assert_int_equal(decode_with(message, COMMAND_TEXT_SIZE - 1, 'a'), -EBADMSG);
	assert_int_equal(decode_with(message, 100000, 'a'), -EBADMSG);
	assert_int_equal(decode_with(message, 1, '\0'), -EBADMSG);
}

static void what_makes_no_sense_is_refused(void **state)
{
	static const struct command_message wrong[] = {
		{TOPICS, .node = 1},           {TOPIC_FENCE, COMMAND_STEPS, .node = 1},
		{TOPIC_FENCE, .node = 0},      {TOPIC_UNFENCED, .node = 0},
		{TOPIC_COMPARISON, .node = 1},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		assert_int_equal(decode_with(wrong[i], 0, 0), -EBADMSG);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_message_comes_back_as_it_was),
		cmocka_unit_test(a_truncated_head_is_refused),
		cmocka_unit_test(a_text_must_fit_and_have_no_null_byte),
		cmocka_unit_test(what_makes_no_sense_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
