/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which legs a mirror should use, given what the nodes see of them. A pure function: the server calls it, and proposes
 * the result to all nodes.
 */
#ifndef CLOGD_CLUSTER_LEGS_DECIDE_H
#define CLOGD_CLUSTER_LEGS_DECIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/state/record/mirror_record.h"

/* One node's view. Bits are places in the administrator's table. */
struct legs_view {
	uint32_t node;
	uint16_t failing; /* errors, or no answer */
	uint64_t good_ms; /* since when all other disks have worked there */
};

struct legs_question {
	uint64_t now_ms;
	uint32_t return_after_ms, spare_after_ms; /* as in struct engine_settings */
	uint32_t present_id;                      /* of the tables in use */
	uint32_t configured_id;
	uint8_t configured, spares;
	/* NULL: the administrator's table is in use, and only its first leg is known to have all data. */
	const struct mirror_record *record;
	bool in_sync;      /* no region is out of sync */
	bool legs_differ;  /* as the last comparison has found */
	uint64_t lost_ms;  /* how long a leg has been missing that is not offline */
	uint64_t whole_ms; /* how long none has */
	uint64_t copy_ms;  /* the predicted duration of the whole resync */
	bool log_failed;   /* the log device cannot be written, or keeps a node from writing */
	bool log_is_unreachable; /* some node cannot read it, and so can load no table that has it */
	bool is_changing;        /* no node has used the present layout yet */
	bool save_has_failed; /* some node has reported LEGS_CANNOT_KEEP, and is not merely assumed to */
	/* A node has the mirror and no daemon: after a change, all writes would wait for it. */
	bool daemon_is_missing;
	/* By place: when the disk was taken out of use, or 0. The node that saw the failure may have no view any more. */
	uint64_t dropped_ms[DISK_PLACES];
	const struct legs_view *views;
	size_t view_count; /* at least 1 */
};

enum legs_reason {
	LEGS_STAY,
	LEGS_DROP,      /* a leg failed */
	LEGS_TAKE_BACK, /* a leg that was not in use works again */
	LEGS_SPARE,     /* a spare takes the place of a leg that has been missing for long */
	/* A leg never had the data, and a long copy is under way: from now on reads bypass the mirror, and writes need not wait. */
	LEGS_SPLIT,
	LEGS_COMPLETE, /* all legs in use have all data now */
	LEGS_LOG_DROP, /* the log device failed: the log continues in memory */
	LEGS_LOG_BACK, /* it works again */
	/*
	 * The first leg or the log device would have to be dropped, but some node cannot save the record: after a power
	 * failure of all nodes it would trust that disk again.
	 */
	LEGS_CANNOT_REMEMBER,
	LEGS_NONE_WORKS, /* no leg that has all data works anywhere: nothing can be done about that here */
};

/* Fills `change`, except for LEGS_STAY, LEGS_CANNOT_REMEMBER and LEGS_NONE_WORKS. */
enum legs_reason legs_decide(const struct legs_question *question, struct legs_entry *change);

/*
 * The change that gives a mirror other disks or a larger size. `question->record` has the entry from redefine_entry(), with
 * a complete leg and no more legs than are wanted, and there need be no views. `fresh`: the places of legs and of a log
 * device that are to be used at once.
 */
void legs_decide_redefinition(const struct legs_question *question, uint16_t fresh, bool grows,
			      struct legs_entry *change);

/* How long a leg must have worked on all nodes before it is taken back. */
uint64_t legs_patience_ms(uint32_t return_after_ms, uint8_t returns);
/* A disk is to come back, or the legs into their order, as soon as the views of all nodes allow it. `record` may be NULL. */
bool legs_need_views(const struct mirror_record *record);

#endif
