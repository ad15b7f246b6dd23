/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * All that this node knows of one mirror, beside the replicated state and the record of its legs. Each part belongs to the file
 * that its comment names, and is NULL while there is nothing to keep. A mirror without any part is freed when the present input is
 * done, so parts can be freed during a loop over the mirrors.
 */
#ifndef CLOGD_CLUSTER_MIRROR_H
#define CLOGD_CLUSTER_MIRROR_H

#include <stdlib.h>

#include "cluster/engine/node/node.h"

struct mirror {
	char uuid[ULOG_UUID_SIZE];

	/* Its tables in this node's kernel. */
	struct locallog *log;            /* node/locallog.c */
	struct livetable *live;          /* node/livetable.c */
	struct oneleg *one_leg;          /* node/oneleg.c */
	struct reconnect *reconnect;     /* tables/restart/reconnect.c */
	struct interrupted *interrupted; /* tables/restart/interrupted.c */
	struct outdated *outdated;       /* tables/outdated.c */
	struct wanted_changes *wanted;   /* stack/reconciler_wanted.c */

	/* Its disks. */
	struct legs_watch *legs;          /* legs/legs_watch.c */
	struct identity_mirror *identity; /* identity/identity_set.c */
	struct hang *hang;                /* hangs/hangs.c */
	struct label_checks *labels;      /* disk/label_check.c */
	struct compared *compared;        /* node/comparisons.c */

	/* The other nodes. */
	struct peers *peers;             /* peers/peers.c */
	struct ballot *ballot;           /* proposals/proposals.c */
	struct outcome *outcome;         /* proposals/proposals.c */
	struct mirror_events *events;    /* commands/events.c */
	struct critical_nodes *critical; /* commands/critical.c */
};

/* Never NULL: an unknown mirror has no parts. */
const struct mirror *mirror_find(const struct engine *engine, const char *uuid);
/* Makes it if there is none. The caller adds a part. */
struct mirror *mirror_need(struct engine *engine, const char *uuid);
/* The same for a caller that takes a part away. */
struct mirror *mirror_release(struct engine *engine, const char *uuid);
/* Ascending by UUID, so in the same order on each node. `index` is below engine->mirrors.count. */
const struct mirror *mirror_at(const struct engine *engine, size_t index);
/* After each input. */
void mirror_tidy(struct engine *engine);
/* With those parts that hold no further memory. The owners of the others free theirs first. */
void mirror_free_all(struct engine *engine);

/* For a part that holds no further memory. It may be NULL. */
#define MIRROR_FREE_PART(engine, uuid, part)                             \
	do {                                                             \
		struct mirror *released_ = mirror_release(engine, uuid); \
                                                                         \
		free(released_->part);                                   \
		released_->part = NULL;                                  \
	} while (0)

/* Runs the next statement with `variable` set to that part of each mirror that has it. */
#define FOR_EACH_PART(engine, part, variable)                                         \
	for (size_t variable##_index = 0; variable##_index < (engine)->mirrors.count; \
	     variable##_index++)                                                      \
		if (((variable) = mirror_at(engine, variable##_index)->part))

#endif
