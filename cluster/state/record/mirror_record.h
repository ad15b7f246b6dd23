/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The record of a mirror: which disks it has, which of its legs are in use, and what the others have missed.
 *
 * Only record_apply() (mirror_apply.h) and record_merge() (mirror_merge.h) change a record. All daemons apply the same
 * operations in the same order, so those that were present have the same record. It is not part of the replicated state:
 * a daemon that starts later gets it from the others (wire_legs.h), and until then has an older one or none.
 *
 * A leg is known by its place in the administrator's table, counted from 0, because devices have different names and
 * numbers on each node. Spares have the places after the legs. A spare that has replaced a leg stays in use, and the
 * former leg becomes a spare.
 *
 * A table's device-set number (devices_id in logargs.h) stands for one layout. Every change of legs gets a new number, so
 * that the table of a node that missed the change is refused.
 */
#ifndef CLOGD_CLUSTER_MIRROR_RECORD_H
#define CLOGD_CLUSTER_MIRROR_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/record/disk_set.h"
#include "common/bytes.h"
#include "common/logargs.h"
#include "common/regionset.h"
#include "common/ulog.h"
#include "common/uuidmap.h"

struct regionlog;

/* The legs of a table, in its order. */
struct legs_layout {
	uint32_t devices_id; /* in the tables that have this layout; not 0 */
	uint8_t count;
	uint8_t complete; /* 1 .. count: so many, from the first on, have all data; the others lack some */
	uint8_t places[LEGS_MAX]; /* the first is the source of every copy */
	/* The log device of the administrator's table is not in use: the daemons keep the log in memory. */
	bool log_in_memory;
};

/* The part of a record that is saved, and sent to other nodes. Masks have a bit for each place. */
struct legs_entry {
	uint32_t configured_id; /* devices_id of the administrator's table */
	uint8_t configured;     /* how many legs and spares that table has */
	uint8_t spares;         /* how many of them are spares; at least 2 are legs */
	uint64_t epoch;         /* counts changes: the higher one is the later */
	struct legs_layout layout;
	/* The layout that was used last: the present one, or the one before if no node has used the present one yet. */
	uint32_t previous_id;
	bool log_is_old; /* the log was in memory, and its device may not have been rewritten since */
	bool returning; /* a leg is back, and the regions that it missed are not out of sync yet */
	uint8_t returns; /* how often a leg came back: one that keeps failing is taken back ever later */
	uint16_t offline; /* an administrator has taken them out of use */
	uint16_t readd;   /* an administrator wants them back as soon as they work */
	/* The mirror grew, or is copied again, under a table that may read from any leg. */
	bool only_first_leg_valid;
	uint64_t region_count; /* of the largest table that was used; 0: not known */
	uint16_t stale; /* not in use, and blank or no longer tracked: they need a full copy */
};

struct mirror_record {
	char uuid[ULOG_UUID_SIZE];
	struct disk_set disks;
	/* All zero until the legs first change, or their first resync ends: only the first leg is known to have all data. */
	struct legs_entry entry;
	/* Not saved. A leg that is not in use lacks these regions, and all from `missed_from` on. */
	struct regionset *missed; /* never NULL */
	uint64_t missed_from;
};

/* The records of all mirrors. All zero: empty. */
struct record_table {
	struct uuidmap records;
};

void record_table_free(struct record_table *table);
/* NULL: there is none, or it has no entry. */
const struct mirror_record *record_table_find(const struct record_table *table, const char *uuid);
/* The next record that has an entry, ascending by uuid; NULL after the last one. `*cursor` begins at 0. */
const struct mirror_record *record_table_next(const struct record_table *table, size_t *cursor);
/* The mirror's disks, which are all zero while nothing is known. The pointer is valid as long as the table. */
const struct disk_set *record_table_disks(struct record_table *table, const char *uuid);
/* The same without adding a record, so NULL while nothing is known. */
const struct disk_set *record_table_find_disks(const struct record_table *table, const char *uuid);
/* Their shape. */
struct mirror_shape record_table_shape(const struct record_table *table, const char *uuid);

/* Flags in a node's view (wire_legs.h), beside the places of legs and LEGS_LOG_PLACE. */
#define LEGS_CANNOT_KEEP (1U << 14) /* that node cannot save the record */
/* That node has to load a table, and cannot while the log device is in it. */
#define LEGS_LOG_BLOCKS (1U << 13)
/* That node has found data on the spares that the mirror has taken (legs_spares.c). */
#define LEGS_SPARES_SHOW_DATA (1U << 12)
/* That node is about to start the mirror, and has no table yet. */
#define LEGS_STARTING     (1U << 11)
#define LEGS_PLACES(mask) ((mask) & ((1U << LEGS_MAX) - 1))

