/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the labels of one mirror together, and brings them up to date. cluster/state/label/label_verdict.h has the rules. */
#ifndef CLOGD_DAEMONS_LABEL_UPDATE_H
#define CLOGD_DAEMONS_LABEL_UPDATE_H

#include "cluster/state/label/label_verdict.h"
#include "daemons/shared/labels/label_disk.h"

/* Disks of one mirror. It points into itself, so it must not be copied. */
struct label_reading {
	struct label_disk disks[DISK_PLACES];
	size_t count;
	struct label_group group; /* those that have a label of the mirror, and are no clones */
	struct label_record
		newest; /* of these and of this node's file; generation 0: there is none */
};

/* Reads the disks whose numbers the caller has filled in. */
void label_reading_take(const char *uuid, unsigned int timeout_ms, struct label_reading *reading);
/* The same for the disks below this node's devices (label_member.h) in these places of `record`. */
void label_reading_take_members(const struct label_record *record, uint16_t places,
				unsigned int timeout_ms, struct label_reading *reading);
/* Leaves out the disks that `record` does not use. */
void label_reading_keep_in_use(struct label_reading *reading, const struct label_record *record);
/* NULL: it is not in the group. */
const struct label_disk *label_reading_find(const struct label_reading *reading, const char *id);

/* By how much label_update_write() advances the generation: its second write notes which disks have the first. */
#define LABEL_UPDATE_GENERATIONS 2

/*
 * Writes `next`, which builds on reading->newest, to its legs in use and to this node's file. Returns 0 if its layout may be
 * used, or a negative errno.
 */
int label_update_write(const struct label_reading *reading, struct label_record *next,
		       unsigned int timeout_ms);

/* Changes of a record's options; each may be NULL. */
struct label_options {
	const char *set;
	const char *cleared[2];
};
/* Returns whether that has changed the record. */
bool label_options_apply(const struct label_options *options, struct label_record *record);

struct label_update {
	/* The layout that this node is about to use. 0: none, and the labels keep the one that they have. */
	uint32_t layout_id;
	bool advances; /* the generation, even if nothing else changes */
	bool checks_legs; /* -EUCLEAN, after the write, if a leg in use was overwritten or rolled back */
	struct label_options options;
	const struct label_cluster
		*cluster; /* that owns it from now on; NULL: the same as before */
	unsigned int timeout_ms;
};

/*
 * Gives the labels of a mirror whose devices exist the disks and legs of `daemons`, a record that has followed the daemon's. 0;
 * -EBUSY: that has another layout than the update; -ESTALE: the labels have a newer one; or the error of the disks.
 */
int label_update_from(const struct label_record *daemons, const struct label_update *update);
/* The same with what the daemon has published by now. -ENODATA: the mirror has no labels. */
int label_update(const char *uuid, const struct label_update *update);

#endif
