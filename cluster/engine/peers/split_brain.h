/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Guards against a split brain. With Corosync's two_node, or where a tie is broken, half of the nodes are quorate, so both
 * halves of a partition may be. With fencing, each half waits until the other is known to be fenced.
 */
#ifndef CLOGD_CLUSTER_SPLIT_BRAIN_H
#define CLOGD_CLUSTER_SPLIT_BRAIN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/group/view.h"
#include "cluster/state/nodelist.h"

struct engine;
struct saved;

/*
 * The known nodes that are absent and may be quorate too. Empty unless they are at least as many as those that are here.
 */
struct nodelist split_brain_other_half(const struct engine *engine);
/* Notes whose daemons ended in this view. To be called before the view changes anything else. */
void split_brain_view(struct engine *engine, const struct view *view);
/* Quorum has named these nodes. To be called before they get NODE_IN_RING, for it compares. */
void split_brain_add_nodes(struct engine *engine, uint64_t ring, const uint32_t *nodes,
			   size_t count);
/* Corosync is gone, so daemons may start without this one seeing it. */
void split_brain_disconnected(struct engine *engine);
/* SAVED_HEARD of an earlier daemon. */
void split_brain_recall(struct engine *engine, const struct saved *saved);
void split_brain_fenced(struct engine *engine, uint32_t node);
/*
 * After quorum has returned: whether other nodes may have been quorate meanwhile, without any of those that are here. Two
 * majorities share a node, but a quorum device moves its votes, and an administrator can change the expected votes.
 */
bool split_brain_was_possible(const struct engine *engine);
/* Whether anything waits for this node to be fenced. */
bool split_brain_awaits_fencing(const struct engine *engine, uint32_t node);
/* Takes Corosync's word on quorum, as far as it can be relied on. True: the node was frozen and is not any more. */
bool split_brain_quorum(struct engine *engine, enum quorum quorum, uint64_t ring);
/* Decides again with what Corosync said last, since the other half may have been fenced. True as above. */
bool split_brain_follow(struct engine *engine);
/* Fencing has come into effect, so this half of the cluster may have to wait for the other half. */
void split_brain_decide_again(struct engine *engine);

#endif
