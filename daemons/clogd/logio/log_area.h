/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where the log area of a labelled leg is on this node. Reads no disk, and may be called in any thread. */
#ifndef CLOGD_DAEMONS_LOG_AREA_H
#define CLOGD_DAEMONS_LOG_AREA_H

#include <stdint.h>

struct log_area_place {
	unsigned int major_number, minor_number; /* of the disk */
	uint64_t offset_bytes, size_bytes;
	uint64_t map_offset_bytes; /* of its write map */
};

/* `id`: of the leg. 0, or a negative errno; -ENXIO: this node does not have the disk. */
int log_area_find(const char *id, struct log_area_place *place);

#endif
