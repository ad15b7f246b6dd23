/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows what is exposed to a documented case (excuses.h). A table is exposed until it is replaced, a node until it is in
 * step with the others again, and a region until all its legs have the acknowledged data and nobody writes or copies it.
 * Being exposed excuses nothing by itself: a run counts as excused only when a check fails there.
 */
#ifndef CLOGD_SIM_EXPOSURE_H
#define CLOGD_SIM_EXPOSURE_H

#include <stdbool.h>
#include <stdint.h>

struct disk;
struct kernel_log;
struct mirror;
struct mirror_set;
struct node;
struct violation;
struct world;

/* The excuses that apply to the place and the time of a violation, as bits. */
uint32_t exposure_of(struct world *world, const struct violation *violation);
/* Once a second: ends what has passed. */
void exposure_expire(struct world *world);

/* A write to a leg begins or ends, for a program or for a resync. */
void exposure_write(const struct mirror_set *set, uint32_t region);
/* A resync has written the block to `leg`, from `source`. Both are devices. */
void exposure_copied(const struct mirror_set *set, uint32_t source, uint32_t leg, uint32_t block);
/* The node is partitioned and not fenced, so the writes of other nodes may not have waited for its resync. */
void exposure_copy_is_overtaken(const struct mirror_set *set, uint32_t region);
/* If a cache flush has failed in this table, no daemon will learn of it in time. */
void exposure_flush_is_unnoticed(struct mirror_set *set);
/* A daemon has taken a second mirror with the same UUID for the successor of this table. */
void exposure_table_is_displaced(struct mirror_set *set);

/* Nobody has heard the RESUME of a reconnect. False if no documented case allows that. */
bool exposure_resume_is_unheard(const struct kernel_log *log);

/* Others have taken these nodes (bits) for dead. */
void exposure_nodes_are_missed(const struct world *world, uint32_t nodes);
/* The others may continue without the node, and do not fence it. */
void exposure_node_is_cut_off(const struct node *node);
/* `founder` has founded the cluster's state without knowing that `node` uses a mirror. */
void exposure_node_is_unseen(const struct node *node, const struct node *founder);
/* Its daemon has told the others all that it knows, or it has booted. */
void exposure_node_is_back(const struct node *node);
/* After the daemon has ended, also if the node has lost power. */
void exposure_daemon_ended(const struct node *node);
/* Before the kernel is gone. */
void exposure_power_fails(const struct node *node);

/* No daemon is left that would write again what a late write has overwritten. */
void exposure_late_write_stays(const struct disk *disk);
/* A majority has quorum now, and cannot tell that other nodes had it before. */
void exposure_quorum_moved(struct world *world);
/* A state is founded without `absent` (bits), the only nodes that know that a leg or the log device was given up. */
void exposure_change_is_forgotten(const struct mirror *mirror, uint32_t absent, bool of_leg);

/* For tests/released: a lack of progress may be the fault of a released daemon. All checks of the data stay in force. */
void exposure_to_stalled_release(struct world *world, bool is_exposed);

#endif
