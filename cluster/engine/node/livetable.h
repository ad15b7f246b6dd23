/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which table of each log was last live in this node's kernel. It is saved for the next daemon: when the kernel reconnects,
 * nothing else shows whether it continues with the same table, or has resumed another one while no daemon ran.
 */
#ifndef CLOGD_CLUSTER_LIVETABLE_H
#define CLOGD_CLUSTER_LIVETABLE_H

#include <stdbool.h>
#include <stdint.h>

struct engine;
struct instance;
struct locallog;
struct saved;

/* The own target has dropped legs in place. When its kernel reconnects, it still names the number with which it was loaded. */
struct dropped_legs {
	uint32_t loaded_id, devices_id;
	uint32_t legs; /* that are left, as in module/target/questions.h */
};

/* This table is live: the kernel resumed it, or asks what it asks of a live table only. */
void livetable_set(struct engine *engine, struct locallog *log, const struct instance *table);
/* The last such table was a labelled one, so reads bypass its mirror target. Its disks need not have labels. */
bool livetable_is_labelled(const struct engine *engine, const char *uuid);
/* This table is the live one of the log, or none is known to be. */
bool livetable_may_be_live(const struct locallog *log, uint64_t luid);
/* The kernel has resumed a table that this daemon does not know, which may have replaced the one that is saved. */
void livetable_resumed_unknown(struct engine *engine, const char *uuid, uint64_t luid);
/* The one that was live when this node last heard of one; 0: none, or it is destroyed. */
uint64_t livetable_luid(const struct engine *engine, const char *uuid);
/*
 * A table that this daemon does not know asks what only a live one asks, and is about to reconnect. That of another mirror
 * with the UUID may do so too: it changes nothing of what is known.
 */
void livetable_asked(struct engine *engine, const char *uuid, uint64_t luid);
/* The kernel has destroyed that table. */
void livetable_asks_no_more(struct engine *engine, const char *uuid, uint64_t luid);
/* The last table that was passed to livetable_asked(); 0: none. */
uint64_t livetable_asker(const struct engine *engine, const char *uuid);
/* Another table than this one was live when this node last heard of one: the log's state describes that one. */
bool livetable_was_another(const struct engine *engine, const char *uuid, uint64_t luid);
/*
 * Another table than this one is still taken to be live. That ends once the former one is destroyed and this one has sent a
 * request that only a live table sends.
 */
bool livetable_is_another(const struct engine *engine, const char *uuid, uint64_t luid);
/*
 * The one that was live is destroyed, and no other is known. The kernel resumes a table before it destroys the one that was
 * live before, perhaps while no daemon knew the new one: what reconnects within minutes is another.
 */
void livetable_destroyed(struct engine *engine, const char *uuid);
bool livetable_is_destroyed(const struct engine *engine, const char *uuid);
/*
 * The live table gets an error for a mark, so its kernel reports no more which writes miss a leg, and holds new ones. That lasts
 * until another table is resumed. To be set before the answer.
 */
void livetable_set_error(struct engine *engine, const char *uuid, bool had_error);
bool livetable_had_error(const struct engine *engine, const char *uuid);
/* To be set before the target hears of it. */
void livetable_set_dropped(struct engine *engine, const char *uuid, uint64_t luid,
			   struct dropped_legs dropped);
/* NULL: that table has dropped none. */
const struct dropped_legs *livetable_dropped(const struct engine *engine, const char *uuid,
					     uint64_t luid);
/* That table is destroyed, or another one has got its luid. */
void livetable_forget_dropped(struct engine *engine, const char *uuid, uint64_t luid);
/* Forgets those that were destroyed long ago; to be called now and then. */
void livetable_tidy(struct engine *engine);
/* The mirror's device was removed: the kernel has no table of that log any more. */
void livetable_forget(struct engine *engine, const char *uuid);
/* What an earlier daemon of this node kept; before any input. */
void livetable_recall(struct engine *engine, const char *uuid, uint64_t luid);
void livetable_recall_labelled(struct engine *engine, const char *uuid);
/* False: it is damaged. */
bool livetable_recall_dropped(struct engine *engine, const struct saved *saved);
void livetable_recall_error(struct engine *engine, const char *uuid);

#endif
