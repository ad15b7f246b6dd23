/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the labels of one mirror say together, and what is written into them next. No I/O and no clock.
 *
 * Before any node uses a layout, and before a leg that is being synced gets its record, that record is on at least one of its
 * complete legs. That leg was in use in the layout before. So if all legs that a record has in use can be read, and none has a
 * newer one, then no newer layout was ever used, and no other disk has a newer record.
 *
 * A record is written twice. The second one notes which disks the first has reached. That tells a disk that has merely missed
 * a write from one that was restored from a snapshot.
 */
#ifndef CLOGD_CLUSTER_LABEL_VERDICT_H
#define CLOGD_CLUSTER_LABEL_VERDICT_H

#include "cluster/state/label/label.h"

enum label_state {
	LABEL_COMPLETE,
	LABEL_SYNCING, /* in use, and lacks data */
	LABEL_STALE,   /* out of use, and lacks what was written since */
	LABEL_SPARE,
	LABEL_ROLLED_BACK, /* it has had a newer record than it has now, so it may lack anything */
	LABEL_OVERWRITTEN, /* another program has written to it, so it may have anything */
	LABEL_DIVERGED,    /* it was used without legs that the newest record calls complete */
	LABEL_NO_MEMBER,   /* it has left the mirror, or has not joined it */
};

/* The disks of a mirror that can be read, in any order. All labels are valid, and have the mirror's UUID. */
struct label_group {
	const struct label *labels[DISK_PLACES];
	size_t count;
};

/*
 * The newest record of the group and of `saved`, with what the others add about generations and options. `saved`: the one
 * that this node has seen last, or NULL. False: there is none.
 */
bool label_find_newest(const struct label_group *group, const struct label_record *saved,
		       struct label_record *newest);
/* Adds the generations that the disks in its places are known to have reached. */
void label_add_generations(struct label_record *newest, const uint64_t generations[LEGS_MAX]);
enum label_state label_judge(const struct label_record *newest, const struct label *label);
/* The places of the disks that have this state. */
uint16_t label_places(const struct label_record *newest, const struct label_group *group,
		      enum label_state state);
/* The label names a globally unique WWID, and the device has another identity, or none (""). */
bool label_is_clone(const struct label_header *header, const char *hardware_id);
/* By that record, the disk has a log. But its log area is blank, and whatever has erased it may have reached the data. */
bool label_has_lost_log(const struct label_record *record, const struct label *label);
/* The places of such legs, if another complete leg of the group is intact; else 0. For a mirror that no node uses. */
uint16_t label_find_erased_log(const struct label_record *newest, const struct label_group *group);
/* The labels alone prove that `newest` is the last layout that was used. */
bool label_is_proof(const struct label_record *newest, const struct label_group *group);

/* Gives `record` the cluster's disks and legs; `entry` may have epoch 0. False: the set is empty, or the two do not belong together. */
bool label_follow(struct label_record *record, const struct disk_set *set,
		  const struct legs_entry *entry);
/* Whether a disk gets the record `next`, which follows the newest one. The others must keep what shows their state. */
bool label_is_target(const struct label_record *next, const struct label *label);
/* The disk has `next`, apart from the generations. */
bool label_is_up_to_date(const struct label_record *next, const struct label *label);
/*
 * Advances the generation for a write to these places. It skips the blocks of the ring in which label_has_had() looks for the
 * last records that have reached them, unless that leaves none.
 */
void label_next_generation(struct label_record *record, uint16_t places);
/* `record` has reached the disks in these places. */
void label_note_written(struct label_record *record, uint16_t places);
/* The layout of `record` may be used when the disks in these places have it. */
bool label_is_secured(const struct label_record *record, uint16_t places);

/*
 * For an administrator who accepts a loss of data: changes `newest` so that the best legs of the group are the only ones in
 * use, and all other disks of the group need a full copy. `unlabelled`: the places of the legs without a label that are here.
 * Returns the places of the legs in use; 0, with nothing changed: no disk here ever had all data.
 */
uint16_t label_force(struct label_record *newest, const struct label_group *group,
		     uint16_t unlabelled);
/* The same with the leg in that place, whatever state it is in. */
void label_force_leg(struct label_record *newest, const struct label_group *group, uint8_t place);
/* By `newest` or by its own record, the disk with this valid label has had all data at some time. */
bool label_was_complete(const struct label_record *newest, const struct label *label);

#endif
