/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the nodes how much they have discarded through a mirror (shared/start/node_discards.h). */
#ifndef CLOGD_CLOGCTL_VERIFY_DISCARDS_H
#define CLOGD_CLOGCTL_VERIFY_DISCARDS_H

#include <stdint.h>

#include "daemons/clogctl/answers/status.h"

/* In bytes, of these nodes together. One that does not tell, as with an older clogd, counts as 0. */
uint64_t verify_discards_of_nodes(const char *uuid, const struct id_list *nodes);

#endif
