/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether discards explain why some legs have zeros where others have data. After a discard one disk may return zeros and
 * another the old data. But a lost write and an erased disk look the same, so zeros are excused only on evidence:
 *
 * - The nodes together have discarded at least as much through the mirror as has been excused, or the last comparison on
 *   this node has excused the same region. Each kernel counts the discards of its own node, from the mirror's start there.
 * - And the leg does not look erased.
 */
#ifndef CLOGD_CLOGCTL_DISCARDS_H
#define CLOGD_CLOGCTL_DISCARDS_H

#include "daemons/clogctl/compare/leg_reader.h"
#include "daemons/clogctl/compare/result.h"

struct discards {
	const struct regionset *known;        /* borrowed: what the last comparison has excused */
	uint64_t (*ask_nodes)(void *context); /* for the bytes that all have discarded; slow */
	void *context;
	/* Zero at first: */
	uint64_t bytes_of_nodes; /* their last answer */
	bool is_exhausted;       /* it did not suffice */
	bool is_sampled;
	uint16_t erased_legs; /* bits */
};

/*
 * For a finding that has only zeros for a difference. If they do, its region is added to `result` as discarded. May read the
 * legs, which must be open.
 */
bool discards_explain(struct discards *discards, struct leg_reader *legs,
		      const struct finding *finding, struct result *result);

#endif
