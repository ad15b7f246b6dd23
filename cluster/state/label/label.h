/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The label on each disk of a labelled mirror. Bytes in, values out; docs/formats.md describes the format.
 *
 *     4 KiB, 8 KiB       two copies of the header, which says which disk of which mirror this is
 *     64 KiB             a ring of records, which say what the mirror consists of and which legs have all data
 *     512 KiB            a copy of the ring
 *     640 KiB            a backup of the header, beyond what partition tables and most superblocks reach
 *     768 KiB            the write map (common/diskmap.h), if the disk was zeroed
 *     log_offset_bytes   room for the mirror's log
 *     data_offset_bytes  the data
 *
 * Any node writes records, without a lock. A record's block in the ring follows from its epoch and generation, and the newest
 * valid one counts. So a write that is torn or comes late leaves the newest record alone, unless it is overtaken by a whole turn
 * of the ring. Even then it spoils only one of the two copies.
 *
 * The blocks before and after the headers are zeros. Nearly every program that formats a disk writes there, and so leaves a trace.
 */
#ifndef CLOGD_CLUSTER_LABEL_H
#define CLOGD_CLUSTER_LABEL_H

#include "cluster/state/record/mirror_record.h"

#define LABEL_BLOCK_BYTES   4096U
#define LABEL_HEADER_OFFSET 4096U
#define LABEL_HEADER_COPIES 2U
#define LABEL_RING_OFFSET   65536U
#define LABEL_RING_BLOCKS   32U
#define LABEL_EPOCH_BLOCKS  8U /* of the ring, for one epoch */
#define LABEL_RING_BYTES    ((size_t)LABEL_RING_BLOCKS * LABEL_BLOCK_BYTES)
#define LABEL_COPY_OFFSET   524288U
#define LABEL_BACKUP_OFFSET (LABEL_COPY_OFFSET + LABEL_RING_BYTES)
#define LABEL_MAP_OFFSET    786432U
#define LABEL_LOG_OFFSET    1048576U /* the log area reaches from here to the data */
/* From the start of the disk to the end of the ring. */
#define LABEL_BYTES (LABEL_RING_OFFSET + LABEL_RING_BYTES)

/* The identity (disk_set.h) of a labelled disk is the prefix and 32 hexadecimal digits; that of its log area has the suffix too. */
#define LABEL_ID_PREFIX  "label."
#define LABEL_ID_DIGITS  32
#define LABEL_LOG_SUFFIX "/log"

/* All with NUL. */
#define LABEL_NAME_SIZE    128
#define LABEL_CLUSTER_SIZE 64
#define LABEL_OPTIONS_SIZE 1024

struct label_header {
	char id[DISK_ID_SIZE];
	char name[LABEL_NAME_SIZE]; /* of the mirror's device */
	char uuid[ULOG_UUID_SIZE];  /* of its log */
	char hardware_id
		[DISK_ID_SIZE]; /* the disk's own identity, which a clone does not have; or "" */
	char replaces
		[DISK_ID_SIZE]; /* the disk that is to leave when this one is complete; or "" */
	uint64_t created_s;     /* Unix time */
	uint64_t log_offset_bytes, log_bytes, data_offset_bytes; /* whole MiB */
};

/* What a record knows of one disk. */
struct label_member {
	char id[DISK_ID_SIZE]; /* that of its hardware if it has no label; "": it has neither */
	uint32_t node;         /* which saw it under that identity */
	/* The last record that is known to have reached the disk. A disk that lacks it was rolled back. */
	uint64_t generation;
	uint32_t layout_id;
};

struct label_record {
	char name[LABEL_NAME_SIZE];
	char uuid[ULOG_UUID_SIZE];
	char cluster[LABEL_CLUSTER_SIZE]; /* Corosync's name of it; "": there is no Corosync */
	uint32_t region_size_sectors;
	uint64_t
		generation; /* advances with each write, so also when the mirror starts and stops */

	/* The disk set, with one identity for each place. */
	struct mirror_shape shape;
	uint64_t set_generation;
	uint32_t former_ids[DISK_SET_FORMER_MAX];
	struct label_member members[DISK_PLACES];

	/* With epoch 0 there is none yet: all legs are in use, and only the first is known to have all data. */
	struct legs_entry entry;

	/* Words of the form KEY=VALUE with a blank between them. Those that a version does not know are preserved. */
	char options[LABEL_OPTIONS_SIZE];
	uint64_t options_serial; /* counts their changes */
};

enum label_kind {
	LABEL_NONE,
	LABEL_DAMAGED, /* it has the magic number or a record, and no valid header */
	LABEL_TOO_NEW, /* it needs a feature that this version lacks */
	LABEL_VALID,
};

struct label {
	enum label_kind kind;
	struct label_header header; /* of a damaged label at most the name and UUID of its record */
	/* Another program has written to the disk, or its label has decayed. Its data may be anything. */
	bool is_overwritten;
	bool has_blank_log;   /* no log has been written to its log area, or that was erased */
	bool has_damaged_log; /* the header of its copy of the log is */
	/* The newest, with the highest generation that any has. That is 0 if there is none. */
	struct label_record record;
	/* For label_has_had(). By generation modulo LABEL_EPOCH_BLOCKS: none from this one on is in the ring. 0: not known. */
	uint64_t lacks_from[LABEL_EPOCH_BLOCKS];
};

