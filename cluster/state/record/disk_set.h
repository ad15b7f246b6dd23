/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which disks a device-set number stands for, and how large their mirror is.
 *
 * Names and numbers of devices differ between nodes and between boots, so a disk is known by its identity, a word of the
 * form KIND.VALUE, followed by /N for its partition N:
 *
 *     naa. eui. uuid.   a WWID, the same for a multipath device and for each of its paths
 *     lvm. md.          the UUID of a logical volume or of an MD array
 *     label.            the ID in the label that clogd has given the disk
 *     t10. serial. dm.  a vendor's identifier, a serial number, any other device-mapper UUID
 *
 * The kinds of the first three lines are globally unique. Those of the last line may be assigned per node, for example by a
 * hypervisor. One disk may also have identities of different kinds on different nodes, or none. So a set lists all
 * identities under which a disk was seen, and a disk counts as the wrong one only on evidence.
 *
 * A disk's place is its position in the administrator's table, from 0: the legs, then the spares. The log device has
 * LEGS_LOG_PLACE. Masks have a bit for each place.
 */
#ifndef CLOGD_CLUSTER_DISK_SET_H
#define CLOGD_CLUSTER_DISK_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/bytes.h"

#define LEGS_MAX       9 /* that a kernel's mirror can have: DM_KCOPYD_MAX_REGIONS + 1 */
#define LEGS_LOG_PLACE 15
#define LEGS_LOG_BIT   (1U << LEGS_LOG_PLACE)
#define DISK_PLACES    16

#define PLACE_BIT(place) ((uint16_t)(1U << (place)))

#define DISK_ID_SIZE 160 /* with NUL; printable ASCII without blanks */
/* For each disk. Nodes that see it under yet another identity cannot verify it. */
#define DISK_SET_IDS_MAX    8
#define DISK_SET_FORMER_MAX 16
#define DISK_SET_BYTES_MAX  16384 /* encoded */

/* What a table says of its mirror. */
struct mirror_shape {
	uint32_t devices_id; /* of the administrator's table */
	uint8_t count;       /* legs and spares */
	uint8_t spares;      /* of these */
	bool has_log;        /* a log device */
	uint64_t size_sectors;
	uint32_t sector_bytes; /* logical; 0: not known */
};

/* The disks of a table on one node. */
struct disk_list {
	struct mirror_shape shape;
	uint16_t absent;                     /* there is no such device, or only a placeholder */
	char ids[DISK_PLACES][DISK_ID_SIZE]; /* "": absent, or it has no identity */
};

struct disk_set_id {
	uint8_t place;
	uint32_t node; /* which saw it first */
	char id[DISK_ID_SIZE];
};

/* All zero: nothing is known. */
struct disk_set {
	struct mirror_shape shape;
	uint64_t generation; /* counts changes, also from one device-set number to the next */
	/* Device-set numbers that the administrator has replaced, the latest first; 0 behind the last. */
	uint32_t former_ids[DISK_SET_FORMER_MAX];
	struct disk_set_id *ids; /* owned */
	size_t id_count;
};

enum disk_match {
	DISK_MATCHES,
	DISK_UNVERIFIED, /* it is absent, or has no identity that can be compared with those known */
	DISK_MISPLACED,  /* it belongs to another place */
	DISK_FOREIGN,    /* it is not a disk of this mirror */
};

/* Leaves the set all zero. */
void disk_set_free(struct disk_set *set);
/* The places that a table of this shape has, with that of the log device. */
uint16_t mirror_shape_places(const struct mirror_shape *shape);
/* The identity is of a kind that is the same on all nodes. */
bool disk_id_is_global(const char *id);
bool disk_set_is_former(const struct disk_set *set, uint32_t devices_id);
/* It is the present device-set number or a former one. */
bool disk_set_knows_number(const struct disk_set *set, uint32_t devices_id);
/* The first device-set number after `present` that is not a former one. */
uint32_t disk_set_next_number(const struct disk_set *set, uint32_t present);
/* The place of the disk with this identity, or -1. */
int disk_set_place_of(const struct disk_set *set, const char *id);
/* Nodes see the disk in that place under different identities of one kind, so they cannot compare another disk. */
bool disk_set_has_local_ids(const struct disk_set *set, uint8_t place);
/* An identity of the disk in that place, for messages: of the same kind as `like` if there is one. "": none is known. */
const char *disk_set_id_at(const struct disk_set *set, uint8_t place, const char *like);
/* Whether the disk that `node` has in that place of `list` is the right one. */
enum disk_match disk_set_match(const struct disk_set *set, uint32_t node,
			       const struct disk_list *list, uint8_t place);
