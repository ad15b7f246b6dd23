/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemons/clogd/devices/helper_packet.h"

#include <argz.h>
#include <string.h>

#include "common/memory.h"

/* In the order of falling alignment. */
void helper_packet_make(const struct helper_request *request, struct bytes_buffer *packet)
{
	const struct disk_set *disks = &request->record.disks;

	bytes_put_raw(packet, request, sizeof(*request));
	if (request->proposal)
		bytes_put_raw(packet, request->proposal, sizeof(*request->proposal));
	if (disks->id_count)
		bytes_put_raw(packet, disks->ids, disks->id_count * sizeof(*disks->ids));
	for (const char *const *name = request->names; name && *name; name++)
		bytes_put_raw(packet, *name, strlen(*name) + 1);
}

struct helper_request helper_packet_open(void *packet, size_t size)
{
	struct helper_request request = *(const struct helper_request *)packet;
	char *rest = (char *)packet + sizeof(request);
	char **names;

	if (request.proposal) {
		request.proposal = (const void *)rest;
		rest += sizeof(*request.proposal);
	}
	request.record.disks.ids = (void *)rest;
	rest += request.record.disks.id_count * sizeof(*request.record.disks.ids);
	size -= (size_t)(rest - (char *)packet);
	names = memory_new(argz_count(rest, size) + 1, sizeof(*names));
	argz_extract(rest, size, names);
	request.names = (const char *const *)names;
	return request;
}
