/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operations that change a mirror's record. The result depends on the arguments alone. */
#ifndef CLOGD_CLUSTER_MIRROR_APPLY_H
#define CLOGD_CLUSTER_MIRROR_APPLY_H

#include "cluster/state/record/mirror_record.h"

struct redefinition;
struct regionlog_attach;
struct wire_op;

/* Each names the members of struct record_op that it takes. */
enum record_op_kind {
	/* `disks`: a node has proposed the next generation. Of two proposals for one generation, the second is rejected. */
	RECORD_SET_DISKS,
	/*
	 * `redefinition`, `disks`, `change`, `state`: all nodes have accepted a proposal, and the record gets these disks and
	 * this entry. Rejected unless that was for the present layout.
	 */
	RECORD_REDEFINE,
	/*
	 * `redefinition`: it was cancelled because nodes were cut off, and these may have seen it accepted. The record stays as
	 * it is, but counts as later than theirs.
	 */
	RECORD_ABANDON,
	/*
	 * `change`, `state`: other legs were decided on. Rejected unless that was for the present layout. The operations
	 * below are rejected until there is an entry.
	 */
	RECORD_CHANGE,
	/* `change`: counts as a change, and leaves the legs as they are. Rejected in the same way. */
	RECORD_NEXT_EPOCH,
	RECORD_OFFLINE, /* `place`; rejected for the last complete leg */
	RECORD_READD,   /* `place` */
	/* `spares`: the administrator's table has so many now. Only while that table's layout is in use. */
	RECORD_SET_SPARES,
	/* `attach`: a node uses the present layout. Rejected for any other. */
	RECORD_USE,
	/* `attach`: a table may be larger than before, or ask for a full copy. */
	RECORD_RESIZE,
	/* `ordered`: the regions that this operation marks or finds out of sync are missed by a leg that is not in use. */
	RECORD_MISS,
	/* This node has not seen all writes, so a leg that is not in use may lack any region. */
	RECORD_MISS_ALL,
	/* `epoch`: what the returned leg missed is out of sync now. Rejected in another epoch. */
	RECORD_RESYNC_QUEUED,
	/* The log device may lack marks, so its next user has to rewrite it. */
	RECORD_DISTRUST_LOG,
	/* `state`, after an attach or a copy: ends that distrust if the device can no longer hide a difference. */
	RECORD_TRUST_LOG,
	/* A later change may have been lost, which can have dropped any leg but the first. */
	RECORD_DISTRUST_LEGS,
	/* The administrator has given the mirror other devices: the entry is removed. */
	RECORD_FORGET,
};

struct record_op {
	enum record_op_kind kind;
	const struct redefinition *redefinition;
	const struct disk_set *disks;
	const struct legs_entry *change;
	const struct regionlog *state; /* at this position in the order; NULL: there is none */
	bool state_is_unproven;        /* other nodes may have written what `state` does not show */
	const struct regionlog_attach *attach;
	const struct wire_op *ordered;
	uint64_t epoch;
	uint8_t place;
	uint8_t spares;
};

enum record_result {
	RECORD_REJECTED,  /* nothing has changed */
	RECORD_APPLIED,   /* the disks and the entry are as they were */
	RECORD_MUST_SAVE, /* applied, and what it has changed of these is to be saved */
};

enum record_result record_apply(struct record_table *table, const char *uuid,
				const struct record_op *op);

#endif
