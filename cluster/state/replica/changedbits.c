/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/state/replica/changedbits.h"

#include "cluster/state/log/regionlog.h"
#include "cluster/state/wire/wire.h"
#include "common/memory.h"
#include "common/regionset.h"

static void add(struct changedbits *changed, const struct regionlog *log, uint32_t region)
{
	if (changed->count == changed->capacity) {
		changed->capacity = changed->capacity ? 2 * changed->capacity : 64;
		changed->bits =
			memory_resize(changed->bits, changed->capacity * sizeof(changed->bits[0]));
	}
	changed->bits[changed->count++] =
		(struct changed_bit){region, !regionlog_is_clean(log, region)};
}

static void add_list(struct changedbits *changed, const struct regionlog *log,
		     const uint32_t *regions, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		add(changed, log, regions[i]);
}

static void add_set(struct changedbits *changed, const struct regionlog *log,
		    const struct regionset *regions)
{
	for (uint64_t region = regionset_next(regions, 0); region != REGION_NONE;
	     region = regionset_next(regions, region + 1))
		add(changed, log, (uint32_t)region);
}

void changedbits_before(struct changedbits *changed, const struct regionlog *log, uint32_t origin,
			const struct wire_op *op)
{
	const struct regionlog_node *node = regionlog_find_node(log, origin);

	changed->count = 0;
	switch (op->kind) {
	case OP_UPDATE:
	case OP_WORK:
	case OP_UNSYNC:
	case OP_SLOT_READ:
		add_list(changed, log, op->regions, op->region_count);
		add_list(changed, log, op->others, op->other_count);
		break;
	case OP_REJOIN:
		add_set(changed, log, op->marked);
		add_set(changed, log, op->primary_only);
		/* What it had marked before, and does not say again, ends. */
		/* fall through */
	case OP_RELEASE:
	case OP_DETACH:
	case OP_FORGET:
		if (node)
			add_set(changed, log, node->marked);
		break;
	default:
		break;
	}
}

void changedbits_after(struct changedbits *changed, const struct regionlog *log)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; log && i < changed->count; i++) {
		bool dirty = !regionlog_is_clean(log, changed->bits[i].region);

		if (dirty != changed->bits[i].dirty)
			changed->bits[kept++] =
				(struct changed_bit){changed->bits[i].region, dirty};
	}
	changed->count = kept;
}