/* The places of `list` that have this verdict. */
uint16_t disk_set_matching(const struct disk_set *set, uint32_t node, const struct disk_list *list,
			   enum disk_match match);
/* The unverified places with another identity than other nodes have seen. This node may see the disk differently, or another one. */
uint16_t disk_set_doubtful(const struct disk_set *set, uint32_t node,
			   const struct disk_list *named);

/* Which device of a node is to be used in a place. */
enum disk_source {
	DISK_AS_NAMED, /* the one that the administrator has named: nothing speaks against it */
	DISK_FOUND,    /* another one, which has the right identity */
	DISK_ABSENT,   /* none, or the one that is named belongs to another place */
	DISK_STRANGER, /* the right disk is absent, and the one that is named is foreign */
};
struct disk_choice {
	enum disk_source source;
	size_t found; /* DISK_FOUND: an index into `visible` */
};
/*
 * `visible`: the identities of all devices on this node that could be a disk of a mirror. A disk whose identity occurs more
 * than once there is not found. They are needed only if a call without them returns false.
 */
bool disk_set_choose(const struct disk_set *set, uint32_t node, const struct disk_list *named,
		     const char *const *visible, size_t visible_count,
		     struct disk_choice choices[DISK_PLACES]);
/* The same for the log device alone. `named_id`: of the device that the table names; NULL if that is absent. */
struct disk_choice disk_set_choose_log(const struct disk_set *set, uint32_t node,
				       const char *named_id, const char *const *visible,
				       size_t visible_count);

void disk_set_encode(const struct disk_set *set, struct bytes_buffer *buffer);
/* By their encodings: as memcmp(). */
int disk_set_compare(const struct disk_set *one, const struct disk_set *other);
/* Fails the reader if the bytes make no sense; then there is nothing to free. */
void disk_set_decode(struct bytes_reader *reader, struct disk_set *set);
void mirror_shape_encode(const struct mirror_shape *shape, struct bytes_buffer *buffer);
void mirror_shape_decode(struct bytes_reader *reader, struct mirror_shape *shape);
/* An identity or "", as bytes_put_string() writes it. */
void disk_id_decode(struct bytes_reader *reader, char id[DISK_ID_SIZE]);
void disk_list_encode(const struct disk_list *list, struct bytes_buffer *buffer);
void disk_list_decode(struct bytes_reader *reader, struct disk_list *list);

/* --- changes --- */

/*
 * Fills `next` with the set that follows `set` when `node` uses the disks of `list`: another set altogether for another
 * device-set number, else the same with the new size, spares and identities. The identities of the places `replaced` are
 * dropped first. A foreign disk in one of the places `trusted` counts as another identity of the right one. False, with
 * nothing to free: the set stays as it is.
 */
bool disk_set_learn(const struct disk_set *set, uint32_t node, const struct disk_list *list,
		    uint16_t replaced, uint16_t trusted, struct disk_set *next);
/* Does nothing for "", for an identity that the place has, or if it has DISK_SET_IDS_MAX. */
void disk_set_add_id(struct disk_set *set, uint8_t place, uint32_t node, const char *id);
/* Makes it the latest of the former numbers, unless it is the present one. */
void disk_set_add_former(struct disk_set *set, uint32_t devices_id);
void disk_set_copy(struct disk_set *to, const struct disk_set *from);
/* As it is saved, with the ID of the node that saves it. */
void disk_set_save(const struct disk_set *set, uint32_t node, struct bytes_buffer *buffer);
/* False, with an empty set: it is damaged, or of an unknown format version. */
bool disk_set_load(const void *bytes, size_t size, struct disk_set *set, uint32_t *node);

#endif
