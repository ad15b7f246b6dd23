/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the helper process answers (helper_actions.h). */
#ifndef CLOGD_DAEMONS_HELPER_ANSWER_H
#define CLOGD_DAEMONS_HELPER_ANSWER_H

#include <stdio.h>

#include "daemons/clogd/devices/helper_actions.h"

/* An error shows when helper_main() flushes the stream. */
static inline void helper_answer(const void *answer, size_t size)
{
	(void)fwrite(answer, size, 1, stdout);
}

#endif
