/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by regionlog.c, regionlog_attach.c and regionlog_loss.c: parts of ordered steps. */
#ifndef CLOGD_CLUSTER_REGIONLOG_INTERNAL_H
#define CLOGD_CLUSTER_REGIONLOG_INTERNAL_H

#include "cluster/state/log/regionlog.h"

/* The node's entry, made where there is none. Pointers to other entries are no good after that. */
struct regionlog_node *regionlog_need_node(struct regionlog *log, uint32_t node);
/* Drops the entry of a node that has no part in the log any more, so that equal states have equal encodings. */
void regionlog_drop_idle_node(struct regionlog *log, uint32_t node);
/* Chooses another writer of the log device when the present one cannot write it any more. */
void regionlog_elect_writer(struct regionlog *log);
/* New regions are in sync if `new_in_sync`; regions beyond the new count are forgotten. */
void regionlog_resize(struct regionlog *log, uint64_t region_count, bool new_in_sync);
/* Makes the log as large as the largest table of its nodes, if any is attached. */
void regionlog_fit_to_tables(struct regionlog *log);
/* The node is not attached any more. Its marks stay, for the caller to deal with. */
void regionlog_end_attachment(struct regionlog *log, struct regionlog_node *entry);
/* To be called when a node may have given up its devices: counts it if no node has any now. */
void regionlog_count_changeover(struct regionlog *log);
/* The node is not lost any more. Its marks stay, for the caller to deal with. */
void regionlog_end_loss(struct regionlog_node *entry);
/* What a lost node had marked is out of sync, and the node is not lost any more. */
void regionlog_give_up_marks(struct regionlog *log, struct regionlog_node *entry);
/* At a first attach, before the log gets its size: takes over what the write maps say. */
void regionlog_take_map(struct regionlog *log, const struct regionlog_attach *attach);

/* For regions that are out of sync only because nothing is known of them. */
void regionlog_spare_unwritten(struct regionlog *log);

/* If the node used its slot, that is unread now. `is_absent`: only its daemon is gone. */
void regionlog_doubt_slot(struct regionlog *log, uint32_t node, bool is_absent);
/* The node's kernel writes nothing that only its slot names. The slot may still be unread. */
void regionlog_drop_slot_user(struct regionlog *log, uint32_t node);

#endif
