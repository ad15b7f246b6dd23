/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the helper process answers (helper_actions.h). */
#ifndef CLOGD_DAEMONS_HELPER_ANSWER_H
#define CLOGD_DAEMONS_HELPER_ANSWER_H

#include "common/bytes.h"
#include "daemons/clogd/devices/helper_actions.h"

/* Appends to the answer of the request that is being served. */
void helper_answer(const void *answer, size_t size);
/* Where that goes from now on; NULL: nowhere. */
void helper_answer_into(struct bytes_buffer *buffer);

#endif
