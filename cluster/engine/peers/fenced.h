/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node that was fenced from the disks, as by SCSI reservations, still runs. Its kernel holds writes that wait for their
 * marks, and that the others have long overwritten. These must never be let go, also when the node may write again.
 *
 * So the daemons remember whom they have fenced, and repeat OP_FENCED to such a node while it gets the state. If it has
 * mirrors from before, its daemon ends, and does not start again until the node is rebooted.
 */
#ifndef CLOGD_CLUSTER_FENCED_H
#define CLOGD_CLUSTER_FENCED_H

#include <stdint.h>

struct engine;
struct wire_op;

/* For each operation that concerns no single log, before the state applies it. */
void fenced_hear(struct engine *engine, uint32_t origin, const struct wire_op *op);
/* Another daemon is about to get the state. */
void fenced_tell(struct engine *engine);
/* This daemon may have missed that fenced nodes were rebooted, and have joined since. */
void fenced_forget(struct engine *engine);

#endif
