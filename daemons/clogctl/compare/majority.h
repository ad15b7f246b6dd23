/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which legs have the right data in a region. In each block, that is the data which more than half of the legs have; a leg that
 * cannot read the block does not count. Legs are those of leg_reader.h, and have a bit each.
 */
#ifndef CLOGD_CLOGCTL_MAJORITY_H
#define CLOGD_CLOGCTL_MAJORITY_H

#include "daemons/clogctl/compare/bad_sectors.h"

struct majority {
	bool differs;
	bool is_tied;           /* some block has no majority, as with any difference of two legs */
	uint16_t outvoted_legs; /* they differ from the majority in some block */
	uint16_t right_legs;    /* all others; none if it is tied */
	struct bad_sectors bad;
};

/*
 * Reads the region as it is now. The legs must be closed. A write that is under way can make a leg seem wrong, but cannot make a
 * wrong leg seem right. False: as for bad_sectors_find().
 */
bool majority_find(struct leg_reader *reader, uint64_t region, uint64_t region_bytes,
		   struct majority *majority);

#endif