/* --- layouts --- */
/*
 * Some leg lacks data, or there is only one: reads bypass the mirror and go to the first leg. Otherwise the kernel would
 * retry a failed read on a leg that never had the data, or give up the only leg.
 */
bool legs_is_split(const struct legs_layout *layout);
bool legs_uses(const struct legs_layout *layout, uint8_t place);
/* That leg is in use, and has all data. */
bool legs_is_complete(const struct legs_layout *layout, uint8_t place);
uint16_t legs_places_in_use(const struct legs_layout *layout);
uint16_t legs_places_complete(const struct legs_layout *layout);
bool legs_layout_is_valid(const struct legs_layout *layout, uint8_t configured);
/* The device-set number for a new layout, from a hash of what makes it new. Never 0, nor one of the two that are in use. */
uint32_t legs_layout_number(uint64_t hash, uint32_t configured_id, uint32_t present_id);

/* --- entries --- */
/* The layout is that of the administrator's table. */
bool legs_is_as_configured(const struct legs_entry *entry);
/* Some node has used the layout; otherwise it was only decided on. */
bool legs_entry_was_used(const struct legs_entry *entry);
/* It has other legs than those that were used last. `state` may be NULL. */
bool legs_entry_is_change(const struct regionlog *state, const struct legs_entry *entry);
/* Nodes are attached to `state`, which may be NULL, and use this layout or are about to change to it. */
bool legs_entry_is_in_use(const struct regionlog *state, const struct legs_entry *entry);
/*
 * The mirror was given other disks while the daemons leave legs alone. Its layout is the administrator's table, and nobody
 * will queue a resync: the attach that uses it first has to ask for a full copy.
 */
bool legs_need_full_copy(const struct legs_entry *entry);
/* How many legs, counted from the first, are known to be complete. */
uint8_t legs_count_complete(const struct legs_entry *entry);
/* How many legs should be in use. */
uint8_t legs_wanted(const struct legs_entry *entry);
/* How many of them are missing, not counting those that are offline. */
uint8_t legs_lost(const struct legs_entry *entry);
/* The places that the administrator's table names as spares. */
uint16_t legs_places_of_spares(const struct legs_entry *entry);
/* No other leg has all data and is online. */
bool legs_is_last_complete(const struct legs_entry *entry, uint8_t place);
/* The log is in memory, or was, and its device may not have been rewritten since. */
bool legs_log_lacks_marks(const struct legs_entry *entry);
/*
 * A node that cannot save a layout may use it all the same, if after a power failure of all nodes the entry that it has saved
 * leads to the same disks and first leg, and to a full resync if the log is in memory. `saved` is all zero if there is none.
 */
bool legs_entry_covers(const struct legs_entry *saved, uint32_t configured_id,
		       const struct legs_layout *layout);
/* For an entry that is to be proposed: the administrator's table has so many more spares, after those that it had. */
void legs_entry_add_spares(struct legs_entry *entry, uint8_t count);

/* Numbers of legs and of spares, as one byte. */
uint8_t legs_pack_count(uint8_t configured, uint8_t spares);
/* False: no table can have these numbers. */
bool legs_unpack_count(uint8_t packed, uint8_t *configured, uint8_t *spares);
void legs_entry_encode(const struct legs_entry *entry, struct bytes_buffer *buffer);
/* Fails the reader if the entry is invalid. */
void legs_entry_decode(struct bytes_reader *reader, struct legs_entry *entry);
/* The same for bytes that hold nothing else. False: invalid. */
bool legs_entry_load(const void *bytes, size_t size, struct legs_entry *entry);

/* --- records --- */
bool legs_any_missing(const struct mirror_record *record);
/* Writes are added to `missed`: a leg is missing, or is back and its resync is not queued yet. */
bool legs_counts_missed(const struct mirror_record *record);
/* The places that would need a full copy. */
uint16_t legs_stale_places(const struct mirror_record *record);
/* That layout uses a leg that the record does not. */
bool legs_brings_back(const struct mirror_record *record, const struct legs_layout *layout);
/* A table with `sync` and a number that the record does not know: the administrator has given the mirror other devices. */
bool legs_is_others_table(const struct mirror_record *record, uint32_t table_id,
			  enum log_sync sync);

#endif
