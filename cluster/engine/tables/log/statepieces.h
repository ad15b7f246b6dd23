/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A state that is too big for its ATTACH is ordered before it. */
#ifndef CLOGD_CLUSTER_STATEPIECES_H
#define CLOGD_CLUSTER_STATEPIECES_H

#include <stdbool.h>

#include "cluster/engine/disk/logdisk.h"
#include "cluster/state/log/regionlog.h"

struct engine;
struct locallog;
struct statepieces;
struct wire_op;

struct statepieces *statepieces_new(void);
void statepieces_free(struct statepieces *pieces);
/* Forgets what was read and sent: the attach begins anew. */
void statepieces_reset(struct locallog *log);
/* The same when no ATTACH follows: pieces that were ordered are given up, so that no other node waits. */
void statepieces_abandon(struct engine *engine, struct locallog *log);
/* Takes over what the log device says. True: it is on its way in pieces. */
bool statepieces_begin(struct engine *engine, struct locallog *log, struct logdisk_content content);
/* This mirror's own log, as clogd wrote it, has regions whose legs may differ. */
bool statepieces_record_dirty(const struct locallog *log);
enum logdisk_header statepieces_header(const struct locallog *log);

/* Write maps were read with it, and count. */
bool statepieces_have_map(const struct locallog *log);
/* What of it is left to be said in the ATTACH: all, or that it went ahead. */
void statepieces_finish(struct locallog *log, struct regionlog_attach *attach);
enum pieces {
	PIECES_UNDER_WAY, /* or nobody waits for them any more */
	PIECES_ORDERED,   /* the last one: ATTACH may follow */
	PIECES_IN_VAIN,   /* others attached, or came first: begin anew */
};
/* An own piece was ordered. `log` may be NULL: it is gone meanwhile. */
enum pieces statepieces_ordered(struct engine *engine, struct locallog *log,
				const struct wire_op *op, bool refused);
/* Another node's pieces are under way. Those of this node would be refused until they have ended. */
bool statepieces_come_from_another(const struct engine *engine, const char *uuid);

#endif
