/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/helper_answer.h"

static struct bytes_buffer *answer_buffer;

void helper_answer(const void *answer, size_t size)
{
	if (answer_buffer)
		bytes_put_raw(answer_buffer, answer, size);
}

void helper_answer_into(struct bytes_buffer *buffer)
{
	answer_buffer = buffer;
}
