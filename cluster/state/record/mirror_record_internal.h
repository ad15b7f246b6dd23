/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Write access to records, for mirror_apply.c and mirror_merge.c only. */
#ifndef CLOGD_CLUSTER_MIRROR_RECORD_INTERNAL_H
#define CLOGD_CLUSTER_MIRROR_RECORD_INTERNAL_H

#include "cluster/state/record/mirror_record.h"

/* Adds an empty record if there is none. */
struct mirror_record *record_table_need(struct record_table *table, const char *uuid);
void record_set_disks(struct mirror_record *record, const struct disk_set *disks);

bool legs_entry_is_valid(const struct legs_entry *entry);
uint16_t legs_places_not_in_use(const struct legs_entry *entry);
/*
 * Brings `stale` in line with a changed record; `before` is what was stale until then. If one of those legs is in use now,
 * all regions count as missed.
 */
void record_update_stale(struct mirror_record *record, uint16_t before);

#endif
