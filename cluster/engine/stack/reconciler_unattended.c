/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Nodes whose daemon has ended while their mirror was suspended. The replicated state forgets them, because their
 * kernels write nothing without a daemon. But the mirror may be resumed meanwhile, for example by that daemon's helper,
 * and then reads its former legs. So the daemons that saw the end, and their successors, do not start to use other legs.
 */
#include <string.h>

#include "cluster/engine/legs/legs.h"
#include "cluster/engine/node/mirror.h"
#include "cluster/engine/node/node.h"
#include "cluster/engine/peers/unfenced.h"
#include "cluster/engine/stack/reconciler.h"
#include "cluster/engine/stack/reconciler_internal.h"

static bool is_any(const struct engine *engine, const struct reconciler_unattended *unattended)
{
	return unattended->nodes.count > 0 || engine->now_ms < unattended->until_ms;
}

static void remember(const struct engine *engine, const struct legs_watch *watch)
{
	const struct nodelist *nodes = &watch->unattended.nodes;

	node_save(engine, (struct saved){SAVED_UNATTENDED, watch->uuid, .numbers = nodes->nodes,
					 .count = nodes->count});
}

void reconciler_recall_unattended(struct engine *engine, const char *uuid, const uint32_t *nodes,
				  size_t count)
{
	if (!*uuid || strlen(uuid) >= ULOG_UUID_SIZE)
		return;
	for (size_t i = 0; i < count; i++)
		nodelist_add(&legs_need_watch(engine, uuid)->unattended.nodes, nodes[i]);
}

static void note_node(const struct engine *engine, struct legs_watch *watch, uint32_t node)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct regionlog_node *part = state ? regionlog_find_node(state, node) : NULL;
	const struct mirror_record *record;
	struct reconciler_unattended *unattended = &watch->unattended;
	uint32_t next_id;

	if (!part || !part->holds || regionlog_may_write(part))
		return;
	record = legs_find_record(engine, watch->uuid);
	next_id = record && part->replaces ? record->entry.layout.devices_id : 0;
	if (is_any(engine, unattended) && unattended->next_id != next_id)
		next_id = 0;
	unattended->next_id = next_id;
	nodelist_add(&unattended->nodes, node);
	remember(engine, watch);
}

void reconciler_daemon_ends(struct engine *engine, uint32_t node)
{
	struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch)
		note_node(engine, watch, node);
}

void reconciler_follow_nodes(struct engine *engine)
{
	struct legs_watch *watch;

	FOR_EACH_PART(engine, legs, watch) {
		struct reconciler_unattended *unattended = &watch->unattended;

		for (uint32_t i = unattended->nodes.count; i-- > 0;) {
			uint32_t node = unattended->nodes.nodes[i];

			if (replica_is_present(engine->replica, node))
				unattended->until_ms = engine->now_ms + KERNEL_RECONNECT_MS;
			else if (node_sees(engine, node))
				continue;
			else
				unfenced_add(engine, node);
			nodelist_drop(&unattended->nodes, node);
			remember(engine, watch);
		}
	}
}

bool reconciler_waits_for_unattended(const struct engine *engine, const struct legs_watch *watch,
				     uint32_t table_id)
{
	const struct regionlog *state = replica_find(engine->replica, watch->uuid);
	const struct mirror_record *record = legs_find_record(engine, watch->uuid);

	return is_any(engine, &watch->unattended) && table_id != watch->unattended.next_id &&
	       record && legs_entry_is_change(state, &record->entry);
}
