/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a redefinition (proposal.h) makes of the parts of a mirror's record. Values in, values out. */
#ifndef CLOGD_CLUSTER_REDEFINE_H
#define CLOGD_CLUSTER_REDEFINE_H

#include "cluster/state/record/mirror_record.h"
#include "cluster/state/record/proposal.h"

/* One that changes nothing about a mirror of this shape, not even its number. */
struct redefinition redefinition_of_shape(const struct mirror_shape *shape);
/*
 * Removes the leg or spare in that place. If it is a leg that is not `in_use`, a spare that is takes its place. False: fewer than two
 * legs would be left.
 */
bool redefinition_remove(struct redefinition *redefinition, uint8_t place, uint16_t in_use);
/* It describes a possible table, and names no disk twice. The other functions require that. */
bool redefinition_is_valid(const struct redefinition *redefinition);
/* Why the mirror with these disks cannot be redefined like that, or NULL. */
const char *redefinition_misfit(const struct redefinition *redefinition,
				const struct disk_set *disks);
/* The places that get a disk which the mirror does not have yet. */
uint16_t redefinition_new_places(const struct redefinition *redefinition);

/* Fills `next` with the next generation of `disks`, without identities of new disks. The caller frees it. */
void redefine_disks(const struct disk_set *disks, const struct redefinition *redefinition,
		    struct disk_set *next);
/*
 * The entry of `record` with each disk in its new place. New disks are not in use, and stale. It is not valid if no
 * complete leg stays, and its layout still has the present number.
 */
struct legs_entry redefine_entry(const struct mirror_record *record,
				 const struct redefinition *redefinition);
/* What holds for a mirror whose record has no entry, with the epoch before the first. */
struct legs_entry legs_entry_of_shape(const struct mirror_shape *shape);

#endif