bool label_is_id(const char *id);
/* Its first leg has such an identity. A labelled mirror that was adopted or has kept its data may have none. */
bool label_is_on_disks(const struct disk_set *disks);
/* Lists the disks with one identity each, which is that of the label if they have one. */
void label_list_disks(const struct disk_set *set, struct disk_list *list);
/* There is a list, and each of its disks has a label. */
bool label_is_on_all_disks(const struct disk_list *list);
/*
 * The log of a labelled mirror is on all its legs, and the place of its log device has a stand-in: the log area of a disk that
 * does not exist, which fails all I/O. Labels and live tables name it, so it is part of the format.
 */
void label_make_stand_in(const char *uuid, char id[DISK_ID_SIZE]);
bool label_is_stand_in(const char *id);
bool label_has_log_on_legs(const struct disk_set *disks);
/* The legs that have a label, as PLACE_BIT(). */
uint16_t label_labelled_legs(const struct disk_set *set);

/* Sets the three sizes, with room for the log of a mirror that is many times as large. */
void label_lay_out(uint64_t size_sectors, uint32_t region_size_sectors,
		   struct label_header *header);
/* The largest mirror for which a disk of `disk_sectors` has room, for the data and for the log. */
uint64_t label_room_sectors(const struct label_header *header, uint64_t disk_sectors,
			    uint32_t region_size_sectors);

/* Each block has LABEL_BLOCK_BYTES. */
void label_header_encode(const struct label_header *header, uint8_t *block);
/* `blocks`: both copies. */
enum label_kind label_header_decode(const uint8_t *blocks, struct label_header *header);
void label_record_encode(const struct label_record *record, uint8_t *block);
enum label_kind label_record_decode(const uint8_t *block, struct label_record *record);
/* Where on a disk this record belongs. */
uint64_t label_record_offset(const struct label_record *record);
bool label_record_is_newer(const struct label_record *one, const struct label_record *other);
/*
 * Other nodes may have gone round the ring while the writer of `record` was held up. True if its `block` of the ring has a newer
 * record, which must stay. The write then ends with `*result`: 0 if the disk has reached that generation, or else -ESTALE.
 */
bool label_record_is_overtaken(const struct label_record *record, const uint8_t *block,
			       int *result);
/* `bytes`: the first LABEL_BYTES of a disk. */
void label_decode(const uint8_t *bytes, struct label *label);
/*
 * After label_decode() has found the label damaged: takes the header from its backup, if the ring has a record of that mirror.
 * Version 0.2.0 has left the backup behind when it erased a label, so alone it means nothing.
 */
void label_add_backup(const uint8_t *bytes, const uint8_t *backup, struct label *label);
/* After label_decode(): adds what the first block of the log area shows. */
void label_add_log(const uint8_t *block, struct label *label);
/* The block begins like a header or a record, valid or not. */
bool label_has_magic(const uint8_t *block);
/*
 * After label_decode(): adds the records of the ring's copy, which has LABEL_RING_BYTES. Each record is written to the copy first.
 * So a copy that is behind the ring has missed a write, for example of version 0.2.0, and cannot stand in for unreadable blocks
 * of the ring: then the result is false.
 */
bool label_add_copy(const uint8_t *copy, struct label *label);
/*
 * Whether the record with that generation can have reached this disk. A later record is no proof: its write may have been
 * under way while the disk was restored from a snapshot.
 */
bool label_has_had(const struct label *label, uint64_t generation);

/* The caller frees `set`. */
void label_record_get_set(const struct label_record *record, struct disk_set *set);
/* What the record knows of each disk moves to its place in `set`. */
void label_record_put_set(struct label_record *record, const struct disk_set *set);
/* The place of that disk, or -1. */
int label_record_place_of(const struct label_record *record, const char *id);
/* The legs in use. Only those that certainly have all data count as complete. */
struct legs_layout label_record_layout(const struct label_record *record);

/* The options that a record may have. */
#define LABELLED_UNFINISHED       "state=new" /* "clogctl create" has not ended */
#define LABELLED_BY_PACEMAKER     "start=pacemaker"
#define LABELLED_RESERVE          "size=reserve" /* the size includes that of LOGARGS_RESERVE */
#define LABELLED_SPREAD_READS     "reads=spread"
#define LABELLED_BLOCK_ON_ERROR   "log=block_on_error"
#define LABELLED_INTEGRATED_FLUSH "log=integrated_flush"

/* `option`: KEY=VALUE. */
bool label_has_option(const struct label_record *record, const char *option);
/* Copies the first option with that key. False: there is none. */
bool label_find_key(const struct label_record *record, const char *key,
		    char option[LABEL_OPTIONS_SIZE]);
/* Adds or removes it. False: there is no room. */
bool label_set_option(struct label_record *record, const char *option, bool is_set);

/*
 * The options also have the WWIDs of the disks, as wwid.DIGITS=WWID with the first digits of a disk's identity, so that a
 * node can name a disk that it has never seen. They serve only messages, and do not count as a change of the options.
 */

/* Takes that of a member from its header, unless that leaves little room for other options. */
void label_record_put_wwid(struct label_record *record, const struct label_header *header);
/* False, and `wwid` is unchanged: it has none for the disk with that identity. */
bool label_record_get_wwid(const struct label_record *record, const char *id,
			   char wwid[DISK_ID_SIZE]);
/* The options without them. */
void label_record_get_options(const struct label_record *record, char options[LABEL_OPTIONS_SIZE]);

#endif
