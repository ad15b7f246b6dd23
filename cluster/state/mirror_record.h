/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What this node knows of the legs of mirrors, beyond the administrator's table:
 * which of them are in use, and what the others have missed.
 *
 * Every daemon hears the same changes in the same order, so those that were
 * there know the same. It is not part of the replicated state: a daemon that
 * comes later is told (wire_legs.h), and until then knows less, never something else.
 *
 * A leg is known by its place in the administrator's table, the first being 0,
 * for devices have other names and numbers on other nodes. Spares have the places
 * behind the legs; one that has taken the place of a leg stays, and the leg is a
 * spare then. The number that a
 * table gives for its devices (logargs.h, devices_id) stands for one layout:
 * every change of legs draws a new one, so that a node that missed it is refused.
 */
#ifndef CLOGD_CLUSTER_MIRROR_RECORD_H
#define CLOGD_CLUSTER_MIRROR_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster/state/disk_set.h"
#include "common/bytes.h"
#include "common/regionset.h"
#include "common/ulog.h"
#include "common/uuidmap.h"

/* The legs of a table, in its order. */
struct legs_layout {
	uint32_t devices_id; /* in the tables that have this layout; not 0 */
	uint8_t count;
	uint8_t complete; /* 1 .. count: so many, from the first on, have all data; the others lack some */
	uint8_t places[LEGS_MAX]; /* the first is the source of every copy */
	/* The log device of the administrator's table is not in use: the daemons keep the log in memory. */
	bool log_in_memory;
};

/* What is known of a mirror's legs, as it travels and as it is kept on disk. */
struct legs_entry {
	uint32_t configured_id; /* devices_id of the administrator's table */
	uint8_t configured;     /* legs and spares it has */
	uint8_t spares;         /* of them; at least 2 are legs */
	uint64_t epoch;         /* counts changes: of two the higher one is the later */
	struct legs_layout layout;
	uint32_t
		previous_id; /* of the layout that was used last: the present one, or the one before */
	bool log_is_old; /* the log was in memory before, and no table has used its device since */
	/* A leg came back, and what it missed was not yet said to be out of sync. */
	bool returning;
	uint8_t returns; /* how often a leg came back: one that keeps failing is taken back ever later */
	/* By place. An administrator wants these not to be used; those are to be taken back as soon as they work. */
	uint16_t offline, readd;
	/* The mirror grew, or is copied again, under a table that reads may use any leg of. */
	bool only_first_leg_valid;
	uint64_t
		region_count; /* of the largest table that was used; 0: none since this was noted */
	/* By place: they are not in use, and have no data, or nobody counts any more what they missed. */
	uint16_t stale;
};

struct mirror_record {
	char uuid[ULOG_UUID_SIZE];
	struct legs_entry entry;
	struct regionset *missed; /* written while a leg was not in use; never NULL */
	uint64_t missed_from;     /* and all regions from this one on */
};

/* All zero: empty. */
struct record_table {
	struct uuidmap records;
};

void record_table_free(struct record_table *book);
struct mirror_record *record_table_find(const struct record_table *book, const char *uuid);
/* The administrator has other legs now. */
void record_table_forget(struct record_table *book, const char *uuid);

/* In a view, beside the places of legs and LEGS_LOG_PLACE. */
#define LEGS_CANNOT_KEEP (1U << 14) /* which legs are in use cannot be saved there */
/* That node has to load a table, and cannot while the log device is in it. Older daemons ignore this. */
#define LEGS_LOG_BLOCKS (1U << 13)
/* The spares that the mirror has taken are visibly not empty there (legs_spares.c). Older daemons ignore this too. */
#define LEGS_SPARES_SHOW_DATA (1U << 12)
/* That node is about to start the mirror, and has no table yet. Older daemons ignore this too. */
#define LEGS_STARTING     (1U << 11)
#define LEGS_PLACES(mask) ((mask) & ((1U << LEGS_MAX) - 1))

/*
 * Some leg lacks data, or there is only one: reads go past the mirror to the
 * first leg. Else an unreadable place there would be read from a leg that never
 * had it, or make the kernel give up the only leg.
 */
bool legs_is_split(const struct legs_layout *layout);
/* The layout is that of the administrator's table. */
bool legs_is_as_configured(const struct legs_entry *entry);
bool legs_uses(const struct legs_layout *layout, uint8_t place);
/* A bit for each place: those in use, those that the table names as spares, and those that would get everything copied. */
uint16_t legs_places_in_use(const struct legs_layout *layout);
uint16_t legs_places_of_spares(const struct legs_entry *entry);
uint16_t legs_stale_places(const struct mirror_record *record);
/* That leg is in use, and has all data. */
bool legs_is_complete(const struct legs_layout *layout, uint8_t place);
bool legs_any_missing(const struct mirror_record *record);
/* How many legs are to be in use. */
uint8_t legs_wanted(const struct legs_entry *entry);
/* As many as are not in use, though an administrator has not taken them out. */
uint8_t legs_lost(const struct legs_entry *entry);
/* The log is in memory, or was, and no table has used its device since. */
bool legs_log_lacks_marks(const struct legs_entry *entry);
/* Numbers of legs and of spares, as one byte. */
uint8_t legs_pack_count(uint8_t configured, uint8_t spares);
/* False: there is no such table. */
bool legs_unpack_count(uint8_t packed, uint8_t *configured, uint8_t *spares);
/* This layout uses a leg that is not in use. */
bool legs_brings_back(const struct mirror_record *record, const struct legs_layout *layout);
bool legs_layout_is_valid(const struct legs_layout *layout, uint8_t configured);

void legs_entry_encode(const struct legs_entry *entry, struct bytes_buffer *buffer);
/* Fails the reader when it makes no sense. */
void legs_entry_decode(struct bytes_reader *reader, struct legs_entry *entry);

/*
 * A change that was decided for the layout `entry->previous_id`. False, and
 * nothing changed, when the mirror has another one by now. `dirty` are all
 * regions whose legs may differ at this place in the order.
 */
bool legs_book_change(struct record_table *book, const char *uuid, const struct legs_entry *entry,
		      const struct regionset *dirty, uint64_t region_count);
/*
 * What another daemon, or an earlier one of this node, knows: taken when it is
 * later than what is known here. `missed` are the regions that it knows were
 * missed; NULL: it does not know, so all may have been.
 */
bool legs_book_recall(struct record_table *book, const char *uuid, const struct legs_entry *entry,
		      const struct regionset *missed, uint64_t missed_from);
/* A later layout uses a leg again, which lacks what was counted here: that is still to be said. */
void legs_book_take_back(struct mirror_record *record, const struct legs_entry *entry);
/* All legs are in use, and the administrator's table has so many spares now. */
void legs_book_name_spares(struct mirror_record *record, uint8_t spares);
/* Whichever legs are in use: the administrator's table has so many further spares, behind those that it had. */
void legs_entry_add_spares(struct legs_entry *entry, uint8_t count);
/* What a leg that came back has missed was said to be out of sync. */
void legs_book_said(struct mirror_record *record);
/* A leg is not in use, or came back and was not yet told to lack anything: what is written meanwhile is noted. */
bool legs_counts_missed(const struct mirror_record *record);
/* Regions are written, or out of sync: noted if the above is so. */
void legs_book_miss(struct mirror_record *record, const uint32_t *regions, uint32_t count);

#endif
