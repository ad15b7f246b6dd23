/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A helper_request on its way to the helper process: the struct, followed by what its pointers point to. Both ends are the same
 * program, so nothing is converted or checked.
 */
#ifndef CLOGD_DAEMONS_HELPER_PACKET_H
#define CLOGD_DAEMONS_HELPER_PACKET_H

#include "common/bytes.h"
#include "daemons/clogd/devices/helper_actions.h"

void helper_packet_make(const struct helper_request *request, struct bytes_buffer *packet);
/* The request points into the packet, which must be aligned for any struct. The caller frees `names`, which is never NULL. */
struct helper_request helper_packet_open(void *packet, size_t size);

#endif
