/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For the status: which legs went out of use, and where they failed. */
#include "cluster/engine/legs/legs_internal.h"
#include "cluster/engine/node/node.h"

void legs_report_dropped(struct engine *engine, const struct legs_watch *watch, uint16_t before,
			 bool seen)
{
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);
	uint16_t went = before & (uint16_t)~legs_in_use(engine, watch);

	if (!engine->ports.leg_went || !record)
		return;
	for (uint8_t place = 0; place < record->entry.configured; place++) {
		uint32_t nodes[VIEW_NODES_MAX];
		size_t count = record->entry.offline & (1U << place)
				       ? 0
				       : legs_failing_on(engine, watch, place, nodes);

		if (went & (1U << place))
			engine->ports.leg_went(engine->ports.context, watch->uuid, place,
					       seen ? nodes : NULL, count);
	}
}
