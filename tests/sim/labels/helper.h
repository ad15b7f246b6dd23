/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the daemon's helper does about labels, around the real leg_labels.c and members.c. From a process. */
#ifndef CLOGD_SIM_LABEL_HELPER_H
#define CLOGD_SIM_LABEL_HELPER_H

#include "cluster/state/record/mirror_record.h"

struct daemon;
struct legs_orders;
struct legs_sight;

/* `layout` may be NULL. 0 if it may be resumed, or a negative errno. */
int helper_secure_labels(const struct legs_layout *layout);
void helper_refresh_labels(void);
/* As the port advance_labels. */
void helper_advance_labels(void);
/* As labels_catch_up() in daemons/clogd/runtime/links/labels.c. */
void helper_catch_up(void);
/* Corrects what the probes have found. `layout` without legs: none was given. */
void helper_judge_labels(const struct legs_layout *layout, uint16_t in_use,
			 struct legs_orders orders, bool is_suspended, struct legs_sight *sight);
/* For a vote: gives this node a device for a new disk or log area (san.h). False: its label cannot be read. */
bool helper_attach(uint32_t disk);
/* As daemons/clogd/runtime/links/repairs.c, after a look. Returns when nothing is due any more. */
void helper_auto_repair(struct daemon *daemon, const struct legs_sight *sight);

#endif
