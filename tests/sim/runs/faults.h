/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What goes wrong, and when. */
#ifndef CLOGD_SIM_FAULTS_H
#define CLOGD_SIM_FAULTS_H

#include "tests/sim/settings.h"

struct node;
struct mirror;
struct world;

/* Starts the row of faults of this seed; it ends with faults_heal(). */
void faults_start(struct world *world);
void faults_heal(struct world *world);
/* All legs and log devices work again. */
void faults_mend_disks(struct world *world);
/* One more of the faults of this seed, after that time. */
void faults_add(struct world *world, uint64_t delay_us);
/* One fault, now. */
void fault_make(struct world *world, enum fault_kind kind);
/* Reloads the devices that have failed for their kernels, and reboots a node whose kernel is stuck. True when there were any. */
bool faults_repair(struct world *world);
/*
 * Reboots the nodes whose daemons ask for that, but only with a quorum device: between quorums without a common node, a daemon
 * cannot tell whether a fencing was before its node's boot. Elsewhere it must not ask without a reason.
 */
void faults_reboot_stopped(struct world *world);
/* All nodes load the newest table. */
void faults_reload_all(struct world *world, uint32_t mirror);

/* disk_faults.c */
/* All legs have all data, and all nodes have saved that: the mirror survives if one disk is destroyed now. */
bool faults_can_lose_disk(struct mirror *mirror);

/* fault_kinds.c */
void faults_run_kind(struct world *world, enum fault_kind kind);

/*
 * lost_leg.c: where the only leg that clogd can vouch for is gone for good, restarts all nodes with the next leg named first.
 * True if it did.
 */
bool faults_give_up_lost_legs(struct world *world);
/*
 * Where the daemons cannot know whether a reinstalled node has used a mirror alone, forces the start, with the leg that it used
 * first. True if it did.
 */
bool faults_start_after_reinstall(struct world *world);
/* `clogctl table` on one node after the other. True: it is refused because a node has lost its files. */
bool faults_lack_witnesses(const struct mirror *mirror, bool force);

/* fencer.c: the cluster manager, when this seed has one. */
void fencer_start(struct world *world);

#endif
