/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Linked into a clogd whose core has the bugs of common/planted.h: CLOGD_PLANTED in the environment switches one on. */
#define CLOGD_PLANTED_BUGS
#include <stdlib.h>
#include <string.h>

#include "common/planted.h"

enum planted planted_bug;

__attribute__((constructor)) static void choose_bug(void)
{
	const char *wanted = getenv("CLOGD_PLANTED");

#define CHOOSE(name, option, effect)               \
	if (wanted && strcmp(wanted, option) == 0) \
		planted_bug = PLANTED_##name;
	PLANTED_BUGS(CHOOSE)
}
