/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files with the kinds of faults share. */
#ifndef CLOGD_SIM_FAULTS_INTERNAL_H
#define CLOGD_SIM_FAULTS_INTERNAL_H

#include "tests/sim/runs/faults.h"

struct mirror;

/* fault_kinds.c */
struct node *faults_any_node(struct world *world);
uint32_t faults_any_mirror(struct world *world);
/* In microseconds. */
uint64_t faults_between_ms(struct world *world, uint64_t low, uint64_t high);
/* For some time. */
void faults_cut_power(struct node *node);

/* disk_faults.c */
void faults_vanish(struct world *world);
void faults_confuse_names(struct world *world);
void faults_exchange(struct world *world);
void faults_give_other_size(struct world *world);
void faults_redefine(struct world *world);
void faults_reinstall(struct world *world);
void faults_fill_store(struct world *world);

/* label_faults.c */
/* Some "clogctl leg" command. */
void faults_change_labelled(struct world *world, struct mirror *mirror, struct node *node);
void faults_cut_power_at_step(struct world *world);
void faults_roll_back(struct world *world);
void faults_stall_labels(struct world *world);

#endif
